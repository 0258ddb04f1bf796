/* SPDX-License-Identifier: Apache-2.0 */
/* What a subject's file needs to define the types and serve functions that table.h names. */
#ifndef SOUK_SHARD_QUERY_SERVE_H
#define SOUK_SHARD_QUERY_SERVE_H

#include "shard/base/buffer.h"
#include "shard/base/memory.h"
#include "shard/query/codec.h"
#include "shard/query/query.h"

/* A type has either a descriptor, if it is a protobuf message, or the two functions. */
struct query_codec {
    size_t size;
    const ProtobufCMessageDescriptor *descriptor;
    enum status (*pack)(const void *in, struct arena *arena, struct slice *out_bytes);
    enum status (*unpack)(struct slice bytes, struct arena *arena, void *out);
};

/* Unpacks a request that holds only numbers. Returns false for another method or malformed bytes. */
bool query_peek(const struct replica_message_query *query, enum replica_method method,
                void *out_request);
/* Moves the buffer's bytes into an arena that has no limit, and leaves the buffer empty. */
ProtobufCBinaryData query_keep(struct buffer *bytes, struct arena *scratch);

/* clang-format off */
/* A serve function gets an empty response. What it puts there must outlive the function, so it borrows
 * from the shard, the request or context->scratch. */
#define QUERY_DECLARE(name, number, machine, flags, Request, Response, serve) \
    enum status serve(struct query_context *context, const struct Request *request, struct Response *response);
#define QUERY_DECLARE_JOB(name, number, machine, flags, Request, Response, serve) \
    enum status serve(struct query_context *context, const struct Request *request);
QUERY_TABLE(QUERY_DECLARE, QUERY_DECLARE_JOB, QUERY_SKIP, QUERY_SKIP)

/* Lets the table name `struct tag`, which travels as the message with these fields. */
#define QUERY_CODEC(name, Message, tag, rows) \
    CODEC_FRAMED(message, name, Message, struct tag, rows) \
    static enum status name##_pack_any(const void *in, struct arena *arena, struct slice *out_bytes) \
    { \
        return name##_to_bytes(in, arena, out_bytes); \
    } \
    static enum status name##_unpack_any(struct slice bytes, struct arena *arena, void *out) \
    { \
        return name##_from_bytes(bytes, arena, out); \
    } \
    const struct query_codec query_codec_##tag = {sizeof(struct tag), NULL, name##_pack_any, name##_unpack_any};

/* Lets the table name PB(Message). Callers then need only the generated header. */
#define QUERY_MESSAGE(name, Message) \
    const struct query_codec query_codec_Souk__Internal__V1__##Message = { \
        .size = sizeof(PB(Message)), .descriptor = &souk__internal__v1__##name##__descriptor};

/* Defines name_encode alone, to fill such a message from a shard's struct. */
#define QUERY_ENCODER(name, Message, Struct, rows) \
    MAPPING_ENCODER(name, Struct, PB(Message), souk__internal__v1__##name, rows)

/* Adds an item to an array that began empty, and returns its address. */
#define QUERY_APPEND(scratch, items, count) \
    ((items) = query_grow(scratch, items, count, sizeof(__typeof__(*(items)))), &(items)[(count)++])
/* Adds an uninitialized message to a repeated field, and returns it. */
#define QUERY_ADD(scratch, message, field) \
    (*QUERY_APPEND(scratch, (message)->field, (message)->n_##field) = \
         arena_alloc(scratch, sizeof **(message)->field))

/* (REDEMPTION_ID, field): a struct redemption_id as bytes. */
#define MAPPING_ENCODE_REDEMPTION_ID(field) \
    MAPPING_ALLOCATE(out->field.data, REDEMPTION_ID_BYTES) \
    out->field.len = REDEMPTION_ID_BYTES; \
    redemption_id_encode(&in->field, out->field.data);
#define MAPPING_DECODE_REDEMPTION_ID(field) out->field = redemption_id_decode(mapping_slice(in->field));
/* clang-format on */

#endif
