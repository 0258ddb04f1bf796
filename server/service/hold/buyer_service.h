/* SPDX-License-Identifier: Apache-2.0 */
/* ListOrders and BatchGetBuyers: from a person to their orders, and back. */
#ifndef SOUK_SERVER_SERVICE_HOLD_BUYER_SERVICE_H
#define SOUK_SERVER_SERVICE_HOLD_BUYER_SERVICE_H

#include "proto/souk/v1/hold.grpc-c.h"

void buyer_list_orders(struct rpc_call *rpc, const Souk__V1__ListOrdersRequest *request,
                       void *context);
void buyer_get_buyers(struct rpc_call *rpc,
                      const Souk__V1__BatchGetBuyersRequest *request, void *context);

#endif
