/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a recommendation flow knows about the SKUs that pass its filter and stock demand.
 *
 * Most requests never ask: their first candidates pass. When a tier's lists run out, the flow
 * widens them, cheapest step first:
 *
 *   1. If most candidates passed so far, it takes the tier's long lists.
 *   2. It probes the SKU shards. If their bitmaps select at most RECOMMEND_ELIGIBLE_MAX SKUs,
 *      the probe returns all eligible ones, and every source ranks within them from then on.
 *   3. Otherwise it takes the long lists, and if those run out too, it scans all eligible
 *      SKUs. If there are more than RECOMMEND_ELIGIBLE_MAX, it keeps those that the
 *      catalogue-wide sources (new, trending, popular) rank highest.
 *
 * A filter that the index can look up, such as an equality, is probed before the first tier.
 * That early probe only saves work, so it is forgotten if a shard does not finish it in time.
 *
 * Every decision rests on sums over all shards, so it is the same for any number of them.
 * Part of struct recommend_flow.
 */
#ifndef SOUK_SERVER_COORDINATOR_RECOMMEND_ELIGIBLE_H
#define SOUK_SERVER_COORDINATOR_RECOMMEND_ELIGIBLE_H

#include "shard/recommend/arrivals.h"

enum {
    RECOMMEND_ELIGIBLE_MAX = 4096,
    RECOMMEND_SLICES_MAX = 16384, /* that one recommendation reads */
    /* Fewer than one in so many candidates passing makes a request selective. */
    RECOMMEND_SELECTIVE_RATIO = 4,
};

enum recommend_knowledge {
    RECOMMEND_ELIGIBLE_UNKNOWN,
    RECOMMEND_ELIGIBLE_MANY, /* the probe counted too many to list */
    RECOMMEND_ELIGIBLE_BEST, /* the scan kept the best of too many */
    RECOMMEND_ELIGIBLE_ALL,
};

/* How far the current tier's lists have been widened. */
enum recommend_depth {
    RECOMMEND_DEPTH_SHORT,
    RECOMMEND_DEPTH_LONG,
    RECOMMEND_DEPTH_WITHIN,
};

struct recommend_eligible_sku;
struct recommend_cursor;

struct recommend_eligible {
    enum recommend_knowledge knowledge;
    struct recommend_eligible_sku *skus; /* by hash, between passes */
    uint32_t count;
    uint32_t capacity;

    /* The pass over the shards: a probe, or the one scan. */
    bool scan;
    bool early;
    bool first_round;
    bool incomplete; /* a shard did not send all its slices */
    uint32_t filtered;
    uint32_t not_sellable;
    bool overflowed; /* skus[RECOMMEND_ELIGIBLE_MAX - 1] is the worst that is kept */
    uint64_t candidates;
    struct recommend_cursor *cursors; /* one per SKU shard */
    uint64_t end_us;                  /* of the pass, or of a run of catalogue pages */
    uint32_t slices;                  /* read so far, in all passes and pages */
    uint32_t probed_without;          /* how many terms the last probe omitted */

    /* The current tier. */
    enum recommend_depth depth;
    uint32_t within_rounds;       /* each one takes longer lists */
    const struct sku_set *within; /* at WITHIN: the eligible that are no candidates yet */
    struct arrivals_list arrivals; /* the newest of them, if the placement has arrivals */
    bool content_cut;              /* the shards have more similar SKUs than they sent */
    bool content_again;            /* the current SEARCH repeats CONTENT alone */
};

#endif
