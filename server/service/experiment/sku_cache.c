/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/experiment/sku_cache.h"

#include <stdlib.h>

#include "server/service/call/edge.h"
#include "shard/base/buffer.h"
#include "shard/base/memory.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/price_book.h"

enum {
    ASK_SKUS_MAX = 128,
};

void sku_cache_init(struct sku_cache *cache, uint64_t seed)
{
    *cache = (struct sku_cache){.seed = seed, .ask_max = ASK_SKUS_MAX};
    arena_init(&cache->arena, NULL, 0, 0);
    map_init(&cache->skus);
}

void sku_cache_close(struct sku_cache *cache)
{
    map_close(&cache->skus);
    arena_close(&cache->arena);
    free(cache->pending);
}

static bool cached_sku_is(const struct map_node *node, const void *sku_id)
{
    return slice_equal(((const struct cached_sku *)node)->sku_id,
                       *(const struct slice *)sku_id);
}

static struct cached_sku *sku_cache_find(const struct sku_cache *cache,
                                         struct slice sku_id)
{
    return (void *)map_find(&cache->skus, hash64(sku_id, cache->seed), cached_sku_is,
                            &sku_id);
}

const struct cached_sku *sku_cache_get(struct sku_cache *cache, struct slice sku_id)
{
    struct cached_sku *sku = sku_cache_find(cache, sku_id);
    if (sku == NULL) {
        sku = arena_zalloc(&cache->arena, sizeof *sku);
        sku->sku_id = arena_slice(&cache->arena, sku_id);
        map_insert(&cache->skus, &sku->node, hash64(sku_id, cache->seed));
        memory_reserve((void **)&cache->pending, &cache->pending_capacity,
                       cache->pending_count + 1, sizeof(struct cached_sku *));
        cache->pending[cache->pending_count++] = sku;
    }
    return sku;
}

uint64_t sku_cache_ask(struct sku_cache *cache, const struct shard_map *map,
                       struct arena *arena, struct replica_query *out_query)
{
    struct cached_sku **pending = cache->pending;
    size_t last = cache->pending_count - 1;
    unsigned shard = shard_map_find(map, SHARD_MAP_SKU, pending[last]->node.hash);
    struct slice *ids = arena_alloc(arena, ASK_SKUS_MAX * sizeof *ids);
    cache->asked = 0;
    for (size_t i = last + 1; i-- > 0 && cache->asked < cache->ask_max;) {
        struct cached_sku *sku = pending[i];
        if (shard_map_find(map, SHARD_MAP_SKU, sku->node.hash) == shard) {
            pending[i] = pending[last - cache->asked];
            pending[last - cache->asked] = sku;
            ids[cache->asked++] = sku->sku_id;
        }
    }
    *out_query =
        INVENTORY_READ(SKU_BATCH, .sku_ids = ids, .sku_count = (uint32_t)cache->asked);
    return shard_map_range(map, SHARD_MAP_SKU, shard)->shard_id;
}

bool sku_cache_ask_less(struct sku_cache *cache)
{
    cache->ask_max = cache->asked / 2;
    return cache->ask_max > 0;
}

static struct slice costed_prices(struct slice prices, struct arena *arena)
{
    struct buffer costed = {0};
    struct price_entry entry;
    while (price_entry_next(&prices, &entry)) {
        if (money_given(&entry.cost)) {
            price_entry_append(&costed, &entry);
        }
    }
    struct slice copy = arena_slice(arena, buffer_slice(&costed));
    buffer_close(&costed);
    return copy;
}

void sku_cache_take(struct sku_cache *cache, const struct inventory_answer *answer)
{
    struct buffer path = {0};
    cache->pending_count -= cache->asked;
    for (uint32_t i = 0; i < answer->sku_count; i++) {
        const struct inventory_sku *found = &answer->skus[i];
        struct cached_sku *sku = sku_cache_find(cache, found->sku_id);
        buffer_clear(&path);
        for (uint32_t level = 0; level < found->category_count; level++) {
            buffer_append_slice(&path, slice_from_string(level > 0 ? " > " : ""));
            buffer_append_slice(&path, found->categories[level]);
        }
        if (sku != NULL) {
            sku->cost = found->cost;
            sku->costed_prices = costed_prices(found->list_prices, &cache->arena);
            sku->brand = arena_slice(&cache->arena, found->brand);
            sku->category = arena_slice(&cache->arena, buffer_slice(&path));
            sku->kit = arena_slice(&cache->arena, found->kit);
        }
        struct slice kit = found->kit;
        for (struct kit_part part; kit_next(&kit, &part);) {
            (void)sku_cache_get(cache, part.sku_id);
        }
    }
    buffer_close(&path);
}

static struct inventory_money own_cost(const struct cached_sku *sku, const char *currency,
                                       int64_t at_ms)
{
    return price_cost_at(&sku->cost, sku->costed_prices, currency, at_ms);
}

struct inventory_money cached_sku_cost(const struct sku_cache *cache,
                                       const struct cached_sku *sku, const char *currency,
                                       int64_t at_ms)
{
    const struct inventory_money own = own_cost(sku, currency, at_ms), unknown = {0};
    struct slice kit = sku->kit;
    wide_money nanos = 0;
    if (money_given(&own) || kit.size == 0) {
        return own;
    }
    for (struct kit_part part; kit_next(&kit, &part);) {
        const struct inventory_money cost =
            own_cost(sku_cache_find(cache, part.sku_id), currency, at_ms);
        if (!money_given(&cost)) {
            return unknown;
        }
        nanos += money_nanos(&cost) * part.quantity;
    }
    return nanos / MONEY_NANOS <= INT64_MAX ? money_of(currency, nanos) : unknown;
}
