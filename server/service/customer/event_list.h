/* SPDX-License-Identifier: Apache-2.0 */
/* EventService.ListEvents: a page over all customer shards, one after the other. */
#ifndef SOUK_SERVER_SERVICE_EVENT_LIST_H
#define SOUK_SERVER_SERVICE_EVENT_LIST_H

#include "proto/souk/v1/event.pb-c.h"

struct rpc_call;

void event_list_call(struct rpc_call *rpc, const Souk__V1__ListEventsRequest *request,
                     void *context);

#endif
