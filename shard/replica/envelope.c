/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/envelope.h"

#include <string.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory.h"

enum {
    ENVELOPE_HEADER_BYTES = 18,
};

/* clang-format off */
/* For each type of field: whether it is present, and its description. */
#define SPARSE_HAS_NUMBER(member) (row->member != 0)
#define SPARSE_NUMBER(member) WIRE_VARINT(wire, row->member)
#define SPARSE_HAS_FIXED SPARSE_HAS_NUMBER
#define SPARSE_FIXED(member) wire_fixed(wire, &row->member)
#define SPARSE_HAS_BYTES(member) (row->member.size > 0)
#define SPARSE_BYTES(member) wire_slice(wire, &row->member)
#define SPARSE_HAS_MONEY(member) (row->member.currency[0] != '\0')
#define SPARSE_MONEY(member) envelope_money_wire(wire, &row->member)
#define SPARSE_HAS_LIST(member, count, each) (row->count > 0)
#define SPARSE_LIST(member, count, each) WIRE_LIST(wire, row->member, row->count, each)

#define SPARSE_MARK(type, ...) mask |= (uint64_t)SPARSE_HAS_##type(__VA_ARGS__) << marked++;
#define SPARSE_FIELD(type, ...) if ((mask & 1) != 0) { SPARSE_##type(__VA_ARGS__); } mask >>= 1;

/* Defines the description of a struct with up to 64 fields, of which most are zero. */
#define SPARSE_RECORD(name, type, fields) \
    WIRE_INLINE void name(struct wire *wire, struct type *row) \
    { \
        uint64_t mask = 0; \
        if (wire_writes(wire)) { \
            unsigned marked = 0; \
            fields(SPARSE_MARK) \
        } \
        wire_u64(wire, &mask); \
        fields(SPARSE_FIELD) \
        wire_require(wire, mask == 0); \
    }

/* These lists are stored formats: add a field only at the end. */
#define ENVELOPE_LINE(X) \
    X(NUMBER, place) X(BYTES, location_id) X(NUMBER, quantity) X(NUMBER, backordered) X(NUMBER, missing)

#define ENVELOPE_SHORTAGE(X) X(NUMBER, line) X(NUMBER, requested) X(NUMBER, available)

#define ENVELOPE_ITEM(X) \
    X(NUMBER, action) X(BYTES, sku_id) X(BYTES, location_id) X(NUMBER, quantity) X(NUMBER, line) \
    X(NUMBER, origin) X(NUMBER, asked) X(BYTES, to_location_id) X(NUMBER, kit_role) \
    X(NUMBER, occurred_ms) X(NUMBER, on_hand_stays) X(NUMBER, line_id) X(BYTES, reference) \
    X(NUMBER, fact) X(BYTES, trace.lot) X(BYTES, trace.serials)

#define ENVELOPE_MESSAGE(X) \
    X(NUMBER, version) X(NUMBER, state) X(NUMBER, expire_ms) X(NUMBER, code) X(FIXED, step) \
    X(NUMBER, phase) X(MONEY, list_price) X(MONEY, cost) \
    X(LIST, lines, line_count, envelope_line_wire) X(LIST, items, item_count, envelope_item_wire) \
    X(FIXED, request_id.high) X(FIXED, request_id.low) X(NUMBER, request_ms) X(BYTES, sku_id) \
    X(NUMBER, staged) X(BYTES, reference) X(BYTES, channel) X(NUMBER, attempt) X(NUMBER, fulfil) \
    X(NUMBER, report) X(NUMBER, field) X(NUMBER, line) \
    X(LIST, shortages, shortage_count, envelope_shortage_wire) \
    X(LIST, replaces, replace_count, wire_fixed) X(NUMBER, sequence) \
    X(NUMBER, near.latitude_e7) X(NUMBER, near.longitude_e7) X(BYTES, preferred) \
    X(NUMBER, allow_backorder) X(NUMBER, allow_preorder) X(NUMBER, allow_split) \
    X(NUMBER, best_effort) X(NUMBER, untracked) X(NUMBER, reported) X(FIXED, donor.anchor) \
    X(FIXED, donor.unique) X(BYTES, prices) X(BYTES, buyer) X(NUMBER, named_ms) X(NUMBER, kit) \
    X(NUMBER, striped) X(NUMBER, fact) X(NUMBER, ready_ms) X(NUMBER, lapse_ms) \
    X(NUMBER, expire_by_ms) X(BYTES, other_costs) X(BYTES, expiries)
/* clang-format on */

WIRE_INLINE void envelope_money_wire(struct wire *wire, struct inventory_money *money)
{
    wire_chars(wire, money->currency, sizeof money->currency - 1);
    wire_i64(wire, &money->units);
    wire_i32(wire, &money->nanos);
}

SPARSE_RECORD(envelope_line_wire, inventory_message_line, ENVELOPE_LINE)
SPARSE_RECORD(envelope_shortage_wire, inventory_shortage, ENVELOPE_SHORTAGE)
SPARSE_RECORD(envelope_item_wire, inventory_order_item, ENVELOPE_ITEM)
SPARSE_RECORD(envelope_message_wire, inventory_hold_message, ENVELOPE_MESSAGE)

/* The key that a message goes to. */
static uint64_t envelope_anchor(enum inventory_command_kind kind,
                                struct inventory_hold_id hold_id, uint64_t sku_hash)
{
    return kind == INVENTORY_HOLD_PREPARE || kind == INVENTORY_HOLD_STATE ||
                   kind == INVENTORY_ORDER_STEP
               ? sku_hash
               : hold_id.anchor;
}

bool envelope_make(const struct inventory_command *command, struct buffer *out)
{
    const struct inventory_hold_message *message = &command->hold_message;
    if (!inventory_command_is_message(command->kind) ||
        message->recall.step != RECALL_NONE ||
        command->identity.anchor !=
            envelope_anchor(command->kind, message->hold_id, message->sku_hash)) {
        return false;
    }
    buffer_clear(out);
    encode_u8(out, ENVELOPE_TAG);
    encode_u8(out, (uint8_t)command->kind);
    encode_le64(out, message->hold_id.anchor);
    encode_le64(out, message->hold_id.unique);
    encode_le64(out, message->sku_hash);
    envelope_message_wire(WIRE_WRITER(out), WIRE_MUTABLE(message));
    return out->size <= ENVELOPE_BYTES_MAX;
}

bool envelope_join(struct buffer *command, struct slice next)
{
    if (!command_is_envelope(next) || command->size < ENVELOPE_HEADER_BYTES ||
        next.size < ENVELOPE_HEADER_BYTES ||
        command->size + next.size - ENVELOPE_HEADER_BYTES > ENVELOPE_BYTES_MAX ||
        memcmp(command->data, next.data, ENVELOPE_HEADER_BYTES) != 0) {
        return false;
    }
    buffer_append(command, next.data + ENVELOPE_HEADER_BYTES,
                  next.size - ENVELOPE_HEADER_BYTES);
    return true;
}

void envelope_open(struct envelope_reader *envelope, struct slice bytes)
{
    struct reader *reader = &envelope->reader;
    reader_init(reader, bytes);
    const uint8_t tag = read_u8(reader);
    envelope->kind = (enum inventory_command_kind)read_u8(reader);
    envelope->hold_id.anchor = read_le64(reader);
    envelope->hold_id.unique = read_le64(reader);
    if (tag != ENVELOPE_TAG || !inventory_command_is_message(envelope->kind) ||
        bytes.size <= ENVELOPE_HEADER_BYTES || bytes.size > ENVELOPE_BYTES_MAX) {
        reader_fail(reader);
    }
}

enum status envelope_peek(struct slice bytes, struct command_peek *out_peek)
{
    struct envelope_reader envelope;
    envelope_open(&envelope, bytes);
    const uint64_t sku_hash = read_le64(&envelope.reader);
    *out_peek = (struct command_peek){
        .kind = envelope.kind,
        .has_anchor = true,
        .anchor = envelope_anchor(envelope.kind, envelope.hold_id, sku_hash),
        .bytes = bytes};
    return envelope.reader.failed ? STATUS_CHECKSUM : STATUS_OK;
}

bool envelope_next(struct envelope_reader *envelope, struct arena *arena,
                   struct inventory_command *out_command)
{
    struct inventory_hold_message *message = &out_command->hold_message;
    struct wire *wire = WIRE_RESUME(&envelope->reader, arena);
    if (envelope->reader.failed || reader_left(&envelope->reader) == 0) {
        return false;
    }
    memset(out_command, 0, sizeof *out_command);
    message->hold_id = envelope->hold_id;
    wire_fixed(wire, &message->sku_hash);
    envelope_message_wire(wire, message);
    /* The size of an envelope keeps the other lists within their limits. */
    wire_require(wire, message->shortage_count <= INVENTORY_SHORTAGES_MAX &&
                           message->replace_count <= INVENTORY_REPLACES_MAX);
    out_command->kind = envelope->kind;
    out_command->identity.anchor =
        envelope_anchor(envelope->kind, envelope->hold_id, message->sku_hash);
    return wire_ok(wire);
}
