/* SPDX-License-Identifier: Apache-2.0 */
/* Blocks and unblocks a lot. A blocked lot is always due, so lot_expire.c withdraws its sellable units. */
#include "shard/inventory/lot/lot_private.h"

bool lots_have_blocks(const struct inventory *inventory, const struct sku_row *sku)
{
    return sku->lots != SKU_LOTS_NONE && lot_book(inventory, sku)->blocks.count > 0;
}

/* A prepared shipment can no longer be refused, so the block must not take the units that it needs. */
static bool block_contended(const struct inventory *inventory, const struct sku_row *sku,
                            struct slice name)
{
    for (uint32_t i = 0; i < sku->level_count; i++) {
        const struct level_row *level = sku->levels[i];
        const struct lot_place *place = lot_level_place(inventory, level);
        wide left = level_sound(level->buckets);
        for (size_t k = 0; level->orders != NULL && place != NULL && k < place->count;
             k++) {
            const struct lot *lot = place->lots[k];
            const int64_t units =
                lot_names_alike(lot->name, name) ? lot->units[STOCK_BUCKET_ON_HAND] : 0;
            left -= units;
            if (units > 0 &&
                (lot_has_pins(inventory, lot) || level->orders->shipping > left)) {
                return true;
            }
        }
    }
    return false;
}

/* The movement carries the block into the journal. It needs a level, so a SKU without any gets an empty one. */
static void block_record(struct inventory *inventory, struct sku_row *sku,
                         struct slice name, struct slice reason)
{
    struct table_node *first = table_next(&inventory->locations, NULL);
    if (first == NULL) {
        return;
    }
    struct stock_target target = {sku, CONTAINER_OF(first, struct location_row, node),
                                  sku->level_count > 0 ? sku->levels[0] : NULL};
    stock_level_make(inventory, &target);
    level_write(inventory, target.level, target.level->buckets,
                &(struct level_change){.reason = reason.size > 0 ? STOCK_REASON_BLOCK
                                                                 : STOCK_REASON_UNBLOCK,
                                       .reference = reason,
                                       .trace.lot = name,
                                       .always = true});
}

void lots_set_block(struct inventory *inventory, struct sku_row *sku, struct slice name,
                    struct slice reason)
{
    struct lot_book *book = lot_book(inventory, sku);
    const struct lot_block *old = lot_block_find(inventory, book, name);
    if (!slice_equal(old != NULL ? old->reason : slice_of(NULL, 0), reason)) {
        if (old != NULL && !slice_equal(old->node.id, name)) {
            lot_block_store(inventory, book, old->node.id, slice_of(NULL, 0));
        }
        lot_block_put(inventory, book, name, reason);
        lot_block_store(inventory, book, name, reason);
        block_record(inventory, sku, name, reason);
    }
}

/* A release keeps every lot in its place, so the loop may write. */
static void block_release(struct inventory *inventory, struct level_row *level,
                          struct slice name)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        if (lot_names_alike(lot->name, name)) {
            int64_t buckets[STOCK_BUCKET_COUNT];
            memcpy(buckets, level->buckets, sizeof buckets);
            buckets[STOCK_BUCKET_QUALITY_CONTROL] -=
                lot->units[STOCK_BUCKET_QUALITY_CONTROL];
            level_write(
                inventory, level, buckets,
                &(struct level_change){.reason = STOCK_REASON_MOVE,
                                       .reference = slice_from_string("unblocked"),
                                       .trace.lot = lot->name});
        }
    }
}

static bool block_allowed(const struct inventory *inventory, const struct sku_row *sku,
                          const struct inventory_lot_block *command,
                          struct inventory_outcome *out)
{
    if (sku->lots == SKU_LOTS_NONE) {
        return lot_refuse(out, sku->untracked ? STATUS_SKU_UNTRACKED : STATUS_INVALID,
                          sku->kit         ? INVENTORY_FIELD_KIT
                          : sku->untracked ? INVENTORY_FIELD_SKU_ID
                                           : INVENTORY_FIELD_LOT_TRACKING);
    }
    const struct lot_book *book = lot_book(inventory, sku);
    if (lot_block_reason(inventory, book, command->lot).size > 0) {
        return true;
    }
    if (command->reason.size == 0) {
        return lot_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_LOT_BLOCK);
    }
    if (book->blocks.count >= LOTS_BLOCKS_MAX) {
        return lot_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT_BLOCK);
    }
    return !block_contended(inventory, sku, command->lot) ||
           lot_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_LOT_BLOCK);
}

void lots_block(struct inventory *inventory, const struct inventory_lot_block *command,
                struct arena *arena, struct inventory_outcome *out)
{
    struct sku_row *sku = state_sku_find(inventory, command->sku_id);
    (void)arena;
    if (sku == NULL) {
        outcome_refuse(out,
                       state_owns(inventory, state_hash(inventory, command->sku_id))
                           ? STATUS_NOT_FOUND
                           : STATUS_EPOCH_CHANGED,
                       INVENTORY_FIELD_SKU_ID);
        return;
    }
    hold_expire_sku(inventory, sku);
    if (!block_allowed(inventory, sku, command, out)) {
        return;
    }
    struct lot_book *book = lot_book(inventory, sku);
    const bool is_new = lot_block_reason(inventory, book, command->lot).size == 0;
    lots_set_block(inventory, sku, command->lot, command->reason);
    for (uint32_t i = 0; command->release && i < sku->level_count; i++) {
        block_release(inventory, sku->levels[i], command->lot);
    }
    lots_withdraw(inventory, sku);
    if (is_new) {
        lot_quarantine_returns(inventory, book, command->lot);
    }
}
