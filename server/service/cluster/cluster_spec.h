/* SPDX-License-Identifier: Apache-2.0 */
/* The handlers of ClusterService for placement by spec. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_SPEC_H
#define SOUK_SERVER_SERVICE_CLUSTER_SPEC_H

#include "proto/souk/v1/cluster.grpc-c.h"
#include "server/service/convert/reply.h"
#include "server/service/service.h"
#include "shard/placement/directory.h"

struct shard_map;
/* Validates a spec and fills in its defaults, for a cluster with these shards.
 * `skus_split`: its SKU shards split by size, whatever the spec says. */
MUST_USE enum status cluster_take_spec(const struct shard_map *map, bool skus_split,
                                       const Souk__V1__ClusterSpec *in, struct spec *out,
                                       struct problem *problem);
/* NULL when the directory has no spec. */
Souk__V1__ClusterSpec *cluster_reply_spec(struct reply *reply,
                                          const struct directory *directory);
/* The name by which a manifest lists the node. */
char *cluster_reply_name(struct reply *reply, const struct directory *directory,
                         uint64_t node_id);
/* How many steps a handler previews. It runs on a shard's loop, and a step costs more the more
 * shards there are. */
size_t cluster_preview_limit(const struct spec *spec);

struct plan_room;
/* Why a node does not get the replica that `room` names. */
char *cluster_reply_refusal(struct reply *reply, const struct plan_room *room,
                            struct node_capacity capacity);

struct scatter;
/* Adds a status read of each SKU shard, each customer shard and the metadata group, in that order. */
void cluster_ask_groups(struct scatter *scatter, bool at_leader);

/* As NodeSpec.role. Accepts NULL. */
char *cluster_reply_role(struct reply *reply, const struct spec_node *listed);

/* OK, or NOT_FOUND when the cluster has no such shard. */
enum status cluster_shard_known(const struct service *service, uint64_t shard_id,
                                struct problem *problem);

#endif
