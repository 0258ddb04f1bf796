/* SPDX-License-Identifier: Apache-2.0 */
#include <grpc/byte_buffer_reader.h>
#include <string.h>
#define ZLIB_CONST
#include <zlib.h>

#include "proto/pack/pack.h"
#include "proto/rpc/rpc_private.h"

enum {
    GZIP_SIZE_BYTES = 4,               /* ISIZE, the last field (RFC 1952, 2.3.1) */
    GZIP_WINDOW_BITS = MAX_WBITS + 16, /* 16 selects the gzip wrapper */
};

grpc_slice rpc_bytes_pack_slice(const ProtobufCMessage *message)
{
    struct packing packing;
    grpc_slice slice = grpc_slice_malloc(pack_begin(&packing, message));
    pack_finish(&packing, GRPC_SLICE_START_PTR(slice));
    return slice;
}

grpc_byte_buffer *rpc_bytes_pack(const ProtobufCMessage *message)
{
    grpc_slice slice = rpc_bytes_pack_slice(message);
    grpc_byte_buffer *buffer = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_slice_unref(slice);
    return buffer;
}

grpc_byte_buffer *rpc_bytes_copy(struct slice packed)
{
    grpc_slice slice =
        grpc_slice_from_copied_buffer((const char *)packed.data, packed.size);
    grpc_byte_buffer *buffer = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_slice_unref(slice);
    return buffer;
}

struct slice rpc_bytes_of(const grpc_slice *slice)
{
    return slice_of(GRPC_SLICE_START_PTR(*slice), GRPC_SLICE_LENGTH(*slice));
}

grpc_slice rpc_bytes_borrowed(struct slice bytes)
{
    return grpc_slice_from_static_buffer(bytes.data, bytes.size);
}

static enum status bytes_unpack(const ProtobufCMessageDescriptor *descriptor,
                                struct slice bytes, const struct rpc_rules *rules,
                                struct arena *arena, ProtobufCMessage **out_message,
                                struct problem *problem)
{
    if (rules->items != NULL && rules->known_enums_only) {
        return rpc_message_unpack_items(descriptor, bytes, rules->items, arena,
                                        out_message, problem);
    }
    return rpc_message_unpack(descriptor, bytes, rules->known_enums_only, arena,
                              out_message, problem);
}

size_t rpc_bytes_size(grpc_byte_buffer *buffer)
{
    const grpc_slice_buffer *parts = &buffer->data.raw.slice_buffer;
    size_t size = 0;
    unsigned missing = GZIP_SIZE_BYTES;
    if (buffer->data.raw.compression != GRPC_COMPRESS_GZIP) {
        return grpc_byte_buffer_length(buffer);
    }
    for (size_t i = parts->count; i > 0 && missing > 0; i--) {
        struct slice part = rpc_bytes_of(&parts->slices[i - 1]);
        for (; part.size > 0 && missing > 0; missing--) {
            size = size << 8 | ((const uint8_t *)part.data)[--part.size];
        }
    }
    return size;
}

/* Fills `room` and never writes more, whatever the data holds. False unless the data is
 * one gzip member of exactly that size. */
static bool bytes_inflate(struct slice packed, grpc_slice *room)
{
    z_stream stream = {.next_in = packed.data,
                       .avail_in = (uInt)packed.size,
                       .next_out = GRPC_SLICE_START_PTR(*room),
                       .avail_out = (uInt)GRPC_SLICE_LENGTH(*room)};
    int started = inflateInit2(&stream, GZIP_WINDOW_BITS);
    ASSERT(started == Z_OK);
    bool whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_in == 0;
    inflateEnd(&stream);
    return whole;
}

/* The message in one piece, inflated if necessary. */
static enum status bytes_gather(grpc_byte_buffer *buffer, grpc_slice *out_whole,
                                struct problem *problem)
{
    grpc_byte_buffer_reader reader;
    if (!grpc_byte_buffer_reader_init(&reader, buffer)) {
        return problem_set(problem, STATUS_INVALID, "", "the message cannot be read");
    }
    grpc_slice received = grpc_byte_buffer_reader_readall(&reader);
    grpc_byte_buffer_reader_destroy(&reader);
    if (buffer->data.raw.compression == GRPC_COMPRESS_NONE) {
        *out_whole = received;
        return STATUS_OK;
    }
    grpc_slice inflated = grpc_slice_malloc(rpc_bytes_size(buffer));
    bool whole = bytes_inflate(rpc_bytes_of(&received), &inflated);
    grpc_slice_unref(received);
    if (!whole) {
        grpc_slice_unref(inflated);
        return problem_set(problem, STATUS_INVALID, "",
                           "the compressed message is not one valid gzip member of the "
                           "size that its trailer declares");
    }
    *out_whole = inflated;
    return STATUS_OK;
}

enum status rpc_bytes_unpack(grpc_byte_buffer *buffer,
                             const ProtobufCMessageDescriptor *descriptor,
                             const struct rpc_rules *rules, struct arena *arena,
                             const ProtobufCMessage **out_message,
                             struct problem *problem)
{
    size_t size = rpc_bytes_size(buffer);
    grpc_slice whole = grpc_empty_slice();
    const grpc_slice *bytes = buffer->data.raw.slice_buffer.slices;
    ProtobufCMessage *message = NULL;
    if (rules->message_max_bytes != 0 && size > rules->message_max_bytes) {
        return problem_set(problem, STATUS_TOO_LARGE, "",
                           "a message of %zu bytes, and %u are the limit; send less at "
                           "once",
                           size, rules->message_max_bytes);
    }
    if (buffer->data.raw.compression != GRPC_COMPRESS_NONE ||
        buffer->data.raw.slice_buffer.count != 1) {
        TRY(bytes_gather(buffer, &whole, problem));
        bytes = &whole;
    }
    enum status status =
        bytes_unpack(descriptor, rpc_bytes_of(bytes), rules, arena, &message, problem);
    if (status == STATUS_OK) {
        *out_message = message;
    }
    grpc_slice_unref(whole);
    return status;
}

struct slice rpc_bytes_find(const grpc_metadata_array *metadata, const char *key)
{
    struct slice wanted = slice_from_string(key);
    for (size_t i = 0; i < metadata->count; i++) {
        if (slice_equal(rpc_bytes_of(&metadata->metadata[i].key), wanted)) {
            return rpc_bytes_of(&metadata->metadata[i].value);
        }
    }
    return slice_of(NULL, 0);
}
