/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the SKU shards for the SKUs that pass the filter and are in stock, so that the sources can
 * rank within them. A probe lists them if the shards' bitmaps select at most
 * RECOMMEND_ELIGIBLE_MAX. A scan reads all, and keeps those that the catalogue-wide sources (new,
 * trending, popular) rank highest.
 *
 * A probe before the first tier only saves work, so it is discarded if a shard does not finish it. */
#ifndef SOUK_SERVER_PIPELINE_ELIGIBLE_H
#define SOUK_SERVER_PIPELINE_ELIGIBLE_H

#include "server/pipeline/pushdown.h"

enum {
    RECOMMEND_ELIGIBLE_MAX = 4096,
    ELIGIBLE_KEYS = 3,
};

enum eligible_knowledge {
    ELIGIBLE_UNKNOWN,
    ELIGIBLE_MANY, /* the probe counted too many to list */
    ELIGIBLE_BEST, /* the scan kept the best of too many */
    ELIGIBLE_ALL,
};

struct eligible_sku {
    uint64_t sku_hash;
    uint64_t item;
    int64_t create_ms;
    int64_t keys[ELIGIBLE_KEYS]; /* of a scan: higher ones are kept */
};

struct eligible_cursor {
    uint64_t from;
    bool open; /* the shard has another slice */
};

/* One probe or scan. */
struct eligible_pass {
    bool early; /* before the first tier */
    bool first_round;
    bool incomplete; /* a shard did not send all its slices */
    bool overflowed; /* skus[RECOMMEND_ELIGIBLE_MAX - 1] is the worst that is kept */
    uint64_t candidates;
    uint32_t filtered;
    uint32_t not_sellable;
    uint32_t closed_count; /* of the terms that it omitted */
};

struct stage_eligible {
    const struct tier *tier;
    const struct stage_candidates *candidates;
    const struct stage_pushdown *pushdown;

    enum eligible_knowledge knowledge;
    struct eligible_sku *skus; /* sorted by hash between passes */
    uint32_t count;
    uint32_t capacity;
    struct eligible_cursor *cursors; /* one per SKU shard */
    struct eligible_pass pass;       /* the latest */
    struct eligible_pass early;      /* the early probe, if it succeeded */
};

/* Removes the SKUs that have become candidates. */
void eligible_prune(struct stage_eligible *eligible);

#endif
