/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/storage/meta_row.h"

#include "shard/base/wire.h"
#include "shard/storage/store.h"

enum {
    META_VERSION = 1,
};

WIRE_INLINE void descriptor_wire(struct wire *wire, struct meta_descriptor *row)
{
    wire_nonzero_version(wire, META_VERSION, META_VERSION);
    wire_u64(wire, &row->shard_id);
    wire_u64(wire, &row->replica_id);
    WIRE_BYTE(wire, row->table);
    wire_u32(wire, &row->feature_level);
    wire_fixed(wire, &row->range.start);
    wire_fixed(wire, &row->range.end);
    wire_u64(wire, &row->range_version);
    wire_u64(wire, &row->member_version);
    wire_require(wire, key_range_valid(row->range) && key_table_is_state(row->table));
}
WIRE_RECORD(struct meta_descriptor, descriptor_wire, meta_descriptor_encode,
            meta_descriptor_decode)

WIRE_INLINE void applied_wire(struct wire *wire, struct meta_applied *row)
{
    wire_nonzero_version(wire, META_VERSION, META_VERSION);
    wire_u64(wire, &row->index);
    wire_u64(wire, &row->term);
    wire_i64(wire, &row->log_time_ms);
}
WIRE_RECORD(struct meta_applied, applied_wire, meta_applied_encode, meta_applied_decode)

void meta_rows_put(struct store_batch *batch, const struct meta_descriptor *descriptor,
                   const struct meta_applied *applied)
{
    struct buffer key = {0}, value = {0};
    key_append_meta(&key, &(struct key_meta){descriptor->shard_id, META_DESCRIPTOR});
    meta_descriptor_encode(&value, descriptor);
    store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    buffer_clear(&key);
    buffer_clear(&value);
    key_append_meta(&key, &(struct key_meta){descriptor->shard_id, META_APPLIED});
    meta_applied_encode(&value, applied);
    store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}
