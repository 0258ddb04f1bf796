/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether the sources rank products or SKUs, and translates the shopper's history. An *item* is what they
 * rank: a key (shard/recommend/product_map.h) if plan.by_product is set, and otherwise a SKU.
 */
#ifndef SOUK_SERVER_PIPELINE_POOLING_H
#define SOUK_SERVER_PIPELINE_POOLING_H

#include "server/pipeline/history.h"
#include "server/pipeline/variant_choice.h"

struct stage_pooling {
    const struct stage_history *history;
    struct recommend_plan *plan;
    struct recommend_tables *tables; /* its counts become those of the items */

    struct stage_history items;   /* `history`, with items as its clicks and actions */
    struct variant_choice choice; /* zeroed if the catalogue has no variants */
};

/* A hash of the generations of the pooled evidence; 0 if some customer shard has none yet. */
uint64_t pooling_generation(const struct recommend_tables *tables,
                            const struct shard_map *map);

/* The item of a SKU. Any thread. */
uint64_t pooling_item(const struct stage_pooling *pooling, uint64_t hash);
/* The same for an id that may also name a product. */
uint64_t pooling_item_of_id(const struct stage_pooling *pooling, uint64_t hash);
MUST_USE enum status pooling_item_set(const struct stage_pooling *pooling,
                                      struct sku_set skus, struct arena *arena,
                                      struct sku_set *out_items);
/* A SKU itself, or the variant that stands for a product's id or key. */
uint64_t pooling_sku(const struct stage_pooling *pooling, uint64_t hash);

#endif
