/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One function describes a record: it names the fields in order, and the wire that it is given
 * either writes or reads them. The two directions therefore cannot differ.
 *
 *     WIRE_INLINE void mark_wire(struct wire *wire, struct mark *mark)
 *     {
 *         wire_i64(wire, &mark->time_ms);
 *         if (wire_has_tail(wire, mark->note.size > 0)) {
 *             wire_nonempty(wire, &mark->note);
 *         }
 *     }
 *     WIRE_RECORD(struct mark, mark_wire, mark_encode, mark_decode)
 *
 * Writing never stores into the record, which may be constant or shared with other threads, so
 * a description assigns only through WIRE_SET. Reading fills a zeroed record, which then points
 * into the bytes and the arena. The first failure sticks, and every later read yields zero.
 */
#ifndef SOUK_SHARD_BASE_WIRE_H
#define SOUK_SHARD_BASE_WIRE_H

#include <string.h>

#include "shard/base/arena.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"

/* If everything that takes a wire is inlined into the function that made the wire, the direction
 * is a constant and the other direction's code disappears. */
#ifdef __OPTIMIZE__
#define WIRE_INLINE static inline __attribute__((always_inline))
#else
#define WIRE_INLINE static inline
#endif

struct wire {
    bool writes;
    struct buffer *out;
    struct reader *in;
    struct arena *arena; /* holds the arrays that are read */
    enum status failure; /* set if the first failure was not CHECKSUM */
};

WIRE_INLINE struct reader *wire_open(struct reader *reader, struct slice bytes)
{
    reader_init(reader, bytes);
    return reader;
}

/* Each wire lives until the end of the enclosing block. */
#define WIRE_WRITER(buffer)         (&(struct wire){.writes = true, .out = (buffer)})
#define WIRE_RESUME(reader, arena_) (&(struct wire){.in = (reader), .arena = (arena_)})
#define WIRE_READER(bytes, arena)                                                        \
    WIRE_RESUME(wire_open(&(struct reader){0}, bytes), arena)

/* Drops `const`, so that a record can be passed to its description. */
#define WIRE_MUTABLE(pointer) ((__typeof__((void)0, *(pointer)) *)(uintptr_t)(pointer))

WIRE_INLINE bool wire_writes(const struct wire *wire)
{
    return wire->writes;
}

/* Evaluates and assigns `value` only when reading. */
#define WIRE_SET(wire, field, value)                                                     \
    (wire_writes(wire) ? (void)0 : (void)((field) = (__typeof__(field))(value)))

/* --- Failures. Writing never fails. -------------------------------------------------- */

WIRE_INLINE bool wire_ok(const struct wire *wire)
{
    return wire->writes || !wire->in->failed;
}

WIRE_INLINE void wire_fail(struct wire *wire)
{
    if (!wire->writes) {
        reader_fail(wire->in);
    }
}

/* Fails with `status`, unless that is OK. */
WIRE_INLINE void wire_check_status(struct wire *wire, enum status status)
{
    if (status != STATUS_OK && wire_ok(wire)) {
        wire->failure = status;
        wire_fail(wire);
    }
}

/* Evaluates the condition only when reading, and only if nothing has failed. */
#define wire_require(wire, condition)                                                    \
    (wire_writes(wire) || !wire_ok(wire) || (condition) ? (void)0 : wire_fail(wire))

/* Fails with VERSION unless this release knows the format. */
WIRE_INLINE void wire_require_known(struct wire *wire, bool known)
{
    wire_check_status(wire, known ? STATUS_OK : STATUS_VERSION);
}

/* Returns the first failure so far. */
WIRE_INLINE MUST_USE enum status wire_result(const struct wire *wire)
{
    if (wire_ok(wire)) {
        return STATUS_OK;
    }
    return wire->failure != STATUS_OK ? wire->failure : STATUS_CHECKSUM;
}

WIRE_INLINE struct slice wire_unread(const struct wire *wire)
{
    return slice_of(wire->in->next, reader_left(wire->in));
}

/* Returns the first failure, or CHECKSUM if bytes are left over. */
WIRE_INLINE MUST_USE enum status wire_finish(struct wire *wire)
{
    wire_require(wire, wire_unread(wire).size == 0);
    return wire_result(wire);
}

/* --- Values. Each function writes and returns its argument, or returns what it read. -- */

#define WIRE_VALUE(name, type, encode, read)                                             \
    WIRE_INLINE type name(struct wire *wire, type value)                                 \
    {                                                                                    \
        return wire->writes ? (encode(wire->out, value), value) : read(wire->in);        \
    }
WIRE_VALUE(wire_varint, uint64_t, encode_varint, read_varint)
WIRE_VALUE(wire_zigzag, int64_t, encode_zigzag, read_zigzag)
WIRE_VALUE(wire_bytes, struct slice, encode_bytes, read_bytes)

WIRE_INLINE unsigned wire_byte(struct wire *wire, unsigned value)
{
    return wire->writes ? (encode_u8(wire->out, (uint8_t)value), value)
                        : read_u8(wire->in);
}

WIRE_INLINE uint64_t wire_bounded(struct wire *wire, uint64_t value, uint64_t most)
{
    value = wire_varint(wire, value);
    if (!wire->writes && value > most) {
        wire_fail(wire);
        return 0;
    }
    return value;
}

WIRE_INLINE uint32_t wire_number(struct wire *wire, uint32_t value, uint32_t most)
{
    return (uint32_t)wire_bounded(wire, value, most);
}

/* A byte; fails with VERSION outside the range. */
WIRE_INLINE unsigned wire_version(struct wire *wire, unsigned version, unsigned least,
                                  unsigned most)
{
    version = wire_byte(wire, version);
    wire_require_known(wire, version >= least && version <= most);
    return version;
}

/* Like wire_version, for formats in which version 0 means damage. */
WIRE_INLINE unsigned wire_nonzero_version(struct wire *wire, unsigned version,
                                          unsigned most)
{
    version = wire_version(wire, version, 0, most);
    wire_require(wire, version != 0);
    return version;
}

/* --- Fields -------------------------------------------------------------------------- */

/* These take a field of any integer type, enum or bool, and convert to it as a cast does. */
#define WIRE_AS(wire, field, type, encode, read)                                         \
    (wire_writes(wire) ? encode((wire)->out, (type)(field))                              \
                       : (void)((field) = (__typeof__(field))(read)))
#define WIRE_BYTE(wire, field)                                                           \
    WIRE_AS(wire, field, uint8_t, encode_u8, read_u8((wire)->in))
#define WIRE_LE32(wire, field)                                                           \
    WIRE_AS(wire, field, uint32_t, encode_le32, read_le32((wire)->in))
#define WIRE_BOUNDED(wire, field, most)                                                  \
    WIRE_AS(wire, field, uint64_t, encode_varint, wire_bounded(wire, 0, (uint64_t)(most)))
#define WIRE_VARINT(wire, field) WIRE_BOUNDED(wire, field, UINT64_MAX)

#define WIRE_FIELD(name, type, encode, read)                                             \
    WIRE_INLINE void name(struct wire *wire, type *field)                                \
    {                                                                                    \
        wire->writes ? encode(wire->out, *field) : (void)(*field = read(wire->in));      \
    }
WIRE_FIELD(wire_u8, uint8_t, encode_u8, read_u8)
WIRE_FIELD(wire_u64, uint64_t, encode_varint, read_varint)
WIRE_FIELD(wire_i64, int64_t, encode_zigzag, read_zigzag)
WIRE_FIELD(wire_fixed, uint64_t, encode_le64, read_le64)
WIRE_FIELD(wire_be64, uint64_t, encode_be64, read_be64)
WIRE_FIELD(wire_slice, struct slice, encode_bytes, read_bytes)

WIRE_INLINE void wire_u32(struct wire *wire, uint32_t *field)
{
    WIRE_BOUNDED(wire, *field, UINT32_MAX);
}

WIRE_INLINE void wire_i32(struct wire *wire, int32_t *field)
{
    int64_t value = wire_zigzag(wire, *field);
    wire_require(wire, value == (int32_t)value);
    WIRE_SET(wire, *field, value);
}

/* A number that is never negative. */
WIRE_INLINE void wire_quantity(struct wire *wire, int64_t *field)
{
    WIRE_BOUNDED(wire, *field, INT64_MAX);
}

/* Like wire_quantity, but reads too large a number as INT64_MAX. */
WIRE_INLINE void wire_clipped(struct wire *wire, int64_t *field)
{
    uint64_t value = wire_varint(wire, (uint64_t)*field);
    WIRE_SET(wire, *field, value < INT64_MAX ? value : INT64_MAX);
}

WIRE_INLINE void wire_bool(struct wire *wire, bool *field)
{
    unsigned byte = wire_byte(wire, wire->writes && *field);
    wire_require(wire, byte <= 1);
    WIRE_SET(wire, *field, byte == 1);
}

/* A bool whose byte also says whether fields of a later feature level follow; returns that.
 * Without them the byte is that of wire_bool. */
WIRE_INLINE bool wire_bool_extended(struct wire *wire, bool *field, bool extended)
{
    unsigned byte = wire_byte(wire, (unsigned)(*field | extended << 1));
    wire_require(wire, byte <= 3);
    WIRE_SET(wire, *field, byte & 1);
    return byte & 2;
}

WIRE_INLINE void wire_hash(struct wire *wire, struct hash128 *field)
{
    wire_fixed(wire, &field->high);
    wire_fixed(wire, &field->low);
}

WIRE_INLINE void wire_hash_be(struct wire *wire, struct hash128 *field)
{
    wire_be64(wire, &field->high);
    wire_be64(wire, &field->low);
}

WIRE_INLINE void wire_nonempty(struct wire *wire, struct slice *field)
{
    wire_slice(wire, field);
    wire_require(wire, field->size > 0);
}

/* Exactly `size` characters, without a length. */
WIRE_INLINE void wire_chars(struct wire *wire, char *field, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        WIRE_BYTE(wire, field[i]);
    }
}

/* A C string in an array of `capacity` bytes. Returns its bytes, for further checks. */
WIRE_INLINE struct slice wire_string(struct wire *wire, char *field, size_t capacity)
{
    const struct slice text =
        wire_bytes(wire, slice_from_string(wire->writes ? field : ""));
    wire_require(wire, text.size < capacity);
    if (!wire->writes && wire_ok(wire)) {
        memset(field, 0, capacity);
        memcpy(field, text.data, text.size);
    }
    return text;
}

/* A status is stored by its name, which never changes; its number may. */
WIRE_INLINE void wire_status(struct wire *wire, enum status *field)
{
    char name[64];
    WIRE_SET(wire, *field, STATUS_INTERNAL);
    wire_string(wire, wire->writes ? WIRE_MUTABLE(status_name(*field)) : name,
                sizeof name);
    wire_require(wire, status_from_name(name, field));
}

/* A record inside a string: encode(object, buffer) writes it, decode(bytes, ...) reads it. */
#define WIRE_NESTED(wire, encode, object, decode, ...)                                   \
    do {                                                                                 \
        if (wire_writes(wire)) {                                                         \
            struct buffer nested_ = {0};                                                 \
            encode(object, &nested_);                                                    \
            wire_bytes(wire, buffer_slice(&nested_));                                    \
            buffer_close(&nested_);                                                      \
        } else {                                                                         \
            wire_check_status(wire, decode(read_bytes((wire)->in), __VA_ARGS__));        \
        }                                                                                \
    } while (0)

/* --- Flags and optional parts -------------------------------------------------------- */

/* Whether more follows: `present` when writing, and whether bytes are left when reading. If
 * there are several tails, each is present whenever a later one is. */
WIRE_INLINE bool wire_has_tail(const struct wire *wire, bool present)
{
    return wire->writes ? present : reader_left(wire->in) > 0;
}

WIRE_INLINE unsigned wire_bit(bool set, unsigned bit)
{
    return set ? bit : 0;
}

struct wire_flag {
    unsigned bit;
    bool *field;
};

enum wire_flags_form {
    WIRE_FLAGS_BYTE,
    WIRE_FLAGS_VARINT,
    WIRE_FLAGS_CHAINED, /* one byte, and a second one if its bit 0x80 is set */
};

WIRE_INLINE unsigned wire_flags(struct wire *wire, enum wire_flags_form form,
                                unsigned bits, const struct wire_flag *flags,
                                size_t count)
{
#pragma GCC unroll 16
    for (size_t i = 0; i < count; i++) {
        bits |= wire_bit(wire->writes && *flags[i].field, flags[i].bit);
    }
    if (form == WIRE_FLAGS_CHAINED) {
        unsigned low = wire_byte(wire, (bits & 0xff) | wire_bit(bits > 0xff, 0x80));
        bits = low | (low & 0x80 ? wire_byte(wire, bits >> 8) << 8 : 0);
    } else {
        bits = form == WIRE_FLAGS_BYTE ? wire_byte(wire, bits)
                                       : wire_number(wire, bits, UINT32_MAX);
    }
#pragma GCC unroll 16
    for (size_t i = 0; i < count; i++) {
        WIRE_SET(wire, *flags[i].field, bits & flags[i].bit);
    }
    return bits;
}

/* Combines `bits` with bools, given as {BIT, &field}, in one number, and returns that number.
 * `form` is BYTE, VARINT or CHAINED. */
#define WIRE_FLAGS(wire, form, bits, ...)                                                \
    wire_flags(wire, WIRE_FLAGS_##form, bits, (const struct wire_flag[]){__VA_ARGS__},   \
               sizeof((struct wire_flag[]){__VA_ARGS__}) / sizeof(struct wire_flag))

/* --- Arrays -------------------------------------------------------------------------- */

/* How many items follow; each takes one byte at least. */
WIRE_INLINE void wire_count(struct wire *wire, uint32_t *field, uint32_t most)
{
    uint32_t count = wire_number(wire, *field, most);
    wire_require(wire, count <= wire_unread(wire).size);
    WIRE_SET(wire, *field, wire_ok(wire) ? count : 0);
}

/* Reads or writes a count, and returns the items: those given, or new zeroed ones. Never NULL
 * unless there are none. A full arena fails with CHECKSUM. */
WIRE_INLINE void *wire_items(struct wire *wire, const void *items, uint32_t *count,
                             size_t size)
{
    wire_count(wire, count, UINT32_MAX);
    if (wire->writes) {
        return (void *)(uintptr_t)items;
    }
    void *fresh = *count > 0 ? arena_zalloc(wire->arena, *count * size) : NULL;
    if (fresh == NULL && *count > 0) {
        wire_fail(wire);
        *count = 0;
    }
    return fresh;
}

/* When reading, points `list` at `count` zeroed items. A full arena fails with TOO_LARGE. */
#define WIRE_ALLOCATE(wire, list, count)                                                 \
    (WIRE_SET(wire, list, arena_zalloc((wire)->arena, (count) * sizeof *(list))),        \
     wire_check_status(wire, (list) != NULL ? STATUS_OK : STATUS_TOO_LARGE))

/* Describes each item with `each`, up to the first failure. */
#define WIRE_EACH(wire, list, count, each)                                               \
    for (size_t item_ = 0; item_ < (count) && wire_ok(wire); item_++) {                  \
        each(wire, WIRE_MUTABLE(&(list)[item_]));                                        \
    }                                                                                    \
    (void)0

/* A count and the items, which are read into the arena. */
#define WIRE_LIST(wire, list, count, each)                                               \
    do {                                                                                 \
        void *items_ = wire_items(wire, list, &(count), sizeof *(list));                 \
        WIRE_SET(wire, list, items_);                                                    \
        WIRE_EACH(wire, list, count, each);                                              \
    } while (0)

/* A count and the items of an array of fixed size. */
#define WIRE_ARRAY(wire, array, count, each)                                             \
    do {                                                                                 \
        WIRE_BOUNDED(wire, count, sizeof(array) / sizeof *(array));                      \
        WIRE_EACH(wire, array, count, each);                                             \
    } while (0)

/* --- Whole records ------------------------------------------------------------------- */

/* A struct that has grown has a field that is not described yet: describe it, then count it
 * here. */
#define WIRE_KNOWS(type, bytes)                                                          \
    _Static_assert(sizeof(struct type) == (bytes), #type " has changed: describe it "    \
                                                         "here")

#define WIRE_ENCODER(type, describe, encode)                                             \
    void encode(struct buffer *out, const type *record)                                  \
    {                                                                                    \
        describe(WIRE_WRITER(out), WIRE_MUTABLE(record));                                \
    }

/* Defines a function that takes the first record off `bytes`. It returns false, and leaves
 * `bytes` unchanged, at the end and at a malformed record. */
#define WIRE_ITERATOR(type, describe, next)                                              \
    bool next(struct slice *bytes, type *out)                                            \
    {                                                                                    \
        if (bytes->size == 0) {                                                          \
            return false;                                                                \
        }                                                                                \
        struct wire *wire = WIRE_READER(*bytes, NULL);                                   \
        *out = (type){0};                                                                \
        describe(wire, out);                                                             \
        *bytes = wire_ok(wire) ? wire_unread(wire) : *bytes;                             \
        return wire_ok(wire);                                                            \
    }

#define WIRE_DECODER_BODY(type, describe, arena)                                         \
    {                                                                                    \
        struct wire *wire = WIRE_READER(bytes, arena);                                   \
        type record = {0};                                                               \
        describe(wire, &record);                                                         \
        TRY(wire_finish(wire));                                                          \
        *out = record;                                                                   \
        return STATUS_OK;                                                                \
    }

/* Define both functions of a record. A decoder that fails leaves `out` unchanged. */
#define WIRE_RECORD(type, describe, encode, decode)                                      \
    WIRE_ENCODER(type, describe, encode)                                                 \
    enum status decode(struct slice bytes, type *out)                                    \
        WIRE_DECODER_BODY(type, describe, NULL)
#define WIRE_ARENA_RECORD(type, describe, encode, decode)                                \
    WIRE_ENCODER(type, describe, encode)                                                 \
    enum status decode(struct slice bytes, struct arena *arena, type *out)               \
        WIRE_DECODER_BODY(type, describe, arena)

#endif
