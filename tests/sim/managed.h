/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator of a run with profile `scale`. Unlike members.h, it never names a replica: it
 * edits a manifest, starts the nodes that the manifest lists, and empties those that were
 * removed or lost a disk. The server's planner does the rest (reconciler.h).
 */
#ifndef SOUK_TESTS_SIM_MANAGED_H
#define SOUK_TESTS_SIM_MANAGED_H

#include <stdbool.h>
#include <stdint.h>

struct sim_fault;
struct sim_world;

enum {
    SIM_FACTOR_LEAST = 3,
    SIM_CAPACITY_BYTES = 1 << 30,
};

/* The manifest; it lists the nodes that are `wanted`. */
struct sim_manifest {
    bool five_replicas;
    /* A bit per node of the run. */
    uint64_t drained;
    uint64_t other_role; /* than at the start */
};

bool managed_is(const struct sim_world *world);
/* Is it profile `readers`? */
bool managed_has_roles(const struct sim_world *world);
/* The node's name in the manifest, in static storage. */
const char *managed_name(unsigned node);
void managed_tick(struct sim_world *world);
/* JOIN lists nodes, REMOVE drops one, MOVE drains one or changes its role or the replication
 * factor. False when the manifest would be left with too few nodes. */
bool managed_strike(struct sim_world *world, const struct sim_fault *fault);
/* Is the manifest reached for this shard, with replicas and leader where they belong? */
bool managed_settled(struct sim_world *world, unsigned place);
/* May a node lose its data? The planner may put any two nodes into one group, so only while
 * every voter of every group is sound. */
bool managed_allows_damage(struct sim_world *world);

#endif
