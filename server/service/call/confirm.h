/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which replicas of a shard have applied an entry: all are asked at once, and each answers
 * when it has come so far. By then its node has told all its loops what the entry changed.
 * Nodes that subscribe to the shard are waited for too, but not listed.
 * On the loop of that shard.
 */
#ifndef SOUK_SERVER_SERVICE_CONFIRM_H
#define SOUK_SERVER_SERVICE_CONFIRM_H

#include "server/service/call/edge.h"

enum {
    /* For replicas that are silent; never more than half of what the call has left. */
    CONFIRM_WAIT_US = 2 * 1000 * 1000,
};

struct confirm_ask {
    struct confirm *confirm;
    struct shard_call call;
    struct replica_answer answer;
};

struct confirm {
    /* In. */
    const struct edge *edge;
    uint64_t shard_id;
    uint64_t index;
    void (*done)(struct confirm *confirm);
    /* Out: of those that have, in the order of the shard's members. */
    uint64_t node_ids[RAFT_MEMBERS_MAX];
    uint32_t node_count;

    uint64_t deadline_us;
    struct replica_query query;
    struct confirm_ask nodes; /* the members of the directory's group: every node */
    struct confirm_ask members;
    struct confirm_ask *replicas; /* in the edge's arena */
    uint32_t replica_count;
    uint32_t open;
};

/* All but "in" is zero. `done` runs once, whatever fails. */
void confirm_start(struct confirm *confirm);

#endif
