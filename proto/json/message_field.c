/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/json/message_field.h"

#include <stdio.h>
#include <string.h>

#include "shard/base/assert.h"

ProtobufCMessage *message_new(const ProtobufCMessageDescriptor *descriptor,
                              struct arena *arena)
{
    ProtobufCMessage *message = arena_alloc(arena, descriptor->sizeof_message);
    ASSERT(message != NULL);
    protobuf_c_message_init(descriptor, message);
    return message;
}

size_t message_field_stride(const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_FLOAT:
    case PROTOBUF_C_TYPE_ENUM:
        return sizeof(uint32_t);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(protobuf_c_boolean);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    }
    UNREACHABLE();
}

struct message_values message_field_values(const ProtobufCMessage *message,
                                           const ProtobufCFieldDescriptor *field)
{
    const void *member = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    struct message_values values = {member, 1, message_field_stride(field)};
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        values.first = *(const char *const *)member;
        values.count = *(const size_t *)quantifier;
    } else if (message_field_in_oneof(field) &&
               *(const uint32_t *)quantifier != field->id) {
        values.count = 0;
    } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        values.count = *(const void *const *)member != NULL;
    }
    return values;
}

bool message_field_is_unsigned(const ProtobufCFieldDescriptor *field)
{
    return field->type == PROTOBUF_C_TYPE_UINT32 ||
           field->type == PROTOBUF_C_TYPE_FIXED32 ||
           field->type == PROTOBUF_C_TYPE_UINT64 ||
           field->type == PROTOBUF_C_TYPE_FIXED64;
}

bool message_field_in_oneof(const ProtobufCFieldDescriptor *field)
{
    return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

static void field_camel_case(const char *name, bool capital,
                             char out_name[MESSAGE_FIELD_NAME_BYTES])
{
    size_t size = 0;
    ASSERT(strlen(name) < MESSAGE_FIELD_NAME_BYTES);
    for (; *name != '\0'; name++) {
        if (*name != '_') {
            bool raise = capital && *name >= 'a' && *name <= 'z';
            out_name[size++] = (char)(raise ? *name - 'a' + 'A' : *name);
        }
        capital = *name == '_';
    }
    out_name[size] = '\0';
}

void message_field_json_name(const ProtobufCFieldDescriptor *field,
                             char out_name[MESSAGE_FIELD_NAME_BYTES])
{
    field_camel_case(field->name, false, out_name);
}

/* protobuf-c drops the map_entry option, so the entry is recognised by the name that
 * protoc gives it: the field stock_by_sku of Holder has Holder.StockBySkuEntry. */
bool message_field_is_map(const ProtobufCMessageDescriptor *holder,
                          const ProtobufCFieldDescriptor *field)
{
    const ProtobufCMessageDescriptor *entry = field->descriptor;
    char camel[MESSAGE_FIELD_NAME_BYTES];
    char name[4 * MESSAGE_FIELD_NAME_BYTES];
    if (field->label != PROTOBUF_C_LABEL_REPEATED ||
        field->type != PROTOBUF_C_TYPE_MESSAGE || entry->n_fields != 2 ||
        strcmp(entry->fields[0].name, "key") != 0) {
        return false;
    }
    field_camel_case(field->name, true, camel);
    snprintf(name, sizeof name, "%s.%sEntry", holder->name, camel);
    return strcmp(entry->name, name) == 0;
}
