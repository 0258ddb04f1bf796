/* SPDX-License-Identifier: Apache-2.0 */
/* A SKU's several categories, and its attributes with several values (feature level 5). Pure. */
#ifndef SOUK_SHARD_INVENTORY_SKU_LISTS_H
#define SOUK_SHARD_INVENTORY_SKU_LISTS_H

#include "shard/base/arena.h"
#include "shard/inventory/types.h"

/* Index 0 is the primary category, which may be empty. The last is additional_category_count. */
static inline struct inventory_axis sku_category(const struct inventory_sku *sku,
                                                 uint32_t index)
{
    return index > 0 ? sku->additional_categories[index - 1]
                     : (struct inventory_axis){.values = sku->categories,
                                               .value_count = sku->category_count};
}

/* These two return NULL if the SKU has none of that name. */
const struct inventory_attribute *sku_attribute_find(const struct inventory_sku *sku,
                                                     struct slice name);
const struct inventory_axis *sku_list_find(const struct inventory_sku *sku,
                                           struct slice name);

uint32_t sku_lists_value_count(const struct inventory_axis *lists, uint32_t count);

/*
 * Adds to the lists of `written` those of `stored` that survive a write with this mask, and drops empty ones.
 * If the mask names the attributes, `written` has all that remain. Returns false if the lists exceed a limit.
 * The arena has no limit.
 */
bool sku_lists_merge(const struct inventory_sku *stored, uint32_t mask,
                     struct arena *arena, struct inventory_sku *written);

#endif
