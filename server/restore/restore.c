/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/restore.h"

#include <dirent.h>
#include <string.h>

#include "server/restore/fence.h"
#include "server/restore/staging.h"
#include "shard/base/log.h"

static enum status restore_check_empty(const char *dir, struct problem *problem)
{
    const struct dirent *entry;
    bool empty = true;
    DIR *listing = opendir(dir);
    while (listing != NULL && empty && (entry = readdir(listing)) != NULL) {
        empty = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
                strcmp(entry->d_name, "lost+found") == 0;
    }
    if (listing != NULL) {
        closedir(listing);
    }
    return empty ? STATUS_OK
                 : problem_set(problem, STATUS_ALREADY_EXISTS, "dir",
                               "%.200s is not empty; restore into an empty directory, or "
                               "leave out --restore to start on what is there",
                               dir);
}

static enum status restore_skip_page(void *context, const struct backup_summary *summary,
                                     const struct backup_shard *shard, struct slice rows)
{
    (void)context;
    (void)summary;
    (void)shard;
    (void)rows;
    return STATUS_OK;
}

static enum status restore_page(void *context, const struct backup_summary *summary,
                                const struct backup_shard *shard, struct slice rows)
{
    struct staging *staging = context;
    struct slice key = {0}, value;
    struct store_batch batch;
    size_t position = 0;
    (void)summary;
    store_batch_init(&batch);
    while (store_rows_next(rows, &position, &key, &value)) {
        store_batch_put(&batch, key, value);
    }
    enum status status =
        position == rows.size
            ? staging_write(staging, &batch)
            : problem_set(
                  staging->problem, STATUS_CHECKSUM, "",
                  "the backup has malformed rows in shard %llu; use an earlier backup",
                  (unsigned long long)shard->shard_id);
    store_batch_close(&batch);
    return status;
}

static enum status restore_copy(struct staging *staging, const char *backup,
                                const struct backup_header *header)
{
    struct backup_summary copied;
    TRY(staging_open(staging, header));
    enum status status =
        backup_read(backup, restore_page, staging, &copied, staging->problem);
    backup_header_close(&copied.header);
    TRY(status);
    TRY(fence_sources(staging, header, NULL));
    TRY(staging_seal(staging, header));
    return staging_commit(staging);
}

enum status restore_backup(const struct settings *settings, const char *backup,
                           bool rewind_time, struct problem *problem)
{
    struct staging staging = {
        .settings = settings, .problem = problem, .rewinds = rewind_time};
    struct backup_summary summary;
    if (strcmp(backup, "-") == 0) {
        return problem_set(problem, STATUS_INVALID, "restore",
                           "a backup is verified before it is restored, so it cannot "
                           "come from standard input; save it to a file first");
    }
    if (!staging_exists(settings->dir, "identity")) {
        TRY(staging_clean(settings->dir, problem));
    }
    TRY(restore_check_empty(settings->dir, problem));
    log_event(LOG_INFO, "verifying the backup", LOG_STRING("backup", backup));
    enum status status = backup_read(backup, restore_skip_page, NULL, &summary, problem);
    if (status == STATUS_OK) {
        log_event(LOG_INFO, "restoring", LOG_U64("mib", summary.row_bytes >> 20));
        status = restore_copy(&staging, backup, &summary.header);
    }
    if (status == STATUS_OK) {
        log_event(LOG_WARN,
                  "restored as a new cluster; writes made after the backup are missing",
                  LOG_I64("backup_time_ms", summary.header.created_ms),
                  LOG_STRING("next", "repeat the erasures made since then"));
    }
    staging_close(&staging);
    backup_header_close(&summary.header);
    return status;
}
