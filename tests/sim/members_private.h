/* SPDX-License-Identifier: Apache-2.0 */
/* What members.c shares with managed.c and members_faults.c. */
#ifndef SOUK_TESTS_SIM_MEMBERS_PRIVATE_H
#define SOUK_TESTS_SIM_MEMBERS_PRIVATE_H

#include "tests/sim/world.h"

/* A shard as its leader sees it. */
struct group {
    struct sim_world *world;
    unsigned place;
    uint64_t shard_id;
    struct sim_node *leader; /* NULL: nobody is known to lead */
    struct raft_members members;
    bool settled; /* no change is on its way */
};

void group_look(struct sim_world *world, unsigned place, struct group *out_group);
/* Whether a member is leaving the group, or may be about to. */
bool group_shrinks(const struct group *group);
/* Wants the node, with a replica of every shard, or neither. */
void wish_all(struct sim_node *node, bool wanted);
/* Proposes a command at the directory's leader and waits for no answer. */
bool members_order(const struct group *directory,
                   const struct directory_command *command);
/* Replaces the document of API keys, which replicas do not interpret. A stale version must lose. */
bool members_order_keys(const struct group *directory, bool stale);
/* These two change rows of the metadata group that no simulated node reads, but that its replicas must agree on. */
bool members_order_retention(const struct group *directory);
bool members_order_token_key(const struct group *directory);
bool members_order_init(const struct group *directory);
bool members_order_join(const struct group *directory, const struct sim_node *node);
/* Starts a node whose join the directory has applied; false if it has not. */
bool node_take_in(struct sim_node *node);
/* Empties a removed node once no group counts on it. */
void node_end(struct sim_node *node);
/* Stops a node and empties its disks, so that it may join as a new one. */
void node_reset(struct sim_node *node);

#endif
