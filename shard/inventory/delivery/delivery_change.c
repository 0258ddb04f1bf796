/* SPDX-License-Identifier: Apache-2.0 */
/* Creating, changing, receiving and cancelling deliveries. Each changes the delivery first and then
 * the level, so that delivery_follow finds nothing to do. */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/packing_list.h"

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

/* Stores the delivery with fewer open units, and frees the row. Appends the units that left to `taken`. */
static void delivery_reduce(struct inventory *inventory, const struct delivery_row *row,
                            struct inventory_delivery view,
                            const struct inventory_trace *trace, struct buffer *taken)
{
    int64_t open = view.quantity - view.received;
    struct buffer list = {0};
    buffer_append_slice(&list, row->origin.lot);
    packing_take(&list, delivery_open(row), delivery_open(row) - open, trace, taken);
    packing_finish(&list, open, DELIVERY_LIST_BYTES_MAX);
    delivery_store(inventory, row->level, row->reference->node.id, view,
                   (struct delivery_origin){row->origin.transfer, buffer_slice(&list)});
    buffer_close(&list);
}

/* Incoming units that have a lot or a serial number, beyond those that transfers expect. */
static wide delivery_unexpected(const struct inventory *inventory,
                                const struct level_row *level)
{
    const struct delivery_span span = delivery_span(inventory, level);
    wide units = lots_named_incoming(inventory, level);
    for (size_t i = 0; i < span.count; i++) {
        const struct delivery_row *row = span.rows[i];
        struct packing_reader reader = packing_open(row->origin.lot, delivery_open(row));
        units -= row->origin.transfer ? delivery_open(row) : 0;
        for (struct packing_item item; packing_next(&reader, &item);) {
            units += item.lot.size == 0 && item.serial.size == 0 ? item.units : 0;
        }
    }
    return units;
}

/* Lists up to so many unexpected units: by serial number if that fits. Returns their number. */
static int64_t delivery_list_units(const struct level_row *level, int64_t units,
                                   struct buffer *list)
{
    wide unexpected = delivery_unexpected(level->location->inventory, level);
    size_t before = list->size;
    if (unexpected <= 0) {
        return 0;
    }
    units = unexpected < units ? (int64_t)unexpected : units;
    int64_t listed = lots_list_unlisted(level, units, LOTS_UNLISTED_NAMED, list);
    if (list->size > DELIVERY_LIST_BYTES_MAX) {
        list->size = before;
        (void)lots_list_unlisted(level, units, LOTS_UNLISTED_BY_LOT, list);
    }
    return listed;
}

/* Stores a delivery that is new, is imported, or has no fewer open units than `row`. It is a transfer if
 * it gets units that have their lots already. */
static void delivery_extend(struct inventory *inventory, struct level_row *level,
                            const struct delivery_row *row,
                            struct inventory_delivery view,
                            const struct inventory_delivery_change *command)
{
    int64_t open = view.quantity - view.received;
    int64_t had = row != NULL ? delivery_open(row) : 0;
    bool transfer = command->transfer || (row != NULL && row->origin.transfer);
    struct buffer list = {0};
    if (command->transfer) {
        (void)packing_extend(&list, command->trace.lot, open);
    } else {
        int64_t unnamed = transfer ? open - had : open;
        if (row != NULL) {
            (void)packing_extend(&list, row->origin.lot, had);
        }
        if (command->already_incoming && !command->imported && open > had) {
            int64_t listed = delivery_list_units(level, open - had, &list);
            transfer = transfer || listed > 0;
            unnamed -= listed;
        }
        packing_append(&list, &(struct packing_item){.units = transfer ? unnamed : 0});
    }
    packing_finish(&list, open, DELIVERY_LIST_BYTES_MAX);
    delivery_store(inventory, level, command->reference, view,
                   (struct delivery_origin){transfer, buffer_slice(&list)});
    buffer_close(&list);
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
    struct buffer taken = {0};
    if (row != NULL && !command->transfer &&
        view.quantity - view.received < delivery_open(row)) {
        delivery_reduce(inventory, row, view, &(struct inventory_trace){0}, &taken);
    } else {
        delivery_extend(inventory, target.level, row, view, command);
    }
    level_write(inventory, target.level, buckets,
                &(struct level_change){.reason = STOCK_REASON_CORRECTION,
                                       .reference = command->reference,
                                       .packing_list = buffer_slice(&taken)});
    buffer_close(&taken);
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
    struct buffer taken = {0};
    struct level_change change = {
        .reason = receives ? STOCK_REASON_RECEIPT : STOCK_REASON_CORRECTION,
        .reference = command->reference,
        .occurred_ms = command->occurred_ms,
        .trace = command->trace,
        .expire_ms = command->expire_ms,
        .included = {receives ? lots_included(inventory, row->level, command->occurred_ms,
                                              units)
                              : 0},
        .transfer = row->origin.transfer};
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
    delivery_reduce(inventory, row, view, &command->trace, &taken);
    change.packing_list = buffer_slice(&taken);
    level_write(inventory, level, buckets, &change);
    buffer_close(&taken);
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
        struct buffer taken = {0};
        delivery_reduce(inventory, first, view, &(struct inventory_trace){0}, &taken);
        buffer_close(&taken);
    }
}
