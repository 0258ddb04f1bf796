/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part in splits, with the server's own decisions: it runs the split driver while it
 * leads the directory, and converts retired shards. Each write of a conversion is an event of
 * its own, so the node can crash between any two.
 */
#ifndef SOUK_TESTS_SIM_NODE_SPLIT_H
#define SOUK_TESTS_SIM_NODE_SPLIT_H

#include "server/coordinator/shard_map.h"
#include "server/host/split_driver.h"
#include "server/host/split_follow.h"
#include "shard/replica/replica_halves.h"

struct node_call;
struct sim_node;

struct sim_node_split {
    const struct shard_map *map; /* by which this node routes */
    struct split_driver *driver; /* NULL while the node is down */
    unsigned open;               /* calls of the driver */
    uint64_t parent_id;          /* being converted; 0: none */
    struct directory directory;  /* as it was when that began */
    struct replica_split rows;
    struct replica *retired;
    struct replica_halves halves;
    enum split_write write; /* under way; NOTHING: the parent is closing */
};

/* Before any replica opens. CHECKSUM unless the damage was planted; then the node is lost. */
MUST_USE enum status node_split_start(struct sim_node *node);
void node_split_stop(struct sim_node *node);
/* Does its directory have a split that the node has not followed yet? */
bool node_split_due(struct sim_node *node);
/* Begins the next conversion, if one is due and none is under way. */
void node_split_follow(struct sim_node *node);
/* The handlers of events. */
void node_split_drive(struct sim_node *node);
void node_split_convert(struct sim_node *node);
/* A call of the driver has ended. */
void node_split_answered(const struct node_call *call);

#endif
