/* SPDX-License-Identifier: Apache-2.0 */
/* Numbered rows of a file, or of standard input as they come. */
#ifndef SOUK_CLIENT_CLI_ROW_FILE_H
#define SOUK_CLIENT_CLI_ROW_FILE_H

#include "client/cli/reader/file_reader.h"

struct row_file {
    /* Rows count from 1, below the header; one that is bad comes too. False ends the reading. */
    bool (*row)(void *context, uint64_t number, struct row *row);
    bool (*rest)(void *context); /* nothing more is there yet; may be NULL */
    void *context;
    struct arena *arena; /* for the values of rows */
};

/* "-" is standard input. Prints the reader's warnings. CANCELLED: a callback wanted no more,
 * or Ctrl-C. Else IO or INVALID with a problem. */
MUST_USE enum status row_file_read(struct file_reader *reader, const char *path,
                                   const struct row_file *file, struct problem *problem);

#endif
