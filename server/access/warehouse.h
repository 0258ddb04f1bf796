/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A caller that is bound to locations, as handlers see it. Its identity is the name in its
 * certificate or API key, so it outlives a reissue. Constant, so any thread may read it.
 */
#ifndef SOUK_SERVER_ACCESS_WAREHOUSE_H
#define SOUK_SERVER_ACCESS_WAREHOUSE_H

#include "server/access/credential.h"
#include "shard/base/arena.h"

struct rpc_call;

struct warehouse {
    struct slice name;      /* without a common name, its first location in byte order */
    uint64_t scope;         /* of its idempotency keys; not 0 */
    struct slice locations; /* ids, each followed by NUL */
};

/* Of a credential with locations. NULL past the arena's limit. */
const struct warehouse *warehouse_new(const struct credential *credential,
                                      struct arena *arena);
/* NULL: the caller is not bound. It lives as long as the call's arena. In access.c. */
const struct warehouse *warehouse_of(const struct rpc_call *call);
/* Whether the caller is that warehouse, or may call every RPC. In access.c. */
bool warehouse_may_speak_for(const struct rpc_call *call, struct slice name);
/* The scope of the warehouse with this name. */
uint64_t warehouse_scope(struct slice name);

/* Both are true for NULL, which stands for a caller that is not bound. */
bool warehouse_has_location(const struct warehouse *warehouse, struct slice id);
/* Whether a count's or source's id is one of its locations or its name, alone or before ':'. */
bool warehouse_owns_id(const struct warehouse *warehouse, struct slice id);

#endif
