/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "google/protobuf/descriptor.pb-c.h"
#include "google/protobuf/struct.pb-c.h"
#include "proto/pack/pack.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"
#include "tests/unit/decode/decode_oracle.h"
#include "tests/unit/json/sample.pb-c.h"

#define TYPE(descriptor) extern const ProtobufCMessageDescriptor descriptor;
#include "tests/unit/pack/message_types.h"
#undef TYPE

static const ProtobufCMessageDescriptor *const types[] = {
    &json__test__sample__descriptor, &google__protobuf__struct__descriptor,
    &google__protobuf__file_descriptor_proto__descriptor, /* proto2 */
    &google__protobuf__uninterpreted_option__descriptor,  /* required fields */
#define TYPE(descriptor) &(descriptor),
#include "tests/unit/pack/message_types.h"
#undef TYPE
};

enum {
    DEPTH_MAX = 4,
    MESSAGES_PER_TYPE = 40
};

struct generator {
    struct rng rng;
    struct arena arena;
    bool unknown_fields;
};

static ProtobufCMessage *random_message(struct generator *generator,
                                        const ProtobufCMessageDescriptor *descriptor,
                                        unsigned depth);

static bool one_in(struct generator *generator, uint64_t count)
{
    return rng_below(&generator->rng, count) == 0;
}

/* Every varint length, both signs, and the negative zeros. */
static uint64_t random_bits(struct generator *generator)
{
    static const uint64_t edges[] = {0, 1, 127, 128, 1u << 31, 1ull << 63, UINT64_MAX};
    struct rng *rng = &generator->rng;
    return one_in(generator, 3) ? edges[rng_below(rng, sizeof edges / sizeof *edges)]
                                : rng_next(rng) >> rng_below(rng, 64);
}

static ProtobufCBinaryData random_text(struct generator *generator)
{
    size_t most = one_in(generator, 300) ? 20000 : one_in(generator, 5) ? 300 : 4;
    size_t size = rng_below(&generator->rng, most);
    uint8_t *text = arena_zalloc(&generator->arena, size + 1);
    for (size_t i = 0; i < size; i++) {
        text[i] = (uint8_t)(1 + rng_below(&generator->rng, 255));
    }
    return (ProtobufCBinaryData){size, text};
}

static size_t member_size(ProtobufCType type)
{
    const bool wide = type == PROTOBUF_C_TYPE_INT64 || type == PROTOBUF_C_TYPE_SINT64 ||
                      type == PROTOBUF_C_TYPE_SFIXED64 ||
                      type == PROTOBUF_C_TYPE_UINT64 || type == PROTOBUF_C_TYPE_FIXED64 ||
                      type == PROTOBUF_C_TYPE_DOUBLE || type == PROTOBUF_C_TYPE_STRING ||
                      type == PROTOBUF_C_TYPE_MESSAGE;
    return type == PROTOBUF_C_TYPE_BYTES ? sizeof(ProtobufCBinaryData) : wide ? 8 : 4;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most DEPTH_MAX deep */
static void random_value(struct generator *generator,
                         const ProtobufCFieldDescriptor *field, unsigned depth,
                         char *member)
{
    union {
        uint64_t bits;
        const void *pointer;
        ProtobufCBinaryData bytes;
    } value = {.bits = random_bits(generator)};
    bool nullable = field->label != PROTOBUF_C_LABEL_REPEATED;
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        value.bytes = random_text(generator);
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        value.pointer = nullable && one_in(generator, 10) ? NULL
                        : one_in(generator, 10)           ? protobuf_c_empty_string
                                                : (char *)random_text(generator).data;
    } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        value.pointer = nullable && (depth >= DEPTH_MAX || one_in(generator, 10))
                            ? NULL
                            : random_message(generator, field->descriptor, depth + 1);
    }
    memcpy(member, &value, member_size(field->type));
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void random_field(struct generator *generator,
                         const ProtobufCFieldDescriptor *field, unsigned depth,
                         char *base)
{
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        bool many = field->type != PROTOBUF_C_TYPE_MESSAGE && one_in(generator, 8);
        size_t count = rng_below(&generator->rng, many ? 200 : depth < DEPTH_MAX ? 4 : 1);
        size_t size = member_size(field->type);
        char *items = arena_alloc(&generator->arena, count * size);
        for (size_t i = 0; i < count; i++) {
            random_value(generator, field, depth, items + i * size);
        }
        memcpy(base + field->quantifier_offset, &count, sizeof count);
        memcpy(base + field->offset, &items, sizeof items);
        return;
    }
    random_value(generator, field, depth, base + field->offset);
    if (field->quantifier_offset != 0) { /* a oneof's case, or has_ */
        memcpy(base + field->quantifier_offset, &field->id, sizeof field->id);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static ProtobufCMessage *random_message(struct generator *generator,
                                        const ProtobufCMessageDescriptor *descriptor,
                                        unsigned depth)
{
    ProtobufCMessage *message =
        arena_alloc(&generator->arena, descriptor->sizeof_message);
    uint64_t sparseness = 1 + rng_below(&generator->rng, 3 + depth);
    descriptor->message_init(message);
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        if (one_in(generator, sparseness)) {
            random_field(generator, &descriptor->fields[i], depth, (char *)message);
        }
    }
    if (generator->unknown_fields && one_in(generator, 4)) {
        message->n_unknown_fields = 2;
        message->unknown_fields =
            arena_alloc(&generator->arena, 2 * sizeof *message->unknown_fields);
    }
    for (unsigned i = 0; i < message->n_unknown_fields; i++) {
        ProtobufCBinaryData data = random_text(generator);
        message->unknown_fields[i] = (ProtobufCMessageUnknownField){
            .tag = (uint32_t)random_bits(generator) >> 3,
            .wire_type = (ProtobufCWireType)rng_below(&generator->rng, 3),
            .len = data.len,
            .data = data.data};
    }
    return message;
}

/* The output has its exact size, so that a sanitizer sees a write outside it. */
static bool packs_like_protobuf_c(const ProtobufCMessage *message, struct arena *arena)
{
    struct packing packing;
    struct slice expected = decode_repack(message, arena);
    size_t size = pack_begin(&packing, message);
    uint8_t *bytes = memory_alloc(size);
    pack_finish(&packing, bytes);
    bool same =
        slice_equal(slice_of(bytes, size), expected) && pack_size(message) == size;
    free(bytes);
    return same;
}

TEST(pack, writes_the_bytes_of_protobuf_c_for_every_type)
{
    struct generator generator = {.unknown_fields = true};
    unsigned large = 0, empty = 0;
    rng_init(&generator.rng, 1);
    arena_init(&generator.arena, NULL, 0, 0);
    EXPECT(sizeof types / sizeof *types > 300);
    for (size_t i = 0; i < MESSAGES_PER_TYPE * (sizeof types / sizeof *types); i++) {
        const ProtobufCMessage *message =
            random_message(&generator, types[i / MESSAGES_PER_TYPE], 0);
        EXPECT(packs_like_protobuf_c(message, &generator.arena));
        large += pack_size(message) > PACK_SCRATCH_BYTES;
        empty += pack_size(message) == 0;
        arena_reset(&generator.arena);
    }
    EXPECT(large > 100 && empty > 100);
}

TEST(pack, is_right_wherever_the_scratch_buffer_ends)
{
    static uint8_t filler[PACK_SCRATCH_BYTES + 8];
    Json__Test__Sample inner, outer;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    json__test__sample__init(&inner);
    inner.i32 = -1;
    inner.f32 = 7;
    inner.real = 0.5;
    inner.sku_id = arena_string(&arena, "A-1");
    outer = inner;
    outer.choice_case = JSON__TEST__SAMPLE__CHOICE_INNER;
    outer.inner = &inner;
    for (size_t size = sizeof filler - 100; size <= sizeof filler; size++) {
        inner.token = (ProtobufCBinaryData){size, filler};
        EXPECT(packs_like_protobuf_c(&outer.base, &arena));
    }
    arena_close(&arena);
}

TEST(pack, every_type_decodes_as_with_protobuf_c)
{
    struct generator generator = {0};
    size_t count = MESSAGES_PER_TYPE * (sizeof types / sizeof *types), agreed = 0;
    rng_init(&generator.rng, 2);
    arena_init(&generator.arena, NULL, 0, 0);
    for (size_t i = 0; i < count; i++) {
        const ProtobufCMessageDescriptor *type = types[i / MESSAGES_PER_TYPE];
        enum decode_verdict verdict = decode_compare(
            type, decode_repack(random_message(&generator, type, 0), &generator.arena));
        EXPECT(verdict != DECODE_DIFFERS);
        agreed += verdict == DECODE_AGREES;
        arena_reset(&generator.arena);
    }
    EXPECT(agreed > count * 9 / 10);
}
