/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file as a table of named cells in UTF-8, whatever wrote it: CSV or JSON in any encoding
 * of decoder.h or a sheet of a workbook, with title rows above the header, empty rows and trailing separators, or a
 * file of rejected rows. Input comes in pieces of any size; memory is bounded.
 */
#ifndef SOUK_CLIENT_CLI_TABLE_H
#define SOUK_CLIENT_CLI_TABLE_H

#include "client/cli/formats/csv_reader.h"
#include "client/cli/formats/json_rows.h"
#include "client/cli/formats/workbook.h"
#include "shard/base/buffer.h"

enum {
    TABLE_TITLE_ROWS_MAX = 30,
};

enum table_kind {
    TABLE_DATA,
    TABLE_BAD,        /* `fault` says why */
    TABLE_BLANK_LINE, /* nothing but white space */
    TABLE_NO_DATA,    /* only separators */
    TABLE_SUMMARY,    /* the header again, or a row of totals */
};

/* Borrowed until the callback returns. */
struct table_row {
    enum table_kind kind;
    uint64_t line;
    const char *fault;
    const char *const *names; /* of a JSON row; NULL: those of the header */
    const char **cells;       /* a consumer may replace them */
    size_t count;
    size_t nested_count;        /* as in struct json_columns */
    const bool *numeric;        /* as in struct csv_row */
    const char *const *formats; /* likewise */
    const char *text; /* a JSON row, or the first line of a broken row; else NULL */
    /* The fields as the file has them, for a stream's checksum. None if strict CSV would not
     * accept the row. */
    const char *const *raw;
    size_t raw_count;
    bool tolerated; /* a strict reader of UTF-8 CSV would have rejected the row */
    bool western;   /* read as Windows-1252 */
};

enum table_verdict {
    TABLE_TITLE,    /* look further */
    TABLE_HEADER,   /* the names stay valid as long as the table */
    TABLE_HEADLESS, /* the row is data, and there is no header */
    TABLE_STOP,
};

struct table_callbacks {
    /* CSV only: each row until one is the header. */
    enum table_verdict (*header)(void *context, const struct table_row *row);
    /* False ends the reading with STATUS_CANCELLED. */
    bool (*row)(void *context, struct table_row *row);
    json_rows_object *object; /* in place of `row`, for JSON that is not flat */
    void *context;
};

/* What has been found out about the file. */
struct table_shape {
    bool json;
    bool workbook;
    bool beside; /* its sheet has values to the right of the header, which are left out */
    bool rejects;   /* written by rejects.h; its first three columns are left out */
    bool broken;    /* a line before the header could not be parsed */
    bool late_json; /* one such line looks like JSON */
    char separator;
    uint64_t header_line; /* 0: none so far */
    const char *encoding; /* as decoder_encoding */
};

struct table;

struct table *table_new(const char *encoding, const struct table_callbacks *callbacks);
/* INVALID with a problem; CANCELLED when a callback wanted no more. */
MUST_USE enum status table_feed(struct table *table, struct slice piece,
                                struct problem *problem);
MUST_USE enum status table_finish(struct table *table, struct problem *problem);
/* In place of table_feed: one JSON object, whose text ends in a NUL. */
void table_feed_object(struct table *table, uint64_t line, struct slice text);
/* In place of table_feed and table_finish: a whole sheet. */
MUST_USE enum status table_read_sheet(struct table *table, struct workbook *workbook,
                                      size_t sheet, struct problem *problem);
/* Whether the last line has come without its end, so that it may go on. */
bool table_cut(const struct table *table);
/* From here on, missing cells at the end of a complete line are empty, not a fault. */
void table_allow_short_rows(struct table *table);
const struct table_shape *table_shape(const struct table *table);
/* The header or a row as they follow "line,reason,message," in a file of rejected rows, with
 * a NUL, appended to `out`. */
void table_write_header(const struct table *table, struct buffer *out);
void table_write_row(const struct table_row *row, struct buffer *out);
void table_free(struct table *table);

#endif
