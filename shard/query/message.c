/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/query/message.h"

#include <protobuf-c/protobuf-c.h>

#include "proto/decode/decode.h"
#include "proto/pack/pack.h"

enum status message_pack(const ProtobufCMessage *message, struct arena *arena,
                         struct slice *out_bytes)
{
    struct packing packing;
    size_t size = pack_begin(&packing, message);
    uint8_t *bytes = arena_alloc(arena, size + 1);
    if (bytes == NULL) {
        return STATUS_TOO_LARGE;
    }
    pack_finish(&packing, bytes);
    *out_bytes = slice_of(bytes, size);
    return STATUS_OK;
}

/* Memory for one unpacking: the arena's, up to a cap that hostile bytes cannot pass. */
struct message_allowance {
    struct arena *arena;
    size_t left_bytes;
    bool exceeded;
};

static void *message_alloc(void *context, size_t size)
{
    struct message_allowance *allowance = context;
    if (size > allowance->left_bytes) {
        allowance->exceeded = true;
        return NULL;
    }
    allowance->left_bytes -= size;
    void *block = arena_alloc(allowance->arena, size);
    allowance->exceeded = allowance->exceeded || block == NULL;
    return block;
}

static void message_free(void *context, void *block)
{
    (void)context;
    (void)block;
}

enum status message_unpack(const ProtobufCMessageDescriptor *descriptor,
                           struct slice bytes, struct arena *arena,
                           ProtobufCMessage **out_message)
{
    struct message_allowance allowance = {
        .arena = arena,
        .left_bytes =
            COMMAND_DECODE_BYTES_FREE + (bytes.size + 1) * COMMAND_DECODE_BYTES_FACTOR,
    };
    ProtobufCAllocator allocator = {
        .alloc = message_alloc,
        .free = message_free,
        .allocator_data = &allowance,
    };
    const struct decode_rules rules = {.allocated_max_bytes = allowance.left_bytes};
    ProtobufCMessage *message = decode_usual(descriptor, bytes, &rules, arena);
    if (message == NULL) {
        message =
            protobuf_c_message_unpack(descriptor, &allocator, bytes.size, bytes.data);
    }
    if (message == NULL) {
        return allowance.exceeded ? STATUS_TOO_LARGE : STATUS_CHECKSUM;
    }
    *out_message = message;
    return STATUS_OK;
}
