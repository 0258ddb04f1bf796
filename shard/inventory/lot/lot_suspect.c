/* SPDX-License-Identifier: Apache-2.0 */
/* Quarantines units whose lot is unknown or guessed, and may be a blocked one (feature level 4). */
#include "shard/inventory/lot/lot_private.h"

bool lot_unsellable(const struct inventory *inventory, const struct lot *lot)
{
    const struct lot_book *book = lot->place->book;
    return lot_too_old(book, lot->expire_ms, inventory->log_ms) ||
           lot_block_reason(inventory, book, lot->name).size > 0;
}

static int64_t suspect_units(const struct lot_place *place, struct slice name)
{
    wide units = 0;
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        units += lot_names_alike(lot->name, name) ? lot->units[STOCK_BUCKET_ON_HAND] : 0;
    }
    return level_clip(units);
}

static void suspect_set_apart(struct inventory *inventory, struct level_row *level,
                              struct inventory_trace trace, int64_t units)
{
    lot_set_apart(inventory, level, STOCK_BUCKET_QUALITY_CONTROL, units,
                  &(struct level_change){.reason = STOCK_REASON_MOVE,
                                         .reference = slice_from_string("suspect"),
                                         .trace = trace,
                                         .unnamed = true});
}

int64_t lots_suspect_baseline(const struct inventory *inventory,
                              const struct level_row *level,
                              const struct level_change *change)
{
    const bool turns_up =
        change->reason == STOCK_REASON_RETURN || change->reason == STOCK_REASON_UNSHIP ||
        change->reason == STOCK_REASON_FOUND || change->reason == STOCK_REASON_COUNT;
    /* The journal has the quarantine as a movement of its own. */
    return turns_up && inventory->apply.kind != INVENTORY_STOCK_REPLAY &&
                   lots_have_blocks(inventory, level->sku)
               ? suspect_units(lot_level_place(inventory, level), slice_of(NULL, 0))
               : -1;
}

void lots_quarantine(struct inventory *inventory, struct level_row *level,
                     const struct level_change *change, int64_t baseline, int64_t rise)
{
    const int64_t units = lot_least(
        rise,
        suspect_units(lot_level_place(inventory, level), slice_of(NULL, 0)) - baseline);
    const struct inventory_trace trace = {.serials = units == rise ? change->trace.serials
                                                                   : slice_of(NULL, 0)};
    if (units > 0) {
        suspect_set_apart(inventory, level, trace, units);
    }
}

/* What the same order has shipped from the SKU's level of this index; may be NULL. */
static struct lot_place *suspect_shipment(const struct inventory *inventory,
                                          const struct lot_book *book,
                                          struct slice order_id, uint32_t index)
{
    const struct slice location_id = book->sku->levels[index]->location->node.id;
    uint8_t bytes[LOT_ORDER_ID_BYTES];
    memcpy(bytes, order_id.data, LOT_ORDER_PREFIX_BYTES);
    memcpy(bytes + LOT_ORDER_PREFIX_BYTES, location_id.data, location_id.size);
    return lot_place_find(inventory, book,
                          slice_of(bytes, LOT_ORDER_PREFIX_BYTES + location_id.size));
}

bool lots_return_suspect(const struct inventory *inventory, const struct sku_row *sku,
                         const struct level_change *change, int64_t units)
{
    if (sku->lots == SKU_LOTS_NONE || !state_level_4(inventory) ||
        change->trace.lot.size > 0) {
        return false;
    }
    uint8_t bytes[LOT_ORDER_ID_BYTES];
    const struct lot_book *book = lot_book(inventory, sku);
    const struct slice id = lot_order_id(change->hold_id, change->shipped_from, bytes);
    const struct lot_place *own = lot_place_find(inventory, book, id);
    const bool numbered = sku->lots == SKU_LOTS_SERIALS && change->trace.serials.size > 0;
    for (uint32_t i = 0; !numbered && i < sku->level_count; i++) {
        const struct lot_place *other = suspect_shipment(inventory, book, id, i);
        for (size_t k = 0; other != NULL && other != own && k < other->count; k++) {
            if (other->lots[k]->units[STOCK_BUCKET_ON_HAND] > 0 &&
                lot_unsellable(inventory, other->lots[k])) {
                return true;
            }
        }
    }
    return book->blocks.count > 0 &&
           lot_place_units(own, STOCK_BUCKET_ON_HAND, units) < units;
}

/* Spares the units that prepared shipments need. Returns how many it took. */
static int64_t suspect_take(struct inventory *inventory, struct level_row *level,
                            struct slice name, int64_t most)
{
    const struct lot *lot = lot_find(lot_level_place(inventory, level), name);
    if (lot == NULL) {
        return 0;
    }
    const wide spare = level_sound(level->buckets) -
                       (level->orders != NULL ? level->orders->shipping : 0);
    const int64_t units =
        lot_least(lot_least(most, level_clip(spare)),
                  lot->units[STOCK_BUCKET_ON_HAND] - lot_pinned(inventory, lot));
    if (units <= 0) {
        return 0;
    }
    suspect_set_apart(inventory, level, (struct inventory_trace){.lot = name}, units);
    return units;
}

/* Looks at the location that shipped, and then wherever the lot is. Returns how many units it took. */
static int64_t suspect_take_guesses(struct inventory *inventory, struct lot_place *order,
                                    struct level_row *origin, int64_t most)
{
    const struct sku_row *sku = order->book->sku;
    int64_t taken = 0;
    for (size_t k = 0; k < order->count; k++) {
        int64_t *guessed = &order->lots[k]->units[LOT_RETURN_GUESSED];
        for (uint32_t i = 0; *guessed > 0 && i <= sku->level_count; i++) {
            const int64_t units =
                suspect_take(inventory, i == 0 ? origin : sku->levels[i - 1],
                             order->lots[k]->name, lot_least(*guessed, most - taken));
            *guessed -= units;
            taken += units;
        }
    }
    if (taken > 0) {
        lot_place_changed(inventory, order);
    }
    return taken;
}

void lot_quarantine_returns(struct inventory *inventory, struct lot_book *book,
                            struct slice name)
{
    /* The present place has units, so it stays in the table. */
    for (const struct table_node *node = NULL;
         (node = table_next(&book->places, node)) != NULL;) {
        int64_t left =
            node->id.data[0] == 0
                ? suspect_units(CONTAINER_OF(node, const struct lot_place, node), name)
                : 0;
        for (uint32_t i = 0; left > 0 && i < book->sku->level_count; i++) {
            struct lot_place *order = suspect_shipment(inventory, book, node->id, i);
            if (order != NULL) {
                left -=
                    suspect_take_guesses(inventory, order, book->sku->levels[i], left);
            }
        }
    }
}
