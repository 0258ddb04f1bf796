/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/decode/decode.h"

#include <string.h>

#include "shard/base/encode.h"

#define DECODE_INLINE static inline __attribute__((always_inline))

enum {
    /* The most that protobuf-c allocates to remember one field between its two passes. */
    DECODE_FIELD_BYTES = 64,
    /* Of a tag or a length. protobuf-c refuses long ones that are valid varints. */
    DECODE_TAG_BYTES_MAX = 4,
    DECODE_VARINT_BYTES_MAX = 10,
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

/* The unread bytes. Only inlined functions take its address, so it stays in registers. */
struct input {
    const uint8_t *next;
    const uint8_t *end;
};

static ProtobufCMessage *decode_message(struct decoder *decoder,
                                        const ProtobufCMessageDescriptor *descriptor,
                                        struct input input);

static inline void *decode_alloc(struct decoder *decoder, size_t size)
{
    decoder->allocated_bytes += size;
    return decoder->allocated_bytes <= decoder->rules->allocated_max_bytes
               ? arena_alloc(decoder->arena, size)
               : NULL;
}

DECODE_INLINE bool decode_varint(struct input *input, unsigned bytes_max, uint64_t *out)
{
    uint64_t value = 0;
    if (__builtin_expect(input->next < input->end && *input->next < 0x80, 1)) {
        *out = *input->next++;
        return true;
    }
    for (unsigned shift = 0; shift < 7 * bytes_max && input->next < input->end;
         shift += 7) {
        uint64_t byte = *input->next++;
        value |= (byte & 0x7f) << shift;
        if (byte < 0x80) {
            *out = value;
            return shift < 63 || byte <= 1;
        }
    }
    return false;
}

DECODE_INLINE bool decode_raw(struct input *input, uint64_t size, struct input *out)
{
    if (size > (uint64_t)(input->end - input->next)) {
        return false;
    }
    *out = (struct input){input->next, input->next + size};
    input->next += size;
    return true;
}

DECODE_INLINE bool decode_delimited(struct input *input, struct input *out)
{
    uint64_t size;
    return decode_varint(input, DECODE_TAG_BYTES_MAX, &size) &&
           decode_raw(input, size, out);
}

DECODE_INLINE bool decode_number(const struct decoder *decoder,
                                 const ProtobufCFieldDescriptor *field,
                                 struct input *input, void *out)
{
    const struct decode_type type = decode_types[field->type];
    struct input fixed;
    uint64_t value;
    if (type.wire != WIRE_VARINT) {
        if (!decode_raw(input, type.size, &fixed)) {
            return false;
        }
        value = type.wire == WIRE_64BIT ? load_le64(fixed.next) : load_le32(fixed.next);
    } else if (!decode_varint(input, DECODE_VARINT_BYTES_MAX, &value) ||
               (field->type == PROTOBUF_C_TYPE_ENUM && decoder->rules->known_enums_only &&
                protobuf_c_enum_descriptor_get_value(field->descriptor,
                                                     (int)(int32_t)value) == NULL)) {
        return false;
    } else if (field->type == PROTOBUF_C_TYPE_SINT32 ||
               field->type == PROTOBUF_C_TYPE_SINT64) {
        value = type.size == sizeof(uint32_t) ? (uint32_t)value : value;
        value = value >> 1 ^ (0 - (value & 1));
    } else if (field->type == PROTOBUF_C_TYPE_BOOL) {
        value = value != 0;
    }
    if (type.size == sizeof value) {
        memcpy(out, &value, sizeof value);
    } else {
        memcpy(out, &(uint32_t){(uint32_t)value}, sizeof(uint32_t));
    }
    return true;
}

static bool decode_text(struct decoder *decoder, ProtobufCType type, struct slice content,
                        void *out)
{
    uint8_t *copy = decode_alloc(decoder, content.size + 1);
    if (copy == NULL) {
        return false;
    }
    memcpy(copy, content.data, content.size);
    copy[content.size] = '\0';
    if (type == PROTOBUF_C_TYPE_BYTES) {
        *(ProtobufCBinaryData *)out =
            (ProtobufCBinaryData){content.size, content.size > 0 ? copy : NULL};
        return true;
    }
    *(char **)out = (char *)copy;
    return decoder->rules->text_valid == NULL || decoder->rules->text_valid(content);
}

/* NOLINTNEXTLINE(misc-no-recursion): at most DECODE_DEPTH_MAX deep */
DECODE_INLINE bool decode_value(struct decoder *decoder,
                                const ProtobufCFieldDescriptor *field,
                                struct input *input, void *out)
{
    struct input content;
    decoder->allocated_bytes += DECODE_FIELD_BYTES;
    if (decode_types[field->type].wire != WIRE_LENGTH) {
        return decode_number(decoder, field, input, out);
    }
    if (!decode_delimited(input, &content)) {
        return false;
    }
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        ProtobufCMessage *message = decode_message(decoder, field->descriptor, content);
        *(ProtobufCMessage **)out = message;
        return message != NULL;
    }
    return decode_text(decoder, field->type,
                       slice_of(content.next, (size_t)(content.end - content.next)), out);
}

/* How many values of a delimited field follow each other, the input being at the first. */
static size_t decode_count_run(struct input input, uint64_t tag)
{
    struct input skipped;
    uint64_t next;
    size_t count = 1;
    while (decode_delimited(&input, &skipped) &&
           decode_varint(&input, DECODE_TAG_BYTES_MAX, &next) && next == tag) {
        count++;
    }
    return count;
}

static size_t decode_count_packed(struct input packed, struct decode_type type)
{
    size_t count = 0;
    if (type.wire != WIRE_VARINT) {
        return (size_t)(packed.end - packed.next) / type.size;
    }
    for (; packed.next < packed.end; packed.next++) {
        count += *packed.next < 0x80;
    }
    return count;
}

/* Returns the byte after the field's last value, or NULL. */
static __attribute__((noinline)) const uint8_t *
/* NOLINTNEXTLINE(misc-no-recursion) */
decode_repeated(struct decoder *decoder, const ProtobufCFieldDescriptor *field,
                struct input input, char *message)
{
    const struct decode_type type = decode_types[field->type];
    const bool packed = type.wire != WIRE_LENGTH;
    struct input values = input;
    if (packed && !decode_delimited(&input, &values)) {
        return NULL;
    }
    size_t count = packed
                       ? decode_count_packed(values, type)
                       : decode_count_run(values, (uint64_t)field->id << 3 | WIRE_LENGTH);
    char *items = count > 0 ? decode_alloc(decoder, count * type.size) : NULL;
    if (items == NULL) {
        return NULL;
    }
    memcpy(message + field->quantifier_offset, &count, sizeof count);
    memcpy(message + field->offset, &items, sizeof items);
    for (size_t i = 0; i < count; i++) {
        uint64_t tag;
        if ((!packed && i > 0 && !decode_varint(&values, DECODE_TAG_BYTES_MAX, &tag)) ||
            !decode_value(decoder, field, &values, items + i * type.size)) {
            return NULL;
        }
    }
    return !packed || values.next == values.end ? values.next : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
DECODE_INLINE bool decode_field(struct decoder *decoder,
                                const ProtobufCFieldDescriptor *field, uint64_t wire,
                                struct input *input, char *message)
{
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        input->next =
            wire == WIRE_LENGTH ? decode_repeated(decoder, field, *input, message) : NULL;
        return input->next != NULL;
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
    return decode_value(decoder, field, input, message + field->offset);
}

/* Fields come in the order of their numbers, which is also the descriptor's. Most messages
 * number them from 1 without gaps. */
DECODE_INLINE unsigned decode_find(const ProtobufCMessageDescriptor *descriptor,
                                   unsigned first, uint64_t number)
{
    if (number > first && number <= descriptor->n_fields &&
        descriptor->fields[number - 1].id == number) {
        return (unsigned)number - 1;
    }
    while (first < descriptor->n_fields && descriptor->fields[first].id != number) {
        first++;
    }
    return first;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static ProtobufCMessage *decode_message(struct decoder *decoder,
                                        const ProtobufCMessageDescriptor *descriptor,
                                        struct input input)
{
    ProtobufCMessage *message = decode_alloc(decoder, descriptor->sizeof_message);
    if (message == NULL || ++decoder->depth > DECODE_DEPTH_MAX) {
        return NULL;
    }
    descriptor->message_init(message);
    for (unsigned index = 0; input.next != input.end; index++) {
        uint64_t tag;
        if (!decode_varint(&input, DECODE_TAG_BYTES_MAX, &tag)) {
            return NULL;
        }
        index = decode_find(descriptor, index, tag >> 3);
        if (index == descriptor->n_fields ||
            !decode_field(decoder, &descriptor->fields[index], tag & 7, &input,
                          (char *)message)) {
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
    struct input input = {bytes.data,
                          bytes.size > 0 ? bytes.data + bytes.size : bytes.data};
    ProtobufCMessage *message = decode_message(&decoder, descriptor, input);
    if (message == NULL || decoder.allocated_bytes > rules->allocated_max_bytes) {
        arena->used_bytes = used_bytes;
        return NULL;
    }
    return message;
}
