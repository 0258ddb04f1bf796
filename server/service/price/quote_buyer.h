/* SPDX-License-Identifier: Apache-2.0 */
/* A price that is limited per customer counts against the customer of its quote, so no other customer may buy at it. */
#ifndef SOUK_SERVER_SERVICE_PRICE_QUOTE_BUYER_H
#define SOUK_SERVER_SERVICE_PRICE_QUOTE_BUYER_H

#include "server/service/call/scatter.h"
#include "shard/inventory/command.h"

/* For a new hold, an edit or a commit with such a price. `done` runs once, on any thread. Its status is INVALID unless the buyer is
 * that customer, or a visitor of hers. If a customer shard is down, the checkout goes ahead. */
void quote_buyer_check(const struct edge *edge, const struct inventory_command *command,
                       void (*done)(void *user, enum status status), void *user);

#endif
