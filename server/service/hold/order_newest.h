/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SearchOrders with newest_first. All shards are read in rounds, and the newest orders so far are kept.
 * Once they fill a page, the shards are asked only for orders that could still enter it. A page token
 * is the last order's time and id, so it holds through splits and while orders end.
 */
#ifndef SOUK_SERVER_SERVICE_HOLD_ORDER_NEWEST_H
#define SOUK_SERVER_SERVICE_HOLD_ORDER_NEWEST_H

#include "server/service/call/edge_list.h"

/* Takes the place of edge_list_start. */
MUST_USE enum status order_newest_start(struct edge_list *list,
                                        const struct edge_listing *listing,
                                        struct problem *problem);

#endif
