/* SPDX-License-Identifier: Apache-2.0 */
/* One neighbour search: search.c finds the neighbours, search_votes.c adds up their votes. */
#ifndef SOUK_SHARD_RECOMMEND_SEARCH_PRIVATE_H
#define SOUK_SHARD_RECOMMEND_SEARCH_PRIVATE_H

#include "shard/recommend/evidence_private.h"
#include "shard/recommend/search.h"

/* The same source, compiled for any CPU and for those with AVX2. Results are equal. */
enum search_kernel {
    SEARCH_KERNEL_PORTABLE,
    SEARCH_KERNEL_AVX2,
};

/* The fastest that this CPU runs. */
enum search_kernel search_kernel_best(void);

/* recommend_search_shares, with a kernel that this CPU runs. */
MUST_USE enum status search_shares(struct recommend_share *shares, size_t count,
                                   const struct recommend_query *query,
                                   enum search_kernel kernel, struct arena *arena,
                                   struct recommend_partial *out_partial);

/* A session that holds query items. */
struct candidate {
    uint32_t session;
    uint16_t sim;
    uint16_t mask; /* bit i: it holds query item i */
};

/* The search of one shard. */
struct search {
    const struct evidence *evidence;
    const struct session_pool *pool;
    uint64_t version; /* what is read; newer and dead sessions are left out */
    const struct recommend_query *query;
    struct arena *arena;   /* of the result */
    struct arena *scratch; /* of all else */
    const struct recommend_items *items;
    uint64_t buckets; /* those of the query that are searched here */
    const struct evidence_item *item[RECOMMEND_CLICKS_MAX]; /* NULL: never seen */
    uint32_t number[RECOMMEND_CLICKS_MAX]; /* of each item, or ITEM_NONE */
    uint32_t candidates_max;               /* per bucket */
    uint32_t neighbours_max;               /* per bucket */
    struct candidate *candidates;          /* of the bucket at hand, newest first */
    struct candidate *neighbours;          /* of all buckets so far */
    uint32_t neighbour_count;
    uint32_t item_count; /* that they voted for */
};

/* Fills the rows of the partial from the neighbours of all searches, which share their query and
 * arenas. TOO_LARGE past the arena's limit. */
MUST_USE enum status search_sum(struct search *searches, size_t count,
                                enum search_kernel kernel, struct recommend_partial *out);

#endif
