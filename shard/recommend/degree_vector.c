/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/degree_vector.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    SEGMENTS = 32,
    SEGMENT_SLACK_BYTES = 96,
    /* A change: u8 flags, (le64 place), (le64 hash), zigzag period, zigzag change. What it leaves out
     * is as in the change before it. */
    HAS_PLACE = 1,
    HAS_HASH = 2,
};

struct degree_segment {
    uint8_t *bytes;
    uint32_t size;
    uint32_t capacity;
    uint64_t last_place;
};

void degree_vector_close(struct degree_vector *vector)
{
    for (unsigned i = 0; vector->segments != NULL && i < SEGMENTS; i++) {
        free(vector->segments[i].bytes);
    }
    free(vector->segments);
    *vector = (struct degree_vector){0};
}

static void change_encode(struct buffer *out, const struct degree_change *change,
                          uint64_t last_place, bool same_item)
{
    bool has_place = change->place != last_place;
    encode_u8(out, (has_place ? HAS_PLACE : 0) | (same_item ? 0 : HAS_HASH));
    if (has_place) {
        encode_le64(out, change->place);
    }
    if (!same_item) {
        encode_le64(out, change->sku_hash);
    }
    encode_zigzag(out, change->period);
    encode_zigzag(out, change->change);
}

static void segment_note(const struct degree_segment *segment, int64_t sign,
                         struct degree_log *log)
{
    struct degree_change change = {0};
    struct reader reader;
    reader_init(&reader, slice_of(segment->bytes, segment->size));
    while (reader_left(&reader) > 0) {
        uint8_t flags = read_u8(&reader);
        change.place = flags & HAS_PLACE ? read_le64(&reader) : change.place;
        change.sku_hash = flags & HAS_HASH ? read_le64(&reader) : change.sku_hash;
        change.period = read_zigzag(&reader);
        change.change = sign * read_zigzag(&reader);
        degree_log_append(log, &change);
    }
}

/* Encodes the changes of one item, with the periods that its ring has passed as one. */
static void item_encode(struct buffer *out, const struct degree_change *changes,
                        size_t count, uint64_t *last_place)
{
    struct degree_change ancient = {changes->place, changes->sku_hash,
                                    DEGREE_PERIOD_ANCIENT, 0};
    bool same_item = false;
    size_t at = 0;
    while (changes[count - 1].period - changes[at].period >= DEGREE_PERIODS) {
        ancient.change += changes[at++].change;
    }
    for (size_t i = at - (ancient.change != 0); i < count; i++) {
        change_encode(out, i < at ? &ancient : &changes[i], *last_place, same_item);
        *last_place = changes->place;
        same_item = true;
    }
}

static void segment_merge(struct degree_vector *vector, struct degree_segment *segment,
                          const struct degree_change *more)
{
    struct degree_log log = {0};
    struct buffer out = {0};
    segment_note(segment, 1, &log);
    degree_log_append(&log, more);
    degree_log_combine(&log);
    segment->last_place = 0;
    for (size_t at = 0, run; at < log.count; at += run) {
        run = degree_changes_of_item(&log.changes[at], log.count - at);
        item_encode(&out, &log.changes[at], run, &segment->last_place);
    }
    vector->bytes -= segment->capacity;
    segment->size = (uint32_t)out.size;
    segment->capacity = segment->size + segment->size / 4 + SEGMENT_SLACK_BYTES;
    segment->bytes = memory_realloc(segment->bytes, segment->capacity);
    vector->bytes += segment->capacity;
    if (out.size > 0) {
        memcpy(segment->bytes, out.data, out.size);
    }
    buffer_close(&out);
    degree_log_close(&log);
}

void degree_vector_add(struct degree_vector *vector, const struct degree_change *changes,
                       size_t count)
{
    struct buffer one = {0};
    if (vector->segments == NULL && count > 0) {
        vector->bytes = SEGMENTS * sizeof *vector->segments;
        vector->segments = memory_zalloc(vector->bytes);
    }
    for (size_t i = 0; i < count; i++) {
        struct degree_segment *segment =
            &vector->segments[hash_mix(changes[i].sku_hash) % SEGMENTS];
        one.size = 0;
        change_encode(&one, &changes[i], segment->last_place, false);
        if (one.size > segment->capacity - segment->size) {
            segment_merge(vector, segment, &changes[i]);
            continue;
        }
        memcpy(segment->bytes + segment->size, one.data, one.size);
        segment->size += (uint32_t)one.size;
        segment->last_place = changes[i].place;
    }
    buffer_close(&one);
}

void degree_vector_note(const struct degree_vector *vector, int64_t sign,
                        struct degree_log *log)
{
    for (unsigned i = 0; vector->segments != NULL && i < SEGMENTS; i++) {
        segment_note(&vector->segments[i], sign, log);
    }
}
