/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.RecommendService: Recommend and RankItems, and who serves the rest. */
#include "server/service/recommend/recommend_service.h"

#include "proto/souk/v1/recommend.grpc-c.h"
#include "server/service/call/ordered_stream.h"
#include "server/service/call/service_private.h"
#include "server/service/recommend/likely_buyers.h"
#include "server/service/recommend/recommend_intake.h"
#include "server/service/recommend/recommend_page.h"
#include "server/service/recommend/recommend_reply.h"

struct recommend_response {
    struct rpc_call *rpc;
    union {
        Souk__V1__RecommendResponse answer;
        Souk__V1__RankItemsResponse ranking;
    };
};

static void recommend_finish(struct recommend_run *run);

static void recommend_leave(struct recommend_run *run)
{
    rpc_call_unref(run->edge.rpc);
}

/* A run for a call; NULL when the call has been answered already. */
static struct recommend_run *
recommend_run_new(struct rpc_call *rpc, struct service *service, const void *request)
{
    struct edge edge;
    struct recommend_run *run;
    if (!edge_begin(&edge, service, rpc)) {
        return NULL;
    }
    run = arena_zalloc(edge.arena, sizeof *run);
    if (run == NULL) {
        edge_fail_memory(&edge);
        return NULL;
    }
    run->edge = edge;
    run->request = request;
    run->items_arena = edge.arena;
    run->finish = recommend_finish;
    run->leave = recommend_leave;
    return run;
}

/* `status` is that of the intake. */
static void recommend_go(struct recommend_run *run, enum status status,
                         const struct problem *problem)
{
    if (status != STATUS_OK) {
        edge_fail(&run->edge, problem);
        return;
    }
    rpc_call_ref(run->edge.rpc); /* late answers are written to the run's memory */
    recommend_run_start(run);
}

bool recommend_responds(struct recommend_run *run)
{
    struct problem problem;
    if (run->met_split && service_newest(run->edge.service) != run->edge.service) {
        rpc_call_again(run->edge.rpc);
        return false;
    }
    if (recommend_check(run, &problem) != STATUS_OK) {
        edge_fail(&run->edge, &problem);
        return false;
    }
    return true;
}

static void recommend_send(void *user)
{
    const struct recommend_response *response = user;
    rpc_call_reply(response->rpc, &response->answer.base);
}

/* Large items were built by a job, and another packs them. The call's arena holds all of it. */
static void recommend_finish(struct recommend_run *run)
{
    struct reply reply = {.arena = run->edge.arena};
    if (!recommend_responds(run)) {
        return;
    }
    struct recommend_response *response = reply_alloc(&reply, sizeof *response);
    if (response != NULL && run->plan.given_count > 0) {
        souk__v1__rank_items_response__init(&response->ranking);
        recommend_reply_rank(run, &reply, &response->ranking);
    } else if (response != NULL) {
        souk__v1__recommend_response__init(&response->answer);
        recommend_reply_answer(run, &reply, &response->answer);
    }
    if (response == NULL || reply.failed) {
        edge_fail_memory(&run->edge);
        return;
    }
    response->rpc = run->edge.rpc;
    recommend_trailers(run);
    edge_continue(&run->edge, run->items != NULL, recommend_send, response);
}

static void recommend_serve(struct rpc_call *rpc,
                            const Souk__V1__RecommendRequest *request, void *context)
{
    struct recommend_run *run = recommend_run_new(rpc, context, request);
    struct problem problem;
    if (run != NULL) {
        recommend_go(run, recommend_intake(run, request, &problem), &problem);
    }
}

static void recommend_serve_rank(struct rpc_call *rpc,
                                 const Souk__V1__RankItemsRequest *request, void *context)
{
    struct recommend_run *run = recommend_run_new(rpc, context, request);
    struct problem problem;
    if (run != NULL) {
        recommend_go(run, recommend_intake_rank(run, request, &problem), &problem);
    }
}

void recommend_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__recommend_service__handlers handlers = {
        .recommend = recommend_serve,
        .recommend_page = recommend_page,
        .rank_items = recommend_serve_rank,
        .find_likely_buyers = likely_buyers_find,
        .explain_answer = recommend_explain,
        .batch_recommend = {.open = recommend_batch_open,
                            .message = recommend_batch_message,
                            .events = {.half_close = ordered_stream_on_half_close,
                                       .writable = ordered_stream_on_writable,
                                       .draining = ordered_stream_on_draining,
                                       .malformed = ordered_stream_on_malformed,
                                       .done = ordered_stream_on_done}},
    };
    souk__v1__recommend_service__register(server, &handlers, service);
}
