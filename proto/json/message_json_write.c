/* SPDX-License-Identifier: Apache-2.0 */
#include <float.h>
#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/json/message_field.h"
#include "proto/json/message_json.h"
#include "proto/json/well_known.h"
#include "shard/base/base64.h"

enum {
    NUMBER_BYTES = 40,
};

struct writer {
    struct buffer *out;
    unsigned format;
    size_t depth;
    const struct message_json_rows *rows;       /* of a tree */
    const ProtobufCFieldDescriptor *rows_field; /* NULL: none */
};

static void write_text(struct writer *writer, const char *text)
{
    buffer_append(writer->out, text, strlen(text));
}

static void write_line_break(struct writer *writer)
{
    if (writer->format & MESSAGE_JSON_INDENT) {
        write_text(writer, "\n");
        for (size_t i = 0; i < writer->depth; i++) {
            write_text(writer, "  ");
        }
    }
}

static void write_open(struct writer *writer, const char *bracket)
{
    write_text(writer, bracket);
    writer->depth++;
}

/* Starts the member or element with this index. */
static void write_separator(struct writer *writer, size_t index)
{
    write_text(writer, index > 0 ? "," : "");
    write_line_break(writer);
}

static void write_colon(struct writer *writer)
{
    write_text(writer, writer->format & MESSAGE_JSON_INDENT ? ": " : ":");
}

static void write_close(struct writer *writer, const char *bracket, size_t count)
{
    writer->depth--;
    if (count > 0) {
        write_line_break(writer);
    }
    write_text(writer, bracket);
}

static void write_string(struct writer *writer, const char *text)
{
    static const char special[] = "\"\\\n\r\t";
    write_text(writer, "\"");
    while (text != NULL && *text != '\0') {
        size_t plain = 0;
        while ((unsigned char)text[plain] >= ' ' && text[plain] != '"' &&
               text[plain] != '\\' && text[plain] != '\x7f') {
            plain++;
        }
        buffer_append(writer->out, text, plain);
        text += plain;
        if (*text != '\0') {
            const char *found = strchr(special, *text);
            char escape[8];
            if (found != NULL) {
                snprintf(escape, sizeof escape, "\\%c", "\"\\nrt"[found - special]);
            } else {
                snprintf(escape, sizeof escape, "\\u%04x", (unsigned char)*text);
            }
            write_text(writer, escape);
            text++;
        }
    }
    write_text(writer, "\"");
}

void message_json_write_string(const char *text, struct buffer *out)
{
    write_string(&(struct writer){.out = out}, text);
}

static void write_bytes(struct writer *writer, const ProtobufCBinaryData *bytes)
{
    write_text(writer, "\"");
    base64_encode(slice_of(bytes->data, bytes->len), BASE64_JSON,
                  (char *)buffer_extend(writer->out, (bytes->len + 2) / 3 * 4));
    write_text(writer, "\"");
}

/* With the fewest digits that read back as the same value. */
static void write_real(struct writer *writer, double value, bool single)
{
    char text[NUMBER_BYTES];
    if (!isfinite(value)) {
        write_string(writer, isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
        return;
    }
    for (int digits = single ? FLT_DIG : DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++) {
        snprintf(text, sizeof text, "%.*g", digits, value);
        if ((single ? (double)strtof(text, NULL) : strtod(text, NULL)) == value) {
            break;
        }
    }
    char *comma = strchr(text, ','); /* the decimal point of the application's locale */
    if (comma != NULL) {
        *comma = '.';
    }
    /* Parsers read "-0" as the integer 0. */
    write_text(writer, strcmp(text, "-0") == 0 ? "-0.0" : text);
}

/* An integer or a boolean; map keys are always `quoted`. */
static void write_integer(struct writer *writer, const ProtobufCFieldDescriptor *field,
                          const void *value, bool quoted)
{
    ProtobufCType type = field->type;
    char text[NUMBER_BYTES];
    bool wide = message_field_stride(field) == sizeof(uint64_t);
    if (type == PROTOBUF_C_TYPE_BOOL) {
        snprintf(text, sizeof text, "%s",
                 *(const protobuf_c_boolean *)value ? "true" : "false");
    } else if (message_field_is_unsigned(field)) {
        uint64_t number = wide ? *(const uint64_t *)value : *(const uint32_t *)value;
        snprintf(text, sizeof text, "%" PRIu64, number);
        quoted = quoted || number > INT64_MAX;
    } else {
        snprintf(text, sizeof text, "%" PRId64,
                 wide ? *(const int64_t *)value : *(const int32_t *)value);
    }
    if (quoted || (wide && !(writer->format & MESSAGE_JSON_NUMBERS))) {
        write_string(writer, text);
    } else {
        write_text(writer, text);
    }
}

static void write_enum(struct writer *writer, const ProtobufCFieldDescriptor *field,
                       const void *value)
{
    const ProtobufCEnumValue *named =
        protobuf_c_enum_descriptor_get_value(field->descriptor, *(const int *)value);
    if (named != NULL) {
        write_string(writer, named->name);
    } else {
        write_integer(writer, field, value, false);
    }
}

static bool write_well_known(struct writer *writer, const ProtobufCMessage *message)
{
    const struct well_known *type = well_known_find(message->descriptor);
    struct buffer text = {0};
    bool written = type != NULL && type->format(message, &text);
    if (written) {
        buffer_append(&text, "", 1);
        write_string(writer, (const char *)text.data);
    }
    buffer_close(&text);
    return written;
}

static bool value_is_default(const ProtobufCFieldDescriptor *field, const void *value)
{
    static const uint64_t zero = 0;
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        const char *text = *(const char *const *)value;
        return text == NULL || text[0] == '\0';
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        return ((const ProtobufCBinaryData *)value)->len == 0;
    }
    return memcmp(value, &zero, message_field_stride(field)) == 0;
}

static bool field_is_written(const struct writer *writer,
                             const ProtobufCFieldDescriptor *field,
                             struct message_values values)
{
    bool defaults = (writer->format & MESSAGE_JSON_DEFAULTS) != 0;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return defaults || values.count > 0;
    }
    return values.count > 0 && (defaults || message_field_in_oneof(field) ||
                                !value_is_default(field, values.first));
}

static const char *field_key(const struct writer *writer,
                             const ProtobufCFieldDescriptor *field,
                             char room[MESSAGE_FIELD_NAME_BYTES])
{
    if (writer->format & MESSAGE_JSON_PROTO_NAMES) {
        return field->name;
    }
    message_field_json_name(field, room);
    return room;
}

/* NOLINTBEGIN(misc-no-recursion): as deep as the message, which its reader has limited. */

static void write_message(struct writer *writer, const ProtobufCMessage *message);

static void write_value(struct writer *writer, const ProtobufCFieldDescriptor *field,
                        const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        write_message(writer, *(const ProtobufCMessage *const *)value);
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        write_string(writer, *(const char *const *)value);
    } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
        write_bytes(writer, value);
    } else if (field->type == PROTOBUF_C_TYPE_ENUM) {
        write_enum(writer, field, value);
    } else if (field->type == PROTOBUF_C_TYPE_DOUBLE) {
        write_real(writer, *(const double *)value, false);
    } else if (field->type == PROTOBUF_C_TYPE_FLOAT) {
        write_real(writer, (double)*(const float *)value, true);
    } else {
        write_integer(writer, field, value, false);
    }
}

static void write_map_entry(struct writer *writer, const ProtobufCMessage *entry)
{
    const ProtobufCFieldDescriptor *fields = entry->descriptor->fields;
    struct message_values key = message_field_values(entry, &fields[0]);
    struct message_values value = message_field_values(entry, &fields[1]);
    if (fields[0].type == PROTOBUF_C_TYPE_STRING) {
        write_value(writer, &fields[0], key.first);
    } else {
        write_integer(writer, &fields[0], key.first, true);
    }
    write_colon(writer);
    if (value.count > 0) {
        write_value(writer, &fields[1], value.first);
    } else {
        /* An entry without a value stands for the empty message. */
        struct arena arena;
        arena_init(&arena, NULL, 0, 0);
        write_message(writer, message_new(fields[1].descriptor, &arena));
        arena_close(&arena);
    }
}

static void write_repeated(struct writer *writer, const ProtobufCFieldDescriptor *field,
                           struct message_values values, bool map)
{
    write_open(writer, map ? "{" : "[");
    for (size_t i = 0; i < values.count; i++) {
        const void *value = values.first + i * values.stride;
        write_separator(writer, i);
        if (map) {
            write_map_entry(writer, *(const ProtobufCMessage *const *)value);
        } else {
            write_value(writer, field, value);
        }
    }
    write_close(writer, map ? "}" : "]", values.count);
}

static void write_message(struct writer *writer, const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *descriptor = message->descriptor;
    size_t count = 0;
    if (write_well_known(writer, message)) {
        return;
    }
    write_open(writer, "{");
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &descriptor->fields[i];
        struct message_values values = message_field_values(message, field);
        char name[MESSAGE_FIELD_NAME_BYTES];
        if (!field_is_written(writer, field, values)) {
            continue;
        }
        write_separator(writer, count++);
        write_string(writer, field_key(writer, field, name));
        write_colon(writer);
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            write_repeated(writer, field, values,
                           message_field_is_map(descriptor, field));
        } else {
            write_value(writer, field, values.first);
        }
    }
    write_close(writer, "}", count);
}

/* --- Trees: common values are built directly, and the others parsed from their text ---- */

static json_t *tree_parse_written(struct writer *writer)
{
    json_t *value = json_loadb((const char *)writer->out->data, writer->out->size,
                               JSON_DECODE_ANY, NULL);
    buffer_clear(writer->out);
    return value;
}

static json_t *tree_message(struct writer *writer, const ProtobufCMessage *message);

static json_t *tree_value(struct writer *writer, const ProtobufCFieldDescriptor *field,
                          const void *value)
{
    ProtobufCType type = field->type;
    const ProtobufCEnumValue *named =
        type == PROTOBUF_C_TYPE_ENUM
            ? protobuf_c_enum_descriptor_get_value(field->descriptor, *(const int *)value)
            : NULL;
    if (type == PROTOBUF_C_TYPE_MESSAGE) {
        return tree_message(writer, *(const ProtobufCMessage *const *)value);
    }
    if (type == PROTOBUF_C_TYPE_STRING && *(const char *const *)value != NULL) {
        return json_string(*(const char *const *)value);
    }
    if (named != NULL) {
        return json_string_nocheck(named->name);
    }
    if (type == PROTOBUF_C_TYPE_BOOL) {
        return json_boolean(*(const protobuf_c_boolean *)value);
    }
    if (type == PROTOBUF_C_TYPE_INT32 || type == PROTOBUF_C_TYPE_UINT32) {
        return json_integer(type == PROTOBUF_C_TYPE_INT32
                                ? (json_int_t) * (const int32_t *)value
                                : *(const uint32_t *)value);
    }
    if ((writer->format & MESSAGE_JSON_NUMBERS) &&
        (type == PROTOBUF_C_TYPE_INT64 ||
         (type == PROTOBUF_C_TYPE_UINT64 && *(const int64_t *)value >= 0))) {
        return json_integer(*(const int64_t *)value);
    }
    write_value(writer, field, value);
    return tree_parse_written(writer);
}

static json_t *tree_field(struct writer *writer, const ProtobufCMessage *message,
                          const ProtobufCFieldDescriptor *field,
                          struct message_values values)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        return tree_value(writer, field, values.first);
    }
    if (message_field_is_map(message->descriptor, field)) {
        write_repeated(writer, field, values, true);
        return tree_parse_written(writer);
    }
    json_t *array = json_array();
    for (size_t i = 0; i < values.count; i++) {
        json_t *value = tree_value(writer, field, values.first + i * values.stride);
        if (value != NULL && field == writer->rows_field) {
            json_t *row = value;
            value = writer->rows->replace(writer->rows->context, row);
            json_decref(row);
        }
        if (json_array_append_new(array, value) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

static json_t *tree_message(struct writer *writer, const ProtobufCMessage *message)
{
    const struct well_known *type = well_known_find(message->descriptor);
    if (type != NULL && type->format(message, writer->out)) {
        json_t *text =
            json_stringn(writer->out->size > 0 ? (const char *)writer->out->data : "",
                         writer->out->size);
        buffer_clear(writer->out);
        return text;
    }
    json_t *object = json_object();
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        struct message_values values = message_field_values(message, field);
        char name[MESSAGE_FIELD_NAME_BYTES];
        if (field_is_written(writer, field, values) &&
            json_object_set_new_nocheck(object, field_key(writer, field, name),
                                        tree_field(writer, message, field, values)) !=
                0) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

/* NOLINTEND(misc-no-recursion) */

json_t *message_json_tree(const ProtobufCMessage *message, unsigned format,
                          const struct message_json_rows *rows)
{
    struct buffer text = {0};
    struct writer writer = {.out = &text, .format = format, .rows = rows};
    if (rows != NULL) {
        writer.rows_field = protobuf_c_message_descriptor_get_field_by_name(
            message->descriptor, rows->field);
    }
    json_t *tree = tree_message(&writer, message);
    buffer_close(&text);
    return tree;
}

void message_json_write(const ProtobufCMessage *message, unsigned format,
                        struct buffer *out)
{
    struct writer writer = {.out = out, .format = format};
    write_message(&writer, message);
}

const char *message_json_text(const ProtobufCMessage *message, unsigned format,
                              struct arena *arena)
{
    struct buffer text = {0};
    message_json_write(message, format, &text);
    buffer_append(&text, "", 1);
    const char *json = arena_copy(arena, text.data, text.size);
    buffer_close(&text);
    return json;
}
