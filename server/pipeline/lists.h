/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the neighbour lists that the search has chosen to the merged scores. It takes those from the
 * node's cache that the shards have just confirmed, and builds the others, a few per round. */
#ifndef SOUK_SERVER_PIPELINE_LISTS_H
#define SOUK_SERVER_PIPELINE_LISTS_H

#include "server/pipeline/list_fill.h"
#include "server/pipeline/merge.h"

struct stage_lists {
    const struct stage_search *search;
    const struct stage_merge *merge;

    const struct merged_scores *scores; /* those of `merge` if the tier uses no lists */
    /* Of all tiers. */
    uint64_t seeds_sampled; /* bit i: the evidence counts of seed i are lower bounds */
    bool unbuilt[SHARD_MAP_TABLES]; /* a list was left out for lack of time */
    uint32_t hits;
    uint32_t misses;
    uint32_t invalidations;
    uint32_t rounds;

    struct arena
        *arena; /* lists replace replies, which the request's limit does not cover */
    struct list_slot *slots;
    struct list_report *reports[SHARD_MAP_TABLES]; /* by shard; zeroed if it sent none */
    bool confirmed
        [SHARD_MAP_TABLES]; /* every shard sent its report, and the request may share the table's lists */
    struct list_fill *fill;
    uint64_t build_until_us; /* leaves half of the remaining time to the stock check */
};

#endif
