/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Submits the calls of the split driver (server/host/split_driver.h) and logs its steps.
 *
 * Lives on the directory's loop. Started after the runtime, freed after it.
 */
#ifndef SOUK_SERVER_NODE_SPLITTER_H
#define SOUK_SERVER_NODE_SPLITTER_H

#include "server/coordinator/shard_map.h"
#include "server/runtime/runtime.h"

struct splitter;

/* `map` is the one the node started with. */
struct splitter *splitter_start(struct runtime *runtime, const struct shard_map *map,
                                uint64_t node_id, uint64_t sku_max_bytes);
void splitter_free(struct splitter *splitter); /* NULL is fine */

#endif
