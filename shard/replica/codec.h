/* SPDX-License-Identifier: Apache-2.0 */
/* What the codecs of commands and queries (souk.internal.v1) share; stays in this directory. */
#ifndef SOUK_SHARD_REPLICA_CODEC_H
#define SOUK_SHARD_REPLICA_CODEC_H

#include "proto/mapping/mapping.h"
#include "proto/souk/internal/v1/command.pb-c.h"
#include "shard/replica/command.h"
#include "shard/replica/message.h"
#include "shard/replica/work.h"

#define PB(name) Souk__Internal__V1__##name

enum {
    COMMAND_KIND_FIELD_BASE = 10, /* field number of a kind in the command's oneof */
    CODEC_SCRATCH_BYTES = 2048,   /* on the stack; the messages of a usual command fit */
};

/* Version byte and message; TOO_LARGE past the arena's limit. */
enum status command_pack(const ProtobufCMessage *message, struct arena *arena,
                         struct slice *out_bytes);
/* The message in the arena; the memory that it took is capped. */
enum status command_unpack(const ProtobufCMessageDescriptor *descriptor,
                           struct slice bytes, struct arena *arena,
                           ProtobufCMessage **out_message);

/* Makes the query ask for this method, and returns where its request goes. */
static inline struct slice *codec_query(enum replica_method method,
                                        struct replica_query *out_query)
{
    *out_query =
        (struct replica_query){.kind = REPLICA_QUERY_MESSAGE, .message.method = method};
    return &out_query->message.request;
}

/* clang-format off */
/* The mapping `name` of the message with that name. */
#define CODEC(name, Message, Struct, rows) \
    MAPPING(name, Struct, PB(Message), souk__internal__v1__##name, rows)

/* The same, with name_to_bytes and name_from_bytes. `frame` is `command` or `message`, and chooses the
 * functions that pack and unpack. Packing leaves only the bytes in the arena. */
#define CODEC_FRAMED(frame, name, Message, Struct, rows) \
    CODEC(name, Message, Struct, rows) \
    __attribute__((unused)) static enum status \
    name##_to_bytes(const Struct *in, struct arena *arena, struct slice *out_bytes) \
    { \
        _Alignas(max_align_t) uint8_t memory[CODEC_SCRATCH_BYTES]; \
        struct arena scratch; \
        PB(Message) message; \
        arena_init(&scratch, memory, sizeof memory, 0); \
        enum status status = name##_encode(in, &message, &scratch); \
        status = status == STATUS_OK ? frame##_pack(&message.base, arena, out_bytes) : status; \
        arena_close(&scratch); \
        return status; \
    } \
    __attribute__((unused)) static enum status \
    name##_from_bytes(struct slice bytes, struct arena *arena, Struct *out) \
    { \
        ProtobufCMessage *message; \
        TRY(frame##_unpack(&souk__internal__v1__##name##__descriptor, bytes, arena, &message)); \
        memset(out, 0, sizeof *out); \
        return name##_decode((const void *)message, out, arena); \
    }

/* (HALVES, field, member): a struct hash128 in field_high and field_low. */
#define MAPPING_ENCODE_HALVES(field, member) \
    out->field##_high = in->member.high; out->field##_low = in->member.low;
#define MAPPING_DECODE_HALVES(field, member) \
    out->member = (struct hash128){.high = in->field##_high, .low = in->field##_low};

/* (HOLD_ID, field, member): a struct inventory_hold_id in field_anchor and field_unique. */
#define MAPPING_ENCODE_HOLD_ID(field, member) \
    out->field##_anchor = in->member.anchor; out->field##_unique = in->member.unique;
#define MAPPING_DECODE_HOLD_ID(field, member) \
    out->member = (struct inventory_hold_id){in->field##_anchor, in->field##_unique};

/* (KIND, kind): a command's kind, which selects the case of its oneof. */
#define MAPPING_ENCODE_KIND(kind) \
    MAPPING_CAST(out->command_case, (uint32_t)in->kind + COMMAND_KIND_FIELD_BASE)
#define MAPPING_DECODE_KIND(kind) \
    MAPPING_REQUIRE(in->command_case != 0, STATUS_VERSION) \
    MAPPING_CAST(out->kind, (uint32_t)in->command_case - COMMAND_KIND_FIELD_BASE)

/* (CASE, kind, KIND, ...): a row of the commands of one kind, and their last. A kind that reaches
 * (UNKNOWN, status) has no case. */
#define MAPPING_ENCODE_CASE(value, row, ...) \
    if (in->kind == (value)) { MAPPING_ENCODE_##row(__VA_ARGS__) return STATUS_OK; }
#define MAPPING_DECODE_CASE(value, row, ...) \
    if (out->kind == (value)) { MAPPING_DECODE_##row(__VA_ARGS__) return STATUS_OK; }
#define MAPPING_ENCODE_UNKNOWN(status) return status;
#define MAPPING_DECODE_UNKNOWN(status) return status;

/* (IDENTITY_ID, import): the import's id if the identity's kind is `import`, else the request's. */
#define MAPPING_ENCODE_IDENTITY_ID(import) \
    MAPPING_ALLOCATE(out->id, 1) \
    TRY(hash128_encode(in->kind == (import) ? &in->import_id : &in->request_id, out->id, arena));
#define MAPPING_DECODE_IDENTITY_ID(import) \
    TRY(hash128_decode(in->id, out->kind == (import) ? &out->import_id : &out->request_id, arena));

/* Rows of the messages that both tables use, each with structs of its own. */
#define IDENTITY_ROWS(import) \
    (ENUM, kind) (IDENTITY_ID, import) (NUMBER, fingerprint) (NUMBER, request_ms) (NUMBER, attempt) \
    (NUMBER, line) (NUMBER, prev_line) (NUMBER, imports_max) (NUMBER, imports_refused_max)
#define MONEY_ROWS (CHARS, currency, currency) (NUMBER, units) (NUMBER, nanos)
#define ATTRIBUTE_ROWS (BYTES, name) (ENUM, kind) (BYTES, text) (NUMBER, number)

CODEC(hash128, Hash128, struct hash128, (NUMBER, high) (NUMBER, low))

CODEC(claim_line, ClaimLine, struct inventory_claim_line,
    (CHECK, in->quantity >= 0, STATUS_CHECKSUM)
    (NUMBER, place) (BYTES, location_id) (NUMBER, quantity) (NUMBER, shipped))

CODEC(claim, Claim, struct inventory_claim,
    (CHECK, in->kind >= CLAIM_UNITS && in->kind <= CLAIM_LAST, STATUS_CHECKSUM)
    (CHECK, in->state <= HOLD_STATE_ABORTED && in->hold_state <= HOLD_STATE_ABORTED, STATUS_CHECKSUM)
    (ENUM, kind) (HOLD_ID, hold, hold_id) (NUMBER, key) (NUMBER, step) (NUMBER, fingerprint)
    (ENUM, state) (ENUM, hold_state) (BYTES, name) (BYTES, reference)
    (LIST, lines, lines, line_count, UINT32_MAX, claim_line))
/* clang-format on */

#endif
