/* SPDX-License-Identifier: Apache-2.0 */
/* Corrects the lots that an absolute value guessed, when a change that it includes or a higher value arrives. */
#include "shard/inventory/lot/lot_run.h"

void lot_guess_undo(struct lot_run *run, struct lot_place *guessed, int64_t units)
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
            lot_flow_move(run, &flow, row->lot, 1, serial, false);
        }
    }
    if (change->trace.lot.size > 0) {
        lot_flow_take_lot(run, &flow, lot_find(guessed, change->trace.lot), INT64_MAX,
                          false);
    }
    for (size_t i = guessed->count; i-- > 0;) {
        lot_flow_take_lot(run, &flow, guessed->lots[i],
                          guessed->lots[i]->units[STOCK_BUCKET_ON_HAND], false);
    }
    lot_piece_write(run);
    run->piece_lot = change->trace.lot;
    run->change = change;
    run->correcting = false;
    run->piece.reason = run->whole.reason;
    run->piece.hold_id = run->whole.hold_id;
    lot_place_changed(run->inventory, guessed);
}

static void guess_restore_from(struct lot_run *run, struct lot_flow *flow)
{
    struct inventory *inventory = run->inventory;
    struct inventory_outcome conflict = {.status = STATUS_OK};
    const struct lot_place *to = flow->to.place;
    for (size_t i = flow->from.place->count; i-- > 0 && flow->units > 0;) {
        struct lot *lot = flow->from.place->lots[i];
        const int64_t units = lot_least(flow->units, lot->units[flow->from.condition]);
        if (units == 0 || !lot_check_arrival(inventory, run->book, to->node.id, lot->name,
                                             lot->expire_ms, &conflict)) {
            continue;
        }
        lot_flow_take_lot(run, flow, lot, units, false);
        if (lot->name.size > 0) {
            struct lot_place *restored =
                lot_tagged_get(inventory, LOT_RESTORED_TAG, to->level);
            (void)lot_credit(inventory, restored, lot, units);
            lot_place_changed(inventory, restored);
        }
    }
}

int64_t lot_guess_restore(struct lot_run *run, struct lot_end to)
{
    /* The last to go are the first to return. */
    static const uint8_t tags[] = {LOT_WRITTEN_OFF_TAG, LOT_GUESSED_TAG,
                                   LOT_DISCARDED_TAG, LOT_EARLIER_TAG};
    struct lot_flow flow = {.to = to, .units = to.units};
    if (!lot_value_restores(run->inventory, run->change) ||
        to.condition == STOCK_BUCKET_INCOMING) {
        return to.units;
    }
    for (size_t i = 0; i < sizeof tags && flow.units > 0; i++) {
        struct lot_place *taken =
            lot_tagged_find(run->inventory, tags[i], to.place->level);
        if (taken == NULL) {
            continue;
        }
        flow.from = (struct lot_end){taken, to.condition, 0};
        guess_restore_from(run, &flow);
        flow.from.condition = STOCK_BUCKET_ON_HAND;
        guess_restore_from(run, &flow);
        if (taken != run->guessed) {
            lot_place_changed(run->inventory, taken);
        }
    }
    return flow.units;
}

/* Gives up units that a count has added to this lot or, without a name, to any. */
static void guess_give_up_found(struct lot_run *run, struct lot_flow *flow,
                                struct slice name)
{
    struct lot_place *found =
        lot_tagged_find(run->inventory, LOT_FOUND_TAG, flow->from.place->level);
    if (found == NULL) {
        return;
    }
    for (size_t i = 0; i < found->count; i++) {
        struct lot *added = found->lots[i];
        const int64_t before = flow->units;
        if (name.size == 0 || slice_equal(added->name, name)) {
            lot_flow_take_lot(run, flow, lot_find(flow->from.place, added->name),
                              added->units[STOCK_BUCKET_ON_HAND], false);
            added->units[STOCK_BUCKET_ON_HAND] -= before - flow->units;
        }
    }
    lot_place_changed(run->inventory, found);
}

void lot_guess_give_up(struct lot_run *run, struct lot_place *place, int64_t units)
{
    struct lot_flow flow = {.from = {place, STOCK_BUCKET_ON_HAND, 0}, .units = units};
    struct lot *unnamed = lot_find(place, slice_of(NULL, 0));
    const struct level_change *change = run->change, none = {0};
    lot_piece_add_untold(run, INT64_MAX);
    lot_piece_write(run);
    if (order_id_given(run->piece.hold_id)) { /* these units are not the order's */
        run->piece.reason =
            change->on_hand_stays ? change->reason : STOCK_REASON_CORRECTION;
        run->piece.hold_id = (struct inventory_hold_id){0};
    }
    run->change = &none;
    run->correcting = true;
    if (run->piece_lot.size > 0) {
        guess_give_up_found(run, &flow, run->piece_lot);
    }
    lot_flow_take_lot(run, &flow, unnamed, lot_anonymous(unnamed, STOCK_BUCKET_ON_HAND),
                      false);
    guess_give_up_found(run, &flow, slice_of(NULL, 0));
    if (flow.units > 0) {
        flow.to = (struct lot_end){
            lot_tagged_get(run->inventory, LOT_GUESSED_TAG, place->level),
            STOCK_BUCKET_ON_HAND, 0};
        run->guessed = flow.to.place;
        lot_flow_take_any(run, &flow, true);
        lot_flow_take_any(run, &flow, false);
    }
    run->change = change;
}
