/* SPDX-License-Identifier: Apache-2.0 */
/* When a lot expires, the shard moves its sound units to `damaged`. */
#include "shard/base/mutant.h"
#include "shard/inventory/lot/lot_private.h"

int64_t lots_next_due(const struct inventory *inventory)
{
    const struct heap_node *node = heap_peek(&inventory->lots.due);
    return node != NULL && !MUTANT(lot_never_expires)
               ? CONTAINER_OF(node, const struct lot, due)->expire_ms
               : INT64_MAX;
}

static struct lot *level_first_due(const struct inventory *inventory,
                                   const struct level_row *level, int64_t now_ms)
{
    const struct lot_place *place = lot_place_find(
        inventory, lot_book(inventory, level->sku), level->location->node.id);
    for (size_t i = 0;
         place != NULL && i < place->count && lot_expired(place->lots[i], now_ms); i++) {
        if (place->lots[i]->units[STOCK_BUCKET_ON_HAND] > 0) {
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

static void lot_expire(struct inventory *inventory, const struct lot *lot)
{
    struct level_row *level = lot->place->level;
    const struct level_change change = {.reason = STOCK_REASON_DAMAGE,
                                        .reference = slice_from_string("expired"),
                                        .trace.lot = lot->name};
    const struct hash128 request_id = inventory->apply.request_id;
    int64_t buckets[STOCK_BUCKET_COUNT];
    memcpy(buckets, level->buckets, sizeof buckets);
    /* A deficit of the bucket must not absorb the units. */
    wide deficit =
        buckets[STOCK_BUCKET_DAMAGED] - level_balance(level, STOCK_BUCKET_DAMAGED);
    buckets[STOCK_BUCKET_DAMAGED] = level_clip(deficit + buckets[STOCK_BUCKET_DAMAGED] +
                                               lot->units[STOCK_BUCKET_ON_HAND]);
    inventory->apply.request_id = (struct hash128){0, 0};
    level_write(inventory, level, buckets, &change);
    backorder_fill(inventory);
    inventory->apply.request_id = request_id;
}

void lots_expire_sku(struct inventory *inventory, struct sku_row *sku)
{
    int64_t now_ms = inventory->log_ms;
    for (uint32_t i = 0; sku_may_be_due(inventory, sku, now_ms) && i < sku->level_count;
         i++) {
        for (const struct lot *lot;
             (lot = level_first_due(inventory, sku->levels[i], now_ms)) != NULL;) {
            lot_expire(inventory, lot);
        }
    }
}

void lots_expire_due(struct inventory *inventory, uint32_t count_max)
{
    while (count_max-- > 0 && lots_next_due(inventory) <= inventory->log_ms) {
        lot_expire(inventory,
                   CONTAINER_OF(heap_peek(&inventory->lots.due), const struct lot, due));
    }
}

int64_t lots_expiry(const struct level_row *level, struct slice name)
{
    const struct inventory *inventory = level->location->inventory;
    const struct lot *lot =
        lot_find(lot_place_find(inventory, lot_book(inventory, level->sku),
                                level->location->node.id),
                 name);
    return lot != NULL ? lot->expire_ms : 0;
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
    const struct lot_place *place = lot_place_find(
        inventory, lot_book(inventory, level->sku), level->location->node.id);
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
        level->sku->lots != SKU_LOTS_NONE
            ? lot_place_find(inventory, lot_book(inventory, level->sku),
                             level->location->node.id)
            : NULL;
    struct inventory_expiry *expiries =
        place != NULL ? arena_alloc(arena, place->count * sizeof *expiries) : NULL;
    view->expiries = expiries;
    view->expiry_count = 0;
    for (size_t i = 0; expiries != NULL && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        if (lot->expire_ms != 0) {
            expiries[view->expiry_count++] = (struct inventory_expiry){
                lot->expire_ms, lot->units[STOCK_BUCKET_ON_HAND],
                lot->units[STOCK_BUCKET_INCOMING]};
        }
    }
}
