/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/public_message.h"

#include "proto/json/message_field.h"
#include "shard/base/assert.h"

static const struct public_field *row_of(const struct public_field *rows,
                                         const ProtobufCFieldDescriptor *field)
{
    while (rows->name != NULL && strcmp(rows->name, field->name) != 0) {
        rows++;
    }
    ASSERT(rows->name == NULL ||
           (rows->fields != NULL) == (field->type == PROTOBUF_C_TYPE_MESSAGE));
    return rows->name != NULL ? rows : NULL;
}

static const ProtobufCMessage *element_at(struct message_values values, size_t index)
{
    return ((const ProtobufCMessage *const *)(const void *)values.first)[index];
}

static bool field_is_set(const ProtobufCFieldDescriptor *field,
                         struct message_values values)
{
    static const uint64_t zero;
    if (values.count == 0 || field->label == PROTOBUF_C_LABEL_REPEATED ||
        message_field_in_oneof(field)) {
        return values.count > 0;
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        return slice_from_string(*(const char *const *)(const void *)values.first).size >
               0;
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        return ((const ProtobufCBinaryData *)(const void *)values.first)->len > 0;
    }
    return memcmp(values.first, &zero, values.stride) != 0;
}

/* NOLINTBEGIN(misc-no-recursion): as deep as the rows are nested. */

enum status public_message_check(const struct public_field *rows,
                                 const struct public_caller *caller,
                                 const ProtobufCMessage *request, struct problem *problem)
{
    for (unsigned i = 0; i < request->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &request->descriptor->fields[i];
        struct message_values values = message_field_values(request, field);
        if (!field_is_set(field, values)) {
            continue;
        }
        const struct public_field *row = row_of(rows, field);
        if (row == NULL) {
            return problem_set(problem, STATUS_PERMISSION_DENIED, "",
                               "a publishable key may not set %s.%s",
                               request->descriptor->short_name, field->name);
        }
        const char *wanted =
            row->check != NULL ? row->check(caller, request, values.first) : NULL;
        if (wanted != NULL) {
            return problem_set(problem, STATUS_PERMISSION_DENIED, "",
                               "with a publishable key, %s.%s must be %s",
                               request->descriptor->short_name, field->name, wanted);
        }
        for (size_t item = 0; row->fields != NULL && item < values.count; item++) {
            TRY(public_message_check(row->fields, caller, element_at(values, item),
                                     problem));
        }
    }
    return STATUS_OK;
}

/* The messages that are kept, redacted. */
static struct message_values redact_elements(const struct public_field *row,
                                             struct message_values values,
                                             struct arena *arena)
{
    ProtobufCMessage **kept = arena_alloc(arena, values.count * values.stride);
    size_t count = 0;
    for (size_t i = 0; i < values.count; i++) {
        if (row->keep == NULL || row->keep(element_at(values, i))) {
            kept[count++] =
                public_message_redact(row->fields, element_at(values, i), arena);
        }
    }
    return (struct message_values){(const char *)kept, count, values.stride};
}

ProtobufCMessage *public_message_redact(const struct public_field *rows,
                                        const ProtobufCMessage *response,
                                        struct arena *arena)
{
    ProtobufCMessage *copy = message_new(response->descriptor, arena);
    for (unsigned i = 0; i < response->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &response->descriptor->fields[i];
        const struct public_field *row = row_of(rows, field);
        struct message_values values = message_field_values(response, field);
        void *member = message_member(copy, field->offset);
        void *quantifier = message_member(copy, field->quantifier_offset);
        if (row == NULL || values.count == 0) {
            continue;
        }
        values = row->fields != NULL ? redact_elements(row, values, arena) : values;
        if (row->derive != NULL) {
            *(protobuf_c_boolean *)member = row->derive(response);
        } else if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            *(const void **)member = values.first;
            *(size_t *)quantifier = values.count;
        } else {
            memcpy(member, values.first, values.stride);
        }
        if (message_field_in_oneof(field)) {
            *(uint32_t *)quantifier = field->id;
        }
    }
    return copy;
}

/* NOLINTEND(misc-no-recursion) */
