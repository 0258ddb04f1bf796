/* SPDX-License-Identifier: Apache-2.0 */
/* Creating, changing, receiving and cancelling deliveries. Each changes the delivery first and then
 * the level, so that delivery_follow finds nothing to do. */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"

static void delivery_show(const struct stock_target *target,
                          struct inventory_delivery view, struct arena *arena,
                          struct inventory_outcome *out)
{
    stock_show(target, arena, out);
    out->has_delivery = true;
    out->delivery = view;
}

static void delivery_refuse_units(enum status status, int64_t requested,
                                  int64_t available, struct inventory_outcome *out)
{
    outcome_refuse(out, status, INVENTORY_FIELD_DELIVERY_QUANTITY);
    out->shortages[out->shortage_count++] =
        (struct inventory_shortage){.requested = requested, .available = available};
}

/* False: refused in `out`. */
static bool delivery_may_add(const struct inventory *inventory,
                             const struct level_row *level,
                             const struct inventory_delivery_change *command,
                             struct inventory_outcome *out)
{
    const struct delivery_reference *reference =
        delivery_reference_find(inventory, command->reference);
    if (command->quantity == 0 || command->expected_ms == 0) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_DELIVERY);
    } else if (delivery_span(inventory, level).count >= DELIVERIES_OF_LEVEL_MAX ||
               (reference != NULL && reference->count >= DELIVERIES_OF_REFERENCE_MAX)) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_DELIVERY);
    }
    return out->status == STATUS_OK;
}

/* By how much `incoming` changes if the level's deliveries get `more` open units. */
static wide delivery_incoming_delta(const struct inventory *inventory,
                                    const struct level_row *level, wide more,
                                    bool already_incoming)
{
    wide uncovered = delivery_units(inventory, level, 0) + more -
                     (level != NULL ? level_balance(level, STOCK_BUCKET_INCOMING) : 0);
    wide delta = already_incoming && more > 0 ? 0 : more;
    return delta > uncovered ? delta : uncovered;
}

/* The open units of the level's transfers: all, or those known to be of one lot. */
static wide delivery_transferred(const struct level_row *level, struct slice lot)
{
    const struct delivery_span span = delivery_span(level->location->inventory, level);
    wide units = 0;
    for (size_t i = 0; i < span.count; i++) {
        const struct delivery_origin *origin = &span.rows[i]->origin;
        units += origin->transfer && (lot.size == 0 || slice_equal(lot, origin->lot))
                     ? delivery_open(span.rows[i])
                     : 0;
    }
    return units;
}

/* A new delivery is a transfer if incoming units that have their lots still lack one. */
static struct delivery_origin
delivery_origin_of(const struct inventory *inventory, const struct level_row *level,
                   const struct inventory_delivery_change *command)
{
    struct delivery_origin origin = {.transfer = true, .lot = command->trace.lot};
    if (command->transfer) {
        return origin;
    }
    origin.transfer =
        command->already_incoming && lots_named_incoming(inventory, level) >
                                         delivery_transferred(level, slice_of(NULL, 0));
    origin.lot = origin.transfer
                     ? lots_sole_incoming(inventory, level, delivery_transferred)
                     : slice_of(NULL, 0);
    return origin;
}

void delivery_put(struct inventory *inventory,
                  const struct inventory_delivery_change *command, struct arena *arena,
                  struct inventory_outcome *out)
{
    int64_t buckets[STOCK_BUCKET_COUNT] = {0};
    struct stock_target target;
    if (!stock_find(inventory, command->sku_id, command->location_id, &target, out)) {
        return;
    }
    const struct delivery_row *row =
        delivery_find(inventory, target.level, command->reference);
    if (row == NULL && !delivery_may_add(inventory, target.level, command, out)) {
        return;
    }
    const struct inventory_delivery before =
        row != NULL ? row->view : (struct inventory_delivery){0};
    const struct inventory_delivery view = {
        .quantity = command->quantity != 0 ? command->quantity : before.quantity,
        .received = command->received != 0 ? command->received : before.received,
        .expected_ms =
            command->expected_ms != 0 ? command->expected_ms : before.expected_ms};
    if (view.quantity < view.received) {
        delivery_refuse_units(STATUS_INVALID, view.quantity, view.received, out);
        return;
    }
    if (target.level != NULL) {
        memcpy(buckets, target.level->buckets, sizeof buckets);
    }
    wide incoming = buckets[STOCK_BUCKET_INCOMING] +
                    delivery_incoming_delta(inventory, target.level,
                                            (wide)view.quantity - view.received -
                                                before.quantity + before.received,
                                            command->already_incoming);
    if (incoming > INT64_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY);
        return;
    }
    buckets[STOCK_BUCKET_INCOMING] = (int64_t)incoming;
    out->created = row == NULL;
    stock_level_make(inventory, &target);
    delivery_store(inventory, target.level, command->reference, view,
                   row != NULL && !command->transfer
                       ? row->origin
                       : delivery_origin_of(inventory, target.level, command));
    level_write(inventory, target.level, buckets,
                &(struct level_change){.reason = STOCK_REASON_CORRECTION,
                                       .reference = command->reference});
    delivery_show(&target, view, arena, out);
}

/* --- Receiving and cancelling -------------------------------------------------------------- */

static bool delivery_receives(const struct inventory *inventory)
{
    return inventory->apply.kind == INVENTORY_DELIVERY_RECEIVE ||
           inventory->apply.kind == INVENTORY_DELIVERY_RECEIVE_ALL;
}

/* False: refused in `out`. */
static bool delivery_fits(const struct inventory *inventory,
                          const struct delivery_row *row, int64_t units,
                          struct inventory_outcome *out)
{
    if (units > delivery_open(row)) {
        delivery_refuse_units(STATUS_EXCEEDS_ORDER, units, delivery_open(row), out);
    } else if (delivery_receives(inventory) &&
               row->level->buckets[STOCK_BUCKET_ON_HAND] > INT64_MAX - units) {
        outcome_refuse(out, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY);
    }
    return out->status == STATUS_OK;
}

/* Frees the row. Returns what has become of the delivery. */
static struct inventory_delivery
delivery_take(struct inventory *inventory, const struct delivery_row *row, int64_t units,
              const struct inventory_delivery_change *command)
{
    bool receives = delivery_receives(inventory);
    struct buffer lot = {0}; /* outlives the row */
    buffer_append_slice(&lot, row->origin.lot);
    const struct level_change change = {
        .reason = receives ? STOCK_REASON_RECEIPT : STOCK_REASON_CORRECTION,
        .reference = command->reference,
        .occurred_ms = command->occurred_ms,
        .trace = command->trace,
        .expire_ms = command->expire_ms,
        .included = {receives ? lots_included(inventory, row->level, command->occurred_ms,
                                              units)
                              : 0},
        .transfer = row->origin.transfer,
        .transfer_lot = buffer_slice(&lot)};
    struct inventory_delivery view = row->view;
    struct level_row *level = row->level;
    int64_t buckets[STOCK_BUCKET_COUNT];
    memcpy(buckets, level->buckets, sizeof buckets);
    buckets[STOCK_BUCKET_INCOMING] -= units;
    if (receives) {
        buckets[STOCK_BUCKET_ON_HAND] += units;
        view.received += units;
    } else {
        view.quantity -= units;
    }
    delivery_store(inventory, level, command->reference, view, row->origin);
    level_write(inventory, level, buckets, &change);
    buffer_close(&lot);
    lots_expire_sku(inventory, level->sku);
    return view;
}

void delivery_end(struct inventory *inventory,
                  const struct inventory_delivery_change *command, struct arena *arena,
                  struct inventory_outcome *out)
{
    struct stock_target target;
    if (!stock_find(inventory, command->sku_id, command->location_id, &target, out)) {
        return;
    }
    const struct delivery_row *row =
        delivery_find(inventory, target.level, command->reference);
    if (row == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_DELIVERY);
        return;
    }
    int64_t units = command->quantity != 0 ? command->quantity : delivery_open(row);
    if (delivery_fits(inventory, row, units, out) &&
        lots_check_receipt(inventory, target.sku, command, units, out)) {
        delivery_show(&target, delivery_take(inventory, row, units, command), arena, out);
        out->delivery_units = units;
    }
}

static int delivery_order(const void *left, const void *right)
{
    const struct level_row *a = (*(const struct delivery_row *const *)left)->level;
    const struct level_row *b = (*(const struct delivery_row *const *)right)->level;
    int order = slice_compare(a->sku->node.id, b->sku->node.id);
    return order != 0 ? order : slice_compare(a->location->node.id, b->location->node.id);
}

void delivery_end_all(struct inventory *inventory,
                      const struct inventory_delivery_change *command,
                      struct arena *arena, struct inventory_outcome *out)
{
    const struct delivery_reference *reference =
        delivery_reference_find(inventory, command->reference);
    (void)arena;
    if (reference == NULL) {
        out->has_count = true;
        return;
    }
    const struct delivery_row **rows =
        (const struct delivery_row **)memory_alloc(reference->count * sizeof(void *));
    size_t count = 0;
    for (const struct list *node = reference->rows.next;
         node != &reference->rows && out->status == STATUS_OK; node = node->next) {
        const struct delivery_row *row =
            LIST_ENTRY(node, const struct delivery_row, of_reference);
        if ((command->location_id.size == 0 ||
             slice_equal(command->location_id, row->level->location->node.id)) &&
            delivery_fits(inventory, row, delivery_open(row), out)) {
            rows[count++] = row;
        }
    }
    out->has_count = out->status == STATUS_OK;
    qsort((void *)rows, count, sizeof(void *), delivery_order);
    for (size_t i = 0; i < count && out->has_count; i++) {
        int64_t units = delivery_open(rows[i]);
        hold_expire_sku(inventory, rows[i]->level->sku);
        (void)delivery_take(inventory, rows[i], units, command);
        out->count.lines++;
        out->count.found = level_clip((wide)out->count.found + units);
    }
    free((void *)rows);
}

void delivery_follow(struct inventory *inventory, struct level_row *level,
                     int64_t incoming)
{
    wide excess = MUTANT(delivery_outlasts_incoming)
                      ? 0
                      : delivery_units(inventory, level, 0) - incoming;
    while (excess > 0) {
        const struct delivery_row *first = delivery_span(inventory, level).rows[0];
        struct inventory_delivery view = first->view;
        int64_t units =
            excess < delivery_open(first) ? (int64_t)excess : delivery_open(first);
        view.received += units;
        excess -= units;
        delivery_store(inventory, level, first->reference->node.id, view, first->origin);
    }
}
