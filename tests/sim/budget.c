/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/budget.h"

#include "shard/base/assert.h"
#include "tests/sim/world.h"

enum {
    BUDGET_TIGHT_PERCENT = 25,
    BUDGET_EVIDENCE_BYTES_MAX = 16 << 10,
    BUDGET_RETENTION_MS = 2000,
    BUDGET_SWINGING_PERCENT = 20,
    BUDGET_SWING_US = 700 * 1000,
    BUDGET_WIDE_BYTES = 1 << 20,
};

/*
 * Forgetful runs backdate their requests, but a split dates the parts of a hold by the log. Such
 * a key keeps all later ones for ten minutes. So where shards split, the allowance stays a little
 * above what is used: keys leave as early as they can, and few writes are refused. That ends with the faults. */
static uint64_t budget_request_bytes(const struct sim_world *world,
                                     const struct replica *replica)
{
    uint64_t least = (uint64_t)world->variant.request_memory_bytes / 4;
    struct replica_status status;
    if (!lineage_splits(world) || least == 0 || world->phase > SIM_PHASE_FAULTS) {
        return (uint64_t)world->settings.request_id_memory_max_bytes;
    }
    replica_status(replica, &status);
    uint64_t above = status.inventory.request_bytes / 4 * 5;
    return above > least ? above : least;
}

bool budget_deletes_events(const struct sim_world *world)
{
    return hash_mix(world->options.seed) % 100 < BUDGET_TIGHT_PERCENT;
}

bool budget_swings(const struct sim_world *world)
{
    return hash_mix(world->options.seed) % 100 >= 100 - BUDGET_SWINGING_PERCENT;
}

bool budget_is_wide(const struct sim_world *world)
{
    return world->phase != SIM_PHASE_FAULTS || world->now_us / BUDGET_SWING_US % 3 != 0;
}

static bool budget_tight(const struct sim_world *world, const struct replica *replica)
{
    const struct sim_variant *variant = &world->variant;
    if (replica_kind(replica) == REPLICA_CUSTOMER) {
        return budget_deletes_events(world) || budget_swings(world);
    }
    return replica_kind(replica) == REPLICA_SKU &&
           (variant->ended_bytes > 0 || variant->ledger_retention_ms > 0 ||
            (lineage_splits(world) && variant->request_memory_bytes > 0));
}

static void budget_tell(struct sim_node *node, const struct replica *replica,
                        uint64_t from_node_id, const struct shard_allowance *allowance)
{
    struct node_call *call = node_call_take(node);
    if (call == NULL) {
        return;
    }
    call->request = (struct sim_request){.kind = SIM_REQUEST_ALLOWANCE};
    call->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                         .at_index = 1,
                                         .message.method = REPLICA_METHOD_ALLOWANCE};
    enum status status = allowance_pack(from_node_id, allowance, &call->arena,
                                        &call->query.message.request);
    ASSERT(status == STATUS_OK);
    shard_call_init_read(&call->call, replica_shard_id(replica), &call->query,
                         &call->answer);
    call->call.deadline_us = node_now(node).monotonic_us + SIM_ASK_US;
    node_call_submit(call);
}

/* A rebuild needs the word of the other members, which the node gives for them. */
static void budget_swing(struct sim_node *node, const struct replica *replica,
                         struct shard_allowance allowance)
{
    struct replica_status status;
    replica_status(replica, &status);
    if (budget_is_wide(node->world)) {
        allowance.evidence_bytes = BUDGET_WIDE_BYTES;
    }
    allowance.rebuild_bytes = allowance.evidence_bytes;
    allowance.event_retention_ms = 0;
    for (uint32_t i = 0; i < status.members.count; i++) {
        budget_tell(node, replica, status.members.member[i].node_id, &allowance);
    }
}

void budget_tick(struct sim_node *node)
{
    const struct sim_world *world = node->world;
    uint64_t own = hash_mix(hash_mix(world->options.seed) + node->id);
    const struct sim_variant *variant = &world->variant;
    struct shard_allowance allowance = {
        .evidence_bytes = own % BUDGET_EVIDENCE_BYTES_MAX,
        .ended_bytes = variant->ended_bytes * (1 + own % 4),
        .event_retention_ms = (own >> 32 & 1) != 0 ? BUDGET_RETENTION_MS : 0,
        .ledger_retention_ms = variant->ledger_retention_ms};
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        if (!budget_tight(world, replica)) {
            continue;
        }
        allowance.request_bytes = budget_request_bytes(world, replica);
        if (replica_kind(replica) == REPLICA_CUSTOMER && budget_swings(world)) {
            budget_swing(node, replica, allowance);
        } else {
            budget_tell(node, replica, (uint64_t)node->id + 1, &allowance);
        }
    }
}
