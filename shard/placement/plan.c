/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/plan.h"

#include <stdlib.h>

#include "shard/base/memory.h"

enum {
    NO_NODE = DIRECTORY_NODES_MAX,
};

struct plan_shard {
    uint64_t shard_id;
    unsigned table;
    node_set holders;   /* of the replicas that are to stay */
    node_set leader;    /* preferred, if that node is serving; else empty */
    node_set departing; /* of the replicas that are leaving and not yet let go */
    node_set silent;    /* holders that the shard's leader does not hear */
    node_set learners;  /* holders that do not vote yet */
    node_set keepable;  /* nodes whose newest replica is leaving, but still votes */
    node_set lingering; /* nodes with a leaving replica that is still a member */
    uint64_t newest_replica_id;
    bool answered;
    bool converged;
};

/* Replicas, or leaders, by table and node. */
struct plan_load {
    unsigned of[PLAN_TABLES][DIRECTORY_NODES_MAX];
};

struct plan {
    const struct directory *directory;
    struct topology topology;
    unsigned factor;
    unsigned zone_cap;
    node_set heard;
    node_set down;
    node_set receiving; /* nodes with a replica that does not vote yet */
    struct plan_shard *shards;
    size_t shard_count;
    struct plan_load replicas;
    struct plan_load leaders;
    bool waiting; /* a step is needed, but cannot be taken now */
    struct plan_step next;
};

const char *plan_action_name(enum directory_action action)
{
    static const char *const names[] = {"none",         "add_replica",   "remove_replica",
                                        "move_replica", "prefer_leader", "mark_dead",
                                        "mark_alive",   "remove_node",   "keep_replica"};
    return names[action];
}

const char *plan_reason_name(enum plan_reason reason)
{
    static const char *const names[] = {"liveness", "repair",  "drain",
                                        "zones",    "surplus", "balance"};
    return names[reason];
}

unsigned plan_table(const struct directory *directory, uint64_t shard_id)
{
    const struct spec *spec = &directory->spec;
    const struct layout_shard *shard = layout_find(&directory->layout, shard_id);
    if (shard != NULL) {
        return shard->table == LAYOUT_CUSTOMER;
    }
    /* Until the first split, the SKU shards have the lowest ids. */
    return shard_id >
           (spec->sku_shards_before > 0 ? spec->sku_shards_before : spec->sku_shards);
}

/* --- Observing ------------------------------------------------------------------------- */

bool plan_converged(const struct directory *directory,
                    const struct placement_group *group)
{
    size_t first, count = directory_shard_places(directory, group->shard_id, &first);
    uint32_t staying = 0, voters = 0;
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        const struct placement_member *member =
            placement_find_member(group, place->replica_id);
        if (!place->leaving && member == NULL) {
            return false;
        }
        staying += !place->leaving;
        voters += member != NULL && member->voter;
    }
    return staying > 0 && staying == group->member_count &&
           (voters == staying || voters == PLACEMENT_VOTERS_MAX);
}

/* `group` is NULL when the shard's leader has not answered, or when there is no view. */
static void plan_add_place(struct plan *plan, struct plan_shard *shard,
                           const struct directory_place *place,
                           const struct placement_group *group)
{
    node_set node = topology_node(plan->directory, place->node_id);
    const struct placement_member *member =
        group != NULL ? placement_find_member(group, place->replica_id) : NULL;
    shard->keepable &= ~node;
    if (place->leaving || node == 0) {
        shard->departing |= place->let_go ? 0 : node;
        shard->lingering |= !place->let_go && member != NULL ? node : 0;
        shard->keepable |= !place->let_go && member != NULL && member->voter ? node : 0;
        return;
    }
    unsigned index = (unsigned)__builtin_ctz(node);
    shard->holders |= node;
    shard->newest_replica_id = place->replica_id;
    plan->replicas.of[shard->table][index]++;
    if (place->preferred && (node & plan->topology.serving) != 0) {
        shard->leader = node;
        plan->leaders.of[shard->table][index]++;
    }
    if (group != NULL) {
        bool learns = member == NULL || !member->voter;
        plan->receiving |= learns ? node : 0;
        shard->learners |= learns ? node : 0;
        shard->silent |= member == NULL || !member->active ? node : 0;
    }
}

static void plan_open(struct plan *plan, const struct directory *directory,
                      const struct plan_view *view)
{
    *plan = (struct plan){.directory = directory,
                          .factor = directory->spec.replication_factor,
                          .heard = view != NULL ? view->heard : ~(node_set)0};
    topology_init(&plan->topology, directory);
    plan->zone_cap =
        node_set_count(plan->topology.serving) < plan->factor
            ? plan->factor
            : topology_zone_cap(&plan->topology, plan->topology.serving, plan->factor);
    for (unsigned i = 0; view != NULL && i < directory->node_count; i++) {
        plan->down |= view->silent_ms[i] >= PLAN_DOWN_MS ? node_bit(i) : 0;
    }
    plan->shards = memory_alloc((directory->place_count + 1) * sizeof *plan->shards);
    for (size_t at = 0; at < directory->place_count;) {
        uint64_t shard_id = directory->places[at].shard_id;
        size_t count = directory_shard_places(directory, shard_id, &at);
        const struct placement_group *group = NULL;
        if (view != NULL && shard_id <= view->group_count &&
            view->groups[shard_id - 1].member_count > 0) {
            group = &view->groups[shard_id - 1];
        }
        struct plan_shard shard = {
            .shard_id = shard_id,
            .table = plan_table(directory, shard_id),
            .answered = view == NULL || group != NULL,
            .converged =
                view == NULL || (group != NULL && plan_converged(directory, group))};
        if (shard_id != DIRECTORY_SHARD_ID) {
            for (size_t i = at; i < at + count; i++) {
                plan_add_place(plan, &shard, &directory->places[i], group);
            }
            plan->shards[plan->shard_count++] = shard;
        }
        at += count;
    }
}

/* --- Choosing nodes -------------------------------------------------------------------- */

/* Orders nodes by their load in one table, then in the other. */
static unsigned plan_weight(const struct plan_load *load, unsigned table, unsigned node)
{
    return load->of[table][node] * DIRECTORY_PLACES_MAX + load->of[1 - table][node];
}

/* The lightest or heaviest of the nodes; NO_NODE when there is none. */
static unsigned plan_pick(const struct plan_load *load, unsigned table, node_set nodes,
                          bool heaviest)
{
    unsigned best = NO_NODE;
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        if (!node_set_has(nodes, i)) {
            continue;
        }
        if (best == NO_NODE ||
            (heaviest ? plan_weight(load, table, i) > plan_weight(load, table, best)
                      : plan_weight(load, table, i) < plan_weight(load, table, best))) {
            best = i;
        }
    }
    return best;
}

/* The nodes whose zones hold at least `least` of these replicas. */
static node_set plan_zones_with(const struct plan *plan, node_set holders, unsigned least)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < plan->topology.node_count; i++) {
        if (node_set_count(holders & plan->topology.zone[i]) >= least) {
            nodes |= node_bit(i);
        }
    }
    return nodes;
}

/* The nodes that may take the replica on `from` (or a further one) within the zone cap. */
static node_set plan_targets(const struct plan *plan, const struct plan_shard *shard,
                             unsigned from)
{
    node_set staying = shard->holders & plan->topology.serving & ~node_bit(from);
    return plan->topology.serving & ~shard->holders &
           ~plan_zones_with(plan, staying, plan->zone_cap);
}

/* Takes the step if `ready`, else notes that the plan has to wait. Returns `ready`. */
static bool plan_take(struct plan *plan, bool ready, enum plan_reason reason,
                      struct directory_step step)
{
    if (ready) {
        plan->next = (struct plan_step){.step = step, .reason = reason};
    }
    plan->waiting = plan->waiting || !ready;
    return ready;
}

static struct directory_step plan_step_of(const struct plan *plan,
                                          enum directory_action action,
                                          const struct plan_shard *shard, unsigned node)
{
    return (struct directory_step){.action = action,
                                   .shard_id = shard != NULL ? shard->shard_id : 0,
                                   .node_id = plan->directory->nodes[node].node_id};
}

static bool plan_move(struct plan *plan, const struct plan_shard *shard, unsigned from,
                      unsigned to, enum plan_reason reason)
{
    struct directory_step step = plan_step_of(plan, DIRECTORY_ACTION_ADD, shard, to);
    if (from != NO_NODE) {
        step.action = DIRECTORY_ACTION_MOVE;
        step.from_node_id = plan->directory->nodes[from].node_id;
    }
    bool ready = reason == PLAN_REPAIR ? shard->answered : shard->converged;
    /* A leaving learner may have got its vote since the survey, and would lose it to its successor. */
    node_set unoccupied = plan->heard & ~plan->receiving & ~shard->lingering;
    return plan_take(plan, ready && node_set_has(unoccupied, to), reason, step);
}

/* --- Repairing and relocating ---------------------------------------------------------- */

/* A copy in a crowded zone is better than none; relocating spreads it later. */
static bool plan_repair(struct plan *plan, const struct plan_shard *shard)
{
    node_set dead = shard->holders & plan->topology.dead;
    unsigned from = plan_pick(&plan->replicas, shard->table, dead, true);
    unsigned kept = plan_pick(&plan->replicas, shard->table,
                              shard->keepable & plan->topology.serving, false);
    /* A move whose destination has failed, or is no longer wanted, is undone. */
    if (kept != NO_NODE &&
        node_set_count(shard->holders & plan->topology.serving) < plan->factor) {
        return plan_take(plan, true, PLAN_REPAIR,
                         plan_step_of(plan, DIRECTORY_ACTION_KEEP, shard, kept));
    }
    if (node_set_count(shard->holders & ~dead) >= plan->factor) {
        return from != NO_NODE &&
               plan_take(plan, shard->answered, PLAN_REPAIR,
                         plan_step_of(plan, DIRECTORY_ACTION_REMOVE, shard, from));
    }
    node_set targets = plan_targets(plan, shard, NO_NODE) & ~plan->down;
    if (targets == 0) {
        targets = plan->topology.serving & ~shard->holders & ~plan->down;
    }
    if (node_set_count(shard->holders) < plan->factor) {
        from = NO_NODE;
    }
    unsigned to = plan_pick(&plan->replicas, shard->table, targets, false);
    return to != NO_NODE && plan_move(plan, shard, from, to, PLAN_REPAIR);
}

static bool plan_relocate(struct plan *plan, const struct plan_shard *shard)
{
    const struct topology *topology = &plan->topology;
    node_set living = shard->holders & ~topology->dead;
    bool surplus = node_set_count(living) > plan->factor;
    enum plan_reason reason = PLAN_DRAIN;
    node_set sources = living & ~topology->serving;
    if (sources == 0) {
        reason = PLAN_ZONES;
        sources = living & plan_zones_with(plan, living, plan->zone_cap + 1);
    }
    if (sources == 0 && surplus) {
        reason = PLAN_SURPLUS;
        sources = living;
    }
    if (sources == 0) {
        return false;
    }
    unsigned from = plan_pick(&plan->replicas, shard->table, sources, true);
    node_set unneeded = sources & shard->learners; /* it may never catch up */
    if (surplus && unneeded != 0) {
        from = plan_pick(&plan->replicas, shard->table, unneeded, true);
        return plan_take(plan, true, reason,
                         plan_step_of(plan, DIRECTORY_ACTION_REMOVE, shard, from));
    }
    if (surplus) {
        return plan_take(plan, shard->converged && (shard->silent & ~node_bit(from)) == 0,
                         reason,
                         plan_step_of(plan, DIRECTORY_ACTION_REMOVE, shard, from));
    }
    unsigned to =
        plan_pick(&plan->replicas, shard->table, plan_targets(plan, shard, from), false);
    return to != NO_NODE && plan_move(plan, shard, from, to, reason);
}

static bool plan_each_shard(struct plan *plan,
                            bool (*decide)(struct plan *, const struct plan_shard *))
{
    for (size_t i = 0; i < plan->shard_count; i++) {
        if (decide(plan, &plan->shards[i])) {
            return true;
        }
    }
    return false;
}

/* Removes a dropped node, or a dead one that was never listed, once no shard counts on it. */
static bool plan_retire(struct plan *plan)
{
    const struct directory *directory = plan->directory;
    node_set holding = 0, counted = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        holding |= shard->holders;
        counted |= shard->converged ? 0 : shard->departing;
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        if ((node->dropped ||
             (node->dead && directory_listed(directory, node) == NULL)) &&
            !node_set_has(holding, i) &&
            plan_take(plan, !node_set_has(counted, i), PLAN_DRAIN,
                      plan_step_of(plan, DIRECTORY_ACTION_REMOVE_NODE, NULL, i))) {
            return true;
        }
    }
    return false;
}

/* --- Balancing ------------------------------------------------------------------------- */

/* An edge from one node to another is a shard whose replica, or leadership, may go that way. */
struct plan_graph {
    node_set edges[DIRECTORY_NODES_MAX];
    const struct plan_shard *shard[DIRECTORY_NODES_MAX][DIRECTORY_NODES_MAX];
};

/* The shard that moved longest ago wins, so that consecutive moves can run side by side. */
static void graph_connect(struct plan_graph *graph, const struct plan_shard *shard,
                          unsigned from, node_set targets)
{
    graph->edges[from] |= targets;
    for (unsigned to = 0; to < DIRECTORY_NODES_MAX; to++) {
        const struct plan_shard **best = &graph->shard[from][to];
        if (node_set_has(targets, to) &&
            (*best == NULL || shard->newest_replica_id < (*best)->newest_replica_id)) {
            *best = shard;
        }
    }
}

/*
 * Finds a shortest path from a node to one that has at least two fewer, and returns its last
 * edge. Taking that edge evens the load or shortens the path, so repeating ends, and it ends
 * only when the load is as even as the edges allow (a cost-reducing path of a semi-matching).
 */
static bool graph_improve(const struct plan_graph *graph, const struct plan_load *load,
                          unsigned table, unsigned *out_from, unsigned *out_to)
{
    node_set reached[DIRECTORY_NODES_MAX];
    unsigned widest = 1;
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        reached[i] = node_bit(i);
    }
    for (unsigned length = 1; length < DIRECTORY_NODES_MAX && widest == 1; length++) {
        for (unsigned start = 0; start < DIRECTORY_NODES_MAX; start++) {
            node_set before = reached[start];
            for (unsigned from = 0; from < DIRECTORY_NODES_MAX; from++) {
                node_set next = node_set_has(before, from) ? graph->edges[from] : 0;
                unsigned to = plan_pick(load, table, next, false);
                reached[start] |= next;
                if (to != NO_NODE &&
                    load->of[table][start] > load->of[table][to] + widest) {
                    widest = load->of[table][start] - load->of[table][to];
                    *out_from = from;
                    *out_to = to;
                }
            }
        }
    }
    return widest > 1;
}

static bool plan_balance_replicas(struct plan *plan, unsigned table)
{
    struct plan_graph graph = {0};
    unsigned from = 0, to = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        for (unsigned node = 0; shard->table == table && node < DIRECTORY_NODES_MAX;
             node++) {
            if (node_set_has(shard->holders & plan->topology.serving, node)) {
                graph_connect(&graph, shard, node, plan_targets(plan, shard, node));
            }
        }
    }
    return graph_improve(&graph, &plan->replicas, table, &from, &to) &&
           plan_move(plan, graph.shard[from][to], from, to, PLAN_BALANCE);
}

static bool plan_balance_leaders(struct plan *plan, unsigned table)
{
    struct plan_graph graph = {0};
    unsigned from = 0, to = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        node_set candidates = shard->holders & plan->topology.serving & ~shard->leader;
        if (shard->table != table || candidates == 0) {
            continue;
        }
        if (shard->leader == 0) {
            to = plan_pick(&plan->leaders, table, candidates, false);
            return plan_take(plan, true, PLAN_BALANCE,
                             plan_step_of(plan, DIRECTORY_ACTION_PREFER, shard, to));
        }
        graph_connect(&graph, shard, (unsigned)__builtin_ctz(shard->leader), candidates);
    }
    return graph_improve(&graph, &plan->leaders, table, &from, &to) &&
           plan_take(
               plan, true, PLAN_BALANCE,
               plan_step_of(plan, DIRECTORY_ACTION_PREFER, graph.shard[from][to], to));
}

/* --- The plan -------------------------------------------------------------------------- */

static bool plan_active(const struct directory *directory)
{
    return directory->generation > 0 && !directory->spec.paused;
}

struct plan_step plan_liveness(const struct directory *directory,
                               const struct plan_view *view)
{
    struct plan_step next = {.reason = PLAN_LIVENESS};
    for (unsigned i = 0; plan_active(directory) && i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        if (node->dead ? node_set_has(view->heard, i)
                       : view->silent_ms[i] >= directory->spec.dead_after_ms) {
            next.step.action =
                node->dead ? DIRECTORY_ACTION_MARK_ALIVE : DIRECTORY_ACTION_MARK_DEAD;
            next.step.node_id = node->node_id;
            break;
        }
    }
    return next;
}

static void plan_decide(struct plan *plan)
{
    bool complete = plan->topology.missing == NULL;
    if (plan_each_shard(plan, plan_repair) ||
        (complete && plan_each_shard(plan, plan_relocate)) || plan_retire(plan)) {
        return;
    }
    for (unsigned table = 0; table < PLAN_TABLES && complete && !plan->waiting; table++) {
        if (plan_balance_replicas(plan, table)) {
            return;
        }
    }
    for (unsigned table = 0; table < PLAN_TABLES && !plan->waiting; table++) {
        if (plan_balance_leaders(plan, table)) {
            return;
        }
    }
}

struct plan_step plan_next(const struct directory *directory,
                           const struct plan_view *view)
{
    struct plan_step next = {0};
    struct plan plan;
    if (view != NULL) {
        next = plan_liveness(directory, view);
    }
    if (next.step.action != DIRECTORY_ACTION_NONE || !plan_active(directory)) {
        return next;
    }
    plan_open(&plan, directory, view);
    plan_decide(&plan);
    free(plan.shards);
    return plan.next;
}

size_t plan_preview(struct directory *directory, size_t limit, plan_visitor *visit,
                    void *context)
{
    size_t count = 0;
    for (uint32_t i = 0; i < directory->spec.node_count; i++) {
        const struct directory_command join = {
            .kind = DIRECTORY_JOIN_NAMED,
            .peer_address = slice_from_string("preview"),
            .client_address = slice_from_string("preview"),
            .name = slice_from_string(directory->spec.nodes[i].name)};
        if (directory_find_name(directory, directory->spec.nodes[i].name) == NULL &&
            directory_try(directory, &join) != STATUS_OK) {
            return 0;
        }
    }
    for (; count <= limit; count++) {
        struct plan_step next = plan_next(directory, NULL);
        const struct directory_command command = {
            .kind = DIRECTORY_STEP, .expected = directory->version, .step = next.step};
        if (next.step.action == DIRECTORY_ACTION_NONE) {
            break;
        }
        if (visit != NULL && count < limit) {
            visit(context, directory, &next);
        }
        if (directory_try(directory, &command) != STATUS_OK) {
            return count + 1;
        }
    }
    return count;
}
