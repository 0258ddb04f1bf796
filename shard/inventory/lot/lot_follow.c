/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the lots follow a write of their level. The write is cut into flows, each from one place and
 * condition to another. A flow takes the units that the change names, then those that expire first.
 * It never fails: a change that can be refused has been checked before (lot_check.c).
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/lot/lot_private.h"

/* Without a place, units come from outside or vanish. */
struct lot_end {
    struct lot_place *place;
    enum stock_bucket condition;
    int64_t units; /* that it has still to give or take */
};

struct lot_flow {
    struct lot_end from, to;
    int64_t units; /* still to move */
};

struct lot_run {
    struct inventory *inventory;
    struct lot_book *book;
    const struct level_change *change;
    struct inventory_movement whole;
    struct lot_place *guessed;   /* if it gets units */
    struct lot_place *places[2]; /* of the movement's levels; the second may be NULL */
    /* Which of the change's serial numbers are in a piece. */
    bool told[INVENTORY_SERIALS_MAX];
    /* The next movement. Its `after` is where the pieces so far have led. */
    struct inventory_movement piece;
    int64_t piece_units;
    struct slice piece_lot; /* of a lot that stays until the run ends */
    struct buffer piece_serials;
    bool named_only; /* flows leave anonymous units of the unnamed lot */
    bool correcting; /* the pieces make or undo a guess, and are no part of the change */
};

static bool run_has_serials(const struct lot_run *run)
{
    return run->book->sku->lots == SKU_LOTS_SERIALS;
}

/* --- The ledger ------------------------------------------------------------------------------ */

static void piece_add_serial(struct lot_run *run, struct slice serial)
{
    buffer_append_slice(&run->piece_serials, serial);
    encode_u8(&run->piece_serials, 0);
}

/* Adds up to `count` of the change's serial numbers that no piece has. */
static void piece_add_untold(struct lot_run *run, int64_t count)
{
    struct slice serials = run->change->trace.serials;
    for (size_t i = 0; serials.size > 0 && i < INVENTORY_SERIALS_MAX && count > 0; i++) {
        struct slice serial = inventory_serial_next(&serials);
        if (!run->told[i]) {
            run->told[i] = true;
            piece_add_serial(run, serial);
            count--;
        }
    }
}

static void piece_write(struct lot_run *run)
{
    struct inventory_movement *piece = &run->piece;
    struct sku_row *sku = run->book->sku;
    piece->previous = sku->movement;
    piece->position.sub = run->inventory->apply.movement_sub;
    piece->sequence = sku->movement_sequence + 1;
    piece->trace =
        (struct inventory_trace){run->piece_lot, buffer_slice(&run->piece_serials)};
    level_note(run->inventory, sku, piece);
    memcpy(piece->before, piece->after, sizeof piece->before);
    memcpy(piece->to.before, piece->to.after, sizeof piece->to.before);
    buffer_clear(&run->piece_serials);
    run->piece_units = 0;
}

static void bucket_approach(int64_t *bucket, int64_t target, int64_t units)
{
    int64_t gap = target - *bucket;
    *bucket += gap > units ? units : gap < -units ? -units : gap;
}

static bool end_on_hand(const struct lot_end *end, const struct lot_place *place)
{
    return end->place == place && end->condition != STOCK_BUCKET_INCOMING;
}

/* Takes one level's buckets as far towards their final values as these units explain. on_hand follows
 * them exactly, even if one lot comes and another goes, so that each lot's movements add up to it. */
static void level_approach(const struct lot_place *place, const struct lot_flow *flow,
                           int64_t units, int64_t buckets[STOCK_BUCKET_COUNT],
                           const int64_t final[STOCK_BUCKET_COUNT])
{
    if (place == NULL) {
        return;
    }
    int sign = end_on_hand(&flow->to, place) - end_on_hand(&flow->from, place);
    buckets[STOCK_BUCKET_ON_HAND] =
        level_clip(buckets[STOCK_BUCKET_ON_HAND] + (wide)sign * units);
    for (enum stock_bucket i = STOCK_BUCKET_DAMAGED; i < STOCK_BUCKET_COUNT; i++) {
        if (i == STOCK_BUCKET_COMMITTED ||
            (flow->from.place == place && flow->from.condition == i) ||
            (flow->to.place == place && flow->to.condition == i)) {
            bucket_approach(&buckets[i], final[i], units);
        }
    }
}

static void piece_add(struct lot_run *run, const struct lot_flow *flow, struct slice lot,
                      int64_t units, struct slice serial)
{
    bool had_serials = run->piece_serials.size > 0;
    if (run->piece_units > 0 &&
        (!slice_equal(lot, run->piece_lot) ||
         (run_has_serials(run) &&
          (had_serials != (serial.size > 0) ||
           (had_serials && run->piece_units == INVENTORY_SERIALS_MAX))))) {
        piece_write(run);
    }
    run->piece_lot = lot;
    run->piece_units = level_clip((wide)run->piece_units + units);
    if (serial.size > 0) {
        piece_add_serial(run, serial);
    } else if (!run_has_serials(run) && !run->correcting) {
        piece_add_untold(run, units);
    }
    const struct inventory_movement *final = run->correcting ? &run->piece : &run->whole;
    level_approach(run->places[0], flow, units, run->piece.after, final->after);
    level_approach(run->places[1], flow, units, run->piece.to.after, final->to.after);
}

/* --- One flow -------------------------------------------------------------------------------- */

/* A lot that the change names, or the unnamed one. */
static struct lot *run_lot(struct lot_run *run, struct lot_place *place)
{
    const struct slice name = run->change->trace.lot;
    struct lot *lot = lot_find(place, name);
    if (lot != NULL) {
        return lot;
    }
    const struct lot *known =
        name.size > 0 ? lot_find_in_stock(run->inventory, run->book, name) : NULL;
    return lot_add(run->inventory, place, name,
                   known != NULL ? known->expire_ms : run->change->expire_ms);
}

/* Moves units that are all anonymous, or one with `serial`. Without `from` they come from outside. Those
 * that were in no named lot join the change's if `label`. */
static void flow_move(struct lot_run *run, struct lot_flow *flow, struct lot *from,
                      int64_t units, struct slice serial, bool label)
{
    struct inventory *inventory = run->inventory;
    struct lot *to = NULL;
    if (flow->to.place != NULL && (from == NULL || (label && from->name.size == 0))) {
        to = run_lot(run, flow->to.place);
    } else if (flow->to.place != NULL &&
               (to = lot_find(flow->to.place, from->name)) == NULL) {
        to = lot_add(inventory, flow->to.place, from->name, from->expire_ms);
    }
    piece_add(run, flow,
              to != NULL     ? to->name
              : from != NULL ? from->name
                             : run->change->trace.lot,
              units, serial);
    flow->units -= units;
    if (from != NULL) {
        from->units[flow->from.condition] -= units;
    }
    if (to != NULL) {
        to->units[flow->to.condition] =
            level_clip((wide)to->units[flow->to.condition] + units);
    }
    struct lot_serial *row =
        serial.size > 0 ? lot_serial_find(inventory, run->book, serial) : NULL;
    if (serial.size > 0 && to != NULL) {
        lot_serial_store(inventory,
                         lot_serial_put(inventory, to, flow->to.condition, serial));
    } else if (row != NULL) {
        lot_serial_remove(inventory, row);
    }
}

static bool flow_from_stock(const struct lot_flow *flow)
{
    return flow->from.place != NULL && flow->from.place->level != NULL;
}

/* Units may get their lot and serial number when they come on hand. */
static bool flow_labels(const struct lot_flow *flow)
{
    return !flow_from_stock(flow) || flow->from.condition == STOCK_BUCKET_INCOMING;
}

/* The lot with an anonymous unit that can get a new serial number. */
static struct lot *flow_blank(const struct lot_run *run, const struct lot_flow *flow)
{
    const struct lot_place *place = flow->from.place;
    const struct slice names[] = {run->change->trace.lot, slice_of(NULL, 0)};
    for (size_t i = 0; i < 2; i++) {
        struct lot *lot = lot_find(place, names[i]);
        if (lot_anonymous(lot, flow->from.condition) > 0) {
            return lot;
        }
    }
    for (size_t i = 0; place != NULL && names[0].size == 0 && i < place->count; i++) {
        if (lot_anonymous(place->lots[i], flow->from.condition) > 0) {
            return place->lots[i];
        }
    }
    return NULL;
}

/* A shipped unit that is found in a warehouse no longer belongs to its order. */
static void flow_take_found(struct lot_run *run, struct lot_flow *flow,
                            struct lot_serial *row, struct slice serial)
{
    struct lot_place *order = row->lot->place;
    struct lot_flow back = {.from = {order, row->condition, 0}, .to = flow->to};
    flow_move(run, &back, row->lot, 1, serial, true);
    flow->units--;
    lot_place_changed(run->inventory, order);
}

static void flow_take_serials(struct lot_run *run, struct lot_flow *flow)
{
    struct slice serials = run->change->trace.serials;
    for (size_t i = 0; serials.size > 0 && i < INVENTORY_SERIALS_MAX && flow->units > 0;
         i++) {
        const struct slice serial = inventory_serial_next(&serials);
        struct lot_serial *row =
            run->told[i] ? NULL : lot_serial_find(run->inventory, run->book, serial);
        int64_t before = flow->units;
        if (row == NULL && !run->told[i] && flow_labels(flow)) {
            struct lot *blank = flow_blank(run, flow);
            if (blank != NULL || !flow_from_stock(flow)) {
                flow_move(run, flow, blank, 1, serial, true);
            }
        } else if (row != NULL && row->lot->place == flow->from.place &&
                   row->condition == flow->from.condition) {
            flow_move(run, flow, row->lot, 1, serial, flow_labels(flow));
        } else if (row != NULL && row->lot->place->level == NULL &&
                   flow->from.place == NULL &&
                   run->change->reason == STOCK_REASON_FOUND) {
            flow_take_found(run, flow, row, serial);
        }
        run->told[i] = run->told[i] || flow->units < before;
    }
}

/* Takes up to `most` units of one lot: anonymous ones, then by serial number. */
static void flow_take_lot(struct lot_run *run, struct lot_flow *flow, struct lot *lot,
                          int64_t most, bool spare_pinned)
{
    const enum stock_bucket condition = flow->from.condition;
    int64_t left = most < flow->units ? most : flow->units;
    int64_t anonymous =
        lot_anonymous(lot, condition) < left ? lot_anonymous(lot, condition) : left;
    struct buffer spared = {0};
    if (lot == NULL || left <= 0) {
        return;
    }
    if (anonymous > 0 && !(run->named_only && lot->name.size == 0)) {
        flow_move(run, flow, lot, anonymous, slice_of(NULL, 0), flow_labels(flow));
        left -= anonymous;
    }
    for (struct heap_node *node; left > 0 && lot->serials != NULL &&
                                 (node = heap_peek(&lot->serials[condition])) != NULL;) {
        const struct slice serial =
            CONTAINER_OF(node, struct lot_serial, in_lot)->node.id;
        if (spare_pinned && lot_serial_pinned(run->inventory, run->book, serial)) {
            heap_remove(&lot->serials[condition], node);
            buffer_append(&spared, &node, sizeof(struct heap_node *));
        } else {
            flow_move(run, flow, lot, 1, serial, flow_labels(flow));
            left--;
        }
    }
    for (size_t at = 0; at < spared.size; at += sizeof(struct heap_node *)) {
        struct heap_node *node;
        memcpy(&node, spared.data + at, sizeof(struct heap_node *));
        heap_push(&lot->serials[condition], node);
    }
    buffer_close(&spared);
}

/* First expired, first out. The first pass spares what steps have named, and makes no expired unit sound. */
static void flow_take_any(struct lot_run *run, struct lot_flow *flow, bool first_pass)
{
    const struct lot_place *place = flow->from.place;
    bool heals = flow->to.place == place && flow->to.condition == STOCK_BUCKET_ON_HAND;
    /* A lot that is inserted meanwhile only makes the loop see one twice. */
    for (size_t i = 0; place != NULL && i < place->count && flow->units > 0; i++) {
        struct lot *lot =
            place->lots[MUTANT(lot_newest_first) ? place->count - 1 - i : i];
        int64_t most = lot->units[flow->from.condition];
        if (first_pass && heals && lot_expired(lot, run->inventory->log_ms)) {
            continue;
        }
        if (first_pass && flow->from.condition == STOCK_BUCKET_ON_HAND) {
            most -= lot_pinned(run->inventory, lot);
        }
        flow_take_lot(run, flow, lot, most, first_pass);
    }
}

static void flow_run(struct lot_run *run, struct lot_flow flow)
{
    const struct slice name = run->change->trace.lot;
    struct lot_place *from = flow.from.place;
    if (run_has_serials(run)) {
        flow_take_serials(run, &flow);
    }
    for (int pass = 0; pass < 2 && name.size > 0; pass++) {
        flow_take_lot(run, &flow, lot_find(from, name), INT64_MAX, pass == 0);
    }
    /* Out of `incoming`, a transfer takes the units that have their lots; any other change, purchases. */
    if (flow_labels(&flow) && flow_from_stock(&flow) && name.size == 0 &&
        run->change->transfer) {
        run->named_only = true;
        if (run->change->transfer_lot.size > 0) {
            flow_take_lot(run, &flow, lot_find(from, run->change->transfer_lot),
                          INT64_MAX, true);
        }
        flow_take_any(run, &flow, true);
        run->named_only = false;
    }
    if (flow_labels(&flow) && (name.size > 0 || flow_from_stock(&flow))) {
        flow_take_lot(run, &flow, lot_find(from, slice_of(NULL, 0)), INT64_MAX, true);
    }
    if (flow_from_stock(&flow) || name.size == 0) {
        flow_take_any(run, &flow, true);
        flow_take_any(run, &flow, false);
    }
    if (flow.units > 0) {
        flow_move(run, &flow, NULL, flow.units, slice_of(NULL, 0), true);
    }
}

/* --- Guesses --------------------------------------------------------------------------------- */

/* Gives the level back what values took: the units that the change names, then the last that they took. */
static void run_undo_guess(struct lot_run *run, struct lot_place *guessed, int64_t units)
{
    struct lot_flow flow = {{guessed, STOCK_BUCKET_ON_HAND, 0},
                            {run->places[0], STOCK_BUCKET_ON_HAND, 0},
                            units};
    const struct level_change *change = run->change, unnamed = {0};
    run->change = &unnamed;
    run->correcting = true;
    run->piece.reason = STOCK_REASON_CORRECTION;
    run->piece.hold_id = (struct inventory_hold_id){0};
    for (struct slice serials = change->trace.serials;
         serials.size > 0 && flow.units > 0;) {
        const struct slice serial = inventory_serial_next(&serials);
        struct lot_serial *row = lot_serial_find_any(run->inventory, run->book, serial);
        if (row != NULL && row->lot->place == guessed) {
            flow_move(run, &flow, row->lot, 1, serial, false);
        }
    }
    if (change->trace.lot.size > 0) {
        flow_take_lot(run, &flow, lot_find(guessed, change->trace.lot), INT64_MAX, false);
    }
    for (size_t i = guessed->count; i-- > 0;) {
        flow_take_lot(run, &flow, guessed->lots[i],
                      guessed->lots[i]->units[STOCK_BUCKET_ON_HAND], false);
    }
    piece_write(run);
    run->piece_lot = change->trace.lot;
    run->change = change;
    run->correcting = false;
    run->piece.reason = run->whole.reason;
    run->piece.hold_id = run->whole.hold_id;
    lot_place_changed(run->inventory, guessed);
}

/* A value has counted these units already: it gives up the unnamed ones that it added, or else guesses. */
static void run_give_up(struct lot_run *run, struct lot_place *place, int64_t units)
{
    struct lot_flow flow = {.from = {place, STOCK_BUCKET_ON_HAND, 0}, .units = units};
    struct lot *unnamed = lot_find(place, slice_of(NULL, 0));
    const struct level_change *change = run->change, none = {0};
    piece_add_untold(run, INT64_MAX);
    piece_write(run);
    if (order_id_given(run->piece.hold_id)) { /* these units are not the order's */
        run->piece.reason =
            change->on_hand_stays ? change->reason : STOCK_REASON_CORRECTION;
        run->piece.hold_id = (struct inventory_hold_id){0};
    }
    run->change = &none;
    run->correcting = true;
    flow_take_lot(run, &flow, unnamed, lot_anonymous(unnamed, STOCK_BUCKET_ON_HAND),
                  false);
    if (flow.units > 0) {
        flow.to = (struct lot_end){lot_guessed_get(run->inventory, place->level),
                                   STOCK_BUCKET_ON_HAND, 0};
        run->guessed = flow.to.place;
        flow_take_any(run, &flow, true);
        flow_take_any(run, &flow, false);
    }
    run->change = change;
}

/* --- A write --------------------------------------------------------------------------------- */

struct lot_ends {
    struct lot_end ends[2 * LOT_CONDITIONS_END];
    size_t count;
};

static void ends_reach(struct lot_place *place, const int64_t had[LOT_CONDITIONS_END],
                       const int64_t after[STOCK_BUCKET_COUNT], struct lot_ends *sources,
                       struct lot_ends *sinks)
{
    int64_t has[LOT_CONDITIONS_END];
    lot_conditions(after, has);
    for (enum stock_bucket i = 1; i <= STOCK_BUCKET_INCOMING; i++) {
        struct lot_ends *ends = has[i] < had[i] ? sources : sinks;
        if (has[i] != had[i]) {
            ends->ends[ends->count++] =
                (struct lot_end){place, i, llabs(has[i] - had[i])};
        }
    }
}

static void ends_add(struct lot_place *place, const int64_t before[STOCK_BUCKET_COUNT],
                     const int64_t after[STOCK_BUCKET_COUNT], struct lot_ends *sources,
                     struct lot_ends *sinks)
{
    int64_t had[LOT_CONDITIONS_END];
    lot_conditions(before, had);
    ends_reach(place, had, after, sources, sinks);
}

static struct lot_end run_exit(struct lot_run *run, const struct lot_end *from,
                               struct lot_end outside)
{
    /* Units that are set apart are a guess too, unless their own bucket falls. */
    bool guess = (run->correcting || run->change->values & 1u << STOCK_BUCKET_ON_HAND) &&
                 (from->condition == STOCK_BUCKET_ON_HAND ||
                  (from->condition != STOCK_BUCKET_INCOMING &&
                   (run->correcting || run->whole.after[from->condition] >=
                                           run->whole.before[from->condition])));
    if (guess) {
        outside.place = run->guessed =
            lot_guessed_get(run->inventory, from->place->level);
        outside.condition = from->condition;
    }
    return outside;
}

/* What one end loses and another gains has moved between them. The rest leaves to `outside`, or comes from it. */
static void run_flows(struct lot_run *run, struct lot_ends *sources,
                      struct lot_ends *sinks, struct lot_end outside)
{
    for (struct lot_end *from = sources->ends; from < sources->ends + sources->count;
         from++) {
        for (struct lot_end *to = sinks->ends; to < sinks->ends + sinks->count; to++) {
            int64_t units = from->units < to->units ? from->units : to->units;
            bool unrelated =
                run->change->values != 0 && (from->condition == STOCK_BUCKET_INCOMING ||
                                             to->condition == STOCK_BUCKET_INCOMING);
            if (units > 0 && !unrelated) {
                flow_run(run, (struct lot_flow){*from, *to, units});
                from->units -= units;
                to->units -= units;
            }
        }
        if (from->units > 0) {
            flow_run(run,
                     (struct lot_flow){*from, run_exit(run, from, outside), from->units});
        }
    }
    for (const struct lot_end *to = sinks->ends; to < sinks->ends + sinks->count; to++) {
        if (to->units > 0) {
            flow_run(run, (struct lot_flow){outside, *to, to->units});
        }
    }
}

/* Units of a shipment that another write has taken off on_hand. That one did not know which they were, so
 * a serial number that is still in stock leaves its unit there without one. */
static void run_ship_deducted(struct lot_run *run, struct lot_place *order, int64_t units)
{
    struct inventory *inventory = run->inventory;
    struct lot_flow flow = {.to = {order, STOCK_BUCKET_ON_HAND, 0}, .units = units};
    struct slice serials =
        run_has_serials(run) ? run->change->trace.serials : slice_of(NULL, 0);
    for (size_t i = 0; serials.size > 0 && i < INVENTORY_SERIALS_MAX && flow.units > 0;
         i++) {
        const struct slice serial = inventory_serial_next(&serials);
        struct lot_serial *row = lot_serial_find(inventory, run->book, serial);
        if (run->told[i] || (row != NULL && row->lot->place->level == NULL)) {
            continue;
        }
        if (row != NULL) {
            row->lot->units[row->condition]++; /* the one that stays */
            flow.from.condition = row->condition;
        }
        flow_move(run, &flow, row != NULL ? row->lot : NULL, 1, serial, false);
        run->told[i] = true;
    }
    if (flow.units > 0) {
        flow_move(run, &flow, NULL, flow.units, slice_of(NULL, 0), true);
    }
}

/* A value has taken units that were set apart, so its guess cannot be undone unit by unit. All of it
 * comes back, the named units leave, and the rest is guessed anew. */
static void run_write_off_late(struct lot_run *run, struct lot_place *guessed)
{
    const struct level_change *change = run->change, unnamed = {0};
    struct lot_place *place = run->places[0];
    struct lot_ends sources = {0}, sinks = {0};
    int64_t had[LOT_CONDITIONS_END], named[LOT_CONDITIONS_END];
    lot_conditions(run->whole.before, had);
    lot_named_units(run->inventory, place->level, change, named);
    run->change = &unnamed;
    run->correcting = true;
    run->piece.reason = STOCK_REASON_CORRECTION;
    for (enum stock_bucket c = 1; c < STOCK_BUCKET_INCOMING; c++) {
        struct lot_flow back = {{guessed, c, 0}, {place, c, 0}, INT64_MAX};
        for (size_t i = 0; i < guessed->count; i++) {
            had[c] += guessed->lots[i]->units[c];
            flow_take_lot(run, &back, guessed->lots[i], guessed->lots[i]->units[c],
                          false);
        }
    }
    piece_write(run);
    lot_place_changed(run->inventory, guessed);
    run->change = change;
    run->correcting = false;
    run->piece.reason = run->whole.reason;
    for (enum stock_bucket c = 1; c < STOCK_BUCKET_INCOMING; c++) {
        int64_t units = named[c] < had[c] ? named[c] : had[c];
        flow_run(run, (struct lot_flow){.from = {place, c, 0}, .units = units});
        had[c] -= units;
    }
    ends_reach(place, had, run->whole.after, &sources, &sinks);
    if (sources.count > 0) {
        piece_add_untold(run, INT64_MAX);
        piece_write(run);
        run->change = &unnamed;
        run->correcting = true;
        run->piece.reason = STOCK_REASON_CORRECTION;
        run_flows(run, &sources, &sinks, (struct lot_end){NULL, STOCK_BUCKET_ON_HAND, 0});
        run->change = change;
    }
}

/* Where the units of a shipment go, and those of a return come from; NULL for other changes. */
static struct lot_place *run_order(struct lot_run *run)
{
    const struct level_change *change = run->change;
    uint8_t bytes[LOT_ORDER_ID_BYTES];
    const struct slice id = lot_order_id(change->hold_id, bytes);
    if (!order_id_given(change->hold_id)) {
        return NULL;
    }
    if (change->reason != STOCK_REASON_FULFIL) {
        return lot_place_find(run->inventory, run->book, id);
    }
    struct lot_place *order = lot_place_get(run->inventory, run->book, id);
    heap_remove(&run->inventory->lots.shipped, &order->shipped);
    order->ship_ms = run->inventory->log_ms;
    return order;
}

/* Undoes the guesses that the change explains. Returns the units that the level got back. */
static int64_t run_begin(struct lot_run *run, const struct level_row *level, bool ships)
{
    const int64_t *before = run->whole.before, *after = run->whole.after;
    struct lot_place *guessed = lot_guessed_find(run->inventory, level);
    int64_t units = ships
                        ? before[STOCK_BUCKET_COMMITTED] - after[STOCK_BUCKET_COMMITTED] -
                              (before[STOCK_BUCKET_ON_HAND] - after[STOCK_BUCKET_ON_HAND])
                        : -run->change->included[0];
    units = level_sound(before) >= 0 && units <= INT64_MAX - before[STOCK_BUCKET_ON_HAND]
                ? lot_place_units(guessed, STOCK_BUCKET_ON_HAND, units)
                : 0;
    if (units > 0) {
        run_undo_guess(run, guessed, units);
    }
    return units > 0 ? units : 0;
}

/* What a later value includes of an arrival at one of the two levels. */
static int64_t run_surplus(const struct lot_run *run, unsigned side)
{
    const int64_t *after = side == 0 ? run->whole.after : run->whole.to.after;
    int64_t units = run->change->included[side];
    return units > 0 && level_sound(after) >= 0 &&
                   units <= INT64_MAX - after[STOCK_BUCKET_ON_HAND]
               ? units
               : 0;
}

static void run_write(struct lot_run *run, struct lot_place *order, bool ships)
{
    struct lot_ends sources = {0}, sinks = {0};
    const int64_t surplus[] = {run_surplus(run, 0), run_surplus(run, 1)};
    run->whole.before[STOCK_BUCKET_ON_HAND] +=
        run_begin(run, run->places[0]->level, ships);
    run->whole.after[STOCK_BUCKET_ON_HAND] += surplus[0];
    run->whole.to.after[STOCK_BUCKET_ON_HAND] += surplus[1];
    ends_add(run->places[0], run->whole.before, run->whole.after, &sources, &sinks);
    if (run->places[1] != NULL) {
        ends_add(run->places[1], run->whole.to.before, run->whole.to.after, &sources,
                 &sinks);
    }
    run_flows(run, &sources, &sinks, (struct lot_end){order, STOCK_BUCKET_ON_HAND, 0});
    if (ships) {
        run_ship_deducted(run, order,
                          run->piece.after[STOCK_BUCKET_COMMITTED] -
                              run->whole.after[STOCK_BUCKET_COMMITTED]);
    }
    memcpy(run->piece.after, run->whole.after, sizeof run->whole.after);
    memcpy(run->piece.to.after, run->whole.to.after, sizeof run->whole.after);
    for (unsigned side = 0; side < 2; side++) {
        if (surplus[side] > 0) {
            run_give_up(run, run->places[side], surplus[side]);
        }
    }
}

void lots_follow(struct inventory *inventory, struct level_row *level,
                 struct level_row *to, struct inventory_movement *movement,
                 const struct level_change *change)
{
    bool ships = change->reason == STOCK_REASON_FULFIL && order_id_given(change->hold_id);
    if (!ships && to == NULL && change->included[0] == 0 &&
        memcmp(movement->before, movement->after, LOT_CONDITIONS_END * sizeof(int64_t)) ==
            0) {
        level_note(inventory, level->sku, movement);
        return;
    }
    struct lot_run run = {.inventory = inventory,
                          .book = lot_book(inventory, level->sku),
                          .change = change,
                          .whole = *movement,
                          .piece = *movement,
                          .piece_lot = change->trace.lot};
    struct lot_place *order = run_order(&run);
    memcpy(run.piece.after, movement->before, sizeof movement->before);
    memcpy(run.piece.to.after, movement->to.before, sizeof movement->before);
    run.places[0] = lot_place_get(inventory, run.book, level->location->node.id);
    run.places[1] =
        to != NULL ? lot_place_get(inventory, run.book, to->location->node.id) : NULL;
    if (change->writes_off && lot_guess_is_deep(inventory, level)) {
        run_write_off_late(&run, lot_guessed_find(inventory, level));
        memcpy(run.piece.after, movement->after, sizeof movement->after);
    } else {
        run_write(&run, order, ships);
    }
    piece_add_untold(&run, INT64_MAX);
    piece_write(&run);
    buffer_close(&run.piece_serials);
    movement->position = run.piece.position;
    movement->sequence = run.piece.sequence;
    struct lot_place *changed[] = {run.places[0], run.places[1], order, run.guessed};
    for (size_t i = 0; i < sizeof changed / sizeof changed[0]; i++) {
        if (changed[i] != NULL) {
            lot_place_changed(inventory, changed[i]);
        }
    }
}
