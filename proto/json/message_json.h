/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The canonical JSON mapping of proto3 (protobuf.dev/programming-guides/json), driven by
 * protobuf-c descriptors. Any thread.
 *
 * Timestamp, Duration and FieldMask are strings. Any, Struct and the wrapper types are not
 * part of Souk's API and have no special form here.
 */
#ifndef SOUK_PROTO_JSON_MESSAGE_JSON_H
#define SOUK_PROTO_JSON_MESSAGE_JSON_H

#include <protobuf-c/protobuf-c.h>

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

enum {
    MESSAGE_JSON_DEPTH_MAX = 32, /* messages inside messages */
};

/* Departures from the canonical output; message_json_read accepts all of them. */
enum message_json_format {
    MESSAGE_JSON_PROTO_NAMES = 1 << 0, /* sku_id, not skuId */
    MESSAGE_JSON_DEFAULTS = 1 << 1,    /* also fields that are 0, "", false or empty */
    MESSAGE_JSON_NUMBERS = 1 << 2,     /* 64-bit integers up to 2^63 - 1 without quotes */
    MESSAGE_JSON_INDENT = 1 << 3,      /* one line per field */
};

/*
 * Parses `text` into a message in `arena`, which must have no limit. Accepts both
 * spellings of a field name, numbers with or without quotes, enums by number or by name,
 * also without its prefix ("stack" for STACKING_STACK),
 * either base64 alphabet, and null for an absent field. Integers above 2^63 - 1 need
 * quotes. Returns INVALID, with the path of the field in `problem`, for anything else: an
 * unknown or repeated field, two members of a oneof, a value out of range.
 */
MUST_USE enum status message_json_read(const ProtobufCMessageDescriptor *descriptor,
                                       struct slice text, struct arena *arena,
                                       ProtobufCMessage **out_message,
                                       struct problem *problem);

/* Appends `message`, whose strings are UTF-8, to `out`; no NUL follows. `format` is a sum
 * of enum message_json_format. A Timestamp or Duration out of range is written as an
 * object with its seconds and nanos. */
void message_json_write(const ProtobufCMessage *message, unsigned format,
                        struct buffer *out);
/* Appends UTF-8 text as a JSON string. */
void message_json_write_string(const char *text, struct buffer *out);
/* message_json_write, as a NUL-terminated text in `arena`. */
const char *message_json_text(const ProtobufCMessage *message, unsigned format,
                              struct arena *arena);
/* Replaces each element of one repeated field of the outermost message as soon as it is built, so
 * that a long list is never in memory twice. `replace` borrows `row` and returns a new reference. */
struct message_json_rows {
    const char *field;
    struct json_t *(*replace)(void *context, struct json_t *row);
    void *context;
};

/* The same as a new jansson value, at a fraction of the cost of parsing that text. NULL if a
 * string is not UTF-8. `rows` may be NULL. */
struct json_t *message_json_tree(const ProtobufCMessage *message, unsigned format,
                                 const struct message_json_rows *rows);

#endif
