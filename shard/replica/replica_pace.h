/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slows the proposals that have no room among the shard's request ids. They wait in one queue per
 * priority, and a token bucket admits their commands at the rate that the machine can afford. When a
 * proposal has waited long enough, the commands admitted so far are proposed, and the others fail
 * with REQUEST_MEMORY_FULL. Private to this directory.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_PACE_H
#define SOUK_SHARD_REPLICA_REPLICA_PACE_H

#include "shard/base/priority.h"
#include "shard/replica/replica.h"

struct pace_queue {
    struct list proposals;
    bool single_turn;
    size_t bytes;
    int64_t credit;         /* in thousandths of a byte */
    uint64_t prepaid_bytes; /* estimates, for commands that are not applied yet */
    uint64_t added_bytes;   /* the machine's, at `refilled_us` */
    uint64_t refilled_us;
};

struct replica_pace {
    /* A command of PRIORITY_FINISH that finishes nothing waits with the new holds. */
    struct pace_queue queues[PRIORITY_FINISH];
    uint64_t due_us; /* UINT64_MAX while nothing waits */
};

void replica_pace_init(struct replica_pace *pace);
/* Takes the proposal, unless it returns REQUEST_MEMORY_FULL because too many wait. */
MUST_USE enum status replica_pace_add(struct replica *replica, struct moment now,
                                      struct replica_proposal *proposal);
/* Admits what it can of the proposals that this one must not overtake. */
void replica_pace_before(struct replica *replica, struct moment now,
                         const struct replica_proposal *proposal);
void replica_pace_tick(struct replica *replica, struct moment now);
/* Ends all waiting proposals with NOT_LEADER. */
void replica_pace_abandon(struct replica *replica);

/* replica_feed.c */
MUST_USE enum status replica_admit_command(const struct replica *replica,
                                           struct slice command);
void replica_enqueue(struct replica *replica, struct replica_proposal *proposal);

#endif
