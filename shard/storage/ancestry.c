/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/storage/ancestry.h"

enum {
    ANCESTRY_VERSION = 1,
    ANCESTRY_SUB = 1,
};

void ancestry_encode(struct buffer *out, const struct ancestry *ancestry)
{
    encode_varint(out, ancestry->count);
    for (uint32_t i = 0; i < ancestry->count; i++) {
        encode_varint(out, ancestry->ancestors[i].shard_id);
        encode_varint(out, ancestry->ancestors[i].end_index);
    }
}

void ancestry_decode(struct reader *reader, uint64_t shard_id, struct ancestry *out)
{
    struct ancestor before = {0};
    uint64_t count = read_varint(reader);
    *out = (struct ancestry){0};
    if (count == 0 || count > ANCESTRY_MAX) {
        reader_fail(reader);
    }
    while (!reader->failed && out->count < count) {
        struct ancestor *next = &out->ancestors[out->count++];
        next->shard_id = read_varint(reader);
        next->end_index = read_varint(reader);
        if (next->shard_id <= before.shard_id || next->shard_id >= shard_id ||
            next->end_index <= before.end_index) {
            reader_fail(reader);
        }
        before = *next;
    }
}

static void ancestry_key(uint64_t shard_id, struct buffer *key)
{
    key_append_order(key, &(struct key_order){.shard_id = shard_id, .sub = ANCESTRY_SUB});
}

static enum status ancestry_decode_row(struct slice value, uint64_t shard_id,
                                       struct ancestry *out)
{
    struct reader reader;
    reader_init(&reader, value);
    uint8_t version = read_u8(&reader);
    if (version != ANCESTRY_VERSION) {
        return version == 0 ? STATUS_CHECKSUM : STATUS_VERSION;
    }
    ancestry_decode(&reader, shard_id, out);
    return reader_finish(&reader);
}

enum status ancestry_read(struct store *store, const struct store_snapshot *snapshot,
                          uint64_t shard_id, struct ancestry *out)
{
    struct buffer key = {0}, value = {0};
    *out = (struct ancestry){0};
    ancestry_key(shard_id, &key);
    enum status status = store_get(store, snapshot, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = ancestry_decode_row(buffer_slice(&value), shard_id, out);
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
    encode_u8(&value, ANCESTRY_VERSION);
    ancestry_encode(&value, ancestry);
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
