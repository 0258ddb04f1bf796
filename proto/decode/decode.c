/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/decode/decode.h"

#include <string.h>

#include "shard/base/encode.h"

enum {
    /* The most that protobuf-c allocates to remember one field between its two passes. */
    DECODE_FIELD_BYTES = 64,
    DECODE_TAG_BYTES_MAX = 4,
};

static const struct decode_type {
    uint8_t wire;
    uint8_t size; /* in a message's struct */
} decode_types[] = {
    [PROTOBUF_C_TYPE_INT32] = {WIRE_VARINT, 4},
    [PROTOBUF_C_TYPE_SINT32] = {WIRE_VARINT, 4},
    [PROTOBUF_C_TYPE_SFIXED32] = {WIRE_32BIT, 4},
    [PROTOBUF_C_TYPE_INT64] = {WIRE_VARINT, 8},
    [PROTOBUF_C_TYPE_SINT64] = {WIRE_VARINT, 8},
    [PROTOBUF_C_TYPE_SFIXED64] = {WIRE_64BIT, 8},
    [PROTOBUF_C_TYPE_UINT32] = {WIRE_VARINT, 4},
    [PROTOBUF_C_TYPE_FIXED32] = {WIRE_32BIT, 4},
    [PROTOBUF_C_TYPE_UINT64] = {WIRE_VARINT, 8},
    [PROTOBUF_C_TYPE_FIXED64] = {WIRE_64BIT, 8},
    [PROTOBUF_C_TYPE_FLOAT] = {WIRE_32BIT, 4},
    [PROTOBUF_C_TYPE_DOUBLE] = {WIRE_64BIT, 8},
    [PROTOBUF_C_TYPE_BOOL] = {WIRE_VARINT, sizeof(protobuf_c_boolean)},
    [PROTOBUF_C_TYPE_ENUM] = {WIRE_VARINT, 4},
    [PROTOBUF_C_TYPE_STRING] = {WIRE_LENGTH, sizeof(char *)},
    [PROTOBUF_C_TYPE_BYTES] = {WIRE_LENGTH, sizeof(ProtobufCBinaryData)},
    [PROTOBUF_C_TYPE_MESSAGE] = {WIRE_LENGTH, sizeof(ProtobufCMessage *)},
};

struct decoder {
    const struct decode_rules *rules;
    struct arena *arena;
    size_t allocated_bytes; /* as protobuf-c would have, at most */
    unsigned depth;
};

static ProtobufCMessage *decode_message(struct decoder *decoder,
                                        const ProtobufCMessageDescriptor *descriptor,
                                        struct slice bytes);

static inline void *decode_alloc(struct decoder *decoder, size_t size)
{
    decoder->allocated_bytes += size;
    return decoder->allocated_bytes <= decoder->rules->allocated_max_bytes
               ? arena_alloc(decoder->arena, size)
               : NULL;
}

/* A tag or a length. protobuf-c refuses long ones that are valid varints. */
static inline uint64_t decode_short_varint(struct reader *reader)
{
    const uint8_t *start = reader->next;
    uint64_t value = read_varint(reader);
    if (reader->next - start > DECODE_TAG_BYTES_MAX) {
        reader_fail(reader);
    }
    return value;
}

static inline struct slice decode_delimited(struct reader *reader)
{
    return read_raw(reader, (size_t)decode_short_varint(reader));
}

static bool decode_number(const struct decoder *decoder,
                          const ProtobufCFieldDescriptor *field, struct reader *reader,
                          void *out)
{
    const struct decode_type type = decode_types[field->type];
    uint64_t value = type.wire == WIRE_VARINT  ? read_varint(reader)
                     : type.wire == WIRE_64BIT ? read_le64(reader)
                                               : read_le32(reader);
    if (field->type == PROTOBUF_C_TYPE_SINT32 || field->type == PROTOBUF_C_TYPE_SINT64) {
        value = type.size == sizeof(uint32_t) ? (uint32_t)value : value;
        value = value >> 1 ^ (0 - (value & 1));
    } else if (field->type == PROTOBUF_C_TYPE_BOOL) {
        value = value != 0;
    } else if (field->type == PROTOBUF_C_TYPE_ENUM && decoder->rules->known_enums_only &&
               protobuf_c_enum_descriptor_get_value(field->descriptor,
                                                    (int)(int32_t)value) == NULL) {
        return false;
    }
    if (type.size == sizeof value) {
        memcpy(out, &value, sizeof value);
    } else {
        memcpy(out, &(uint32_t){(uint32_t)value}, sizeof(uint32_t));
    }
    return !reader->failed;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most DECODE_DEPTH_MAX deep */
static inline bool decode_value(struct decoder *decoder,
                                const ProtobufCFieldDescriptor *field,
                                struct reader *reader, void *out)
{
    decoder->allocated_bytes += DECODE_FIELD_BYTES;
    if (decode_types[field->type].wire != WIRE_LENGTH) {
        return decode_number(decoder, field, reader, out);
    }
    struct slice content = decode_delimited(reader);
    if (reader->failed) {
        return false;
    }
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        ProtobufCMessage *message = decode_message(decoder, field->descriptor, content);
        *(ProtobufCMessage **)out = message;
        return message != NULL;
    }
    uint8_t *copy = decode_alloc(decoder, content.size + 1);
    if (copy == NULL) {
        return false;
    }
    memcpy(copy, content.data, content.size);
    copy[content.size] = '\0';
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        *(ProtobufCBinaryData *)out =
            (ProtobufCBinaryData){content.size, content.size > 0 ? copy : NULL};
        return true;
    }
    *(char **)out = (char *)copy;
    return decoder->rules->text_valid == NULL || decoder->rules->text_valid(content);
}

/* How many values of a delimited field follow each other, the reader being at the first. */
static size_t decode_count_run(struct reader reader, uint64_t tag)
{
    size_t count = 0;
    do {
        (void)decode_delimited(&reader);
        count++;
    } while (reader_left(&reader) > 0 && read_varint(&reader) == tag);
    return count;
}

static size_t decode_count_packed(struct slice packed, struct decode_type type)
{
    size_t count = 0;
    if (type.wire != WIRE_VARINT) {
        return packed.size / type.size;
    }
    for (size_t i = 0; i < packed.size; i++) {
        count += packed.data[i] < 0x80;
    }
    return count;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static bool decode_repeated(struct decoder *decoder,
                            const ProtobufCFieldDescriptor *field, struct reader *reader,
                            char *message)
{
    const struct decode_type type = decode_types[field->type];
    const bool packed = type.wire != WIRE_LENGTH;
    struct reader numbers = {0};
    size_t count;
    if (packed) {
        struct slice content = decode_delimited(reader);
        reader_init(&numbers, content);
        count = decode_count_packed(content, type);
    } else {
        count = decode_count_run(*reader, (uint64_t)field->id << 3 | WIRE_LENGTH);
    }
    char *items = count > 0 ? decode_alloc(decoder, count * type.size) : NULL;
    if (items == NULL) {
        return false;
    }
    memcpy(message + field->quantifier_offset, &count, sizeof count);
    memcpy(message + field->offset, &items, sizeof items);
    for (size_t i = 0; i < count; i++) {
        if (!packed && i > 0) {
            (void)decode_short_varint(reader);
        }
        if (!decode_value(decoder, field, packed ? &numbers : reader,
                          items + i * type.size)) {
            return false;
        }
    }
    return reader_left(&numbers) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static inline bool decode_field(struct decoder *decoder,
                                const ProtobufCFieldDescriptor *field, uint64_t wire,
                                struct reader *reader, char *message)
{
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return wire == WIRE_LENGTH && decode_repeated(decoder, field, reader, message);
    }
    if (field->label != PROTOBUF_C_LABEL_NONE || wire != decode_types[field->type].wire) {
        return false;
    }
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
        uint32_t chosen;
        memcpy(&chosen, message + field->quantifier_offset, sizeof chosen);
        if (chosen != 0) {
            return false;
        }
        memcpy(message + field->quantifier_offset, &field->id, sizeof field->id);
    }
    return decode_value(decoder, field, reader, message + field->offset);
}

/* Fields come in the order of their numbers, which is also the descriptor's. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static ProtobufCMessage *decode_message(struct decoder *decoder,
                                        const ProtobufCMessageDescriptor *descriptor,
                                        struct slice bytes)
{
    const ProtobufCFieldDescriptor *field = descriptor->fields;
    unsigned left = descriptor->n_fields;
    struct reader reader;
    ProtobufCMessage *message = decode_alloc(decoder, descriptor->sizeof_message);
    if (message == NULL || ++decoder->depth > DECODE_DEPTH_MAX) {
        return NULL;
    }
    descriptor->message_init(message);
    reader_init(&reader, bytes);
    for (; reader_left(&reader) > 0; field++, left--) {
        uint64_t tag = decode_short_varint(&reader);
        for (; left > 0 && field->id < tag >> 3; left--) {
            field++;
        }
        if (left == 0 || field->id != tag >> 3 ||
            !decode_field(decoder, field, tag & 7, &reader, (char *)message)) {
            return NULL;
        }
    }
    decoder->depth--;
    return message;
}

ProtobufCMessage *decode_usual(const ProtobufCMessageDescriptor *descriptor,
                               struct slice bytes, const struct decode_rules *rules,
                               struct arena *arena)
{
    struct decoder decoder = {.rules = rules, .arena = arena};
    size_t used_bytes = arena->used_bytes;
    ProtobufCMessage *message = decode_message(&decoder, descriptor, bytes);
    if (message == NULL || decoder.allocated_bytes > rules->allocated_max_bytes) {
        arena->used_bytes = used_bytes;
        return NULL;
    }
    return message;
}
