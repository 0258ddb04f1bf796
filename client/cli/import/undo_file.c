/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/undo_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"

enum {
    UNDO_VERSION = 1,
    UNDO_LINE_BYTES_MAX = 8192,
};

static json_t *undo_line(FILE *file)
{
    char line[UNDO_LINE_BYTES_MAX];
    return fgets(line, sizeof line, file) != NULL ? json_loads(line, 0, NULL) : NULL;
}

static bool undo_is_change(const json_t *line)
{
    return field_text(line, "sku_id")[0] != '\0' &&
           json_object_size(json_object_get(line, "before")) +
                   json_object_size(json_object_get(line, "after")) >
               0;
}

json_t *undo_file_next(FILE *file)
{
    json_t *line = undo_line(file);
    if (undo_is_change(line)) {
        return line;
    }
    json_decref(line);
    return NULL;
}

json_t *undo_file_header(FILE *file)
{
    json_t *line = undo_line(file);
    bool valid = field_number(line, "souk_undo") == UNDO_VERSION &&
                 text_is_one_of(field_text(line, "kind"), "stock, prices or catalog");
    do {
        json_decref(line);
        line = undo_line(file);
    } while (valid && undo_is_change(line));
    valid = valid && field_flag(line, "end") && fgetc(file) == EOF;
    json_decref(line);
    return valid && fseek(file, 0, SEEK_SET) == 0 ? undo_line(file) : NULL;
}

enum status undo_writer_open(struct undo_writer *writer, const char *path,
                             const char *kind, const char *identity,
                             struct problem *problem)
{
    writer->path = path;
    writer->file = NULL;
    FILE *existing = fopen(path, "re");
    if (existing != NULL) {
        json_t *header = undo_file_header(existing);
        bool resumed =
            field_is(header, "kind", kind) && field_is(header, "import", identity);
        json_decref(header);
        (void)fclose(existing);
        return resumed ? STATUS_OK
                       : problem_set(problem, STATUS_INVALID, "",
                                     "it exists and is not the undo file of this import; "
                                     "name another");
    }
    if (errno == ENOENT) {
        (void)snprintf(writer->temporary, sizeof writer->temporary, "%s.XXXXXX", path);
        int fd = mkostemp(writer->temporary, O_CLOEXEC);
        writer->file = fd >= 0 ? fdopen(fd, "w") : NULL;
    }
    if (writer->file == NULL) {
        return problem_set(problem, STATUS_IO, "", "%s", strerror(errno));
    }
    (void)fprintf(writer->file, "{\"souk_undo\":%d,\"kind\":\"%s\",\"import\":\"%s\"}\n",
                  UNDO_VERSION, kind, identity);
    return STATUS_OK;
}

enum status undo_writer_close(struct undo_writer *writer, bool keep,
                              struct problem *problem)
{
    FILE *file = writer->file;
    if (file == NULL) {
        return STATUS_OK;
    }
    bool kept = keep && fputs("{\"end\":true}\n", file) >= 0 && fflush(file) == 0 &&
                !ferror(file) && fsync(fileno(file)) == 0 &&
                rename(writer->temporary, writer->path) == 0;
    enum status status = kept == keep
                             ? STATUS_OK
                             : problem_set(problem, STATUS_IO, "", "%s", strerror(errno));
    (void)fclose(file);
    if (!kept) {
        (void)unlink(writer->temporary);
        return status;
    }
    int directory = open(dirname(writer->temporary), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory >= 0) {
        (void)fsync(directory);
        close(directory);
    }
    return STATUS_OK;
}
