/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/plan.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/mutant.h"
#include "shard/placement/plan_private.h"

const char *plan_action_name(enum directory_action action)
{
    static const char *const names[] = {"none",         "add_replica",   "remove_replica",
                                        "move_replica", "prefer_leader", "mark_dead",
                                        "mark_alive",   "remove_node",   "keep_replica"};
    return names[action];
}

const char *plan_reason_name(enum plan_reason reason)
{
    static const char *const names[] = {"liveness", "repair",  "drain", "zones",
                                        "surplus",  "balance", "room",  "reader"};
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
    uint32_t staying = 0, voters = 0, readers = 0;
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        const struct placement_member *member =
            placement_find_member(group, place->replica_id);
        if (place->reader) {
            readers += member != NULL;
            continue;
        }
        if (!place->leaving && member == NULL) {
            return false;
        }
        staying += !place->leaving;
        voters += member != NULL && member->voter;
    }
    return staying > 0 && staying + readers == group->member_count &&
           (voters == staying || voters == PLACEMENT_VOTERS_MAX);
}

bool plan_readers_converged(const struct directory *directory,
                            const struct placement_group *group)
{
    size_t first, count = directory_shard_places(directory, group->shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        const struct placement_member *member =
            placement_find_member(group, place->replica_id);
        if (place->reader &&
            (place->leaving ? member != NULL : member == NULL || !member->caught_up)) {
            return false;
        }
    }
    return true;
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
        shard->departing |= place->let_go || place->reader ? 0 : node;
        shard->lingering |= !place->let_go && member != NULL ? node : 0;
        shard->keepable |= !place->let_go && member != NULL && member->voter ? node : 0;
        return;
    }
    if (place->reader) {
        shard->readers |= node;
        plan->receiving |=
            group != NULL && (member == NULL || !member->caught_up) ? node : 0;
        return;
    }
    shard->holders |= node;
    shard->newest_replica_id = place->replica_id;
    shard->leader |= place->preferred ? node & plan->topology.serving : 0;
    if (group != NULL) {
        bool learns = member == NULL || !member->voter;
        plan->receiving |= learns ? node : 0;
        shard->learners |= learns ? node : 0;
        shard->silent |= member == NULL || !member->active ? node : 0;
    }
}

static size_t plan_count_shards(const struct directory *directory)
{
    size_t count = 0;
    for (size_t i = 0; i < directory->place_count; i++) {
        count +=
            i == 0 || directory->places[i].shard_id != directory->places[i - 1].shard_id;
    }
    return count;
}

static void plan_open(struct plan *plan, const struct directory *directory,
                      const struct plan_view *view)
{
    *plan = (struct plan){.directory = directory,
                          .factor = directory->spec.replication_factor,
                          .awaits_sizes = view != NULL && view->awaits_sizes,
                          .heard = view != NULL ? view->heard : ~(node_set)0};
    topology_init(&plan->topology, directory);
    plan->zone_cap =
        node_set_count(plan->topology.serving) < plan->factor
            ? plan->factor
            : topology_zone_cap(&plan->topology, plan->topology.serving, plan->factor);
    for (unsigned i = 0; view != NULL && i < directory->node_count; i++) {
        plan->down |= view->silent_ms[i] >= PLAN_DOWN_MS ? node_bit(i) : 0;
    }
    plan->shards =
        memory_alloc((plan_count_shards(directory) + 1) * sizeof *plan->shards);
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
            const struct shard_size *size = sizes_find(&directory->sizes, shard_id);
            shard.size = size != NULL ? *size : shard.size;
            for (size_t i = at; i < at + count; i++) {
                plan_add_place(plan, &shard, &directory->places[i], group);
            }
            plan->shards[plan->shard_count++] = shard;
        }
        at += count;
    }
    plan_measure(plan);
    plan_weigh(plan);
}

/* --- Choosing nodes -------------------------------------------------------------------- */

/* Orders nodes by their load in one table, then in the other. */
static bool plan_is_lighter(const struct plan_load *load, unsigned table, unsigned node,
                            unsigned other)
{
    table = load->of[table][node] != load->of[table][other] ? table : 1 - table;
    return load->of[table][node] < load->of[table][other];
}

unsigned plan_pick(const struct plan_load *load, unsigned table, node_set nodes,
                   bool heaviest)
{
    unsigned best = node_set_first(nodes);
    NODE_SET_FOREACH (i, nodes) {
        if (heaviest ? plan_is_lighter(load, table, best, i)
                     : plan_is_lighter(load, table, i, best)) {
            best = i;
        }
    }
    return best;
}

/* The nodes whose zones hold at least `least` of these replicas. */
static node_set plan_zones_with(const struct plan *plan, node_set holders, unsigned least)
{
    node_set nodes = 0;
    NODE_SET_FOREACH (i, holders) {
        if (node_set_count(holders & plan->topology.zone[i]) >= least) {
            nodes |= plan->topology.zone[i];
        }
    }
    return nodes;
}

node_set plan_targets(const struct plan *plan, const struct plan_shard *shard,
                      unsigned from)
{
    node_set staying = shard->holders & plan->topology.serving & ~node_bit(from);
    return plan->topology.serving & ~shard->holders & ~shard->readers &
           ~plan_zones_with(plan, staying, plan->zone_cap);
}

bool plan_take(struct plan *plan, bool ready, enum plan_reason reason,
               enum directory_action action, const struct plan_shard *shard,
               unsigned node)
{
    if (ready) {
        plan->next =
            (struct plan_step){.step = {.action = action,
                                        .shard_id = shard != NULL ? shard->shard_id : 0,
                                        .node_id = plan->directory->nodes[node].node_id},
                               .reason = reason};
    }
    plan->waiting = plan->waiting || !ready;
    return ready;
}

bool plan_move(struct plan *plan, const struct plan_shard *shard, unsigned from,
               unsigned to, enum plan_reason reason)
{
    const struct directory_node *nodes = plan->directory->nodes;
    bool ready = reason == PLAN_REPAIR || reason == PLAN_READER ? shard->answered
                                                                : shard->converged;
    bool sized = !plan->awaits_sizes ||
                 (shard->size.shard_id != 0 && nodes[to].capacity.memory_bytes != 0);
    /* A leaving learner may have got its vote since the survey, and would lose it to its successor. */
    node_set unoccupied = plan->heard & ~plan->receiving & ~shard->lingering;
    if (!plan_take(plan, ready && sized && node_set_has(unoccupied, to), reason,
                   from != NO_NODE ? DIRECTORY_ACTION_MOVE : DIRECTORY_ACTION_ADD, shard,
                   to)) {
        return false;
    }
    plan->next.step.from_node_id = from != NO_NODE ? nodes[from].node_id : 0;
    return true;
}

/* --- Repairing and relocating ---------------------------------------------------------- */

/* A copy in a crowded zone is better than none; relocating spreads it later. */
static bool plan_repair(struct plan *plan, const struct plan_shard *shard)
{
    node_set dead = shard->holders & plan->topology.dead;
    unsigned from = plan_pick(&plan->load[PLAN_REPLICAS], shard->table, dead, true);
    unsigned kept = plan_pick(&plan->load[PLAN_REPLICAS], shard->table,
                              shard->keepable & plan->topology.serving, false);
    /* A move whose destination has failed, or is no longer wanted, is undone. */
    if (kept != NO_NODE && !MUTANT(failed_move_not_undone) &&
        node_set_count(shard->holders & plan->topology.serving) < plan->factor) {
        return plan_take(plan, true, PLAN_REPAIR, DIRECTORY_ACTION_KEEP, shard, kept);
    }
    if (node_set_count(shard->holders & ~dead) >= plan->factor) {
        return from != NO_NODE && plan_take(plan, shard->answered, PLAN_REPAIR,
                                            DIRECTORY_ACTION_REMOVE, shard, from);
    }
    unsigned to = plan_pick_with_room(plan, shard,
                                      plan_targets(plan, shard, NO_NODE) & ~plan->down);
    if (to == NO_NODE) {
        to = plan_pick_with_room(plan, shard,
                                 plan->topology.serving & ~shard->holders &
                                     ~shard->readers & ~plan->down);
    }
    if (node_set_count(shard->holders) < plan->factor) {
        from = NO_NODE;
    }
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
    unsigned from = plan_pick(&plan->load[PLAN_REPLICAS], shard->table, sources, true);
    node_set unneeded = sources & shard->learners; /* it may never catch up */
    if (surplus && unneeded != 0) {
        from = plan_pick(&plan->load[PLAN_REPLICAS], shard->table, unneeded, true);
        return plan_take(plan, true, reason, DIRECTORY_ACTION_REMOVE, shard, from);
    }
    if (surplus) {
        return plan_take(plan, shard->converged && (shard->silent & ~node_bit(from)) == 0,
                         reason, DIRECTORY_ACTION_REMOVE, shard, from);
    }
    unsigned to = plan_pick_with_room(plan, shard, plan_targets(plan, shard, from));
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
        holding |= shard->holders | shard->readers;
        counted |= shard->converged ? 0 : shard->departing;
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        if ((node->dropped ||
             (node->dead && directory_listed(directory, node) == NULL)) &&
            !node_set_has(holding, i) &&
            plan_take(plan, !node_set_has(counted, i), PLAN_DRAIN,
                      DIRECTORY_ACTION_REMOVE_NODE, NULL, i)) {
            return true;
        }
    }
    return false;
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

static bool plan_voters(struct plan *plan)
{
    bool complete = plan->topology.missing == NULL;
    if (plan_each_shard(plan, plan_repair) ||
        (complete && plan_each_shard(plan, plan_relocate)) || plan_retire(plan) ||
        (complete && !plan->waiting && plan_each_shard(plan, plan_relieve))) {
        return true;
    }
    for (unsigned table = 0; table < PLAN_TABLES && complete && !plan->waiting; table++) {
        if (plan_balance_replicas(plan, table)) {
            return true;
        }
    }
    return !plan->waiting && plan_place_leaders(plan);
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
    (void)(plan_voters(&plan) || plan_readers(&plan));
    free(plan.shards);
    return plan.next;
}

void plan_rooms(const struct directory *directory,
                struct plan_room out_rooms[static DIRECTORY_NODES_MAX])
{
    struct plan plan;
    plan_open(&plan, directory, NULL);
    (void)(plan_active(directory) && (plan_voters(&plan) || plan_readers(&plan)));
    memcpy(out_rooms, plan.rooms, sizeof plan.rooms);
    free(plan.shards);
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
