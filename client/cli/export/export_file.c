/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/export/export_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/core/file_replace.h"
#include "client/cli/core/output.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"
#include "shard/base/assert.h"

/* --- Names ------------------------------------------------------------------------------ */

static void export_name(const struct export_file *file, const char *behind,
                        char out[PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s%s", file->path, behind);
}

static enum status export_failed(const char *path, struct problem *problem)
{
    return problem_set(problem, STATUS_IO, "", "%s: %s", path, strerror(errno));
}

/* --- Stamps ----------------------------------------------------------------------------- */

static json_t *export_stamp_state(const struct souk_stamp *stamp)
{
    json_t *state = json_object();
    output_number(state, "log_index", (int64_t)stamp->log_index);
    output_time(state, "log_time", stamp->log_time_ms);
    return state;
}

static void export_stamp(json_t *stamps, const struct souk_stamp *stamp)
{
    json_t *found = NULL;
    for (size_t i = 0; i < json_array_size(stamps) && found == NULL; i++) {
        json_t *at = json_array_get(stamps, i);
        if (json_integer_value(json_object_get(at, "shard_id")) ==
            (json_int_t)stamp->shard_id) {
            found = at;
        }
    }
    if (found == NULL) {
        found = json_object();
        output_number(found, "shard_id", (int64_t)stamp->shard_id);
        json_object_set_new(found, "from", export_stamp_state(stamp));
        json_array_append_new(stamps, found);
    }
    json_object_set_new(found, "through", export_stamp_state(stamp));
}

/* --- The note --------------------------------------------------------------------------- */

json_t *export_file_summary(const struct export_file *file)
{
    json_t *summary = json_deep_copy(file->what);
    output_text(summary, "file", file->path);
    output_number(summary, "rows", (int64_t)file->rows);
    output_text(summary, "begun", file->begun);
    json_object_set(summary, "stamps", file->stamps);
    return summary;
}

static enum status export_write_json(const char *path, const json_t *value,
                                     struct problem *problem)
{
    char *text = json_dumps(value, JSON_INDENT(2));
    ASSERT(text != NULL);
    enum status status = file_replace(path, text, problem);
    free(text);
    return status;
}

enum status export_file_save(struct export_file *file, struct problem *problem)
{
    char note[PATH_MAX + 16];
    json_t *value;
    enum status status;
    if (fflush(file->out) != 0) {
        return export_failed(file->name, problem);
    }
    if (file->path[0] == '\0') {
        return STATUS_OK;
    }
    if (fdatasync(fileno(file->out)) != 0) {
        return export_failed(file->path, problem);
    }
    value = export_file_summary(file);
    output_number(value, "bytes", ftello(file->out));
    json_object_set_new(value, "next_page_token", json_string(file->token));
    json_object_set_new(value, "ended", json_boolean(file->ended));
    export_name(file, ".part.json", note);
    status = export_write_json(note, value, problem);
    json_decref(value);
    file->saved_us = progress_now_us();
    return status;
}

/* Takes over what the note says; false when there is none of this list, or its rows are not
 * there. */
static bool export_take_note(struct export_file *file, const json_t *note,
                             off_t *out_size)
{
    const char *key, *token = json_string_value(json_object_get(note, "next_page_token"));
    const char *begun = json_string_value(json_object_get(note, "begun"));
    json_t *value, *stamps = json_object_get(note, "stamps");
    if (token == NULL || begun == NULL || !json_is_array(stamps) ||
        strlen(token) >= sizeof file->token || strlen(begun) >= sizeof file->begun) {
        return false;
    }
    json_object_foreach(file->what, key, value)
    {
        if (!json_equal(value, json_object_get(note, key))) {
            return false;
        }
    }
    *out_size = json_integer_value(json_object_get(note, "bytes"));
    file->rows = (uint64_t)json_integer_value(json_object_get(note, "rows"));
    file->ended = json_is_true(json_object_get(note, "ended"));
    json_decref(file->stamps);
    file->stamps = json_incref(stamps);
    strcpy(file->token, token);
    strcpy(file->begun, begun);
    return true;
}

/* --- The file --------------------------------------------------------------------------- */

/* Goes on behind the rows that the note counts. */
static bool export_resume(struct export_file *file, const char *part)
{
    char name[PATH_MAX + 16];
    json_t *note;
    off_t size = 0;
    bool whole;
    export_name(file, ".part.json", name);
    note = json_load_file(name, 0, NULL);
    file->out = note != NULL ? fopen(part, "r+e") : NULL;
    whole = file->out != NULL && export_take_note(file, note, &size) &&
            fseeko(file->out, 0, SEEK_END) == 0 && ftello(file->out) >= size &&
            ftruncate(fileno(file->out), size) == 0 &&
            fseeko(file->out, size, SEEK_SET) == 0;
    json_decref(note);
    if (!whole && file->out != NULL) {
        fclose(file->out);
        file->out = NULL;
    }
    return whole;
}

static void export_begin(struct export_file *file)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    file->rows = 0;
    file->token[0] = '\0';
    file->ended = false;
    json_array_clear(file->stamps);
    text_time_format((int64_t)now.tv_sec * 1000, file->begun);
}

enum status export_file_open(struct export_file *file, const char *path, json_t *what,
                             bool anew, struct problem *problem)
{
    char part[PATH_MAX + 16];
    *file = (struct export_file){.name = path != NULL ? path : "standard output",
                                 .what = what,
                                 .stamps = json_array(),
                                 .saved_us = progress_now_us()};
    if (path == NULL) {
        file->out = stdout;
        export_begin(file);
        return STATUS_OK;
    }
    if (strlen(path) >= sizeof file->path) {
        errno = ENAMETOOLONG;
        return export_failed(path, problem);
    }
    if (!file_replace_target(path, file->path)) {
        file->path[0] = '\0';
        export_begin(file);
        file->out = fopen(path, "we");
        return file->out != NULL ? STATUS_OK : export_failed(path, problem);
    }
    export_name(file, ".part", part);
    file->resumed = !anew && export_resume(file, part);
    if (file->resumed) {
        return STATUS_OK;
    }
    export_begin(file);
    file->out = fopen(part, "we");
    return file->out != NULL ? STATUS_OK : export_failed(part, problem);
}

enum status export_file_page(struct export_file *file, uint64_t rows,
                             const struct souk_stamp *stamps, size_t stamp_count,
                             const char *next_token, struct problem *problem)
{
    for (size_t i = 0; i < stamp_count; i++) {
        export_stamp(file->stamps, &stamps[i]);
    }
    file->rows += rows;
    snprintf(file->token, sizeof file->token, "%s", next_token);
    file->ended = next_token[0] == '\0';
    if (ferror(file->out) != 0 || progress_now_us() - file->saved_us >= EXPORT_SAVE_US) {
        return export_file_save(file, problem);
    }
    return STATUS_OK;
}

enum status export_file_complete(struct export_file *file, struct problem *problem)
{
    char part[PATH_MAX + 16], note[PATH_MAX + 16], stamp[PATH_MAX + 16];
    json_t *summary;
    enum status status;
    TRY(export_file_save(file, problem));
    if (file->path[0] == '\0') {
        return STATUS_OK;
    }
    export_name(file, ".part", part);
    export_name(file, ".part.json", note);
    export_name(file, ".stamp.json", stamp);
    summary = export_file_summary(file);
    status = export_write_json(stamp, summary, problem);
    json_decref(summary);
    if (status == STATUS_OK && rename(part, file->path) != 0) {
        status = export_failed(file->path, problem);
    }
    if (status == STATUS_OK) {
        (void)unlink(note); /* without its rows it is no beginning of anything */
    }
    return status;
}

void export_file_close(struct export_file *file)
{
    if (file->out != NULL && file->out != stdout) {
        fclose(file->out);
    }
    json_decref(file->what);
    json_decref(file->stamps);
    file->out = NULL;
}
