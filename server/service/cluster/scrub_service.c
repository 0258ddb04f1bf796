/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ScrubService. */
#include <string.h>

#include "proto/souk/v1/scrub.grpc-c.h"
#include "server/runtime/scrubber.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_conditions.h"
#include "server/service/convert/reply.h"
#include "shard/query/message.h"

/* A question to a node is this and a ScrubRequest; the reply is a NodeScrub. An earlier release
 * returns NOT_FOUND. */
#define SCRUB_QUESTION "scrub:"

enum {
    SCRUB_NODE_WAIT_US = 1000 * 1000,
};

static bool scrub_includes(const Souk__V1__ScrubRequest *request, uint64_t node_id)
{
    bool included = request->n_node_ids == 0;
    for (size_t i = 0; i < request->n_node_ids; i++) {
        included = included || request->node_ids[i] == node_id;
    }
    return included;
}

/* --- On each node ---------------------------------------------------------------------- */

static enum status scrub_desk_answer(struct service *service, struct shard_call *call,
                                     struct slice packed)
{
    Souk__V1__NodeScrub node = SOUK__V1__NODE_SCRUB__INIT;
    struct reply reply = {.arena = call->arena};
    char *names[SCRUBBER_NAMES_MAX];
    struct scrubber_state state;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__v1__scrub_request__descriptor, packed, call->arena,
                       &message));
    const Souk__V1__ScrubRequest *request = (const void *)message;
    if (request->start && scrub_includes(request, service->options.node_id)) {
        scrubber_request(service->options.scrubber);
    }
    scrubber_look(service->options.scrubber, &state);
    node.running = state.running;
    node.passes = state.passes;
    node.read_bytes = state.read_bytes;
    node.total_bytes = state.total_bytes;
    node.complete_time = reply_time(&reply, state.completed_ms);
    node.damaged_count = state.damaged_count;
    node.unchecked_count = state.unchecked_count;
    node.damaged_files = names;
    for (; node.n_damaged_files < state.name_count; node.n_damaged_files++) {
        names[node.n_damaged_files] = state.names[node.n_damaged_files];
    }
    return reply.failed ? STATUS_TOO_LARGE
                        : message_pack(&node.base, call->arena, &call->reply);
}

bool scrub_desk_serve(struct service *service, struct shard_call *call)
{
    return cluster_answer_node(service, call, SCRUB_QUESTION, scrub_desk_answer);
}

/* --- On the node that was called ------------------------------------------------------- */

static bool scrub_asked(const struct scatter *scatter, uint64_t node_id)
{
    bool asked = false;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        asked = asked || scatter->parts[p]->to.node_id == node_id;
    }
    return asked;
}

static void scrub_reply(struct edge_many *many)
{
    const Souk__V1__ScrubRequest *request = many->request;
    Souk__V1__ScrubResponse response = SOUK__V1__SCRUB_RESPONSE__INIT;
    struct reply reply = {.arena = many->edge.arena};
    for (size_t i = 0; i < request->n_node_ids; i++) {
        if (!scrub_asked(&many->scatter, request->node_ids[i])) {
            EDGE_FAIL(&many->edge, STATUS_NOT_FOUND, "node_ids",
                      "there is no node %llu; souk status lists the nodes",
                      (unsigned long long)request->node_ids[i]);
            return;
        }
    }
    REPLY_ARRAY(&reply, response.nodes, many->scatter.part_count);
    for (unsigned p = 0; p < many->scatter.part_count && !reply.failed; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        if (!scrub_includes(request, part->to.node_id)) {
            continue;
        }
        Souk__V1__NodeScrub *node = response.nodes[response.n_nodes++];
        souk__v1__node_scrub__init(node);
        if (part->status == STATUS_OK) {
            *node = *(const Souk__V1__NodeScrub *)part->response;
        } else {
            node->reason =
                reply_string(&reply, part->status == STATUS_NOT_FOUND ? "UNIMPLEMENTED"
                                                                      : "NO_RESPONSE");
        }
        node->node_id = part->to.node_id;
    }
    edge_reply(&many->edge, &reply, &response.base);
}

static void scrub_nodes_known(struct edge_many *many)
{
    cluster_ask_nodes(many, SCRUB_QUESTION, many->request,
                      &souk__v1__node_scrub__descriptor, SCRUB_NODE_WAIT_US, scrub_reply);
}

RPC_INTAKE(Scrub, edge_many, many)
{
    if (request->n_node_ids > DIRECTORY_NODES_MAX) {
        return problem_set(
            problem, STATUS_INVALID, "node_ids",
            "node_ids has more than %d entries; leave it empty for every node",
            DIRECTORY_NODES_MAX);
    }
    scatter_add(&many->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    edge_many_submit(many, scrub_nodes_known);
    return STATUS_OK;
}
