/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From a SKU's hash to its level lead four pointers, each to memory that is not in the cache.
 * Followed for a group of commands side by side, step by step, their waits overlap: group
 * prefetching (Chen et al., "Improving Hash Join Performance through Prefetching", ICDE 2004).
 */
#include "shard/inventory/inventory_private.h"

enum {
    EXPECT_LINE_BYTES = 64,
    EXPECT_LEVELS_MAX = 2, /* of a SKU */
};

static void expect_bytes(const void *start, size_t size)
{
    for (size_t at = 0; at < size; at += EXPECT_LINE_BYTES) {
        memory_prefetch((const char *)start + at);
    }
    memory_prefetch((const char *)start + size);
}

static void expect_levels(const struct sku_row *sku)
{
    for (uint32_t i = 0; i < sku->level_count && i < EXPECT_LEVELS_MAX; i++) {
        expect_bytes(sku->levels[i], sizeof *sku->levels[i]);
    }
    if (sku->due != NULL) {
        memory_prefetch(sku->due->lines.nodes + sku->due->lines.count);
    }
}

void inventory_expect(const struct inventory *inventory, const uint64_t *sku_hashes,
                      const struct hash128 *request_ids, size_t count)
{
    const struct sku_row *skus[INVENTORY_EXPECT_MAX];
    size_t found = 0;
    ASSERT(count <= INVENTORY_EXPECT_MAX);
    for (size_t i = 0; request_ids != NULL && i < count; i++) {
        map_prefetch_bucket(&inventory->requests, request_ids[i].low);
    }
    for (size_t i = 0; i < count; i++) {
        table_prefetch(&inventory->skus, sku_hashes[i]);
    }
    for (size_t i = 0; i < count; i++) {
        const struct table_node *node = table_find_hash(&inventory->skus, sku_hashes[i]);
        if (node != NULL) {
            skus[found] = CONTAINER_OF(node, const struct sku_row, node);
            expect_bytes(skus[found++], sizeof **skus);
        }
    }
    for (size_t i = 0; i < found; i++) {
        memory_prefetch(skus[i]->levels);
        memory_prefetch(skus[i]->due);
    }
    for (size_t i = 0; i < found; i++) {
        expect_levels(skus[i]);
    }
}
