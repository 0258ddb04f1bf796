/* SPDX-License-Identifier: Apache-2.0 */
/* What the handlers that change one hold have in common. Private to this directory. */
#ifndef SOUK_SERVER_SERVICE_HOLD_CHANGE_H
#define SOUK_SERVER_SERVICE_HOLD_CHANGE_H

#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/edge.h"
#include "server/service/convert/warehouse_view.h"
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
/* Fills in the hold id of `command`. */
MUST_USE enum status hold_change_begin(struct edge_one *one,
                                       struct inventory_command *command,
                                       const char *hold_id, struct problem *problem);
/* After a hold was read: may the caller see it? If not, the call has been answered as if there
 * were no such hold. */
bool hold_found(struct edge_one *one);

/* In an RPC_REPLY, fills the fields that the responses of all changes have. */
#define HOLD_CHANGED(one, reply, response)                                               \
    do {                                                                                 \
        struct hold_one *held = (one)->user;                                             \
        (response)->hold = warehouse_reply_hold(warehouse_of((one)->edge.rpc), reply,    \
                                                &(one)->outcome->inventory.hold);        \
        (response)->pending_shards = (uint64_t *)(uintptr_t)held->run.pending_shards;    \
        (response)->n_pending_shards = held->run.pending_count;                          \
    } while (0)
/* Defines <method>_done for a response that has no other field. */
#define HOLD_CHANGE_REPLY(method, Method)                                                \
    RPC_REPLY(method##_done, Method, method)                                             \
    {                                                                                    \
        HOLD_CHANGED(one, reply, response);                                              \
    }

#endif
