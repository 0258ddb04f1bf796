/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a whole history in one pass, which costs a fraction of reading it page by page. */
#ifndef SOUK_SHARD_CUSTOMER_HISTORY_WALK_H
#define SOUK_SHARD_CUSTOMER_HISTORY_WALK_H

#include "shard/customer/customer.h"

/* The event is borrowed for the call, and does not name its customer. False ends the walk. */
typedef bool history_visit(void *context, const struct customer_event *event,
                           int64_t recorded_ms);

/* Visits the actor's events, most recently recorded first. An unknown actor has none. */
MUST_USE enum status customer_history_walk(const struct customer_shard *shard,
                                           struct hash128 customer, history_visit *visit,
                                           void *context);

#endif
