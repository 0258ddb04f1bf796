/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the directory's leader remembers for the planner (shard/placement/plan.h): since when
 * each node is silent, and what each shard's leader last said of its members. It is forgotten
 * when leadership changes. server/node/reconciler.c drives it from a timer, the simulator from
 * events. Pure; belongs to the thread of the directory's replica.
 */
#ifndef SOUK_SERVER_HOST_RECONCILE_H
#define SOUK_SERVER_HOST_RECONCILE_H

#include "shard/placement/plan.h"
#include "shard/replica/replica.h"

enum {
    RECONCILE_STEPS_MAX = 64, /* proposed together */
};

struct reconcile {
    uint64_t term; /* in which this node leads the directory; 0: it does not */
    struct reconcile_node {
        uint64_t node_id;
        uint64_t heard_us;
    } nodes[DIRECTORY_NODES_MAX];
    struct plan_view view;
    struct placement_group *groups;
    uint64_t version; /* of the directory, for which `pending` holds */
    bool pending;     /* the spec is not reached, so the shards are surveyed */
    size_t surveyed;
};

struct reconcile_steps {
    size_t count;
    struct directory_command commands[RECONCILE_STEPS_MAX];
    enum plan_reason reasons[RECONCILE_STEPS_MAX];
};

/* A zeroed struct is ready for use, and so is a closed one. */
void reconcile_close(struct reconcile *reconcile);
/* Call on every tick with the directory's local replica. Returns whether this node plans: it
 * leads, there is a spec, and `directory` is up to date. Only then call what follows, having set
 * `view.awaits_sizes` if the nodes report them (size_report.h). */
bool reconcile_tick(struct reconcile *reconcile, const struct replica *replica,
                    const struct directory *directory, uint64_t now_us);
/* The next shard to ask for REPLICA_QUERY_MEMBERS, in rotation; 0: no survey is needed. */
uint64_t reconcile_next_shard(struct reconcile *reconcile);
/* The answer, or NULL when the query failed. May be called at any time. */
void reconcile_observe(struct reconcile *reconcile, uint64_t shard_id,
                       const struct replica_status *status);
/* The commands to propose now, if any. */
void reconcile_plan(struct reconcile *reconcile, const struct directory *directory,
                    struct reconcile_steps *out_steps);

#endif
