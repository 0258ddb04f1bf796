/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/location_check.h"

#include <string.h>

struct location_walk {
    const struct warehouse *warehouse;
    struct problem *problem;
    size_t checked;
};

static enum status location_check_text(struct location_walk *walk, const char *field,
                                       const char *text)
{
    struct slice id = slice_from_string(text != NULL ? text : "");
    if (strcmp(field, "count_id") == 0 || strcmp(field, "source_id") == 0) {
        walk->checked++;
        return warehouse_owns_id(walk->warehouse, id)
                   ? STATUS_OK
                   : problem_set(
                         walk->problem, STATUS_PERMISSION_DENIED, field,
                         "%s: must begin with one of this warehouse's locations or "
                         "its name, and a colon, as in '%.64s:1'",
                         field, (const char *)walk->warehouse->locations.data);
    }
    /* An empty destination defaults to the origin, which is checked. */
    if (strstr(field, "location_id") == NULL ||
        (id.size == 0 && strcmp(field, "to_location_id") == 0)) {
        return STATUS_OK;
    }
    walk->checked++;
    return warehouse_has_location(walk->warehouse, id)
               ? STATUS_OK
               : problem_set(walk->problem, STATUS_PERMISSION_DENIED, field,
                             "%s: must be one of the locations of this warehouse", field);
}

/* The values of a string or message field, which are pointers. */
static size_t location_values(const ProtobufCMessage *message,
                              const ProtobufCFieldDescriptor *field,
                              const void *const **out_values)
{
    const void *member = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        *out_values = *(const void *const *const *)member;
        return *(const size_t *)quantifier;
    }
    *out_values = member;
    return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
           *(const uint32_t *)quantifier == field->id;
}

/* NOLINTNEXTLINE(misc-no-recursion): decoding has limited the depth */
static enum status location_check_message(struct location_walk *walk,
                                          const ProtobufCMessage *message)
{
    for (unsigned f = 0; message != NULL && f < message->descriptor->n_fields; f++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[f];
        const void *const *values = NULL;
        bool text = field->type == PROTOBUF_C_TYPE_STRING;
        size_t count = text || field->type == PROTOBUF_C_TYPE_MESSAGE
                           ? location_values(message, field, &values)
                           : 0;
        for (size_t i = 0; i < count; i++) {
            TRY(text ? location_check_text(walk, field->name, values[i])
                     : location_check_message(walk, values[i]));
        }
    }
    return STATUS_OK;
}

enum status location_check(const struct warehouse *warehouse,
                           const ProtobufCMessage *request, bool required,
                           struct problem *problem)
{
    struct location_walk walk = {.warehouse = warehouse, .problem = problem};
    TRY(location_check_message(&walk, request));
    if (required && walk.checked == 0) {
        return problem_set(problem, STATUS_PERMISSION_DENIED, "",
                           "this warehouse is bound to locations, so the request must "
                           "name the location of each line");
    }
    return STATUS_OK;
}
