/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_inlet.h"

#include <semaphore.h>
#include <string.h>

#include "proto/rpc/rpc_private.h"

/* An inlet's place on one worker. */
struct rpc_inlet_seat {
    struct rpc_seat *seat;
    /* A call that is never sent. C-core 1.51 has no alarm, so an empty batch on it is the way to
     * wake the worker. */
    grpc_call *bell;
    struct rpc_tag rung;
    struct mailbox arrivals; /* of struct rpc_exchange, and at last `stop` */
    struct mailbox_node stop;
    struct list calls; /* open; the worker's thread only, like `stopping` */
    bool stopping;
    sem_t stopped;
};

struct rpc_inlet {
    struct rpc_server *server;
    grpc_channel *channel; /* of the bells; connects to nothing */
    unsigned next_seat;
    struct rpc_inlet_seat seats[];
};

/* --- The worker's thread ---------------------------------------------------------------- */

static grpc_byte_buffer *inlet_payload(const struct rpc_exchange *exchange)
{
    grpc_slice bytes = rpc_bytes_borrowed(
        exchange->body.size > 0 ? buffer_slice(&exchange->body) : slice_from_string(""));
    return grpc_raw_byte_buffer_create(&bytes, 1);
}

static void inlet_begin(struct rpc_inlet_seat *place, struct rpc_exchange *exchange)
{
    struct rpc_server *server = place->seat->server;
    struct rpc_call *call =
        rpc_call_make(place->seat, &server->bindings[exchange->method]);
    call->exchange = exchange;
    call->inlet = place;
    call->handle = place->bell;
    call->payload = inlet_payload(exchange);
    call->close_armed = true; /* there is no stream whose end could be seen */
    list_append(&place->calls, &call->inlet_node);
    rpc_call_begin(call);
}

void rpc_inlet_set_deadline(struct rpc_call *call)
{
    int64_t most_ms = call->seat->server->options.deadline_max_ms;
    int64_t asked_ms = call->exchange->timeout_ms;
    struct list *deadlines = &call->worker->deadlines;
    struct list *later = deadlines;
    call->deadline_us =
        call->arrived_us +
        (asked_ms > 0 && asked_ms < most_ms ? asked_ms : most_ms) * RPC_US_PER_MS;
    while (later->previous != deadlines &&
           LIST_ENTRY(later->previous, struct rpc_call, deadline_node)->deadline_us >
               call->deadline_us) {
        later = later->previous;
    }
    list_append(later, &call->deadline_node); /* just before it */
}

enum status rpc_inlet_prepare(struct rpc_call *call, struct problem *problem)
{
    grpc_byte_buffer_destroy(call->payload);
    call->payload = NULL;
    TRY(call->exchange->prepare(call->exchange, problem));
    call->payload = inlet_payload(call->exchange);
    return STATUS_OK;
}

struct slice rpc_inlet_header(const struct rpc_exchange *exchange, const char *key)
{
    for (size_t i = 0; i < exchange->header_count; i++) {
        if (slice_equal(exchange->headers[i].key, slice_from_string(key))) {
            return exchange->headers[i].value;
        }
    }
    return slice_of(NULL, 0);
}

static void inlet_end(struct rpc_call *call, const struct rpc_result *result)
{
    struct rpc_inlet_seat *place = call->inlet;
    struct rpc_exchange *exchange = call->exchange;
    call->outcome = result->status;
    call->outcome_message = result->message;
    list_remove(&call->inlet_node);
    rpc_call_settle(call);
    exchange->done(exchange, result);
    rpc_call_drop_bytes(call);
    rpc_call_unref(call);
    if (place->stopping && list_empty(&place->calls)) {
        sem_post(&place->stopped);
    }
}

void rpc_inlet_send(struct rpc_call *call)
{
    struct rpc_metadatum trailers[RPC_CALL_TRAILERS_MAX];
    long pushback_ms = strtol(call->ending.pushback, NULL, 10);
    struct rpc_result result = {
        .status = call->ending.status,
        .message = call->ending.message,
        .details = call->ending.details,
        .retry_after_ms = pushback_ms > 0 ? (uint32_t)pushback_ms : 0,
        .trailers = trailers,
        .trailer_count = call->trailer_count,
    };
    for (size_t i = 0; i < call->trailer_count; i++) {
        trailers[i] = (struct rpc_metadatum){rpc_bytes_of(&call->trailers[i].key),
                                             rpc_bytes_of(&call->trailers[i].value)};
    }
    if (call->response != NULL) {
        const grpc_slice_buffer *packed = &call->response->data.raw.slice_buffer;
        ASSERT(packed->count == 1);
        result.response = rpc_bytes_of(&packed->slices[0]);
    }
    inlet_end(call, &result);
}

/* The arena still belongs to the call's holder, so nothing of the result comes from it. */
void rpc_inlet_abandon(struct rpc_call *call, const char *why)
{
    if (rpc_call_abandon(call, why)) {
        inlet_end(call,
                  &(struct rpc_result){.status = STATUS_OUTCOME_UNKNOWN, .message = why});
    }
}

static void inlet_stop(struct rpc_inlet_seat *place)
{
    struct list open;
    struct list *node;
    list_init(&open);
    list_splice(&open, &place->calls);
    while ((node = list_pop(&open)) != NULL) {
        struct rpc_call *call = LIST_ENTRY(node, struct rpc_call, inlet_node);
        list_append(&place->calls, node); /* it stays if its response is on the way */
        call->close_cancelled = 1;
        rpc_inlet_abandon(call, "the server stopped before the call ended");
    }
    place->stopping = true;
    if (list_empty(&place->calls)) {
        sem_post(&place->stopped);
    }
}

static void inlet_rung(struct rpc_tag *tag, bool ok)
{
    struct rpc_inlet_seat *place = CONTAINER_OF(tag, struct rpc_inlet_seat, rung);
    struct mailbox_node *next = mailbox_take(&place->arrivals);
    (void)ok;
    while (next != NULL) {
        struct mailbox_node *node = next;
        next = node->next;
        place->seat->worker->now_us = rpc_now_us();
        if (node == &place->stop) {
            inlet_stop(place);
        } else {
            inlet_begin(place, CONTAINER_OF(node, struct rpc_exchange, node));
        }
    }
}

/* --- The owner's thread ----------------------------------------------------------------- */

static void inlet_post(struct rpc_inlet_seat *place, struct mailbox_node *node)
{
    if (mailbox_post(&place->arrivals, node)) {
        rpc_batch_start(place->bell, NULL, 0, &place->rung);
    }
}

struct rpc_inlet *rpc_inlet_open(struct rpc_server *server)
{
    ASSERT(server->started);
    struct rpc_inlet *inlet =
        memory_zalloc(sizeof *inlet + server->seat_count * sizeof inlet->seats[0]);
    inlet->server = server;
    inlet->channel = grpc_lame_client_channel_create("inlet", GRPC_STATUS_INTERNAL, "");
    for (unsigned i = 0; i < server->seat_count; i++) {
        struct rpc_inlet_seat *place = &inlet->seats[i];
        place->seat = &server->seats[i];
        place->bell =
            grpc_channel_create_call(inlet->channel, NULL, 0, place->seat->worker->queue,
                                     grpc_slice_from_static_string("/bell"), NULL,
                                     gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
        place->rung.run = inlet_rung;
        mailbox_init(&place->arrivals);
        list_init(&place->calls);
        ASSERT(sem_init(&place->stopped, 0, 0) == 0);
    }
    return inlet;
}

void rpc_inlet_close(struct rpc_inlet *inlet)
{
    if (inlet == NULL) {
        return;
    }
    ASSERT(rpc_worker_current() == NULL);
    for (unsigned i = 0; i < inlet->server->seat_count; i++) {
        struct rpc_inlet_seat *place = &inlet->seats[i];
        inlet_post(place, &place->stop);
        while (sem_wait(&place->stopped) != 0) {
        }
        sem_destroy(&place->stopped);
        grpc_call_unref(place->bell);
    }
    grpc_channel_destroy(inlet->channel);
    free(inlet);
}

const struct rpc_method *rpc_inlet_find(const struct rpc_inlet *inlet, const char *path,
                                        size_t *out_method)
{
    for (size_t i = 0; i < inlet->server->binding_count; i++) {
        const struct rpc_method *method = inlet->server->bindings[i].method;
        if (strcmp(method->path, path) == 0) {
            *out_method = i;
            return method;
        }
    }
    return NULL;
}

void rpc_inlet_submit(struct rpc_inlet *inlet, struct rpc_exchange *exchange)
{
    ASSERT(inlet->server->bindings[exchange->method].method->kind == RPC_UNARY);
    inlet->next_seat = (inlet->next_seat + 1) % inlet->server->seat_count;
    inlet_post(&inlet->seats[inlet->next_seat], &exchange->node);
}
