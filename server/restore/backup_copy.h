/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a backup into a new data directory. */
#ifndef SOUK_SERVER_RESTORE_BACKUP_COPY_H
#define SOUK_SERVER_RESTORE_BACKUP_COPY_H

#include "server/restore/staging.h"

/* Zeroed at first. Close `summary.header`. */
struct backup_source {
    const char *path;
    struct backup_summary summary;
    uint64_t digest; /* of header and rows; set by backup_copy_verify */
};

/* Reads the header alone. */
MUST_USE enum status backup_copy_peek(struct backup_source *source,
                                      struct problem *problem);
/* Reads all of it, and writes nothing. */
MUST_USE enum status backup_copy_verify(struct backup_source *source,
                                        struct problem *problem);
/* Opens the staging, writes the shards that it holds, and seals it. */
MUST_USE enum status backup_copy(const struct backup_source *source,
                                 struct staging *staging);
/* Logs the end of a restore, and what to do next. */
void backup_copy_announce(const struct backup_source *source);

#endif
