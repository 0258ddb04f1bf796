/* SPDX-License-Identifier: Apache-2.0 */
/* A query's locations as a hash set, since a read tests each level or movement against them. */
#ifndef SOUK_SHARD_INVENTORY_QUERY_LOCATION_SET_H
#define SOUK_SHARD_INVENTORY_QUERY_LOCATION_SET_H

#include "shard/inventory/query.h"

enum {
    LOCATION_SET_COUNT_MIN = 9, /* fewer are compared one by one */
    LOCATION_SET_SLOTS = 2048,
};

struct location_set {
    uint64_t hash_seed;
    uint16_t slots[LOCATION_SET_SLOTS]; /* 1 + a place in location_ids; 0: free */
};

/* Fills `set` and attaches it to the query, if that has enough locations to gain by it. */
void location_set_attach(struct location_set *set, uint64_t hash_seed,
                         struct inventory_query *query);
/* Whether the id is one of the query's location_ids. */
bool location_set_has(const struct inventory_query *query, struct slice location_id);

struct level_row;
struct sku_row;

/* Levels of one SKU, in their order. */
struct level_list {
    struct level_row *const *levels;
    uint32_t count;
    struct level_row *found[LOCATION_SET_COUNT_MIN];
};

/* Lists at least the levels at the locations; no ids stand for all. A few are found by bisection. */
void level_list_init(struct level_list *list, const struct sku_row *sku,
                     const struct slice *location_ids, uint32_t location_count);

/* For a walk in order: it prefetches a later level. */
struct level_row *level_list_at(const struct level_list *list, uint32_t at);

#endif
