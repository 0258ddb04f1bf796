/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the HTTP server share. All of it belongs to the I/O thread. */
#ifndef SOUK_SERVER_HTTP_HTTP_PRIVATE_H
#define SOUK_SERVER_HTTP_HTTP_PRIVATE_H

#include <gnutls/gnutls.h>
#include <microhttpd.h>
#include <pthread.h>
#include <stdatomic.h>

#include "proto/rpc/rpc_inlet.h"
#include "server/http/http_proxy.h"
#include "server/http/http_server.h"
#include "shard/base/list.h"

struct http_server {
    struct http_server_options options;
    struct http_proxies proxies;
    struct rpc_server *rpc;
    struct rpc_inlet *inlet; /* NULL once the grace is over */
    struct MHD_Daemon *daemon;
    int wake_fd;
    uint16_t port;
    struct http_tls *tls; /* NULL: plaintext */
    uint64_t tls_loaded_ms;
    uint32_t transfer_ms;
    struct list connections;
    struct list handshakes; /* that libmicrohttpd continues in its next run */
    struct list suspended_handshakes;
    int handshake_fd; /* an epoll instance with the sockets of those */
    size_t connection_count;
    size_t open_requests;
    pthread_t thread;
    atomic_bool stopping; /* any thread */
};

struct http_connection {
    struct list node;
    struct list handshake;
    struct http_server *server;
    struct MHD_Connection *handle;
    int fd;
    uint64_t opened_ms;
    uint64_t waiting_since_ms; /* for the client to send or read */
    size_t buffered_bytes;     /* of the request's body, later of its response */
    uint64_t due_ms;           /* then it is closed; UINT64_MAX while a call runs */
    struct in6_addr address;
    char peer[HTTP_PEER_BYTES];
    struct http_tls *tls;
    bool verified; /* `certificate` is known */
    struct buffer certificate;
};

struct http_request;

/* Monotonic. */
uint64_t http_now_ms(void);

/* Hands a suspended connection back to the I/O thread. Any thread. */
void http_connection_resume(struct http_connection *connection);

gnutls_session_t http_connection_session(const struct http_connection *connection);
/* Gives the client so long to send or read the next part. */
void http_connection_await_client(struct http_connection *connection, uint32_t limit_ms);

/* Call these before and after each run of libmicrohttpd, and the last before it stops. */
void http_handshakes_resume_ready(struct http_server *server);
void http_handshakes_suspend(struct http_server *server);
void http_handshakes_resume_all(struct http_server *server);

/* Once the headers have arrived. */
struct http_request *http_request_new(struct http_connection *connection,
                                      const char *verb, const char *path);
/* Whether it is refused already, and its client has not begun to send the body. */
bool http_request_skips_body(const struct http_request *request);
void http_request_append(struct http_request *request, struct slice bytes);
/* After the body, and again when the connection is resumed: starts the call or responds. */
enum MHD_Result http_request_advance(struct http_request *request);
void http_request_free(struct http_request *request);

#endif
