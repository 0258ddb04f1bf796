/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the lots follow a write of their level. The write is cut into flows, each from one place and
 * condition to another. A flow takes the units that the change names, then those that expire first.
 * It never fails: a change that can be refused has been checked before (lot_check.c).
 */
#include <stdlib.h>

#include "shard/inventory/lot/lot_run.h"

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
    const uint32_t values = run->change->values;
    const bool apart = from->condition != STOCK_BUCKET_ON_HAND &&
                       from->condition != STOCK_BUCKET_INCOMING;
    const bool falls =
        run->whole.after[from->condition] < run->whole.before[from->condition];
    const bool unbound = apart && outside.place == NULL && state_level_4(run->inventory);
    /* Units that are set apart are a guess too, unless the change itself lowers their bucket. */
    const bool guess = (run->correcting || values & 1u << STOCK_BUCKET_ON_HAND) &&
                       (from->condition == STOCK_BUCKET_ON_HAND ||
                        (apart && (run->correcting || !falls)) ||
                        (unbound && !(values & 1u << from->condition)));
    if (guess) {
        outside.place = run->guessed =
            lot_tagged_get(run->inventory, LOT_GUESSED_TAG, from->place->level);
        outside.condition = from->condition;
    } else if (unbound && falls && values == 0 && !run->change->writes_off) {
        outside.place = run->written_off =
            lot_tagged_get(run->inventory, LOT_WRITTEN_OFF_TAG, from->place->level);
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
                lot_flow_run(run, (struct lot_flow){*from, *to, units});
                from->units -= units;
                to->units -= units;
            }
        }
        if (from->units > 0) {
            lot_flow_run(
                run, (struct lot_flow){*from, run_exit(run, from, outside), from->units});
        }
    }
    for (const struct lot_end *to = sinks->ends; to < sinks->ends + sinks->count; to++) {
        const int64_t units = lot_guess_restore(run, *to);
        if (units > 0) {
            lot_flow_run(run, (struct lot_flow){outside, *to, units});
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
        lot_flow_move(run, &flow, row != NULL ? row->lot : NULL, 1, serial, false);
        run->told[i] = true;
    }
    struct lot_place *missing =
        lot_tagged_find(inventory, LOT_MISSING_TAG, run->places[0]->level);
    if (flow.units > 0 && missing != NULL) {
        flow.from = (struct lot_end){missing, STOCK_BUCKET_ON_HAND, 0};
        lot_flow_run(run, flow);
        lot_place_changed(inventory, missing);
    } else if (flow.units > 0) {
        lot_flow_move(run, &flow, NULL, flow.units, slice_of(NULL, 0), true);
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
            lot_flow_take_lot(run, &back, guessed->lots[i], guessed->lots[i]->units[c],
                              false);
        }
    }
    lot_piece_write(run);
    lot_place_changed(run->inventory, guessed);
    run->change = change;
    run->correcting = false;
    run->piece.reason = run->whole.reason;
    for (enum stock_bucket c = 1; c < STOCK_BUCKET_INCOMING; c++) {
        int64_t units = named[c] < had[c] ? named[c] : had[c];
        lot_flow_run(run, (struct lot_flow){.from = {place, c, 0}, .units = units});
        had[c] -= units;
    }
    ends_reach(place, had, run->whole.after, &sources, &sinks);
    if (sources.count > 0) {
        lot_piece_add_untold(run, INT64_MAX);
        lot_piece_write(run);
        run->change = &unnamed;
        run->correcting = true;
        run->piece.reason = STOCK_REASON_CORRECTION;
        run_flows(run, &sources, &sinks, (struct lot_end){NULL, STOCK_BUCKET_ON_HAND, 0});
        run->change = change;
    }
}

/* Where shipped or discarded units go, and where they return from; NULL for other changes. */
static struct lot_place *run_order(struct lot_run *run, const struct level_row *level)
{
    const struct level_change *change = run->change;
    uint8_t bytes[LOT_ORDER_ID_BYTES];
    const struct slice id =
        lot_order_id(change->hold_id,
                     change->reason == STOCK_REASON_FULFIL ? run->whole.location_id
                                                           : change->shipped_from,
                     bytes);
    if (change->discarded) {
        return lot_tagged_get(run->inventory, LOT_DISCARDED_TAG, level);
    }
    if (!order_id_given(change->hold_id)) {
        return NULL;
    }
    if (change->reason != STOCK_REASON_FULFIL && !change->unreturns) {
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
    struct lot_place *guessed = lot_tagged_find(run->inventory, LOT_GUESSED_TAG, level);
    int64_t units = ships
                        ? before[STOCK_BUCKET_COMMITTED] - after[STOCK_BUCKET_COMMITTED] -
                              (before[STOCK_BUCKET_ON_HAND] - after[STOCK_BUCKET_ON_HAND])
                        : -run->change->included[0];
    units = level_sound(before) >= 0 && units <= INT64_MAX - before[STOCK_BUCKET_ON_HAND]
                ? lot_place_units(guessed, STOCK_BUCKET_ON_HAND, units)
                : 0;
    if (units > 0) {
        lot_guess_undo(run, guessed, units);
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
    /* Units that pay off a deficit are incoming until lots_follow_deficit takes them. */
    int64_t *arrived = run->places[1] != NULL ? run->whole.to.after : run->whole.after;
    arrived[STOCK_BUCKET_INCOMING] += run->change->repaid;
    ends_add(run->places[0], run->whole.before, run->whole.after, &sources, &sinks);
    if (run->places[1] != NULL) {
        ends_add(run->places[1], run->whole.to.before, run->whole.to.after, &sources,
                 &sinks);
    }
    arrived[STOCK_BUCKET_INCOMING] -= run->change->repaid;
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
            lot_guess_give_up(run, run->places[side], surplus[side]);
        }
    }
}

/* The name of the order's lot, or of one in stock, that differs from the change's at most by case. */
static struct slice run_spelling(const struct lot_run *run, const struct lot_place *order)
{
    const struct sku_row *sku = run->book->sku;
    struct slice name = run->change->trace.lot;
    if (lot_find(order, name) != NULL ||
        lot_find_in_stock(run->inventory, run->book, name) != NULL) {
        return name;
    }
    for (uint32_t i = 0; i <= sku->level_count; i++) {
        const struct lot_place *place =
            i == 0 ? order : lot_level_place(run->inventory, sku->levels[i - 1]);
        for (size_t k = 0; place != NULL && k < place->count; k++) {
            if (lot_names_alike(place->lots[k]->name, name)) {
                return place->lots[k]->name;
            }
        }
    }
    return name;
}

void lots_follow(struct inventory *inventory, struct level_row *level,
                 struct level_row *to, struct inventory_movement *movement,
                 const struct level_change *change)
{
    bool ships = change->reason == STOCK_REASON_FULFIL && order_id_given(change->hold_id);
    /* The stock includes it, and so do the lots: a replay has applied its movement already. */
    const bool settled =
        inventory->apply.cover == COVER_ALWAYS && !inventory_trace_given(&change->trace);
    if (settled ||
        (!ships && to == NULL && change->included[0] == 0 && change->repaid == 0 &&
         change->swap == NULL && change->targets == NULL &&
         memcmp(movement->before, movement->after,
                LOT_CONDITIONS_END * sizeof(int64_t)) == 0)) {
        level_note(inventory, level->sku, movement);
        return;
    }
    struct lot_run run = {.inventory = inventory,
                          .book = lot_book(inventory, level->sku),
                          .change = change,
                          .whole = *movement,
                          .piece = *movement,
                          .piece_lot = change->trace.lot,
                          .list = packing_open(change->packing_list, INT64_MAX)};
    struct lot_place *order = run_order(&run, level);
    struct level_change respelled;
    if (change->trace.lot.size > 0 && lots_follow_report(inventory)) {
        respelled = *change;
        run.piece_lot = respelled.trace.lot = run_spelling(&run, order);
        run.change = &respelled;
    }
    memcpy(run.piece.after, movement->before, sizeof movement->before);
    memcpy(run.piece.to.after, movement->to.before, sizeof movement->before);
    run.places[0] = lot_place_get(inventory, run.book, level->location->node.id);
    run.places[1] =
        to != NULL ? lot_place_get(inventory, run.book, to->location->node.id) : NULL;
    if (change->targets != NULL) {
        lot_replace(&run);
    } else if (change->swap != NULL) {
        lot_early_swap(&run, change->swap);
    } else if (change->writes_off && lot_guess_is_deep(inventory, level)) {
        run_write_off_late(&run, lot_tagged_find(inventory, LOT_GUESSED_TAG, level));
        memcpy(run.piece.after, movement->after, sizeof movement->after);
    } else {
        run_write(&run, order, ships);
    }
    lot_piece_add_untold(&run, INT64_MAX);
    lot_piece_write(&run);
    buffer_close(&run.piece_serials);
    movement->position = run.piece.position;
    movement->sequence = run.piece.sequence;
    struct lot_place *changed[] = {run.places[0], run.places[1], order, run.guessed,
                                   run.written_off};
    for (size_t i = 0; i < sizeof changed / sizeof changed[0]; i++) {
        if (changed[i] != NULL) {
            lot_place_changed(inventory, changed[i]);
        }
    }
}
