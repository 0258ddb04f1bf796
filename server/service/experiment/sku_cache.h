/* SPDX-License-Identifier: Apache-2.0 */
/* The brands, categories and costs of the SKUs that one report meets, each looked up once. */
#ifndef SOUK_SERVER_SERVICE_EXPERIMENT_SKU_CACHE_H
#define SOUK_SERVER_SERVICE_EXPERIMENT_SKU_CACHE_H

#include "server/coordinator/shard_map.h"
#include "shard/base/map.h"
#include "shard/replica/work.h"

/* An unknown SKU has only its id. */
struct cached_sku {
    struct map_node node;
    struct slice sku_id;
    struct slice brand;
    struct slice category; /* the path, joined by " > " */
    struct inventory_money cost;
    struct slice costed_prices; /* its list prices that have a cost; price_book.h */
    struct slice kit;           /* its parts, which are in the cache too; kit.h */
};

struct sku_cache {
    struct arena arena;
    struct map skus;
    uint64_t seed;
    struct cached_sku **pending; /* not looked up yet; the last `asked` are being */
    size_t pending_count;
    size_t pending_capacity;
    size_t asked;
    size_t ask_max;
};

/* `seed` is the cluster's hash seed. */
void sku_cache_init(struct sku_cache *cache, uint64_t seed);
void sku_cache_close(struct sku_cache *cache);
/* A SKU that is new to the cache becomes pending. */
const struct cached_sku *sku_cache_get(struct sku_cache *cache, struct slice sku_id);
/* A query for some of the pending SKUs, and the id of its shard. The arena has no limit. */
uint64_t sku_cache_ask(struct sku_cache *cache, const struct shard_map *map,
                       struct arena *arena, struct replica_query *out_query);
/* Halves the later queries, after an answer was too large. False if it had one SKU. */
bool sku_cache_ask_less(struct sku_cache *cache);
void sku_cache_take(struct sku_cache *cache, const struct inventory_answer *answer);

/* The cost of one unit that was sold at a time; it has no currency if it is not known. A purchase does not
 * name its price list, so docs/experiments.md states which cost counts. */
struct inventory_money cached_sku_cost(const struct sku_cache *cache,
                                       const struct cached_sku *sku, const char *currency,
                                       int64_t at_ms);

#endif
