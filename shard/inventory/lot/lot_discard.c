/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A value that names no lots presumes that the missing units are expired or blocked ones that were discarded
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

static int64_t discard_expired(const struct inventory *inventory,
                               const struct level_row *level)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    int64_t units = 0;
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        if (lot_too_old(place->book, lot->expire_ms, inventory->log_ms)) {
            units += lot->units[STOCK_BUCKET_DAMAGED];
        }
    }
    return units;
}

/* Expired units may be discarded one by one, but a blocked lot only as a whole and by a count. */
static const struct lot *discard_next(const struct inventory *inventory,
                                      const struct level_row *level, int64_t missing,
                                      bool counted, enum stock_bucket *out_condition)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    for (size_t i = 0; place != NULL && missing > 0 && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        const int64_t damaged = lot->units[STOCK_BUCKET_DAMAGED];
        const int64_t apart = damaged + lot->units[STOCK_BUCKET_QUALITY_CONTROL];
        if ((damaged > 0 &&
             lot_too_old(place->book, lot->expire_ms, inventory->log_ms)) ||
            (counted && lot->blocked && apart > 0 && apart <= missing)) {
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

static void discard_shelve(struct inventory *inventory, const struct lot *from,
                           enum stock_bucket condition, struct lot_place *place)
{
    struct lot *to = lot_credit(inventory, place, from, 0);
    to->units[condition] =
        level_clip((wide)to->units[condition] + from->units[condition]);
    for (struct heap_node *node; from->serials != NULL &&
                                 (node = heap_peek(&from->serials[condition])) != NULL;) {
        const struct slice serial =
            CONTAINER_OF(node, struct lot_serial, in_lot)->node.id;
        lot_serial_store(inventory, lot_serial_put(inventory, to, condition, serial));
    }
}

/* Earlier guesses must not pass for units that the present value took. */
static void discard_shelve_guesses(struct inventory *inventory,
                                   const struct level_row *level)
{
    const struct lot_place *guessed = lot_tagged_find(inventory, LOT_GUESSED_TAG, level);
    for (enum stock_bucket c = 1; c < STOCK_BUCKET_INCOMING; c++) {
        if (lot_place_units(guessed, c, 1) == 0) {
            continue;
        }
        struct lot_place *place = lot_tagged_get(
            inventory, c == STOCK_BUCKET_ON_HAND ? LOT_EARLIER_TAG : LOT_WRITTEN_OFF_TAG,
            level);
        for (size_t i = 0; i < guessed->count; i++) {
            discard_shelve(inventory, guessed->lots[i], c, place);
        }
        lot_place_changed(inventory, place);
    }
    lot_tagged_drop(inventory, LOT_GUESSED_TAG, level);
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
    const bool counted = value->reason == STOCK_REASON_COUNT;
    /* Other values usually fall because of sales, and keeping sold units would oversell. */
    const bool sold = value->reason == STOCK_REASON_SALE ||
                      (!counted && (inventory->apply.kind == INVENTORY_SOURCE_UPDATE ||
                                    missing != discard_expired(inventory, level)));
    enum stock_bucket condition;
    for (const struct lot *lot;
         !sold &&
         (lot = discard_next(inventory, level, missing, counted, &condition)) != NULL;) {
        const int64_t units = lot_least(missing, lot->units[condition]);
        if (lot_tagged_find(inventory, LOT_DISCARDED_TAG, level) == NULL) {
            discard_shelve_guesses(inventory, level);
        }
        change.trace.lot = lot->name;
        discard_write(inventory, level, condition, -units, change);
        missing -= units;
    }
    buckets[STOCK_BUCKET_DAMAGED] = level->buckets[STOCK_BUCKET_DAMAGED];
    buckets[STOCK_BUCKET_QUALITY_CONTROL] = level->buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

void lots_unrestore(struct inventory *inventory, struct level_row *level,
                    int64_t buckets[STOCK_BUCKET_COUNT], int64_t units)
{
    struct lot_place *restored = lot_tagged_find(inventory, LOT_RESTORED_TAG, level);
    if (restored == NULL || inventory->apply.cover == COVER_ALWAYS ||
        level_sound(level->buckets) < 0) {
        return;
    }
    units -= lot_anonymous(lot_find(lot_level_place(inventory, level), slice_of(NULL, 0)),
                           STOCK_BUCKET_ON_HAND);
    for (size_t i = 0; i < restored->count; i++) {
        struct lot *noted = restored->lots[i];
        for (enum stock_bucket c = 1; c < STOCK_BUCKET_INCOMING; c++) {
            const struct lot *lot =
                lot_find(lot_level_place(inventory, level), noted->name);
            int64_t wrong = lot_least(units, noted->units[STOCK_BUCKET_ON_HAND]);
            wrong = lot != NULL && !lot_has_pins(inventory, lot)
                        ? lot_least(wrong, lot_least(lot->units[c], buckets[c]))
                        : 0;
            if (wrong <= 0 || wrong > INT64_MAX - level->buckets[STOCK_BUCKET_ON_HAND]) {
                continue;
            }
            /* They become unnamed units, which the arrival then replaces. */
            struct level_change change = {.reason = STOCK_REASON_CORRECTION,
                                          .unnamed = true};
            discard_write(inventory, level, STOCK_BUCKET_ON_HAND, wrong, change);
            change.trace.lot = noted->name;
            change.discarded = c != STOCK_BUCKET_ON_HAND;
            discard_write(inventory, level, c, -wrong, change);
            buckets[c] -= change.discarded ? wrong : 0;
            noted->units[STOCK_BUCKET_ON_HAND] -= wrong;
            units -= wrong;
        }
    }
    lot_place_changed(inventory, restored);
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
