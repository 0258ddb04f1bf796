/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a node within its memory budget. Once a second it measures the local replicas and the
 * process, reads the cluster's limits, and tells each shard what it may keep (allowance.h).
 * It also sets the gauges of memory and limits. It runs on the shard loops.
 */
#ifndef SOUK_SERVER_NODE_GOVERNOR_H
#define SOUK_SERVER_NODE_GOVERNOR_H

#include <stdint.h>

struct governor;
struct runtime;
struct settings;
struct shard_map;

/* All are borrowed until governor_free. */
struct governor_options {
    struct runtime *runtime;
    const struct shard_map *map;
    const struct settings *settings;
    uint64_t node_id;
    uint64_t budget_bytes;
};

struct governor *governor_start(const struct governor_options *options);
/* Stop it before the runtime stops, and free it after. Both accept NULL. */
void governor_stop(struct governor *governor);
void governor_free(struct governor *governor);

#endif
