/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/segment.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"

#define SEGMENT_DIRECTORY "journal"

enum {
    SEGMENT_BATCH = 200, /* downloaded at once, into /tmp */
};

/* --- Names ----------------------------------------------------------------------------------- */

const char *segment_name_format(const struct segment_name *name,
                                char out[static BACKUP_NAME_BYTES])
{
    (void)snprintf(out, BACKUP_NAME_BYTES, "%013" PRId64 "-%08x-%016" PRIx64 ".journal%s",
                   name->time_ms, name->store, name->timeline,
                   name->partial ? BACKUP_PARTIAL : "");
    return out;
}

static void segment_listed(void *context, const char *text)
{
    struct segment_list *list = context;
    char again[BACKUP_NAME_BYTES], *rest;
    struct segment_name name = {.time_ms = strtoll(text, &rest, 10)};
    name.store = (uint32_t)strtoul(rest + (*rest == '-'), &rest, 16);
    name.timeline = strtoull(rest + (*rest == '-'), &rest, 16);
    name.partial = strstr(rest, BACKUP_PARTIAL) != NULL;
    if ((list->any_store || name.store == list->store) &&
        strcmp(segment_name_format(&name, again), text) == 0) {
        void *names = list->names;
        memory_reserve(&names, &list->capacity, list->count + 1, sizeof name);
        list->names = names;
        list->names[list->count++] = name;
    }
}

static int segment_compare(const void *left, const void *right)
{
    const struct segment_name *a = left, *b = right;
    return (a->time_ms > b->time_ms) - (a->time_ms < b->time_ms);
}

enum status segment_list(const struct location *location, struct segment_list *list,
                         struct problem *problem)
{
    char path[PATH_MAX];
    const struct location directory = location_child(location, SEGMENT_DIRECTORY, path);
    const enum status status = location_walk(&directory, segment_listed, list, problem);
    if (list->count > 1) {
        qsort(list->names, list->count, sizeof *list->names, segment_compare);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status segment_prune(const struct location *location,
                          const struct segment_list *list,
                          const struct backup_name *oldest, int64_t *out_count,
                          struct problem *problem)
{
    char path[PATH_MAX], text[BACKUP_NAME_BYTES];
    const struct location directory = location_child(location, SEGMENT_DIRECTORY, path);
    struct location_names old = {0};
    /* The newest stays, because a shipper resumes from it. */
    for (size_t i = 0; i + 1 < list->count &&
                       list->names[i].time_ms < oldest->created_ms - SEGMENT_OVERLAP_MS;
         i++) {
        location_names_add(&old, segment_name_format(&list->names[i], text));
    }
    const enum status status = location_remove_all(&directory, &old, problem);
    *out_count = (int64_t)old.count;
    location_names_close(&old);
    return status;
}

/* --- Contents -------------------------------------------------------------------------------- */

enum status segment_create(struct segment *segment, struct problem *problem)
{
    *segment = (struct segment){.file = location_spool()};
    return segment->file != NULL
               ? STATUS_OK
               : problem_set(problem, STATUS_IO, "", "cannot create a file in %.160s: %s",
                             location_scratch(), strerror(errno));
}

void segment_close(struct segment *segment)
{
    if (segment->file != NULL) {
        (void)fclose(segment->file);
    }
    json_decref(segment->summary);
    *segment = (struct segment){0};
}

void segment_add(struct segment *segment, json_t *record)
{
    char *text = json_dumps(record, JSON_COMPACT);
    segment->checksum = hash64(slice_from_string(text), segment->checksum);
    (void)fprintf(segment->file, "%016" PRIx64 " %s\n", segment->checksum, text);
    free(text);
    json_decref(record);
}

void segment_rewind(struct segment *segment)
{
    (void)fseek(segment->file, 0, SEEK_SET);
    segment->checksum = 0;
}

json_t *segment_next(struct segment *segment)
{
    char *line = NULL, *text;
    size_t capacity = 0;
    json_t *record = NULL;
    if (getline(&line, &capacity, segment->file) > 0) {
        const uint64_t stated = strtoull(line, &text, 16);
        text += *text == ' ';
        segment->checksum =
            hash64(slice_of(text, strcspn(text, "\n")), segment->checksum);
        record = stated == segment->checksum ? json_loads(text, 0, NULL) : NULL;
    }
    free(line);
    return record;
}

/* Copies the temporary file to the location, or the reverse. */
static enum status segment_transfer(struct segment *segment,
                                    const struct location *directory, const char *name,
                                    bool uploads, struct problem *problem)
{
    struct location_file stored;
    TRY(location_open(directory, name, uploads, &stored, problem));
    FILE *from = uploads ? segment->file : stored.stream,
         *to = uploads ? stored.stream : segment->file;
    const bool failed = !location_copy_stream(from, to);
    const int error = errno;
    TRY(location_finish(&stored, problem));
    return failed ? problem_set(problem, STATUS_IO, "",
                                "cannot copy %.160s through /tmp: %s", stored.path,
                                strerror(error))
                  : STATUS_OK;
}

static enum status segment_load(struct segment *segment, const struct location *directory,
                                const struct segment_name *name, struct problem *problem)
{
    char text[BACKUP_NAME_BYTES];
    TRY(segment_create(segment, problem));
    TRY(segment_transfer(segment, directory, segment_name_format(name, text), false,
                         problem));
    segment_rewind(segment);
    for (json_t *record; (record = segment_next(segment)) != NULL;) {
        json_decref(segment->summary);
        segment->summary = record;
    }
    return json_object_get(segment->summary, "to") != NULL
               ? STATUS_OK
               : problem_set(problem, STATUS_CHECKSUM, "", "%s is damaged or truncated",
                             text);
}

enum status segment_fetch(struct segment *segment, const struct location *location,
                          const struct segment_name *name, struct problem *problem)
{
    char path[PATH_MAX];
    const struct location directory = location_child(location, SEGMENT_DIRECTORY, path);
    return segment_load(segment, &directory, name, problem);
}

enum status segment_reading_fetch(struct segment_reading *reading, size_t place,
                                  struct segment *segment, struct problem *problem)
{
    const struct segment_list *list = reading->list;
    char path[PATH_MAX], text[BACKUP_NAME_BYTES];
    const struct location directory =
        location_child(reading->location, SEGMENT_DIRECTORY, path);
    if (directory.remote != NULL && place >= reading->copied) {
        struct location_names batch = {0};
        struct problem ignored;
        for (size_t i = place; i < list->count && batch.count < SEGMENT_BATCH; i++) {
            location_names_add(&batch, segment_name_format(&list->names[i], text));
        }
        location_copy_close(&reading->copy);
        if (location_fetch_all(&directory, &batch, NULL, &reading->copy, &ignored) !=
            STATUS_OK) {
            location_copy_close(
                &reading->copy); /* one by one, each failure names its file */
        }
        reading->copied = place + batch.count;
        location_names_close(&batch);
    }
    const struct location copy = {.text = reading->copy.dir};
    return segment_load(segment, copy.text != NULL ? &copy : &directory,
                        &list->names[place], problem);
}

void segment_reading_close(struct segment_reading *reading)
{
    location_copy_close(&reading->copy);
}

enum status segment_store(struct segment *segment, const struct location *location,
                          struct segment_name name, struct problem *problem)
{
    char path[PATH_MAX], final[BACKUP_NAME_BYTES], partial[BACKUP_NAME_BYTES];
    const struct location directory = location_child(location, SEGMENT_DIRECTORY, path);
    struct segment stored = {0};
    segment_name_format(&name, final);
    name.partial = true;
    segment_rewind(segment);
    enum status status = segment_transfer(
        segment, &directory, segment_name_format(&name, partial), true, problem);
    status =
        status == STATUS_OK ? segment_fetch(&stored, location, &name, problem) : status;
    segment_close(&stored);
    if (status != STATUS_OK) {
        location_discard(&directory, partial);
        return status;
    }
    return location_rename(&directory, partial, final, problem);
}
