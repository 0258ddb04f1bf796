/* SPDX-License-Identifier: Apache-2.0 */
/* What the services of this folder share; stays in it. */
#ifndef SOUK_SERVER_SERVICE_SERVICE_PRIVATE_H
#define SOUK_SERVER_SERVICE_SERVICE_PRIVATE_H

#include "server/service/call/edge_list.h"
#include "server/service/call/handler.h"
#include "server/service/call/slow_log.h"
#include "server/service/service_state.h"

/* As shard_call_desk.serve; false if the question is not about a purge. */
bool purge_desk_serve(struct service *service, struct shard_call *call);
/* Likewise for the question about a node's conditions. */
bool conditions_desk_serve(struct service *service, struct shard_call *call);
/* Likewise for the question about a node's history. */
bool history_desk_serve(struct service *service, struct shard_call *call);
/* Likewise for the question about a scrub. */
bool scrub_desk_serve(struct service *service, struct shard_call *call);

#endif
