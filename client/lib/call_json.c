/* SPDX-License-Identifier: Apache-2.0 */
/* Any unary RPC, with JSON for the request and the response. */
#include "client/lib/call.h"
#include "client/lib/error.h"
#include "client/lib/json_request.h"
#include "proto/json/message_json.h"

/* Lives in the call's arena, because it differs from call to call. */
struct json_method {
    struct call_method base;
    unsigned format;
};

/* A request that is known to be valid before its call starts. */
struct json_prepared {
    struct arena *arena; /* holds the other members */
    struct json_request request;
    const struct call_method *method;
};

/* Hands the prepared arena over to the call, whose own is still empty. */
static ProtobufCMessage *json_encode(struct call *call, const void *request)
{
    const struct json_prepared *prepared = request;
    arena_close(call_arena(call));
    *call_arena(call) = *prepared->arena;
    arena_init(prepared->arena, NULL, 0, 0);
    if (prepared->request.request_id != NULL) {
        call_request_id(call, prepared->request.request_id);
    }
    return prepared->request.message;
}

static void json_decode(struct call *call, const ProtobufCMessage *response,
                        void *out_reply)
{
    const struct json_method *method = (const void *)call_method(call);
    struct souk_json_reply *reply = out_reply;
    struct buffer text = {0};
    message_json_write(response, method->format, &text);
    buffer_append(&text, "", 1);
    reply->json = arena_copy(call_arena(call), text.data, text.size);
    buffer_close(&text);
}

static void json_deliver(rpc_function *done, void *context, const void *reply,
                         const struct souk_error *error)
{
    ((souk_json_call_done *)done)(context, reply, error);
}

static enum souk_code json_prepare(struct souk_client *client,
                                   const struct souk_json_request *request,
                                   struct json_prepared *prepared,
                                   struct souk_error *out_error)
{
    struct api_method api;
    enum souk_code code = api_find(request->method, &api, out_error);
    if (code != SOUK_OK) {
        return code;
    }
    if (api.rpc->kind != RPC_UNARY) {
        return error_set(out_error, STATUS_INVALID, "method",
                         "%s streams; use souk_json_stream_open",
                         api_short_name(api.rpc));
    }
    code = json_request_build(client, api.rpc, request, prepared->arena,
                              &prepared->request, out_error);
    const struct json_method method = {
        .base = {.service = api.service,
                 .name = api_short_name(api.rpc),
                 .mutating = prepared->request.request_id != NULL,
                 .reply_size = sizeof(struct souk_json_reply),
                 .encode = json_encode,
                 .decode = json_decode,
                 .deliver = json_deliver},
        .format = request->format,
    };
    prepared->method = arena_copy(prepared->arena, &method, sizeof method);
    return code;
}

enum souk_code souk_json_call(struct souk_client *client,
                              const struct souk_json_request *request,
                              const struct souk_call_options *options,
                              struct souk_json_reply **out_reply,
                              struct souk_error *out_error)
{
    struct arena arena;
    struct json_prepared prepared = {.arena = &arena};
    void *reply = NULL;
    arena_init(&arena, NULL, 0, 0);
    enum souk_code code = json_prepare(client, request, &prepared, out_error);
    if (code == SOUK_OK) {
        code = call_wait(client, prepared.method, &prepared, options, &reply, out_error);
    }
    if (code == SOUK_OK) {
        *out_reply = reply;
    }
    arena_close(&arena);
    return code;
}

void souk_json_call_start(struct souk_client *client,
                          const struct souk_json_request *request,
                          const struct souk_call_options *options,
                          souk_json_call_done *done, void *context)
{
    struct arena arena;
    struct json_prepared prepared = {.arena = &arena};
    struct souk_error error = SOUK_ERROR_INIT;
    arena_init(&arena, NULL, 0, 0);
    if (json_prepare(client, request, &prepared, &error) == SOUK_OK) {
        call_start(client, prepared.method, &prepared, options, (rpc_function *)done,
                   context);
    } else {
        done(context, NULL, &error);
    }
    souk_error_clear(&error);
    arena_close(&arena);
}
