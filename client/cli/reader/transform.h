/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the records of a file or a topic into rows. It unwraps an envelope, expands one list, filters
 * by any column and finds a record's id. Pure.
 */
#ifndef SOUK_CLIENT_CLI_READER_TRANSFORM_H
#define SOUK_CLIENT_CLI_READER_TRANSFORM_H

#include "client/cli/reader/mapping.h"

enum {
    TRANSFORM_ITEMS_MAX = 1000, /* of a list that is expanded */
};

/* The options of the command line that transform_option reads. */
#define TRANSFORM_OPTIONS "unwrap|expand|where|record-id|binary-decimal"

/* What a topic says about the next record, beside its value. */
struct transform_message {
    json_t *attributes; /* of a CloudEvent in binary mode; borrowed, or NULL */
    bool tombstone;     /* the record is the key of a deleted row */
};

struct transform_output {
    /* Returns false to end the reading. */
    bool (*row)(void *context, struct table_row *row, const struct row_record *record);
    void *context;
};

/* What the records so far have been. */
struct transform_findings {
    bool expanded; /* one gave several rows */
    bool
        changes; /* one was a message about a change, so later rows replace earlier ones */
};

struct transform;

/* The schema and the rules of `mapping` are consulted for each record. */
struct transform *transform_new(const struct mapping *mapping,
                                struct transform_output output);
void transform_free(struct transform *transform);
/* Returns NULL, or the form that the value should have. Other options are ignored. */
const char *transform_option(struct transform *transform, const char *name,
                             const char *value);
/* Starts a pass. With `repeats_pass`, the server finds repeated record ids, so none is remembered. */
void transform_begin(struct transform *transform, bool repeats_pass);
void transform_set_message(struct transform *transform, struct transform_message message);
struct transform_findings transform_findings(const struct transform *transform);

/* These two take what a table has read, and return what the output returned. `object` is changed. */
bool transform_object(struct transform *transform, uint64_t line, json_t *object,
                      const char *text);
bool transform_cells(struct transform *transform, struct table_row *source);
/* Applies row->record to the fields of a row that is filled. */
void transform_apply(struct transform *transform, struct row *row);
/* Skips the row of a CloudEvent that is older than an earlier one about its key. */
void transform_skip_older(struct transform *transform, struct row *row);
/* Returns a column of --where that none of the records so far has had, or NULL. */
const char *transform_unknown_filter(const struct transform *transform);
/* Makes a negative level 0, because rejecting it would leave the previous quantity for sale. */
void transform_clamp_level(const struct transform *transform, struct row *row);
/* Whether --where or --record-id names this column, or it states a change. */
bool transform_consults(const struct transform *transform, const char *column);

#endif
