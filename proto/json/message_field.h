/* SPDX-License-Identifier: Apache-2.0 */
/* Access to the fields of a proto3 message through its descriptor. Any thread. */
#ifndef SOUK_PROTO_JSON_MESSAGE_FIELD_H
#define SOUK_PROTO_JSON_MESSAGE_FIELD_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "shard/base/arena.h"

enum {
    MESSAGE_FIELD_NAME_BYTES = 128,
};

/* The values of one field: none or one for a singular field. */
struct message_values {
    const char *first;
    size_t count;
    size_t stride;
};

/* An empty message in `arena`, which must have no limit. */
ProtobufCMessage *message_new(const ProtobufCMessageDescriptor *descriptor,
                              struct arena *arena);

/* The struct member at a field's `offset` or `quantifier_offset`. */
static inline void *message_member(ProtobufCMessage *message, unsigned offset)
{
    return (char *)message + offset;
}

/* The size of one value of the field in a message struct or an array. */
size_t message_field_stride(const ProtobufCFieldDescriptor *field);
/* An absent submessage, and a member of a oneof that is not selected, have no value. */
struct message_values message_field_values(const ProtobufCMessage *message,
                                           const ProtobufCFieldDescriptor *field);
bool message_field_is_unsigned(const ProtobufCFieldDescriptor *field);
/* Whether the field belongs to a oneof, which includes proto3 `optional`. */
bool message_field_in_oneof(const ProtobufCFieldDescriptor *field);
/* Whether the field is a map: its entries then have the key first, the value second. */
bool message_field_is_map(const ProtobufCMessageDescriptor *holder,
                          const ProtobufCFieldDescriptor *field);
/* "skuId" for the field sku_id. */
void message_field_json_name(const ProtobufCFieldDescriptor *field,
                             char out_name[MESSAGE_FIELD_NAME_BYTES]);

#endif
