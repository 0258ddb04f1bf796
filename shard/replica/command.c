/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/command.h"

#include "proto/pack/pack.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/replica/codec.h"
#include "shard/replica/envelope.h"

enum {
    WIRE_VARINT = 0,
    WIRE_FIXED64 = 1,
    WIRE_BYTES = 2,
    WIRE_FIXED32 = 5,
    FIELD_ANCHOR = 1, /* of SkuCommand and CustomerCommand */
    FIELD_IDENTITY = 2,
    FIELD_IDENTITY_KIND = 1, /* of CommandIdentity */
    FIELD_IDENTITY_ID = 2,
    FIELD_IDENTITY_SCOPE = 10,
    FIELD_IDENTITY_UPDATE_ID = 11,
    FIELD_HASH_HIGH = 1, /* of Hash128 */
    FIELD_HASH_LOW = 2,
    FIELD_EVENTS = 1, /* of EventRecord */
    FIELD_ITEMS = 9,  /* of SourceUpdate */
};

enum status command_pack(const ProtobufCMessage *message, struct arena *arena,
                         struct slice *out_bytes)
{
    struct packing packing;
    size_t size = pack_begin(&packing, message);
    uint8_t *bytes = arena_alloc(arena, size + 1);
    if (bytes == NULL) {
        return STATUS_TOO_LARGE;
    }
    bytes[0] = COMMAND_VERSION;
    pack_finish(&packing, bytes + 1);
    *out_bytes = slice_of(bytes, size + 1);
    return STATUS_OK;
}

enum status command_unpack(const ProtobufCMessageDescriptor *descriptor,
                           struct slice bytes, struct arena *arena,
                           ProtobufCMessage **out_message)
{
    if (bytes.size == 0) {
        return STATUS_CHECKSUM;
    }
    if (bytes.data[0] != COMMAND_VERSION) {
        return STATUS_VERSION;
    }
    return message_unpack(descriptor, slice_of(bytes.data + 1, bytes.size - 1), arena,
                          out_message);
}

struct wire_field {
    uint64_t number;
    uint64_t fixed;     /* WIRE_FIXED64 */
    uint64_t varint;    /* WIRE_VARINT */
    struct slice bytes; /* WIRE_BYTES */
};

/* One field of a message, whatever it is; false at the end or when it does not parse. */
static bool wire_next(struct reader *reader, struct wire_field *out_field)
{
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    uint64_t tag = read_varint(reader);
    *out_field = (struct wire_field){.number = tag >> 3};
    switch (tag & 7) {
    case WIRE_VARINT:
        out_field->varint = read_varint(reader);
        break;
    case WIRE_FIXED64:
        out_field->fixed = read_le64(reader);
        break;
    case WIRE_BYTES:
        out_field->bytes = read_bytes(reader);
        break;
    case WIRE_FIXED32:
        (void)read_le32(reader);
        break;
    default:
        reader_fail(reader);
        break;
    }
    return !reader->failed;
}

static struct hash128 peek_hash(struct slice bytes)
{
    struct hash128 hash = {0};
    struct reader reader;
    struct wire_field field;
    reader_init(&reader, bytes);
    while (wire_next(&reader, &field)) {
        if (field.number == FIELD_HASH_HIGH) {
            hash.high = field.fixed;
        } else if (field.number == FIELD_HASH_LOW) {
            hash.low = field.fixed;
        }
    }
    return hash;
}

_Static_assert((int)INVENTORY_IDENTITY_IMPORT == (int)CUSTOMER_IDENTITY_IMPORT,
               "one peek serves both");

/* Kind and id are an identity's first fields. */
static void peek_identity(struct slice identity, struct command_peek *peek)
{
    struct reader reader;
    struct wire_field field;
    reader_init(&reader, identity);
    const bool has_kind =
        wire_next(&reader, &field) && field.number == FIELD_IDENTITY_KIND;
    peek->is_import = has_kind && field.varint == INVENTORY_IDENTITY_IMPORT;
    peek->has_request = has_kind && field.varint == INVENTORY_IDENTITY_REQUEST;
    if (peek->has_request && wire_next(&reader, &field) &&
        field.number == FIELD_IDENTITY_ID) {
        peek->request_id = peek_hash(field.bytes);
    }
}

enum status command_peek(struct slice bytes, struct command_peek *out_peek)
{
    if (command_is_envelope(bytes)) {
        return envelope_peek(bytes, out_peek);
    }
    struct command_peek peek = {.bytes = bytes};
    struct reader reader;
    reader_init(&reader, bytes);
    uint8_t version = read_u8(&reader);
    if (!reader.failed && version != COMMAND_VERSION) {
        return STATUS_VERSION;
    }
    struct wire_field field;
    while (wire_next(&reader, &field)) {
        if (field.number == FIELD_ANCHOR) {
            peek.has_anchor = true;
            peek.anchor = field.fixed;
        } else if (field.number == FIELD_IDENTITY) {
            peek_identity(field.bytes, &peek);
            peek.identity = field.bytes;
        }
        if (field.number > COMMAND_KIND_FIELD_BASE && field.number <= UINT32_MAX) {
            peek.kind = (uint32_t)(field.number - COMMAND_KIND_FIELD_BASE);
            peek.payload = field.bytes;
            *out_peek = peek;
            return STATUS_OK;
        }
    }
    return STATUS_CHECKSUM;
}

static uint64_t peek_fixed(struct slice message, uint64_t number)
{
    struct reader reader;
    struct wire_field field;
    reader_init(&reader, message);
    while (wire_next(&reader, &field)) {
        if (field.number == number) {
            return field.fixed;
        }
    }
    return 0;
}

uint64_t command_peek_scope(const struct command_peek *peek)
{
    return peek_fixed(peek->identity, FIELD_IDENTITY_SCOPE);
}

bool command_peek_has_update_id(const struct command_peek *peek)
{
    return peek_fixed(peek->identity, FIELD_IDENTITY_UPDATE_ID) != 0;
}

static uint32_t peek_count(struct slice payload, uint64_t number)
{
    uint32_t count = 0;
    struct reader reader;
    reader_init(&reader, payload);
    struct wire_field field;
    while (wire_next(&reader, &field)) {
        count += field.number == number;
    }
    return count;
}

uint32_t command_peek_events(struct slice payload)
{
    return peek_count(payload, FIELD_EVENTS);
}

uint32_t command_peek_window_records(struct slice bytes)
{
    struct command_peek peek;
    return command_peek(bytes, &peek) == STATUS_OK && peek.kind == INVENTORY_SOURCE_UPDATE
               ? peek_count(peek.payload, FIELD_ITEMS)
               : 1;
}
