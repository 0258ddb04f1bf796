/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a backup and its archive into a new data directory. */
#ifndef SOUK_SERVER_RESTORE_BACKUP_COPY_H
#define SOUK_SERVER_RESTORE_BACKUP_COPY_H

#include "server/restore/archive_source.h"

/* Zeroed at first, but for the first two. */
struct backup_source {
    const char *path;
    const char *until; /* may be NULL */
    struct backup_summary summary;
    struct archive_source archive;
    struct backup_header header; /* of what is restored: the backup, or a later cut */
    uint64_t digest;             /* of all that is read; set by backup_copy_verify */
};

void backup_source_close(struct backup_source *source);
/* Reads the headers alone. */
MUST_USE enum status backup_copy_peek(struct backup_source *source,
                                      struct problem *problem);
/* Reads all of it, and writes nothing. */
MUST_USE enum status backup_copy_verify(struct backup_source *source,
                                        const struct settings *settings,
                                        struct problem *problem);
/* Opens the staging, writes the shards that it holds, and seals it. */
MUST_USE enum status backup_copy(const struct backup_source *source,
                                 struct staging *staging);
/* Logs the end of a restore, and what to do next. */
void backup_copy_announce(const struct backup_source *source);

#endif
