/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/key_cache.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "server/access/key_text.h"
#include "shard/base/memory.h"

struct key_version {
    atomic_uint references;
    struct arena arena;
    stored_key **keys; /* sorted by id */
    size_t count;
    struct slice visitor_secret;
};

struct key_cache {
    pthread_mutex_t lock; /* of `current` */
    struct key_version *current;
    atomic_bool in_use;
};

static struct key_version *version_new(void)
{
    struct key_version *version = memory_zalloc(sizeof *version);
    atomic_init(&version->references, 1);
    arena_init(&version->arena, NULL, 0, 0);
    return version;
}

struct key_cache *key_cache_new(void)
{
    struct key_cache *cache = memory_zalloc(sizeof *cache);
    pthread_mutex_init(&cache->lock, NULL);
    cache->current = version_new();
    return cache;
}

void key_cache_free(struct key_cache *cache)
{
    if (cache != NULL) {
        key_version_unpin(cache->current);
        pthread_mutex_destroy(&cache->lock);
        free(cache);
    }
}

static int compare_id(const void *id, const void *element)
{
    return memcmp(id, (*(stored_key *const *)element)->key->key_id, KEY_ID_BYTES);
}

static int compare_keys(const void *left, const void *right)
{
    return compare_id((*(stored_key *const *)left)->key->key_id, right);
}

enum status key_cache_replace(struct key_cache *cache, struct slice bytes)
{
    struct key_version *version = version_new();
    key_set *set = NULL;
    enum status status = key_set_decode(bytes, &version->arena, &set);
    if (status == STATUS_OK && set->n_keys > 0) {
        version->keys = set->keys;
        version->count = set->n_keys;
        version->visitor_secret =
            slice_of(set->visitor_secret.data, set->visitor_secret.len);
        qsort(version->keys, version->count, sizeof(stored_key *), compare_keys);
    }
    atomic_store(&cache->in_use, true);
    pthread_mutex_lock(&cache->lock);
    struct key_version *old = cache->current;
    cache->current = version;
    pthread_mutex_unlock(&cache->lock);
    key_version_unpin(old);
    return status;
}

bool key_cache_in_use(const struct key_cache *cache)
{
    return atomic_load(&cache->in_use);
}

bool key_cache_allows_origin(struct key_cache *cache, struct slice origin)
{
    struct key_version *version = key_cache_pin(cache);
    bool allowed = false;
    for (size_t i = 0; i < version->count && !allowed; i++) {
        const api_key *key = version->keys[i]->key;
        allowed = key->revoke_time == NULL && api_key_allows_origin(key, origin);
    }
    key_version_unpin(version);
    return allowed;
}

struct key_version *key_cache_pin(struct key_cache *cache)
{
    pthread_mutex_lock(&cache->lock);
    struct key_version *version = cache->current;
    atomic_fetch_add(&version->references, 1);
    pthread_mutex_unlock(&cache->lock);
    return version;
}

void key_version_unpin(struct key_version *version)
{
    if (version != NULL && atomic_fetch_sub(&version->references, 1) == 1) {
        arena_close(&version->arena);
        free(version);
    }
}

static const stored_key *version_find(const struct key_version *version,
                                      struct slice key_id)
{
    stored_key *const *found = key_id.size == KEY_ID_BYTES && version->count > 0
                                   ? bsearch(key_id.data, version->keys, version->count,
                                             sizeof(stored_key *), compare_id)
                                   : NULL;
    return found != NULL ? *found : NULL;
}

const api_key *key_version_find(const struct key_version *version, struct slice key_id)
{
    const stored_key *stored = version_find(version, key_id);
    return stored != NULL ? stored->key : NULL;
}

const api_key *key_version_verify(const struct key_version *version, struct slice text)
{
    const stored_key *stored = version_find(version, key_text_id(text));
    uint8_t hash[KEY_HASH_BYTES];
    if (stored == NULL) {
        return NULL;
    }
    key_text_hash(text, hash);
    return CRYPTO_memcmp(hash, stored->hash.data, sizeof hash) == 0 ? stored->key : NULL;
}

struct slice key_version_visitor_secret(const struct key_version *version)
{
    return version->visitor_secret;
}
