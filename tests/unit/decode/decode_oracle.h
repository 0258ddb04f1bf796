/* SPDX-License-Identifier: Apache-2.0 */
/* Compares decode_usual with protobuf-c, for the unit test and the fuzzer. */
#ifndef SOUK_TESTS_UNIT_DECODE_DECODE_ORACLE_H
#define SOUK_TESTS_UNIT_DECODE_DECODE_ORACLE_H

#include "proto/decode/decode.h"

enum decode_verdict {
    DECODE_DECLINED,
    DECODE_AGREES,
    DECODE_DIFFERS,
};

struct decode_counted {
    struct arena *arena;
    size_t bytes;
};

static void *decode_counted_alloc(void *context, size_t size)
{
    struct decode_counted *counted = context;
    counted->bytes += size;
    return arena_alloc(counted->arena, size);
}

static void decode_counted_free(void *context, void *pointer)
{
    (void)context;
    (void)pointer;
}

static struct slice decode_repack(const ProtobufCMessage *message, struct arena *arena)
{
    uint8_t *bytes = arena_alloc(arena, protobuf_c_message_get_packed_size(message) + 1);
    return slice_of(bytes, protobuf_c_message_pack(message, bytes));
}

/* They agree if the messages are equal, and a limit that protobuf-c exceeds makes it decline. */
static enum decode_verdict decode_compare(const ProtobufCMessageDescriptor *descriptor,
                                          struct slice bytes)
{
    struct arena arena;
    struct decode_counted counted = {.arena = &arena};
    ProtobufCAllocator allocator = {decode_counted_alloc, decode_counted_free, &counted};
    struct decode_rules rules = {.allocated_max_bytes = SIZE_MAX};
    enum decode_verdict verdict = DECODE_DECLINED;
    arena_init(&arena, NULL, 0, 0);
    const ProtobufCMessage *fast = decode_usual(descriptor, bytes, &rules, &arena);
    if (fast != NULL) {
        const ProtobufCMessage *reference =
            protobuf_c_message_unpack(descriptor, &allocator, bytes.size, bytes.data);
        rules.allocated_max_bytes = counted.bytes - 1;
        bool same =
            reference != NULL &&
            slice_equal(decode_repack(fast, &arena), decode_repack(reference, &arena)) &&
            decode_usual(descriptor, bytes, &rules, &arena) == NULL;
        verdict = same ? DECODE_AGREES : DECODE_DIFFERS;
    }
    arena_close(&arena);
    return verdict;
}

#endif
