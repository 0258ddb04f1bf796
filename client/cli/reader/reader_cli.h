/* SPDX-License-Identifier: Apache-2.0 */
/* The command line's side of the reader: its options, and the report of --dry-run. */
#ifndef SOUK_CLIENT_CLI_READER_CLI_H
#define SOUK_CLIENT_CLI_READER_CLI_H

#include "client/cli/core/cli.h"
#include "client/cli/reader/file_reader.h"

/* A reader with the options of the command line. NULL: a usage error has been reported. */
struct file_reader *file_reader_open(struct cli *cli, const struct schema *schema);
/* Adds a value for a field that the file has no column for. Before the first pass. */
void file_reader_default(struct file_reader *reader, const char *field,
                         const char *value);
/* A hash of the values of the listed options, mixed into `hash`; unchanged without any. */
uint64_t reader_options_hash(const struct cli *cli, const char *list, uint64_t hash);

/* Zeroed at first. */
struct preview {
    uint64_t accepted, rejected;
    json_t *columns, *sample, *problems, *skipped;
    const char *format;
    json_t *difference; /* from the store; may be NULL */
};

/* After the row has been converted. */
void preview_row(struct preview *preview, struct row *row);
/* Counts a rejected row. After the first preview_row. */
void preview_reject(struct preview *preview, uint64_t line, const char *message);
/* Prints the report and releases the preview; the exit code. */
enum command_exit preview_report(struct preview *preview, struct cli *cli,
                                 const struct file_reader *reader,
                                 struct warnings *warnings);
void preview_close(struct preview *preview);

#endif
