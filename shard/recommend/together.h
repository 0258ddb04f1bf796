/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How many hold two items, counted one by one: for explanations, which may take their time.
 * An answer counts among those that it looked at (search.h, walk.h); here there is no
 * cut-off but TOGETHER_LOOKS_MAX. Counts of several shards add up.
 *
 * On the thread that owns the evidence and the histories.
 */
#ifndef SOUK_SHARD_RECOMMEND_TOGETHER_H
#define SOUK_SHARD_RECOMMEND_TOGETHER_H

#include "shard/base/hash.h"
#include "shard/recommend/rank.h"

struct evidence;
struct histories;
struct slicing;

enum {
    TOGETHER_PAIRS_MAX = 2000, /* of one question */
    /* Sessions and customers looked at for one question, and in one slice of it. */
    TOGETHER_LOOKS_MAX = 50000,
    TOGETHER_SLICE_LOOKS = 2048,
};
#define TOGETHER_TOO_MANY UINT64_MAX

struct together_pair {
    uint64_t item;
    uint64_t related;
    /* NEIGHBOURS: sessions with both; ALSO_BOUGHT: customers with both; THEN_BOUGHT: those
     * who took the item with the related one, or within `window` moments after it. */
    enum recommend_reason_kind kind;
};

struct together_query {
    const struct together_pair *pairs;
    uint32_t pair_count;
    uint32_t window;
    uint64_t exclude_session; /* session_hash; 0 none */
    bool exclude_customer; /* of customers; sessions are left out by their hash alone */
    bool by_product;       /* as in recommend_customer_search */
    struct hash128 customer;
};

/* One count per pair, in the arena; TOGETHER_TOO_MANY from where the looks are used up. `slicing`
 * may be NULL. TOO_LARGE. */
MUST_USE enum status together_count(const struct evidence *evidence,
                                    const struct histories *histories,
                                    const struct together_query *query,
                                    struct slicing *slicing, struct arena *arena,
                                    const uint64_t **out_counts);

#endif
