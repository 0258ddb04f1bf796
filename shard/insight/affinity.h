/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How likely a person is to buy one SKU, from their facts:
 *
 *     taste = (own purchases + related purchases, by weight) / (purchase days + 2)
 *     score = taste * expected purchase days + recent interest in the SKU and related ones
 *
 * So it is the share of their orders that suits the SKU, times the orders to come.
 */
#ifndef SOUK_SHARD_INSIGHT_AFFINITY_H
#define SOUK_SHARD_INSIGHT_AFFINITY_H

#include "shard/insight/facts.h"

enum {
    AFFINITY_WANTS = FACTS_PROFILE | FACTS_EXPECTED | FACTS_SKUS | FACTS_VIEWED |
                     FACTS_WISHLIST | FACTS_CART,
};

/* Numbered as souk.v1.BuyerReason. */
enum affinity_reason {
    AFFINITY_NONE,
    AFFINITY_IN_CART,
    AFFINITY_ON_WISHLIST,
    AFFINITY_VIEWED,
    AFFINITY_BOUGHT_BEFORE,
    AFFINITY_BOUGHT_RELATED,
    AFFINITY_INTERESTED_IN_RELATED,
    AFFINITY_REASONS,
};

struct affinity_related {
    uint64_t sku_hash; /* affinity_prepare makes it the key of its product */
    double weight;     /* 0 to 1 */
};

struct product_map;

struct affinity_target {
    uint64_t hash_seed;
    uint64_t sku_hash;
    const struct product_map *products; /* NULL: every SKU is a product of its own */
    uint64_t product;                   /* the key of the SKU; set by affinity_prepare */
    struct affinity_related *related;
    uint32_t related_count;
};

struct affinity {
    double score; /* 0: no sign of interest */
    enum affinity_reason reason;
    struct slice related_sku_id; /* borrowed from the facts */
    bool bought;
};

/* Sorts the related SKUs, and keeps the highest weight of each. Required before scoring. */
void affinity_prepare(struct affinity_target *target);
struct affinity affinity_score(const struct affinity_target *target,
                               const struct facts *facts);

#endif
