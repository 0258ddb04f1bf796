/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's copy of the token keys, and the signature that ends every token:
 *
 *     body | "." | base64url of (be16 key id, 128 bits of HMAC-SHA-256 of kind and body)
 *
 * A store of feature level 1 or 2 has no key 0. Its tokens are bare bodies, as those releases
 * made them, and count as signed by key 0. One thread updates; any thread signs and checks.
 */
#ifndef SOUK_SERVER_SERVICE_KEYRING_H
#define SOUK_SERVER_SERVICE_KEYRING_H

#include "shard/replica/token_keys.h"

enum {
    KEYRING_SIGNATURE_BYTES = 25,
};

/* Part of what is signed: a landed value never changes. */
enum token_kind {
    TOKEN_BACKUP = 'b',
    TOKEN_PAGE = 'p',
    TOKEN_QUOTE = 'q',
    TOKEN_RESUME = 'r',
    TOKEN_SESSION = 's',
};

enum token_verdict {
    TOKEN_CURRENT, /* by the key that signs, or by one that is about to */
    TOKEN_RETIRED,
    TOKEN_UNKNOWN_KEY, /* dropped, of another cluster, or not yet replicated to this node */
    TOKEN_FORGED,
};

struct keyring *keyring_new(const struct secret *first);
void keyring_free(struct keyring *keyring);
/* Takes over what is newer than its own. */
void keyring_update(struct keyring *keyring, const struct token_keys *keys);
/* Whether tokens get a signature. */
bool keyring_signs(const struct keyring *keyring);

/* The token, followed by a NUL, in the arena; empty past the arena's limit. */
struct slice keyring_sign(const struct keyring *keyring, enum token_kind kind,
                          struct slice body, struct arena *arena);
/* `out_body` is part of `token`, and set for CURRENT and RETIRED. */
enum token_verdict keyring_check(const struct keyring *keyring, enum token_kind kind,
                                 struct slice token, struct slice *out_body);

#endif
