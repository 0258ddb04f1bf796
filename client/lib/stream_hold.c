/* SPDX-License-Identifier: Apache-2.0 */
/* StreamHolds of souk.v1.HoldService. */
#include <stdlib.h>

#include "client/include/souk/hold_stream.h"
#include "client/lib/error.h"
#include "client/lib/fields_stock.h"
#include "client/lib/window.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "shard/base/memory.h"

struct souk_hold_stream {
    struct window window;
    struct souk_hold_stream_options options;
    uint64_t next; /* the sequence of the next hold; the sender's */
};

static struct souk_hold_stream *hold_of(struct window *window)
{
    return CONTAINER_OF(window, struct souk_hold_stream, window);
}

/* Told first, so that nobody sees the stream drained before its last answer. What is known
 * from before a lost connection is left out. */
static void hold_answers(struct souk_hold_stream *stream,
                         const Souk__V1__HoldStreamAnswers *message)
{
    struct arena arena;
    struct souk_hold_answer *answers;
    size_t count = 0;
    arena_init(&arena, NULL, 0, 0);
    answers = arena_zalloc(&arena, (message->n_answers + 1) * sizeof *answers);
    for (size_t i = 0; i < message->n_answers; i++) {
        const Souk__V1__HoldStreamAnswer *in = message->answers[i];
        if (in->result != NULL && window_item_open(&stream->window, in->sequence)) {
            answers[count].sequence = in->sequence;
            (void)batch_create_holds_result_decode(in->result, &answers[count++].result,
                                                   NULL);
        }
    }
    if (count > 0 && stream->options.on_answers != NULL) {
        stream->options.on_answers(stream->options.context, answers, count);
    }
    for (size_t i = 0; i < count; i++) {
        window_item_answered(&stream->window, answers[i].sequence);
    }
    arena_close(&arena);
}

static void hold_message(struct rpc_stream *rpc,
                         const Souk__V1__StreamHoldsResponse *message, void *user)
{
    (void)rpc;
    /* GoAway: the end of the stream follows, and another one is opened. */
    if (message->message_case == SOUK__V1__STREAM_HOLDS_RESPONSE__MESSAGE_ANSWERS) {
        hold_answers(hold_of(user), message->answers);
    }
}

static struct rpc_stream *hold_open(struct window *window, struct rpc_channel *channel)
{
    static const struct souk__v1__hold_service__stream_holds__callbacks callbacks = {
        .message = hold_message,
        .events = {.writable = window_writable, .done = window_done},
    };
    return souk__v1__hold_service__stream_holds__open(channel, NULL, &callbacks, window);
}

static enum status hold_transmit(struct rpc_stream *rpc, const ProtobufCMessage *message)
{
    return souk__v1__hold_service__stream_holds__send_request(rpc, (const void *)message);
}

static void hold_lost(struct window *window, const struct souk_error *error)
{
    const struct souk_hold_stream *stream = hold_of(window);
    if (stream->options.on_retry != NULL) {
        stream->options.on_retry(stream->options.context, error);
    }
}

enum souk_code souk_hold_stream_open(struct souk_client *client,
                                     const struct souk_hold_stream_options *options,
                                     struct souk_hold_stream **out_stream,
                                     struct souk_error *out_error)
{
    static const struct souk_hold_stream_options defaults;
    static const struct window_kind kind = {hold_open, hold_transmit, NULL, hold_lost};
    struct souk_hold_stream *stream;
    enum souk_code code;
    if (!client_enter(client)) {
        return error_set(out_error, STATUS_CANCELLED, "", "the client is being closed");
    }
    stream = memory_zalloc(sizeof *stream);
    stream->options = options ? *options : defaults;
    window_init(&stream->window, client, &kind,
                stream->options.window ? stream->options.window : SOUK_HOLD_STREAM_WINDOW,
                stream->options.outage_max_ms);
    code = window_open(&stream->window, out_error);
    if (code != SOUK_OK) {
        souk_hold_stream_close(stream);
        return code;
    }
    *out_stream = stream;
    return SOUK_OK;
}

enum souk_code souk_hold_stream_send(struct souk_hold_stream *stream,
                                     const struct souk_hold_create_request *requests,
                                     size_t request_count, struct souk_error *out_error)
{
    Souk__V1__StreamHoldsRequest message = SOUK__V1__STREAM_HOLDS_REQUEST__INIT;
    struct arena arena;
    enum souk_code code;
    if (request_count == 0 || request_count > SOUK_BATCH_MAX) {
        return error_set(out_error, STATUS_INVALID, "requests", "1 to %d in one message",
                         SOUK_BATCH_MAX);
    }
    arena_init(&arena, NULL, 0, 0);
    message.first_sequence = stream->next;
    message.requests = arena_alloc(&arena, request_count * sizeof *message.requests);
    message.n_requests = request_count;
    for (size_t i = 0; i < request_count; i++) {
        char *fresh = NULL;
        if (requests[i].request_id == NULL) {
            fresh = arena_alloc(&arena, UUID_TEXT_BYTES + 1);
            client_request_id(stream->window.client, fresh);
        }
        message.requests[i] = create_hold_request_message(&arena, &requests[i]);
        message.requests[i]->request_id =
            convert_text(fresh != NULL ? fresh : requests[i].request_id);
    }
    code = window_send_items(&stream->window, &message.base, stream->next,
                             (uint32_t)request_count, out_error);
    arena_close(&arena);
    if (code == SOUK_OK) {
        stream->next += request_count;
    }
    return code;
}

enum souk_code souk_hold_stream_drain(struct souk_hold_stream *stream,
                                      struct souk_error *out_error)
{
    return window_drain(&stream->window, out_error);
}

void souk_hold_stream_close(struct souk_hold_stream *stream)
{
    if (stream != NULL) {
        struct souk_client *client = stream->window.client;
        window_close(&stream->window);
        free(stream);
        client_leave(client);
    }
}
