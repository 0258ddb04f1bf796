/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes from the last byte to the first, so that a submessage's length is known when its prefix is
 * due. Each function takes the first byte written so far and returns the new one.
 */
#include "proto/pack/pack.h"

#include <stdbool.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/encode.h"

#define PACK_INLINE static inline __attribute__((always_inline))

enum {
    WIRE_VARINT = 0,
    WIRE_64BIT = 1,
    WIRE_LENGTH = 2,
    WIRE_32BIT = 5,
    /* The types that take four bytes in a struct. */
    PACK_NARROW_TYPES = 1 << PROTOBUF_C_TYPE_INT32 | 1 << PROTOBUF_C_TYPE_SINT32 |
                        1 << PROTOBUF_C_TYPE_SFIXED32 | 1 << PROTOBUF_C_TYPE_UINT32 |
                        1 << PROTOBUF_C_TYPE_FIXED32 | 1 << PROTOBUF_C_TYPE_FLOAT |
                        1 << PROTOBUF_C_TYPE_BOOL | 1 << PROTOBUF_C_TYPE_ENUM,
};

_Static_assert(sizeof(protobuf_c_boolean) == 4 && sizeof(void *) == 8 &&
                   offsetof(ProtobufCBinaryData, len) == 0,
               "pack_word reads the start of any member");

/* When the buffer is full, its content is dropped and only counted. */
struct packer {
    uint8_t *start;
    uint8_t *end;
    size_t dropped_bytes;
};

static uint8_t *pack_message(struct packer *packer, uint8_t *at,
                             const ProtobufCMessage *message);

PACK_INLINE size_t pack_written(const struct packer *packer, const uint8_t *at)
{
    return packer->dropped_bytes + (size_t)(packer->end - at);
}

/* `size` is at most that of a number. */
PACK_INLINE uint8_t *pack_room(struct packer *packer, uint8_t *at, size_t size)
{
    if (__builtin_expect((size_t)(at - packer->start) < size, 0)) {
        packer->dropped_bytes = pack_written(packer, at);
        at = packer->end;
    }
    return at - size;
}

static uint8_t *pack_varint_long(struct packer *packer, uint8_t *at, uint64_t value)
{
    unsigned bits = 64 - (unsigned)__builtin_clzll(value);
    unsigned size = (bits + 6) / 7;
    if (size <= 8 && at - packer->start >= 8) {
        /* Without a branch on the length: spreads the groups of 7 bits over a word's bytes. */
        value = (value & 0xfffffffu) | (value >> 28) << 32;
        value = (value & 0x00003fff00003fffu) | (value & 0x0fffc0000fffc000u) << 2;
        value = (value & 0x007f007f007f007fu) | (value & 0x3f803f803f803f80u) << 1;
        store_le64(at - 8, value << (64 - 8 * size) | 0x0080808080808080u);
        return at - size;
    }
    uint8_t *next = at = pack_room(packer, at, size);
    for (; value >= 0x80; value >>= 7) {
        *next++ = (uint8_t)(value | 0x80);
    }
    *next = (uint8_t)value;
    return at;
}

PACK_INLINE uint8_t *pack_varint(struct packer *packer, uint8_t *at, uint64_t value)
{
    if (value >= 0x80) {
        return pack_varint_long(packer, at, value);
    }
    at = pack_room(packer, at, 1);
    *at = (uint8_t)value;
    return at;
}

PACK_INLINE uint8_t *pack_raw(struct packer *packer, uint8_t *at, const void *data,
                              size_t size)
{
    if ((size_t)(at - packer->start) < size) {
        packer->dropped_bytes += size;
        return at;
    }
    return size > 0 ? memcpy(at - size, data, size) : at;
}

PACK_INLINE bool pack_is_narrow(ProtobufCType type)
{
    return PACK_NARROW_TYPES >> type & 1;
}

/* A number's bits, a pointer, or the length of bytes. */
PACK_INLINE uint64_t pack_word(ProtobufCType type, const char *member)
{
    uint32_t narrow;
    uint64_t wide;
    if (pack_is_narrow(type)) {
        memcpy(&narrow, member, sizeof narrow);
        return narrow;
    }
    memcpy(&wide, member, sizeof wide);
    return wide;
}

PACK_INLINE const void *pack_pointer(const char *member)
{
    const void *pointer;
    memcpy(&pointer, member, sizeof pointer);
    return pointer;
}

/* One value without its tag. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the message */
PACK_INLINE uint8_t *pack_value(struct packer *packer, uint8_t *at, ProtobufCType type,
                                const char *member, unsigned *out_wire)
{
    uint64_t word = pack_word(type, member);
    *out_wire = WIRE_VARINT;
    switch (type) {
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_UINT32:
        break;
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_ENUM:
        word = (uint64_t)(int64_t)(int32_t)word;
        break;
    case PROTOBUF_C_TYPE_SINT32:
        word = (uint32_t)(word << 1 ^ (0 - (word >> 31)));
        break;
    case PROTOBUF_C_TYPE_SINT64:
        word = word << 1 ^ (0 - (word >> 63));
        break;
    case PROTOBUF_C_TYPE_BOOL:
        word = word != 0;
        break;
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_FLOAT:
        *out_wire = WIRE_32BIT;
        at = pack_room(packer, at, sizeof(uint32_t));
        store_le32(at, (uint32_t)word);
        return at;
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        *out_wire = WIRE_64BIT;
        at = pack_room(packer, at, sizeof(uint64_t));
        store_le64(at, word);
        return at;
    case PROTOBUF_C_TYPE_STRING:
        *out_wire = WIRE_LENGTH;
        word = word != 0 ? strlen(pack_pointer(member)) : 0;
        at = pack_raw(packer, at, pack_pointer(member), word);
        break;
    case PROTOBUF_C_TYPE_BYTES:
        *out_wire = WIRE_LENGTH;
        at = pack_raw(packer, at,
                      pack_pointer(member + offsetof(ProtobufCBinaryData, data)), word);
        break;
    case PROTOBUF_C_TYPE_MESSAGE:
        *out_wire = WIRE_LENGTH;
        if (word != 0) {
            size_t after = pack_written(packer, at);
            at = pack_message(packer, at, pack_pointer(member));
            word = pack_written(packer, at) - after;
        }
        break;
    }
    return pack_varint(packer, at, word);
}

PACK_INLINE uint8_t *pack_tag(struct packer *packer, uint8_t *at, uint32_t number,
                              unsigned wire)
{
    return pack_varint(packer, at, (uint64_t)number << 3 | wire);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static uint8_t *pack_repeated(struct packer *packer, uint8_t *at,
                              const ProtobufCFieldDescriptor *field, const char *items,
                              size_t count)
{
    const bool packed = field->flags & PROTOBUF_C_FIELD_FLAG_PACKED;
    const size_t after = pack_written(packer, at);
    const size_t stride = pack_is_narrow(field->type) ? sizeof(uint32_t)
                          : field->type == PROTOBUF_C_TYPE_BYTES
                              ? sizeof(ProtobufCBinaryData)
                              : sizeof(uint64_t);
    while (count-- > 0) {
        unsigned wire;
        at = pack_value(packer, at, field->type, items + count * stride, &wire);
        at = packed ? at : pack_tag(packer, at, field->id, wire);
    }
    if (packed) {
        at = pack_varint(packer, at, pack_written(packer, at) - after);
        at = pack_tag(packer, at, field->id, WIRE_LENGTH);
    }
    return at;
}

/* Whether a proto3 field without presence is left out. Like protobuf-c, it leaves out -0.0. */
PACK_INLINE bool pack_is_default(ProtobufCType type, const char *member)
{
    uint64_t word = pack_word(type, member);
    return word == 0 ||
           (type == PROTOBUF_C_TYPE_STRING &&
            *(const char *)pack_pointer(member) == '\0') ||
           (type == PROTOBUF_C_TYPE_DOUBLE && word << 1 == 0) ||
           (type == PROTOBUF_C_TYPE_FLOAT && (uint32_t)(word << 1) == 0);
}

/* Whether a member of a oneof, or a proto2 field, is written. */
static inline bool pack_is_present(const ProtobufCFieldDescriptor *field,
                                   const char *base)
{
    uint32_t quantifier;
    memcpy(&quantifier, base + field->quantifier_offset, sizeof quantifier);
    if (field->label == PROTOBUF_C_LABEL_REQUIRED) {
        return true;
    }
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && quantifier != field->id) {
        return false;
    }
    if (field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_MESSAGE) {
        const void *pointer = pack_pointer(base + field->offset);
        return pointer != NULL && pointer != field->default_value;
    }
    return quantifier != 0;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static uint8_t *pack_message(struct packer *packer, uint8_t *at,
                             const ProtobufCMessage *message)
{
    const ProtobufCFieldDescriptor *fields = message->descriptor->fields;
    const char *base = (const char *)message;
    for (unsigned i = message->n_unknown_fields; i-- > 0;) {
        const ProtobufCMessageUnknownField *unknown = &message->unknown_fields[i];
        at = pack_raw(packer, at, unknown->data, unknown->len);
        at = pack_tag(packer, at, unknown->tag, unknown->wire_type);
    }
    for (unsigned i = message->descriptor->n_fields; i-- > 0;) {
        const ProtobufCFieldDescriptor *field = &fields[i];
        const char *member = base + field->offset;
        unsigned wire;
        if (field->quantifier_offset == 0 && field->label == PROTOBUF_C_LABEL_NONE) {
            if (pack_is_default(field->type, member)) {
                continue;
            }
        } else if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            size_t count;
            memcpy(&count, base + field->quantifier_offset, sizeof count);
            if (count > 0) {
                at = pack_repeated(packer, at, field, pack_pointer(member), count);
            }
            continue;
        } else if (!pack_is_present(field, base)) {
            continue;
        }
        at = pack_value(packer, at, field->type, member, &wire);
        at = pack_tag(packer, at, field->id, wire);
    }
    return at;
}

/* Returns the message's size. If that fits, the buffer ends with the message. */
static size_t pack_into(uint8_t *buffer, size_t capacity, const ProtobufCMessage *message)
{
    struct packer packer = {.start = buffer, .end = buffer + capacity};
    ASSERT(message->descriptor->magic == PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC);
    return pack_written(&packer, pack_message(&packer, packer.end, message));
}

size_t pack_begin(struct packing *packing, const ProtobufCMessage *message)
{
    packing->message = message;
    packing->size = pack_into(packing->scratch, sizeof packing->scratch, message);
    return packing->size;
}

void pack_finish(const struct packing *packing, uint8_t *out)
{
    if (packing->size > sizeof packing->scratch) {
        size_t size = pack_into(out, packing->size, packing->message);
        ASSERT(size == packing->size);
    } else if (packing->size > 0) {
        memcpy(out, packing->scratch + sizeof packing->scratch - packing->size,
               packing->size);
    }
}

size_t pack_size(const ProtobufCMessage *message)
{
    uint8_t scratch[64];
    return pack_into(scratch, sizeof scratch, message);
}
