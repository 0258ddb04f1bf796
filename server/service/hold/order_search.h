/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.HoldService.SearchOrders. */
#ifndef SOUK_SERVER_SERVICE_HOLD_ORDER_SEARCH_H
#define SOUK_SERVER_SERVICE_HOLD_ORDER_SEARCH_H

#include "proto/souk/v1/hold.grpc-c.h"

void order_service_search(struct rpc_call *rpc,
                          const Souk__V1__SearchOrdersRequest *request, void *context);

#endif
