/* SPDX-License-Identifier: Apache-2.0 */
/* Holds that come many at a time: in a batch, or on a stream. */
#ifndef SOUK_SERVER_SERVICE_HOLD_MANY_H
#define SOUK_SERVER_SERVICE_HOLD_MANY_H

#include "proto/rpc/rpc_stream.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "server/service/call/batch.h"
#include "server/service/convert/reply.h"
#include "server/service/hold/hold_run.h"

/* A request as the command it is; its identity lacks the anchor. */
MUST_USE enum status hold_intake_one(struct edge *edge,
                                     const Souk__V1__CreateHoldRequest *request,
                                     struct inventory_command *out,
                                     struct problem *problem);
/* The same for one of a batch or a stream. */
MUST_USE enum status hold_intake(struct edge *edge,
                                 const Souk__V1__CreateHoldRequest *request,
                                 struct inventory_command *out, struct problem *problem);
/* Records how the item's run ended. The item borrows from the run and its arena. */
void hold_item_end(struct batch_item *item, const struct hold_run *run);
/* Adds a failed item to the errors of its method. */
void hold_item_count(const struct batch_item *item, const struct rpc_call *rpc);
/* How one of many ended, for its caller. */
void hold_result(struct reply *reply, const Souk__V1__CreateHoldRequest *request,
                 const struct batch_item *item, Souk__V1__BatchCreateHoldsResult *out);

#endif
