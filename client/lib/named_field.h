/* SPDX-License-Identifier: Apache-2.0 */
/* Carries fields that the released structs have no member for, by name and as JSON. */
#ifndef SOUK_CLIENT_LIB_NAMED_FIELD_H
#define SOUK_CLIENT_LIB_NAMED_FIELD_H

#include "client/lib/rows.h"

/* Converts an update mask, and sets the message's field for each entry of the form `name=JSON`.
 * A malformed entry stays in the mask, so that the server refuses that row alone. */
struct Google__Protobuf__FieldMask *named_fields_set(struct arena *arena,
                                                     ProtobufCMessage *message,
                                                     const char *const *entries,
                                                     size_t count);
/* Returns the field's value, which the caller frees, or NULL if it is unknown or not set. */
char *named_field_json(const ProtobufCMessage *message, const char *name);

#endif
