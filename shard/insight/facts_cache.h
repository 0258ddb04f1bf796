/* SPDX-License-Identifier: Apache-2.0 */
/* The entries of a facts_cache, for facts.c. */
#ifndef SOUK_SHARD_INSIGHT_FACTS_CACHE_H
#define SOUK_SHARD_INSIGHT_FACTS_CACHE_H

#include "shard/insight/facts.h"

struct facts_entry {
    struct hash128 customer;
    struct customer_history_mark mark;
    uint32_t wants;
    uint64_t calendar; /* a hash of it */
    size_t bytes;
    int64_t newest_ms; /* of the events */
    int64_t from_ms;   /* the summary holds in [from_ms, until_ms) */
    int64_t until_ms;
    struct facts facts;                  /* without a profile */
    const struct activity_event *events; /* with FACTS_DIGEST */
    uint32_t event_count;
};

/* A copy of the draft and all that it points at, in one allocation. Any thread. */
struct facts_entry *facts_entry_new(const struct facts_entry *draft);

/* Keeps the cache until one more facts_cache_free. Returns its number of erasures. */
uint64_t facts_cache_ref(struct facts_cache *cache);
/* Takes the entry. It is dropped if the cache is full, or has had more than so many erasures. */
void facts_cache_put(struct facts_cache *cache, struct facts_entry **entry,
                     uint64_t erasures);
/* The actor's entry, if it has what is wanted and their history has only grown since. */
struct facts_entry *facts_cache_find(const struct facts_cache *cache,
                                     struct hash128 customer, uint32_t wants,
                                     struct customer_history_mark mark);
void facts_cache_drop(struct facts_cache *cache, struct hash128 customer);

#endif
