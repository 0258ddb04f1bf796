/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readiness: has this node caught up, and can it serve? One state feeds /health/ready,
 * grpc.health.v1, GetCluster and the souk_ready gauge.
 *
 *     STARTING --> NO_QUORUM <--> CATCHING_UP --> READY      any state --> REMOVED, STOPPING
 *         |            ^----------------------------'|
 *         '--------- a standalone node ------------->'
 *
 * A node has caught up when its replica of the directory, and then each of its other
 * replicas, has applied what its leader had committed when asked; that includes replicas
 * which it is about to get for shards that lack one. Replicas that arrive later do not make
 * it unready, and neither does one shard without a quorum: that shard fails alike on every
 * node, and the other shards still work.
 *
 * A node that has caught up is CUT_OFF while a shard has a leader that other replicas follow and
 * that this node cannot reach. A node that alone holds every shard needs no quorum of the directory.
 *
 * Runs on a thread of its own. health_state is for any thread, the rest for the main thread.
 */
#ifndef SOUK_SERVER_NODE_HEALTH_H
#define SOUK_SERVER_NODE_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct cluster;
struct health;
struct rpc_server;
struct runtime;
struct settings;

enum health_state {
    HEALTH_STARTING,
    HEALTH_NO_QUORUM,
    HEALTH_CATCHING_UP,
    HEALTH_READY,
    HEALTH_CUT_OFF,
    HEALTH_REMOVED,
    HEALTH_STOPPING,
};

/* All of these outlive health_stop. */
struct health_options {
    const struct settings *settings;
    struct runtime *runtime;
    struct cluster *cluster;
    struct rpc_server *server; /* the client port */
    uint64_t node_id;
};

struct health *health_new(void);
/* A standalone node is ready when this returns. */
void health_start(struct health *health, const struct health_options *options);
/* Reports STOPPING at once, then waits for the thread. Fine without health_start. */
void health_stop(struct health *health);
void health_free(struct health *health); /* NULL is fine */

enum health_state health_state(const struct health *health);
/* Whether the replica of the metadata group has caught up at some time since the start. Any thread. */
bool health_metadata_seen(const struct health *health);
/* One line for an operator. */
const char *health_text(enum health_state state);

#endif
