/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each group of readers holds every shard once. A reader's replica leaves at once, without waiting
 * for its successor: while a group lacks a shard, it reads from the voters.
 */
#include "shard/placement/plan_private.h"

static bool readers_remove(struct plan *plan, const struct plan_shard *shard,
                           node_set nodes, enum plan_reason reason)
{
    return nodes != 0 &&
           plan_take(plan, true, reason, DIRECTORY_ACTION_REMOVE, shard,
                     plan_pick(&plan->load[PLAN_REPLICAS], shard->table, nodes, true));
}

/* A reader that the data has outgrown gives up its largest shard. */
static bool readers_shed(struct plan *plan, unsigned node)
{
    const struct plan_shard *largest = NULL;
    uint64_t largest_bytes = 0;
    for (size_t i = 0; i < plan->shard_count && plan_reader_overflows(plan, node); i++) {
        const struct plan_shard *shard = &plan->shards[i];
        uint64_t bytes = shard->size.memory_bytes + shard->size.disk_bytes;
        if (node_set_has(shard->readers, node) && bytes > largest_bytes) {
            largest = shard;
            largest_bytes = bytes;
        }
    }
    return largest != NULL && readers_remove(plan, largest, node_bit(node), PLAN_ROOM);
}

static bool readers_complete(struct plan *plan, const struct plan_shard *shard,
                             node_set group)
{
    node_set held = shard->readers & group;
    if (held != 0) {
        return node_set_count(held) > 1 &&
               readers_remove(plan, shard, held, PLAN_SURPLUS);
    }
    /* A node that was a voter keeps that replica until its vote has moved. */
    node_set voting = shard->holders | (shard->converged ? 0 : shard->departing);
    unsigned to = plan_pick_with_room(plan, shard, group & ~voting & ~plan->down);
    return to != NO_NODE && plan_move(plan, shard, NO_NODE, to, PLAN_READER);
}

static bool readers_of_group(struct plan *plan, node_set group)
{
    plan->waiting = false;
    NODE_SET_FOREACH (node, group) {
        if (readers_shed(plan, node)) {
            return true;
        }
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        if (readers_complete(plan, &plan->shards[i], group)) {
            return true;
        }
    }
    for (unsigned table = 0; table < PLAN_TABLES && !plan->waiting; table++) {
        if (node_set_count(group) > 1 && plan_balance_readers(plan, table, group)) {
            return true;
        }
    }
    return false;
}

bool plan_readers(struct plan *plan)
{
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        if (readers_remove(plan, shard, shard->readers & ~plan->topology.readers,
                           PLAN_DRAIN)) {
            return true;
        }
    }
    for (node_set left = plan->topology.readers; left != 0;) {
        node_set group =
            topology_group(&plan->topology, plan->directory, node_set_first(left));
        if (readers_of_group(plan, group)) {
            return true;
        }
        left &= ~group;
    }
    return false;
}
