/* SPDX-License-Identifier: Apache-2.0 */
/* ExplainAnswer: the id names the node that gave the answer, whose desk (answer_desk.h) is
 * asked, here or over the peer streams. */
#include "proto/souk/v1/recommend.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/explain/answer_desk.h"
#include "server/service/explain/answer_ring.h"
#include "server/service/recommend/recommend_service.h"

struct explain {
    struct edge edge;
    struct slice id_text;
    struct answer_id id;
    struct shard_call call; /* to the directory, then to the desk */
    struct replica_query query;
    struct replica_answer answer;
};

static void explain_refuse(struct explain *explain)
{
    const struct shard_call *call = &explain->call;
    struct problem problem;
    if (call->reply.size > 0) {
        problem_set(&problem, call->status, "answer_id", "%.*s", (int)call->reply.size,
                    (const char *)call->reply.data);
    } else {
        problem_set(&problem, call->status, "", "only node %llu knows this answer: %s",
                    (unsigned long long)call->at_node, status_text(call->status));
    }
    edge_fail(&explain->edge, &problem);
}

static void explain_reply(void *user)
{
    struct explain *explain = user;
    const struct shard_call *call = &explain->call;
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
    souk__v1__recommend_service__explain_answer__reply(explain->edge.rpc, response);
    souk__v1__explain_answer_response__free_unpacked(response, NULL);
}

static void explain_told(struct shard_call *call)
{
    struct explain *explain = CONTAINER_OF(call, struct explain, call);
    edge_continue(&explain->edge, call->reply.size > EDGE_ON_LOOP_BYTES_MAX,
                  explain_reply, explain);
}

static void explain_submit(struct explain *explain, shard_call_done *done)
{
    struct service *service = explain->edge.service;
    struct shard_call *call = &explain->call;
    call->arena = explain->edge.arena;
    call->deadline_us = explain->edge.deadline_us;
    call->done = done;
    if (call->kind == SHARD_CALL_NODE && call->at_node == service->options.node_id) {
        answer_desk_serve(service, call);
        return;
    }
    enum status status = runtime_submit(service->runtime, call);
    if (status != STATUS_OK) {
        edge_fail_status(&explain->edge, status);
    }
}

/* An id that names no node of the cluster is unknown here as much as anywhere. */
static void explain_find_node(struct shard_call *call)
{
    struct explain *explain = CONTAINER_OF(call, struct explain, call);
    uint64_t node_id = explain->edge.service->options.node_id;
    enum status status = call->status;
    struct directory directory;
    directory_init(&directory);
    if (status == STATUS_OK) {
        status = directory_decode(explain->answer.directory, &directory);
    }
    for (size_t i = 0; status == STATUS_OK && i < directory.node_count; i++) {
        if (answer_id_is_of(&explain->id, directory.nodes[i].node_id)) {
            node_id = directory.nodes[i].node_id;
        }
    }
    directory_close(&directory);
    if (status != STATUS_OK) {
        edge_fail_status(&explain->edge, status);
        return;
    }
    shard_call_init_node(call, node_id, explain->id_text);
    explain_submit(explain, explain_told);
}

void recommend_explain(struct rpc_call *rpc,
                       const Souk__V1__ExplainAnswerRequest *request, void *context)
{
    struct edge edge;
    struct explain *explain;
    struct problem problem;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    explain = arena_zalloc(edge.arena, sizeof *explain);
    if (explain == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    explain->edge = edge;
    explain->id_text = slice_from_string(request->answer_id);
    if (!answer_id_parse(explain->id_text, &explain->id)) {
        problem_set(&problem, STATUS_INVALID, "answer_id",
                    "answer_id: the UUID that the answer carried");
        edge_fail(&explain->edge, &problem);
        return;
    }
    explain->query.kind = REPLICA_QUERY_DIRECTORY;
    shard_call_init_read(&explain->call, DIRECTORY_SHARD_ID, &explain->query,
                         &explain->answer);
    explain_submit(explain, explain_find_node);
}
