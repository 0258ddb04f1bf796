/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves the unary methods of a running RPC server over HTTP/1.1, in the Connect protocol. One
 * thread does the I/O and TLS; the server's workers convert JSON and run the calls.
 *
 * The functions here belong to the thread that owns the RPC server.
 */
#ifndef SOUK_SERVER_HTTP_HTTP_SERVER_H
#define SOUK_SERVER_HTTP_HTTP_SERVER_H

#include "proto/rpc/rpc_server.h"

struct http_server;

/* What only the owner of the RPC server's guard knows. Called on the I/O thread. */
struct http_policy {
    /* Whether pages of this other origin may call with a publishable key. */
    bool (*allows_origin)(void *user, struct slice origin);
    /* Whether a body may be larger than WORKING_MEMORY_SMALL_BYTES. */
    bool (*trusts)(void *user, struct slice authorization, bool has_certificate);
    /* NULL while the node is ready; else the reason, in static storage. */
    const char *(*why_unready)(void *user);
    void *user;
};

/* Strings must outlive the server. */
struct http_server_options {
    const char *address;         /* as for http_address_parse */
    uint16_t port;               /* 0: the system chooses, see http_server_port */
    const char *hosts;           /* names accepted as Host without TLS, comma-separated */
    const char *trusted_proxies; /* as for http_proxies_parse */
    struct rpc_tls_options tls;  /* without a certificate: plaintext */
    struct http_policy policy;
    unsigned connections_max; /* then stalled ones are closed, and new ones wait */
    /* From a response to the next request's last header. Up to 30 s, it also limits each of: the
     * handshake and first headers, a request's body, a response. */
    uint32_t idle_ms;
};

/* The limits on bodies, headers and the age of connections are those of `rpc`. INVALID: the
 * address or a TLS file. UNREACHABLE: the port cannot be bound. */
MUST_USE enum status http_server_start(const struct http_server_options *options,
                                       struct rpc_server *rpc, struct problem *problem,
                                       struct http_server **out_server);
uint16_t http_server_port(const struct http_server *server);
/* Stops listening, waits up to grace_ms for open requests, ends the rest and frees the server.
 * Call it before the RPC server stops. NULL is fine. */
void http_server_stop(struct http_server *server, uint32_t grace_ms);

#endif
