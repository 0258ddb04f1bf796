/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which replicas of a shard have applied an entry: all are asked at once, and each answers
 * when it has come so far. By then its node has told all its loops what the entry changed.
 * Nodes that subscribe to the shard are waited for too, but not listed.
 * `done` runs on the loop of that shard.
 */
#ifndef SOUK_SERVER_SERVICE_CONFIRM_H
#define SOUK_SERVER_SERVICE_CONFIRM_H

#include "server/service/call/scatter.h"

enum {
    /* For replicas that are silent; never more than half of what the call has left. */
    CONFIRM_WAIT_US = 2 * 1000 * 1000,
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

    struct edge waiting;        /* `edge` with the shorter deadline */
    struct shard_request nodes; /* the members of the metadata group: every node */
    struct shard_request members;
    struct scatter scatter;
    uint32_t replica_count;
};

/* All but "in" is zero. `done` runs once, whatever fails. */
void confirm_start(struct confirm *confirm);
/* Fills in the struct for an entry of the metadata group, and starts. */
void confirm_metadata(struct confirm *confirm, const struct edge *edge, uint64_t index,
                      void (*done)(struct confirm *confirm));

#endif
