/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dated changes that take units out of `incoming` before those are reported to be there. Such a receipt gives its
 * destination stand-ins: units without a serial number, in the lot that it names or the unnamed one. The
 * units that later pay off the deficit go to these changes in time order, and replace the stand-ins.
 *
 * The changes are kept as the lots of a place of their own. expire_ms is when one occurred, the name is the id of
 * its destination (empty if it left no stand-ins), a NUL and the lot that it named, and the units are in the
 * condition that they went to.
 */
#include "shard/inventory/lot/lot_run.h"

struct early_change {
    struct level_row *to; /* NULL: it has no stand-ins */
    struct slice lot;
    enum stock_bucket condition;
};

static enum stock_bucket early_condition(const struct lot *row)
{
    enum stock_bucket condition = STOCK_BUCKET_ON_HAND;
    while (condition < STOCK_BUCKET_INCOMING && row->units[condition] == 0) {
        condition++;
    }
    return condition;
}

static struct early_change early_read(const struct lot *row)
{
    struct slice lot = row->name;
    const struct slice location_id = inventory_serial_next(&lot);
    return (struct early_change){
        location_id.size > 0 ? state_level_find(row->place->book->sku, location_id)
                             : NULL,
        lot, early_condition(row)};
}

static void early_add(struct inventory *inventory, struct lot_place *early,
                      const struct level_row *to, const struct level_change *change,
                      int64_t units)
{
    bool numbered = to->sku->lots == SKU_LOTS_SERIALS && change->trace.serials.size > 0;
    bool holds_place = change->to_bucket != 0 && !numbered;
    struct buffer name = {0};
    if (holds_place) {
        buffer_append_slice(&name, to->location->node.id);
    }
    encode_u8(&name, 0);
    buffer_append_slice(&name, change->trace.lot);
    lot_add(inventory, early, buffer_slice(&name), change->occurred_ms)
        ->units[holds_place ? change->to_bucket : STOCK_BUCKET_INCOMING] = units;
    buffer_close(&name);
}

/* An absolute value may have ended some of the deficit. That was the part of the earliest changes. */
static void early_trim(struct lot_place *early, int64_t deficit)
{
    for (size_t i = early->count; i-- > 0;) {
        int64_t *units = &early->lots[i]->units[early_condition(early->lots[i])];
        *units = lot_least(*units, deficit);
        deficit -= *units;
    }
}

/* The incoming lot that the change would have taken next; NULL if there is none. */
static struct lot *early_choose(const struct lot_place *place, struct slice name)
{
    struct lot *best = NULL;
    int best_rank = 0;
    for (size_t i = 0; place != NULL && i < place->count; i++) {
        struct lot *lot = place->lots[i];
        int rank = lot->name.size == 0            ? (name.size > 0 ? 3 : 1)
                   : slice_equal(lot->name, name) ? 4
                                                  : 2;
        if (lot->units[STOCK_BUCKET_INCOMING] > 0 && rank > best_rank) {
            best = lot;
            best_rank = rank;
        }
    }
    return best;
}

/* Incoming units that replace nothing. */
static void early_drop(struct inventory *inventory, struct lot *lot, int64_t units)
{
    for (int64_t left = units - lot_anonymous(lot, STOCK_BUCKET_INCOMING); left > 0;
         left--) {
        lot_serial_remove(inventory,
                          CONTAINER_OF(heap_peek(&lot->serials[STOCK_BUCKET_INCOMING]),
                                       struct lot_serial, in_lot));
    }
    lot->units[STOCK_BUCKET_INCOMING] -= units;
    lot_place_changed(inventory, lot->place);
}

/* The stand-ins that are still at the destination, where they may have become sound. */
static struct lot_swap early_stand_ins(const struct inventory *inventory,
                                       const struct early_change *early)
{
    struct lot_swap swap = {.condition = early->condition};
    if (early->to == NULL || (early->condition == STOCK_BUCKET_INCOMING &&
                              delivery_span(inventory, early->to).count > 0)) {
        return swap; /* a delivery has recorded them as they are */
    }
    swap.stand_ins = lot_find(lot_level_place(inventory, early->to), early->lot);
    if (lot_anonymous(swap.stand_ins, swap.condition) == 0) {
        swap.condition = STOCK_BUCKET_ON_HAND;
    }
    swap.units = lot_least(lot_anonymous(swap.stand_ins, swap.condition),
                           INT64_MAX - early->to->buckets[STOCK_BUCKET_ON_HAND]);
    return swap;
}

/* Takes so many units out of the level's incoming lots. */
static void early_settle(struct inventory *inventory, const struct level_row *level,
                         const struct early_change *early, int64_t units,
                         struct slice reference)
{
    int64_t kept = 0; /* stand-ins that were right */
    for (struct lot *lot;
         units > 0 &&
         (lot = early_choose(lot_level_place(inventory, level), early->lot)) != NULL;) {
        struct lot_swap swap = early_stand_ins(inventory, early);
        int64_t taken = lot_least(units, lot->units[STOCK_BUCKET_INCOMING]);
        int64_t blanks = lot_least(taken, lot_anonymous(lot, STOCK_BUCKET_INCOMING));
        if (blanks > 0 && (lot->name.size == 0 || slice_equal(lot->name, early->lot))) {
            taken = blanks;
            kept += blanks;
            early_drop(inventory, lot, taken);
        } else if (swap.units > kept) {
            taken = swap.units = lot_least(taken, swap.units - kept);
            swap.lot = lot;
            level_write(inventory, early->to, early->to->buckets,
                        &(struct level_change){.reason = STOCK_REASON_CORRECTION,
                                               .reference = reference,
                                               .always = true,
                                               .swap = &swap});
        } else {
            early_drop(inventory, lot, taken);
        }
        units -= taken;
    }
}

void lot_early_swap(struct lot_run *run, const struct lot_swap *swap)
{
    struct lot_place *from = swap->lot->place;
    const struct lot_end there = {run->places[0], swap->condition, 0};
    struct lot_flow in = {{from, STOCK_BUCKET_INCOMING, 0}, there, swap->units};
    struct lot_flow out = {.from = there, .units = swap->units};
    run->correcting = true;
    lot_flow_take_lot(run, &in, swap->lot, swap->units, false);
    lot_flow_move(run, &out, swap->stand_ins, swap->units, slice_of(NULL, 0), false);
    if (from != there.place) {
        run->places[1] = from; /* it has changed too */
    }
}

void lots_follow_deficit(struct inventory *inventory, const struct level_row *level,
                         const struct level_row *to, const struct level_change *change,
                         int64_t before)
{
    int64_t rise = lots_deficit(level) - before;
    uint8_t bytes[1 + INVENTORY_ID_BYTES_MAX];
    if (rise == 0) {
        return;
    }
    struct lot_place *early = lot_place_get(inventory, lot_book(inventory, level->sku),
                                            lot_tagged_id(LOT_EARLY_TAG, level, bytes));
    if (early->count == 0) {
        early->ship_ms = inventory->log_ms;
    }
    early_trim(early, before);
    if (rise > 0 && early->count < LOTS_PER_LEVEL_MAX) {
        early_add(inventory, early, to, change, rise);
    }
    for (size_t i = 0; i < early->count && rise < 0; i++) {
        const struct early_change one = early_read(early->lots[i]);
        int64_t units = lot_least(early->lots[i]->units[one.condition], -rise);
        early_settle(inventory, level, &one, units, change->reference);
        early->lots[i]->units[one.condition] -= units;
        rise += units;
    }
    early_settle(inventory, level, &(struct early_change){.to = NULL}, -rise,
                 change->reference);
    lot_place_changed(inventory, early);
}

int64_t lots_deficit(const struct level_row *level)
{
    return level->sku->lots != SKU_LOTS_NONE
               ? level_history_deficit(level->history, STOCK_BUCKET_INCOMING)
               : 0;
}
