/* SPDX-License-Identifier: Apache-2.0 */
/* ExplainAnswer: the id names the node that gave the answer, whose desk (answer_desk.h) is
 * asked, here or over the peer streams. */
#include "proto/souk/v1/recommend.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/explain/answer_ring.h"

struct explain {
    struct edge edge;
    struct slice id_text;
    struct answer_id id;
    struct shard_call call; /* to the directory, then to the desk */
    struct shard_request request;
};

static void explain_refuse(struct explain *explain)
{
    const struct shard_call *call = &explain->request.call;
    struct problem problem;
    if (call->reply.size > 0) {
        problem_set(&problem, call->status, "answer_id", "%.*s", (int)call->reply.size,
                    (const char *)call->reply.data);
    } else {
        problem_set(&problem, call->status, "", "only node %s knows this answer: %s",
                    service_node_label(explain->edge.service, call->at_node).text,
                    status_text(call->status));
    }
    edge_fail(&explain->edge, &problem);
}

static void explain_reply(void *user)
{
    struct explain *explain = user;
    const struct shard_call *call = &explain->request.call;
    if (call->status != STATUS_OK) {
        explain_refuse(explain);
        return;
    }
    Souk__V1__ExplainAnswerResponse *response = souk__v1__explain_answer_response__unpack(
        NULL, call->reply.size, call->reply.data);
    if (response == NULL) {
        edge_fail_status(&explain->edge, STATUS_INTERNAL);
        return;
    }
    edge_reply(&explain->edge, NULL, &response->base);
    souk__v1__explain_answer_response__free_unpacked(response, NULL);
}

static void explain_told(struct shard_request *request)
{
    struct explain *explain = CONTAINER_OF(request, struct explain, request);
    edge_continue(&explain->edge, request->call.reply.size > EDGE_ON_LOOP_BYTES_MAX,
                  explain_reply, explain);
}

/* An id that names no node of the cluster is unknown here as much as anywhere. */
static void explain_find_node(struct shard_request *request)
{
    struct explain *explain = CONTAINER_OF(request, struct explain, request);
    uint64_t node_id = explain->edge.service->options.node_id;
    struct directory directory;
    enum status status = shard_request_directory(request, &directory);
    for (size_t i = 0; status == STATUS_OK && i < directory.node_count; i++) {
        if (answer_id_is_of(&explain->id, directory.nodes[i].node_id)) {
            node_id = directory.nodes[i].node_id;
        }
    }
    directory_close(&directory);
    if (edge_failed(&explain->edge, status)) {
        return;
    }
    shard_request_node(request, node_id, explain->id_text, NULL);
    shard_request_send(request, explain_told);
}

RPC_INTAKE(ExplainAnswer, explain, explain)
{
    explain->id_text = slice_from_string(request->answer_id);
    REJECT_IF(!answer_id_parse(explain->id_text, &explain->id), "answer_id",
              "the UUID that the answer carried");
    shard_request_init(&explain->request, edge, to_metadata());
    explain->request.query.kind = REPLICA_QUERY_DIRECTORY;
    shard_request_send(&explain->request, explain_find_node);
    return STATUS_OK;
}
