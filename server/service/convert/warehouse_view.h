/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a bound warehouse sees of orders and of the ledger. A NULL warehouse is a caller that is
 * not bound, and sees everything. Any thread.
 */
#ifndef SOUK_SERVER_SERVICE_WAREHOUSE_VIEW_H
#define SOUK_SERVER_SERVICE_WAREHOUSE_VIEW_H

#include "server/access/warehouse.h"
#include "server/service/convert/reply.h"

/* Whether the hold has a line at one of its locations. */
bool warehouse_sees_hold(const struct warehouse *warehouse,
                         const struct inventory_hold *hold);
/* reply_hold, without the lines at other locations and the prices of their SKUs. */
Souk__V1__Hold *warehouse_reply_hold(const struct warehouse *warehouse,
                                     struct reply *reply,
                                     const struct inventory_hold *hold);

/* Whether the movement changes a level at one of its locations. */
bool warehouse_owns_movement(const struct warehouse *warehouse,
                             const struct inventory_movement *movement);
/* reply_movement. One that is not its own has the quantities, which every role may read, but no
 * hold, reference, lot or serial numbers. */
Souk__V1__Movement *warehouse_reply_movement(const struct warehouse *warehouse,
                                             struct reply *reply,
                                             const struct inventory_movement *movement);

#endif
