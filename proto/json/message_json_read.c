/* SPDX-License-Identifier: Apache-2.0 */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/json/field_mask.h"
#include "proto/json/message_field.h"
#include "proto/json/message_json.h"
#include "proto/json/well_known.h"
#include "shard/base/base64.h"

/* Below this magnitude a double holds every integer exactly. */
static const double EXACT_INTEGER_LIMIT = 0x1p53;
/* The smallest magnitude that rounds to an infinite float. */
static const double FLOAT_LIMIT = 0x1.ffffffp127;

struct reader {
    struct arena *arena;
    struct problem problem; /* its field is the path of the value being read */
    unsigned depth;
};

static void text_append(char *text, size_t capacity, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static enum status read_fail(struct reader *reader, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Replaces what is not printable ASCII: the input may be hostile, and be cut anywhere. */
static void text_append_list(char *text, size_t capacity, const char *format,
                             va_list arguments) __attribute__((format(printf, 3, 0)));
static void text_append_list(char *text, size_t capacity, const char *format,
                             va_list arguments)
{
    size_t size = strlen(text);
    if (vsnprintf(text + size, capacity - size, format, arguments) >=
        (int)(capacity - size)) {
        memcpy(text + capacity - sizeof "...", "...", sizeof "...");
    }
    for (char *at = text + size; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || (unsigned char)*at > '~') {
            *at = '?';
        }
    }
}

static void text_append(char *text, size_t capacity, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    text_append_list(text, capacity, format, arguments);
    va_end(arguments);
}

/* Appends to the error message. */
static enum status read_fail(struct reader *reader, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    text_append_list(reader->problem.message, sizeof reader->problem.message, format,
                     arguments);
    va_end(arguments);
    return STATUS_INVALID;
}

/* The value of a JSON number, or of a string that holds one. */
static bool number_of(const json_t *json, double *out_number)
{
    json_t *parsed = NULL;
    if (json_is_string(json)) {
        json = parsed = json_loads(json_string_value(json),
                                   JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL, NULL);
    }
    bool valid = json_is_number(json);
    *out_number = json_number_value(json);
    json_decref(parsed);
    return valid;
}

static bool integer_of(const json_t *json, bool *out_negative, uint64_t *out_magnitude)
{
    const char *text = json_string_value(json);
    double real = 0;
    if (json_is_integer(json)) {
        json_int_t number = json_integer_value(json);
        *out_negative = number < 0;
        *out_magnitude = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;
        return true;
    }
    if (text != NULL) {
        *out_negative = text[0] == '-';
        text += *out_negative;
        if (text[0] != '\0' && text[strspn(text, "0123456789")] == '\0') {
            errno = 0;
            *out_magnitude = strtoull(text, NULL, 10);
            return errno == 0;
        }
    }
    /* 1e3 and 5.0 are integers too. */
    if (!number_of(json, &real) || fabs(real) >= EXACT_INTEGER_LIMIT) {
        return false;
    }
    *out_negative = real < 0;
    *out_magnitude = (uint64_t)fabs(real);
    return (double)*out_magnitude == fabs(real);
}

static enum status read_integer(struct reader *reader,
                                const ProtobufCFieldDescriptor *field, const json_t *json,
                                void *out_value)
{
    bool wide = message_field_stride(field) == sizeof(uint64_t);
    uint64_t most = wide ? UINT64_MAX : UINT32_MAX;
    uint64_t most_negative = 0;
    uint64_t magnitude = 0;
    bool negative = false;
    if (!message_field_is_unsigned(field)) {
        most /= 2;
        most_negative = most + 1;
    }
    if (!integer_of(json, &negative, &magnitude) ||
        magnitude > (negative ? most_negative : most)) {
        return read_fail(reader, "expected an integer from %s%" PRIu64 " to %" PRIu64,
                         most_negative > 0 ? "-" : "", most_negative, most);
    }
    uint64_t bits = negative ? 0 - magnitude : magnitude;
    if (wide) {
        *(uint64_t *)out_value = bits;
    } else {
        *(uint32_t *)out_value = (uint32_t)bits;
    }
    return STATUS_OK;
}

static enum status read_real(struct reader *reader, bool single, const json_t *json,
                             void *out_value)
{
    const char *text = json_is_string(json) ? json_string_value(json) : "";
    double number = 0;
    if (strcmp(text, "NaN") == 0) {
        number = (double)NAN;
    } else if (strcmp(text, "Infinity") == 0 || strcmp(text, "-Infinity") == 0) {
        number = text[0] == '-' ? -HUGE_VAL : HUGE_VAL;
    } else if (!number_of(json, &number)) {
        return read_fail(reader, "expected a number");
    } else if (single && fabs(number) >= FLOAT_LIMIT) {
        return read_fail(reader, "the number is too large for a float");
    }
    if (single) {
        *(float *)out_value = (float)number;
    } else {
        *(double *)out_value = number;
    }
    return STATUS_OK;
}

/* The value whose name is `text` without the prefix of the type's UNSPECIFIED, in lower case. */
static const ProtobufCEnumValue *enum_by_short_name(const ProtobufCEnumDescriptor *type,
                                                    const char *text)
{
    const char *first = type->values[0].name, *end = strstr(first, "UNSPECIFIED");
    for (unsigned i = 1; end != NULL && *text >= 'a' && i < type->n_values; i++) {
        const char *name = type->values[i].name;
        size_t prefix = (size_t)(end - first);
        if (strncmp(name, first, prefix) == 0 && strcasecmp(name + prefix, text) == 0) {
            return &type->values[i];
        }
    }
    return NULL;
}

static enum status read_enum(struct reader *reader, const ProtobufCFieldDescriptor *field,
                             const json_t *json, void *out_value)
{
    const ProtobufCEnumDescriptor *type = field->descriptor;
    const ProtobufCEnumValue *named = NULL;
    if (json_is_number(json)) {
        return read_integer(reader, field, json, out_value);
    }
    if (json_is_string(json)) {
        named =
            protobuf_c_enum_descriptor_get_value_by_name(type, json_string_value(json));
        named = named != NULL ? named : enum_by_short_name(type, json_string_value(json));
    }
    if (named == NULL) {
        for (unsigned i = 0; i < type->n_values; i++) {
            read_fail(reader, "%s%s", i == 0 ? "expected one of " : ", ",
                      type->values[i].name);
        }
        return STATUS_INVALID;
    }
    *(int *)out_value = named->value;
    return STATUS_OK;
}

static bool read_base64(struct reader *reader, struct slice text,
                        ProtobufCBinaryData *out)
{
    out->data = arena_alloc(reader->arena, text.size + 1);
    return base64_decode(text, BASE64_JSON, out->data, &out->len);
}

static enum status read_scalar(struct reader *reader,
                               const ProtobufCFieldDescriptor *field, const json_t *json,
                               void *out_value)
{
    ProtobufCType type = field->type;
    const char *text = json_string_value(json);
    if (type == PROTOBUF_C_TYPE_STRING) {
        if (text == NULL) {
            return read_fail(reader, "expected a string");
        }
        *(char **)out_value = arena_string(reader->arena, text);
        return STATUS_OK;
    }
    if (type == PROTOBUF_C_TYPE_BOOL) {
        *(protobuf_c_boolean *)out_value = json_is_true(json);
        return json_is_boolean(json) ? STATUS_OK
                                     : read_fail(reader, "expected true or false");
    }
    if (type == PROTOBUF_C_TYPE_BYTES) {
        return text != NULL && read_base64(reader, slice_from_string(text), out_value)
                   ? STATUS_OK
                   : read_fail(reader, "expected a base64 string");
    }
    if (type == PROTOBUF_C_TYPE_FLOAT || type == PROTOBUF_C_TYPE_DOUBLE) {
        return read_real(reader, type == PROTOBUF_C_TYPE_FLOAT, json, out_value);
    }
    return type == PROTOBUF_C_TYPE_ENUM ? read_enum(reader, field, json, out_value)
                                        : read_integer(reader, field, json, out_value);
}

static enum status read_map_key(struct reader *reader, const char *key,
                                ProtobufCMessage *entry)
{
    const ProtobufCFieldDescriptor *field = &entry->descriptor->fields[0];
    bool boolean = field->type == PROTOBUF_C_TYPE_BOOL &&
                   (strcmp(key, "true") == 0 || strcmp(key, "false") == 0);
    json_t *json = boolean ? json_boolean(key[0] == 't') : json_string(key);
    enum status status =
        read_scalar(reader, field, json, message_member(entry, field->offset));
    json_decref(json);
    return status;
}

/* The field that `key` names in either spelling. */
static enum status read_field_name(struct reader *reader,
                                   const ProtobufCMessageDescriptor *descriptor,
                                   const json_t *object, const char *key,
                                   const ProtobufCFieldDescriptor **out_field)
{
    *out_field = protobuf_c_message_descriptor_get_field_by_name(descriptor, key);
    for (unsigned i = 0; *out_field == NULL && i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &descriptor->fields[i];
        char name[MESSAGE_FIELD_NAME_BYTES];
        message_field_json_name(field, name);
        if (strcmp(name, key) == 0) {
            if (json_object_get(object, field->name) != NULL) {
                return read_fail(reader, "the field is also given as %s", field->name);
            }
            *out_field = field;
        }
    }
    if (*out_field != NULL) {
        return STATUS_OK;
    }
    read_fail(reader, "unknown field; %s has%s", descriptor->short_name,
              descriptor->n_fields == 0 ? " none" : "");
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        read_fail(reader, "%s %s", i > 0 ? "," : "", descriptor->fields[i].name);
    }
    return STATUS_INVALID;
}

static enum status read_select_oneof(struct reader *reader,
                                     const ProtobufCFieldDescriptor *field,
                                     ProtobufCMessage *message)
{
    uint32_t *selected = message_member(message, field->quantifier_offset);
    if (*selected != 0) {
        const ProtobufCFieldDescriptor *other =
            protobuf_c_message_descriptor_get_field(message->descriptor, *selected);
        return read_fail(reader, "only one of %s and %s may be set", other->name,
                         field->name);
    }
    *selected = field->id;
    return STATUS_OK;
}

/* NOLINTBEGIN(misc-no-recursion): limited by MESSAGE_JSON_DEPTH_MAX. */

static enum status read_message(struct reader *reader, json_t *json,
                                ProtobufCMessage *message);

static enum status read_value(struct reader *reader,
                              const ProtobufCFieldDescriptor *field, json_t *json,
                              void *out_value)
{
    if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
        return read_scalar(reader, field, json, out_value);
    }
    ProtobufCMessage *message = message_new(field->descriptor, reader->arena);
    *(ProtobufCMessage **)out_value = message;
    return read_message(reader, json, message);
}

/* Makes room for the values of a repeated field. */
static void *read_allocate(struct reader *reader, const ProtobufCFieldDescriptor *field,
                           size_t count, ProtobufCMessage *message)
{
    void *values = arena_alloc(reader->arena, count * message_field_stride(field));
    *(void **)message_member(message, field->offset) = values;
    *(size_t *)message_member(message, field->quantifier_offset) = count;
    return values;
}

static enum status read_map(struct reader *reader, const ProtobufCFieldDescriptor *field,
                            json_t *json, ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *type = field->descriptor;
    char *path = reader->problem.field;
    size_t path_size = strlen(path);
    const char *key = NULL;
    json_t *value = NULL;
    if (!json_is_object(json)) {
        return read_fail(reader, "expected an object");
    }
    ProtobufCMessage **entries =
        read_allocate(reader, field, json_object_size(json), message);
    json_object_foreach(json, key, value)
    {
        ProtobufCMessage *entry = message_new(type, reader->arena);
        *entries++ = entry;
        text_append(path, sizeof reader->problem.field, "[%s]", key);
        TRY(read_map_key(reader, key, entry));
        TRY(read_value(reader, &type->fields[1], value,
                       message_member(entry, type->fields[1].offset)));
        path[path_size] = '\0';
    }
    return STATUS_OK;
}

static enum status read_array(struct reader *reader,
                              const ProtobufCFieldDescriptor *field, json_t *json,
                              ProtobufCMessage *message)
{
    char *path = reader->problem.field;
    size_t path_size = strlen(path);
    if (!json_is_array(json)) {
        return read_fail(reader, "expected an array");
    }
    char *values = read_allocate(reader, field, json_array_size(json), message);
    for (size_t i = 0; i < json_array_size(json); i++) {
        text_append(path, sizeof reader->problem.field, "[%zu]", i);
        TRY(read_value(reader, field, json_array_get(json, i),
                       values + i * message_field_stride(field)));
        path[path_size] = '\0';
    }
    return STATUS_OK;
}

static enum status read_field(struct reader *reader,
                              const ProtobufCFieldDescriptor *field, json_t *json,
                              ProtobufCMessage *message)
{
    if (json_is_null(json)) {
        return STATUS_OK;
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return message_field_is_map(message->descriptor, field)
                   ? read_map(reader, field, json, message)
                   : read_array(reader, field, json, message);
    }
    if (message_field_in_oneof(field)) {
        TRY(read_select_oneof(reader, field, message));
    }
    return read_value(reader, field, json, message_member(message, field->offset));
}

static bool field_is_mask(const ProtobufCFieldDescriptor *field)
{
    const ProtobufCMessageDescriptor *type = field->descriptor;
    return field->type == PROTOBUF_C_TYPE_MESSAGE &&
           strcmp(type->name, "google.protobuf.FieldMask") == 0;
}

/* Once the rest of the message is read. */
static enum status read_check_mask(struct reader *reader, const char *key, json_t *mask,
                                   const ProtobufCMessage *message)
{
    char *path = reader->problem.field;
    struct field_mask_ambiguity keys;
    if (!json_is_string(mask) ||
        !field_mask_is_ambiguous(json_string_value(mask), message, reader->arena,
                                 &keys)) {
        return STATUS_OK;
    }
    text_append(path, sizeof reader->problem.field, "%s%s", path[0] != '\0' ? "." : "",
                key);
    return read_fail(reader,
                     "attribute names are not converted from camelCase; use "
                     "attributes.%s to write that attribute, or attributes.`%s` to "
                     "remove this one",
                     keys.converted, keys.written);
}

static enum status read_message(struct reader *reader, json_t *json,
                                ProtobufCMessage *message)
{
    const char *mask_key = NULL;
    const struct well_known *type = well_known_find(message->descriptor);
    char *path = reader->problem.field;
    size_t path_size = strlen(path);
    const char *key = NULL;
    json_t *value = NULL;
    if (type != NULL) {
        return json_is_string(json) &&
                       type->parse(json_string_value(json), reader->arena, message)
                   ? STATUS_OK
                   : read_fail(reader, "expected %s", type->expected);
    }
    if (!json_is_object(json)) {
        return read_fail(reader, "expected an object (%s)", message->descriptor->name);
    }
    if (++reader->depth > MESSAGE_JSON_DEPTH_MAX) {
        return read_fail(reader, "messages are nested more than %d deep",
                         MESSAGE_JSON_DEPTH_MAX);
    }
    json_object_foreach(json, key, value)
    {
        const ProtobufCFieldDescriptor *field = NULL;
        text_append(path, sizeof reader->problem.field, "%s%s", path_size > 0 ? "." : "",
                    key);
        TRY(read_field_name(reader, message->descriptor, json, key, &field));
        TRY(read_field(reader, field, value, message));
        mask_key = field_is_mask(field) ? key : mask_key;
        path[path_size] = '\0';
    }
    reader->depth--;
    return mask_key != NULL ? read_check_mask(reader, mask_key,
                                              json_object_get(json, mask_key), message)
                            : STATUS_OK;
}

/* NOLINTEND(misc-no-recursion) */

enum status message_json_read(const ProtobufCMessageDescriptor *descriptor,
                              struct slice text, struct arena *arena,
                              ProtobufCMessage **out_message, struct problem *problem)
{
    struct reader reader = {.arena = arena, .problem.status = STATUS_INVALID};
    ProtobufCMessage *message = message_new(descriptor, arena);
    json_error_t error;
    /* Some Windows editors start a file with a byte order mark; RFC 8259 lets us skip it. */
    if (text.size >= 3 && memcmp(text.data, "\xef\xbb\xbf", 3) == 0) {
        text = slice_of(text.data + 3, text.size - 3);
    }
    json_t *json = json_loadb(text.size > 0 ? (const char *)text.data : "", text.size,
                              JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, &error);
    enum status status = STATUS_INVALID;
    if (json != NULL) {
        status = read_message(&reader, json, message);
        json_decref(json);
    } else if (json_error_code(&error) == json_error_null_character) {
        read_fail(&reader, "invalid JSON at line %d, column %d: a string contains NUL",
                  error.line, error.column);
    } else {
        read_fail(&reader, "invalid JSON at line %d, column %d: %s%s", error.line,
                  error.column, error.text,
                  json_error_code(&error) == json_error_numeric_overflow
                      ? "; put integers above 2^63 - 1 in quotes"
                      : "");
    }
    if (status == STATUS_OK) {
        *out_message = message;
    } else {
        *problem = reader.problem;
    }
    return status;
}
