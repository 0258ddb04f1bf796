/* SPDX-License-Identifier: Apache-2.0 */
/* The handlers of ClusterService that change the cluster; stays in this folder. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_CHANGE_H
#define SOUK_SERVER_SERVICE_CLUSTER_CHANGE_H

#include "proto/souk/v1/cluster.grpc-c.h"
#include "shard/base/status.h"

struct problem;
struct service;

/* OK, or NOT_FOUND when the cluster has no such shard. */
enum status cluster_shard_known(const struct service *service, uint64_t shard_id,
                                struct problem *problem);

#endif
