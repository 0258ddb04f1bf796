/* SPDX-License-Identifier: Apache-2.0 */
/* The expiries of lots that have left the stock, for units that turn up later (feature level 4). */
#include "shard/inventory/lot/lot_private.h"

enum {
    FORMER_LOTS_MAX = 32, /* of one level; those that expire last stay */
};

void lot_remember_expiry(struct inventory *inventory, const struct lot *lot)
{
    if (lot->expire_ms == 0 || !state_level_4(inventory)) {
        return;
    }
    uint8_t id[1 + INVENTORY_ID_BYTES_MAX];
    struct lot_place *place =
        lot_place_get(inventory, lot->place->book,
                      lot_tagged_id(LOT_EXPIRIES_TAG, lot->place->level, id));
    struct lot *known = lot_find(place, lot->name);
    if (known != NULL && known->expire_ms == lot->expire_ms) {
        return;
    }
    if (known != NULL || place->count == FORMER_LOTS_MAX) {
        (known != NULL ? known : place->lots[0])->units[STOCK_BUCKET_ON_HAND] = 0;
    }
    lot_add(inventory, place, lot->name, lot->expire_ms)->units[STOCK_BUCKET_ON_HAND] = 1;
    heap_remove(&inventory->lots.shipped, &place->shipped);
    place->ship_ms = inventory->log_ms;
    lot_place_changed(inventory, place);
}

int64_t lot_former_expiry(const struct inventory *inventory,
                          const struct level_row *level, struct slice name)
{
    static const uint8_t tags[] = {LOT_GUESSED_TAG, LOT_DISCARDED_TAG, LOT_MISSING_TAG,
                                   LOT_EARLIER_TAG};
    const struct sku_row *sku = level->sku;
    const struct lot_book *book = lot_book(inventory, sku);
    const struct lot *lot = NULL;
    for (size_t i = 0; lot == NULL && i < sizeof tags; i++) {
        lot = lot_find(lot_tagged_find(inventory, tags[i], level), name);
    }
    for (uint32_t i = 0; lot == NULL && name.size > 0 && i < sku->level_count; i++) {
        uint8_t id[1 + INVENTORY_ID_BYTES_MAX];
        lot =
            lot_find(lot_place_find(inventory, book,
                                    lot_tagged_id(LOT_EXPIRIES_TAG, sku->levels[i], id)),
                     name);
    }
    return lot != NULL ? lot->expire_ms : 0;
}
