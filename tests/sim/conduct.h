/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part in its cluster, as the server's conductor has it: it follows the directory
 * group's replica here, remembers what it heard in its folder (server/node/roster.h), asks
 * for the next change of members of each group led here (server/host/tend.h), and starts
 * anew when the directory wants other replicas of it than those that run.
 *
 * And what the whole world knows of that: which node has which replica, from whatever any
 * node was told.
 */
#ifndef SOUK_TESTS_SIM_CONDUCT_H
#define SOUK_TESTS_SIM_CONDUCT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/slice.h"
#include "shard/placement/directory.h"
#include "tests/sim/operation.h"

enum {
    SIM_RESTART_MOST_US = 4000000, /* until a node runs the replicas that it should */
    SIM_ASK_US = 2000000, /* deadline of a question to a group, or to the directory */
};
#define SIM_FOLDER "/node"

struct node_call;
struct sim_node;
struct sim_world;

/* Who lives where, by numbers that only count up. */
struct sim_homes {
    struct sim_home {
        uint64_t node_id; /* 0: not known */
        uint64_t shard_id;
    } * replicas; /* by their ids behind the directory's own */
    size_t replica_capacity;
    uint32_t *nodes; /* by their ids: which of the world's it is, from 1 */
    size_t node_capacity;
    struct directory known; /* the newest that any node was told */
};

void homes_init(struct sim_world *world);
void homes_close(struct sim_world *world);
/* Which of the world's nodes that is. */
unsigned home_of_node(const struct sim_world *world, uint64_t node_id);
unsigned home_of_replica(const struct sim_world *world, uint64_t replica_id);
uint64_t home_shard(const struct sim_world *world, uint64_t replica_id);

/* Every CONDUCT_TICK of a node that is up. */
void conduct_tick(struct sim_node *node);
/* The directory's replica here has answered. */
void conduct_hear(struct sim_node *node, struct slice directory);
/* A group has answered whether it does without the replica here. */
void conduct_part(struct sim_node *node, const struct node_call *asked);
/* What it remembers of its cluster. NOT_FOUND: nothing. */
MUST_USE enum status conduct_remember(struct sim_node *node);
/* Writes it down; DISK_FULL, OVERLOADED: not now. */
MUST_USE enum status conduct_write(struct sim_node *node,
                                   const struct directory *directory);
/* Sends a call that finds its shard's leader; `first_node` 0 asks the local replica first. */
void conduct_send(struct node_call *call, enum sim_request_kind kind,
                  uint64_t first_node);
/* Another node with a replica of the shard, a different one each time; 0: there is none. */
uint64_t conduct_holder(struct sim_node *node, uint64_t shard_id);
/* The id of the replica that this node is to run; 0: none. */
uint64_t conduct_replica(const struct sim_node *node, unsigned place);

#endif
