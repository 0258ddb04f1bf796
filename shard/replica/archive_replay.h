/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rolls the rows of a backup forward to a cut of the archive, through the same apply code as a running node.
 * One shard is in memory at a time. A shard that was split is replayed to its freeze and converted, and then
 * its children are replayed. No consensus runs, and nothing is appended to the log.
 */
#ifndef SOUK_SHARD_REPLICA_ARCHIVE_REPLAY_H
#define SOUK_SHARD_REPLICA_ARCHIVE_REPLAY_H

#include "shard/backup/archive_file.h"
#include "shard/replica/replica.h"

struct archive_replay {
    struct store
        *store; /* has the backup's rows of the shards that archive_replay_needs */
    struct log_store *log; /* knows none of the shards */
    const struct settings *settings;
    const struct backup_header *backup;
    const struct archive_cut *start; /* the last cut that the backup has */
    const struct archive_cut *end;   /* NULL: there is nothing to replay but `finish` */
    struct problem *problem;

    /* Whether the result has this serving shard. */
    bool (*wants)(void *context, uint64_t shard_id);
    /* Passes the visitor all of its shard's entries from `start` to `end`. */
    enum status (*read)(void *context, const struct archive_visitor *visitor);
    /* Optional. Gets each wanted shard at its last position. */
    enum status (*finish)(void *context, struct replica *replica,
                          const struct backup_shard *shard);
    void *context;
};

/* Whether the shard or one of its descendants is wanted. */
bool archive_replay_needs(const struct archive_replay *replay, uint64_t shard_id);
/* Afterwards the store has the rows of the wanted shards, and no others. */
MUST_USE enum status archive_replay_run(const struct archive_replay *replay);
/* In `finish`: applies one more command, at this log time or later. Returns its outcome's status. */
MUST_USE enum status archive_replay_command(struct replica *replica, struct slice command,
                                            int64_t log_time_ms);

#endif
