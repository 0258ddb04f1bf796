/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's HTTP port for probes and metrics: read-only and bounded in connections. It refuses
 * host names that it was not given, so that no web page can reach it through a browser by
 * rebinding a name of its own.
 *
 *     GET /metrics        Prometheus text of METRIC_TABLE, and what the node adds
 *     GET /health/live    200 while the node's loops turn
 *     GET /health/ready   200 while the node can serve, else 503 with the reason; GET /health
 *                         is the same
 *     GET /, /api/...     the console, if there is one (console.h)
 *
 * 403 for a foreign Host, 405 for any method but GET and HEAD, 404 for any other path.
 * Each connection has a thread, so that a slow console request delays no probe;
 * the functions here belong to the program's thread.
 */
#ifndef SOUK_SERVER_ADMIN_ADMIN_H
#define SOUK_SERVER_ADMIN_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/status.h"

struct admin;
struct console;

enum {
    ADMIN_CONNECTIONS_MAX = 32,
    ADMIN_CONNECTION_BYTES_MAX = 16 * 1024, /* of one request's line and headers */
    ADMIN_IDLE_S = 10,                      /* then a connection is closed */
};

/* The callbacks run on the connections' threads, several at a time. */
struct admin_options {
    const char *address; /* IPv4, or IPv6 in brackets; NULL: 127.0.0.1 */
    /* Comma-separated names accepted as Host, besides localhost and IP addresses. Copied; may
     * be NULL. */
    const char *hosts;
    uint16_t port;           /* 0: the system chooses, see admin_port */
    bool legacy_names;       /* as for metric_render */
    struct console *console; /* outlives the port; may be NULL */
    bool console_only;       /* no metrics and no probes */
    bool (*live)(void *user);
    const char *(*unready)(void *user); /* the reason; NULL: the node is ready */
    void (*add_metrics)(void *user, struct buffer *out); /* or NULL */
    void *user;
};

/* INVALID: not an IP address. UNREACHABLE when the port cannot be bound. */
MUST_USE enum status admin_start(const struct admin_options *options,
                                 struct problem *problem, struct admin **out_admin);
uint16_t admin_port(const struct admin *admin);
void admin_stop(struct admin *admin); /* NULL is fine */

#endif
