/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Evening out replicas and leaders. Where the shards of a table are alike, they are counted, and
 * the result is as even as possible. Otherwise they are weighed by memory and writes, and a shard
 * moves only for a clear gain, so that changing figures do not move it back.
 */
#include "shard/base/assert.h"
#include "shard/placement/plan_private.h"

enum {
    /* What any shard costs, so that small differences between small shards do not count. */
    COST_BASE_KIB = 64 << 10,
    COST_BASE_WRITES_PER_S = 1000,
    /* Shards are alike within this part of the cheapest, and nodes within this of the heavier. */
    COST_TOLERANCE_PARTS = 7,
};

/* --- Costs ----------------------------------------------------------------------------- */

/* In a busy table, a shard with the mean of writes costs as much again as the mean of memory. */
static void weigh_table(struct plan *plan, unsigned table)
{
    uint64_t kib = 0, writes = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        if (shard->table == table) {
            kib += COST_BASE_KIB + (shard->size.memory_bytes >> 10);
            writes += COST_BASE_WRITES_PER_S + shard->size.writes_per_s;
        }
    }
    uint64_t kib_per_write = writes > 0 ? kib / writes : 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        struct plan_shard *shard = &plan->shards[i];
        if (shard->table == table) {
            shard->cost[PLAN_REPLICAS] = COST_BASE_KIB +
                                         (shard->size.memory_bytes >> 10) +
                                         shard->size.writes_per_s * kib_per_write;
            shard->cost[PLAN_LEADERS] = COST_BASE_WRITES_PER_S + shard->size.writes_per_s;
        }
    }
}

static bool costs_are_alike(const struct plan *plan, enum plan_duty duty, unsigned table)
{
    uint64_t least = UINT64_MAX, most = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        uint64_t cost = plan->shards[i].cost[duty];
        if (plan->shards[i].table == table) {
            least = cost < least ? cost : least;
            most = cost > most ? cost : most;
        }
    }
    return most <= least || most - least <= least / COST_TOLERANCE_PARTS;
}

void plan_weigh(struct plan *plan)
{
    for (unsigned table = 0; table < PLAN_TABLES; table++) {
        weigh_table(plan, table);
        plan->alike[PLAN_REPLICAS][table] = costs_are_alike(plan, PLAN_REPLICAS, table);
        plan->alike[PLAN_LEADERS][table] = costs_are_alike(plan, PLAN_LEADERS, table);
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        struct plan_shard *shard = &plan->shards[i];
        const node_set nodes[PLAN_DUTIES] = {
            shard->holders | (shard->readers & plan->topology.readers), shard->leader};
        for (unsigned duty = 0; duty < PLAN_DUTIES; duty++) {
            shard->cost[duty] = plan->alike[duty][shard->table] ? 1 : shard->cost[duty];
            NODE_SET_FOREACH (node, nodes[duty]) {
                plan->load[duty].of[shard->table][node] += shard->cost[duty];
            }
        }
    }
}

/* --- Choosing a move ------------------------------------------------------------------- */

/* An edge from one node to another is a shard whose replica, or leadership, may go that way. */
struct balance {
    const struct plan_load *load;
    enum plan_duty duty;
    unsigned table;
    bool counts; /* else it weighs, and needs no edges */
    node_set sources;
    node_set edges[DIRECTORY_NODES_MAX];
    const struct plan_shard *edge_shard[DIRECTORY_NODES_MAX][DIRECTORY_NODES_MAX];
    /* The best move so far. */
    const struct plan_shard *shard;
    unsigned from;
    unsigned to;
    double gain;
};

static void balance_init(struct balance *balance, const struct plan *plan,
                         enum plan_duty duty, unsigned table)
{
    *balance = (struct balance){.load = &plan->load[duty],
                                .duty = duty,
                                .table = table,
                                .counts = plan->alike[duty][table]};
}

/* The gain is the drop in the sum of the squared loads, so repeating ends. */
static void balance_weigh(struct balance *balance, const struct plan_shard *shard,
                          unsigned from, node_set targets)
{
    const uint64_t *load = balance->load->of[balance->table];
    uint64_t cost = shard->cost[balance->duty];
    unsigned to = plan_pick(balance->load, balance->table, targets, false);
    if (to == NO_NODE ||
        load[from] <= load[to] + cost + load[from] / COST_TOLERANCE_PARTS) {
        return;
    }
    double gain = (double)cost * (double)(load[from] - load[to] - cost);
    if (gain > balance->gain) {
        balance->gain = gain;
        balance->shard = shard;
        balance->from = from;
        balance->to = to;
    }
}

/* The shard that moved longest ago wins an edge, so that consecutive moves can run side by side. */
static void balance_offer(struct balance *balance, const struct plan_shard *shard,
                          unsigned from, node_set targets)
{
    if (!balance->counts) {
        balance_weigh(balance, shard, from, targets);
        return;
    }
    ASSERT(from < DIRECTORY_NODES_MAX);
    balance->sources |= targets != 0 ? node_bit(from) : 0;
    balance->edges[from] |= targets;
    NODE_SET_FOREACH (to, targets) {
        const struct plan_shard **best = &balance->edge_shard[from][to];
        if (*best == NULL || shard->newest_replica_id < (*best)->newest_replica_id) {
            *best = shard;
        }
    }
}

/*
 * Finds a shortest path from a node to one that has at least two fewer, and chooses its last
 * edge. Taking that edge evens the load or shortens the path, so repeating ends, and it ends
 * only when the load is as even as the edges allow (a cost-reducing path of a semi-matching).
 * False: there is no move, neither by count nor by weight.
 */
static bool balance_choose(struct balance *balance)
{
    const uint64_t *load = balance->load->of[balance->table];
    node_set reached[DIRECTORY_NODES_MAX];
    unsigned lightest[DIRECTORY_NODES_MAX];
    uint64_t widest = 1;
    NODE_SET_FOREACH (i, balance->sources) {
        reached[i] = node_bit(i);
        lightest[i] = plan_pick(balance->load, balance->table, balance->edges[i], false);
    }
    for (bool grew = true; grew && balance->shard == NULL;) {
        grew = false;
        NODE_SET_FOREACH (start, balance->sources) {
            node_set before = reached[start];
            NODE_SET_FOREACH (from, before & balance->sources) {
                unsigned to = lightest[from];
                reached[start] |= balance->edges[from];
                if (load[start] > load[to] + widest) {
                    widest = load[start] - load[to];
                    balance->shard = balance->edge_shard[from][to];
                    balance->from = from;
                    balance->to = to;
                }
            }
            grew = grew || reached[start] != before;
        }
    }
    return balance->shard != NULL;
}

/* --- What is balanced ------------------------------------------------------------------ */

bool plan_balance_replicas(struct plan *plan, unsigned table)
{
    struct balance balance;
    balance_init(&balance, plan, PLAN_REPLICAS, table);
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        NODE_SET_FOREACH (
            from, shard->table == table ? shard->holders & plan->topology.serving : 0) {
            balance_offer(
                &balance, shard, from,
                plan_with_spare_room(plan, shard, from, plan_targets(plan, shard, from)));
        }
    }
    return balance_choose(&balance) &&
           plan_move(plan, balance.shard, balance.from, balance.to, PLAN_BALANCE);
}

bool plan_balance_readers(struct plan *plan, unsigned table, node_set group)
{
    struct balance balance;
    balance_init(&balance, plan, PLAN_REPLICAS, table);
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        node_set targets = group & ~shard->readers & ~shard->holders & ~plan->down;
        NODE_SET_FOREACH (from, shard->table == table ? shard->readers & group : 0) {
            balance_offer(&balance, shard, from,
                          plan_with_spare_room(plan, shard, from, targets));
        }
    }
    return balance_choose(&balance) &&
           plan_move(plan, balance.shard, balance.from, balance.to, PLAN_READER);
}

static bool plan_balance_leaders(struct plan *plan, unsigned table)
{
    struct balance balance;
    balance_init(&balance, plan, PLAN_LEADERS, table);
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        node_set candidates = shard->holders & plan->topology.serving & ~shard->leader;
        if (shard->table != table || candidates == 0) {
            continue;
        }
        if (shard->leader == 0) {
            return plan_take(plan, true, PLAN_BALANCE, DIRECTORY_ACTION_PREFER, shard,
                             plan_pick(balance.load, table, candidates, false));
        }
        balance_offer(&balance, shard, node_set_first(shard->leader), candidates);
    }
    return balance_choose(&balance) &&
           plan_take(plan, true, PLAN_BALANCE, DIRECTORY_ACTION_PREFER, balance.shard,
                     balance.to);
}

/*
 * The node that is to lead every shard, or NO_NODE. Where all voters apply all writes anyway,
 * spread leaders only add messages between nodes to each cart. The node that leads most is chosen,
 * so each step confirms the choice.
 */
static unsigned plan_sole_leader(const struct plan *plan)
{
    const node_set serving = plan->topology.serving;
    struct plan_load led = {0};
    node_set leaders = 0;
    uint64_t writes_per_s = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        if (shard->size.shard_id == 0 || (serving & ~shard->holders) != 0) {
            return NO_NODE;
        }
        writes_per_s += shard->size.writes_per_s;
        leaders |= shard->leader;
        NODE_SET_FOREACH (node, shard->leader) {
            led.of[shard->table][node]++;
        }
    }
    const uint64_t limit = node_set_count(leaders) == 1 ? PLAN_SPREAD_WRITES_PER_S
                                                        : PLAN_COLOCATE_WRITES_PER_S;
    return writes_per_s < limit ? plan_pick(&led, 0, serving, true) : NO_NODE;
}

bool plan_place_leaders(struct plan *plan)
{
    const unsigned node = plan_sole_leader(plan);
    if (node == NO_NODE) {
        return plan_balance_leaders(plan, 0) || plan_balance_leaders(plan, 1);
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        if (plan->shards[i].leader != node_bit(node)) {
            return plan_take(plan, true, PLAN_BALANCE, DIRECTORY_ACTION_PREFER,
                             &plan->shards[i], node);
        }
    }
    return false;
}
