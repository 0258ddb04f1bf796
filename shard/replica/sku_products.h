/* SPDX-License-Identifier: Apache-2.0 */
/* What a SKU shard has yet to tell its node's product map: the latest record of each changed SKU. */
#ifndef SOUK_SHARD_REPLICA_SKU_PRODUCTS_H
#define SOUK_SHARD_REPLICA_SKU_PRODUCTS_H

#include "shard/base/hash_table.h"
#include "shard/inventory/catalog_fields.h"
#include "shard/recommend/product_map.h"

/* Zeroed is empty. */
struct sku_products {
    struct hash_table pending; /* of struct product_record */
};

/* Whether an option or attribute has "size" in its name, in any case. */
bool sku_field_is_size(const struct inventory_attribute *field);
struct product_record sku_product_record(uint64_t hash_seed, uint64_t sku_hash,
                                         const struct inventory_sku *sku);

void sku_products_put(struct sku_products *products, const struct product_record *record);
void sku_products_remove(struct sku_products *products, uint64_t sku_hash);
/* Leaves it empty, and without memory. */
struct product_records sku_products_take(struct sku_products *products);
/* Moves the records below the cut to the first half, and the others to the second. */
void sku_products_divide(struct sku_products *parent, uint64_t cut,
                         struct sku_products *const halves[2]);

#endif
