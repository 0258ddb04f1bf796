/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Binds an order's number to its hold, for good. The rows are only on disk, and apply never reads the disk. So
 * the handler looks for a row first, and the idempotency window has the bindings that were made since.
 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

static const uint64_t ORDER_KEY_MARK =
    0x6f726465726b6579U; /* apart from other tombstones */

struct stored_binding {
    struct inventory_hold_id hold_id;
    int64_t bound_ms;
};

static void binding_wire(struct wire *wire, struct stored_binding *binding)
{
    row_version_wire(wire);
    hold_id_wire(wire, &binding->hold_id);
    wire_quantity(wire, &binding->bound_ms);
}

struct inventory_hold_id order_key(struct slice source, struct slice number,
                                   uint64_t hash_seed)
{
    const struct hash128 hash = hash128(number, hash64(source, hash_seed));
    return (struct inventory_hold_id){hash.high, hash.low};
}

static void binding_key(struct inventory_hold_id id, struct buffer *key)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_ORDER_KEY,
                                              .hash = id.anchor});
    encode_be64(key, id.unique);
}

static bool binding_recent(const struct inventory *inventory,
                           struct inventory_hold_id key, struct stored_binding *out)
{
    const struct request_record *record =
        requests_find(inventory, requests_tombstone_id(key, ORDER_KEY_MARK));
    if (record != NULL) {
        binding_wire(WIRE_READER(order_mark_value(record), NULL), out);
    }
    return record != NULL;
}

static enum status binding_stored(const struct inventory *inventory,
                                  struct inventory_hold_id id, struct stored_binding *out)
{
    struct buffer key = {0}, value = {0};
    binding_key(id, &key);
    enum status status =
        store_get(inventory->options.store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        struct wire *wire = WIRE_READER(buffer_slice(&value), NULL);
        binding_wire(wire, out);
        status = wire_finish(wire);
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status order_key_find(const struct inventory *inventory,
                           struct inventory_hold_id key, struct order_binding *out)
{
    struct stored_binding binding = {0};
    struct feed_block first = {.found = false};
    if (!state_owns(inventory, key.anchor)) {
        return STATUS_EPOCH_CHANGED;
    }
    const bool recent = binding_recent(inventory, key, &binding);
    TRY(recent ? STATUS_OK : binding_stored(inventory, key, &binding));
    *out = (struct order_binding){.hold_id = binding.hold_id};
    if (!recent && binding.bound_ms != 0 && inventory->retention.ledger_floor > 0) {
        TRY(feed_first(inventory, inventory->retention.ledger_floor, &first));
        out->before_ledger = !first.found || binding.bound_ms < first.log_ms;
    }
    return STATUS_OK;
}

void order_bind(struct inventory *inventory, const struct inventory_order_bind *command,
                struct arena *arena, struct inventory_outcome *out)
{
    struct stored_binding binding = {command->hold_id, inventory->log_ms};
    (void)arena;
    if (!state_owns(inventory, command->key.anchor)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
    } else if (binding_recent(inventory, command->key, &binding)) {
        out->status = order_id_equal(binding.hold_id, command->hold_id)
                          ? STATUS_OK
                          : STATUS_ALREADY_EXISTS;
    } else if (command->read_ms <= inventory->floor_ms) {
        outcome_refuse(out, STATUS_REQUEST_ID_EXPIRED, INVENTORY_FIELD_NONE);
    } else {
        struct buffer key = {0}, value = {0};
        binding_key(command->key, &key);
        binding_wire(WIRE_WRITER(&value), &binding);
        store_batch_put(&inventory->staged, buffer_slice(&key), buffer_slice(&value));
        order_mark(inventory, command->key, ORDER_KEY_MARK, buffer_slice(&value));
        buffer_close(&key);
        buffer_close(&value);
    }
}

void order_mark(struct inventory *inventory, struct inventory_hold_id id, uint64_t mark,
                struct slice value)
{
    const struct inventory_identity identity = {.anchor = id.anchor,
                                                .request_id =
                                                    requests_tombstone_id(id, mark),
                                                .fingerprint = mark,
                                                .request_ms = inventory->log_ms};
    struct buffer bytes = {0};
    buffer_append(&bytes, "", 1); /* no outcome begins with 0 */
    buffer_append_slice(&bytes, value);
    requests_remember(inventory, &identity, buffer_slice(&bytes));
    buffer_close(&bytes);
}

struct slice order_mark_value(const struct request_record *record)
{
    return record != NULL && record->result_size > 0
               ? slice_of(record->result + 1, record->result_size - 1)
               : slice_of(NULL, 0);
}
