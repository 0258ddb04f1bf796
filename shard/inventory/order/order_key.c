/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Binds an order's number to its hold, for good. The rows are only on disk, and apply never reads the disk. So
 * the handler looks for a row first, and the idempotency window has the bindings that were made since.
 *
 * A recorded hold also binds its own id. That row outlasts the ledger, so no version creates the order a second time.
 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

static const uint64_t ORDER_KEY_MARK =
    0x6f726465726b6579U; /* apart from other tombstones */

struct stored_binding {
    struct inventory_hold_id hold_id;
    int64_t bound_ms;
    bool recorded;
};

static void binding_wire(struct wire *wire, struct stored_binding *binding)
{
    row_version_wire(wire);
    hold_id_wire(wire, &binding->hold_id);
    wire_quantity(wire, &binding->bound_ms);
    if (wire_has_tail(wire, binding->recorded)) {
        wire_bool(wire, &binding->recorded);
    }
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
    if (!state_owns(inventory, key.anchor)) {
        return STATUS_EPOCH_CHANGED;
    }
    TRY(binding_recent(inventory, key, &binding)
            ? STATUS_OK
            : binding_stored(inventory, key, &binding));
    *out =
        (struct order_binding){.hold_id = binding.hold_id, .recorded = binding.recorded};
    if (!binding.recorded || state_hold_find(inventory, key) != NULL) {
        return STATUS_OK;
    }
    struct inventory_hold_event last;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    const enum status status = order_last_ended(inventory, key, &arena, &last);
    arena_close(&arena);
    out->before_ledger = status == STATUS_NOT_FOUND;
    return out->before_ledger ? STATUS_OK : status;
}

static void binding_put(struct inventory *inventory, struct inventory_hold_id id,
                        struct stored_binding binding)
{
    struct buffer key = {0}, value = {0};
    binding_key(id, &key);
    binding_wire(WIRE_WRITER(&value), &binding);
    store_batch_put(&inventory->staged, buffer_slice(&key), buffer_slice(&value));
    order_mark(inventory, id, ORDER_KEY_MARK, buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}

void order_bind_recorded(struct inventory *inventory, struct inventory_hold_id id)
{
    binding_put(inventory, id, (struct stored_binding){id, inventory->log_ms, true});
}

bool order_recorded_recently(const struct inventory *inventory,
                             struct inventory_hold_id id)
{
    struct stored_binding binding = {0};
    return binding_recent(inventory, id, &binding) && binding.recorded;
}

void order_bind(struct inventory *inventory, const struct inventory_order_bind *command,
                struct arena *arena, struct inventory_outcome *out)
{
    struct stored_binding binding = {command->hold_id, inventory->log_ms, false};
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
        binding_put(inventory, command->key, binding);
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
