/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One request, from its headers to its response.
 *
 *     headers -> body -> suspended: a worker owns the request -> resumed -> response sent
 *        |                                                          ^
 *        +-- not a Connect call ------------------------------------+
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "server/http/connect_body.h"
#include "server/http/connect_head.h"
#include "server/http/http_private.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/working_memory.h"

enum {
    HTTP_REQUEST_INLINE_BYTES = 2048,
};

struct http_request {
    struct rpc_exchange exchange;
    struct http_connection *connection;
    struct rpc_metadatum *headers;
    const struct rpc_method *method;
    bool json;
    bool preflight;
    const char *origin; /* that may read the response; NULL: no other one */
    bool trusted;       /* with a large body */
    bool closes;        /* the connection, after the response */
    /* Other than OK: the body is dropped. With a `code`, the request does not become a call.
     * Without, it fails as one, so that a caller who is denied learns only that. */
    struct problem problem;
    unsigned code; /* HTTP status */
    struct MHD_Response *response;
    size_t charged_bytes; /* of working memory: the body, later the response */
    struct arena arena;
    _Alignas(16) uint8_t inline_arena[HTTP_REQUEST_INLINE_BYTES];
};

static void request_charge(struct http_request *request, size_t bytes)
{
    working_memory_remove(request->charged_bytes);
    working_memory_add(bytes);
    request->charged_bytes = bytes;
    if (bytes == 0) {
        working_memory_release(request);
    }
}

static const char *request_header(const struct http_request *request, const char *key)
{
    return MHD_lookup_connection_value(request->connection->handle, MHD_HEADER_KIND, key);
}

/* --- The response: on the thread that owns the request ---------------------------------- */

static void response_add_trailer(struct MHD_Response *response,
                                 struct rpc_metadatum trailer)
{
    struct buffer text;
    buffer_init(&text);
    buffer_append_slice(&text, slice_from_string("Trailer-"));
    buffer_append_slice(&text, trailer.key);
    buffer_append(&text, "", 1);
    size_t value_offset = text.size;
    if (connect_key_is_binary(trailer.key)) {
        connect_append_base64(&text, trailer.value);
    } else {
        buffer_append_slice(&text, trailer.value);
    }
    buffer_append(&text, "", 1);
    MHD_add_response_header(response, (const char *)text.data,
                            (const char *)text.data + value_offset);
    buffer_close(&text);
}

static void response_allow_origin(const struct http_request *request)
{
    struct MHD_Response *response = request->response;
    if (request->origin == NULL) {
        return;
    }
    MHD_add_response_header(response, "Access-Control-Allow-Origin", request->origin);
    MHD_add_response_header(response, "Vary", "Origin");
    if (request->preflight) {
        MHD_add_response_header(response, "Access-Control-Allow-Methods", "POST");
        MHD_add_response_header(
            response, "Access-Control-Allow-Headers",
            "Authorization, Content-Type, Connect-Protocol-Version, "
            "Connect-Timeout-Ms, X-User-Agent, Traceparent, Tracestate, Baggage");
        MHD_add_response_header(response, "Access-Control-Max-Age", "7200");
    } else {
        MHD_add_response_header(response, "Access-Control-Expose-Headers",
                                "Souk-Reason, Retry-After");
    }
}

static void response_add_headers(const struct http_request *request,
                                 const struct rpc_result *result)
{
    struct MHD_Response *response = request->response;
    bool json = request->json || result->status != STATUS_OK;
    MHD_add_response_header(response, "Content-Type",
                            json ? CONNECT_TYPE_JSON : CONNECT_TYPE_PROTO);
    MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    if (result->status != STATUS_OK) {
        MHD_add_response_header(response, "Souk-Reason", status_name(result->status));
        MHD_add_response_header(response, "Accept-Encoding", "identity");
    }
    if (result->retry_after_ms > 0) {
        char seconds[16];
        snprintf(seconds, sizeof seconds, "%u", (result->retry_after_ms + 999) / 1000);
        MHD_add_response_header(response, "Retry-After", seconds);
    }
    if (request->code == MHD_HTTP_UNAUTHORIZED) {
        MHD_add_response_header(response, "WWW-Authenticate", "Bearer");
    }
    if (request->code == MHD_HTTP_METHOD_NOT_ALLOWED) {
        MHD_add_response_header(response, "Allow", "POST");
    }
    if (request->code == MHD_HTTP_UNSUPPORTED_MEDIA_TYPE) {
        MHD_add_response_header(response, "Accept-Post",
                                CONNECT_TYPE_JSON ", " CONNECT_TYPE_PROTO);
    }
    for (size_t i = 0; i < result->trailer_count; i++) {
        response_add_trailer(response, result->trailers[i]);
    }
}

static void request_make_response(struct http_request *request, struct rpc_result result)
{
    struct problem problem;
    struct buffer body;
    size_t size = 0;
    buffer_init(&body);
    if (result.status == STATUS_OK && !request->json) {
        buffer_append_slice(&body, result.response);
    } else if (result.status == STATUS_OK &&
               connect_body_to_json(request->method->response, result.response, &body,
                                    &problem) != STATUS_OK) {
        result.status = problem.status;
        result.message = problem.message;
    }
    if (result.status != STATUS_OK) {
        connect_body_error(&result, &body);
    }
    if (request->code == 0) {
        request->code = connect_http_status(result.status);
    }
    request->closes = request->closes || result.status == STATUS_DRAINING;
    request_charge(request, body.capacity);
    void *bytes = buffer_release(&body, &size);
    request->response =
        MHD_create_response_from_buffer(size, bytes, MHD_RESPMEM_MUST_FREE);
    ASSERT(request->response != NULL);
    response_add_headers(request, &result);
    response_allow_origin(request);
}

/* --- The call: on a worker --------------------------------------------------------------- */

static enum status request_prepare(struct rpc_exchange *exchange, struct problem *problem)
{
    const struct http_request *request =
        CONTAINER_OF(exchange, struct http_request, exchange);
    if (request->problem.status != STATUS_OK) {
        *problem = request->problem;
        return problem->status;
    }
    return request->json ? connect_body_from_json(request->method->request,
                                                  &exchange->body, problem)
                         : STATUS_OK;
}

static void request_done(struct rpc_exchange *exchange, const struct rpc_result *result)
{
    struct http_request *request = CONTAINER_OF(exchange, struct http_request, exchange);
    buffer_close(&exchange->body);
    buffer_init(&exchange->body);
    request_make_response(request, *result);
    http_connection_resume(request->connection);
}

/* --- The request: on the I/O thread ------------------------------------------------------ */

static enum MHD_Result request_take_header(void *user, enum MHD_ValueKind kind,
                                           const char *key, const char *value)
{
    struct http_request *request = user;
    const struct rpc_metadatum raw = {slice_from_string(key),
                                      slice_from_string(value != NULL ? value : "")};
    (void)kind;
    if (connect_header_copy(raw, &request->arena,
                            &request->headers[request->exchange.header_count],
                            &request->problem) == STATUS_OK) {
        request->exchange.header_count++;
    }
    return MHD_YES;
}

static void request_find_client(struct http_request *request)
{
    const struct http_connection *connection = request->connection;
    struct in6_addr client =
        http_proxies_client(&connection->server->proxies, connection->address,
                            request->headers, request->exchange.header_count);
    if (!IN6_ARE_ADDR_EQUAL(&client, &connection->address)) {
        char *peer = arena_alloc(&request->arena, HTTP_PEER_BYTES);
        http_peer_format(&client, 0, peer);
        request->exchange.peer = peer;
        request->exchange.proxy = connection->peer;
    }
}

/* Returns 0, or the HTTP status of the refusal in request->problem. */
static unsigned request_read_head(struct http_request *request, const char *verb,
                                  const char *path)
{
    const struct http_server *server = request->connection->server;
    struct MHD_Connection *handle = request->connection->handle;
    uint32_t most = rpc_server_options(server->rpc)->metadata_max_bytes;
    struct connect_call call = {0};
    if (server->inlet == NULL) {
        return connect_http_status(problem_set(&request->problem, STATUS_DRAINING, "",
                                               "%s", status_text(STATUS_DRAINING)));
    }
    if (MHD_get_connection_info(handle, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)
            ->header_size > most) {
        problem_set(&request->problem, STATUS_TOO_LARGE, "",
                    "the headers exceed %u bytes (metadata_max_bytes)", most);
        return MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE;
    }
    size_t count = (size_t)MHD_get_connection_values(handle, MHD_HEADER_KIND, NULL, NULL);
    request->headers =
        arena_alloc(&request->arena, (count + 1) * sizeof(struct rpc_metadatum));
    MHD_get_connection_values(handle, MHD_HEADER_KIND, request_take_header, request);
    request_find_client(request);
    request->method = rpc_inlet_find(server->inlet, path, &request->exchange.method);
    const struct http_policy *policy = &server->options.policy;
    const char *origin = request_header(request, "Origin");
    if (origin != NULL &&
        policy->allows_origin(policy->user, slice_from_string(origin))) {
        request->origin = arena_string(&request->arena, origin);
    }
    /* With TLS, a browser has checked the name against the certificate. */
    const struct connect_head head = {
        .verb = verb,
        .origin_listed = request->origin != NULL,
        .method = request->method,
        .headers = request->headers,
        .header_count = request->exchange.header_count,
        .hosts = server->tls != NULL ? NULL : server->options.hosts};
    unsigned code = connect_head_check(&head, &call, &request->problem);
    request->json = call.json;
    request->preflight = call.preflight;
    request->exchange.headers = request->headers;
    request->exchange.timeout_ms = call.timeout_ms;
    return code;
}

static void request_check_size(struct http_request *request, uint64_t bytes)
{
    const struct http_server *server = request->connection->server;
    const struct http_policy *policy = &server->options.policy;
    if (bytes > WORKING_MEMORY_SMALL_BYTES && !request->trusted &&
        request->problem.status == STATUS_OK) {
        request->trusted = policy->trusts(
            policy->user, slice_from_string(request_header(request, "Authorization")),
            request->exchange.certificate.size > 0);
    }
    uint32_t most = request->trusted ? rpc_server_options(server->rpc)->message_max_bytes
                                     : WORKING_MEMORY_SMALL_BYTES;
    if (request->problem.status == STATUS_OK && bytes > most) {
        problem_set(&request->problem, STATUS_TOO_LARGE, "",
                    "the body exceeds %u bytes; send less at once", most);
    }
}

/* Load balancers send neither a credential nor a known Host, so this reveals only the state. */
static void request_report_health(struct http_request *request)
{
    const struct http_policy *policy = &request->connection->server->options.policy;
    request->code = policy->why_unready(policy->user) == NULL
                        ? MHD_HTTP_OK
                        : MHD_HTTP_SERVICE_UNAVAILABLE;
    request->response = MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    ASSERT(request->response != NULL);
    MHD_add_response_header(request->response, "Cache-Control", "no-store");
}

struct http_request *http_request_new(struct http_connection *connection,
                                      const char *verb, const char *path)
{
    struct http_request *request = memory_zalloc(sizeof *request);
    request->connection = connection;
    request->exchange =
        (struct rpc_exchange){.peer = connection->peer,
                              .certificate = buffer_slice(&connection->certificate),
                              .prepare = request_prepare,
                              .done = request_done};
    arena_init(&request->arena, request->inline_arena, sizeof request->inline_arena, 0);
    if (strcmp(path, "/health/ready") == 0 &&
        (strcmp(verb, "GET") == 0 || strcmp(verb, "HEAD") == 0)) {
        request_report_health(request);
    } else {
        request->code = request_read_head(request, verb, path);
    }
    request->closes = request->code != 0; /* its framing may be ambiguous */
    const char *length = request_header(request, "Content-Length");
    request_check_size(request, length != NULL ? strtoull(length, NULL, 10) : 0);
    return request;
}

/* Other clients are sending: closing on them would lose the response to a TCP reset. */
bool http_request_skips_body(const struct http_request *request)
{
    return request->problem.status != STATUS_OK &&
           request_header(request, "Expect") != NULL;
}

void http_request_append(struct http_request *request, struct slice bytes)
{
    struct buffer *body = &request->exchange.body;
    request_check_size(request, body->size + bytes.size);
    if (request->problem.status == STATUS_OK &&
        body->size + bytes.size > WORKING_MEMORY_SMALL_BYTES &&
        !working_memory_claim(request)) {
        problem_set(&request->problem, STATUS_OVERLOADED, "",
                    "requests in flight use all of this node's working memory; retry "
                    "after a pause");
    }
    if (request->problem.status == STATUS_OK) {
        buffer_append_slice(body, bytes);
    } else {
        buffer_close(body);
        buffer_init(body);
    }
    request_charge(request, body->capacity);
    request->connection->buffered_bytes = body->size;
}

static enum MHD_Result request_respond(struct http_request *request)
{
    struct http_connection *connection = request->connection;
    const struct http_server *server = connection->server;
    uint32_t age_max_ms = rpc_server_options(server->rpc)->connection_age_max_ms;
    uint64_t now_ms = http_now_ms();
    if (request->closes || atomic_load(&server->stopping) ||
        (age_max_ms != 0 && now_ms - connection->opened_ms > age_max_ms)) {
        MHD_add_response_header(request->response, "Connection", "close");
    }
    http_connection_await_client(connection, server->transfer_ms);
    connection->buffered_bytes = request->charged_bytes;
    return MHD_queue_response(connection->handle, request->code, request->response);
}

enum MHD_Result http_request_advance(struct http_request *request)
{
    struct http_connection *connection = request->connection;
    struct rpc_inlet *inlet = connection->server->inlet;
    if (request->response != NULL) {
        return request_respond(request);
    }
    if (request->preflight) {
        request->code = MHD_HTTP_NO_CONTENT;
        request->response =
            MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
        ASSERT(request->response != NULL);
        response_allow_origin(request);
        return request_respond(request);
    }
    if (request->code == 0 && inlet != NULL) {
        request_charge(request, 0); /* the call is charged from here on */
        connection->due_ms = UINT64_MAX;
        MHD_suspend_connection(connection->handle);
        rpc_inlet_submit(inlet, &request->exchange);
        return MHD_YES;
    }
    request_make_response(request,
                          request->code != 0
                              ? (struct rpc_result){.status = request->problem.status,
                                                    .message = request->problem.message}
                              : (struct rpc_result){.status = STATUS_DRAINING});
    return request_respond(request);
}

void http_request_free(struct http_request *request)
{
    if (request->response != NULL) {
        MHD_destroy_response(request->response);
    }
    request_charge(request, 0);
    request->connection->buffered_bytes = 0;
    buffer_close(&request->exchange.body);
    arena_close(&request->arena);
    free(request);
}
