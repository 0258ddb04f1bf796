/* SPDX-License-Identifier: Apache-2.0 */
/* Which location restocks which, and which ones sell. */
#ifndef SOUK_SHARD_FORECAST_SUPPLY_H
#define SOUK_SHARD_FORECAST_SUPPLY_H

#include "shard/base/arena.h"
#include "shard/inventory/types.h"

enum {
    SUPPLY_CHAIN_MAX = 16,
    SUPPLY_BUCKETS = 256,
};

/* Empty when zeroed. */
struct supply {
    struct supply_link *buckets[SUPPLY_BUCKETS];
};

/* Copies what it needs into an arena without a limit. */
void supply_add(struct supply *supply, const struct inventory_location *location,
                struct arena *arena);
bool supply_knows(const struct supply *supply, struct slice location_id);
/* False for a location that is disabled or in transit. */
bool supply_sells(const struct supply *supply, struct slice location_id);

/* The location's supplier, that one's supplier and so on, until one would repeat or be the location
 * itself. Returns their number. */
size_t supply_chain(const struct supply *supply, struct slice location_id,
                    struct slice out[SUPPLY_CHAIN_MAX]);

/* Empty levels for the suppliers, direct or not, that `levels` of one SKU have and that are not among
 * them. With a `location_id`, only for that one; without, not for vendors and those that do not sell.
 * Returns their number. The arena has no limit. */
size_t supply_missing_levels(const struct supply *supply,
                             const struct inventory_level *levels, size_t count,
                             struct slice location_id, struct arena *arena,
                             const struct inventory_level **out_levels);

#endif
