/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Declares once how a struct corresponds to a protobuf-c message, and expands that at compile time
 * into an encoder and a decoder:
 *
 *     MAPPING(line, struct hold_line, Pkg__Line, pkg__line,
 *         (BYTES, sku_id)
 *         (NUMBER, quantity, units))
 *
 *     enum status line_encode(const struct hold_line *in, Pkg__Line *out, struct arena *arena);
 *     enum status line_decode(const Pkg__Line *in, struct hold_line *out, struct arena *arena);
 *
 * The encoder initializes the message. The decoder needs a zeroed struct, and reads NULL as the
 * message with every field at its default. Both borrow texts and arrays of numbers, put everything
 * else into the arena, and return TOO_LARGE past its limit.
 *
 * A row names the message's field, then the struct's member; (KIND, field) will do if both have the
 * same name. Rows run in order. A row of kind K is the pair of macros MAPPING_ENCODE_K and
 * MAPPING_DECODE_K, so a module can add kinds of its own.
 */
#ifndef SOUK_PROTO_MAPPING_MAPPING_H
#define SOUK_PROTO_MAPPING_MAPPING_H

#include <protobuf-c/protobuf-c.h>
#include <string.h>

#include "shard/base/arena.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

/* protobuf-c's members are not const, but packing never writes through them. */
static inline void *mapping_borrow(const void *data)
{
    return (void *)(uintptr_t)data;
}

static inline ProtobufCBinaryData mapping_bytes(struct slice slice)
{
    return (ProtobufCBinaryData){.len = slice.size, .data = mapping_borrow(slice.data)};
}

static inline struct slice mapping_slice(ProtobufCBinaryData bytes)
{
    return slice_of(bytes.data, bytes.len);
}

/* NULL only past the arena's limit, also for no items. */
static inline void *mapping_array(struct arena *arena, size_t count, size_t item_size)
{
    return arena_alloc(arena, count > 0 ? count * item_size : 1);
}

/* clang-format off */
#define MAPPING(name, Struct, Message, message, rows) \
    MAPPING_ENCODER(name, Struct, Message, message, rows) \
    MAPPING_DECODER(name, Struct, Message, message, rows)

#define MAPPING_ENCODER(name, Struct, Message, message, rows) \
    __attribute__((unused)) static inline enum status \
    name##_encode(const Struct *in, Message *out, struct arena *arena) \
    { \
        (void)in, (void)arena; \
        message##__init(out); \
        MAPPING_CLOSE(MAPPING_ENCODE_ODD rows) \
        return STATUS_OK; \
    }

#define MAPPING_DECODER(name, Struct, Message, message, rows) \
    typedef Struct name##_struct; \
    __attribute__((unused)) static inline enum status \
    name##_decode(const Message *in, Struct *out, struct arena *arena) \
    { \
        Message absent; \
        (void)out, (void)arena; \
        if (in == NULL) { \
            message##__init(&absent); \
            in = &absent; \
        } \
        MAPPING_CLOSE(MAPPING_DECODE_ODD rows) \
        return STATUS_OK; \
    }

/* A macro cannot call itself, so two take turns along the rows. The name that is left over after the
 * last row gets a suffix with which it expands to nothing. */
#define MAPPING_ENCODE_ODD(kind, ...) MAPPING_ENCODE_##kind(__VA_ARGS__) MAPPING_ENCODE_EVEN
#define MAPPING_ENCODE_EVEN(kind, ...) MAPPING_ENCODE_##kind(__VA_ARGS__) MAPPING_ENCODE_ODD
#define MAPPING_DECODE_ODD(kind, ...) MAPPING_DECODE_##kind(__VA_ARGS__) MAPPING_DECODE_EVEN
#define MAPPING_DECODE_EVEN(kind, ...) MAPPING_DECODE_##kind(__VA_ARGS__) MAPPING_DECODE_ODD
#define MAPPING_CLOSE(...) MAPPING_PASTE_END(__VA_ARGS__)
#define MAPPING_PASTE_END(...) __VA_ARGS__##_END
#define MAPPING_ENCODE_ODD_END
#define MAPPING_ENCODE_EVEN_END
#define MAPPING_DECODE_ODD_END
#define MAPPING_DECODE_EVEN_END

/* Of the arguments (field) or (field, member). */
#define MAPPING_FIELD(...) MAPPING_FIRST(__VA_ARGS__, unused)
#define MAPPING_MEMBER(...) MAPPING_SECOND(__VA_ARGS__, __VA_ARGS__, unused)
#define MAPPING_FIRST(first, ...) first
#define MAPPING_SECOND(first, second, ...) second

#define MAPPING_REQUIRE(condition, status) if (!(condition)) { return status; }
#define MAPPING_CAST(to, from) to = (__typeof__(to))(from);
#define MAPPING_ALLOCATE(pointer, count) \
    pointer = mapping_array(arena, count, sizeof *(pointer)); \
    MAPPING_REQUIRE((pointer) != NULL, STATUS_TOO_LARGE)
#define MAPPING_COUNT(field, count, most) \
    MAPPING_REQUIRE(in->n_##field <= (most), STATUS_TOO_LARGE) \
    MAPPING_CAST(out->count, in->n_##field)

/* (NUMBER, field, member): a number or a flag. The compiler rejects a conversion that may lose bits. */
#define MAPPING_ENCODE_NUMBER(...) out->MAPPING_FIELD(__VA_ARGS__) = in->MAPPING_MEMBER(__VA_ARGS__);
#define MAPPING_DECODE_NUMBER(...) out->MAPPING_MEMBER(__VA_ARGS__) = in->MAPPING_FIELD(__VA_ARGS__);

/* (ENUM, field, member): the same with a cast, and no check of the range. */
#define MAPPING_ENCODE_ENUM(...) \
    MAPPING_CAST(out->MAPPING_FIELD(__VA_ARGS__), in->MAPPING_MEMBER(__VA_ARGS__))
#define MAPPING_DECODE_ENUM(...) \
    MAPPING_CAST(out->MAPPING_MEMBER(__VA_ARGS__), in->MAPPING_FIELD(__VA_ARGS__))

/* (BYTES, field, member): a struct slice. */
#define MAPPING_ENCODE_BYTES(...) \
    out->MAPPING_FIELD(__VA_ARGS__) = mapping_bytes(in->MAPPING_MEMBER(__VA_ARGS__));
#define MAPPING_DECODE_BYTES(...) \
    out->MAPPING_MEMBER(__VA_ARGS__) = mapping_slice(in->MAPPING_FIELD(__VA_ARGS__));

/* (CHARS, field, member): bytes as a string in an array of char; CHECKSUM if they do not fit. */
#define MAPPING_ENCODE_CHARS(field, member) \
    out->field = mapping_bytes(slice_of(in->member, strnlen(in->member, sizeof in->member)));
#define MAPPING_DECODE_CHARS(field, member) \
    MAPPING_REQUIRE(in->field.len < sizeof out->member, STATUS_CHECKSUM) \
    if (in->field.len > 0) { memcpy(out->member, in->field.data, in->field.len); }

/* (MESSAGE, field, member, mapping): a struct, which is sent even if it is all zero. */
#define MAPPING_ENCODE_MESSAGE(field, member, mapping) \
    MAPPING_ALLOCATE(out->field, 1) \
    TRY(mapping##_encode(&in->member, out->field, arena));
#define MAPPING_DECODE_MESSAGE(field, member, mapping) \
    TRY(mapping##_decode(in->field, &out->member, arena));

/* (OPTIONAL, field, member, mapping, condition): sent only if the condition on `in` holds. */
#define MAPPING_ENCODE_OPTIONAL(field, member, mapping, condition) \
    if (condition) { MAPPING_ENCODE_MESSAGE(field, member, mapping) }
#define MAPPING_DECODE_OPTIONAL(field, member, mapping, condition) \
    MAPPING_DECODE_MESSAGE(field, member, mapping)

/* (POINTER, field, member, mapping): a pointer to a struct, which is NULL if the field is absent. */
#define MAPPING_ENCODE_POINTER(field, member, mapping) \
    MAPPING_ENCODE_OPTIONAL(field, member[0], mapping, in->member != NULL)
#define MAPPING_DECODE_POINTER(field, member, mapping) \
    if (in->field != NULL) { \
        mapping##_struct *target = arena_zalloc(arena, sizeof *target); \
        MAPPING_REQUIRE(target != NULL, STATUS_TOO_LARGE) \
        out->member = target; \
        TRY(mapping##_decode(in->field, target, arena)); \
    }

/* (FLAT, field, mapping): a message whose fields are members of this same struct. */
#define MAPPING_ENCODE_FLAT(field, mapping) \
    MAPPING_ALLOCATE(out->field, 1) \
    TRY(mapping##_encode(in, out->field, arena));
#define MAPPING_DECODE_FLAT(field, mapping) TRY(mapping##_decode(in->field, out, arena));

/* Repeated fields are a pointer and a count. The decoder returns TOO_LARGE for more than `most`. */

/* (NUMBERS, field, member, count, most) */
#define MAPPING_ENCODE_NUMBERS(field, member, count, most) \
    (void)sizeof(out->field == in->member); /* the types must agree */ \
    out->field = mapping_borrow(in->member); \
    out->n_##field = in->count;
#define MAPPING_DECODE_NUMBERS(field, member, count, most) \
    MAPPING_COUNT(field, count, most) \
    out->member = in->field;

/* (SLICES, field, member, count, most) */
#define MAPPING_ENCODE_SLICES(field, member, count, most) \
    MAPPING_ALLOCATE(out->field, in->count) \
    out->n_##field = in->count; \
    for (size_t i = 0; i < in->count; i++) { out->field[i] = mapping_bytes(in->member[i]); }
#define MAPPING_DECODE_SLICES(field, member, count, most) { \
        MAPPING_COUNT(field, count, most) \
        struct slice *items; \
        MAPPING_ALLOCATE(items, in->n_##field) \
        for (size_t i = 0; i < in->n_##field; i++) { items[i] = mapping_slice(in->field[i]); } \
        out->member = items; \
    }

/* (LIST, field, member, count, most, mapping) */
#define MAPPING_ENCODE_LIST(field, member, count, most, mapping) \
    if (in->count > 0) { \
        __typeof__(*out->field) items; \
        MAPPING_ALLOCATE(items, in->count) \
        MAPPING_ALLOCATE(out->field, in->count) \
        out->n_##field = in->count; \
        for (size_t i = 0; i < in->count; i++) { \
            out->field[i] = &items[i]; \
            TRY(mapping##_encode(&in->member[i], &items[i], arena)); \
        } \
    }
#define MAPPING_DECODE_LIST(field, member, count, most, mapping) { \
        MAPPING_COUNT(field, count, most) \
        mapping##_struct *items; \
        MAPPING_ALLOCATE(items, in->n_##field) \
        out->member = items; \
        for (size_t i = 0; i < in->n_##field; i++) { \
            memset(&items[i], 0, sizeof items[i]); \
            TRY(mapping##_decode(in->field[i], &items[i], arena)); \
        } \
    }

/* (PAIRS, field, member, count, most, Item, first, second): each item is two numbers of the field. */
#define MAPPING_ENCODE_PAIRS(field, member, count, most, Item, first, second) \
    MAPPING_ALLOCATE(out->field, 2 * (size_t)in->count) \
    for (size_t i = 0; i < in->count; i++) { \
        out->field[out->n_##field++] = in->member[i].first; \
        out->field[out->n_##field++] = in->member[i].second; \
    }
#define MAPPING_DECODE_PAIRS(field, member, count, most, Item, first, second) { \
        MAPPING_REQUIRE(in->n_##field / 2 <= (most), STATUS_TOO_LARGE) \
        __typeof__(Item) *items; \
        MAPPING_ALLOCATE(items, in->n_##field / 2) \
        for (size_t i = 0; i + 1 < in->n_##field; i += 2) { \
            items[out->count++] = (Item){.first = in->field[i], .second = in->field[i + 1]}; \
        } \
        out->member = items; \
    }

/* (COLUMNS, member, count, Item, field, first, other, second): each item has its `first` number in
 * one field and its `second` in the other. The decoder returns CHECKSUM if their lengths differ. */
#define MAPPING_ENCODE_COLUMNS(member, count, Item, field, first, other, second) \
    MAPPING_ALLOCATE(out->field, in->count) \
    MAPPING_ALLOCATE(out->other, in->count) \
    for (size_t i = 0; i < in->count; i++) { \
        out->field[out->n_##field++] = in->member[i].first; \
        out->other[out->n_##other++] = in->member[i].second; \
    }
#define MAPPING_DECODE_COLUMNS(member, count, Item, field, first, other, second) { \
        MAPPING_REQUIRE(in->n_##field == in->n_##other, STATUS_CHECKSUM) \
        __typeof__(Item) *items; \
        MAPPING_ALLOCATE(items, in->n_##field) \
        for (size_t i = 0; i < in->n_##field; i++) { \
            items[out->count++] = (Item){.first = in->field[i], .second = in->other[i]}; \
        } \
        out->member = items; \
    }

/* (FLAGGED, field, member, mapping, flag): a struct that is sent if and only if the flag is set. */
#define MAPPING_ENCODE_FLAGGED(field, member, mapping, flag) \
    MAPPING_ENCODE_OPTIONAL(field, member, mapping, in->flag)
#define MAPPING_DECODE_FLAGGED(field, member, mapping, flag) \
    out->flag = in->field != NULL; \
    MAPPING_DECODE_MESSAGE(field, member, mapping)

/* (CUSTOM, name): calls name_encode and name_decode, for what no row can express. As the first row,
 * it may also name another mapping of the same types, which this one then extends. */
#define MAPPING_ENCODE_CUSTOM(name) TRY(name##_encode(in, out, arena));
#define MAPPING_DECODE_CUSTOM(name) TRY(name##_decode(in, out, arena));

/* (CHECK, condition, status): the decoder returns the status unless the condition on `in` holds. */
#define MAPPING_ENCODE_CHECK(condition, status)
#define MAPPING_DECODE_CHECK(condition, status) MAPPING_REQUIRE(condition, status)

/* (ENCODED, KIND, ...) and (DECODED, KIND, ...): a row that applies in one direction. */
#define MAPPING_ENCODE_ENCODED(kind, ...) MAPPING_ENCODE_##kind(__VA_ARGS__)
#define MAPPING_DECODE_ENCODED(kind, ...)
#define MAPPING_ENCODE_DECODED(kind, ...)
#define MAPPING_DECODE_DECODED(kind, ...) MAPPING_DECODE_##kind(__VA_ARGS__)
/* clang-format on */

#endif
