/* SPDX-License-Identifier: Apache-2.0 */
/* Stored prices as messages; see reply.h. */
#ifndef SOUK_SERVER_SERVICE_REPLY_PRICE_H
#define SOUK_SERVER_SERVICE_REPLY_PRICE_H

#include "server/service/convert/reply.h"
#include "shard/inventory/prices.h"

/* Without totals. */
Souk__V1__ItemPrice *reply_price(struct reply *reply, const struct price_item *item);

struct reply_prices {
    Souk__V1__ItemPrice **lines;
    size_t count;
    Souk__V1__Totals *totals; /* NULL: no line has any */
};
/* `prices` may be empty. The totals are for the units of the hold or, without one, for all. */
struct reply_prices reply_prices(struct reply *reply, struct slice prices,
                                 const struct inventory_hold *hold);
/* The prices of a redemption: one message for each use. */
struct reply_prices reply_uses(struct reply *reply, struct slice prices);

/* Of a SKU. */
Souk__V1__ListPrice **reply_list_prices(struct reply *reply, struct slice entries,
                                        size_t *out_count);

#endif
