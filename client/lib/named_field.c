/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/named_field.h"

#include <stdio.h>
#include <string.h>

#include "proto/json/message_field.h"
#include "proto/json/message_json.h"

/* The copy is shallow. Returns false if there is no such field outside a oneof. */
static bool named_field_copy(ProtobufCMessage *to, const ProtobufCMessage *from,
                             const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(to->descriptor, name);
    if (field == NULL || message_field_in_oneof(field)) {
        return false;
    }
    bool repeated = field->label == PROTOBUF_C_LABEL_REPEATED;
    memcpy(message_member(to, field->offset), (const char *)from + field->offset,
           repeated ? sizeof(void *) : message_field_stride(field));
    if (repeated) {
        memcpy(message_member(to, field->quantifier_offset),
               (const char *)from + field->quantifier_offset, sizeof(size_t));
    }
    return true;
}

/* Returns the entry's path. */
static const char *named_field_set(struct arena *arena, ProtobufCMessage *message,
                                   const char *entry)
{
    const char *equals = entry != NULL ? strchr(entry, '=') : NULL;
    ProtobufCMessage *parsed;
    struct problem problem;
    if (equals == NULL || strncmp(entry, "attributes.", strlen("attributes.")) == 0) {
        return entry;
    }
    size_t size = strlen(entry) + sizeof "{\"\"}";
    char *name = arena_copy(arena, entry, (size_t)(equals - entry) + 1);
    char *text = arena_alloc(arena, size);
    name[equals - entry] = '\0';
    /* A path such as "list_prices.entries" sets the field before the dot. */
    const char *path = arena_string(arena, name);
    name[strcspn(name, ".")] = '\0';
    snprintf(text, size, "{\"%s\":%s}", name, equals + 1);
    enum status status = message_json_read(message->descriptor, slice_from_string(text),
                                           arena, &parsed, &problem);
    return status == STATUS_OK && named_field_copy(message, parsed, name) ? path : entry;
}

struct Google__Protobuf__FieldMask *named_fields_set(struct arena *arena,
                                                     ProtobufCMessage *message,
                                                     const char *const *entries,
                                                     size_t count)
{
    const char **paths = (const char **)arena_alloc(arena, count * sizeof *paths);
    for (size_t i = 0; i < count; i++) {
        paths[i] = named_field_set(arena, message, entries[i]);
    }
    return convert_mask(arena, paths, count);
}

char *named_field_json(const ProtobufCMessage *message, const char *name)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    ProtobufCMessage *alone = message_new(message->descriptor, &arena);
    (void)named_field_copy(alone, message, name);
    /* The text is {"name":value}, or {}. */
    const char *colon = strchr(
        message_json_text(alone, MESSAGE_JSON_PROTO_NAMES | MESSAGE_JSON_NUMBERS, &arena),
        ':');
    char *value = colon != NULL ? strndup(colon + 1, strlen(colon + 1) - 1) : NULL;
    arena_close(&arena);
    return value;
}
