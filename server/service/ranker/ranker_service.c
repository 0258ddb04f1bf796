/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.RankerService: each RPC reads or changes the ranker's document. */
#include "proto/souk/v1/ranker.grpc-c.h"
#include "server/service/call/confirm.h"
#include "server/service/call/service_private.h"
#include "server/service/ranker/ranker_state.h"
#include "shard/base/memory.h"
#include "shard/query/message.h"

struct ranker_call {
    struct edge edge;
    struct ranker_change change;
    struct confirm confirm;
    bool enabled;
};

static struct ranker_call *call_of(struct ranker_change *change)
{
    return CONTAINER_OF(change, struct ranker_call, change);
}

static enum status call_start(struct ranker_call *call)
{
    call->change.edge = &call->edge;
    call->change.user = call;
    ranker_change_start(&call->change);
    return STATUS_OK;
}

/* A run that has begun may have missed the latest events, so the next one is asked for. */
static bool train_edit(ranker_state *state, void *user)
{
    bool waiting = state->wanted > state->started;
    (void)user;
    state->wanted = state->started + 1;
    return !waiting;
}

static void train_reply(struct ranker_change *change)
{
    Souk__V1__TrainRankerResponse response = SOUK__V1__TRAIN_RANKER_RESPONSE__INIT;
    if (!edge_failed(&call_of(change)->edge, change->status)) {
        response.run = change->state->wanted;
        edge_reply(&call_of(change)->edge, NULL, &response.base);
    }
}

RPC_INTAKE(TrainRanker, ranker_call, call)
{
    call->change = (struct ranker_change){.edit = train_edit, .done = train_reply};
    return call_start(call);
}

static void get_reply(struct ranker_change *change)
{
    Souk__V1__GetRankerResponse response = SOUK__V1__GET_RANKER_RESPONSE__INIT;
    Souk__V1__RankerTask tasks[RANKER_TASKS];
    struct edge *edge = &call_of(change)->edge;
    struct reply reply = {.arena = edge->arena};
    const ranker_state *state = change->state;
    ProtobufCMessage *last;
    if (edge_failed(edge, change->status) ||
        edge_failed(edge, message_unpack(&souk__v1__ranker_training__descriptor,
                                         slice_of(state->last_training.data,
                                                  state->last_training.len),
                                         edge->arena, &last))) {
        return;
    }
    bool ranks = !state->disabled && service_now().wall_ms < state->expire_ms;
    for (unsigned task = 0; ranks && task < RANKER_TASKS; task++) {
        if (state->forests[task].len > 0) {
            tasks[response.n_tasks++] = (Souk__V1__RankerTask)(task + 1);
        }
    }
    if (response.n_tasks > 0) {
        response.tasks = tasks;
        response.model_run = state->model_run;
        response.expire_time = reply_time(&reply, state->expire_ms);
    }
    response.enabled = !state->disabled;
    response.training = state->wanted > state->finished;
    response.training_percent = state->percent;
    response.last_training = state->finished > 0 ? (void *)last : NULL;
    edge_reply(edge, NULL, &response.base);
}

RPC_INTAKE(GetRanker, ranker_call, call)
{
    call->change = (struct ranker_change){.done = get_reply};
    return call_start(call);
}

static bool enable_edit(ranker_state *state, void *user)
{
    state->disabled = !((const struct ranker_call *)user)->enabled;
    return true;
}

static void enable_reply(struct confirm *confirm)
{
    struct ranker_call *call = CONTAINER_OF(confirm, struct ranker_call, confirm);
    Souk__V1__SetRankerEnabledResponse response =
        SOUK__V1__SET_RANKER_ENABLED_RESPONSE__INIT;
    response.enabled = call->enabled;
    edge_reply(&call->edge, NULL, &response.base);
}

static void enable_confirm(struct ranker_change *change)
{
    struct ranker_call *call = call_of(change);
    if (!edge_failed(&call->edge, change->status)) {
        confirm_metadata(&call->confirm, &call->edge, change->log_index, enable_reply);
    }
}

RPC_INTAKE(SetRankerEnabled, ranker_call, call)
{
    call->change = (struct ranker_change){.edit = enable_edit, .done = enable_confirm};
    call->enabled = request->enabled;
    return call_start(call);
}
