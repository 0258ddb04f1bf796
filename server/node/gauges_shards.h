/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The per-shard metrics of the replicas on this node. gauges.c collects a round of samples and
 * publishes it whole, so a replica that has left the node leaves the metrics too.
 */
#ifndef SOUK_SERVER_NODE_GAUGES_SHARDS_H
#define SOUK_SERVER_NODE_GAUGES_SHARDS_H

#include <pthread.h>

#include "shard/base/buffer.h"

struct replica_status;

struct gauges_shards {
    struct buffer round;     /* samples being collected; the collector's alone */
    pthread_mutex_t lock;    /* of `published` */
    struct buffer published; /* the last complete round */
};

void gauges_shards_init(struct gauges_shards *shards);
void gauges_shards_close(struct gauges_shards *shards);

/* One collector at a time. */
void gauges_shards_begin(struct gauges_shards *shards);
void gauges_shards_add(struct gauges_shards *shards, const struct replica_status *status);
void gauges_shards_publish(struct gauges_shards *shards);

/* Appends the published round as Prometheus text. Any thread. */
void gauges_shards_render(struct gauges_shards *shards, struct buffer *out);

#endif
