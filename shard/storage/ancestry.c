/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/storage/ancestry.h"

#include "shard/base/wire.h"

enum {
    ANCESTRY_VERSION = 1,
    ANCESTRY_SUB = 1,
};

void ancestry_wire(struct wire *wire, uint64_t shard_id, struct ancestry *ancestry)
{
    struct ancestor before = {0};
    WIRE_BOUNDED(wire, ancestry->count, ANCESTRY_MAX);
    wire_require(wire, ancestry->count > 0);
    for (uint32_t i = 0; i < ancestry->count; i++) {
        struct ancestor *next = &ancestry->ancestors[i];
        wire_u64(wire, &next->shard_id);
        wire_u64(wire, &next->end_index);
        wire_require(wire, next->shard_id > before.shard_id &&
                               next->shard_id < shard_id &&
                               next->end_index > before.end_index);
        before = *next;
    }
}

static void ancestry_key(uint64_t shard_id, struct buffer *key)
{
    key_append_order(key, &(struct key_order){.shard_id = shard_id, .sub = ANCESTRY_SUB});
}

static enum status ancestry_row_wire(struct wire *wire, uint64_t shard_id,
                                     struct ancestry *ancestry)
{
    wire_nonzero_version(wire, ANCESTRY_VERSION, ANCESTRY_VERSION);
    ancestry_wire(wire, shard_id, ancestry);
    return wire_finish(wire);
}

enum status ancestry_read(struct store *store, const struct store_snapshot *snapshot,
                          uint64_t shard_id, struct ancestry *out)
{
    struct buffer key = {0}, value = {0};
    *out = (struct ancestry){0};
    ancestry_key(shard_id, &key);
    enum status status = store_get(store, snapshot, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status =
            ancestry_row_wire(WIRE_READER(buffer_slice(&value), NULL), shard_id, out);
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void ancestry_put(struct store_batch *batch, uint64_t shard_id,
                  const struct ancestry *ancestry)
{
    struct buffer key = {0}, value = {0};
    ancestry_key(shard_id, &key);
    (void)ancestry_row_wire(WIRE_WRITER(&value), shard_id, WIRE_MUTABLE(ancestry));
    store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}

const struct ancestor *ancestry_find(const struct ancestry *ancestry, uint64_t shard_id)
{
    for (uint32_t i = 0; i < ancestry->count; i++) {
        if (ancestry->ancestors[i].shard_id == shard_id) {
            return &ancestry->ancestors[i];
        }
    }
    return NULL;
}

void shard_bounds(const struct shard_rows *rows, unsigned number, struct buffer *start,
                  struct buffer *end)
{
    const struct ancestry *ancestry = rows->ancestry;
    bool table_first = rows->table < KEY_TABLE_ORDER;
    if (number == (table_first ? 0 : ancestry->count + 1)) {
        key_bounds_range(rows->table, rows->range, start, end);
        return;
    }
    number -= table_first;
    key_bounds_order(number < ancestry->count ? ancestry->ancestors[number].shard_id
                                              : rows->shard_id,
                     0, 0, start, end);
}
