/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes a backup of shards that are at hand one after another. The header comes first in a backup
 * and is known last, so each shard's pages wait in a file. The few rows that the fence changes across
 * shards wait in a small store. Both lie in the backup's directory until it is complete.
 */
#ifndef SOUK_SERVER_RESTORE_BACKUP_BUILDER_H
#define SOUK_SERVER_RESTORE_BACKUP_BUILDER_H

#include "server/restore/staging.h"

/* Zeroed at first. */
struct backup_builder {
    struct settings settings; /* with the backup's directory */
    struct staging fenced;
};

/* ALREADY_EXISTS: `dir` holds a backup. */
MUST_USE enum status backup_builder_open(struct backup_builder *builder, const char *dir,
                                         const struct staging *like,
                                         const struct backup_header *header);
/* Takes all rows that `from` has of the shard. */
MUST_USE enum status backup_builder_add(struct backup_builder *builder,
                                        const struct staging *from,
                                        const struct backup_shard *shard);
/* After every shard of the header was added. `behind` is that of fence_sources. */
MUST_USE enum status backup_builder_finish(struct backup_builder *builder,
                                           const struct backup_header *header,
                                           const bool *behind);
void backup_builder_close(struct backup_builder *builder);

#endif
