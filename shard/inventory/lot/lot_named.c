/* SPDX-License-Identifier: Apache-2.0 */
/* Before a write of a level: where the units are that it names, and what a later value has taken of them. */
#include "shard/inventory/lot/lot_private.h"

int64_t lot_place_units(const struct lot_place *place, enum stock_bucket condition,
                        int64_t most)
{
    wide units = 0;
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        units += place->lots[i]->units[condition];
    }
    return units < most ? (int64_t)units : most;
}

static wide guessed_apart(const struct lot_place *guessed)
{
    return (wide)lot_place_units(guessed, STOCK_BUCKET_DAMAGED, INT64_MAX) +
           lot_place_units(guessed, STOCK_BUCKET_QUALITY_CONTROL, INT64_MAX);
}

bool lot_guess_is_deep(const struct inventory *inventory, const struct level_row *level)
{
    const struct lot_place *guessed = lot_tagged_find(inventory, LOT_GUESSED_TAG, level);
    wide all = guessed_apart(guessed) +
               lot_place_units(guessed, STOCK_BUCKET_ON_HAND, INT64_MAX);
    return all > 0 && all + level->buckets[STOCK_BUCKET_ON_HAND] < INT64_MAX &&
           (guessed_apart(guessed) > 0 || level_sound(level->buckets) < 0);
}

int64_t lots_included(const struct inventory *inventory, const struct level_row *level,
                      int64_t occurred_ms, int64_t delta)
{
    if (level == NULL || level->sku->lots == SKU_LOTS_NONE ||
        !level_history_covers(inventory, level, STOCK_BUCKET_ON_HAND, occurred_ms)) {
        return 0;
    }
    return delta >= 0
               ? delta
               : -lot_place_units(lot_tagged_find(inventory, LOT_GUESSED_TAG, level),
                                  STOCK_BUCKET_ON_HAND, level_clip(-(wide)delta));
}

int64_t lots_renumbered(const struct inventory *inventory, const struct level_row *level,
                        const struct level_change *change, int64_t units)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    int64_t anonymous = 0;
    if (place == NULL || level->sku->lots != SKU_LOTS_SERIALS ||
        change->trace.serials.size == 0 || !order_id_given(change->hold_id)) {
        return 0;
    }
    for (size_t i = 0; i < place->count; i++) {
        anonymous += lot_anonymous(place->lots[i], STOCK_BUCKET_ON_HAND);
    }
    return lot_least(units, anonymous);
}

int64_t lots_included_adjustment(const struct inventory *inventory,
                                 const struct level_row *level, int64_t occurred_ms,
                                 int64_t delta)
{
    wide included = lots_included(inventory, level, occurred_ms, delta);
    if (delta < 0 && level != NULL && level->sku->lots != SKU_LOTS_NONE &&
        lot_guess_is_deep(inventory, level)) {
        included -= guessed_apart(lot_tagged_find(inventory, LOT_GUESSED_TAG, level));
    }
    return delta < 0 && included < delta ? delta : (int64_t)included;
}

/* Divides `units` by the conditions of those that the change names; the rest is sound. */
static void named_units(const struct inventory *inventory, const struct level_row *level,
                        const struct level_change *change, int64_t units,
                        int64_t out[LOT_CONDITIONS_END])
{
    const struct lot_book *book = lot_book(inventory, level->sku);
    const struct lot_place *places[] = {
        lot_place_find(inventory, book, level->location->node.id),
        change->writes_off ? lot_tagged_find(inventory, LOT_GUESSED_TAG, level) : NULL};
    struct slice serials =
        level->sku->lots == SKU_LOTS_SERIALS ? change->trace.serials : slice_of(NULL, 0);
    bool by_lot = serials.size == 0 && change->trace.lot.size > 0;
    memset(out, 0, LOT_CONDITIONS_END * sizeof *out);
    while (serials.size > 0 && units > 0) {
        const struct lot_serial *row =
            lot_serial_find_any(inventory, book, inventory_serial_next(&serials));
        bool here = row != NULL && row->condition != STOCK_BUCKET_INCOMING &&
                    (row->lot->place == places[0] || row->lot->place == places[1]);
        out[here ? row->condition : STOCK_BUCKET_ON_HAND]++;
        units--;
    }
    for (unsigned c = 1; by_lot && c < STOCK_BUCKET_INCOMING; c++) {
        for (size_t i = 0; i < 2; i++) {
            const struct lot *lot = lot_find(places[i], change->trace.lot);
            int64_t here = lot == NULL             ? 0
                           : lot->units[c] < units ? lot->units[c]
                                                   : units;
            out[c] += here;
            units -= here;
        }
    }
    out[STOCK_BUCKET_ON_HAND] += units;
}

void lot_named_units(const struct inventory *inventory, const struct level_row *level,
                     const struct level_change *change, int64_t out[LOT_CONDITIONS_END])
{
    named_units(inventory, level, change, -change->included[0], out);
}

void lots_widen(struct inventory *inventory, const struct level_row *level,
                int64_t buckets[STOCK_BUCKET_COUNT], const struct level_change *change)
{
    int64_t named[LOT_CONDITIONS_END];
    int64_t units = change->writes_off ? -change->included[0]
                    : level_history_covers(inventory, level, STOCK_BUCKET_ON_HAND,
                                           change->occurred_ms)
                        ? 0
                        : level_clip((wide)level->buckets[STOCK_BUCKET_ON_HAND] -
                                     buckets[STOCK_BUCKET_ON_HAND]);
    if (change->discarded || inventory->apply.kind == INVENTORY_STOCK_MOVE ||
        inventory->apply.kind == INVENTORY_STOCK_REPLAY) {
        return;
    }
    if (!inventory_trace_given(&change->trace)) {
        lot_apart_follow(inventory, level, buckets, change);
    } else if (units > 0) {
        named_units(inventory, level, change, units, named);
        for (enum stock_bucket c = STOCK_BUCKET_DAMAGED; c < STOCK_BUCKET_INCOMING; c++) {
            const int64_t gone =
                change->writes_off ? lot_apart_taken(inventory, level, c) : 0;
            buckets[c] -= lot_least(named[c] - lot_least(named[c], gone), buckets[c]);
        }
    }
}
