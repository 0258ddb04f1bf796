/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/archive_files.h"

#include <string.h>
#include <sys/stat.h>

#include "client/cli/core/progress.h"

static void files_verified(void *progress, size_t done)
{
    progress_update(progress, done, progress_now_us());
}

static enum status files_verify(const struct archive_fetch *fetch, const char *dir,
                                struct archive_chain *chain, struct problem *problem)
{
    struct progress progress;
    chain->dir = dir;
    TRY(archive_chain_open(chain, fetch->names, fetch->backup, fetch->until_ms, problem));
    archive_chain_add_foreign(chain, fetch->foreign);
    progress_init(&progress, stderr, false);
    progress_begin(&progress, "verify", chain->files.count, progress_now_us());
    progress.share_only = true;
    return archive_chain_verify(chain, fetch->backup, files_verified, &progress, problem);
}

static enum status files_copy(const struct location *source,
                              const struct archive_names *files, const char *target,
                              struct location_copy *out_copy, struct problem *problem)
{
    char text[ARCHIVE_NAME_BYTES];
    struct location_names names = {0};
    for (size_t i = 0; i < files->count; i++) {
        location_names_add(&names, archive_name_format(&files->items[i], text));
    }
    const enum status status =
        location_fetch_all(source, &names, target, out_copy, problem);
    location_names_close(&names);
    return status;
}

enum status archive_files_fetch(const struct archive_fetch *fetch,
                                struct archive_chain *out_chain, struct problem *problem)
{
    char source_path[PATH_MAX], target_path[PATH_MAX], later_path[PATH_MAX];
    const struct location source =
        location_child(fetch->location, ARCHIVE_DIRECTORY, source_path);
    struct archive_names needed = {0};
    struct location_copy copy = {0}, later = {0};
    *out_chain = (struct archive_chain){0};
    (void)archive_names_select(fetch->names, fetch->backup->created_ms, fetch->until_ms,
                               &needed);
    const char *target = fetch->dir == NULL
                             ? NULL
                             : location_child(&(struct location){.text = fetch->dir},
                                              ARCHIVE_DIRECTORY, target_path)
                                   .text;
    enum status status = files_copy(&source, &needed, target, &copy, problem);
    if (status == STATUS_OK && target != NULL && fetch->foreign->count > 0) {
        (void)mkdir(target, 0700); /* the copy reports a failure */
        status = files_copy(&source, fetch->foreign,
                            location_child(&(struct location){.text = target},
                                           ARCHIVE_LATER_DIRECTORY, later_path)
                                .text,
                            &later, problem);
    }
    status =
        status == STATUS_OK ? files_verify(fetch, copy.dir, out_chain, problem) : status;
    out_chain->dir = NULL;
    location_copy_close(&copy);
    location_copy_close(&later);
    archive_names_close(&needed);
    return status;
}

struct files_pruning {
    const struct backup_name *oldest;
    struct archive_names old; /* whole files */
    struct location_names doomed;
    bool has_newer;
};

static void files_note_old(void *context, const char *text)
{
    struct files_pruning *pruning = context;
    const struct backup_name *oldest = pruning->oldest;
    const char *partial = strstr(text, BACKUP_PARTIAL);
    char whole[ARCHIVE_NAME_BYTES];
    struct archive_name name;
    (void)snprintf(whole, sizeof whole, "%.*s",
                   (int)(partial != NULL ? (size_t)(partial - text) : strlen(text)),
                   text);
    if (!archive_name_parse(whole, &name) || name.store != oldest->store ||
        name.timeline != oldest->timeline) {
        return;
    }
    if (name.time_ms >= oldest->created_ms - ARCHIVE_OVERLAP_MS) {
        pruning->has_newer = pruning->has_newer || partial == NULL;
    } else if (partial != NULL) {
        location_names_add(&pruning->doomed, text);
    } else {
        archive_names_add(&pruning->old, &name);
    }
}

enum status archive_files_prune(const struct location *location,
                                const struct backup_name *oldest, int64_t *out_count,
                                struct problem *problem)
{
    char path[PATH_MAX], text[ARCHIVE_NAME_BYTES];
    const struct location directory = location_child(location, ARCHIVE_DIRECTORY, path);
    struct files_pruning pruning = {.oldest = oldest};
    enum status status = location_walk(&directory, files_note_old, &pruning, problem);
    archive_names_sort(&pruning.old);
    /* The newest stays, because an archiver resumes from it. */
    for (size_t i = 0; i + !pruning.has_newer < pruning.old.count; i++) {
        location_names_add(&pruning.doomed,
                           archive_name_format(&pruning.old.items[i], text));
    }
    status = status == STATUS_OK
                 ? location_remove_all(&directory, &pruning.doomed, problem)
                 : status;
    *out_count = (int64_t)pruning.doomed.count;
    location_names_close(&pruning.doomed);
    archive_names_close(&pruning.old);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
