/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The public contract, souk.v1, served: one file per proto service. A handler validates on
 * its rpc worker, hands commands or questions to the shards that own the keys, and the
 * answer is packed on the loop of the shard that answered last.
 *
 * The service is made before and freed after the rpc server and the runtime that it uses;
 * it starts no thread of its own.
 */
#ifndef SOUK_SERVER_SERVICE_SERVICE_H
#define SOUK_SERVER_SERVICE_SERVICE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "server/coordinator/shard_map.h"
#include "server/runtime/runtime.h"
#include "shard/base/build_info.h"
#include "shard/base/secret.h"
#include "shard/base/setting.h"
#include "shard/placement/directory.h"

struct key_cache;
struct log_store;
struct rpc_server;
struct rpc_call_record;
struct scrubber;
struct store;

enum {
    SERVICE_CLUSTER_ID_BYTES = 16,
};

/* What the node around the service knows about itself. Texts are static. */
struct service_node_state {
    const char *why_unready;                       /* NULL: it is ready */
    const char *peer_tls_warning;                  /* NULL: none */
    uint64_t unreachable_ids[DIRECTORY_NODES_MAX]; /* as peers_unreachable */
    size_t unreachable_count;
};

/* What messages call a node: its name or, without one, its decimal id. */
struct node_label {
    char text[SPEC_LABEL_BYTES_MAX + 1];
};

struct service_options {
    const struct settings *settings; /* all of these outlive the service */
    const struct shard_map *map;
    const struct placement_table *placements;
    struct runtime *runtime;
    struct key_cache *keys;
    struct scrubber *scrubber;
    struct store *store; /* these two are only read, for the archive */
    struct log_store *log;
    uint64_t settings_digest; /* peers_settings_digest */
    uint8_t cluster_id[SERVICE_CLUSTER_ID_BYTES];
    uint64_t pseudonym_mask; /* as in folder_identity */
    struct cluster_secrets secrets;
    bool splits_by_default; /* as in backup_header */
    uint64_t node_id;
    int64_t start_ms;
    uint64_t copy_bytes_max; /* of one table that is copied from all shards */
    /* What ClusterService says of this node; asked on rpc workers. */
    bool (*ready)(void *user);
    /* Opens the peer port, so that the store may become a cluster, and says where it is. */
    enum status (*begin_cluster)(void *user, char *out_peer_address, size_t size,
                                 struct problem *problem);
    /* Another node, or this one. */
    bool (*connected)(void *user, uint64_t node_id);
    struct build_info (*build_of)(void *user, uint64_t node_id);
    struct node_label (*label_of)(void *user, uint64_t node_id);
    void (*inspect)(void *user, struct service_node_state *out_state); /* on loops */
    /* As shard_call_desk.serve, for a packed NodeHistoryRequest. */
    void (*report_history)(void *user, struct shard_call *call, struct slice request);
    void *user;
};

struct service;

struct service *service_new(const struct service_options *options);
/* Calls that arrive at `server` from now on are routed by `map`. One thread at a time. */
void service_use_map(struct service *service, struct rpc_server *server,
                     const struct shard_map *map);
/* Once nobody calls any more, before runtime_stop. NULL is fine. */
void service_stop(struct service *service);
void service_free(struct service *service); /* NULL is fine */
/* "127.0.0.1:7400", once it is known; before the server starts. Copied. */
void service_set_address(struct service *service, const char *address);
/* Before the server starts. */
void service_register(struct service *service, struct rpc_server *server);

/* Answers what the services of other nodes ask this one. */
const struct shard_call_desk *service_desk(const struct service *service);
/* For rpc_server_options.items: what the protos promise to refuse one by one. */
const struct rpc_items *service_items(void);
/* For rpc_server_options.log: logs slow, cancelled and refused calls. */
void service_log_call(const struct rpc_call_record *record, void *user);

/* Whether the cluster was restored and has not replayed its journal yet. Any thread. */
bool service_awaits_replay(const struct service *service);

#endif
