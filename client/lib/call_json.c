/* SPDX-License-Identifier: Apache-2.0 */
/* Any unary RPC, with JSON for the request and the response. */
#include "client/lib/call_json.h"

#include <string.h>

#include "client/lib/call.h"
#include "client/lib/error.h"
#include "client/lib/json_request.h"
#include "proto/json/message_json.h"
#include "proto/souk/v1/common.pb-c.h"

/* Lives in the call's arena, because it differs from call to call. */
struct json_method {
    struct call_method base;
    unsigned format;
    const struct message_json_rows *rows; /* of call_json_tree */
    const char *omitted;                  /* of call_json_start_without */
};

/* A request that is known to be valid before its call starts. */
struct json_prepared {
    struct arena *arena; /* holds the other members */
    struct json_request request;
    struct json_method *method;
};

/* The soft budget of a request that has one, else 0. */
static int64_t json_budget_ms(const ProtobufCMessage *request)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(request->descriptor, "budget");
    if (field == NULL || field->descriptor != &souk__v1__budget__descriptor) {
        return 0;
    }
    const Souk__V1__Budget *budget =
        *(void *const *)((const char *)request + field->offset);
    return budget != NULL && budget->soft != NULL
               ? budget->soft->seconds * 1000 + budget->soft->nanos / 1000000
               : 0;
}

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
    call_set_budget(call, json_budget_ms(prepared->request.message));
    return prepared->request.message;
}

static void json_decode(struct call *call, const ProtobufCMessage *response,
                        void *out_reply)
{
    const struct json_method *method = (const void *)call_method(call);
    struct souk_json_reply *reply = out_reply;
    struct buffer text = {0};
    if (method->omitted != NULL) {
        const ProtobufCMessageDescriptor *type = response->descriptor;
        void *copy = arena_copy(call_arena(call), response, type->sizeof_message);
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(type, method->omitted);
        memset((char *)copy + field->offset, 0, sizeof(void *));
        response = copy;
    }
    message_json_write(response, method->format, &text);
    buffer_append(&text, "", 1);
    reply->json = arena_copy(call_arena(call), text.data, text.size);
    buffer_close(&text);
}

struct tree_reply {
    struct souk_answer answer;
    struct json_t *response;
};

static void tree_decode(struct call *call, const ProtobufCMessage *response,
                        void *out_reply)
{
    const struct json_method *method = (const void *)call_method(call);
    ((struct tree_reply *)out_reply)->response =
        message_json_tree(response, method->format, method->rows);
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
        code = call_wait(client, &prepared.method->base, &prepared, options, &reply,
                         out_error);
    }
    if (code == SOUK_OK) {
        *out_reply = reply;
    }
    arena_close(&arena);
    return code;
}

enum souk_code call_json_tree(struct souk_client *client,
                              const struct souk_json_request *request,
                              const struct souk_call_options *options,
                              struct call_json_tree *tree, struct souk_error *out_error)
{
    struct arena arena;
    struct json_prepared prepared = {.arena = &arena};
    void *reply = NULL;
    arena_init(&arena, NULL, 0, 0);
    enum souk_code code = json_prepare(client, request, &prepared, out_error);
    if (code == SOUK_OK) {
        prepared.method->rows = tree->rows;
        prepared.method->base.reply_size = sizeof(struct tree_reply);
        prepared.method->base.decode = tree_decode;
        code = call_wait(client, &prepared.method->base, &prepared, options, &reply,
                         out_error);
    }
    if (code == SOUK_OK) {
        const struct tree_reply *whole = reply;
        tree->response = whole->response;
        tree->replayed = whole->answer.replayed;
    }
    souk_reply_free(reply);
    arena_close(&arena);
    return code;
}

void souk_json_call_start(struct souk_client *client,
                          const struct souk_json_request *request,
                          const struct souk_call_options *options,
                          souk_json_call_done *done, void *context)
{
    call_json_start_without(client, request, options, NULL, done, context);
}

void call_json_start_without(struct souk_client *client,
                             const struct souk_json_request *request,
                             const struct souk_call_options *options, const char *omitted,
                             souk_json_call_done *done, void *context)
{
    struct arena arena;
    struct json_prepared prepared = {.arena = &arena};
    struct souk_error error = SOUK_ERROR_INIT;
    arena_init(&arena, NULL, 0, 0);
    if (json_prepare(client, request, &prepared, &error) == SOUK_OK) {
        prepared.method->omitted = omitted;
        call_start(client, &prepared.method->base, &prepared, options,
                   (rpc_function *)done, context);
    } else {
        done(context, NULL, &error);
    }
    souk_error_clear(&error);
    arena_close(&arena);
}
