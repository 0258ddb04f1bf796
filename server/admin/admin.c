/* SPDX-License-Identifier: Apache-2.0 */
#include "server/admin/admin.h"

#include <arpa/inet.h>
#include <errno.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/admin/console.h"
#include "server/http/http_host.h"
#include "shard/base/buffer.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

/* No inline code, no other origin, and no way for a script to turn text into markup. */
#define ADMIN_CONTENT_POLICY                                                             \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "          \
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "  \
    "require-trusted-types-for 'script'; trusted-types 'none'"

enum {
    ADMIN_REASON_BYTES = 256,
};

struct admin {
    struct MHD_Daemon *daemon;
    struct admin_options options;
    char *hosts;
    bool exposed; /* on another address than 127.0.0.1 */
    uint16_t port;
};

static enum MHD_Result admin_answer(struct MHD_Connection *connection, unsigned code,
                                    const char *type, struct buffer *body)
{
    size_t size = 0;
    void *bytes = buffer_release(body, &size);
    struct MHD_Response *response =
        MHD_create_response_from_buffer(size, bytes, MHD_RESPMEM_MUST_FREE);
    enum MHD_Result result;
    if (response == NULL) {
        free(bytes);
        return MHD_NO;
    }
    MHD_add_response_header(response, "Content-Type", type);
    MHD_add_response_header(response, "Cache-Control", "no-store");
    MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    MHD_add_response_header(response, "Content-Security-Policy", ADMIN_CONTENT_POLICY);
    MHD_add_response_header(response, "Cross-Origin-Resource-Policy", "same-origin");
    MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
    if (code == MHD_HTTP_METHOD_NOT_ALLOWED) {
        MHD_add_response_header(response, "Allow", "GET, HEAD");
    }
    result = MHD_queue_response(connection, code, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result admin_answer_text(struct MHD_Connection *connection, unsigned code,
                                         const char *text)
{
    struct buffer body;
    buffer_init(&body);
    buffer_append_slice(&body, slice_from_string(text));
    return admin_answer(connection, code, "text/plain; charset=utf-8", &body);
}

/* Not all of 127.0.0.0/8: a service mesh delivers remote traffic from addresses in there. */
static bool admin_peer_is_loopback(struct MHD_Connection *connection)
{
    static const uint8_t mapped[16] = {[10] = 0xff, 0xff, 127, 0, 0, 1};
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    union http_address peer;
    if (info == NULL || info->client_addr == NULL) {
        return false;
    }
    if (info->client_addr->sa_family == AF_INET) {
        memcpy(&peer.v4, info->client_addr, sizeof peer.v4);
        return peer.v4.sin_addr.s_addr == htonl(INADDR_LOOPBACK);
    }
    memcpy(&peer.v6, info->client_addr, sizeof peer.v6);
    return IN6_IS_ADDR_LOOPBACK(&peer.v6.sin6_addr) ||
           memcmp(&peer.v6.sin6_addr, mapped, sizeof mapped) == 0;
}

static bool admin_is_local(struct MHD_Connection *connection)
{
    static const char *const proxied[] = {"Forwarded", "X-Forwarded-For", "X-Real-IP",
                                          "Via"};
    const char *site =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Sec-Fetch-Site");
    for (size_t i = 0; i < sizeof proxied / sizeof proxied[0]; i++) {
        if (MHD_lookup_connection_value(connection, MHD_HEADER_KIND, proxied[i]) !=
            NULL) {
            return false;
        }
    }
    return (site == NULL || strcmp(site, "same-origin") == 0 ||
            strcmp(site, "none") == 0) &&
           admin_peer_is_loopback(connection);
}

static struct slice admin_argument(struct MHD_Connection *connection, const char *name)
{
    const char *value = NULL;
    size_t size = 0;
    MHD_lookup_connection_value_n(connection, MHD_GET_ARGUMENT_KIND, name, strlen(name),
                                  &value, &size);
    return slice_of(value, size);
}

static enum MHD_Result admin_answer_console(struct console *console,
                                            struct MHD_Connection *connection,
                                            const char *path)
{
    const struct console_request request = {.path = path,
                                            .json = admin_argument(connection, "request"),
                                            .token = admin_argument(connection, "token"),
                                            .local = admin_is_local(connection)};
    struct console_response response;
    buffer_init(&response.body);
    if (console != NULL && console_serve(console, &request, &response)) {
        return admin_answer(connection, response.code, response.type, &response.body);
    }
    return admin_answer_text(connection, MHD_HTTP_NOT_FOUND,
                             "try /metrics, /health/live or /health/ready\n");
}

static enum MHD_Result admin_answer_path(const struct admin *admin,
                                         struct MHD_Connection *connection,
                                         const char *path)
{
    const struct admin_options *options = &admin->options;
    if (options->console_only) {
        return admin_answer_console(options->console, connection, path);
    }
    if (strcmp(path, "/metrics") == 0) {
        struct buffer body;
        buffer_init(&body);
        metric_render(&body, options->legacy_names);
        if (options->add_metrics != NULL) {
            options->add_metrics(options->user, &body);
        }
        return admin_answer(connection, MHD_HTTP_OK,
                            "text/plain; version=0.0.4; charset=utf-8", &body);
    }
    if (strcmp(path, "/health/live") == 0) {
        return options->live(options->user)
                   ? admin_answer_text(connection, MHD_HTTP_OK, "live\n")
                   : admin_answer_text(connection, MHD_HTTP_SERVICE_UNAVAILABLE,
                                       "a loop of this node stands still\n");
    }
    if (strcmp(path, "/health/ready") == 0 || strcmp(path, "/health") == 0) {
        const char *reason = options->unready(options->user);
        char line[ADMIN_REASON_BYTES];
        snprintf(line, sizeof line, "%s\n", reason != NULL ? reason : "ready");
        return admin_answer_text(
            connection, reason != NULL ? MHD_HTTP_SERVICE_UNAVAILABLE : MHD_HTTP_OK,
            line);
    }
    return admin_answer_console(options->console, connection, path);
}

static enum MHD_Result admin_handle(void *user, struct MHD_Connection *connection,
                                    const char *path, const char *method,
                                    const char *version, const char *upload,
                                    size_t *upload_size, void **state)
{
    static char seen;
    const struct admin *admin = user;
    const char *host;
    (void)version;
    (void)upload;
    /* The first call brings the headers; a body is read and dropped before the answer. */
    if (*state == NULL) {
        *state = &seen;
        return MHD_YES;
    }
    if (*upload_size > 0) {
        *upload_size = 0;
        return MHD_YES;
    }
    host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
    if (!http_host_allowed(host, admin->hosts, admin->exposed)) {
        return admin_answer_text(
            connection, MHD_HTTP_FORBIDDEN,
            "unknown host name; use an IP address, or add the name to admin_hosts\n");
    }
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        return admin_answer_text(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
                                 "this door only reads: GET\n");
    }
    return admin_answer_path(admin, connection, path);
}

enum status admin_start(const struct admin_options *options, struct problem *problem,
                        struct admin **out_admin)
{
    const char *host = options->address != NULL ? options->address : "127.0.0.1";
    union http_address address;
    const union MHD_DaemonInfo *info;
    if (!http_address_parse(host, options->port, &address)) {
        return problem_set(problem, STATUS_INVALID, "admin_listen",
                           "admin_listen is '%.100s'; it must be an IP address, such as "
                           "127.0.0.1, 0.0.0.0 or ::",
                           host);
    }
    unsigned family = address.any.sa_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0;
    struct admin *admin = memory_zalloc(sizeof *admin);
    admin->hosts = memory_string(options->hosts != NULL ? options->hosts : "");
    admin->exposed = http_address_exposed(&address);
    admin->options = *options;
    errno = 0;
    admin->daemon = MHD_start_daemon(
        MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL |
            MHD_USE_ITC | family,
        options->port, NULL, NULL, admin_handle, admin, MHD_OPTION_SOCK_ADDR, &address,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)ADMIN_CONNECTIONS_MAX,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)ADMIN_CONNECTION_BYTES_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)ADMIN_IDLE_S, MHD_OPTION_END);
    if (admin->daemon == NULL) {
        int error = errno;
        free(admin->hosts);
        free(admin);
        return problem_set(
            problem, STATUS_UNREACHABLE, "admin_port",
            "cannot listen on %.100s:%u (%s); choose with --admin-listen and "
            "--admin-port (0: any)",
            host, options->port, error ? strerror(error) : "unknown");
    }
    info = MHD_get_daemon_info(admin->daemon, MHD_DAEMON_INFO_BIND_PORT);
    admin->port = info ? info->port : options->port;
    *out_admin = admin;
    return STATUS_OK;
}

uint16_t admin_port(const struct admin *admin)
{
    return admin->port;
}

void admin_stop(struct admin *admin)
{
    if (admin != NULL) {
        MHD_stop_daemon(admin->daemon);
        free(admin->hosts);
        free(admin);
    }
}
