/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lines of JSON as rows: each line is an object, its keys are the names of the columns. So
 * what takes rows of a CSV file takes these too. A broken line costs itself alone.
 */
#ifndef SOUK_CLIENT_CLI_JSON_ROWS_H
#define SOUK_CLIENT_CLI_JSON_ROWS_H

#include "client/cli/formats/csv_reader.h"

struct json_rows;

/* Whether a file that begins so holds lines of JSON: the first thing in it is an object, and
 * no CSV file of ours begins so. */
bool json_rows_begin(struct slice piece);
/* Rows have names; texts are fields as they are, all else as JSON says it, null is an empty
 * field. */
struct json_rows *json_rows_new(const struct csv_callbacks *callbacks);
/* CANCELLED when a callback said so. */
MUST_USE enum status json_rows_feed(struct json_rows *rows, struct slice piece);
MUST_USE enum status json_rows_finish(struct json_rows *rows);
void json_rows_free(struct json_rows *rows);

#endif
