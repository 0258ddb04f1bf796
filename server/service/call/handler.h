/* SPDX-License-Identifier: Apache-2.0 */
/* Defines the handler of a row of server/access/rpc_table.h. */
#ifndef SOUK_SERVER_SERVICE_CALL_HANDLER_H
#define SOUK_SERVER_SERVICE_CALL_HANDLER_H

#include "server/service/call/edge_many.h"
#include "server/service/service_state.h"

/* The state of a handler that keeps nothing in the call's arena. */
struct edge_local {
    struct edge edge;
};

/* The same for an RPC that ignores the session header, even if it is invalid. */
struct edge_sessionless {
    struct edge edge;
};

struct handler {
    enum {
        HANDLER_ZEROED,
        HANDLER_ONE,
        HANDLER_MANY,
        HANDLER_SESSIONLESS
    } state;
    size_t state_size;
    size_t edge_offset;
    enum status (*intake)(void *state, const void *request, struct problem *problem);
};

struct handler_row {
    const struct handler *handler;
    const char *name;
    uint32_t level;
    const char *feature; /* what needs the level; NULL: the RPC itself */
};

/* Reads the session header, allocates the state, checks the level and runs the intake. */
void handler_serve(const struct handler_row *row, struct service *service,
                   struct rpc_call *rpc, const void *request);

#define HANDLER_UNUSED __attribute__((unused))

/*
 * Begins the function that checks a request and starts its work. `name` points to a new `struct tag`,
 * which has a member `edge`. An edge_one or edge_many is ready to use, and any other state is zeroed.
 * The body also sees `edge`, `service`, `request` and `problem`.
 *
 * To fail the call, fill `problem` and return its status. STATUS_OK means that the call was handed on
 * or has ended, so the driver does not touch it again.
 */
#define RPC_INTAKE(Method, tag, name)                                                    \
    HANDLER_INTAKE(Method, tag, name);                                                   \
    static enum status start_##Method(void *state, const void *request,                  \
                                      struct problem *problem)                           \
    {                                                                                    \
        struct edge *edge = &((struct tag *)state)->edge;                                \
        return intake_##Method(state, edge, edge->service, request, problem);            \
    }                                                                                    \
    const struct handler handler_##Method = {HANDLER_STATE(tag), sizeof(struct tag),     \
                                             offsetof(struct tag, edge),                 \
                                             start_##Method};                            \
    HANDLER_INTAKE(Method, tag, name)
#define HANDLER_INTAKE(Method, tag, name)                                                \
    static enum status intake_##Method(                                                  \
        HANDLER_UNUSED struct tag *const name, HANDLER_UNUSED struct edge *edge,         \
        HANDLER_UNUSED struct service *service,                                          \
        HANDLER_UNUSED const Souk__V1__##Method##Request *request,                       \
        HANDLER_UNUSED struct problem *problem)
/* clang-format off */
#define HANDLER_STATE(tag) \
    _Generic((struct tag *)NULL, struct edge_one *: HANDLER_ONE, struct edge_many *: HANDLER_MANY, \
             struct edge_sessionless *: HANDLER_SESSIONLESS, default: HANDLER_ZEROED)
/* clang-format on */

/* Begins the edge_finish function `name`. Its body fills `response` from `one`, in the memory of
 * `reply`. The response is then sent with the shard's stamp and the trailers. */
#define RPC_REPLY(name, Method, method)                                                  \
    HANDLER_FILL(name, Method);                                                          \
    static void name(struct edge_one *one)                                               \
    {                                                                                    \
        struct reply reply = {.arena = one->edge.arena};                                 \
        Souk__V1__##Method##Response response;                                           \
        souk__v1__##method##_response__init(&response);                                  \
        name##_fill(one, &reply, &response);                                             \
        response.stamp = reply_stamp(&reply, &one->call.stamp);                          \
        edge_one_reply(one, &reply, &response.base);                                     \
    }                                                                                    \
    HANDLER_FILL(name, Method)
#define HANDLER_FILL(name, Method)                                                       \
    static void name##_fill(HANDLER_UNUSED struct edge_one *one,                         \
                            HANDLER_UNUSED struct reply *reply,                          \
                            HANDLER_UNUSED Souk__V1__##Method##Response *response)

/* Begins the definition of a stream's callbacks. Their context is the service. */
#define RPC_STREAM(service, method)                                                      \
    const struct souk__v1__##service##_service__##method##__handler handler_##method

#endif
