/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a node, for the files that start them. */
#ifndef SOUK_SERVER_NODE_NODE_PRIVATE_H
#define SOUK_SERVER_NODE_NODE_PRIVATE_H

#include "server/coordinator/shard_map.h"
#include "server/node/memory_budget.h"
#include "server/runtime/runtime.h"
#include "shard/recommend/placement.h"

struct node {
    struct settings settings;
    struct rpc_tls *tls; /* of clients; NULL: plain text */
    struct access *access;
    struct folder *folder;
    struct store *store;
    struct log_store *log;
    struct shard_map map;
    struct placement_table placements;
    struct rpc_threads *threads; /* of both ports, and of the way to other nodes */
    struct cluster *cluster;
    struct runtime *runtime;
    struct clock_monitor *clock_monitor;
    struct liveness *liveness;
    struct gauges *gauges;
    struct history *history;
    struct memory_budget budget;
    struct governor *governor;
    struct splitter *splitter;
    struct runtime_split_listener splits;
    struct key_cache *keys;
    struct key_watch *key_watch;
    struct scrubber *scrubber;
    struct service *service;
    struct rpc_server *server;
    struct http_server *http; /* NULL: off */
    struct admin *admin;
    struct console *console; /* NULL: off */
    struct health *health;
    _Atomic bool serving;
};

/* node_storage.c */
MUST_USE enum status node_open_folder(struct node *node, struct problem *problem);
MUST_USE enum status node_start_runtime(struct node *node, struct problem *problem);
void node_discard(const char *dir, bool made, bool fresh);

/* node_servers.c. The admin server starts first, so that probes are answered during replay. */
MUST_USE enum status node_start_admin(struct node *node, struct problem *problem);
MUST_USE enum status node_start_servers(struct node *node, struct problem *problem);

#endif
