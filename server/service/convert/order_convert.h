/* SPDX-License-Identifier: Apache-2.0 */
/* Recorded orders and the details of order lines, from requests and to responses. */
#ifndef SOUK_CONVERT_ORDER_CONVERT_H
#define SOUK_CONVERT_ORDER_CONVERT_H

#include "proto/souk/v1/order.pb-c.h"
#include "server/service/convert/reply.h"
#include "shard/inventory/order_statement.h"

struct service;

/* intake_order.c */
/* The arena must have no limit. */
MUST_USE enum status intake_order(const struct service *service,
                                  const Souk__V1__RecordOrderRequest *request,
                                  struct arena *arena, struct order_statement *out,
                                  struct problem *problem);
/* Both are required. */
MUST_USE enum status intake_order_key(const char *source, const char *number,
                                      struct order_statement *out,
                                      struct problem *problem);
/* Leaves `out` empty if no line has a reference. */
MUST_USE enum status intake_hold_details(const Souk__V1__CreateHoldRequest *request,
                                         struct slice context, struct arena *arena,
                                         struct slice *out, struct problem *problem);

/* reply_order.c */
/* Adds the hold's details to its message, whose totals then are those of its lines. */
void reply_hold_details(struct reply *reply, const struct inventory_hold *hold,
                        Souk__V1__Hold *message);
void reply_order_differences(struct reply *reply, const struct inventory_hold *hold,
                             const struct order_plan *plan, bool other_buyer, bool stock,
                             Souk__V1__RecordOrderResponse *response);

#endif
