/* SPDX-License-Identifier: Apache-2.0 */
/*
 * JSON objects as rows: the keys are the column names. Strings become fields as they are,
 * null an empty field, and other values their JSON text. The members of an inner object are
 * further columns, named by their dotted path. A broken object costs itself alone.
 */
#ifndef SOUK_CLIENT_CLI_JSON_ROWS_H
#define SOUK_CLIENT_CLI_JSON_ROWS_H

#include "client/cli/formats/csv_reader.h"

struct json_rows;

/* Reads one object per line. With `values` it reads an array, or objects that span lines,
 * and a row's "line" is its position from 1. */
struct json_rows *json_rows_new(const struct csv_callbacks *callbacks, bool values);
/* CANCELLED when a callback said so. */
MUST_USE enum status json_rows_feed(struct json_rows *rows, struct slice piece);
MUST_USE enum status json_rows_finish(struct json_rows *rows);
/* Whether the last line has come without its end. */
bool json_rows_cut(const struct json_rows *rows);
/* Reports one object, whose text ends in a NUL; the result of the callback. */
bool json_rows_parse(struct json_rows *rows, uint64_t line, struct slice text);
void json_rows_free(struct json_rows *rows);

#endif
