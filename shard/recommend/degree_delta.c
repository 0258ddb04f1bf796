/* SPDX-License-Identifier: Apache-2.0 */
/* The encoding of a degree_delta between nodes. */
#include <stdlib.h>

#include "shard/base/encode.h"
#include "shard/base/memory.h"
#include "shard/recommend/degrees.h"

enum {
    CHANGE_BYTES_MIN = 10, /* hash, period, change */
};

void degree_delta_close(struct degree_delta *delta)
{
    if (delta != NULL) {
        free(delta->changes);
        *delta = (struct degree_delta){0};
    }
}

/* version byte, u8 whole, varint from_version, varint version, varint n, n * { (version 2:
 * le64 place) le64 hash, zigzag period, zigzag change }. Places sort, so the last change has
 * one if any has. */
void degree_delta_encode(const struct degree_delta *delta, struct buffer *out)
{
    size_t count = delta->change_count;
    bool places = count > 0 && delta->changes[count - 1].place != 0;
    encode_u8(out, places ? DEGREE_DELTA_VERSION_PLACES : DEGREE_DELTA_VERSION);
    encode_u8(out, delta->whole);
    encode_varint(out, delta->from_version);
    encode_varint(out, delta->version);
    encode_varint(out, delta->change_count);
    for (size_t i = 0; i < delta->change_count; i++) {
        if (places) {
            encode_le64(out, delta->changes[i].place);
        }
        encode_le64(out, delta->changes[i].sku_hash);
        encode_zigzag(out, delta->changes[i].period);
        encode_zigzag(out, delta->changes[i].change);
    }
}

static bool change_follows(const struct degree_change *before,
                           const struct degree_change *after)
{
    if (before->place != after->place) {
        return before->place < after->place;
    }
    return before->sku_hash < after->sku_hash ||
           (before->sku_hash == after->sku_hash && before->period < after->period);
}

enum status degree_delta_decode(struct slice bytes, struct degree_delta *out_delta)
{
    struct reader reader;
    struct degree_delta delta = {0};
    reader_init(&reader, bytes);
    uint8_t version = read_u8(&reader);
    if (version > DEGREE_DELTA_VERSION_PLACES) {
        return STATUS_VERSION;
    }
    delta.whole = read_u8(&reader) != 0;
    delta.from_version = read_varint(&reader);
    delta.version = read_varint(&reader);
    uint64_t count = read_varint(&reader);
    if (version < DEGREE_DELTA_VERSION || reader.failed ||
        count > reader_left(&reader) / CHANGE_BYTES_MIN) {
        return STATUS_CHECKSUM;
    }
    delta.change_count = (size_t)count;
    delta.changes =
        count ? memory_alloc(delta.change_count * sizeof *delta.changes) : NULL;
    for (size_t i = 0; i < delta.change_count; i++) {
        struct degree_change *change = &delta.changes[i];
        change->place = version == DEGREE_DELTA_VERSION_PLACES ? read_le64(&reader) : 0;
        change->sku_hash = read_le64(&reader);
        change->period = read_zigzag(&reader);
        change->change = read_zigzag(&reader);
        /* Bounds that honest shards never meet keep every later sum inside int64. */
        if (change->change == 0 || change->change > INT32_MAX ||
            change->change < -INT32_MAX || change->period > INT32_MAX ||
            change->period < -INT32_MAX ||
            (i > 0 && !change_follows(change - 1, change))) {
            reader_fail(&reader);
        }
    }
    enum status status = reader_finish(&reader);
    if (status != STATUS_OK) {
        degree_delta_close(&delta);
        return status;
    }
    *out_delta = delta;
    return STATUS_OK;
}

size_t degree_changes_of_item(const struct degree_change *changes, size_t count)
{
    size_t run = 1;
    while (run < count && changes[run].sku_hash == changes->sku_hash &&
           changes[run].place == changes->place) {
        run++;
    }
    return run;
}
