/* SPDX-License-Identifier: Apache-2.0 */
/* Which location restocks which. */
#ifndef SOUK_SHARD_FORECAST_SUPPLY_H
#define SOUK_SHARD_FORECAST_SUPPLY_H

#include "shard/base/arena.h"

enum {
    SUPPLY_CHAIN_MAX = 16,
    SUPPLY_BUCKETS = 256,
};

/* Empty when zeroed. */
struct supply {
    struct supply_link *buckets[SUPPLY_BUCKETS];
};

/* Copies both ids into an arena without a limit. */
void supply_add(struct supply *supply, struct slice location_id, struct slice supplier_id,
                struct arena *arena);

/* The location's supplier, that one's supplier and so on, until one would repeat or be the location
 * itself. Returns their number. */
size_t supply_chain(const struct supply *supply, struct slice location_id,
                    struct slice out[SUPPLY_CHAIN_MAX]);

#endif
