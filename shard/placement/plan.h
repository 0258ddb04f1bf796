/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The planner: the next step that brings a cluster closer to its spec. It keeps no state, so
 * any leader of the directory continues where the last one stopped. In order of priority:
 *
 *     liveness   mark a node dead, or alive again
 *     repair     add missing replicas; replace those of dead nodes
 *     relocate   drain nodes, spread over zones, remove surplus replicas
 *     retire     remove a dropped node once it is empty
 *     room       move replicas off a node that is nearly full, or small and filling up
 *     balance    even out replicas per node, then preferred leaders, for each table; while every
 *                voter holds every shard and writes are moderate, one node leads them all
 *     readers    give each group of readers every shard once
 *
 * A shard has one move at a time, and a node receives one replica at a time. While a listed
 * voter has not joined, voting replicas move only for repair. No other step waits for a reader.
 * Sizes and capacities are those that the directory records (sizes.h). Pure; any thread.
 */
#ifndef SOUK_SHARD_PLACEMENT_PLAN_H
#define SOUK_SHARD_PLACEMENT_PLAN_H

#include "shard/placement/placement_step.h"
#include "shard/placement/topology.h"

enum {
    PLAN_TABLES = 2,      /* SKU, customer */
    PLAN_DOWN_MS = 10000, /* a node silent for so long is no target for a repair */
    /* Commands per second of all shards, below which one node takes over every leadership, and
     * above which it shares them again. */
    PLAN_COLOCATE_WRITES_PER_S = 15000,
    PLAN_SPREAD_WRITES_PER_S = 30000,
};

/* What the directory's leader has observed. */
struct plan_view {
    /* By shard id less one, as each shard's leader reported it; no members: no answer. */
    const struct placement_group *groups;
    size_t group_count;
    node_set heard;
    uint64_t silent_ms[DIRECTORY_NODES_MAX]; /* by index in the directory */
    bool awaits_sizes; /* nodes report them, so no replica is placed by a guess */
};

enum plan_reason {
    PLAN_LIVENESS,
    PLAN_REPAIR,
    PLAN_DRAIN,
    PLAN_ZONES,
    PLAN_SURPLUS,
    PLAN_BALANCE,
    PLAN_ROOM,
    PLAN_READER,
};

struct plan_step {
    struct directory_step step; /* DIRECTORY_ACTION_NONE: nothing can be done now */
    enum plan_reason reason;
};

const char *plan_action_name(enum directory_action action);
const char *plan_reason_name(enum plan_reason reason);
/* 0 for a SKU shard, 1 for a customer shard. */
unsigned plan_table(const struct directory *directory, uint64_t shard_id);

/* A NULL view assumes that every earlier step is complete and that liveness stays as it is. */
struct plan_step plan_next(const struct directory *directory,
                           const struct plan_view *view);
/* The first priority alone; it needs no groups, and is cheap. */
struct plan_step plan_liveness(const struct directory *directory,
                               const struct plan_view *view);

/* Are the group's members exactly the replicas that are to stay, and do all vote that can?
 * Readers do not count. */
bool plan_converged(const struct directory *directory,
                    const struct placement_group *group);
/* Have the readers' replicas that are to stay caught up, and have the others left the group? */
bool plan_readers_converged(const struct directory *directory,
                            const struct placement_group *group);

/* How full a node is, and a replica that it is due but has no room for. */
struct plan_room {
    struct shard_size used;    /* the sum of the replicas that are to stay */
    struct shard_size refused; /* shard 0: none */
    bool lacks_disk;           /* else memory */
    bool blocks;               /* no other node can take it, so the spec is not reached */
};
/* By index in the directory. Refusals are complete only if no step is left. */
void plan_rooms(const struct directory *directory,
                struct plan_room out_rooms[static DIRECTORY_NODES_MAX]);

/* Called before the step is applied to `directory`. */
typedef void plan_visitor(void *context, const struct directory *directory,
                          const struct plan_step *step);
/* Changes `directory`, a copy: lets the missing nodes join, then takes up to `limit`
 * steps to the spec. `visit` may be NULL. Returns their number, or limit + 1 if there are more. */
size_t plan_preview(struct directory *directory, size_t limit, plan_visitor *visit,
                    void *context);

#endif
