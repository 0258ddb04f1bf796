/* SPDX-License-Identifier: Apache-2.0 */
/* The end of GetHold: asks the shards of backordered lines for their dates, and replies. */
#ifndef SOUK_SERVER_SERVICE_DELIVERY_HOLD_PROMISE_H
#define SOUK_SERVER_SERVICE_DELIVERY_HOLD_PROMISE_H

#include "server/service/call/edge.h"

/* `one` has read the hold. Without backorders it replies at once. */
void hold_promise_reply(struct edge_one *one, const Souk__V1__GetHoldResponse *response);

#endif
