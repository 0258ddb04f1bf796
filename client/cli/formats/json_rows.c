/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/json_rows.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/formats/json_flat.h"
#include "client/cli/formats/line_reader.h"
#include "shard/base/arena.h"
#include "shard/base/memory.h"
#include "shard/base/utf8.h"

enum {
    JSON_ROWS_PATH_BYTES_MAX = 128,
};

struct json_rows {
    struct csv_callbacks callbacks;
    struct line_reader lines;
    json_rows_object *object;
    /* Splitting of values: only brackets and strings are followed, jansson parses the rest. */
    bool values;
    bool begun;
    bool in_array;
    bool in_string;
    bool escaped;
    size_t depth;
    uint64_t number;
    struct buffer value;
};

static const char json_rows_long[] = "longer than 1 MiB";

const char *json_columns_text(const json_t *value, struct arena *arena)
{
    const char *kept;
    char number[32], *text;
    if (json_is_string(value) || json_is_null(value)) {
        return json_is_null(value) ? "" : json_string_value(value);
    }
    if (json_is_integer(value)) {
        snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT,
                 json_integer_value(value));
        return arena_string(arena, number);
    }
    if (json_is_real(value)) {
        /* A double keeps 15 decimal digits, so 19.99 comes back as it was written. */
        snprintf(number, sizeof number, "%.15g", json_real_value(value));
        return arena_string(arena, number);
    }
    text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    kept = arena_string(arena, text != NULL ? text : "");
    free(text);
    return kept;
}

/* `path` is NULL for the row's own object. Inner members beyond the limits are no columns. */
static void json_rows_members(struct arena *arena, json_t *object, const char *path,
                              struct json_columns *columns)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        char name[JSON_ROWS_PATH_BYTES_MAX];
        size_t at = columns->count;
        if (at == CSV_FIELDS_MAX ||
            (path != NULL &&
             (size_t)snprintf(name, sizeof name, "%s.%s", path, key) >= sizeof name)) {
            continue;
        }
        columns->names[at] = path != NULL ? arena_string(arena, name) : key;
        columns->fields[at] = json_columns_text(value, arena);
        columns->numeric[at] = json_is_number(value);
        columns->values[at] = value;
        columns->count++;
    }
}

bool json_columns_fill(struct json_columns *columns, json_t *object, json_t *further,
                       struct arena *arena)
{
    if (json_object_size(object) > CSV_FIELDS_MAX) {
        return false;
    }
    columns->count = 0;
    json_rows_members(arena, object, NULL, columns);
    json_rows_members(arena, further, NULL, columns);
    for (size_t i = 0; i < columns->count; i++) {
        if (json_is_object(columns->values[i])) {
            json_rows_members(arena, columns->values[i], columns->names[i], columns);
        }
    }
    columns->nested_count = columns->count - json_object_size(object);
    return true;
}

bool json_rows_parse(struct json_rows *rows, uint64_t line, struct slice text)
{
    char reason[JSON_ERROR_TEXT_LENGTH + 16] = "not a JSON object";
    struct json_flat flat;
    json_error_t error;
    json_t *object;
    bool go_on;
    if (json_flat_split(text, &flat)) {
        return rows->callbacks.row(rows->callbacks.context,
                                   &(struct csv_row){.line = line,
                                                     .names = flat.names,
                                                     .fields = flat.values,
                                                     .numeric = flat.numeric,
                                                     .count = flat.count,
                                                     .text = (const char *)text.data});
    }
    if (text.size > CSV_ROW_BYTES_MAX) {
        return rows->callbacks.bad(rows->callbacks.context, line, json_rows_long,
                                   slice_of(NULL, 0));
    }
    object = json_loadb((const char *)text.data, text.size,
                        JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (object == NULL) {
        snprintf(reason, sizeof reason, "invalid JSON: %s", error.text);
        utf8_repair(reason);
    }
    go_on =
        json_is_object(object)
            ? rows->object(rows->callbacks.context, line, object, (const char *)text.data)
            : rows->callbacks.bad(rows->callbacks.context, line, reason, text);
    json_decref(object);
    return go_on;
}

static bool json_rows_line(void *context, uint64_t line, char *text, size_t size)
{
    struct json_rows *rows = context;
    if (strspn(text, " \t") < size) {
        return json_rows_parse(rows, line, slice_of(text, size));
    }
    if (rows->callbacks.blank != NULL) {
        rows->callbacks.blank(rows->callbacks.context, line);
    }
    return true;
}

static bool json_rows_too_long(void *context, uint64_t line)
{
    struct json_rows *rows = context;
    return rows->callbacks.bad(rows->callbacks.context, line, json_rows_long,
                               slice_of(NULL, 0));
}

static bool json_rows_value_end(struct json_rows *rows)
{
    size_t size = rows->value.size;
    if (size == 0) {
        return true;
    }
    buffer_append(&rows->value, "", 1);
    buffer_clear(&rows->value);
    return json_rows_parse(rows, ++rows->number, slice_of(rows->value.data, size));
}

static bool json_rows_byte(struct json_rows *rows, uint8_t byte)
{
    bool closes = false;
    if (!rows->begun) {
        rows->in_array = byte == '[';
        rows->begun = byte == '[' || byte == '{';
        if (byte != '{') {
            return true;
        }
    }
    if (rows->in_string) {
        rows->in_string = rows->escaped || byte != '"';
        rows->escaped = !rows->escaped && byte == '\\';
    } else if (rows->depth == 0 && (byte == ',' || byte == ']' || byte <= ' ')) {
        rows->in_array = rows->in_array && byte != ']';
        return json_rows_value_end(rows);
    } else if (byte == '"') {
        rows->in_string = true;
    } else if (byte == '{' || byte == '[') {
        rows->depth++;
    } else if ((byte == '}' || byte == ']') && rows->depth > 0) {
        closes = --rows->depth == 0;
    }
    if (rows->value.size <= CSV_ROW_BYTES_MAX) {
        *buffer_extend(&rows->value, 1) = byte;
    }
    return !closes || json_rows_value_end(rows);
}

struct json_rows *json_rows_new(const struct csv_callbacks *callbacks,
                                json_rows_object *object, bool values)
{
    struct json_rows *rows = memory_zalloc(sizeof *rows);
    const struct line_callbacks lines = {
        .line = json_rows_line, .too_long = json_rows_too_long, .context = rows};
    rows->callbacks = *callbacks;
    rows->values = values;
    line_reader_init(&rows->lines, &lines);
    rows->object = object;
    return rows;
}

enum status json_rows_feed(struct json_rows *rows, struct slice piece)
{
    bool go_on = rows->values || line_reader_feed(&rows->lines, piece);
    for (size_t i = 0; rows->values && go_on && i < piece.size; i++) {
        go_on = json_rows_byte(rows, piece.data[i]);
    }
    return go_on ? STATUS_OK : STATUS_CANCELLED;
}

enum status json_rows_finish(struct json_rows *rows)
{
    bool go_on;
    if (rows->in_array && rows->value.size == 0) {
        go_on = rows->callbacks.bad(rows->callbacks.context, ++rows->number,
                                    "the file ends before the JSON array is closed",
                                    slice_of(NULL, 0));
    } else {
        go_on =
            rows->values ? json_rows_value_end(rows) : line_reader_finish(&rows->lines);
    }
    return go_on ? STATUS_OK : STATUS_CANCELLED;
}

bool json_rows_cut(const struct json_rows *rows)
{
    return rows->lines.kept.size > 0 || rows->value.size > 0 || rows->in_array;
}

void json_rows_free(struct json_rows *rows)
{
    if (rows != NULL) {
        line_reader_close(&rows->lines);
        buffer_close(&rows->value);
        free(rows);
    }
}
