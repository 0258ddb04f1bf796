/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The JSON form of a FieldMask: paths separated by commas, with field names in lowerCamelCase.
 *
 * What follows "attributes." is not a field name but a key that the user chose, and is never
 * converted. A key may be quoted in backticks, with a backtick doubled, as in AIP-161; one that
 * contains a comma must be. Any thread.
 */
#ifndef SOUK_PROTO_JSON_FIELD_MASK_H
#define SOUK_PROTO_JSON_FIELD_MASK_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "shard/base/arena.h"
#include "shard/base/buffer.h"

/* As well_known.parse and well_known.format. */
bool field_mask_parse(const char *text, struct arena *arena, ProtobufCMessage *message);
bool field_mask_format(const ProtobufCMessage *message, struct buffer *out);

/*
 * Other protobuf libraries do convert keys, and write "attributes.fitSize" for fit_size. Such a path
 * is ambiguous if the resource beside the mask has only fit_size: it either writes that attribute or
 * removes fitSize.
 */
struct field_mask_ambiguity {
    const char *written;   /* "fitSize" */
    const char *converted; /* "fit_size" */
};

/* Looks for one among the unquoted keys of `text`, a valid mask in a field of `request`. */
bool field_mask_is_ambiguous(const char *text, const ProtobufCMessage *request,
                             struct arena *arena, struct field_mask_ambiguity *out);

#endif
