/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ScrubService. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_SCRUB_SERVICE_H
#define SOUK_SERVER_SERVICE_CLUSTER_SCRUB_SERVICE_H

#include "server/service/service.h"

/* As shard_call_desk.serve; false if the question is not about a scrub. */
bool scrub_desk_serve(struct service *service, struct shard_call *call);

#endif
