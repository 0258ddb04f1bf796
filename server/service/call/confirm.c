/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/confirm.h"

#include "server/service/service_state.h"

static void confirm_heard(struct scatter *scatter)
{
    struct confirm *confirm = CONTAINER_OF(scatter, struct confirm, scatter);
    for (uint32_t i = 0; i < confirm->replica_count; i++) {
        if (scatter->parts[i]->status == STATUS_OK) {
            confirm->node_ids[confirm->node_count++] = scatter->parts[i]->to.node_id;
        }
    }
    confirm->done(confirm);
}

/* Adds a part for each member's node that has none among the first `known`. */
static uint32_t confirm_ask(struct confirm *confirm, const struct shard_request *group,
                            uint32_t known)
{
    if (group->status != STATUS_OK) {
        return known;
    }
    const struct raft_members *members = &group->answer.replica->members;
    uint32_t count = known;
    for (uint32_t m = 0; m < members->count; m++) {
        uint64_t node_id = members->member[m].node_id;
        uint32_t i = 0;
        while (i < known && confirm->scatter.parts[i]->to.node_id != node_id) {
            i++;
        }
        if (i == known) {
            scatter_add(&confirm->scatter, to_replica(confirm->shard_id, node_id))
                ->query = (struct replica_query){.kind = REPLICA_QUERY_MEMBERS,
                                                 .at_index = confirm->index};
            count++;
        }
    }
    return count;
}

/* The shard's members first; then all other nodes, which subscribe to it. */
static void confirm_members_known(struct shard_request *members)
{
    struct confirm *confirm = CONTAINER_OF(members, struct confirm, members);
    scatter_init(&confirm->scatter, &confirm->waiting);
    confirm->replica_count = confirm_ask(confirm, members, 0);
    (void)confirm_ask(confirm, &confirm->nodes, confirm->replica_count);
    scatter_run(&confirm->scatter, confirm_heard);
}

static void confirm_nodes_known(struct shard_request *nodes)
{
    struct confirm *confirm = CONTAINER_OF(nodes, struct confirm, nodes);
    shard_request_init(&confirm->members, &confirm->waiting, to_shard(confirm->shard_id));
    confirm->members.query =
        (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true};
    shard_request_send(&confirm->members, confirm_members_known);
}

void confirm_start(struct confirm *confirm)
{
    uint64_t now_us = service_now().monotonic_us, end_us = confirm->edge->deadline_us;
    uint64_t half_us = end_us > now_us ? (end_us - now_us) / 2 : 0;
    confirm->waiting = *confirm->edge;
    confirm->waiting.deadline_us =
        now_us + (half_us < CONFIRM_WAIT_US ? half_us : CONFIRM_WAIT_US);
    shard_request_init(
        &confirm->nodes, &confirm->waiting,
        to_replica(DIRECTORY_SHARD_ID, confirm->edge->service->options.node_id));
    confirm->nodes.query.kind = REPLICA_QUERY_STATUS;
    shard_request_send(&confirm->nodes, confirm_nodes_known);
}

void confirm_metadata(struct confirm *confirm, const struct edge *edge, uint64_t index,
                      void (*done)(struct confirm *confirm))
{
    *confirm = (struct confirm){
        .edge = edge, .shard_id = DIRECTORY_SHARD_ID, .index = index, .done = done};
    confirm_start(confirm);
}
