/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hooks through which a server's owner authorizes calls. They run on the call's worker, and
 * a status other than OK ends the call with the problem.
 *
 *     admit -> decode -> inspect -> handler -> ended
 */
#ifndef SOUK_PROTO_RPC_RPC_GUARD_H
#define SOUK_PROTO_RPC_RPC_GUARD_H

#include "proto/rpc/rpc_method.h"
#include "shard/base/slice.h"

/* While high-priority calls queue up, few low-priority ones are admitted; unary calls only. */
enum rpc_priority {
    RPC_PRIORITY_NORMAL,
    RPC_PRIORITY_HIGH,
    RPC_PRIORITY_LOW,
    RPC_PRIORITY_CRITICAL, /* like HIGH, and never refused for the length of its queue */
};

/* One call, as the guard sees it. */
struct rpc_pass {
    struct rpc_call *call;
    const void *rule; /* of its method */
    int64_t now_us;   /* monotonic */
    void *state;      /* the guard's; NULL at first */
    /* For `admit` to set. */
    enum rpc_priority priority;
    uint32_t retry_after_ms; /* of its refusal; 0: none */
    /* Set for an untrusted caller of a unary method. Returns the part of a response that it may see,
     * in an arena without a limit; on any thread. Such a caller gets no trailers, and the text and
     * details of a handler's error only if its request was invalid. */
    const ProtobufCMessage *(*redact)(const void *rule, const ProtobufCMessage *response,
                                      struct arena *arena);
};

struct rpc_guard {
    /* Once for each method, when the server starts. */
    const void *(*rule)(const struct rpc_method *method);
    /* Before the request is decoded. */
    enum status (*admit)(void *user, struct rpc_pass *pass, struct problem *problem);
    /* For each decoded request; and with NULL, a few times a second, for an open stream. */
    enum status (*inspect)(void *user, struct rpc_pass *pass,
                           const ProtobufCMessage *request, struct problem *problem);
    /* Once for each call that `admit` has seen, whatever it returned. */
    void (*ended)(void *user, struct rpc_pass *pass, enum status outcome);
    void *user;
};

/* The client certificate that the handshake verified, in PEM; empty if there is none. It lives
 * as long as the call. */
struct slice rpc_pass_certificate(const struct rpc_pass *pass);
/* A request header, without a copy; {NULL, 0} if there is none. It lives as long as the call. */
struct slice rpc_pass_header(const struct rpc_pass *pass, const char *key);
/* Whether the call came through an inlet, and not over gRPC. */
bool rpc_pass_from_inlet(const struct rpc_pass *pass);
/* The proxy that forwarded the call for its peer, or NULL. Valid only during `admit`. */
const char *rpc_pass_proxy(const struct rpc_pass *pass);
/* rpc_pass.state; NULL without a guard. */
const void *rpc_call_guard_state(const struct rpc_call *call);
/* Of a unary call, as set by rpc_call_set_request_id; else "". */
const char *rpc_pass_request_id(const struct rpc_pass *pass);

#endif
