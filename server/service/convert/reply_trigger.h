/* SPDX-License-Identifier: Apache-2.0 */
/* Triggers as souk.v1 messages. */
#ifndef SOUK_SERVER_SERVICE_REPLY_TRIGGER_H
#define SOUK_SERVER_SERVICE_REPLY_TRIGGER_H

#include "proto/souk/v1/trigger.pb-c.h"
#include "server/service/convert/reply.h"
#include "shard/query/customer_types.h"

/* page->count of them. */
Souk__V1__Trigger **reply_triggers(struct reply *reply,
                                   const struct trigger_feed_page *page);

#endif
