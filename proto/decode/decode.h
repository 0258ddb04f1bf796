/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A single-pass protobuf decoder for the usual case, driven by protobuf-c's descriptors of proto3
 * messages.
 *
 * It accepts what every proto3 encoder writes: known fields in order, each in one run. The result is then the
 * same as that of protobuf_c_message_unpack. It declines everything else, including all malformed
 * input, and the caller falls back to protobuf-c. So protobuf-c alone defines what unusual bytes mean.
 *
 * Pure; any thread.
 */
#ifndef SOUK_PROTO_DECODE_DECODE_H
#define SOUK_PROTO_DECODE_DECODE_H

#include <protobuf-c/protobuf-c.h>

#include "shard/base/arena.h"
#include "shard/base/status.h"

enum wire_type {
    WIRE_VARINT = 0,
    WIRE_64BIT = 1,
    WIRE_LENGTH = 2,
    WIRE_32BIT = 5,
};

enum {
    DECODE_DEPTH_MAX = 16,
};

struct decode_rules {
    /* It declines whatever protobuf-c might need more memory for. */
    size_t allocated_max_bytes;
    bool (*text_valid)(struct slice text); /* NULL: any bytes */
    bool known_enums_only;
};

/* NULL: declined. What it took of the arena until then does not count against the arena's limit. */
MUST_USE ProtobufCMessage *decode_usual(const ProtobufCMessageDescriptor *descriptor,
                                        struct slice bytes,
                                        const struct decode_rules *rules,
                                        struct arena *arena);

#endif
