/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Protobuf messages between nodes, packed into and unpacked from an arena. Used by
 * REPLICA_QUERY_MESSAGE and by log commands. Any thread.
 */
#ifndef SOUK_SHARD_QUERY_MESSAGE_H
#define SOUK_SHARD_QUERY_MESSAGE_H

#include "shard/base/arena.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

enum {
    /* Memory that unpacking may take: this much and so many times the size of the bytes.
     * Legitimate commands take up to 16 times. */
    COMMAND_DECODE_BYTES_FREE = 16 << 10,
    COMMAND_DECODE_BYTES_FACTOR = 32,
};

struct ProtobufCMessage;
struct ProtobufCMessageDescriptor;

/* TOO_LARGE: the arena is full. */
MUST_USE enum status message_pack(const struct ProtobufCMessage *message,
                                  struct arena *arena, struct slice *out_bytes);
/* The message lives in the arena. CHECKSUM: malformed. TOO_LARGE: it would take more memory than a legitimate message of its size. */
MUST_USE enum status message_unpack(const struct ProtobufCMessageDescriptor *descriptor,
                                    struct slice bytes, struct arena *arena,
                                    struct ProtobufCMessage **out_message);

#endif
