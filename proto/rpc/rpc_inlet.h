/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets another transport make unary calls on a running server. They take the path of a gRPC call
 * on one of its workers: guard, admission control, decoding, handler, metrics and log.
 *
 *     rpc_inlet_submit -> admit -> prepare -> decode -> inspect -> handler -> ended -> done
 *
 * An inlet is used by one thread at a time, and closed before its server stops.
 */
#ifndef SOUK_PROTO_RPC_RPC_INLET_H
#define SOUK_PROTO_RPC_RPC_INLET_H

#include "proto/rpc/rpc_method.h"
#include "shard/base/buffer.h"
#include "shard/base/mailbox.h"

struct rpc_inlet;

/* Keys are in lower case. The value of a key that ends in "-bin" is raw bytes. */
struct rpc_metadatum {
    struct slice key;
    struct slice value;
};

/* How a call ended; borrowed until `done` returns. */
struct rpc_result {
    enum status status;
    const char *message;
    struct slice details;    /* a google.rpc.Status; may be empty */
    uint32_t retry_after_ms; /* 0: none named */
    struct slice response;   /* packed; only with OK */
    const struct rpc_metadatum *trailers;
    size_t trailer_count;
};

/* One call. It and all that it points at belong to the inlet from submit until `done`. */
struct rpc_exchange {
    size_t method;            /* from rpc_inlet_find */
    const char *peer;         /* as rpc_call_peer returns it */
    const char *proxy;        /* that forwarded the call for `peer`; NULL: none */
    struct slice certificate; /* PEM, verified by the transport; empty: none */
    const struct rpc_metadatum *headers;
    size_t header_count;
    int64_t timeout_ms; /* 0: the server's limit */
    struct buffer body; /* emptied once it is decoded */
    /* Both run on the worker. `prepare` runs only for an admitted call, and leaves the packed
     * request in `body`. `done` runs exactly once. */
    enum status (*prepare)(struct rpc_exchange *exchange, struct problem *problem);
    void (*done)(struct rpc_exchange *exchange, const struct rpc_result *result);
    struct mailbox_node node; /* the inlet's */
};

struct rpc_inlet *rpc_inlet_open(struct rpc_server *server);
/* Ends open calls with OUTCOME_UNKNOWN, and returns after the last `done`. NULL is fine. */
void rpc_inlet_close(struct rpc_inlet *inlet);

/* The served method with this path, of any kind; NULL if there is none. */
const struct rpc_method *rpc_inlet_find(const struct rpc_inlet *inlet, const char *path,
                                        size_t *out_method);
/* The method must be unary. */
void rpc_inlet_submit(struct rpc_inlet *inlet, struct rpc_exchange *exchange);

#endif
