/* SPDX-License-Identifier: Apache-2.0 */
/* The three well-known types that JSON carries as strings. Any thread. */
#ifndef SOUK_PROTO_JSON_WELL_KNOWN_H
#define SOUK_PROTO_JSON_WELL_KNOWN_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "shard/base/arena.h"
#include "shard/base/buffer.h"

struct well_known {
    const char *name;     /* "google.protobuf.Duration" */
    const char *expected; /* for error messages */
    /* Fills an empty message. False if `text` is malformed or out of range. */
    bool (*parse)(const char *text, struct arena *arena, ProtobufCMessage *message);
    /* Appends the text, unquoted and unescaped. False, with nothing appended, if the
     * message is out of range. */
    bool (*format)(const ProtobufCMessage *message, struct buffer *out);
};

/* NULL for a message type that JSON carries as an object. */
const struct well_known *well_known_find(const ProtobufCMessageDescriptor *descriptor);

#endif
