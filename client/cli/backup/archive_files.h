/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches, verifies and prunes the archive files of a location, in bulk. Shows progress. */
#ifndef SOUK_CLIENT_CLI_BACKUP_ARCHIVE_FILES_H
#define SOUK_CLIENT_CLI_BACKUP_ARCHIVE_FILES_H

#include "client/cli/backup/location.h"
#include "shard/backup/archive_chain.h"

struct archive_fetch {
    const struct location *location;
    const struct archive_names *names;   /* of the backup's timeline */
    const struct archive_names *foreign; /* of the timelines after it; only with `dir` */
    const struct backup_header *backup;
    int64_t until_ms;
    const char *dir; /* gets the subdirectory `archive`; NULL: only verify */
};
/* Verifies the files that a restore needs. Close the chain whatever the status; it cannot be read any more. */
MUST_USE enum status archive_files_fetch(const struct archive_fetch *fetch,
                                         struct archive_chain *out_chain,
                                         struct problem *problem);
/* Deletes the files of the backup's timeline that neither it nor a later one needs. */
MUST_USE enum status archive_files_prune(const struct location *location,
                                         const struct backup_name *oldest,
                                         int64_t *out_count, struct problem *problem);

#endif
