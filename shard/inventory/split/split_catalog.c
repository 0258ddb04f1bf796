/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a parent's catalogue and levels to its halves, in the state in which a load would leave them. */
#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/inventory/split/split_private.h"
#include "shard/inventory/state/rows.h"

static enum split_side side_of(struct inventory *const halves[2], uint64_t hash)
{
    return state_owns(halves[SPLIT_UPPER], hash) ? SPLIT_UPPER : SPLIT_LOWER;
}

/* Loading the holds and steps derives `tentative` and `orders` again. */
static void adopt_level(struct inventory *half, enum split_side side,
                        struct level_row *level)
{
    ASSERT(list_empty(&level->dirty));
    level->location = level->location->halves[side];
    level->tentative = 0;
    level_orders_free(level->orders);
    level->orders = NULL;
    half->units_on_hand += level->buckets[STOCK_BUCKET_ON_HAND];
    half->row_bytes += sizeof *level + level_history_memory(level->history);
}

/* Opens an empty book. The levels are hidden meanwhile, or their units would become an unnamed lot. */
static void adopt_lots(struct inventory *half, struct sku_row *row)
{
    const uint32_t level_count = row->level_count;
    struct inventory_sku sku;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status =
        rows_sku_decode(slice_of(row->document, row->document_size), &arena, &sku);
    ASSERT(status == STATUS_OK); /* it was decoded or encoded when it was put */
    row->lots = SKU_LOTS_NONE;
    row->level_count = 0;
    lots_configure(half, row, sku.lots);
    lots_set_shelf_life(half, row, sku.min_shelf_life_days);
    row->level_count = level_count;
    arena_close(&arena);
}

static void adopt_sku(struct inventory *half, enum split_side side, struct sku_row *row)
{
    ASSERT(list_empty(&row->dirty) && row->hold_refs == 0 && row->due == NULL);
    for (uint32_t i = 0; i < row->level_count; i++) {
        memory_prefetch(row->levels[i]);
        memory_prefetch(row->levels[i]->buckets);
        memory_prefetch(&row->levels[i]->tentative);
        memory_prefetch(&row->levels[i]->orders);
    }
    row->step_pins = 0;
    table_insert(&half->skus, &row->node);
    half->row_bytes += sizeof *row + row->node.id.size + row->document_size;
    half->level_count += row->level_count;
    for (uint32_t i = 0; i < row->level_count; i++) {
        memory_prefetch(row->levels[i]->history);
    }
    for (uint32_t i = 0; i < row->level_count; i++) {
        adopt_level(half, side, row->levels[i]);
    }
    if (row->lots != SKU_LOTS_NONE) {
        adopt_lots(half, row);
    }
}

static void divide_skus(struct inventory *parent, struct inventory *const halves[2])
{
    roaring_bitmap_t *upper = roaring_bitmap_create();
    ASSERT(upper != NULL);
    for (struct table_node *node = table_next(&parent->skus, NULL), *next; node != NULL;
         node = next) {
        struct sku_row *row = CONTAINER_OF(node, struct sku_row, node);
        const enum split_side side = side_of(halves, node->hash);
        next = table_next(&parent->skus, node);
        table_remove(&parent->skus, node);
        adopt_sku(halves[side], side, row);
        if (side == SPLIT_UPPER) {
            roaring_bitmap_add(upper, row->indexed.number);
        }
    }
    sku_index_divide(
        parent->index, upper,
        (struct sku_index *[]){halves[SPLIT_LOWER]->index, halves[SPLIT_UPPER]->index});
    roaring_bitmap_free(upper);
}

void inventory_divide(struct inventory *parent, struct inventory *const halves[2])
{
    state_free_activity(parent);
    for (unsigned side = 0; side < SPLIT_SIDES; side++) {
        /* Rows come in the order of their hashes, which would make long chains in a growing table. */
        table_reserve(&halves[side]->skus, parent->skus.count / 2);
        table_reserve(&halves[side]->aliases, parent->aliases.count / 2);
        table_reserve(&halves[side]->products, parent->products.count / 2);
        for (struct table_node *node = NULL;
             (node = table_next(&parent->locations, node)) != NULL;) {
            CONTAINER_OF(node, struct location_row, node)->halves[side] =
                state_location_add(halves[side], node->id);
        }
    }
    divide_skus(parent, halves);
    for (struct table_node *node = NULL;
         (node = table_next(&parent->aliases, node)) != NULL;) {
        const struct alias_row *row = CONTAINER_OF(node, struct alias_row, node);
        struct alias_row *copy =
            alias_add(halves[side_of(halves, node->hash)], node->id, row->sku_id);
        copy->state = row->state;
        copy->by = row->by;
    }
    for (struct table_node *node = NULL;
         (node = table_next(&parent->products, node)) != NULL;) {
        const struct product_row *row = CONTAINER_OF(node, struct product_row, node);
        (void)product_store(halves[side_of(halves, node->hash)], node->id,
                            slice_of(row->document, row->document_size), row->etag);
    }
    state_free_rest(parent);
}
