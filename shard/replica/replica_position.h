/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A replica's part in follower reads (server/host/read_index.h): it reports where its log
 * stands, and serves a read once it has applied the read's index.
 *
 * Owner: the thread of the replica's host.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_POSITION_H
#define SOUK_SHARD_REPLICA_REPLICA_POSITION_H

#include "shard/replica/replica.h"

struct replica_position {
    uint64_t replica_id; /* 0: no replica, or one whose log or state cannot be used */
    uint64_t last_index;
    uint64_t last_term;
    uint64_t commit_index;
    uint64_t commit_term; /* of that entry; 0: not known */
    uint64_t applied_index;
    int64_t clock_ms;
    bool leads; /* and has committed an entry of its own term */
    uint32_t voter_count;
    uint64_t voters[RAFT_VOTERS_MAX]; /* of the newest configuration in its log */
};

/* A committed entry from which on a read may be served, and the time that the read is made at. */
struct read_index {
    uint64_t index; /* 0: none */
    uint64_t term;
    int64_t clock_ms;
};

/* Accepts NULL. */
void replica_position(const struct replica *replica, struct moment now,
                      struct replica_position *out_position);
/* The applied index; 0 if the replica cannot serve reads now. Accepts NULL. */
uint64_t replica_readable_index(const struct replica *replica);
/* Applies what is here up to `at`, without waiting for the leader's next heartbeat. */
void replica_learn_commit(struct replica *replica, struct moment now,
                          const struct read_index *at);
/* Like replica_read, for a replica whose readable index has reached `at`. False: the read was not
 * taken, because only the leader can serve it, as when a hold has to expire first. */
MUST_USE bool replica_read_at(struct replica *replica, struct moment now,
                              const struct read_index *at, struct replica_read *read);

#endif
