/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the orders of a page could ship now. An order's shard knows only that none of its units is
 * backordered, so the levels of its lines are read from their shards. */
#ifndef SOUK_SERVER_SERVICE_HOLD_ORDER_READY_H
#define SOUK_SERVER_SERVICE_HOLD_ORDER_READY_H

#include "server/service/call/edge_list.h"

/* An edge_listing.finish: reads the levels, keeps them in the listing's `user`, and replies. */
void order_ready_finish(struct edge_list *list);
/* For the listing's `item`. Each order is judged by itself, as FulfilHold would. */
bool order_ready(const struct edge_list *list, const struct inventory_hold *hold);

#endif
