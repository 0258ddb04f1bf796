/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/list_cache.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/base/memory.h"

enum {
    CACHED_OVERHEAD_BYTES = 32, /* of the allocator and the map */
};

struct cached_list {
    struct map_node node;
    struct list link;
    struct list_key key;
    struct neighbour_list list;
    bool refresh_requested;
    struct walk_vote votes[]; /* the indexes follow */
};

struct list_cache {
    list_cache_lock *lock;
    void *lock_context;
    uint64_t max_bytes;
    _Atomic(uint64_t) bytes;
    _Atomic(int64_t) max_age_us;
    struct map lists;
    struct list by_use;                            /* least recently used first */
    struct list_key refreshes[LIST_REFRESHES_MAX]; /* a ring */
    uint32_t refresh_first;
    uint32_t refresh_count;
};

static void cache_lock(const struct list_cache *cache, bool held)
{
    if (cache->lock != NULL) {
        cache->lock(cache->lock_context, held);
    }
}

static uint64_t cached_hash(const struct list_key *key)
{
    return hash_mix(key->seed + key->source) ^ key->variant;
}

static bool cached_equal(const struct map_node *node, const void *wanted)
{
    const struct list_key *a = &CONTAINER_OF(node, const struct cached_list, node)->key;
    const struct list_key *b = wanted;
    return a->seed == b->seed && a->variant == b->variant && a->source == b->source &&
           a->adaptive == b->adaptive;
}

static struct cached_list *cached_find(const struct list_cache *cache,
                                       const struct list_key *key)
{
    struct map_node *node = map_find(&cache->lists, cached_hash(key), cached_equal, key);
    return node != NULL ? CONTAINER_OF(node, struct cached_list, node) : NULL;
}

static size_t cached_size(const struct neighbour_list *list)
{
    return sizeof(struct cached_list) + list->votes.count * sizeof *list->votes.votes +
           list->shard_count * sizeof *list->indexes;
}

static void cached_drop(struct list_cache *cache, struct cached_list *cached)
{
    cache->bytes -= cached_size(&cached->list) + CACHED_OVERHEAD_BYTES;
    map_remove(&cache->lists, &cached->node);
    list_remove(&cached->link);
    free(cached);
}

static void cache_shrink_to(struct list_cache *cache, uint64_t bytes)
{
    for (struct list *link = cache->by_use.next, *next; cache->bytes > bytes;
         link = next) {
        next = link->next;
        cached_drop(cache, LIST_ENTRY(link, struct cached_list, link));
    }
}

struct list_cache *list_cache_new(uint64_t max_bytes, list_cache_lock *lock,
                                  void *context)
{
    struct list_cache *cache = memory_zalloc(sizeof *cache);
    cache->lock = lock;
    cache->lock_context = context;
    cache->max_bytes = max_bytes;
    map_init(&cache->lists);
    list_init(&cache->by_use);
    return cache;
}

void list_cache_free(struct list_cache *cache)
{
    if (cache != NULL) {
        cache_shrink_to(cache, 0);
        map_close(&cache->lists);
        free(cache);
    }
}

uint64_t list_cache_bytes(const struct list_cache *cache)
{
    return cache->bytes;
}

void list_cache_set_max_age(struct list_cache *cache, int64_t age_us)
{
    cache->max_age_us = age_us;
    if (age_us == 0) {
        cache_lock(cache, true);
        cache_shrink_to(cache, 0);
        cache->refresh_count = 0;
        cache_lock(cache, false);
    }
}

int64_t list_cache_max_age_us(const struct list_cache *cache)
{
    return cache->max_bytes > 0 ? cache->max_age_us : 0;
}

bool list_cache_get(struct list_cache *cache, const struct list_key *key, uint32_t length,
                    struct arena *arena, struct neighbour_list *out)
{
    cache_lock(cache, true);
    struct cached_list *cached = cached_find(cache, key);
    if (cached != NULL) {
        list_remove(&cached->link);
        list_append(&cache->by_use, &cached->link);
        *out = cached->list;
        if (out->votes.count > length) {
            out->votes.count = length;
            out->truncated = true;
        }
        out->votes.votes =
            arena_copy(arena, cached->votes, out->votes.count * sizeof *cached->votes);
        out->indexes =
            arena_copy(arena, out->indexes, out->shard_count * sizeof *out->indexes);
    }
    cache_lock(cache, false);
    return cached != NULL && out->votes.votes != NULL && out->indexes != NULL;
}

void list_cache_put(struct list_cache *cache, const struct list_key *key,
                    const struct neighbour_list *list)
{
    struct cached_list *cached = memory_alloc(cached_size(list));
    *cached = (struct cached_list){.key = *key, .list = *list};
    cached->list.votes.votes = cached->votes;
    cached->list.indexes = (void *)(cached->votes + list->votes.count);
    if (list->votes.count > 0) {
        memcpy(cached->votes, list->votes.votes,
               list->votes.count * sizeof *cached->votes);
    }
    memcpy(cached->list.indexes, list->indexes,
           list->shard_count * sizeof *list->indexes);
    cache_lock(cache, true);
    struct cached_list *old = cached_find(cache, key);
    if (old != NULL) {
        cached_drop(cache, old);
    }
    map_insert(&cache->lists, &cached->node, cached_hash(key));
    list_append(&cache->by_use, &cached->link);
    cache->bytes += cached_size(list) + CACHED_OVERHEAD_BYTES;
    cache_shrink_to(cache, cache->max_bytes);
    cache_lock(cache, false);
}

void list_cache_request_refresh(struct list_cache *cache, const struct list_key *key)
{
    cache_lock(cache, true);
    struct cached_list *cached = cached_find(cache, key);
    if (cache->refresh_count < LIST_REFRESHES_MAX &&
        (cached == NULL || !cached->refresh_requested)) {
        cache->refreshes[(cache->refresh_first + cache->refresh_count++) %
                         LIST_REFRESHES_MAX] = *key;
        if (cached != NULL) {
            cached->refresh_requested = true;
        }
    }
    cache_lock(cache, false);
}

bool list_cache_take_refresh(struct list_cache *cache, struct list_key *out_key)
{
    cache_lock(cache, true);
    const bool any = cache->refresh_count > 0;
    if (any) {
        *out_key = cache->refreshes[cache->refresh_first];
        cache->refresh_first = (cache->refresh_first + 1) % LIST_REFRESHES_MAX;
        cache->refresh_count--;
    }
    cache_lock(cache, false);
    return any;
}
