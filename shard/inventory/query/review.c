/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/review.h"

#include "shard/inventory/inventory_private.h"

enum {
    PAGE_SKUS = 128,
    PAGE_BYTES = 256 << 10, /* of the SKUs that were decoded */
};

enum status inventory_review(const struct inventory *inventory, uint64_t first,
                             int64_t first_day, review_visit *visit, void *context,
                             uint64_t *out_last)
{
    enum status status = STATUS_OK;
    struct arena arena;
    uint64_t previous = first;
    size_t count = 0;
    TRY(state_owns(inventory, first) ? STATUS_OK : STATUS_EPOCH_CHANGED);
    *out_last = inventory->options.range.end - 1;
    arena_init(&arena, NULL, 0, 0);
    for (const struct table_node *node =
             table_seek(&inventory->skus, first, (struct slice){0});
         node != NULL && status == STATUS_OK; node = table_next(&inventory->skus, node)) {
        const struct sku_row *row = CONTAINER_OF(node, const struct sku_row, node);
        struct inventory_sku sku;
        if ((count++ >= PAGE_SKUS || arena.used_bytes > PAGE_BYTES) &&
            node->hash != previous) {
            *out_last = node->hash - 1;
            break;
        }
        previous = node->hash;
        status = view_sku(row, &arena, &sku);
        if (status == STATUS_OK && !row->untracked) {
            visit(context, &sku, refusals_since(inventory, node->id, first_day));
        }
    }
    arena_close(&arena);
    return status;
}
