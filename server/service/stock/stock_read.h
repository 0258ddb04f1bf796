/* SPDX-License-Identifier: Apache-2.0 */
/* The reading handlers of souk.v1.StockService. */
#ifndef SOUK_SERVER_SERVICE_STOCK_READ_H
#define SOUK_SERVER_SERVICE_STOCK_READ_H

#include "proto/souk/v1/stock.pb-c.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

struct edge;
struct rpc_call;

/* Ids of a repeated field, checked: at most batch_max_items. */
MUST_USE enum status stock_ids(struct edge *edge, const char *field, char *const *texts,
                               size_t count, struct slice **out, struct problem *problem);

#endif
