/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by cluster.c, cluster_join.c and cluster_identity.c. */
#ifndef SOUK_SERVER_NODE_CLUSTER_PRIVATE_H
#define SOUK_SERVER_NODE_CLUSTER_PRIVATE_H

#include <pthread.h>

#include "server/node/cluster.h"
#include "server/peer/discovery.h"
#include "server/peer/presence.h"

enum {
    /* A process that holds this node's identity or name for longer is alive. */
    CLUSTER_PREDECESSOR_US = PRESENCE_LEASE_US + 2 * 1000 * 1000,
};

struct cluster {
    const struct settings *settings;
    struct folder *folder;
    struct peers *peers;
    struct runtime *runtime;
    struct conductor *conductor;
    struct directory directory; /* as known at the start */
    struct peers_identity identity;
    pthread_mutex_t lock; /* of the peer port and of ports.json */
    struct rpc_tls *tls;  /* NULL: plain text, or not read yet */
    struct rpc_threads *threads;
    uint64_t memory_capacity_bytes; /* memory_state_bytes */
    struct rpc_server *server;
    uint16_t peer_port; /* bound, or that of the last time; 0: none */
    uint16_t client_port;
    uint16_t admin_port;
    uint16_t http_port;                   /* 0: none */
    _Atomic(struct rpc_server *) clients; /* NULL: none are served yet */
    _Atomic(bool) removed;
    struct seeds seeds;
    struct discovery *discovery;
    bool joined;              /* at this start */
    bool creating;            /* the cluster, at this start */
    bool returning;           /* removed before this start, and not rejoined yet */
    uint64_t rejoin_after_us; /* pause after a failed attempt */
    _Atomic(bool) restart;    /* is wanted, to rejoin */
    bool talking;             /* peers_start was called */
    bool behind; /* a directory was heard that found no room; the directory's loop's */
};

/* Both may be repeated. */
MUST_USE enum status cluster_open_tls(struct cluster *cluster, struct problem *problem);
MUST_USE enum status cluster_open_port(struct cluster *cluster, struct problem *problem);

/* Waits between two attempts. CANCELLED: the process was told to stop. */
MUST_USE enum status cluster_pause(struct problem *problem);
/* One attempt. Sets `joined`, the identity and the directory. */
MUST_USE enum status cluster_join_through(struct cluster *cluster, const char *address,
                                          struct problem *problem);
/* Asks the seeds until the node has `joined`, or is `creating` the cluster. A node that is not
 * waiting for one to be created can only join. */
MUST_USE enum status cluster_search(struct cluster *cluster, enum peers_waiting waiting,
                                    struct problem *problem);
/* With the runtime running: what `souk cluster init` does. */
MUST_USE enum status cluster_create(struct cluster *cluster, const char *client_address,
                                    struct problem *problem);
/* For a removed node that runs. */
bool cluster_should_rejoin(const struct cluster *cluster,
                           const struct directory *directory,
                           const struct probe_summary *summary);

#endif
