/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/lot_snapshot.h"

#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/hash_table.h"
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum {
    CHANGES_BYTES_MAX = 64 * 1024,
};

static void snapshot_entry_wire(struct wire *wire, struct lot_snapshot_entry *entry)
{
    wire_slice(wire, &entry->lot);
    wire_slice(wire, &entry->serial);
    wire_i64(wire, &entry->expire_ms);
    WIRE_EACH(wire, entry->buckets + 1, LOT_SNAPSHOT_BUCKETS - 1, wire_i64);
}

void lot_snapshot_append(struct buffer *out, struct lot_snapshot_entry entry)
{
    snapshot_entry_wire(WIRE_WRITER(out), &entry);
}

bool lot_snapshot_next(struct slice *rest, struct lot_snapshot_entry *out)
{
    if (rest->size == 0) {
        return false;
    }
    struct wire *wire = WIRE_READER(*rest, NULL);
    *out = (struct lot_snapshot_entry){0};
    snapshot_entry_wire(wire, out);
    *rest = wire_unread(wire);
    return wire_result(wire) == STATUS_OK;
}

static uint64_t snapshot_entry_key(struct slice lot, struct slice serial)
{
    return (serial.size > 0 ? hash64(serial, 1) : hash64(lot, 0)) | 1;
}

int64_t lot_snapshot_keep(struct buffer *out, struct slice earlier, struct slice later)
{
    struct hash_table named = {0};
    struct lot_snapshot_entry entry;
    wide replaced = 0;
    while (lot_snapshot_next(&later, &entry)) {
        (void)hash_table_add(&named, sizeof(uint64_t),
                             snapshot_entry_key(entry.lot, entry.serial));
    }
    while (lot_snapshot_next(&earlier, &entry)) {
        const uint64_t own = snapshot_entry_key(entry.lot, entry.serial);
        const uint64_t whole =
            entry.lot.size > 0 ? snapshot_entry_key(entry.lot, slice_of(NULL, 0)) : own;
        if (hash_table_find(&named, sizeof own, own) != NULL ||
            hash_table_find(&named, sizeof whole, whole) != NULL) {
            replaced += entry.buckets[STOCK_BUCKET_ON_HAND];
        } else {
            lot_snapshot_append(out, entry);
        }
    }
    hash_table_close(&named);
    return level_clip(replaced);
}

void lot_snapshot_complete(struct buffer *out, struct slice snapshot, int64_t on_hand)
{
    buffer_append_slice(out, snapshot);
    for (struct lot_snapshot_entry entry; lot_snapshot_next(&snapshot, &entry);) {
        on_hand -= entry.buckets[STOCK_BUCKET_ON_HAND];
    }
    if (on_hand > 0) {
        lot_snapshot_append(
            out, (struct lot_snapshot_entry){.buckets[STOCK_BUCKET_ON_HAND] = on_hand});
    }
}

void lot_snapshot_add_change(struct buffer *changes, struct inventory_trace trace,
                             int64_t expire_ms, int64_t delta)
{
    struct lot_snapshot_entry entry;
    while (delta != 0 && trace.serials.size > 0 &&
           changes->size < CHANGES_BYTES_MAX / 2) {
        entry = (struct lot_snapshot_entry){
            .lot = trace.lot,
            .serial = inventory_serial_next(&trace.serials),
            .buckets[STOCK_BUCKET_ON_HAND] = delta > 0 ? 1 : -1};
        lot_snapshot_append(changes, entry);
        delta -= entry.buckets[STOCK_BUCKET_ON_HAND];
    }
    struct slice rest = buffer_slice(changes);
    for (size_t at = 0;
         (delta != 0 || expire_ms != 0) && lot_snapshot_next(&rest, &entry);
         at = changes->size - rest.size) {
        if (entry.serial.size == 0 && slice_equal(entry.lot, trace.lot)) {
            delta = level_clip((wide)delta + entry.buckets[STOCK_BUCKET_ON_HAND]);
            expire_ms = expire_ms != 0 ? expire_ms : entry.expire_ms;
            memmove(changes->data + at, changes->data + changes->size - rest.size,
                    rest.size);
            changes->size = at + rest.size;
            break;
        }
    }
    if ((delta != 0 || expire_ms != 0) && changes->size < CHANGES_BYTES_MAX) {
        lot_snapshot_append(
            changes, (struct lot_snapshot_entry){.lot = trace.lot,
                                                 .expire_ms = expire_ms,
                                                 .buckets[STOCK_BUCKET_ON_HAND] = delta});
    }
}
