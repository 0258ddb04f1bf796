/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the shopper's impressions per product, for frequency caps. Events name SKUs, so their
 * products are looked up, once a candidate has a product. */
#ifndef SOUK_SERVER_PIPELINE_IMPRESSIONS_H
#define SOUK_SERVER_PIPELINE_IMPRESSIONS_H

#include "server/pipeline/products.h"

struct stage_impressions {
    const struct stage_history *history;
    const struct stage_targeting *targeting;
    const struct stage_stock *stock;

    /* With a product's term in place of the SKU hash. An id without a product may name one, and
     * keeps its hash. */
    struct impression_list of_products;
    struct sku_lookup lookup; /* each SKU once, ascending */
};

/* Of the item's product. Of the SKU alone if the request separates variants, or if the products
 * could not be read. */
uint32_t impressions_since(const struct stage_impressions *impressions,
                           const struct recommend_plan *plan,
                           const struct stock_item *item, int64_t after_ms);

#endif
