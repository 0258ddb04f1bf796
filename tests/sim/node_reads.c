/* SPDX-License-Identifier: Apache-2.0 */
/* Follower reads: what server/runtime/loop_reads.c does for a loop. */
#include "server/host/host_reads.h"
#include "tests/sim/world.h"

void node_reads_follow(struct sim_node *node)
{
    const struct sim_world *world = node->world;
    struct read_holders shards[SIM_SHARDS_MAX];
    size_t count = 0;
    if (node->directory.version == 0) {
        return;
    }
    if (node->reads_epoch != node->epoch + 1) {
        node->reads_epoch = node->epoch + 1;
        host_start_reads(node->host, node->node_id,
                         node->epoch * SIM_NODES_MAX + node->id);
    }
    for (unsigned place = 0; place < world->shard_count; place++) {
        if (world->shards[place].shard_id != DIRECTORY_SHARD_ID) {
            read_holders_of(&node->directory, world->shards[place].shard_id,
                            node->node_id, &shards[count]);
            shards[count++].count *= node->seats[place].routes;
        }
    }
    read_holders_order(shards, count, node->node_id);
    for (size_t i = 0; i < count; i++) {
        host_set_holders(node->host, &shards[i]);
    }
}

void node_reads_turn(struct sim_node *node, struct moment now)
{
    host_advance_reads(node->host, now);
    (void)host_serve_reads(node->host, now, NULL);
}
