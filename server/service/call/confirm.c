/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/confirm.h"

#include "server/service/call/service_private.h"
#include "shard/base/memory.h"

static void confirm_ask(struct confirm *confirm, struct confirm_ask *ask,
                        uint64_t shard_id, uint64_t node_id, shard_call_done *done)
{
    ask->confirm = confirm;
    shard_call_init_read(&ask->call, shard_id, &confirm->query, &ask->answer);
    ask->call.at_node = node_id;
    ask->call.arena = confirm->edge->arena;
    ask->call.deadline_us = confirm->deadline_us;
    ask->call.done = done;
    enum status status = runtime_submit(confirm->edge->service->runtime, &ask->call);
    if (status != STATUS_OK) {
        ask->call.status = status;
        done(&ask->call);
    }
}

static void confirm_heard(struct shard_call *call)
{
    struct confirm *confirm = CONTAINER_OF(call, struct confirm_ask, call)->confirm;
    if (--confirm->open > 0) {
        return;
    }
    for (uint32_t i = 0; i < confirm->replica_count; i++) {
        const struct shard_call *asked = &confirm->replicas[i].call;
        if (asked->status == STATUS_OK) {
            confirm->node_ids[confirm->node_count++] = asked->at_node;
        }
    }
    confirm->done(confirm);
}

static void confirm_add_node(uint64_t *node_ids, uint32_t *count, uint64_t node_id)
{
    for (uint32_t i = 0; i < *count; i++) {
        if (node_ids[i] == node_id) {
            return;
        }
    }
    node_ids[(*count)++] = node_id;
}

/* The shard's members first; then all other nodes, which subscribe to it. */
static void confirm_members_known(struct shard_call *call)
{
    struct confirm *confirm = CONTAINER_OF(call, struct confirm_ask, call)->confirm;
    const struct raft_members *members = &confirm->members.answer.replica.members;
    const struct raft_members *all = &confirm->nodes.answer.replica.members;
    uint64_t node_ids[2 * RAFT_MEMBERS_MAX];
    uint32_t count = 0;
    for (; call->status == STATUS_OK && count < members->count; count++) {
        node_ids[count] = members->member[count].node_id;
    }
    confirm->replica_count = count;
    for (uint32_t i = 0; i < all->count; i++) {
        confirm_add_node(node_ids, &count, all->member[i].node_id);
    }
    confirm->replicas =
        arena_zalloc(confirm->edge->arena, count * sizeof *confirm->replicas);
    if (confirm->replicas == NULL) {
        confirm->replica_count = count = 0;
    }
    confirm->query =
        (struct replica_query){.kind = REPLICA_QUERY_MEMBERS, .at_index = confirm->index};
    confirm->open = count + 1; /* it must not end while it is asking */
    for (uint32_t i = 0; i < count; i++) {
        confirm_ask(confirm, &confirm->replicas[i], confirm->shard_id, node_ids[i],
                    confirm_heard);
    }
    confirm_heard(call);
}

static void confirm_nodes_known(struct shard_call *call)
{
    struct confirm *confirm = CONTAINER_OF(call, struct confirm_ask, call)->confirm;
    confirm->query =
        (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true};
    confirm_ask(confirm, &confirm->members, confirm->shard_id, 0, confirm_members_known);
}

void confirm_start(struct confirm *confirm)
{
    uint64_t now_us = service_now().monotonic_us, end_us = confirm->edge->deadline_us;
    uint64_t half_us = end_us > now_us ? (end_us - now_us) / 2 : 0;
    confirm->deadline_us =
        now_us + (half_us < CONFIRM_WAIT_US ? half_us : CONFIRM_WAIT_US);
    confirm->query = (struct replica_query){.kind = REPLICA_QUERY_STATUS};
    confirm_ask(confirm, &confirm->nodes, DIRECTORY_SHARD_ID,
                confirm->edge->service->options.node_id, confirm_nodes_known);
}
