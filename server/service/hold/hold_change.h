/* SPDX-License-Identifier: Apache-2.0 */
/* What the handlers that change one hold have in common. Private to this directory. */
#ifndef SOUK_SERVER_SERVICE_HOLD_CHANGE_H
#define SOUK_SERVER_SERVICE_HOLD_CHANGE_H

#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/edge.h"
#include "server/service/hold/hold_run.h"

/* edge_one.user from hold_propose on. */
struct hold_one {
    struct edge_one *one;
    struct hold_run run;
};

/* --- hold_service.c -------------------------------------------------------------------- */
/* edge_propose_sku, followed through until the other shards of the hold have applied it. */
void hold_propose(struct edge_one *one, struct inventory_command *command,
                  edge_finish *finish);
/* NOT_FOUND for a well-formed id that cannot be a hold's. */
MUST_USE enum status hold_id_take(const char *field, const char *text,
                                  struct inventory_hold_id *out, struct problem *problem);
/* Fills in the identity and the hold id of `command`. NULL: the call has been answered. */
struct edge_one *hold_change_begin(struct rpc_call *rpc, struct service *service,
                                   struct inventory_command *command,
                                   const char *request_id,
                                   const Google__Protobuf__Timestamp *request_time,
                                   const char *hold_id);
/* After a hold was read: may the caller see it? If not, the call has been answered as if there
 * were no such hold. */
bool hold_found(struct edge_one *one);
/* The hold for the response. NULL: the call has been answered. */
Souk__V1__Hold *hold_changed(struct edge_one *one, Souk__V1__ReadStamp **out_stamp);

/* Defines <method>_done. The responses differ only in their type. */
#define HOLD_CHANGE_REPLY(method, Method, METHOD)                                        \
    static void method##_done(struct edge_one *one)                                      \
    {                                                                                    \
        Souk__V1__##Method##Response response = SOUK__V1__##METHOD##_RESPONSE__INIT;     \
        const struct hold_one *held = one->user;                                         \
        response.hold = hold_changed(one, &response.stamp);                              \
        response.pending_shards = (uint64_t *)(uintptr_t)held->run.pending_shards;       \
        response.n_pending_shards = held->run.pending_count;                             \
        if (response.hold != NULL) {                                                     \
            souk__v1__hold_service__##method##__reply(one->edge.rpc, &response);         \
        }                                                                                \
    }

/* --- order_service.c ------------------------------------------------------------------- */
void order_service_fulfil(struct rpc_call *rpc,
                          const Souk__V1__FulfilHoldRequest *request, void *context);
void order_service_cancel(struct rpc_call *rpc,
                          const Souk__V1__CancelHoldRequest *request, void *context);
void order_service_edit(struct rpc_call *rpc, const Souk__V1__EditHoldRequest *request,
                        void *context);
void order_service_return(struct rpc_call *rpc,
                          const Souk__V1__ReturnHoldRequest *request, void *context);
void order_service_move(struct rpc_call *rpc, const Souk__V1__MoveHoldRequest *request,
                        void *context);
void order_service_undo(struct rpc_call *rpc,
                        const Souk__V1__UndoShipmentRequest *request, void *context);
void order_service_merge(struct rpc_call *rpc, const Souk__V1__MergeHoldsRequest *request,
                         void *context);

#endif
