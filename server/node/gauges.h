/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metrics that are a state and not a count: once a second every replica here but the
 * directory's is asked how it stands, one after the other, and the sum is shown.
 */
#ifndef SOUK_SERVER_NODE_GAUGES_H
#define SOUK_SERVER_NODE_GAUGES_H

#include <stdint.h>

struct gauges;
struct runtime;
struct shard_map;

/* Both outlive the gauges. */
struct gauges *gauges_start(struct runtime *runtime, const struct shard_map *map, uint64_t node_id);
/* Before runtime_stop. NULL is fine. */
void gauges_stop(struct gauges *gauges);
/* After runtime_stop. NULL is fine. */
void gauges_free(struct gauges *gauges);

#endif
