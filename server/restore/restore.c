/* SPDX-License-Identifier: Apache-2.0 */
/* soukd --restore, onto one node. */
#include "server/restore/restore.h"

#include "server/restore/backup_copy.h"
#include "shard/base/log.h"

static enum status restore_all(struct backup_source *source, struct staging *staging)
{
    const char *dir = staging->settings->dir;
    if (!staging_exists(dir, "identity")) {
        TRY(staging_clean(dir, staging->problem));
    }
    TRY(staging_check_empty(dir, NULL, staging->problem));
    TRY(backup_copy_verify(source, staging->settings, staging->problem));
    log_event(LOG_INFO, "restoring", LOG_U64("mib", source->summary.row_bytes >> 20));
    TRY(backup_copy(source, staging));
    TRY(staging_commit(staging));
    backup_copy_announce(source);
    return STATUS_OK;
}

enum status restore_backup(const struct settings *settings,
                           const struct restore_options *options, struct problem *problem)
{
    struct staging staging = {
        .settings = settings, .problem = problem, .rewinds = options->rewind_time};
    struct backup_source source = {.path = options->backup, .until = options->until};
    enum status status = restore_all(&source, &staging);
    staging_close(&staging);
    backup_source_close(&source);
    return status;
}
