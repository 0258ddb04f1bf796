/* SPDX-License-Identifier: Apache-2.0 */
/* A node's copy of the API keys. Any thread; readers pin one version of it. */
#ifndef SOUK_SERVER_ACCESS_KEY_CACHE_H
#define SOUK_SERVER_ACCESS_KEY_CACHE_H

#include "server/access/key_set.h"

struct key_cache;
struct key_version;

struct key_cache *key_cache_new(void);
void key_cache_free(struct key_cache *cache); /* NULL is fine */
/* Takes an encoded set. If that is damaged, no key is valid any more. */
MUST_USE enum status key_cache_replace(struct key_cache *cache, struct slice bytes);
/* Whether a key has ever been created. */
bool key_cache_in_use(const struct key_cache *cache);
/* Whether some key that is not revoked lists this origin. */
bool key_cache_allows_origin(struct key_cache *cache, struct slice origin);

struct key_version *key_cache_pin(struct key_cache *cache);
void key_version_unpin(struct key_version *version); /* NULL is fine */
/* By its id, or by its whole text. It may be revoked. NULL if there is none. */
const api_key *key_version_find(const struct key_version *version, struct slice key_id);
const api_key *key_version_verify(const struct key_version *version, struct slice text);
/* Empty before the first key. */
struct slice key_version_visitor_secret(const struct key_version *version);

#endif
