/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a channel can sell from all of its locations, so that a read need not visit every store: a bitmap of
 * SKUs per channel, and the totals of recently read SKUs. Reads fill the cache, and writes keep it exact.
 * Apply never reads it.
 *
 * Private to shard/inventory. Owner: the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_STOCK_CACHE_H
#define SOUK_SHARD_INVENTORY_STOCK_CACHE_H

#include "shard/inventory/query.h"

struct stock_cache;
struct inventory;
struct level_row;
struct location_row;
struct sku_row;
struct roaring_bitmap_s;

struct stock_total {
    int64_t available;
    int64_t best_available;
    const struct location_row *best; /* the first with most; NULL: none has any */
};

struct stock_cache *stock_cache_new(void);
void stock_cache_free(struct stock_cache *cache);
uint64_t stock_cache_bytes(const struct stock_cache *cache);
/* Call when a location changes. */
void stock_cache_clear(struct stock_cache *cache);
/* Call when a level changes, after its stock terms. `terms_changed`: it has gained or lost one. */
void stock_cache_follow(struct stock_cache *cache, const struct level_row *level,
                        bool terms_changed);

/* The numbers of the SKUs that have the demand's stock term at a location that sells to its channel.
 * Valid until the next call. */
const struct roaring_bitmap_s *stock_cache_skus(const struct inventory *inventory,
                                                const struct inventory_demand *demand);
/* False: the total is not cached. */
bool stock_cache_get_total(const struct sku_row *sku, const struct inventory_query *query,
                           struct stock_total *out_total);
/* Ignores a total that depends on more than the channel and the buckets, or that is cheap to compute. */
void stock_cache_put_total(const struct sku_row *sku, const struct inventory_query *query,
                           struct stock_total total);

#endif
