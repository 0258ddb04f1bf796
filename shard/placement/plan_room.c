/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a node has room for a replica. A node's fill is what its replicas take of its capacity. */
#include "shard/placement/plan_private.h"

/* In thousandths. The gaps between them keep a replica from moving back and forth. */
enum {
    FILL_SMALL_SPARE = 650, /* at most, after a move for balance from a larger node */
    /* At most, after taking a replica off a nearly full node. Above it, a node gives replicas to
     * larger ones: it would make them evict, and a move takes a while. */
    FILL_RELIEVING = 750,
    FILL_SPARE = 800, /* at most, after a move for balance */
    FILL_NEARLY = 900,
    FILL_FULL = 1000,
    /* A reader evicts nothing, and must be able to hold what an equal voter is full with. The
     * rest of its budget takes the excess. */
    FILL_READER_TAKES = 1070,
    FILL_READER_OVERFLOWS = 1200,
};

struct fill {
    uint64_t memory;
    uint64_t disk;
};

static uint64_t thousandths(uint64_t bytes, uint64_t capacity_bytes)
{
    return capacity_bytes != 0 ? (bytes >> 10) * FILL_FULL / ((capacity_bytes >> 10) + 1)
                               : 0;
}

/* With `replicas` more of this size: 1, 0 or -1. */
static struct fill fill_of(const struct plan *plan, unsigned node,
                           const struct shard_size *size, int replicas)
{
    const struct shard_size *used = &plan->rooms[node].used;
    struct node_capacity capacity = plan->directory->nodes[node].capacity;
    return (struct fill){
        thousandths(used->memory_bytes + (uint64_t)replicas * size->memory_bytes,
                    capacity.memory_bytes),
        thousandths(used->disk_bytes + (uint64_t)replicas * size->disk_bytes,
                    capacity.disk_bytes)};
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t fill_most(struct fill fill)
{
    return larger(fill.memory, fill.disk);
}

static bool node_is_smaller(const struct plan *plan, unsigned node, unsigned other)
{
    const struct directory_node *nodes = plan->directory->nodes;
    return nodes[node].capacity.memory_bytes != 0 &&
           sizes_clearly_less(nodes[node].capacity.memory_bytes,
                              nodes[other].capacity.memory_bytes);
}

void plan_measure(struct plan *plan)
{
    struct shard_size largest = {0};
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct plan_shard *shard = &plan->shards[i];
        largest.memory_bytes = larger(largest.memory_bytes, shard->size.memory_bytes);
        largest.disk_bytes = larger(largest.disk_bytes, shard->size.disk_bytes);
        NODE_SET_FOREACH (node, shard->holders | shard->readers) {
            struct shard_size *used = &plan->rooms[node].used;
            used->memory_bytes += shard->size.memory_bytes;
            used->fixed_bytes += shard->size.fixed_bytes;
            used->disk_bytes += shard->size.disk_bytes;
        }
    }
    for (unsigned node = 0; node < plan->topology.node_count; node++) {
        if (fill_most(fill_of(plan, node, &largest, 1)) <= FILL_SMALL_SPARE) {
            plan->roomy |= node_bit(node);
        }
    }
}

static void room_refuse(struct plan *plan, const struct plan_shard *shard, unsigned node,
                        bool blocks)
{
    struct plan_room *room = &plan->rooms[node];
    struct fill fill = fill_of(plan, node, &shard->size, 1);
    if (room->refused.shard_id == 0 || (blocks && !room->blocks)) {
        room->refused = shard->size;
        room->refused.shard_id = shard->shard_id;
        room->lacks_disk = fill.disk > fill.memory;
        room->blocks = blocks;
    }
}

/*
 * Evidence grows until some node is full, so a full cluster is no fault, and it must be able to
 * replace or drain nodes. Beyond its capacity a voter therefore takes a replica if that makes it
 * no fuller than the shard's other nodes, or if it is as large as they are and needs only to evict.
 */
static bool room_as_others(const struct plan *plan, const struct plan_shard *shard,
                           unsigned node, uint64_t fill)
{
    const struct directory_node *nodes = plan->directory->nodes;
    uint64_t fullest = 0, largest_bytes = 0,
             own_bytes = nodes[node].capacity.memory_bytes;
    NODE_SET_FOREACH (holder, shard->holders) {
        fullest = larger(fullest, fill_of(plan, holder, &shard->size, 0).memory);
        largest_bytes = larger(largest_bytes, nodes[holder].capacity.memory_bytes);
    }
    return !sizes_clearly_less(fullest, fill) ||
           (!sizes_clearly_less(own_bytes, largest_bytes) &&
            plan->rooms[node].used.fixed_bytes + shard->size.fixed_bytes <= own_bytes);
}

static bool room_suffices(const struct plan *plan, const struct plan_shard *shard,
                          unsigned node, struct fill fill)
{
    if (node_set_has(plan->topology.readers, node)) {
        return fill.memory <= FILL_READER_TAKES && fill.disk <= FILL_NEARLY;
    }
    return fill.disk <= FILL_FULL &&
           (fill.memory <= FILL_FULL || room_as_others(plan, shard, node, fill.memory));
}

unsigned plan_pick_with_room(struct plan *plan, const struct plan_shard *shard,
                             node_set nodes)
{
    node_set spare = nodes & plan->roomy, enough = 0;
    NODE_SET_FOREACH (node, nodes & ~plan->roomy) {
        struct fill fill = fill_of(plan, node, &shard->size, 1);
        spare |= fill_most(fill) <= FILL_SPARE ? node_bit(node) : 0;
        enough |= room_suffices(plan, shard, node, fill) ? node_bit(node) : 0;
    }
    NODE_SET_FOREACH (node, spare == 0 && enough == 0 ? nodes : 0) {
        room_refuse(plan, shard, node, true);
    }
    return plan_pick(&plan->load[PLAN_REPLICAS], shard->table,
                     spare != 0 ? spare : enough, false);
}

node_set plan_with_spare_room(struct plan *plan, const struct plan_shard *shard,
                              unsigned from, node_set nodes)
{
    const uint64_t *load = plan->load[PLAN_REPLICAS].of[shard->table];
    node_set spare = nodes & plan->roomy;
    NODE_SET_FOREACH (to, nodes & ~plan->roomy) {
        struct fill fill = fill_of(plan, to, &shard->size, 1);
        struct fill left = fill_of(plan, from, &shard->size, -1);
        bool shrinks = node_is_smaller(plan, to, from) &&
                       !node_set_has(plan->topology.readers, to) &&
                       fill.memory > larger(FILL_SMALL_SPARE, left.memory);
        if (fill_most(fill) <= larger(FILL_SPARE, fill_most(left)) && !shrinks &&
            room_suffices(plan, shard, to, fill)) {
            spare |= node_bit(to);
        } else if (load[from] > load[to] + shard->cost[PLAN_REPLICAS]) {
            room_refuse(plan, shard, to, false);
        }
    }
    return spare;
}

bool plan_reader_overflows(const struct plan *plan, unsigned node)
{
    struct fill fill = fill_of(plan, node, &plan->rooms[node].used, 0);
    return fill.memory > FILL_READER_OVERFLOWS || fill.disk > FILL_FULL;
}

static bool room_relieves(const struct plan *plan, const struct plan_shard *shard,
                          unsigned from, unsigned to)
{
    const struct fill before = fill_of(plan, from, &shard->size, 0);
    const struct fill left = fill_of(plan, from, &shard->size, -1);
    const struct fill taken = fill_of(plan, to, &shard->size, 1);
    if (fill_most(before) > FILL_NEARLY && fill_most(left) < fill_most(before) &&
        fill_most(taken) <= FILL_RELIEVING) {
        return true;
    }
    return node_is_smaller(plan, from, to) && before.memory > FILL_RELIEVING &&
           left.memory < before.memory && taken.disk <= FILL_RELIEVING &&
           taken.memory <= FILL_NEARLY &&
           (before.memory > FILL_NEARLY ||
            sizes_clearly_less(taken.memory, before.memory));
}

bool plan_relieve(struct plan *plan, const struct plan_shard *shard)
{
    NODE_SET_FOREACH (from, shard->holders & plan->topology.serving & ~plan->roomy) {
        node_set targets = plan_targets(plan, shard, from), spare = 0;
        NODE_SET_FOREACH (to, targets & ~plan->down) {
            spare |= room_relieves(plan, shard, from, to) ? node_bit(to) : 0;
        }
        if (spare != 0) {
            return plan_move(
                plan, shard, from,
                plan_pick(&plan->load[PLAN_REPLICAS], shard->table, spare, false),
                PLAN_ROOM);
        }
    }
    return false;
}
