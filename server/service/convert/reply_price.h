/* SPDX-License-Identifier: Apache-2.0 */
/* Stored prices as messages; see reply.h. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_REPLY_PRICE_H
#define SOUK_SERVER_SERVICE_CONVERT_REPLY_PRICE_H

#include "server/service/convert/reply.h"
#include "shard/inventory/prices.h"

Souk__V1__ItemPrice *reply_price(struct reply *reply, const struct price_item *item);
/* `prices` may be empty. */
Souk__V1__ItemPrice **reply_prices(struct reply *reply, struct slice prices,
                                   size_t *out_count);

#endif
