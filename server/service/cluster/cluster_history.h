/* SPDX-License-Identifier: Apache-2.0 */
/* GetClusterHistory: asks all nodes for their history (server/node/history.h), and adds it up. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_CLUSTER_HISTORY_H
#define SOUK_SERVER_SERVICE_CLUSTER_CLUSTER_HISTORY_H

#include "proto/souk/v1/console.grpc-c.h"

void cluster_get_history(struct rpc_call *rpc,
                         const Souk__V1__GetClusterHistoryRequest *request,
                         void *context);

#endif
