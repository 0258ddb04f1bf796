/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the planner share; stays in this directory. */
#ifndef SOUK_SHARD_PLACEMENT_PLAN_PRIVATE_H
#define SOUK_SHARD_PLACEMENT_PLAN_PRIVATE_H

#include "shard/placement/plan.h"

enum {
    NO_NODE = DIRECTORY_NODES_MAX,
};

/* What is balanced. */
enum plan_duty {
    PLAN_REPLICAS,
    PLAN_LEADERS,
    PLAN_DUTIES,
};

struct plan_shard {
    uint64_t shard_id;
    unsigned table;
    struct shard_size size;     /* zero unless measured */
    uint64_t cost[PLAN_DUTIES]; /* 1 in a table of shards that are alike */
    node_set holders;           /* of the voting replicas that are to stay */
    node_set readers;           /* of the others that are to stay */
    node_set leader;            /* preferred, if that node is serving; else empty */
    node_set departing; /* of the voting replicas that are leaving and not yet let go */
    node_set silent;    /* holders that the shard's leader does not hear */
    node_set learners;  /* holders that do not vote yet */
    node_set keepable;  /* nodes whose newest replica is leaving, but still votes */
    node_set lingering; /* nodes with a leaving replica that is still a member */
    uint64_t newest_replica_id;
    bool answered;
    bool converged;
};

/* The sum of the shards' costs, by table and node. */
struct plan_load {
    uint64_t of[PLAN_TABLES][DIRECTORY_NODES_MAX];
};

struct plan {
    const struct directory *directory;
    struct topology topology;
    unsigned factor;
    unsigned zone_cap;
    node_set heard;
    node_set down;
    node_set receiving; /* nodes with a replica that has not caught up */
    node_set roomy;     /* nodes with plenty of room for any shard */
    bool awaits_sizes;
    struct plan_shard *shards;
    size_t shard_count;
    struct plan_load load[PLAN_DUTIES];
    bool alike[PLAN_DUTIES][PLAN_TABLES];
    struct plan_room rooms[DIRECTORY_NODES_MAX];
    bool waiting; /* a step is needed, but cannot be taken now */
    struct plan_step next;
};

/* plan.c. The functions that return bool do so when they have chosen the next step. */

/* The lightest or heaviest of the nodes; NO_NODE when there is none. */
unsigned plan_pick(const struct plan_load *load, unsigned table, node_set nodes,
                   bool heaviest);
/* The nodes that may take the replica on `from` (or a further one) within the zone cap. */
node_set plan_targets(const struct plan *plan, const struct plan_shard *shard,
                      unsigned from);
/* Takes the step if `ready`, else notes that the plan has to wait. `shard` may be NULL. */
bool plan_take(struct plan *plan, bool ready, enum plan_reason reason,
               enum directory_action action, const struct plan_shard *shard,
               unsigned node);
/* Adds a replica if `from` is NO_NODE. */
bool plan_move(struct plan *plan, const struct plan_shard *shard, unsigned from,
               unsigned to, enum plan_reason reason);

/* plan_room.c */

/* Fills `rooms` and `roomy` from the shards. */
void plan_measure(struct plan *plan);
/* The lightest of the nodes with room for a replica that the spec needs. NO_NODE: none has,
 * which is noted as their refusal. */
unsigned plan_pick_with_room(struct plan *plan, const struct plan_shard *shard,
                             node_set nodes);
/* Those of the nodes that may take the replica on `from` for the sake of balance. */
node_set plan_with_spare_room(struct plan *plan, const struct plan_shard *shard,
                              unsigned from, node_set nodes);
/* Does this reader hold more than it can? */
bool plan_reader_overflows(const struct plan *plan, unsigned node);
bool plan_relieve(struct plan *plan, const struct plan_shard *shard);

/* plan_balance.c */

/* Fills `cost`, `load` and `alike` from the shards. */
void plan_weigh(struct plan *plan);
bool plan_balance_replicas(struct plan *plan, unsigned table);
bool plan_place_leaders(struct plan *plan);
bool plan_balance_readers(struct plan *plan, unsigned table, node_set group);

/* plan_readers.c */
bool plan_readers(struct plan *plan);

#endif
