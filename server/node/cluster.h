/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's part in a cluster: who it is there, the peer port and the way to the others,
 * which replicas it opens, and the conductor that keeps it in step. A store of one node has
 * one, too, which does nothing until `souk cluster init`.
 *
 *     cluster_new, cluster_configure
 *     cluster_enter      an empty data directory joins or creates a cluster (setting join)
 *     cluster_load       with the folder open: what was known when it stopped
 *     cluster_place      which replicas the runtime opens
 *     cluster_run        with the runtime: hears and calls the others
 *     cluster_serving    with the doors open: where clients reach this node
 *     cluster_retreat    before the doors close
 *     cluster_leave      before the runtime stops;  cluster_free after
 *
 * Belongs to the program's main thread, but for cluster_begin and the questions.
 */
#ifndef SOUK_SERVER_NODE_CLUSTER_H
#define SOUK_SERVER_NODE_CLUSTER_H

#include <stdbool.h>

#include "server/peer/peers.h"
#include "server/runtime/runtime.h"
#include "shard/base/build_info.h"
#include "shard/base/setting.h"
#include "shard/storage/folder.h"

struct cluster;

/* The threads serve the peer port, and outlive it. */
struct cluster *cluster_new(const struct settings *settings, struct rpc_threads *threads,
                            uint64_t memory_capacity_bytes);
/* Checks the settings name, zone and join. */
MUST_USE enum status cluster_configure(struct cluster *cluster, struct problem *problem);
/* Is this data directory empty, or has its node not finished joining? */
bool cluster_joining(const char *dir);
/* With seeds and an empty data directory: waits until the node has joined their cluster, and
 * replaces `fresh` by its identity there; or until it is to create the cluster as `fresh`. */
MUST_USE enum status cluster_enter(struct cluster *cluster, struct folder_identity *fresh,
                                   struct problem *problem);
/* Before log and state are opened. Refuses a copy of a running node's directory. A removed node
 * that rejoins has another identity and no data afterwards. */
MUST_USE enum status cluster_load(struct cluster *cluster, struct folder *folder,
                                  struct problem *problem);
/* Do other nodes know of an identity that this start made? Then a failure must not undo it. */
bool cluster_has_joined(const struct cluster *cluster);
/* The directory as known at the start; empty for a standalone node. */
const struct directory *cluster_first_directory(const struct cluster *cluster);
/* Names the replicas of `shards` as the directory and what is on the disks do, 0 where none
 * shall be here, and adds the directory's own; room for one more than there are. */
void cluster_place(const struct cluster *cluster, struct store *store,
                   struct log_store *log, struct runtime_shard *shards,
                   size_t *shard_count);
const struct runtime_network *cluster_network(const struct cluster *cluster);
MUST_USE enum status cluster_run(struct cluster *cluster, struct runtime *runtime,
                                 struct problem *problem);
/* As peers_set_desk. */
void cluster_set_desk(struct cluster *cluster, const struct shard_call_desk *desk);
/* `client_address` is "" while it is not known. */
MUST_USE enum status cluster_serving(struct cluster *cluster, uint16_t client_port,
                                     uint16_t admin_port, uint16_t http_port,
                                     struct problem *problem);
/* Before the doors close: others take over what this node leads (conductor_retreat). */
void cluster_retreat(struct cluster *cluster);
void cluster_leave(struct cluster *cluster);
void cluster_free(struct cluster *cluster); /* NULL is fine */

/* For ClusterService, any thread: opens the peer port, so that the store may become a
 * cluster; where others will reach this node, and clients. */
MUST_USE enum status cluster_begin(struct cluster *cluster, char *out_peer_address,
                                   size_t size, struct problem *problem);
/* `clients`, which outlives the runtime, is drained once this node is removed from its cluster. */
struct rpc_server;
void cluster_guard(struct cluster *cluster, struct rpc_server *clients);
bool cluster_is_removed(const struct cluster *cluster); /* any thread */
/* Is this removed node to rejoin? It does so at its next start. Any thread. */
bool cluster_wants_restart(const struct cluster *cluster);
/* Did this node start as one of a cluster, and does this start create that cluster? */
bool cluster_is_formed(const struct cluster *cluster);
bool cluster_is_creating(const struct cluster *cluster);
/* Replaces `out` (initialised) by the directory as it is known now. Any thread, once it runs. */
void cluster_directory(struct cluster *cluster, struct directory *out);
/* As the functions of peers.h. */
struct build_info cluster_build_of(struct cluster *cluster, uint64_t node_id);
void cluster_name_of(struct cluster *cluster, uint64_t node_id,
                     char out[static SPEC_LABEL_BYTES_MAX + 1]);
/* As peers_clock_error_ms. */
int64_t cluster_clock_error_ms(struct cluster *cluster);
bool cluster_connected(struct cluster *cluster, uint64_t node_id);
bool cluster_reaches(struct cluster *cluster, uint64_t node_id);
size_t cluster_unreachable(struct cluster *cluster,
                           uint64_t out_node_ids[static DIRECTORY_NODES_MAX]);

#endif
