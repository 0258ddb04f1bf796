/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Freezing a shard for a split (shard/placement/split.h). From a FREEZE entry until a THAW entry
 * the state machine does not change, and reads and proposals end with SHARD_MOVING. Raft goes on.
 * Operation numbers only grow, so a late or repeated entry changes nothing.
 *
 * The freeze is one of the shard's log-order rows, so snapshots carry it:
 *
 *     'o' be64(shard) be64(0) be32(0) = version u8 | operation varint | frozen u8 |
 *                                       index, term: varints | log time zigzag
 *
 * Stays in this directory. Owner: the replica.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_FREEZE_H
#define SOUK_SHARD_REPLICA_REPLICA_FREEZE_H

#include "shard/replica/replica.h"

enum {
    FREEZE_LAG_MAX = 256, /* entries; a replica further behind would prolong the pause */
};

struct freeze_row {
    uint64_t operation; /* 0: never frozen */
    bool frozen;
    uint64_t index; /* of the entry */
    uint64_t term;
    int64_t log_time_ms;
};

struct replica_freeze {
    struct freeze_row row; /* as applied */
    bool dirty;
    uint64_t flushing; /* the operation whose freeze is in a state batch that flushes */
    uint64_t durable;  /* and once that batch is written */
    /* The leader's. */
    uint64_t wanted; /* the operation whose entry is to be appended; 0: none */
    bool wanted_frozen;
    uint64_t appended_index; /* of the last such entry */
};

/* A zeroed row when there is none. CHECKSUM, VERSION. */
MUST_USE enum status freeze_row_read(struct store *store, uint64_t shard_id,
                                     struct freeze_row *out_row);

enum status replica_freeze_load(struct replica *replica);
/* Serves REPLICA_METHOD_FREEZE and REPLICA_METHOD_FREEZE_STATE. */
enum status replica_freeze_serve(struct replica *replica, struct moment now,
                                 const struct replica_read *read);
enum status replica_freeze_serve_state(struct replica *replica, struct moment now,
                                       const struct replica_read *read);
bool replica_freeze_refuses(const struct replica *replica,
                            const struct replica_query *query);
/* Frozen, or the entry that freezes or thaws is on its way: nothing else is appended. */
bool replica_freeze_blocks(const struct replica *replica);
/* The entry waits until the proposals that were admitted before it are decided. */
bool replica_freeze_ready(const struct replica *replica);
void replica_freeze_append(struct replica *replica, struct moment now);
enum status replica_freeze_apply(struct replica *replica, struct slice payload);
/* Is a state batch wanted now, to make the freeze durable? */
bool replica_freeze_wants_state(const struct replica *replica);
void replica_freeze_collect_state(struct replica *replica, struct store_batch *batch);

#endif
