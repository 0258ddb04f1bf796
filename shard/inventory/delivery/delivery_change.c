/* SPDX-License-Identifier: Apache-2.0 */
/* Creating, changing, receiving and cancelling deliveries. Each changes the delivery first, and then
 * the level with the list of the units that have left it. */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/incoming.h"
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

static void delivery_refuse_named(enum status status, const struct inventory_trace *trace,
                                  struct inventory_outcome *out)
{
    outcome_refuse(out, status,
                   trace->serials.size > 0 ? INVENTORY_FIELD_DELIVERY_SERIALS
                                           : INVENTORY_FIELD_DELIVERY_LOT);
}

/* Gives the share so many more units, or takes them if negative. False: refused in `out`. */
static bool delivery_resize(struct incoming *incoming, struct incoming_share *share,
                            int64_t more, const struct inventory_delivery_change *command,
                            struct inventory_outcome *out)
{
    const struct incoming_ask ask = {
        .units = llabs(more), .trace = command->trace, .share = share};
    if (command->transfer) {
        if (!incoming_replace(incoming, share, command->trace.lot)) {
            outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_TRANSFER_LOT);
        }
    } else if ((ask.trace.lot.size > 0 && incoming->plain != NULL) ||
               (ask.trace.serials.size > 0 && incoming->book == NULL)) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_TRACKING);
    } else if (inventory_trace_given(&ask.trace) &&
               (more == 0 || (more > 0 && !command->already_incoming) ||
                (ask.trace.serials.size > 0 &&
                 inventory_serial_count(ask.trace.serials) != ask.units))) {
        delivery_refuse_named(STATUS_INVALID, &ask.trace, out);
    } else if (more < 0 && !incoming_take_own(incoming, &ask)) {
        delivery_refuse_named(STATUS_EXCEEDS_ORDER, &ask.trace, out);
    } else if (more > 0 && command->already_incoming &&
               !incoming_give(incoming, &ask, !command->imported)) {
        delivery_refuse_named(STATUS_INSUFFICIENT_STOCK, &ask.trace, out);
    }
    return out->status == STATUS_OK;
}

/* Stores the delivery, and gives the level these buckets. False: refused in `out`. */
static bool delivery_write(struct inventory *inventory, struct stock_target *target,
                           const struct inventory_delivery_change *command,
                           struct inventory_delivery view,
                           const int64_t buckets[STOCK_BUCKET_COUNT],
                           struct inventory_outcome *out)
{
    struct incoming incoming;
    struct buffer taken = {0};
    incoming_open(&incoming, inventory, target->sku, target->level, &taken);
    struct incoming_share *share = incoming_share_get(&incoming, command->reference);
    int64_t more = view.quantity - view.received - incoming_share_open(share);
    share->view = view;
    share->changed = true;
    share->transfer |= more > 0 && command->already_incoming && !command->imported &&
                       incoming.plain != NULL &&
                       rule_applies(inventory, RULE_TRANSFERS_KNOWN);
    bool fits = delivery_resize(&incoming, share, more, command, out);
    if (fits) {
        stock_level_make(inventory, target);
        if (command->transfer && more < 0) {
            incoming_take(&incoming, &(struct incoming_ask){.units = -more}, true);
        }
        incoming_store(&incoming, target->level);
    }
    incoming_close(&incoming);
    if (fits) {
        struct level_change change = {.reason = STOCK_REASON_CORRECTION,
                                      .reference = command->reference,
                                      .packing_list = buffer_slice(&taken)};
        if (more < 0 && !command->transfer) {
            change.trace = command->trace;
        }
        level_write(inventory, target->level, buckets, &change);
    }
    buffer_close(&taken);
    return fits;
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
    bool created = row == NULL;
    if (delivery_write(inventory, &target, command, view, buckets, out)) {
        out->created = created;
        delivery_show(&target, view, arena, out);
    }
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

/* Takes the units off the delivery, and frees the row. False: it lacks those that the command names. */
static bool delivery_unload(struct inventory *inventory, const struct delivery_row *row,
                            struct inventory_delivery view,
                            const struct inventory_trace *trace, struct buffer *taken)
{
    struct incoming incoming;
    incoming_open(&incoming, inventory, row->level->sku, row->level, taken);
    const struct incoming_ask ask = {
        .units = delivery_open(row) - (view.quantity - view.received),
        .trace = *trace,
        .share = incoming_share_find(&incoming, row->reference->node.id),
        .labels = true};
    bool fits = incoming_take_own(&incoming, &ask);
    if (fits) {
        ask.share->view = view;
        incoming_store(&incoming, row->level);
    }
    incoming_close(&incoming);
    return fits;
}

/* The units of a transfer have left another location, so its cancellation loses them. */
static int64_t delivery_written_off(const struct inventory *inventory,
                                    const struct delivery_row *row, int64_t units)
{
    return row->origin.transfer && !delivery_receives(inventory) &&
                   rule_applies(inventory, RULE_TRANSFERS_KNOWN)
               ? units
               : 0;
}

/* Frees the row, and tells what has become of the delivery. False: as for delivery_unload. */
static bool delivery_take(struct inventory *inventory, const struct delivery_row *row,
                          int64_t units, const struct inventory_delivery_change *command,
                          struct inventory_delivery *view)
{
    bool receives = delivery_receives(inventory);
    struct buffer taken = {0};
    struct level_row *level = row->level;
    int64_t buckets[STOCK_BUCKET_COUNT];
    memcpy(buckets, level->buckets, sizeof buckets);
    buckets[STOCK_BUCKET_INCOMING] -= units;
    *view = row->view;
    if (receives) {
        buckets[STOCK_BUCKET_ON_HAND] += units;
        view->received += units;
    } else {
        view->quantity -= units;
    }
    bool fits = delivery_unload(inventory, row, *view, &command->trace, &taken);
    if (fits) {
        const struct level_change change = {
            .reason = receives ? STOCK_REASON_RECEIPT : STOCK_REASON_CORRECTION,
            .reference = command->reference,
            .occurred_ms = command->occurred_ms,
            .trace = command->trace,
            .expire_ms = command->expire_ms,
            .included = {receives ? lots_included(inventory, level, command->occurred_ms,
                                                  units)
                                  : 0},
            .packing_list = buffer_slice(&taken)};
        level_write(inventory, level, buckets, &change);
        lots_expire_sku(inventory, level->sku);
    }
    buffer_close(&taken);
    return fits;
}

/* Takes the units beyond the open ones off the receipt. They were never incoming, so they are an adjustment. */
static struct inventory_stock_adjust
delivery_split_excess(struct inventory_delivery_change *receipt, int64_t open)
{
    struct inventory_stock_adjust excess = {.location_id = receipt->location_id,
                                            .bucket = STOCK_BUCKET_ON_HAND,
                                            .reason = STOCK_REASON_RECEIPT,
                                            .reference = receipt->reference,
                                            .occurred_ms = receipt->occurred_ms,
                                            .trace = receipt->trace,
                                            .expire_ms = receipt->expire_ms};
    if (receipt->allow_excess && receipt->quantity > open) {
        excess.delta = receipt->quantity - open;
        receipt->quantity = open;
        for (int64_t i = 0; i < open && excess.trace.serials.size > 0; i++) {
            (void)inventory_serial_next(&excess.trace.serials);
        }
        receipt->trace.serials.size -= excess.trace.serials.size;
    }
    return excess;
}

/* False: refused in `out`. */
static bool delivery_excess_fits(struct inventory *inventory,
                                 const struct delivery_row *row,
                                 const struct inventory_stock_adjust *excess,
                                 struct inventory_outcome *out)
{
    if ((wide)row->level->buckets[STOCK_BUCKET_ON_HAND] + row->view.quantity +
            excess->delta >
        INT64_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY);
        return false;
    }
    return lots_check_adjust(inventory, row->level->sku, excess, out);
}

static void delivery_add_excess(struct inventory *inventory, struct level_row *level,
                                const struct inventory_stock_adjust *excess)
{
    const struct level_change change = {
        .reason = excess->reason,
        .reference = excess->reference,
        .occurred_ms = excess->occurred_ms,
        .trace = excess->trace,
        .expire_ms = excess->expire_ms,
        .included = {
            lots_included(inventory, level, excess->occurred_ms, excess->delta)}};
    int64_t buckets[STOCK_BUCKET_COUNT];
    memcpy(buckets, level->buckets, sizeof buckets);
    buckets[STOCK_BUCKET_ON_HAND] += excess->delta;
    level_write(inventory, level, buckets, &change);
    lots_expire_sku(inventory, level->sku);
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
    struct inventory_delivery_change ordered = *command;
    const struct inventory_stock_adjust excess =
        delivery_split_excess(&ordered, delivery_open(row));
    int64_t units = ordered.quantity != 0 ? ordered.quantity : delivery_open(row);
    struct inventory_delivery view;
    if (!delivery_fits(inventory, row, units, out) ||
        !lots_check_receipt(inventory, target.sku, &ordered, units, out) ||
        (excess.delta > 0 && !delivery_excess_fits(inventory, row, &excess, out))) {
        return;
    }
    const int64_t lost = delivery_written_off(inventory, row, units);
    if (!delivery_take(inventory, row, units, &ordered, &view)) {
        delivery_refuse_named(STATUS_EXCEEDS_ORDER, &command->trace, out);
        return;
    }
    if (excess.delta > 0) {
        delivery_add_excess(inventory, target.level, &excess);
        view.received = view.quantity += excess.delta;
    }
    delivery_show(&target, view, arena, out);
    out->delivery_units = units + excess.delta;
    out->has_count = lost > 0;
    out->count.lost = lost;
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
        struct inventory_delivery view;
        out->count.lost = level_clip((wide)out->count.lost +
                                     delivery_written_off(inventory, rows[i], units));
        hold_expire_sku(inventory, rows[i]->level->sku);
        (void)delivery_take(inventory, rows[i], units, command, &view); /* names none */
        out->count.lines++;
        out->count.found = level_clip((wide)out->count.found + units);
    }
    free((void *)rows);
}

void delivery_follow(struct inventory *inventory, struct level_row *level, int64_t units,
                     const struct level_change *change, struct buffer *taken)
{
    struct incoming incoming;
    incoming_open(&incoming, inventory, level->sku, level, taken);
    incoming_take(
        &incoming,
        &(struct incoming_ask){.units = units,
                               .trace = change->trace,
                               .share = incoming_share_find(&incoming, change->reference),
                               .labels = true},
        change->transfer);
    for (size_t i = 0; i < incoming.share_count; i++) {
        struct incoming_share *share = &incoming.shares[i];
        share->view.received = share->view.quantity - share->units;
    }
    if (!MUTANT(delivery_outlasts_incoming)) {
        incoming_store(&incoming, level);
    }
    incoming_close(&incoming);
}
