/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rows of a file, or of standard input as they come: CSV whose first line names the columns,
 * or lines of JSON objects with the same names. A row that is wrong costs itself alone.
 */
#ifndef SOUK_CLIENT_CLI_ROW_FILE_H
#define SOUK_CLIENT_CLI_ROW_FILE_H

#include "client/cli/formats/csv_reader.h"

enum {
    ROW_FILE_COLUMNS_MAX = 16,
};

struct row_file {
    const char *const *columns; /* `column_count` names */
    size_t column_count;
    unsigned required; /* so many of them, from the first on, have to be there */
    /* Rows count from 1, below the names. `fields` stand in the order of `columns`, and are
     * "" where absent; borrowed. False ends the reading. */
    bool (*row)(void *context, uint64_t number, const char *const *fields);
    bool (*bad)(void *context, uint64_t number, const char *reason);
    bool (*rest)(void *context); /* nothing more is there yet; may be NULL */
    void *context;
};

/* "-" is standard input. CANCELLED: a callback wanted no more, or Ctrl-C. Else IO or INVALID
 * with a sentence about the file. */
MUST_USE enum status row_file_read(const char *path, const struct row_file *file,
                                   struct problem *problem);

#endif
