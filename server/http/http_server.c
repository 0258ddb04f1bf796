/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/http_server.h"

#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "server/http/http_host.h"
#include "server/http/http_private.h"
#include "server/http/http_tls.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

#define HTTP_TLS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

enum {
    HTTP_TRANSFER_MS_MAX = 30000,
    /* At the limit of connections, a client has so long, plus the time of its bytes. */
    HTTP_CROWDED_WAIT_MS = 1000,
    HTTP_CROWDED_BYTES_PER_MS = 64,
    HTTP_TICK_MS = 100,
    HTTP_LINGER_MS = 200,         /* for the responses of calls that a stop has ended */
    HTTP_BUFFER_BYTES = 24 << 10, /* of a connection, besides its request's headers */
};

uint64_t http_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* --- Connections ------------------------------------------------------------------------ */

static void connection_name_peer(struct http_connection *connection)
{
    const struct sockaddr *client =
        MHD_get_connection_info(connection->handle, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
            ->client_addr;
    union http_address address = {0};
    bool v4 = client->sa_family == AF_INET;
    memcpy(&address, client, v4 ? sizeof address.v4 : sizeof address.v6);
    unsigned port = ntohs(v4 ? address.v4.sin_port : address.v6.sin6_port);
    connection->address =
        v4 ? http_address_map(address.v4.sin_addr) : address.v6.sin6_addr;
    http_peer_format(&connection->address, port, connection->peer);
}

void http_connection_await_client(struct http_connection *connection, uint32_t limit_ms)
{
    connection->waiting_since_ms = http_now_ms();
    connection->due_ms = connection->waiting_since_ms + limit_ms;
}

gnutls_session_t http_connection_session(const struct http_connection *connection)
{
    return MHD_get_connection_info(connection->handle, MHD_CONNECTION_INFO_GNUTLS_SESSION)
        ->tls_session;
}

static void server_on_connection(void *user, struct MHD_Connection *handle, void **state,
                                 enum MHD_ConnectionNotificationCode event)
{
    struct http_server *server = user;
    struct http_connection *connection = *state;
    if (event == MHD_CONNECTION_NOTIFY_CLOSED) {
        list_remove(&connection->node);
        list_remove(&connection->handshake);
        server->connection_count--;
        http_tls_unref(connection->tls);
        buffer_close(&connection->certificate);
        free(connection);
        return;
    }
    connection = *state = memory_zalloc(sizeof *connection);
    connection->server = server;
    connection->handle = handle;
    connection->fd =
        MHD_get_connection_info(handle, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    connection->opened_ms = http_now_ms();
    http_connection_await_client(connection, server->transfer_ms);
    list_init(&connection->handshake);
    connection_name_peer(connection);
    if (server->tls != NULL) {
        list_append(&server->handshakes, &connection->handshake);
        connection->tls =
            http_tls_attach(server->tls, http_connection_session(connection));
    }
    list_append(&server->connections, &connection->node);
    server->connection_count++;
}

static struct http_connection *connection_of(struct MHD_Connection *handle)
{
    return MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
        ->socket_context;
}

/* Called with the headers, with each part of the body, and then without any. */
static enum MHD_Result http_server_handle(void *user, struct MHD_Connection *handle,
                                          const char *path, const char *verb,
                                          const char *version, const char *upload,
                                          size_t *upload_size, void **state)
{
    struct http_server *server = user;
    (void)version;
    if (*state == NULL) {
        struct http_connection *connection = connection_of(handle);
        if (connection->tls != NULL && !connection->verified) {
            http_tls_client_certificate(connection->tls,
                                        http_connection_session(connection),
                                        &connection->certificate);
            connection->verified = true;
        }
        http_connection_await_client(connection, server->transfer_ms);
        server->open_requests++;
        *state = http_request_new(connection, verb, path);
        return http_request_skips_body(*state) ? http_request_advance(*state) : MHD_YES;
    }
    if (*upload_size > 0) {
        http_request_append(*state, slice_of(upload, *upload_size));
        *upload_size = 0;
        return MHD_YES;
    }
    return http_request_advance(*state);
}

static void server_on_completed(void *user, struct MHD_Connection *handle, void **state,
                                enum MHD_RequestTerminationCode how)
{
    struct http_server *server = user;
    (void)how;
    if (*state != NULL) {
        http_request_free(*state);
        *state = NULL;
        server->open_requests--;
        http_connection_await_client(connection_of(handle), server->options.idle_ms);
    }
}

/* --- The loop --------------------------------------------------------------------------- */

/* libmicrohttpd's own timeout starts again with every byte, so it never ends a slow client. */
static void server_close_overdue(struct http_server *server, uint64_t now_ms)
{
    bool crowded = server->connection_count >= server->options.connections_max;
    for (struct list *node = server->connections.next; node != &server->connections;
         node = node->next) {
        const struct http_connection *connection =
            LIST_ENTRY(node, struct http_connection, node);
        bool stalled = connection->due_ms != UINT64_MAX &&
                       connection->waiting_since_ms + HTTP_CROWDED_WAIT_MS +
                               connection->buffered_bytes / HTTP_CROWDED_BYTES_PER_MS <=
                           now_ms;
        if (connection->due_ms <= now_ms || (crowded && stalled)) {
            shutdown(connection->fd, SHUT_RDWR);
        }
    }
}

static void server_reload_tls(struct http_server *server, uint64_t now_ms)
{
    const struct rpc_tls_options *files = &server->options.tls;
    uint64_t reload_s = files->reload_s != 0 ? files->reload_s : RPC_TLS_RELOAD_S;
    struct http_tls *fresh = NULL;
    struct problem problem;
    if (server->tls == NULL || now_ms < server->tls_loaded_ms + reload_s * 1000) {
        return;
    }
    server->tls_loaded_ms = now_ms;
    if (http_tls_load(files, &fresh, &problem) != STATUS_OK) {
        log_event(LOG_WARN, "the HTTP port keeps its previous TLS files",
                  LOG_STRING("why", problem.message));
        return;
    }
    http_tls_unref(server->tls);
    server->tls = fresh;
}

/* libmicrohttpd does not wake a loop that is not its own when a connection is resumed. */
static void server_turn(struct http_server *server)
{
    struct pollfd watched[] = {
        {.fd = server->wake_fd, .events = POLLIN},
        {.fd = server->handshake_fd, .events = POLLIN},
        {.fd = MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
         .events = POLLIN}};
    MHD_UNSIGNED_LONG_LONG wait_ms;
    eventfd_t wakes;
    if (MHD_get_timeout(server->daemon, &wait_ms) != MHD_YES || wait_ms > HTTP_TICK_MS) {
        wait_ms = HTTP_TICK_MS;
    }
    if (wait_ms > 0 && poll(watched, 3, (int)wait_ms) > 0 && watched[0].revents != 0) {
        (void)eventfd_read(server->wake_fd, &wakes);
    }
    http_handshakes_resume_ready(server);
    MHD_run(server->daemon);
    http_handshakes_suspend(server);
}

void http_connection_resume(struct http_connection *connection)
{
    int wake_fd = connection->server->wake_fd;
    MHD_resume_connection(connection->handle); /* which may now be freed */
    (void)eventfd_write(wake_fd, 1);
}

static void *server_run(void *argument)
{
    struct http_server *server = argument;
    uint64_t tick_ms = 0;
    while (!atomic_load(&server->stopping)) {
        server_turn(server);
        uint64_t now_ms = http_now_ms();
        if (now_ms >= tick_ms) {
            tick_ms = now_ms + HTTP_TICK_MS;
            server_close_overdue(server, now_ms);
            server_reload_tls(server, now_ms);
        }
    }
    return NULL;
}

/* --- Starting and stopping -------------------------------------------------------------- */

/* libmicrohttpd needs a source of certificates, but every session gets its own from http_tls. */
static int server_no_certificate(void)
{
    return -1;
}

static struct MHD_Daemon *server_listen(struct http_server *server,
                                        union http_address *address)
{
    size_t memory_bytes =
        (size_t)rpc_server_options(server->rpc)->metadata_max_bytes + HTTP_BUFFER_BYTES;
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME;
    flags |= address->any.sa_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0;
    flags |= server->tls != NULL ? MHD_USE_TLS : 0;
    return MHD_start_daemon(
        flags, server->options.port, NULL, NULL, http_server_handle, server,
        MHD_OPTION_SOCK_ADDR, address, MHD_OPTION_CONNECTION_LIMIT,
        server->options.connections_max, MHD_OPTION_CONNECTION_MEMORY_LIMIT, memory_bytes,
        MHD_OPTION_NOTIFY_CONNECTION, server_on_connection, server,
        MHD_OPTION_NOTIFY_COMPLETED, server_on_completed, server,
        server->tls != NULL ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END,
        HTTP_TLS_PRIORITIES, MHD_OPTION_HTTPS_CERT_CALLBACK, server_no_certificate,
        MHD_OPTION_END);
}

enum status http_server_start(const struct http_server_options *options,
                              struct rpc_server *rpc, struct problem *problem,
                              struct http_server **out_server)
{
    union http_address address;
    struct http_tls *tls = NULL;
    struct http_proxies proxies;
    TRY(http_proxies_parse(options->trusted_proxies, &proxies, problem));
    if (!http_address_parse(options->address, options->port, &address)) {
        return problem_set(problem, STATUS_INVALID, "listen",
                           "listen is '%.100s'; with http_port it must be an IP address, "
                           "such as 127.0.0.1, 0.0.0.0 or ::",
                           options->address);
    }
    if (options->tls.certificate != NULL && options->tls.certificate[0] != '\0') {
        TRY(http_tls_load(&options->tls, &tls, problem));
    }
    struct http_server *server = memory_zalloc(sizeof *server);
    server->options = *options;
    server->transfer_ms =
        options->idle_ms < HTTP_TRANSFER_MS_MAX ? options->idle_ms : HTTP_TRANSFER_MS_MAX;
    server->proxies = proxies;
    server->rpc = rpc;
    server->tls = tls;
    server->tls_loaded_ms = http_now_ms();
    list_init(&server->connections);
    list_init(&server->handshakes);
    list_init(&server->suspended_handshakes);
    errno = 0;
    server->daemon = server_listen(server, &address);
    if (server->daemon == NULL) {
        int error = errno;
        http_tls_unref(tls);
        free(server);
        return problem_set(
            problem, STATUS_UNREACHABLE, "http_port",
            "cannot listen on %.100s:%u (%s); choose with --http-port (0: any)",
            options->address, options->port, error != 0 ? strerror(error) : "unknown");
    }
    server->port = MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
    server->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(server->wake_fd >= 0);
    server->handshake_fd = epoll_create1(EPOLL_CLOEXEC);
    ASSERT(server->handshake_fd >= 0);
    server->inlet = rpc_inlet_open(rpc);
    ASSERT(pthread_create(&server->thread, NULL, server_run, server) == 0);
    pthread_setname_np(server->thread, "souk-http");
    *out_server = server;
    return STATUS_OK;
}

uint16_t http_server_port(const struct http_server *server)
{
    return server->port;
}

static void server_finish_requests(struct http_server *server, uint32_t wait_ms)
{
    uint64_t end_ms = http_now_ms() + wait_ms;
    MHD_run(server->daemon);
    while (server->open_requests > 0 && http_now_ms() < end_ms) {
        server_turn(server);
    }
}

void http_server_stop(struct http_server *server, uint32_t grace_ms)
{
    if (server == NULL) {
        return;
    }
    atomic_store(&server->stopping, true);
    ASSERT(pthread_join(server->thread, NULL) == 0);
    int listener = MHD_quiesce_daemon(server->daemon);
    if (listener >= 0) {
        close(listener);
    }
    server_finish_requests(server, grace_ms);
    rpc_inlet_close(server->inlet); /* no call is suspended after this */
    server->inlet = NULL;
    server_finish_requests(server, HTTP_LINGER_MS);
    http_handshakes_resume_all(server);
    MHD_stop_daemon(server->daemon);
    close(server->handshake_fd);
    close(server->wake_fd);
    http_tls_unref(server->tls);
    free(server);
}
