/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the units of one flow, and moves them: those that the change names, then those that expire first. */
#include "shard/base/mutant.h"
#include "shard/inventory/lot/lot_run.h"
#include "shard/inventory/packing_list.h"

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
    return !flow_from_stock(flow) || flow->from.condition == STOCK_BUCKET_INCOMING;
}

static bool flow_from_incoming(const struct lot_flow *flow)
{
    return flow_from_stock(flow) && flow->from.condition == STOCK_BUCKET_INCOMING;
}

/* The lot of the next unit that the packing list has without a serial number. */
static struct lot *flow_listed_blank(struct lot_run *run, const struct lot_flow *flow)
{
    struct packing_reader reader = packing_open(run->change->packing_list, INT64_MAX);
    int64_t before = run->listed_blanks++;
    for (struct packing_item item; packing_next(&reader, &item);) {
        if (item.serial.size == 0 && (before -= item.units) < 0) {
            return lot_find(flow->from.place, item.lot);
        }
    }
    return NULL;
}

/* The lot with an anonymous unit that can get a new serial number. */
static struct lot *flow_blank(struct lot_run *run, const struct lot_flow *flow)
{
    const struct lot_place *place = flow->from.place;
    struct lot *listed = flow_from_incoming(flow) && run->change->trace.lot.size == 0
                             ? flow_listed_blank(run, flow)
                             : NULL;
    if (lot_anonymous(listed, flow->from.condition) > 0) {
        return listed;
    }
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
    lot_flow_move(run, &back, row->lot, 1, serial, true);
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
                lot_flow_move(run, flow, blank, 1, serial, true);
            }
        } else if (row != NULL && row->lot->place == flow->from.place &&
                   row->condition == flow->from.condition) {
            lot_flow_move(run, flow, row->lot, 1, serial, flow_labels(flow));
        } else if (row != NULL && row->lot->place->level == NULL &&
                   flow->from.place == NULL &&
                   run->change->reason == STOCK_REASON_FOUND) {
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
        if (first_pass && heals && lot_expired(lot, run->inventory->log_ms)) {
            continue;
        }
        if (first_pass && flow->from.condition == STOCK_BUCKET_ON_HAND) {
            most -= lot_pinned(run->inventory, lot);
        }
        lot_flow_take_lot(run, flow, lot, most, first_pass);
    }
}

/* Takes the listed units that are still incoming. If the change names a lot, only those of that lot and
 * those without one. */
static void flow_take_list(struct lot_run *run, struct lot_flow *flow, struct slice list)
{
    const struct slice name = run->change->trace.lot;
    struct packing_reader reader = packing_open(list, INT64_MAX);
    for (struct packing_item item; flow->units > 0 && packing_next(&reader, &item);) {
        if (name.size > 0 && item.lot.size > 0 && !slice_equal(name, item.lot)) {
            continue;
        }
        if (item.serial.size == 0) {
            lot_flow_take_lot(run, flow, lot_find(flow->from.place, item.lot), item.units,
                              true);
            continue;
        }
        const struct lot_serial *row =
            lot_serial_find(run->inventory, run->book, item.serial);
        if (row != NULL && row->lot->place == flow->from.place &&
            row->condition == STOCK_BUCKET_INCOMING) {
            lot_flow_move(run, flow, row->lot, 1, row->node.id, true);
        }
    }
}

/* A delivery's own units, then those of no delivery. Of these, a transfer prefers the ones that have their
 * lots, and any other change the ones that do not. */
static void flow_take_incoming(struct lot_run *run, struct lot_flow *flow)
{
    const bool named = run->change->trace.lot.size > 0;
    flow_take_list(run, flow, run->change->packing_list);
    for (int pass = 0; pass < 2 && flow->units > 0 && !named; pass++) {
        struct buffer list = {0};
        (void)lots_list_unlisted(flow->from.place->level, flow->units,
                                 run->change->transfer == (pass == 0)
                                     ? LOTS_UNLISTED_NAMED
                                     : LOTS_UNLISTED_UNNAMED,
                                 &list);
        flow_take_list(run, flow, buffer_slice(&list));
        buffer_close(&list);
    }
}

void lot_flow_run(struct lot_run *run, struct lot_flow flow)
{
    const struct slice name = run->change->trace.lot;
    struct lot_place *from = flow.from.place;
    if (run_has_serials(run)) {
        flow_take_serials(run, &flow);
    }
    if (flow_from_incoming(&flow)) {
        flow_take_incoming(run, &flow);
    }
    for (int pass = 0; pass < 2 && name.size > 0; pass++) {
        lot_flow_take_lot(run, &flow, lot_find(from, name), INT64_MAX, pass == 0);
    }
    if (flow_labels(&flow) && (name.size > 0 || flow_from_stock(&flow))) {
        lot_flow_take_lot(run, &flow, lot_find(from, slice_of(NULL, 0)), INT64_MAX, true);
    }
    if (flow_from_stock(&flow) || name.size == 0) {
        lot_flow_take_any(run, &flow, true);
        lot_flow_take_any(run, &flow, false);
    }
    if (flow.units > 0) {
        lot_flow_move(run, &flow, NULL, flow.units, slice_of(NULL, 0), true);
    }
}
