/* SPDX-License-Identifier: Apache-2.0 */
/* Many files of a location at once. One run of rclone for each would list the directory each time. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/location.h"
#include "client/cli/core/progress.h"

enum {
    BULK_FILES_PER_RUN = 1000,
};

void location_names_add(struct location_names *names, const char *name)
{
    buffer_append(&names->text, name, strlen(name) + 1);
    names->count++;
}

void location_names_close(struct location_names *names)
{
    buffer_close(&names->text);
    *names = (struct location_names){0};
}

struct bulk_work {
    const char *title;
    const char *const *rclone_words; /* which read the names from standard input */
    enum status (*local)(const struct location *location, const char *name,
                         const char *target, struct problem *problem);
    const char *target;
};

static enum status bulk_run(const struct location *location,
                            const struct location_names *names,
                            const struct bulk_work *work, struct problem *problem)
{
    const char *name = (const char *)names->text.data;
    struct progress progress;
    struct rclone rclone = {0};
    progress_init(&progress, stderr, false);
    progress_begin(&progress, work->title, names->count, progress_now_us());
    progress.share_only = true;
    for (size_t done = 1; done <= names->count; done++, name += strlen(name) + 1) {
        if (location->remote == NULL) {
            TRY(work->local(location, name, work->target, problem));
        } else {
            TRY(rclone.pid == 0 ? rclone_start(&rclone, work->rclone_words, true, problem)
                                : STATUS_OK);
            (void)fprintf(rclone.pipe, "%s\n", name);
            if (done % BULK_FILES_PER_RUN != 0 && done != names->count) {
                continue;
            }
            TRY(rclone_finish(&rclone, problem));
        }
        progress_update(&progress, done, progress_now_us());
    }
    return STATUS_OK;
}

/* --- Removing ------------------------------------------------------------------------------ */

static enum status bulk_remove_one(const struct location *location, const char *name,
                                   const char *target, struct problem *problem)
{
    (void)target;
    return location_remove(location, name, problem);
}

enum status location_remove_all(const struct location *location,
                                const struct location_names *names,
                                struct problem *problem)
{
    const char *const words[] = {"delete", "--files-from-raw=-", "--no-traverse",
                                 "--",     location->remote,     NULL};
    return bulk_run(location, names,
                    &(struct bulk_work){"prune", words, bulk_remove_one, NULL}, problem);
}

/* --- Fetching ------------------------------------------------------------------------------ */

/* The copy has another name until it is whole, so the target may be the location itself. */
static enum status bulk_copy_one(const struct location *location, const char *name,
                                 const char *target, struct problem *problem)
{
    const struct location directory = {.text = target};
    char partial[LOCATION_NAME_BYTES], path[PATH_MAX];
    struct location_file from, to;
    (void)snprintf(partial, sizeof partial, "%s" BACKUP_PARTIAL, name);
    TRY(location_open(location, name, false, &from, problem));
    enum status status = location_open(&directory, partial, true, &to, problem);
    if (status == STATUS_OK) {
        /* The reader verifies each copy, so none is synced. */
        const bool copied =
            location_copy_stream(from.stream, to.stream) &&
            rename(to.path, location_child(&directory, name, path).text) == 0;
        status = copied ? STATUS_OK
                        : problem_set(problem, STATUS_IO, "", "cannot copy %.160s: %s",
                                      from.path, strerror(errno));
        location_abort(&to);
    }
    location_abort(&from);
    return status;
}

enum status location_fetch_all(const struct location *location,
                               const struct location_names *names, const char *target,
                               struct location_copy *out_copy, struct problem *problem)
{
    const char *scratch = location_scratch();
    *out_copy = (struct location_copy){.dir = target != NULL ? target : location->text};
    if (names->count == 0 || (target == NULL && location->remote == NULL)) {
        return STATUS_OK;
    }
    if (target == NULL) {
        (void)snprintf(out_copy->scratch, sizeof out_copy->scratch, "%s/souk-XXXXXX",
                       scratch);
        if (mkdtemp(out_copy->scratch) == NULL) {
            out_copy->scratch[0] = '\0';
            return problem_set(problem, STATUS_IO, "",
                               "cannot create a directory in %.160s: %s; set TMPDIR",
                               scratch, strerror(errno));
        }
        out_copy->dir = out_copy->scratch;
    }
    /* rclone would take a relative path with a colon for a remote. */
    char local[PATH_MAX + 2];
    (void)snprintf(local, sizeof local, "%s%s", out_copy->dir[0] == '/' ? "" : "./",
                   out_copy->dir);
    const char *const words[] = {"copy",
                                 "--files-from-raw=-",
                                 "--no-traverse",
                                 "--transfers=16",
                                 "--checkers=16",
                                 "--ignore-times",
                                 "--",
                                 location->remote,
                                 local,
                                 NULL};
    return bulk_run(location, names,
                    &(struct bulk_work){"fetch", words, bulk_copy_one, out_copy->dir},
                    problem);
}

static void bulk_discard(void *directory, const char *name)
{
    location_discard(directory, name);
}

void location_copy_close(struct location_copy *copy)
{
    struct location directory = {.text = copy->scratch};
    struct problem ignored;
    if (copy->scratch[0] != '\0' &&
        location_walk(&directory, bulk_discard, &directory, &ignored) == STATUS_OK) {
        (void)rmdir(copy->scratch);
    }
    *copy = (struct location_copy){0};
}
