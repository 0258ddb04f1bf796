/* SPDX-License-Identifier: Apache-2.0 */
/*
 * JSON objects as rows: the keys are the column names. Strings become fields as they are,
 * null an empty field, and other values their JSON text. The members of an inner object are
 * further columns, named by their dotted path. A broken object costs itself alone.
 */
#ifndef SOUK_CLIENT_CLI_JSON_ROWS_H
#define SOUK_CLIENT_CLI_JSON_ROWS_H

#include <jansson.h>

#include "client/cli/formats/csv_reader.h"
#include "shard/base/arena.h"

#define JSON_ROWS_TOO_WIDE "more than 1024 members"

/* The columns of an object, borrowed from it and from an arena. */
struct json_columns {
    const char *names[CSV_FIELDS_MAX];
    const char *fields[CSV_FIELDS_MAX];
    bool numeric[CSV_FIELDS_MAX];
    json_t *values[CSV_FIELDS_MAX];
    size_t count;
    size_t nested_count; /* the last columns are members of objects, named "a.b" */
};

/* The members of `further`, which may be NULL, count as nested. Returns false if there are too many. */
bool json_columns_fill(struct json_columns *columns, json_t *object, json_t *further,
                       struct arena *arena);
const char *json_columns_text(const json_t *value, struct arena *arena);

/* Takes a parsed object, and may change it. Returns false to end the reading. */
typedef bool json_rows_object(void *context, uint64_t line, json_t *object,
                              const char *text);

struct json_rows;

/* Reads one object per line. With `values` it reads an array, or objects that span lines,
 * and a row's "line" is its position from 1. What json_flat.h can split is a row, and any other
 * object goes to `object`. */
struct json_rows *json_rows_new(const struct csv_callbacks *callbacks,
                                json_rows_object *object, bool values);
/* CANCELLED when a callback said so. */
MUST_USE enum status json_rows_feed(struct json_rows *rows, struct slice piece);
MUST_USE enum status json_rows_finish(struct json_rows *rows);
/* Whether the last line has come without its end. */
bool json_rows_cut(const struct json_rows *rows);
/* Reports one object, whose text ends in a NUL; the result of the callback. */
bool json_rows_parse(struct json_rows *rows, uint64_t line, struct slice text);
void json_rows_free(struct json_rows *rows);

#endif
