/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/row_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli.h"
#include "shard/base/memory.h"

enum {
    ROW_FILE_BLOCK_BYTES = 64 * 1024,
};

struct row_reading {
    const struct row_file *file;
    uint64_t number; /* of the last row */
    struct warnings warnings;
};

static bool row_take(void *context, struct row *row)
{
    struct row_reading *reading = context;
    warnings_print(&reading->warnings, false);
    reading->number += row->source->kind != TABLE_BLANK_LINE;
    return row->skip != NULL ||
           reading->file->row(reading->file->context, reading->number, row);
}

static enum status row_read_all(struct file_reader *reader, const struct row_file *file,
                                int fd, struct problem *problem)
{
    uint8_t *block = memory_alloc(ROW_FILE_BLOCK_BYTES);
    enum status status = STATUS_OK;
    ssize_t size = 0;
    while (status == STATUS_OK && !cli_interrupted() &&
           (size = read(fd, block, ROW_FILE_BLOCK_BYTES)) > 0) {
        status = file_reader_feed(reader, slice_of(block, (size_t)size), problem);
        if (status == STATUS_OK && file->rest != NULL && !file->rest(file->context)) {
            status = STATUS_CANCELLED;
        }
    }
    free(block);
    if (status == STATUS_OK && cli_interrupted()) {
        return STATUS_CANCELLED;
    }
    if (status == STATUS_OK && size < 0) {
        return problem_set(problem, STATUS_IO, "", "%s", strerror(errno));
    }
    return status == STATUS_OK ? file_reader_end(reader, problem) : status;
}

enum status row_file_read(struct file_reader *reader, const char *path,
                          const struct row_file *file, struct problem *problem)
{
    struct row_reading reading = {.file = file};
    const struct reader_pass pass = {.row = row_take,
                                     .context = &reading,
                                     .arena = file->arena,
                                     .warnings = &reading.warnings};
    int fd = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    enum status status;
    problem->status = STATUS_OK;
    if (fd < 0) {
        return problem_set(problem, STATUS_IO, "", "%s", strerror(errno));
    }
    file_reader_begin(reader, &pass);
    status = workbook_detect(fd) ? file_reader_workbook(reader, fd, problem)
                                 : row_read_all(reader, file, fd, problem);
    warnings_print(&reading.warnings, true);
    if (fd != STDIN_FILENO) {
        close(fd);
    }
    return status;
}
