/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's neighbour lists: for one seed and source, the best items of all shards. The cache is neither
 * stored nor replicated, and evicts the least recently used list. It does not know whether a list is
 * valid; each reader checks that (list_check.h). With a lock, any thread may use it.
 */
#ifndef SOUK_SHARD_RECOMMEND_LIST_CACHE_H
#define SOUK_SHARD_RECOMMEND_LIST_CACHE_H

#include "shard/recommend/placement.h"
#include "shard/recommend/walk.h"

enum {
    LIST_REFRESHES_MAX = 1024,
};

struct list_key {
    uint64_t seed;
    uint64_t
        variant; /* a hash of the shards and, for a search by tokens, of the seed's tokens */
    enum recommend_source source;
    bool adaptive; /* adaptive placements search by tokens with other parameters */
};

struct neighbour_list {
    /* Not in the order of hashes. For a search by tokens, a sum is the similarity. */
    struct walk_votes votes;
    bool truncated; /* the shards have more items */
    int64_t
        as_of_us; /* monotonic; it reflects the writes that were acknowledged by then */
    int64_t
        degree; /* the seed's customers or, for a search by tokens, the number of SKUs */
    uint64_t
        *indexes; /* the log index that was read of each shard, in the order of the map */
    uint32_t shard_count;
};

struct list_cache;
typedef void list_cache_lock(void *context, bool held);

/* `lock` is NULL if only one thread uses the cache. */
struct list_cache *list_cache_new(uint64_t max_bytes, list_cache_lock *lock,
                                  void *context);
void list_cache_free(struct list_cache *cache);
uint64_t list_cache_bytes(const struct list_cache *cache);

/* Holds the cluster's limit for the cache's readers. An age of 0 empties the cache. */
void list_cache_set_max_age(struct list_cache *cache, int64_t age_us);
/* Returns 0 if lists are not to be used, which is also the case if the cache has no memory. */
int64_t list_cache_max_age_us(const struct list_cache *cache);

/* Copies a list with its first `length` votes. False if it is absent or the arena is full. */
bool list_cache_get(struct list_cache *cache, const struct list_key *key, uint32_t length,
                    struct arena *arena, struct neighbour_list *out);
/* Stores a copy, which replaces any list of the same key. */
void list_cache_put(struct list_cache *cache, const struct list_key *key,
                    const struct neighbour_list *list);

/* Queues the key for the background, unless the queue is full or its list has been queued before. */
void list_cache_request_refresh(struct list_cache *cache, const struct list_key *key);
bool list_cache_take_refresh(struct list_cache *cache, struct list_key *out_key);

#endif
