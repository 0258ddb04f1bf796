/* SPDX-License-Identifier: Apache-2.0 */
#include "server/admin/console.h"

#include <microhttpd.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/include/souk/souk.h"
#include "server/admin/console_files.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

#define CONSOLE_API "/api/"

enum {
    CONSOLE_DEADLINE_MS = 4000,
};

/* All that the console can call. None of them changes stored data. */
static const char *const console_methods[] = {
    "GetCaller",         "GetCluster",        "GetClusterHistory",
    "GetEvidenceStatus", "GetPlacement",      "GetNodeActivity",
    "ListLocations",     "ListSkus",          "GetSku",
    "BatchGetSkus",      "ResolveIdentifier", "ListStockLevels",
    "ListMovements",     "SearchOrders",      "ForecastStock",
    "ReviewStock",       "Recommend",         "GetMerchandising",
    "GetReport",         "ListRedemptions",   "ListSegmentMembers",
    "GetCustomer",       "GetInsights",       "GetSegments",
    "ListOrders",        "ListTimeline",
};

struct console {
    const char *token;
    pthread_mutex_t lock;     /* of the members below */
    const char *disconnected; /* the reason; NULL while requests may be sent */
    char *addresses;
    const struct souk_tls *tls;
    const char *api_key;
    struct souk_client *client;
};

struct console *console_new(const char *token)
{
    struct console *console = memory_zalloc(sizeof *console);
    console->token = token;
    console->disconnected = "This node is starting.";
    ASSERT(pthread_mutex_init(&console->lock, NULL) == 0);
    return console;
}

void console_free(struct console *console)
{
    if (console != NULL) {
        souk_client_close(console->client);
        pthread_mutex_destroy(&console->lock);
        free(console->addresses);
        free(console);
    }
}

void console_connect(struct console *console, const char *addresses,
                     const struct souk_tls *tls, const char *api_key)
{
    ASSERT(pthread_mutex_lock(&console->lock) == 0);
    ASSERT(console->addresses == NULL);
    console->addresses = memory_string(addresses);
    console->tls = tls;
    console->api_key = api_key;
    console->disconnected = NULL;
    pthread_mutex_unlock(&console->lock);
}

void console_disconnect(struct console *console, const char *reason)
{
    ASSERT(pthread_mutex_lock(&console->lock) == 0);
    console->disconnected = reason;
    pthread_mutex_unlock(&console->lock);
}

static void console_fail(struct console_response *response, unsigned code,
                         const char *text)
{
    response->code = code;
    response->type = "text/plain; charset=utf-8";
    buffer_append_slice(&response->body, slice_from_string(text));
}

static unsigned console_http_status(enum souk_code code)
{
    static const unsigned statuses[] = {
        [SOUK_INVALID_ARGUMENT] = MHD_HTTP_BAD_REQUEST,
        [SOUK_FAILED_PRECONDITION] = MHD_HTTP_BAD_REQUEST,
        [SOUK_NOT_FOUND] = MHD_HTTP_NOT_FOUND,
        [SOUK_PERMISSION_DENIED] = MHD_HTTP_FORBIDDEN,
        [SOUK_UNAUTHENTICATED] = MHD_HTTP_FORBIDDEN,
        [SOUK_UNIMPLEMENTED] = MHD_HTTP_NOT_IMPLEMENTED,
    };
    bool listed =
        (size_t)code < sizeof statuses / sizeof statuses[0] && statuses[code] != 0;
    return listed ? statuses[code] : MHD_HTTP_SERVICE_UNAVAILABLE;
}

/* NULL if there is no client; `response` then says why. */
static struct souk_client *console_client(struct console *console,
                                          struct console_response *response)
{
    struct souk_error error = SOUK_ERROR_INIT;
    ASSERT(pthread_mutex_lock(&console->lock) == 0);
    const struct souk_client_options options = {.addresses = console->addresses,
                                                .deadline_ms = CONSOLE_DEADLINE_MS,
                                                .tls = console->tls};
    const char *reason = console->disconnected;
    if (reason == NULL && console->client == NULL &&
        souk_client_open_with_key(&options, console->api_key, &console->client, &error) !=
            SOUK_OK) {
        reason = error.message;
    }
    struct souk_client *client = reason == NULL ? console->client : NULL;
    pthread_mutex_unlock(&console->lock);
    if (reason != NULL) {
        console_fail(response, MHD_HTTP_SERVICE_UNAVAILABLE, reason);
    }
    souk_error_clear(&error);
    return client;
}

static void console_call(struct console *console, const char *method, struct slice json,
                         struct console_response *response)
{
    struct souk_error error = SOUK_ERROR_INIT;
    struct souk_json_reply *reply = NULL;
    struct souk_client *client = console_client(console, response);
    if (client == NULL) {
        return;
    }
    const struct souk_json_request request = {
        .method = method,
        .json = json.size > 0 ? (const char *)json.data : NULL,
        .format = SOUK_JSON_PROTO_NAMES | SOUK_JSON_DEFAULTS | SOUK_JSON_NUMBERS};
    if (souk_json_call(client, &request, NULL, &reply, &error) == SOUK_OK) {
        response->code = MHD_HTTP_OK;
        response->type = "application/json";
        buffer_append_slice(&response->body, slice_from_string(reply->json));
        souk_reply_free(reply);
    } else {
        console_fail(response, console_http_status(error.code), error.message);
    }
    souk_error_clear(&error);
}

/* Takes the same time wherever the token differs. */
static bool console_token_matches(const char *wanted, struct slice given)
{
    unsigned difference = 0;
    if (strlen(wanted) != given.size) {
        return false;
    }
    for (size_t i = 0; i < given.size; i++) {
        difference |= (uint8_t)wanted[i] ^ given.data[i];
    }
    return difference == 0;
}

static bool console_allows(const char *method)
{
    for (size_t i = 0; i < sizeof console_methods / sizeof console_methods[0]; i++) {
        if (strcmp(method, console_methods[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void console_serve_api(struct console *console,
                              const struct console_request *request,
                              struct console_response *response)
{
    const char *method = request->path + strlen(CONSOLE_API);
    struct slice json = request->json;
    if (!request->local) {
        console_fail(
            response, MHD_HTTP_FORBIDDEN,
            "The console serves data only to a browser on the node's own machine. "
            "From elsewhere, run `souk console` with your certificate or API key.");
    } else if (console->token != NULL &&
               !console_token_matches(console->token, request->token)) {
        console_fail(
            response, MHD_HTTP_FORBIDDEN,
            "The token is missing or wrong. Open the address that `souk console` "
            "printed.");
    } else if (!console_allows(method)) {
        console_fail(response, MHD_HTTP_NOT_FOUND,
                     "The console does not call this method; use `souk call`.");
    } else if (json.size > 0 && memchr(json.data, 0, json.size) != NULL) {
        console_fail(response, MHD_HTTP_BAD_REQUEST, "The request contains a NUL byte.");
    } else {
        console_call(console, method, json, response);
    }
}

bool console_serve(struct console *console, const struct console_request *request,
                   struct console_response *response)
{
    const char *path = strcmp(request->path, "/") == 0 ? "/index.html" : request->path;
    if (strncmp(path, CONSOLE_API, strlen(CONSOLE_API)) == 0) {
        console_serve_api(console, request, response);
        return true;
    }
    for (const struct console_file *file = console_files; file->path != NULL; file++) {
        if (strcmp(path, file->path) == 0) {
            response->code = MHD_HTTP_OK;
            response->type = file->type;
            buffer_append(&response->body, file->bytes, file->size);
            return true;
        }
    }
    return false;
}
