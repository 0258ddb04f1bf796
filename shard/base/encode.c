/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/encode.h"

enum {
    VARINT_BYTES_MAX = 10,
};

void encode_varint_long(struct buffer *buffer, uint64_t value)
{
    uint8_t *bytes = buffer_extend(buffer, VARINT_BYTES_MAX);
    size_t size = 0;
    while (value >= 0x80) {
        bytes[size++] = (uint8_t)(value | 0x80);
        value >>= 7;
    }
    bytes[size++] = (uint8_t)value;
    buffer->size -= VARINT_BYTES_MAX - size;
}

void reader_fail(struct reader *reader)
{
    reader->failed = true;
    reader->next = reader->end;
}

uint64_t read_varint_long(struct reader *reader)
{
    size_t left = reader_left(reader);
    uint64_t value = 0;
    for (unsigned i = 0; i < VARINT_BYTES_MAX && i < left; i++) {
        uint8_t byte = reader->next[i];
        if (i == VARINT_BYTES_MAX - 1 && byte > 1) {
            break;
        }
        value |= (uint64_t)(byte & 0x7f) << (7 * i);
        if (byte < 0x80) {
            reader->next += i + 1;
            return value;
        }
    }
    reader_fail(reader);
    return 0;
}

int64_t read_zigzag(struct reader *reader)
{
    uint64_t value = read_varint(reader);
    return (int64_t)(value >> 1 ^ (value & 1 ? UINT64_MAX : 0));
}

struct slice read_bytes(struct reader *reader)
{
    uint64_t size = read_varint(reader);
    if (size > reader_left(reader)) {
        reader_fail(reader);
        return slice_of(NULL, 0);
    }
    return read_raw(reader, (size_t)size);
}

enum status reader_finish(const struct reader *reader)
{
    return reader->failed || reader->next != reader->end ? STATUS_CHECKSUM : STATUS_OK;
}
