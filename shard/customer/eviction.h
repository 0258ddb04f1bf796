/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which actors are in memory. The store is the record, and memory is a cache of it: eviction.c takes
 * actors out by their value, and rebuild_plan.c and rebuild.c bring them back. Private to this directory.
 */
#ifndef SOUK_SHARD_CUSTOMER_EVICTION_H
#define SOUK_SHARD_CUSTOMER_EVICTION_H

#include "shard/base/heap.h"
#include "shard/customer/customer.h"
#include "shard/customer/row.h"
#include "shard/storage/store.h"

struct customer_row;

/* What one replica knows about its cache. The replicated part is struct row_cache. */
struct eviction {
    struct heap idle[CUSTOMER_VALUES]; /* actors with a run, the longest idle first */
    uint64_t weights[CUSTOMER_VALUES];
    struct store_batch marks; /* changes of ROW_MARK since the last collect */
    uint64_t marks_index;     /* of the last collect that took some */
    uint64_t unstored_index;  /* of the last entry that evicted events not yet stored */
    uint64_t flushed_index;
    int64_t step_ms; /* the next step of a rebuild waits until then */
    struct customer_turnover turnover;
};

void eviction_init(struct eviction *eviction);
void eviction_close(struct eviction *eviction);

/* The least value of an actor with this event. `row` may be NULL. */
enum customer_value eviction_value_of(const struct customer_row *row,
                                      const struct customer_event *event);
/* About the bytes of an actor with so many events, the indexes included. */
uint64_t eviction_weight(uint64_t event_count);
/* After an event was added to the row's run. */
void eviction_rank(struct customer_shard *shard, struct customer_row *row,
                   const struct customer_event *event);
void eviction_unrank(struct customer_shard *shard, struct customer_row *row);

/* The cut after `count` actors, or after those idle since `idle_ms`; 0: none goes. */
int64_t eviction_plan_cut(const struct customer_shard *shard, uint64_t count,
                          int64_t idle_ms);
/* What actors of this value may still add to memory, given that they displace the others down to
 * their reserves. */
uint64_t eviction_room(const struct customer_shard *shard,
                       const struct customer_allowance *allowance,
                       enum customer_value value);

/* The weight of so many bytes, judging by the actors in memory. */
uint64_t eviction_weight_of_bytes(const struct customer_shard *shard,
                                  const struct customer_allowance *allowance,
                                  uint64_t bytes);

/* Evicts the actors whose last event is older. */
void eviction_apply_cut(struct customer_shard *shard, int64_t before_ms);
/* Level 3: evicts those that the trim lists. */
void eviction_apply_list(struct customer_shard *shard, const struct customer_trim *trim);

/* Bit v: the store may have evicted actors of value v, apart from those that a pass is looking for. */
uint32_t eviction_cold(const struct customer_shard *shard);
/* False if memory has every event that is within its retention. */
bool eviction_has_cold(const struct customer_shard *shard);
/* Level 3. Voids the steps of a rebuild that were planned before. Call it before the trimmed times
 * change. */
void eviction_fence(struct customer_shard *shard);
/* Stores an actor's mark, or deletes it if `mark` is NULL. */
void eviction_mark(struct customer_shard *shard, struct hash128 actor,
                   const struct row_mark *mark);

/* rebuild.c */
MUST_USE enum status rebuild_request(struct customer_shard *shard);
MUST_USE enum status rebuild_apply(struct customer_shard *shard,
                                   const struct customer_restore *restore);

#endif
