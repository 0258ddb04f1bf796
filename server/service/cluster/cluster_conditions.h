/* SPDX-License-Identifier: Apache-2.0 */
/* GetCluster with conditions_only: asks all nodes at once what keeps them from serving. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_CLUSTER_CONDITIONS_H
#define SOUK_SERVER_SERVICE_CLUSTER_CLUSTER_CONDITIONS_H

struct rpc_call;
struct service;

void cluster_get_conditions(struct service *service, struct rpc_call *rpc);

#endif
