/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/budget.h"

#include "shard/base/assert.h"
#include "tests/sim/world.h"

enum {
    BUDGET_TIGHT_PERCENT = 25,
    BUDGET_EVIDENCE_BYTES_MAX = 16 << 10,
    BUDGET_RETENTION_MS = 2000,
};

void budget_tick(struct sim_node *node)
{
    const struct sim_world *world = node->world;
    uint64_t run = hash_mix(world->options.seed), own = hash_mix(run + node->id);
    const struct shard_allowance allowance = {
        .evidence_bytes = own % BUDGET_EVIDENCE_BYTES_MAX,
        .request_bytes = (uint64_t)world->settings.request_id_memory_max_bytes,
        .event_retention_ms = (own >> 32 & 1) != 0 ? BUDGET_RETENTION_MS : 0};
    if (run % 100 >= BUDGET_TIGHT_PERCENT) {
        return;
    }
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        struct node_call *call =
            replica_kind(replica) == REPLICA_CUSTOMER ? node_call_take(node) : NULL;
        if (call == NULL) {
            continue;
        }
        call->request = (struct sim_request){.kind = SIM_REQUEST_ALLOWANCE};
        call->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                             .at_index = 1,
                                             .message.method = REPLICA_METHOD_ALLOWANCE};
        enum status status = allowance_pack((uint64_t)node->id + 1, &allowance,
                                            &call->arena, &call->query.message.request);
        ASSERT(status == STATUS_OK);
        shard_call_init_read(&call->call, replica_shard_id(replica), &call->query,
                             &call->answer);
        call->call.deadline_us = node_now(node).monotonic_us + SIM_ASK_US;
        node_call_submit(call);
    }
}
