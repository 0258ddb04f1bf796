/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/json/field_mask.h"

#include <string.h>

#include "proto/google/protobuf/field_mask.pb-c.h"
#include "proto/json/message_field.h"

/* The API's only list whose elements a mask selects, by their `name`. */
#define KEYED_FIELD  "attributes"
#define KEYED_PREFIX KEYED_FIELD "."

struct mask_path {
    char *text;
    const char *bare_key; /* within text; NULL: it has no key, or a quoted one */
};

/* NULL for a path without a key. */
static const char *path_key(const char *path)
{
    size_t size = strlen(KEYED_PREFIX);
    return strncmp(path, KEYED_PREFIX, size) == 0 ? path + size : NULL;
}

/* `out` has room for 2 * size + 1 bytes. */
static void snake_case(const char *text, size_t size, char *out)
{
    for (size_t i = 0; i < size; i++) {
        bool capital = text[i] >= 'A' && text[i] <= 'Z';
        if (capital) {
            *out++ = '_';
        }
        *out++ = (char)(capital ? text[i] - 'A' + 'a' : text[i]);
    }
    *out = '\0';
}

/* Returns the closing backtick of the quoted key at `key`, or NULL. */
static const char *quoted_end(const char *key)
{
    const char *end = strchr(key + 1, '`');
    while (end != NULL && end[1] == '`') {
        end = strchr(end + 2, '`');
    }
    return end;
}

/* Consumes one path, up to the next comma or the end. */
static bool path_take(const char **text, struct arena *arena, struct mask_path *out)
{
    const char *start = *text, *key = path_key(start);
    bool quoted = key != NULL && *key == '`';
    const char *end = quoted ? quoted_end(key) : start + strcspn(start, ",");
    if (end == NULL || end == start) {
        return false;
    }
    size_t size = (size_t)(end - start);
    *out = (struct mask_path){.text = arena_zalloc(arena, 2 * size + 1)};
    if (key == NULL) {
        snake_case(start, size, out->text);
    } else if (!quoted) {
        memcpy(out->text, start, size);
        out->bare_key = path_key(out->text);
    } else {
        char *next = stpcpy(out->text, KEYED_PREFIX);
        for (const char *at = key + 1; at < end; at += *at == '`' ? 2 : 1) {
            *next++ = *at;
        }
    }
    *text = end + quoted;
    return **text == ',' || **text == '\0';
}

bool field_mask_parse(const char *text, struct arena *arena, ProtobufCMessage *message)
{
    Google__Protobuf__FieldMask *mask = (void *)message;
    size_t count_max = 1;
    if (*text == '\0') {
        return true;
    }
    for (const char *at = text; *at != '\0'; at++) {
        count_max += *at == ',';
    }
    mask->paths = arena_alloc(arena, count_max * sizeof *mask->paths);
    do {
        struct mask_path path;
        if (!path_take(&text, arena, &path)) {
            return false;
        }
        mask->paths[mask->n_paths++] = path.text;
    } while (*text++ == ',');
    return true;
}

static void key_format(const char *key, struct buffer *out)
{
    bool quoted = key[0] == '`' || strchr(key, ',') != NULL;
    buffer_append(out, KEYED_PREFIX "`", strlen(KEYED_PREFIX) + quoted);
    for (; *key != '\0'; key++) {
        buffer_append(out, key, 1);
        buffer_append(out, key, quoted && *key == '`');
    }
    buffer_append(out, "`", quoted);
}

static void names_format(const char *path, struct buffer *out)
{
    for (const char *at = path; *at != '\0'; at++) {
        char character = *at;
        if (character == '_' && at[1] >= 'a' && at[1] <= 'z') {
            character = (char)(*++at - 'a' + 'A');
        }
        buffer_append(out, &character, 1);
    }
}

bool field_mask_format(const ProtobufCMessage *message, struct buffer *out)
{
    const Google__Protobuf__FieldMask *mask = (const void *)message;
    for (size_t i = 0; i < mask->n_paths; i++) {
        const char *key = path_key(mask->paths[i]);
        buffer_append(out, ",", i > 0);
        if (key != NULL) {
            key_format(key, out);
        } else {
            names_format(mask->paths[i], out);
        }
    }
    return true;
}

/* No values if the message has no such field of this type. */
static struct message_values values_named(const ProtobufCMessage *message,
                                          const char *name, ProtobufCType type)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    return field != NULL && field->type == type ? message_field_values(message, field)
                                                : (struct message_values){0};
}

static bool resource_has_key(const ProtobufCMessage *resource, const char *key)
{
    struct message_values items =
        values_named(resource, KEYED_FIELD, PROTOBUF_C_TYPE_MESSAGE);
    for (size_t i = 0; i < items.count; i++) {
        const ProtobufCMessage *const *item =
            (const void *)(items.first + i * items.stride);
        struct message_values name = values_named(*item, "name", PROTOBUF_C_TYPE_STRING);
        if (name.count == 1 &&
            strcmp(*(const char *const *)(const void *)name.first, key) == 0) {
            return true;
        }
    }
    return false;
}

static bool request_has_key(const ProtobufCMessage *request, const char *key)
{
    for (unsigned i = 0; i < request->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &request->descriptor->fields[i];
        struct message_values resource = message_field_values(request, field);
        if (field->type == PROTOBUF_C_TYPE_MESSAGE && resource.count == 1 &&
            resource_has_key(
                *(const ProtobufCMessage *const *)(const void *)resource.first, key)) {
            return true;
        }
    }
    return false;
}

/* Does the mask name this key as well? Then the other spelling is a second key. */
static bool mask_has_key(const char *text, const char *key, struct arena *arena)
{
    struct arena scratch;
    struct mask_path path;
    bool found = false;
    arena_init_scratch(&scratch, arena, NULL, 0);
    for (; !found && path_take(&text, &scratch, &path); text += *text == ',') {
        found = path_key(path.text) != NULL && strcmp(path_key(path.text), key) == 0;
    }
    arena_close(&scratch);
    return found;
}

bool field_mask_is_ambiguous(const char *text, const ProtobufCMessage *request,
                             struct arena *arena, struct field_mask_ambiguity *out)
{
    struct mask_path path;
    for (const char *at = text; path_take(&at, arena, &path); at += *at == ',') {
        if (path.bare_key == NULL || request_has_key(request, path.bare_key)) {
            continue;
        }
        char *converted = arena_alloc(arena, 2 * strlen(path.bare_key) + 1);
        snake_case(path.bare_key, strlen(path.bare_key), converted);
        if (request_has_key(request, converted) &&
            !mask_has_key(text, converted, arena)) {
            *out = (struct field_mask_ambiguity){path.bare_key, converted};
            return true;
        }
    }
    return false;
}
