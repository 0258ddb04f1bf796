/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One shard's part in a cut of the archive (shard/backup/archive_cut.h). PAUSE stops the leader from
 * appending and notes its last index. RESUME comes once every shard has paused, so these indexes held at one
 * moment. The leader need not wait for the entries in flight: it reports the position when it has applied it.
 *
 * Nothing is logged. As for a backup, a pause counts only if RESUME, which is a linearizable read, finds the
 * same leader in the same term still paused. A cut and a backup can run at the same time.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_CUT_H
#define SOUK_SHARD_REPLICA_REPLICA_CUT_H

#include "shard/replica/replica.h"

/* These travel between nodes: do not renumber. */
enum cut_step {
    CUT_PROBE = 1, /* only finds the leader, so that no shard pauses in vain */
    CUT_PAUSE = 2,
    CUT_RESUME = 3, /* repeated until the response has a position */
    CUT_ABORT = 4,
};

struct cut_position {
    uint64_t index; /* 0: not known yet */
    uint64_t term;
    int64_t log_time_ms;
    uint32_t feature_level;
};

/* The arena has no limit. */
struct replica_query replica_cut_query(enum cut_step step, uint64_t cut_id,
                                       struct arena *arena);
/* CHECKSUM. */
MUST_USE enum status replica_cut_response(struct slice response,
                                          struct cut_position *out_position);

/* --- Within this directory --------------------------------------------------------------- */

struct replica_cut {
    uint64_t id; /* 0: none */
    uint64_t term;
    uint64_t index;
    uint64_t paused_until_us; /* 0: RESUME has come */
    struct cut_position position;
};

/* Serves REPLICA_METHOD_CUT. SHARD_MOVING: this replica has no such cut, or not any more.
 * ALREADY_EXISTS: it has paused for another. */
enum status replica_cut_serve(struct replica *replica, struct moment now,
                              const struct replica_read *read);
/* After the entry at cut.index was applied. */
void replica_cut_reached(struct replica *replica);
/* Ends a pause whose time is up. */
void replica_cut_tick(struct replica *replica, struct moment now);

#endif
