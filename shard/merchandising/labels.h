/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The brand and category of every SKU. A customer shard knows which SKUs were bought but not what
 * they are, so the node that evaluates a condition on favourites keeps this copy.
 */
#ifndef SOUK_SHARD_MERCHANDISING_LABELS_H
#define SOUK_SHARD_MERCHANDISING_LABELS_H

#include "shard/insight/facts.h"
#include "shard/inventory/types.h"

/* The first of each that GetInsights lists; empty if there is none. */
struct favourites {
    struct slice brand;
    const struct slice *category; /* the path */
    uint32_t category_count;
};

struct labels;
struct labels *labels_new(uint64_t bytes_max);
void labels_free(struct labels *labels);            /* NULL is fine */
uint64_t labels_bytes(const struct labels *labels); /* NULL: 0 */
/* False: there is no room, so the SKU is nobody's favourite. */
bool labels_add(struct labels *labels, const struct inventory_sku *sku);
/* The result lives in the arena. TOO_LARGE. */
MUST_USE enum status labels_favourites(const struct labels *labels,
                                       const struct facts *facts, struct arena *arena,
                                       struct favourites *out);

/* labels_favourites on the node's current labels; any thread. */
struct label_source {
    enum status (*favourites)(struct label_source *source, const struct facts *facts,
                              struct arena *arena, struct favourites *out);
};

#endif
