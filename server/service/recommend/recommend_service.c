/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.RecommendService: Recommend and RankItems, and who serves the rest. */
#include "proto/souk/v1/recommend.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_intake.h"
#include "server/service/recommend/recommend_reply.h"

struct recommend_response {
    struct edge *edge;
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

static void recommend_prepare(struct recommend_run *run, const void *request)
{
    run->request = request;
    run->items_arena = run->edge.arena;
    run->repeatable = true;
    run->finish = recommend_finish;
    run->leave = recommend_leave;
}

/* `status` is that of the intake. */
static enum status recommend_go(struct recommend_run *run)
{
    rpc_call_ref(run->edge.rpc); /* late answers are written to the run's memory */
    recommend_run_start(run);
    return STATUS_OK;
}

static void recommend_send(void *user)
{
    const struct recommend_response *response = user;
    edge_reply(response->edge, NULL, &response->answer.base);
}

/* Large items were built by a job, and another packs them. The call's arena holds all of it. */
static void recommend_finish(struct recommend_run *run)
{
    struct reply reply = {.arena = run->edge.arena};
    if (!recommend_responds(run)) {
        return;
    }
    if (run->plan.given_count == 0 && recommend_split_hid_all(run)) {
        struct problem problem;
        problem_set(&problem, STATUS_SHARD_MOVING, "",
                    "a shard split has paused the whole catalogue for longer than the "
                    "budget; retry in a moment");
        edge_fail(&run->edge, &problem);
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
    response->edge = &run->edge;
    /* What was read counts as seen. */
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    edge_trailers(&run->edge, stamps, recommend_stamps(run, stamps), false);
    edge_continue(&run->edge, run->items != NULL, recommend_send, response);
}

RPC_INTAKE(Recommend, recommend_run, run)
{
    recommend_prepare(run, request);
    TRY(recommend_intake(run, request, problem));
    return recommend_go(run);
}

RPC_INTAKE(RankItems, recommend_run, run)
{
    recommend_prepare(run, request);
    TRY(recommend_intake_rank(run, request, problem));
    return recommend_go(run);
}
