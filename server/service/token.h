/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every token leaves a handler through token_sign and comes back through token_open. Their keys
 * follow this node's replica of the metadata group (keyring.h). Any thread.
 */
#ifndef SOUK_SERVER_SERVICE_TOKEN_H
#define SOUK_SERVER_SERVICE_TOKEN_H

#include "server/service/keyring.h"
#include "server/service/service_state.h"

/* Off the loops, which must be running. Returns once the stored keys are in use. */
struct token_signer *token_signer_start(struct runtime *runtime,
                                        const struct secret *first);
/* Before runtime_stop; then token_signer_free after it. */
void token_signer_stop(struct token_signer *signer);
void token_signer_free(struct token_signer *signer);
/* False until a store of an earlier release has got its first secret. */
bool token_has_secret(const struct service *service);

/* Empty if `body` is, or past the arena's limit. */
struct slice token_sign(const struct service *service, enum token_kind kind,
                        struct slice body, struct arena *arena);
/* "" stays "". NULL if `body` is, or past the arena's limit. */
char *token_sign_text(const struct service *service, enum token_kind kind,
                      const char *body, struct arena *arena);

/* Replaces the token by its body. BAD_TOKEN; SHARD_MOVING if this node may lack its key.
 * `out_retired` may be NULL. */
MUST_USE enum status token_open(const struct service *service, enum token_kind kind,
                                struct slice *token, bool *out_retired,
                                struct problem *problem);
/* Likewise; "" and NULL stay. The body is in the arena. TOO_LARGE. */
MUST_USE enum status token_open_text(const struct service *service, enum token_kind kind,
                                     const char **token, struct arena *arena,
                                     struct problem *problem);

#endif
