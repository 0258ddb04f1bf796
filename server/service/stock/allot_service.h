/* SPDX-License-Identifier: Apache-2.0 */
/* AllotStock of souk.v1.StockService. */
#ifndef SOUK_SERVER_SERVICE_ALLOT_SERVICE_H
#define SOUK_SERVER_SERVICE_ALLOT_SERVICE_H

#include "proto/souk/v1/stock.pb-c.h"
#include "shard/inventory/types.h"

struct rpc_call;

void allot_stock(struct rpc_call *rpc, const Souk__V1__AllotStockRequest *request,
                 void *context);

#endif
