/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/row_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/text.h"
#include "client/cli/formats/json_rows.h"
#include "shard/base/memory.h"

enum {
    ROW_FILE_BLOCK_BYTES = 64 * 1024,
};

struct row_reading {
    const struct row_file *file;
    struct problem *problem;
    uint64_t number;                  /* of the last row */
    int places[ROW_FILE_COLUMNS_MAX]; /* of each column in a row; -1: it is not there */
    bool named;                       /* CSV: the first line has come */
    struct csv_reader *csv;
    struct json_rows *json;
};

/* --- Columns --------------------------------------------------------------------------- */

/* False: `out` says what is wrong with these names. */
static bool row_places(struct row_reading *reading, const char *const *names,
                       size_t count, char *out, size_t size)
{
    const struct row_file *file = reading->file;
    char shown[TEXT_SHOWN_BYTES];
    memset(reading->places, -1, sizeof reading->places);
    for (size_t i = 0; i < count; i++) {
        size_t column = 0;
        while (column < file->column_count &&
               strcmp(file->columns[column], names[i]) != 0) {
            column++;
        }
        if (column == file->column_count || reading->places[column] >= 0) {
            text_show(names[i], shown);
            snprintf(out, size, "'%s' is no column, or is there twice", shown);
            return false;
        }
        reading->places[column] = (int)i;
    }
    for (unsigned column = 0; column < file->required; column++) {
        if (reading->places[column] < 0) {
            snprintf(out, size, "%s is missing", file->columns[column]);
            return false;
        }
    }
    return true;
}

static bool row_header(struct row_reading *reading, const struct csv_row *row)
{
    char why[256];
    reading->named = row_places(reading, row->fields, row->count, why, sizeof why);
    if (!reading->named) {
        problem_set(reading->problem, STATUS_INVALID, "",
                    "the first line names the columns: %s; see --help", why);
    }
    return reading->named;
}

static bool row_take(void *context, const struct csv_row *row)
{
    struct row_reading *reading = context;
    const struct row_file *file = reading->file;
    const char *fields[ROW_FILE_COLUMNS_MAX];
    char why[256];
    if (row->names == NULL && !reading->named) {
        return row_header(reading, row);
    }
    reading->number++;
    if (row->names != NULL &&
        !row_places(reading, row->names, row->count, why, sizeof why)) {
        return file->bad(file->context, reading->number, why);
    }
    for (size_t column = 0; column < file->column_count; column++) {
        int place = reading->places[column];
        fields[column] =
            place >= 0 && (size_t)place < row->count ? row->fields[place] : "";
    }
    return file->row(file->context, reading->number, fields);
}

static bool row_bad(void *context, uint64_t line, const char *reason)
{
    struct row_reading *reading = context;
    (void)line;
    if (reading->csv != NULL && !reading->named) {
        problem_set(reading->problem, STATUS_INVALID, "", "the first line: %s", reason);
        return false;
    }
    return reading->file->bad(reading->file->context, ++reading->number, reason);
}

/* --- Reading --------------------------------------------------------------------------- */

static void row_begin(struct row_reading *reading, struct slice first)
{
    const struct csv_callbacks callbacks = {
        .row = row_take, .bad = row_bad, .names = true, .context = reading};
    if (json_rows_begin(first)) {
        reading->json = json_rows_new(&callbacks);
    } else {
        reading->csv = csv_reader_new(&callbacks);
    }
}

static enum status row_feed(struct row_reading *reading, struct slice piece)
{
    const struct row_file *file = reading->file;
    if (reading->csv == NULL && reading->json == NULL) {
        row_begin(reading, piece);
    }
    TRY(reading->json != NULL ? json_rows_feed(reading->json, piece)
                              : csv_reader_feed(reading->csv, piece));
    return file->rest == NULL || file->rest(file->context) ? STATUS_OK : STATUS_CANCELLED;
}

static enum status row_read_all(struct row_reading *reading, int fd)
{
    uint8_t *block = memory_alloc(ROW_FILE_BLOCK_BYTES);
    enum status status = STATUS_OK;
    ssize_t size = 0;
    while (status == STATUS_OK && !cli_interrupted() &&
           (size = read(fd, block, ROW_FILE_BLOCK_BYTES)) > 0) {
        status = row_feed(reading, slice_of(block, (size_t)size));
    }
    free(block);
    if (status == STATUS_OK && cli_interrupted()) {
        return STATUS_CANCELLED;
    }
    if (status == STATUS_OK && size < 0) {
        return problem_set(reading->problem, STATUS_IO, "", "%s", strerror(errno));
    }
    if (status == STATUS_OK && reading->csv != NULL) {
        return csv_reader_finish(reading->csv);
    }
    return status == STATUS_OK && reading->json != NULL ? json_rows_finish(reading->json)
                                                        : status;
}

enum status row_file_read(const char *path, const struct row_file *file,
                          struct problem *problem)
{
    struct row_reading reading = {.file = file, .problem = problem};
    int fd = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    enum status status;
    problem->status = STATUS_OK;
    if (fd < 0) {
        return problem_set(problem, STATUS_IO, "", "%s", strerror(errno));
    }
    status = row_read_all(&reading, fd);
    csv_reader_free(reading.csv);
    json_rows_free(reading.json);
    if (fd != STDIN_FILENO) {
        close(fd);
    }
    return problem->status != STATUS_OK ? problem->status : status;
}
