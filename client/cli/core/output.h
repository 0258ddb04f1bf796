/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a command found, in three views of one JSON value: a table for people, one JSON
 * object for scripts, one line per row for pipes. Data goes to `data` (stdout) and
 * nothing else does; talk goes to stderr.
 */
#ifndef SOUK_CLIENT_CLI_OUTPUT_H
#define SOUK_CLIENT_CLI_OUTPUT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "client/include/souk/souk.h"

enum output_format {
    OUTPUT_TABLE,
    OUTPUT_JSON,
    OUTPUT_JSONL,
};

/* How the one value of OUTPUT_JSON is written. */
enum output_syntax {
    OUTPUT_SYNTAX_JSON,
    OUTPUT_SYNTAX_YAML,
    OUTPUT_SYNTAX_CSV, /* only its rows */
};

struct output {
    enum output_format format;
    enum output_syntax syntax;
    FILE *data;
    int write_errno; /* of the first write to `data` that failed; else 0 */
};

/* A column of the table view: its title, and the key of the row it shows. */
struct output_column {
    const char *title;
    const char *key;
    bool right;
};

/* Sets the format and the syntax from the value of -o. */
bool output_format_parse(const char *text, struct output *output);

/*
 * Rows under a name: {"levels": [...]}. `extra` (may be NULL) is merged into the JSON
 * object. Both references are taken. Columns end with a zeroed one; only a table
 * needs them.
 */
void output_rows(struct output *output, const char *name,
                 const struct output_column *columns, json_t *rows, json_t *extra);
/* One thing; the table view has a line per member. The reference is taken. */
void output_object(struct output *output, json_t *object);

/* Whether every write to `data` has succeeded so far. Call it right after writing, on the same
 * thread, because it takes the cause from errno. */
bool output_check(struct output *output);
/* Flushes `data`, and returns as output_check. */
bool output_flush(struct output *output);

/* Building blocks: members are left out when empty. */
void output_text(json_t *object, const char *key, const char *text);
void output_time(json_t *object, const char *key, int64_t time_ms);
void output_money(json_t *object, const char *key, const struct souk_money *money);
/* Always there. */
void output_number(json_t *object, const char *key, int64_t number);

/* "on_hand" and so on, with what is in it: all that a movement may change. */
struct output_bucket {
    const char *name;
    size_t offset; /* in a souk_stock_level */
};
enum {
    OUTPUT_BUCKETS = 8,
};
extern const struct output_bucket output_buckets[OUTPUT_BUCKETS];
int64_t output_bucket_units(const struct souk_stock_level *level, size_t bucket);

/* "receipt" for SOUK_REASON_RECEIPT and so on; static storage. */
const char *output_reason_name(enum souk_stock_reason reason);
bool output_reason_parse(const char *name, enum souk_stock_reason *out_reason);
/* "on_hand" and so on, up to `last`: SOUK_BUCKET_INCOMING is the last that holds units. */
bool output_bucket_parse(const char *name, enum souk_stock_bucket last,
                         enum souk_stock_bucket *out_bucket);
const char *output_event_name(enum souk_event_kind kind);
bool output_event_parse(const char *name, enum souk_event_kind *out_kind);

#endif
