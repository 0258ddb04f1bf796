/* SPDX-License-Identifier: Apache-2.0 */
/* The stored set of API keys, and its changes. Pure. */
#ifndef SOUK_SERVER_ACCESS_KEY_SET_H
#define SOUK_SERVER_ACCESS_KEY_SET_H

#include "proto/souk/internal/v1/key_set.pb-c.h"
#include "shard/base/arena.h"
#include "shard/base/role.h"
#include "shard/base/secret.h"
#include "shard/base/status.h"

typedef Souk__V1__ApiKey api_key;
typedef Souk__Internal__V1__StoredKey stored_key;
typedef Souk__Internal__V1__KeySet key_set;

enum {
    KEY_SET_KEYS_MAX = 1000,
    KEY_SET_BYTES_MAX = 512 << 10,
};

/* ROLE_INVALID for an unknown one. */
enum role api_key_role(const api_key *key);
bool api_key_allows_origin(const api_key *key, struct slice origin);
/* Checks what a caller asks for, and fills in the defaults. INVALID. */
MUST_USE enum status api_key_complete(api_key *key, struct problem *problem);

/* No bytes are the empty set. CHECKSUM, TOO_LARGE. */
MUST_USE enum status key_set_decode(struct slice bytes, struct arena *arena,
                                    key_set **out_set);
/* NULL if there is none. */
stored_key *key_set_find(const key_set *set, const char *key_id);
/* Appends a key, and drops the oldest revoked ones if room is short. The set borrows `key`, and
 * `visitor_secret` if it has none yet. TOO_LARGE. */
MUST_USE enum status key_set_add(key_set *set, stored_key *key,
                                 struct secret *visitor_secret, struct arena *arena,
                                 struct problem *problem);

#endif
