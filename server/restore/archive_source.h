/* SPDX-License-Identifier: Apache-2.0 */
/* The archive files that souk backup fetch has put beside a backup. */
#ifndef SOUK_SERVER_RESTORE_ARCHIVE_SOURCE_H
#define SOUK_SERVER_RESTORE_ARCHIVE_SOURCE_H

#include "server/restore/staging.h"
#include "shard/backup/archive_chain.h"

/* Zeroed at first. Without files it leaves the backup as it is. */
struct archive_source {
    char dir[FILE_PATH_BYTES_MAX + sizeof "/" ARCHIVE_DIRECTORY];
    bool has_until; /* by the flag, or by the fetch */
    struct archive_chain chain;
};

/* `path` is that of --restore, and `until` may be NULL. */
MUST_USE enum status archive_source_open(struct archive_source *source, const char *path,
                                         const char *until,
                                         const struct backup_header *backup,
                                         struct problem *problem);
MUST_USE enum status archive_source_verify(struct archive_source *source,
                                           const struct backup_header *backup,
                                           const struct settings *settings,
                                           struct problem *problem);
/* Whether the staging needs this shard's rows of the backup. */
bool archive_source_needs(const struct archive_source *source, struct staging *staging,
                          uint64_t shard_id);
/* Rolls those rows forward, and repeats the later erasures, withdrawals and revocations. */
MUST_USE enum status archive_source_replay(const struct archive_source *source,
                                           const struct backup_header *backup,
                                           struct staging *staging);

#endif
