/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the units of one flow, and moves them: those that the change names, then those that expire first. */
#include "shard/base/mutant.h"
#include "shard/inventory/lot/lot_run.h"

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
    int64_t expire_ms = known != NULL ? known->expire_ms : run->change->expire_ms;
    if (known == NULL && expire_ms == 0 && state_level_4(run->inventory)) {
        expire_ms = lot_former_expiry(run->inventory, run->places[0]->level, name);
    }
    return lot_add(run->inventory, place, name, expire_ms);
}

void lot_flow_move(struct lot_run *run, struct lot_flow *flow, struct lot *from,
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
    if (from != NULL && from->place->level != NULL &&
        (to == NULL || (to->place->level == NULL && to->place->node.id.data[0] != 0))) {
        lot_remember_expiry(inventory, from);
    }
    lot_piece_add(run, flow,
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
    return !flow_from_stock(flow);
}

/* Whether units come back from an order, and Souk has to choose their lot. */
static bool flow_guesses_return(const struct lot_run *run, const struct lot_flow *flow)
{
    return flow->from.place != NULL && flow->from.place->node.id.data[0] == 0 &&
           run->change->trace.lot.size == 0 && state_level_4(run->inventory) &&
           run->inventory->apply.kind != INVENTORY_STOCK_REPLAY;
}

/* Of units that come from outside or from an order, the lot with an anonymous one that can get a new
 * serial number. */
static struct lot *flow_blank(struct lot_run *run, const struct lot_flow *flow)
{
    const struct lot_place *place = flow->from.place;
    const struct slice names[] = {run->change->trace.lot, slice_of(NULL, 0)};
    for (size_t i = 0; flow_guesses_return(run, flow) && i < place->count; i++) {
        if (lot_anonymous(place->lots[i], flow->from.condition) > 0 &&
            lot_unsellable(run->inventory, place->lots[i])) {
            return place->lots[i];
        }
    }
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
    lot_flow_move(run, &back, row->lot, 1, serial, true);
    flow->units--;
    lot_place_changed(run->inventory, order);
}

/* If a reported shipment has named units that were not there, others have left, and those come back. */
static bool flow_unships_report(const struct lot_run *run)
{
    return run->change->reason == STOCK_REASON_UNSHIP &&
           lots_follow_report(run->inventory);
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
        if (row == NULL && !run->told[i] && flow_labels(flow) &&
            !(flow_unships_report(run) && flow->from.place != NULL &&
              flow_blank(run, flow) == NULL)) {
            lot_flow_move(run, flow, flow_blank(run, flow), 1, serial, true);
        } else if (row != NULL && row->lot->place == flow->from.place &&
                   row->condition == flow->from.condition) {
            lot_flow_move(run, flow, row->lot, 1, serial, flow_labels(flow));
        } else if (row != NULL && row->lot->place->level == NULL &&
                   flow->from.place == NULL &&
                   (run->change->reason == STOCK_REASON_FOUND ||
                    (run->change->reason == STOCK_REASON_RETURN &&
                     lots_follow_report(run->inventory)))) {
            flow_take_found(run, flow, row, serial);
        }
        run->told[i] = run->told[i] || flow->units < before;
    }
}

void lot_flow_take_lot(struct lot_run *run, struct lot_flow *flow, struct lot *lot,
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
    if (anonymous > 0) {
        lot_flow_move(run, flow, lot, anonymous, slice_of(NULL, 0), flow_labels(flow));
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
            lot_flow_move(run, flow, lot, 1, serial, flow_labels(flow));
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

void lot_flow_take_any(struct lot_run *run, struct lot_flow *flow, bool first_pass)
{
    const struct lot_place *place = flow->from.place;
    bool heals = flow->to.place == place && flow->to.condition == STOCK_BUCKET_ON_HAND;
    /* A lot that is inserted meanwhile only makes the loop see one twice. */
    for (size_t i = 0; place != NULL && i < place->count && flow->units > 0; i++) {
        struct lot *lot =
            place->lots[MUTANT(lot_newest_first) ? place->count - 1 - i : i];
        int64_t most = lot->units[flow->from.condition];
        if (first_pass && heals && lot_due(lot, run->inventory->log_ms)) {
            continue;
        }
        if (first_pass && flow->from.condition == STOCK_BUCKET_ON_HAND) {
            most -= lot_pinned(run->inventory, lot);
        }
        lot_flow_take_lot(run, flow, lot, most, first_pass);
    }
}

/* The change's serial number for a listed unit: its own, or for one without any the next that is new. */
static struct slice flow_listed_serial(struct lot_run *run, struct slice listed)
{
    struct slice serials = run->change->trace.serials;
    for (size_t i = 0;
         run_has_serials(run) && serials.size > 0 && i < INVENTORY_SERIALS_MAX; i++) {
        const struct slice serial = inventory_serial_next(&serials);
        if (!run->told[i] && (listed.size > 0 ? slice_equal(serial, listed)
                                              : lot_serial_find(run->inventory, run->book,
                                                                serial) == NULL)) {
            run->told[i] = true;
            return serial;
        }
    }
    return listed;
}

/* What leaves `incoming` has been chosen together with the deliveries (incoming.h). */
static void flow_take_listed(struct lot_run *run, struct lot_flow *flow)
{
    struct packing_item *item = &run->listed;
    while (flow->units > 0 && (item->units > 0 || packing_next(&run->list, item))) {
        const struct slice serial = flow_listed_serial(run, item->serial);
        int64_t units = serial.size > 0             ? 1
                        : item->units < flow->units ? item->units
                                                    : flow->units;
        item->units -= units;
        lot_flow_move(run, flow, lot_find(flow->from.place, item->lot), units, serial,
                      true);
    }
}

/* Assumes the worst: an intact unit is of an unsellable lot, and a damaged one is not. */
static void flow_take_returned(struct lot_run *run, struct lot_flow *flow)
{
    const struct lot_place *order = flow->from.place;
    const bool intact = flow->to.condition != STOCK_BUCKET_DAMAGED;
    for (size_t i = 0; i < 2 * order->count; i++) {
        struct lot *lot = order->lots[i % order->count];
        const int64_t before = flow->units;
        if (i >= order->count || lot_unsellable(run->inventory, lot) == intact) {
            lot_flow_take_lot(
                run, flow, lot,
                lot->units[STOCK_BUCKET_ON_HAND] - lot_pinned(run->inventory, lot), true);
        }
        if (intact) {
            lot->units[LOT_RETURN_GUESSED] =
                level_clip((wide)lot->units[LOT_RETURN_GUESSED] + before - flow->units);
        }
    }
}

/* A return that is undone takes back the lots that were guessed for it. */
static void flow_take_unreturned(struct lot_run *run, struct lot_flow *flow)
{
    const struct lot_place *order = flow->to.place;
    for (size_t i = 0; i < order->count; i++) {
        struct lot *lot = order->lots[i];
        const int64_t before = flow->units;
        lot_flow_take_lot(run, flow, lot_find(flow->from.place, lot->name),
                          lot->units[LOT_RETURN_GUESSED], true);
        lot->units[LOT_RETURN_GUESSED] -= before - flow->units;
    }
}

void lot_flow_run(struct lot_run *run, struct lot_flow flow)
{
    const struct slice name = run->change->trace.lot;
    struct lot_place *from = flow.from.place;
    if (flow_from_stock(&flow) && flow.from.condition == STOCK_BUCKET_INCOMING) {
        flow_take_listed(run, &flow);
    }
    if (run_has_serials(run)) {
        flow_take_serials(run, &flow);
    }
    /* A replayed movement without a lot has moved unnamed units. */
    const bool named = name.size > 0 || run->change->unnamed ||
                       run->inventory->apply.kind == INVENTORY_STOCK_REPLAY;
    for (int pass = 0; pass < 2 && named; pass++) {
        lot_flow_take_lot(run, &flow, lot_find(from, name), INT64_MAX, pass == 0);
    }
    if (flow_labels(&flow) && name.size > 0) {
        lot_flow_take_lot(run, &flow, lot_find(from, slice_of(NULL, 0)), INT64_MAX, true);
    }
    if (flow_guesses_return(run, &flow)) {
        flow_take_returned(run, &flow);
    }
    if (run->change->unreturns && flow.to.place != NULL) {
        flow_take_unreturned(run, &flow);
    } else if (run->change->reason == STOCK_REASON_CORRECTION &&
               lots_follow_report(run->inventory)) {
        /* A return without a sale has brought unknown units. */
        struct lot *unnamed = lot_find(from, slice_of(NULL, 0));
        lot_flow_take_lot(run, &flow, unnamed,
                          lot_anonymous(unnamed, flow.from.condition), true);
    }
    if (flow_from_stock(&flow) || name.size == 0 || flow_unships_report(run)) {
        lot_flow_take_any(run, &flow, true);
        lot_flow_take_any(run, &flow, false);
    }
    if (flow.units > 0) {
        lot_flow_move(run, &flow, NULL, flow.units, slice_of(NULL, 0), true);
    }
}
