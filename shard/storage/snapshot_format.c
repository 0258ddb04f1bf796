/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/storage/snapshot_format.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/wire.h"
#include "shard/storage/store.h"

enum {
    SNAPSHOT_VERSION = 1,
    SNAPSHOT_CHUNK_ENCODED_BYTES_MIN = 1 + 16 + 2, /* size, checksum, a key of one byte */
};

/* --- Head ------------------------------------------------------------------------------- */

WIRE_INLINE void head_wire(struct wire *wire, struct snapshot_head *head)
{
    wire_nonzero_version(wire, SNAPSHOT_VERSION, SNAPSHOT_VERSION);
    wire_u64(wire, &head->index);
    wire_u64(wire, &head->term);
    WIRE_BOUNDED(wire, head->manifest_bytes, SNAPSHOT_MANIFEST_BYTES_MAX);
    wire_hash(wire, &head->manifest_checksum);
    wire_require(wire, head->index > 0 && head->manifest_bytes > 0);
}
WIRE_RECORD(struct snapshot_head, head_wire, snapshot_head_encode, snapshot_head_decode)

/* --- Manifest --------------------------------------------------------------------------- */

WIRE_INLINE void chunk_wire(struct wire *wire, struct snapshot_chunk *chunk)
{
    WIRE_BOUNDED(wire, chunk->bytes, SNAPSHOT_CHUNK_BYTES_MAX);
    wire_hash(wire, &chunk->checksum);
    wire_slice(wire, &chunk->start);
    wire_require(wire, chunk->bytes > 0 && chunk->start.size <= STORE_KEY_BYTES_MAX);
}

WIRE_INLINE void manifest_wire(struct wire *wire, struct snapshot_manifest *manifest)
{
    wire_nonzero_version(wire, SNAPSHOT_VERSION, SNAPSHOT_VERSION);
    wire_u64(wire, &manifest->shard_id);
    WIRE_BYTE(wire, manifest->table);
    wire_fixed(wire, &manifest->range.start);
    wire_fixed(wire, &manifest->range.end);
    wire_u64(wire, &manifest->range_version);
    wire_u64(wire, &manifest->member_version);
    wire_u32(wire, &manifest->feature_level);
    wire_u64(wire, &manifest->index);
    wire_u64(wire, &manifest->term);
    wire_i64(wire, &manifest->log_time_ms);
    wire_slice(wire, &manifest->members);
    wire_require(wire, key_table_is_state(manifest->table) &&
                           key_range_valid(manifest->range) && manifest->index > 0 &&
                           manifest->members.size <= SNAPSHOT_MEMBERS_BYTES_MAX);
    WIRE_BOUNDED(wire, manifest->chunk_count, SNAPSHOT_CHUNKS_MAX);
    size_t count = manifest->chunk_count;
    wire_require(wire,
                 count <= wire_unread(wire).size / SNAPSHOT_CHUNK_ENCODED_BYTES_MIN);
    if (!wire_ok(wire)) {
        return;
    }
    WIRE_SET(wire, manifest->chunks,
             memory_zalloc((count + 1) * sizeof *manifest->chunks));
    WIRE_EACH(wire, manifest->chunks, count, chunk_wire);
    if (wire_has_tail(wire, manifest->ancestry.count > 0)) {
        ancestry_wire(wire, manifest->shard_id, &manifest->ancestry);
    }
    for (size_t i = 0; i < count; i++) {
        const struct slice start = manifest->chunks[i].start;
        wire_require(wire,
                     i == 0 || slice_compare(manifest->chunks[i - 1].start, start) < 0);
        wire_require(wire, snapshot_key_inside(manifest, start));
    }
}
WIRE_ENCODER(struct snapshot_manifest, manifest_wire, snapshot_manifest_encode)

enum status snapshot_manifest_decode(struct slice bytes,
                                     struct snapshot_manifest *out_manifest)
{
    struct snapshot_manifest manifest = {0};
    struct wire *wire = WIRE_READER(bytes, NULL);
    manifest_wire(wire, &manifest);
    enum status status = wire_finish(wire);
    if (status != STATUS_OK) {
        snapshot_manifest_close(&manifest);
        return status;
    }
    *out_manifest = manifest;
    return STATUS_OK;
}

void snapshot_manifest_close(struct snapshot_manifest *manifest)
{
    free(manifest->chunks);
    *manifest = (struct snapshot_manifest){0};
}

/* --- Chunks ----------------------------------------------------------------------------- */

bool snapshot_key_inside(const struct snapshot_manifest *manifest, struct slice key)
{
    struct key_state state;
    struct key_order order;
    if (key_parse_state(key, &state)) {
        return state.table == manifest->table &&
               key_range_contains(manifest->range, state.hash);
    }
    return key_parse_order(key, &order) &&
           (order.shard_id == manifest->shard_id ||
            ancestry_find(&manifest->ancestry, order.shard_id) != NULL);
}

enum status snapshot_chunk_check(const struct snapshot_manifest *manifest, uint32_t chunk,
                                 struct slice rows)
{
    ASSERT(chunk < manifest->chunk_count);
    const struct snapshot_chunk *wanted = &manifest->chunks[chunk];
    struct hash128 checksum = hash128(rows, 0);
    if (rows.size != wanted->bytes || checksum.high != wanted->checksum.high ||
        checksum.low != wanted->checksum.low) {
        return STATUS_CHECKSUM;
    }
    struct slice key = {0}, value;
    size_t position = 0;
    for (bool first = true; store_rows_next(rows, &position, &key, &value);
         first = false) {
        if ((first && !slice_equal(key, wanted->start)) ||
            !snapshot_key_inside(manifest, key)) {
            return STATUS_CHECKSUM;
        }
    }
    bool last = chunk + 1 == manifest->chunk_count;
    bool before_next = last || slice_compare(key, manifest->chunks[chunk + 1].start) < 0;
    return position == rows.size && before_next ? STATUS_OK : STATUS_CHECKSUM;
}

/* --- Names ------------------------------------------------------------------------------ */

struct slice snapshot_chunk_name(uint64_t replica_id, struct hash128 checksum,
                                 char out_name[SNAPSHOT_NAME_BYTES + 1])
{
    int size = snprintf(out_name, SNAPSHOT_NAME_BYTES + 1,
                        "r%016" PRIx64 "-%016" PRIx64 "%016" PRIx64, replica_id,
                        checksum.high, checksum.low);
    ASSERT(size == SNAPSHOT_NAME_BYTES);
    return slice_of(out_name, SNAPSHOT_NAME_BYTES);
}

static bool name_read_hex(const uint8_t *digits, uint64_t *out_value)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < 16; i++) {
        uint8_t digit = digits[i];
        bool number = digit >= '0' && digit <= '9';
        if (!number && !(digit >= 'a' && digit <= 'f')) {
            return false;
        }
        value = value << 4 | (uint64_t)(number ? digit - '0' : digit - 'a' + 10);
    }
    *out_value = value;
    return true;
}

bool snapshot_name_read(uint64_t replica_id, struct slice name,
                        struct hash128 *out_checksum)
{
    uint64_t id;
    return name.size == SNAPSHOT_NAME_BYTES && name.data[0] == 'r' &&
           name.data[17] == '-' && name_read_hex(name.data + 1, &id) &&
           id == replica_id && name_read_hex(name.data + 18, &out_checksum->high) &&
           name_read_hex(name.data + 34, &out_checksum->low);
}
