/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/stock_cache.h"

#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    CACHED_CHANNELS_MAX = 32,
    CACHED_TOTAL_SETS = 4096, /* by SKU number */
    CACHED_TOTAL_WAYS = 2,
    CACHED_TOTAL_LEVELS_MIN = 8,
};

struct cached_channel {
    uint64_t key;
    uint64_t used;
    struct buffer name;
    bool backorders;
    roaring_bitmap_t *skus;
};

struct cached_total {
    uint64_t key;
    uint32_t number; /* 0: free */
    struct stock_total total;
};

struct stock_cache {
    struct cached_channel channels[CACHED_CHANNELS_MAX];
    unsigned channel_count;
    uint64_t clock;
    struct cached_total (
        *totals)[CACHED_TOTAL_WAYS]; /* newest first; NULL until one is put */
};

struct stock_cache *stock_cache_new(void)
{
    return memory_zalloc(sizeof(struct stock_cache));
}

static void cached_channel_close(struct cached_channel *channel)
{
    buffer_close(&channel->name);
    roaring_bitmap_free(channel->skus);
}

void stock_cache_clear(struct stock_cache *cache)
{
    while (cache->channel_count > 0) {
        cached_channel_close(&cache->channels[--cache->channel_count]);
    }
    free(cache->totals);
    cache->totals = NULL;
}

void stock_cache_free(struct stock_cache *cache)
{
    stock_cache_clear(cache);
    free(cache);
}

uint64_t stock_cache_bytes(const struct stock_cache *cache)
{
    uint64_t bytes =
        cache->totals != NULL ? CACHED_TOTAL_SETS * sizeof *cache->totals : 0;
    for (unsigned i = 0; i < cache->channel_count; i++) {
        bytes += roaring_bitmap_portable_size_in_bytes(cache->channels[i].skus);
    }
    return bytes;
}

/* The feature level is part of it, because it decides whether transit locations sell. */
static uint64_t demand_key(const struct inventory *inventory,
                           const struct inventory_demand *demand)
{
    return state_hash(inventory, demand->channel) + demand->allow_backorder +
           2 * (uint64_t)inventory->apply.position.feature_level;
}

/* --- Bitmaps --------------------------------------------------------------------------- */

static void cached_channel_follow(struct cached_channel *channel,
                                  const struct level_row *level)
{
    const struct sku_row *sku = level->sku;
    const struct slice name = buffer_slice(&channel->name);
    if (!location_sells(level->location, name, false)) {
        return;
    }
    bool stocked = level->indexed[channel->backorders];
    for (uint32_t i = 0; !stocked && i < sku->level_count; i++) {
        stocked = sku->levels[i]->indexed[channel->backorders] &&
                  location_sells(sku->levels[i]->location, name, false);
    }
    (stocked ? roaring_bitmap_add : roaring_bitmap_remove)(channel->skus,
                                                           sku->indexed.number);
}

static struct cached_channel *cached_channel_take(struct stock_cache *cache)
{
    if (cache->channel_count < CACHED_CHANNELS_MAX) {
        return &cache->channels[cache->channel_count++];
    }
    struct cached_channel *oldest = cache->channels;
    for (unsigned i = 1; i < CACHED_CHANNELS_MAX; i++) {
        oldest = cache->channels[i].used < oldest->used ? &cache->channels[i] : oldest;
    }
    cached_channel_close(oldest);
    return oldest;
}

const roaring_bitmap_t *stock_cache_skus(const struct inventory *inventory,
                                         const struct inventory_demand *demand)
{
    struct stock_cache *cache = sku_index_stock(inventory->index);
    const uint64_t key = demand_key(inventory, demand);
    for (unsigned i = 0; i < cache->channel_count; i++) {
        if (cache->channels[i].key == key) {
            cache->channels[i].used = ++cache->clock;
            return cache->channels[i].skus;
        }
    }
    struct cached_channel *channel = cached_channel_take(cache);
    *channel = (struct cached_channel){.key = key,
                                       .used = ++cache->clock,
                                       .backorders = demand->allow_backorder,
                                       .skus = roaring_bitmap_create()};
    ASSERT(channel->skus != NULL);
    buffer_append_slice(&channel->name, demand->channel);
    for (const struct table_node *node = NULL;
         (node = table_next(&inventory->locations, node)) != NULL;) {
        if (location_sells(CONTAINER_OF(node, const struct location_row, node),
                           demand->channel, false)) {
            sku_index_unite(
                inventory->index,
                sku_index_stock_term(inventory->index, demand->allow_backorder, node->id),
                channel->skus);
        }
    }
    return channel->skus;
}

/* --- Totals ---------------------------------------------------------------------------- */

/* NULL if the total is not to be cached. */
static const struct inventory *total_inventory(const struct sku_row *sku,
                                               const struct inventory_query *query)
{
    const bool plain = query->location_count == 0 && !query->with_held &&
                       query->hold_id_count == 0 && !query->demand.allow_backorder;
    return plain && sku->level_count >= CACHED_TOTAL_LEVELS_MIN
               ? sku->levels[0]->location->inventory
               : NULL;
}

bool stock_cache_get_total(const struct sku_row *sku, const struct inventory_query *query,
                           struct stock_total *out_total)
{
    const struct inventory *inventory = total_inventory(sku, query);
    if (inventory == NULL || sku_index_stock(inventory->index)->totals == NULL) {
        return false;
    }
    const uint32_t number = sku->indexed.number;
    const struct cached_total *set =
        sku_index_stock(inventory->index)->totals[number % CACHED_TOTAL_SETS];
    for (unsigned way = 0; way < CACHED_TOTAL_WAYS; way++) {
        if (set[way].number == number &&
            set[way].key == demand_key(inventory, &query->demand)) {
            *out_total = set[way].total;
            return true;
        }
    }
    return false;
}

void stock_cache_put_total(const struct sku_row *sku, const struct inventory_query *query,
                           struct stock_total total)
{
    const struct inventory *inventory = total_inventory(sku, query);
    const uint32_t number = sku->indexed.number;
    if (inventory == NULL || sku_index_summaries(inventory->index)[number].allotted) {
        return;
    }
    struct stock_cache *cache = sku_index_stock(inventory->index);
    if (cache->totals == NULL) {
        cache->totals = memory_zalloc(CACHED_TOTAL_SETS * sizeof *cache->totals);
    }
    struct cached_total *set = cache->totals[number % CACHED_TOTAL_SETS];
    if (set->number != 0) {
        memmove(set + 1, set, (CACHED_TOTAL_WAYS - 1) * sizeof *set);
    }
    *set = (struct cached_total){demand_key(inventory, &query->demand), number, total};
}

void stock_cache_follow(struct stock_cache *cache, const struct level_row *level,
                        bool terms_changed)
{
    const uint32_t number = level->sku->indexed.number;
    for (unsigned way = 0; cache->totals != NULL && way < CACHED_TOTAL_WAYS; way++) {
        struct cached_total *cached = &cache->totals[number % CACHED_TOTAL_SETS][way];
        cached->number = cached->number == number ? 0 : cached->number;
    }
    for (unsigned i = 0; terms_changed && i < cache->channel_count; i++) {
        cached_channel_follow(&cache->channels[i], level);
    }
}
