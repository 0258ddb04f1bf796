/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The undo file of an import, in JSON Lines: a header, the changes of change.h, and a last line that shows it
 * to be complete. It is durable before the import writes, so it lists what the import intended.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_UNDO_FILE_H
#define SOUK_CLIENT_CLI_IMPORT_UNDO_FILE_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

#include "shard/base/status.h"

struct undo_writer {
    FILE *file; /* NULL if an earlier run of the same import has written it */
    const char *path;
    char temporary[PATH_MAX];
};

/* Fails if `path` exists and is not the undo file of the import with this identity. */
MUST_USE enum status undo_writer_open(struct undo_writer *writer, const char *path,
                                      const char *kind, const char *identity,
                                      struct problem *problem);
/* Completes the file, or discards it. */
MUST_USE enum status undo_writer_close(struct undo_writer *writer, bool keep,
                                       struct problem *problem);

/* Checks the whole file, and returns its header with `kind` and `import`; NULL if it is no complete undo file. */
json_t *undo_file_header(FILE *file);
/* After the header: returns the next change, or NULL at the end. The caller owns the results of both. */
json_t *undo_file_next(FILE *file);

#endif
