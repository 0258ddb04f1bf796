/* SPDX-License-Identifier: Apache-2.0 */
/* A data directory of a lost cluster, opened to be read. */
#ifndef SOUK_SERVER_RESTORE_SURVIVOR_H
#define SOUK_SERVER_RESTORE_SURVIVOR_H

#include "shard/backup/backup_format.h"
#include "shard/base/setting.h"
#include "shard/placement/directory.h"
#include "shard/storage/folder.h"
#include "shard/storage/log_store.h"
#include "shard/storage/meta_row.h"
#include "shard/storage/store.h"

/* Zeroed at first. */
struct survivor {
    struct folder *folder;
    struct store *store;
    struct log_store *log;
    struct directory directory; /* version 0: it was never part of a cluster */
};

/* What one survivor has of one shard. */
struct survivor_copy {
    const struct survivor *survivor; /* NULL: nothing usable */
    uint64_t replica_id;
    uint32_t feature_level;
    struct meta_applied applied; /* of its rows */
    uint64_t last_index;         /* of its log; applied.index if the log is unusable */
    uint64_t last_term;
    bool log_lost;
};

MUST_USE enum status survivor_open(struct survivor *survivor, const char *dir,
                                   const struct settings *settings,
                                   struct problem *problem);
void survivor_close(struct survivor *survivor);
struct survivor_copy survivor_find(const struct survivor *survivor, uint64_t shard_id);

#endif
