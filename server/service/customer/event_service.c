/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.EventService. */
#include <stdlib.h>

#include "proto/souk/v1/event.grpc-c.h"
#include "server/service/call/ordered_stream.h"
#include "server/service/call/service_private.h"
#include "server/service/customer/event_batch.h"
#include "shard/base/memory.h"

/* --- One message, one answer ------------------------------------------------------- */

static void event_recorded(struct event_batch *batch)
{
    const struct scatter *scatter = &batch->scatter;
    struct reply reply = {.arena = batch->edge.arena};
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    struct event_totals totals;
    Souk__V1__RecordEventsResponse response = SOUK__V1__RECORD_EVENTS_RESPONSE__INIT;
    if (edge_failed(&batch->edge, event_batch_status(batch))) {
        return;
    }
    event_batch_totals(batch, &reply, &totals);
    response.stored = totals.stored;
    response.duplicates = totals.duplicates;
    response.failures = totals.failures;
    response.n_failures = totals.failure_count;
    REPLY_ROOM(&reply, response.stamps, scatter->part_count);
    for (unsigned p = 0; p < scatter->part_count && !reply.failed; p++) {
        if (scatter->parts[p]->call.status == STATUS_OK) {
            response.stamps[response.n_stamps++] =
                reply_stamp(&reply, &scatter->parts[p]->call.stamp);
        }
    }
    edge_reply_stamped(&batch->edge, &reply, &response.base, stamps,
                       scatter_stamps(scatter, stamps), false);
}

RPC_INTAKE(RecordEvents, event_batch, batch)
{
    TRY(event_batch_make(batch, request->events, request->n_events, problem));
    event_batch_run(batch, event_recorded);
    return STATUS_OK;
}

/* --- The stream -------------------------------------------------------------------- */

struct event_stream {
    struct ordered_stream ordered;
    struct service *service;
};

struct event_message {
    struct event_stream *stream;
    struct rpc_taken *taken; /* the message lies in its arena, and so does this */
    struct event_batch batch;
    uint64_t sequence;
};

static enum status event_stream_answer(struct ordered_stream *ordered, void *user,
                                       struct problem *problem)
{
    struct event_message *message = user;
    struct reply reply = {.arena = rpc_taken_arena(message->taken)};
    struct event_totals totals;
    Souk__V1__StreamEventsResponse response = SOUK__V1__STREAM_EVENTS_RESPONSE__INIT;
    enum status status = event_batch_status(&message->batch);
    if (status != STATUS_OK) {
        return check_failed(problem, "", status);
    }
    event_batch_totals(&message->batch, &reply, &totals);
    if (reply.failed) {
        return check_failed(problem, "", STATUS_TOO_LARGE);
    }
    response.sequence = message->sequence;
    response.stored = totals.stored;
    response.duplicates = totals.duplicates;
    response.failures = totals.failures;
    response.n_failures = totals.failure_count;
    return souk__v1__event_service__stream_events__send(ordered->stream, &response);
}

static void event_message_free(void *user)
{
    struct event_message *message = user;
    rpc_taken_free(message->taken);
}

static void event_stream_free(struct ordered_stream *ordered)
{
    free(CONTAINER_OF(ordered, struct event_stream, ordered));
}

static void event_stream_recorded(struct event_batch *batch)
{
    struct event_message *message = CONTAINER_OF(batch, struct event_message, batch);
    ordered_stream_complete(&message->stream->ordered, message->sequence);
}

static void event_stream_open(struct rpc_stream *rpc, void *context)
{
    static const struct ordered_ops ops = {
        .send = event_stream_answer,
        .message_free = event_message_free,
        .free = event_stream_free,
    };
    struct service *service = context;
    struct event_stream *stream = memory_zalloc(sizeof *stream);
    stream->service = service;
    ordered_stream_open(&stream->ordered, rpc, &ops,
                        (unsigned)service->settings->stream_credit_max);
}

static void event_stream_message(struct rpc_stream *rpc,
                                 const Souk__V1__StreamEventsRequest *request, void *user)
{
    struct event_stream *stream =
        CONTAINER_OF((struct ordered_stream *)user, struct event_stream, ordered);
    struct rpc_taken *taken = rpc_stream_take(rpc);
    struct arena *arena = rpc_taken_arena(taken);
    struct event_message *message = arena_alloc(arena_child(arena, 0), sizeof *message);
    struct problem problem;
    message->batch.edge = (struct edge){.service = stream->service, .arena = arena};
    if (event_batch_make(&message->batch, request->events, request->n_events, &problem) !=
        STATUS_OK) {
        rpc_taken_free(taken);
        ordered_stream_fail(&stream->ordered, &problem);
        return;
    }
    message->stream = stream;
    message->taken = taken;
    if (!ordered_stream_begin(&stream->ordered, message, &message->sequence)) {
        event_message_free(message);
        return;
    }
    event_batch_run(&message->batch, event_stream_recorded);
}

RPC_STREAM(event, stream_events) = {.open = event_stream_open,
                                    .message = event_stream_message,
                                    .events = ORDERED_STREAM_EVENTS};
