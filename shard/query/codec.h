/* SPDX-License-Identifier: Apache-2.0 */
/* The field lists and kinds of row that queries share with log commands (souk.internal.v1). */
#ifndef SOUK_SHARD_QUERY_CODEC_H
#define SOUK_SHARD_QUERY_CODEC_H

#include "proto/mapping/mapping.h"
#include "proto/souk/internal/v1/claim.pb-c.h"
#include "shard/inventory/orphan.h"
#include "shard/query/message.h"
#include "shard/query/table.h"

enum {
    CODEC_SCRATCH_BYTES = 2048, /* on the stack; the messages of a usual command fit */
};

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

#define MONEY_ROWS (CHARS, currency, currency) (NUMBER, units) (NUMBER, nanos)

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
