/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One shard's part in a backup. The leader stops appending, lets its entries in flight apply,
 * and pins a store snapshot of that state. It resumes once every shard has paused, so the pinned
 * states together are what a power cut could have left. Proposals wait meanwhile.
 *
 * Nothing is logged. A pause counts only if RESUME, which is a linearizable read, finds the same
 * leader in the same term still paused; then no other leader has committed anything since.
 *
 * Stays in this directory. Owner: the replica.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_BACKUP_H
#define SOUK_SHARD_REPLICA_REPLICA_BACKUP_H

#include "shard/replica/replica.h"

enum {
    BACKUP_PAUSE_MAX_US = 900 * 1000,   /* then writes go on, and the backup fails */
    BACKUP_IDLE_US = 300 * 1000 * 1000, /* a pin that nobody reads is released */
    /* After this, or after its last page, a backup gives way to a newer one. */
    BACKUP_BUSY_US = 10 * 1000 * 1000,
    BACKUP_PAGE_BYTES = 256 << 10,
};

struct replica_backup {
    uint64_t id; /* 0: none */
    uint64_t term;
    uint64_t paused_until_us; /* 0: entries are appended */
    uint64_t expires_us;
    uint64_t busy_until_us;
    bool confirmed; /* by RESUME */
    bool cut;       /* the state batch that pins it was made */
    bool taking;    /* that batch is on its way: `snapshot` is the writer's */
    struct store_snapshot *snapshot;
    uint64_t index;
    uint64_t index_term;
    int64_t log_time_ms;
};

/* Serves REPLICA_METHOD_BACKUP. */
enum status replica_backup_serve(struct replica *replica, struct moment now,
                                 const struct replica_read *read);
/* Is a state batch wanted now, to pin the state? */
bool replica_backup_wants_state(const struct replica *replica);
void replica_backup_collect_state(struct replica *replica, struct store_batch *batch);
void replica_backup_state_written(struct replica *replica);
/* Ends a pause or a pin whose time is up. */
void replica_backup_tick(struct replica *replica, struct moment now);

#endif
