/* SPDX-License-Identifier: Apache-2.0 */
/* Any streaming RPC, with JSON for its messages. */
#include <stdlib.h>
#include <time.h>

#include "client/lib/client.h"
#include "client/lib/error.h"
#include "client/lib/json_request.h"
#include "proto/json/message_json.h"
#include "proto/rpc/rpc_client_call.h"
#include "proto/rpc/rpc_stream.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct souk_json_stream {
    struct souk_client *client;
    const struct rpc_method *method;
    struct rpc_stream *rpc;
    struct souk_json_stream_options options;
    unsigned format;
    bool stopped; /* by on_response; only the callback thread uses it */

    pthread_mutex_t mutex;
    pthread_cond_t changed;
    bool writable;           /* under the mutex */
    bool ended;              /* under the mutex */
    struct souk_error error; /* valid once ended */
};

static void stream_message(struct rpc_stream *rpc, const ProtobufCMessage *message,
                           const void *callbacks)
{
    struct souk_json_stream *stream = rpc_stream_user(rpc);
    struct buffer text = {0};
    (void)callbacks;
    if (stream->stopped) {
        return;
    }
    message_json_write(message, stream->format, &text);
    buffer_append(&text, "", 1);
    if (!stream->options.on_response(stream->options.context, (const char *)text.data)) {
        stream->stopped = true;
        rpc_stream_cancel(rpc);
    }
    buffer_close(&text);
}

static void stream_signal(struct souk_json_stream *stream, bool *flag)
{
    pthread_mutex_lock(&stream->mutex);
    *flag = true;
    pthread_cond_broadcast(&stream->changed);
    pthread_mutex_unlock(&stream->mutex);
}

static void stream_writable(struct rpc_stream *rpc, void *user)
{
    struct souk_json_stream *stream = user;
    (void)rpc;
    stream_signal(stream, &stream->writable);
}

static void stream_done(struct rpc_stream *rpc, const struct rpc_status *status,
                        void *user)
{
    struct souk_json_stream *stream = user;
    (void)rpc;
    if (stream->stopped) {
        error_set(&stream->error, STATUS_CANCELLED, "",
                  "on_response cancelled the stream");
    } else if (status->code != STATUS_CODE_OK) {
        error_from_status(status, &stream->error);
    }
    stream->error.attempts = 1;
    stream_signal(stream, &stream->ended);
}

/* The client opens streams on the address that responded last, so with several addresses
 * a health check, which fails over, selects one that is up. */
static enum souk_code stream_select_node(struct souk_client *client,
                                         struct souk_error *out_error)
{
    const struct souk_health_request request = {0};
    struct souk_health_reply *reply = NULL;
    enum souk_code code = SOUK_OK;
    if (client->world->address_count > 1) {
        code = souk_health_check(client, &request, NULL, &reply, out_error);
    }
    souk_reply_free(reply);
    return code;
}

static struct souk_json_stream *stream_start(const struct souk_json_stream *initial,
                                             const ProtobufCMessage *request)
{
    static const struct rpc_stream_events events = {.writable = stream_writable,
                                                    .done = stream_done};
    struct souk_json_stream *stream = memory_copy(initial, sizeof *initial);
    struct world *world = stream->client->world;
    const struct rpc_call_options options = {.timeout_ms =
                                                 (uint32_t)stream->options.deadline_ms};
    const struct rpc_opening opening = {
        .channel = world->operations->channel(world, client_channel(stream->client, 0)),
        .method = stream->method,
        .request = request,
        .options = &options,
        .message = stream_message,
        .events = &events,
        .user = stream,
    };
    pthread_mutex_init(&stream->mutex, NULL);
    pthread_cond_init(&stream->changed, NULL);
    stream->rpc = rpc_client_stream_open(&opening);
    return stream;
}

static enum souk_code stream_check(const struct rpc_method *method,
                                   const struct souk_json_request *request,
                                   const struct souk_json_stream_options *options,
                                   struct souk_error *out_error)
{
    if (method->kind == RPC_UNARY) {
        return error_set(out_error, STATUS_INVALID, "method",
                         "%s is unary; use souk_json_call", api_short_name(method));
    }
    if (api_client_streams(method) &&
        (request->json != NULL || request->request_id != NULL ||
         request->request_time_ms != 0)) {
        return error_set(out_error, STATUS_INVALID, "request",
                         "%s takes a stream of requests; send each one as a message, "
                         "with its own request_id",
                         api_short_name(method));
    }
    if (options == NULL || options->on_response == NULL || options->deadline_ms < 0 ||
        options->deadline_ms > INT32_MAX) {
        return error_set(out_error, STATUS_INVALID, "options",
                         "a stream needs on_response, and a deadline of 0 to %d ms",
                         INT32_MAX);
    }
    return SOUK_OK;
}

enum souk_code souk_json_stream_open(struct souk_client *client,
                                     const struct souk_json_request *request,
                                     const struct souk_json_stream_options *options,
                                     struct souk_json_stream **out_stream,
                                     struct souk_error *out_error)
{
    struct api_method api;
    struct json_request first = {0};
    struct arena arena;
    ASSERT(!client->world->operations->is_callback_thread(client->world));
    arena_init(&arena, NULL, 0, 0);
    enum souk_code code = api_find(request->method, &api, out_error);
    if (code == SOUK_OK) {
        code = stream_check(api.rpc, request, options, out_error);
    }
    if (code == SOUK_OK && !api_client_streams(api.rpc)) {
        code = json_request_build(client, api.rpc, request, &arena, &first, out_error);
    }
    if (code == SOUK_OK) {
        code = stream_select_node(client, out_error);
    }
    if (code == SOUK_OK && !client_enter(client)) {
        code = error_set(out_error, STATUS_CANCELLED, "", "the client is being closed");
    }
    if (code == SOUK_OK) {
        const struct souk_json_stream initial = {.client = client,
                                                 .method = api.rpc,
                                                 .options = *options,
                                                 .format = request->format};
        *out_stream = stream_start(&initial, first.message);
    }
    arena_close(&arena);
    return code;
}

/* Waits until the send queue has room again; false if the stream ended instead. */
static bool stream_wait_writable(struct souk_json_stream *stream)
{
    pthread_mutex_lock(&stream->mutex);
    while (!stream->writable && !stream->ended) {
        pthread_cond_wait(&stream->changed, &stream->mutex);
    }
    bool open = !stream->ended;
    stream->writable = false;
    pthread_mutex_unlock(&stream->mutex);
    return open;
}

enum souk_code souk_json_stream_send(struct souk_json_stream *stream, const char *json,
                                     struct souk_error *out_error)
{
    const struct souk_json_request input = {.json = json};
    struct json_request request;
    struct arena arena;
    if (!api_client_streams(stream->method)) {
        return error_set(out_error, STATUS_INVALID, "method", "%s takes only one request",
                         api_short_name(stream->method));
    }
    arena_init(&arena, NULL, 0, 0);
    enum souk_code code = json_request_build(stream->client, stream->method, &input,
                                             &arena, &request, out_error);
    if (code == SOUK_OK) {
        enum status status = STATUS_OK;
        do {
            status = rpc_stream_send(stream->rpc, request.message);
        } while (status == STATUS_OVERLOADED && stream_wait_writable(stream));
        if (status != STATUS_OK) {
            code = error_set(out_error, STATUS_CANCELLED, "", "the stream has ended");
        }
    }
    arena_close(&arena);
    return code;
}

void souk_json_stream_finish(struct souk_json_stream *stream)
{
    rpc_stream_half_close(stream->rpc);
}

bool souk_json_stream_wait(struct souk_json_stream *stream, int64_t timeout_ms)
{
    struct timespec until;
    int timed_out = timeout_ms <= 0;
    clock_gettime(CLOCK_MONOTONIC, &until);
    int64_t nanos = until.tv_nsec + timeout_ms % 1000 * 1000000;
    until.tv_sec += timeout_ms / 1000 + nanos / 1000000000;
    until.tv_nsec = nanos % 1000000000;
    pthread_mutex_lock(&stream->mutex);
    while (!stream->ended && !timed_out) {
        timed_out = pthread_cond_clockwait(&stream->changed, &stream->mutex,
                                           CLOCK_MONOTONIC, &until);
    }
    bool ended = stream->ended;
    pthread_mutex_unlock(&stream->mutex);
    return ended;
}

enum souk_code souk_json_stream_close(struct souk_json_stream *stream,
                                      struct souk_error *out_error)
{
    if (stream == NULL) {
        return SOUK_OK;
    }
    rpc_stream_cancel(stream->rpc);
    while (!souk_json_stream_wait(stream, INT32_MAX)) {
    }
    enum souk_code code = stream->error.code;
    if (code != SOUK_OK && out_error != NULL) {
        *out_error = stream->error;
    } else {
        souk_error_clear(&stream->error);
    }
    rpc_stream_unref(stream->rpc);
    client_leave(stream->client);
    pthread_cond_destroy(&stream->changed);
    pthread_mutex_destroy(&stream->mutex);
    free(stream);
    return code;
}
