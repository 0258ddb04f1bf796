/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A count that names no lots presumes that the missing units are expired or blocked ones that were discarded
 * (feature level 4). They are remembered for some days, and come back if a later report contradicts that.
 */
#include "shard/inventory/lot/lot_private.h"

/* The caller accounts for on_hand in the level's history. */
static void discard_write(struct inventory *inventory, struct level_row *level,
                          enum stock_bucket condition, int64_t delta,
                          struct level_change change)
{
    int64_t buckets[STOCK_BUCKET_COUNT];
    memcpy(buckets, level->buckets, sizeof buckets);
    buckets[condition] += delta;
    buckets[STOCK_BUCKET_ON_HAND] += condition != STOCK_BUCKET_ON_HAND ? delta : 0;
    change.values = 1u << STOCK_BUCKET_ON_HAND;
    level_write(inventory, level, buckets, &change);
}

/* Expired units may be discarded one by one, but a blocked lot only as a whole. */
static const struct lot *discard_next(const struct inventory *inventory,
                                      const struct level_row *level, int64_t missing,
                                      enum stock_bucket *out_condition)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    for (size_t i = 0; place != NULL && missing > 0 && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        const int64_t damaged = lot->units[STOCK_BUCKET_DAMAGED];
        const int64_t apart = damaged + lot->units[STOCK_BUCKET_QUALITY_CONTROL];
        if ((damaged > 0 &&
             lot_too_old(place->book, lot->expire_ms, inventory->log_ms)) ||
            (lot->blocked && apart > 0 && apart <= missing)) {
            *out_condition =
                damaged > 0 ? STOCK_BUCKET_DAMAGED : STOCK_BUCKET_QUALITY_CONTROL;
            return lot;
        }
    }
    return NULL;
}

/* Returns the units that came back. They are withdrawn again at once. */
static int64_t discard_undo(struct inventory *inventory, struct level_row *level,
                            int64_t units, struct level_change change)
{
    units = lot_place_units(lot_tagged_find(inventory, LOT_DISCARDED_TAG, level),
                            STOCK_BUCKET_ON_HAND, units);
    if (units <= 0 || units > INT64_MAX - level->buckets[STOCK_BUCKET_ON_HAND]) {
        return 0;
    }
    change.discarded = true;
    discard_write(inventory, level, STOCK_BUCKET_ON_HAND, units, change);
    lots_withdraw(inventory, level->sku);
    return units;
}

static int64_t discard_guessed(const struct inventory *inventory,
                               const struct level_row *level)
{
    return lot_place_units(lot_tagged_find(inventory, LOT_GUESSED_TAG, level),
                           STOCK_BUCKET_ON_HAND, INT64_MAX);
}

void lots_presume(struct inventory *inventory, struct level_row *level,
                  int64_t buckets[STOCK_BUCKET_COUNT], const struct level_change *value)
{
    const uint32_t apart =
        1u << STOCK_BUCKET_DAMAGED | 1u << STOCK_BUCKET_QUALITY_CONTROL;
    if (level->sku->lots == SKU_LOTS_NONE || !state_level_4(inventory) ||
        value->values & apart || level_sound(level->buckets) < 0) {
        return;
    }
    struct level_change change = {
        .reason = value->reason, .reference = value->reference, .discarded = true};
    int64_t missing =
        level->buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_ON_HAND];
    if (missing < 0) {
        /* The sellable units that a value took were the last to go, so they are the first to return. */
        const int64_t owed =
            discard_guessed(inventory, level) -
            lot_anonymous(lot_find(lot_level_place(inventory, level), slice_of(NULL, 0)),
                          STOCK_BUCKET_ON_HAND);
        (void)discard_undo(inventory, level, -missing - (owed > 0 ? owed : 0), change);
    }
    enum stock_bucket condition;
    for (const struct lot *lot;
         value->reason == STOCK_REASON_COUNT &&
         (lot = discard_next(inventory, level, missing, &condition)) != NULL;) {
        const int64_t units = lot_least(missing, lot->units[condition]);
        /* Earlier guesses must not pass for units that this count took. */
        if (lot_tagged_find(inventory, LOT_DISCARDED_TAG, level) == NULL) {
            lot_tagged_drop(inventory, LOT_GUESSED_TAG, level);
        }
        change.trace.lot = lot->name;
        discard_write(inventory, level, condition, -units, change);
        missing -= units;
    }
    buckets[STOCK_BUCKET_DAMAGED] = level->buckets[STOCK_BUCKET_DAMAGED];
    buckets[STOCK_BUCKET_QUALITY_CONTROL] = level->buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

bool lots_reconsider(struct inventory *inventory, struct level_row *level,
                     struct inventory_trace trace, int64_t units)
{
    const struct lot_place *discarded =
        level != NULL && level->sku->lots != SKU_LOTS_NONE &&
                inventory->apply.cover != COVER_ALWAYS
            ? lot_tagged_find(inventory, LOT_DISCARDED_TAG, level)
            : NULL;
    if (discarded == NULL || units <= 0) {
        return false;
    }
    const struct lot_serial *serial =
        trace.serials.size > 0
            ? lot_serial_find_any(inventory, discarded->book,
                                  inventory_serial_next(&trace.serials))
            : NULL;
    const struct lot *named =
        lot_find(discarded, serial != NULL ? serial->lot->name : trace.lot);
    const struct level_change guess = {.reason = STOCK_REASON_CORRECTION};
    struct level_change back = guess;
    back.trace.lot = named != NULL ? named->name : back.trace.lot;
    const enum level_cover cover = inventory->apply.cover;
    inventory->apply.cover = COVER_DATED;
    units =
        discard_undo(inventory, level,
                     named != NULL ? lot_least(units, named->units[STOCK_BUCKET_ON_HAND])
                                   : units - discard_guessed(inventory, level),
                     back);
    discard_write(inventory, level, STOCK_BUCKET_ON_HAND, -units, guess);
    inventory->apply.cover = cover;
    return true;
}
