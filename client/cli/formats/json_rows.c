/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/json_rows.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/formats/line_reader.h"
#include "shard/base/arena.h"
#include "shard/base/memory.h"

struct json_rows {
    struct csv_callbacks callbacks;
    struct line_reader lines;
    struct arena arena; /* of the row at hand */
};

/* What does not come as text is written as JSON. */
static const char *json_rows_field(struct json_rows *rows, const json_t *value)
{
    const char *kept = "";
    if (json_is_string(value)) {
        return json_string_value(value);
    }
    if (!json_is_null(value)) {
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        kept = arena_string(&rows->arena, text != NULL ? text : "");
        free(text);
    }
    return kept;
}

static bool json_rows_tell(struct json_rows *rows, uint64_t line, json_t *object)
{
    const char *names[CSV_FIELDS_MAX], *fields[CSV_FIELDS_MAX];
    struct csv_row row = {.line = line, .names = names, .fields = fields};
    const char *key;
    json_t *value;
    bool go_on;
    if (json_object_size(object) > CSV_FIELDS_MAX) {
        return rows->callbacks.bad(rows->callbacks.context, line,
                                   "more than 256 members");
    }
    json_object_foreach(object, key, value)
    {
        names[row.count] = key;
        fields[row.count++] = json_rows_field(rows, value);
    }
    go_on = rows->callbacks.row(rows->callbacks.context, &row);
    arena_reset(&rows->arena);
    return go_on;
}

static bool json_rows_line(void *context, uint64_t line, char *text, size_t size)
{
    struct json_rows *rows = context;
    json_error_t error;
    json_t *object;
    bool go_on;
    if (text[strspn(text, " \t")] == '\0' && strlen(text) == size) {
        if (rows->callbacks.blank != NULL) {
            rows->callbacks.blank(rows->callbacks.context, line);
        }
        return true;
    }
    if (size > CSV_ROW_BYTES_MAX) {
        return rows->callbacks.bad(rows->callbacks.context, line, "longer than 64 KiB");
    }
    object = json_loadb(text, size, JSON_REJECT_DUPLICATES, &error);
    if (!json_is_object(object)) {
        json_decref(object);
        return rows->callbacks.bad(rows->callbacks.context, line,
                                   object == NULL ? error.text : "no JSON object");
    }
    go_on = json_rows_tell(rows, line, object);
    json_decref(object);
    return go_on;
}

static bool json_rows_too_long(void *context, uint64_t line)
{
    struct json_rows *rows = context;
    return rows->callbacks.bad(rows->callbacks.context, line, "longer than 64 KiB");
}

bool json_rows_begin(struct slice piece)
{
    size_t i = piece.size >= 3 && memcmp(piece.data, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    while (i < piece.size && isspace(piece.data[i])) {
        i++;
    }
    return i < piece.size && piece.data[i] == '{';
}

struct json_rows *json_rows_new(const struct csv_callbacks *callbacks)
{
    struct json_rows *rows = memory_zalloc(sizeof *rows);
    const struct line_callbacks lines = {
        .line = json_rows_line, .too_long = json_rows_too_long, .context = rows};
    rows->callbacks = *callbacks;
    line_reader_init(&rows->lines, &lines);
    arena_init(&rows->arena, NULL, 0, 0);
    return rows;
}

enum status json_rows_feed(struct json_rows *rows, struct slice piece)
{
    return line_reader_feed(&rows->lines, piece) ? STATUS_OK : STATUS_CANCELLED;
}

enum status json_rows_finish(struct json_rows *rows)
{
    return line_reader_finish(&rows->lines) ? STATUS_OK : STATUS_CANCELLED;
}

void json_rows_free(struct json_rows *rows)
{
    if (rows != NULL) {
        line_reader_close(&rows->lines);
        arena_close(&rows->arena);
        free(rows);
    }
}
