/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The building blocks of every stored format: fixed integers in either order, LEB128
 * varints, zigzag, length-prefixed bytes.
 *
 * Reading is total: a reader never passes its end, and the first failure sticks, so a
 * decoder reads all its fields and asks once, at the end, with reader_finish.
 *
 * A row is dozens of fields, most of one byte: what is shorter than a call is inline.
 */
#ifndef SOUK_SHARD_BASE_ENCODE_H
#define SOUK_SHARD_BASE_ENCODE_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

/* Written out byte by byte: compilers make one move of it, and of a loop they do not. */

static inline void store_le32(uint8_t *out, uint32_t value)
{
    out[0] = (uint8_t)value;
    out[1] = (uint8_t)(value >> 8);
    out[2] = (uint8_t)(value >> 16);
    out[3] = (uint8_t)(value >> 24);
}

static inline void store_le64(uint8_t *out, uint64_t value)
{
    out[0] = (uint8_t)value;
    out[1] = (uint8_t)(value >> 8);
    out[2] = (uint8_t)(value >> 16);
    out[3] = (uint8_t)(value >> 24);
    out[4] = (uint8_t)(value >> 32);
    out[5] = (uint8_t)(value >> 40);
    out[6] = (uint8_t)(value >> 48);
    out[7] = (uint8_t)(value >> 56);
}

static inline void store_be64(uint8_t *out, uint64_t value)
{
    out[0] = (uint8_t)(value >> 56);
    out[1] = (uint8_t)(value >> 48);
    out[2] = (uint8_t)(value >> 40);
    out[3] = (uint8_t)(value >> 32);
    out[4] = (uint8_t)(value >> 24);
    out[5] = (uint8_t)(value >> 16);
    out[6] = (uint8_t)(value >> 8);
    out[7] = (uint8_t)value;
}

static inline uint32_t load_le32(const uint8_t *bytes)
{
    return (uint32_t)bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 |
           (uint32_t)bytes[3] << 24;
}

static inline uint64_t load_le64(const uint8_t *bytes)
{
    return (uint64_t)bytes[0] | (uint64_t)bytes[1] << 8 | (uint64_t)bytes[2] << 16 |
           (uint64_t)bytes[3] << 24 | (uint64_t)bytes[4] << 32 |
           (uint64_t)bytes[5] << 40 | (uint64_t)bytes[6] << 48 | (uint64_t)bytes[7] << 56;
}

static inline uint64_t load_be64(const uint8_t *bytes)
{
    return (uint64_t)bytes[0] << 56 | (uint64_t)bytes[1] << 48 |
           (uint64_t)bytes[2] << 40 | (uint64_t)bytes[3] << 32 |
           (uint64_t)bytes[4] << 24 | (uint64_t)bytes[5] << 16 | (uint64_t)bytes[6] << 8 |
           (uint64_t)bytes[7];
}

/* --- Writing ---------------------------------------------------------------------------- */

static inline void encode_u8(struct buffer *buffer, uint8_t value)
{
    *buffer_extend(buffer, 1) = value;
}

static inline void encode_le32(struct buffer *buffer, uint32_t value)
{
    store_le32(buffer_extend(buffer, 4), value);
}

static inline void encode_le64(struct buffer *buffer, uint64_t value)
{
    store_le64(buffer_extend(buffer, 8), value);
}

/* For keys: bytewise order. */
static inline void encode_be64(struct buffer *buffer, uint64_t value)
{
    store_be64(buffer_extend(buffer, 8), value);
}

void encode_varint_long(struct buffer *buffer, uint64_t value);
static inline void encode_varint(struct buffer *buffer, uint64_t value)
{
    if (value < 0x80) {
        encode_u8(buffer, (uint8_t)value);
    } else {
        encode_varint_long(buffer, value);
    }
}

static inline void encode_zigzag(struct buffer *buffer, int64_t value)
{
    encode_varint(buffer, ((uint64_t)value << 1) ^ (value < 0 ? UINT64_MAX : 0));
}

/* varint size, bytes */
static inline void encode_bytes(struct buffer *buffer, struct slice bytes)
{
    encode_varint(buffer, bytes.size);
    buffer_append_slice(buffer, bytes);
}

/* --- Reading: 0 or an empty slice once the reader has failed; slices borrow from it ------- */

struct reader {
    const uint8_t *next;
    const uint8_t *end;
    bool failed;
};

void reader_fail(struct reader *reader);

static inline void reader_init(struct reader *reader, struct slice bytes)
{
    reader->next = bytes.data;
    reader->end = bytes.size ? bytes.data + bytes.size : bytes.data;
    reader->failed = false;
}

static inline size_t reader_left(const struct reader *reader)
{
    return reader->next ? (size_t)(reader->end - reader->next) : 0;
}

static inline struct slice read_raw(struct reader *reader, size_t size)
{
    struct slice bytes = {0};
    if (reader_left(reader) < size) {
        reader_fail(reader);
        return bytes;
    }
    bytes = slice_of(reader->next, size);
    if (size > 0) {
        reader->next += size;
    }
    return bytes;
}

static inline uint8_t read_u8(struct reader *reader)
{
    struct slice bytes = read_raw(reader, 1);
    return bytes.size ? bytes.data[0] : 0;
}

static inline uint32_t read_le32(struct reader *reader)
{
    struct slice bytes = read_raw(reader, 4);
    return bytes.size ? load_le32(bytes.data) : 0;
}

static inline uint64_t read_le64(struct reader *reader)
{
    struct slice bytes = read_raw(reader, 8);
    return bytes.size ? load_le64(bytes.data) : 0;
}

static inline uint64_t read_be64(struct reader *reader)
{
    struct slice bytes = read_raw(reader, 8);
    return bytes.size ? load_be64(bytes.data) : 0;
}

uint64_t read_varint_long(struct reader *reader);
static inline uint64_t read_varint(struct reader *reader)
{
    return reader_left(reader) > 0 && *reader->next < 0x80 ? *reader->next++
                                                           : read_varint_long(reader);
}

int64_t read_zigzag(struct reader *reader);
struct slice read_bytes(struct reader *reader);
/* OK when nothing failed and nothing is left over; CHECKSUM else. */
MUST_USE enum status reader_finish(const struct reader *reader);

#endif
