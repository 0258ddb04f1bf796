/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metrics that are a state and not a count: once a second every replica here is asked
 * for its status, one after the other. The sums omit the metadata group.
 */
#ifndef SOUK_SERVER_NODE_GAUGES_H
#define SOUK_SERVER_NODE_GAUGES_H

#include <stdint.h>

struct buffer;
struct gauges;
struct runtime;
struct shard_map;

/* Both outlive the gauges. */
struct gauges *gauges_start(struct runtime *runtime, const struct shard_map *map,
                            uint64_t node_id);
/* Appends the per-shard metrics of the last round as Prometheus text. Any thread. */
void gauges_render(struct gauges *gauges, struct buffer *out);
/* Before runtime_stop. NULL is fine. */
void gauges_stop(struct gauges *gauges);
/* After runtime_stop. NULL is fine. */
void gauges_free(struct gauges *gauges);

#endif
