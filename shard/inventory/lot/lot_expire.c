/* SPDX-License-Identifier: Apache-2.0 */
/* Withdraws sellable units: those of an expired lot to `damaged`, and those of a blocked one to `quality_control`. */
#include "shard/base/mutant.h"
#include "shard/inventory/lot/lot_private.h"

int64_t lots_next_due(const struct inventory *inventory)
{
    const struct heap_node *node = heap_peek(&inventory->lots.due);
    return node != NULL && !MUTANT(lot_never_expires)
               ? CONTAINER_OF(node, const struct lot, due)->due_ms
               : INT64_MAX;
}

static struct lot *level_first_due(const struct inventory *inventory,
                                   const struct level_row *level, int64_t now_ms)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    for (size_t i = 0; place != NULL && i < place->count &&
                       (place->book->blocks.count > 0 || lot_due(place->lots[i], now_ms));
         i++) {
        if (lot_due(place->lots[i], now_ms) &&
            place->lots[i]->units[STOCK_BUCKET_ON_HAND] > 0) {
            return place->lots[i];
        }
    }
    return NULL;
}

static bool sku_may_be_due(const struct inventory *inventory, const struct sku_row *sku,
                           int64_t now_ms)
{
    return sku->lots != SKU_LOTS_NONE && lots_next_due(inventory) <= now_ms;
}

bool lots_due(const struct inventory *inventory, const struct sku_row *sku,
              int64_t now_ms)
{
    for (uint32_t i = 0; sku_may_be_due(inventory, sku, now_ms) && i < sku->level_count;
         i++) {
        if (level_first_due(inventory, sku->levels[i], now_ms) != NULL) {
            return true;
        }
    }
    return false;
}

void lot_set_apart(struct inventory *inventory, struct level_row *level,
                   enum stock_bucket bucket, int64_t units,
                   const struct level_change *change)
{
    int64_t buckets[STOCK_BUCKET_COUNT];
    memcpy(buckets, level->buckets, sizeof buckets);
    /* A deficit of the bucket must not absorb the units. */
    wide deficit = buckets[bucket] - level_balance(level, bucket);
    buckets[bucket] = level_clip(deficit + buckets[bucket] + units);
    level_write(inventory, level, buckets, change);
}

static void lot_expire(struct inventory *inventory, const struct lot *lot, bool fills)
{
    const bool old = lot_too_old(lot->place->book, lot->expire_ms, inventory->log_ms);
    const struct level_change change = {
        .reason = old ? STOCK_REASON_DAMAGE : STOCK_REASON_MOVE,
        .reference = slice_from_string(old ? "expired" : "blocked"),
        .trace.lot = lot->name};
    const struct hash128 request_id = inventory->apply.request_id;
    inventory->apply.request_id = (struct hash128){0, 0};
    lot_set_apart(inventory, lot->place->level,
                  old ? STOCK_BUCKET_DAMAGED : STOCK_BUCKET_QUALITY_CONTROL,
                  lot->units[STOCK_BUCKET_ON_HAND], &change);
    if (fills) {
        backorder_fill(inventory);
    }
    inventory->apply.request_id = request_id;
}

static void sku_expire_lots(struct inventory *inventory, const struct sku_row *sku,
                            bool fills)
{
    int64_t now_ms = inventory->log_ms;
    for (uint32_t i = 0; sku_may_be_due(inventory, sku, now_ms) && i < sku->level_count;
         i++) {
        for (const struct lot *lot;
             (lot = level_first_due(inventory, sku->levels[i], now_ms)) != NULL;) {
            lot_expire(inventory, lot, fills);
        }
    }
}

void lots_expire_sku(struct inventory *inventory, struct sku_row *sku)
{
    sku_expire_lots(inventory, sku, true);
}

void lots_withdraw(struct inventory *inventory, const struct sku_row *sku)
{
    if (state_level_4(inventory)) {
        sku_expire_lots(inventory, sku, false);
    }
}

void lots_expire_due(struct inventory *inventory, uint32_t count_max)
{
    while (count_max-- > 0 && lots_next_due(inventory) <= inventory->log_ms) {
        lot_expire(inventory,
                   CONTAINER_OF(heap_peek(&inventory->lots.due), const struct lot, due),
                   true);
    }
}

int64_t lots_expiry(const struct level_row *level, struct slice name)
{
    const struct inventory *inventory = level->location->inventory;
    const struct lot *lot = lot_find(lot_level_place(inventory, level), name);
    return lot != NULL ? lot->due_ms : 0;
}

wide lots_expiring_units(const struct level_row *level, int64_t expire_by_ms)
{
    const struct inventory *inventory = level->location->inventory;
    const struct lot_place *place = lot_place_find(
        inventory, lot_book(inventory, level->sku), level->location->node.id);
    wide units = 0;
    for (size_t i = 0;
         place != NULL && i < place->count && place->lots[i]->expire_ms != 0 &&
         place->lots[i]->expire_ms <= expire_by_ms;
         i++) {
        units += place->lots[i]->units[STOCK_BUCKET_ON_HAND];
    }
    return units;
}

int64_t lots_unit_expiry(const struct level_row *level, wide number)
{
    const struct inventory *inventory = level->location->inventory;
    const struct lot_place *place = lot_level_place(inventory, level);
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        number -= place->lots[i]->units[STOCK_BUCKET_ON_HAND];
        if (number <= 0) {
            return place->lots[i]->expire_ms;
        }
    }
    return 0;
}

void lots_view_expiries(const struct inventory *inventory, const struct level_row *level,
                        struct arena *arena, struct inventory_level *view)
{
    const struct lot_place *place =
        level->sku->lots != SKU_LOTS_NONE ? lot_level_place(inventory, level) : NULL;
    struct inventory_expiry *expiries =
        place != NULL ? arena_alloc(arena, place->count * sizeof *expiries) : NULL;
    view->expiries = expiries;
    view->expiry_count = 0;
    /* Two passes, since blocked lots are due first. */
    for (size_t i = 0; expiries != NULL && i < 2 * place->count; i++) {
        const struct lot *lot = place->lots[i % place->count];
        if (lot->due_ms != 0 && lot->blocked == (i < place->count)) {
            expiries[view->expiry_count++] =
                (struct inventory_expiry){lot->due_ms, lot->units[STOCK_BUCKET_ON_HAND],
                                          lot->units[STOCK_BUCKET_INCOMING]};
        }
    }
}
