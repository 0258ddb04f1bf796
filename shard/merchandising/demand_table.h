/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The forecast daily demand of every SKU by location. A forecast reads the ledger, which a request
 * has no time for, so the node that evaluates days of cover keeps this copy.
 */
#ifndef SOUK_SHARD_MERCHANDISING_DEMAND_TABLE_H
#define SOUK_SHARD_MERCHANDISING_DEMAND_TABLE_H

#include <stdatomic.h>

#include "shard/base/hash.h"
#include "shard/inventory/query/item_facts.h"

enum {
    DEMAND_TABLE_PLENTY_MAX = 1000,
    DEMAND_NO_SUPPLIER = UINT16_MAX,
};

/* One SKU at one location. */
struct demand_level {
    uint64_t place; /* demand_place */
    int64_t daily;  /* in ITEM_DEMAND_ONE, with that of the locations that it supplies */
    uint16_t supplier; /* index of the SKU's nearest level that includes this one */
};

/* Ascending; none: all locations. */
struct demand_places {
    const uint64_t *places;
    uint32_t count;
};

static inline uint64_t demand_place(struct slice location_id)
{
    return hash64(location_id, 0);
}

struct demand_table;
struct demand_table *demand_table_new(uint64_t bytes_max);
void demand_table_free(struct demand_table *table);            /* NULL is fine */
uint64_t demand_table_bytes(const struct demand_table *table); /* NULL: 0 */
/* SKUs come in ascending order of their hashes. `available` is at all locations. False: there is no
 * room, so the SKU has no known demand. */
bool demand_table_add(struct demand_table *table, uint64_t sku_hash, int64_t available,
                      const struct demand_level *levels, uint16_t count);
/* After the last SKU. */
void demand_table_finish(struct demand_table *table);
/* Each location counts once, also if its supplier is among them. May be ITEM_DEMAND_UNKNOWN. */
int64_t demand_table_daily(const struct demand_table *table, uint64_t sku_hash,
                           struct demand_places at);
/* Writes the SKUs that had the most days of cover, at most DEMAND_TABLE_PLENTY_MAX, and returns how
 * many. */
uint32_t demand_table_plenty(const struct demand_table *table, uint64_t *out_hashes);

/* Those two on the node's current table; any thread. Without one, nothing is known. */
struct demand_source {
    int64_t (*daily)(struct demand_source *source, uint64_t sku_hash,
                     struct demand_places at);
    uint32_t (*plenty)(struct demand_source *source, uint64_t *out_hashes);
    uint64_t hash_seed;   /* of SKU ids */
    _Atomic(bool) wanted; /* by the current document */
};

#endif
