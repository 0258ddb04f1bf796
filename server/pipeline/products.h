/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the products of the excluded SKUs, so that their other variants are excluded too. It waits
 * until a candidate has a product, so a catalogue without products never pays for the lookup. */
#ifndef SOUK_SERVER_PIPELINE_PRODUCTS_H
#define SOUK_SERVER_PIPELINE_PRODUCTS_H

#include "server/pipeline/lookup.h"
#include "server/pipeline/stock.h"

struct stage_products {
    const struct stage_exclusions *exclusions;
    const struct stage_stock *stock;

    struct hash_list excluded; /* product terms, sorted */
    struct hash_list
        parents;      /* dismissed ids that have no product and may name one, sorted */
    uint32_t version; /* grows with every change of them */

    uint64_t *of_excluded; /* one term per excluded SKU, or 0; NULL until needed */
    uint64_t *sorted;
    struct hash_list released;
    struct sku_lookup lookup;
};

/* The term of the SKU's product (shard/inventory/sku_term.h); 0 if it has none or `sku` is NULL. */
uint64_t products_term(const struct recommend_plan *plan,
                       const struct inventory_sku *sku);
/* Whether the SKU's product is excluded. */
bool products_excludes(const struct stage_products *products,
                       const struct recommend_plan *plan,
                       const struct inventory_sku *sku);
/* Whether an item of the current batch that may be shown has a product. */
bool products_in_batch(const struct stage_stock *stock,
                       const struct recommend_plan *plan);
/* These SKUs no longer exclude their products. */
void products_release(struct stage_products *products, struct hash_list skus);

#endif
