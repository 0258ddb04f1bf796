/* SPDX-License-Identifier: Apache-2.0 */
/* Between a layout, which is stored, and the map that routes by it. Pure. */
#ifndef SOUK_SERVER_COORDINATOR_SHARD_LAYOUT_H
#define SOUK_SERVER_COORDINATOR_SHARD_LAYOUT_H

#include "server/coordinator/shard_map.h"
#include "shard/placement/layout.h"

/* Fills an empty layout with the shards of a new store: equal ranges, SKU shards first. */
void shard_layout_even(struct layout *layout, uint32_t sku_shards,
                       uint32_t customer_shards);
/* Sets the ranges of an initialised map, and counts the splits into its version. INVALID as
 * shard_map_set. */
MUST_USE enum status shard_layout_to_map(const struct layout *layout,
                                         struct shard_map *map, struct problem *problem);
/* Fills an empty layout with the shards of a map. */
void shard_layout_of_map(const struct shard_map *map, struct layout *layout);

#endif
