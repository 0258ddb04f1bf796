/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs splits (shard/placement/split.h) while this node leads the directory: it begins those
 * that the spec asks for, and takes any running one to its end. It remembers nothing that the
 * next leader would need.
 *
 * Lives on the directory's loop. Started after the runtime, freed after it.
 */
#ifndef SOUK_SERVER_NODE_SPLITTER_H
#define SOUK_SERVER_NODE_SPLITTER_H

#include "server/coordinator/shard_map.h"
#include "server/runtime/runtime.h"

struct splitter;

/* `map` is the one the node started with, and outlives the splitter. */
struct splitter *splitter_start(struct runtime *runtime, const struct shard_map *map,
                                uint64_t node_id);
void splitter_free(struct splitter *splitter); /* NULL is fine */

#endif
