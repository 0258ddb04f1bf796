/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A new data directory, built in <dir>/restoring and moved into <dir> when it is complete. The
 * identity file moves last: without it, soukd does not start on <dir>, and a second attempt
 * starts over.
 */
#ifndef SOUK_SERVER_RESTORE_STAGING_H
#define SOUK_SERVER_RESTORE_STAGING_H

#include "shard/backup/backup_format.h"
#include "shard/base/setting.h"
#include "shard/replica/replica.h"
#include "shard/storage/folder.h"

#define STAGING_NAME     "restoring"
#define STAGING_OLD_NAME "before-recovery"

/* Of a member of a restored cluster: staging_backup_digest of its backup, in decimal. */
#define STAGING_MARK_NAME "restored"

/* What makes the new directory one of several members of a cluster. */
struct staging_member {
    struct folder_identity identity;
    struct directory directory;
    uint16_t peer_port;
    int64_t now_ms; /* the same on all members, whose replicas must be equal */
};

/* Zeroed at first. */
struct staging {
    const struct settings *settings;
    struct problem *problem;
    bool rewinds;                        /* rewind.h */
    const struct staging_member *member; /* NULL: a standalone node with all shards */
    struct folder *folder;
    struct store *store;
    struct log_store *log;
    uint64_t row_bytes;
    uint64_t shown_us;
};

bool staging_exists(const char *dir, const char *name);
/* Deletes what an interrupted attempt left in `dir`, if it has no identity. */
MUST_USE enum status staging_clean(const char *dir, struct problem *problem);
/* Moves what is left of the old data directory into STAGING_OLD_NAME. False: see errno. */
bool staging_finish_setting_aside(const char *dir);
/* ALREADY_EXISTS if `dir` has any file whose name does not begin with `allowed`, which may be NULL. */
MUST_USE enum status staging_check_empty(const char *dir, const char *allowed,
                                         struct problem *problem);
/* Draws the identity of a new cluster's first node. */
struct folder_identity staging_identity(const struct backup_header *header);
/* Tells backups apart by their headers. */
uint64_t staging_backup_digest(const struct backup_header *header);
/* Whether the new directory gets a replica of the shard. */
bool staging_holds(const struct staging *staging, uint64_t shard_id);
MUST_USE enum status staging_open(struct staging *staging,
                                  const struct backup_header *header);
/* The shard as its only replica in the new directory. */
struct replica_options staging_replica(const struct staging *staging,
                                       const struct backup_shard *shard);
/* Writes and clears the batch, waiting out stalls. */
MUST_USE enum status staging_write(struct staging *staging, struct store_batch *batch);
/* Declares the shard's rows to be its state at shard->index, with an empty log after it. */
MUST_USE enum status staging_place(struct staging *staging,
                                   const struct backup_shard *shard,
                                   uint32_t feature_level);
/* Once all rows are in: starts every shard's log anew, and forgets the old members. */
MUST_USE enum status staging_seal(struct staging *staging,
                                  const struct backup_header *header);
/* Closes it and moves it into place. A data directory that is there moves to STAGING_OLD_NAME. */
MUST_USE enum status staging_commit(struct staging *staging);
/* Closes it; deletes it unless it was committed. */
void staging_close(struct staging *staging);

#endif
