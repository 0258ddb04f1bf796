/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/pooling.h"

enum {
    POOLING_REACH_FACTOR_MAX = 5,
};

uint64_t pooling_generation(const struct recommend_tables *tables,
                            const struct shard_map *map)
{
    uint64_t hash = 1;
    for (unsigned i = 0; i < shard_map_count(map, SHARD_MAP_CUSTOMER); i++) {
        const int64_t generation =
            degree_table_items_at(tables->degrees[RECOMMEND_DEGREES_POOLED_CUSTOMERS],
                                  HISTORIES_PLACE_GENERATION,
                                  shard_map_range(map, SHARD_MAP_CUSTOMER, i)->shard_id);
        if (generation == 0 && (tables->lacking >> i & 1) == 0) {
            return 0;
        }
        hash = hash_mix(hash + (uint64_t)generation) | 1;
    }
    return hash;
}

uint64_t pooling_sku(const struct stage_pooling *pooling, uint64_t hash)
{
    const struct variant_choice *choice = &pooling->choice;
    struct variant variant;
    return choice->products == NULL ||
                   product_map_variant(choice->products, hash, &variant)
               ? hash
               : variant_best(choice,
                              &(struct variant_query){
                                  .product = product_map_key(choice->products, hash)});
}

uint64_t pooling_item(const struct stage_pooling *pooling, uint64_t hash)
{
    return pooling->plan->by_product ? product_map_key(pooling->choice.products, hash)
                                     : hash;
}

uint64_t pooling_item_of_id(const struct stage_pooling *pooling, uint64_t hash)
{
    return pooling->plan->by_product ? pooling_item(pooling, hash)
                                     : pooling_sku(pooling, hash);
}

enum status pooling_item_set(const struct stage_pooling *pooling, struct sku_set skus,
                             struct arena *arena, struct sku_set *out_items)
{
    *out_items = skus;
    if (!pooling->plan->by_product || skus.count == 0) {
        return STATUS_OK;
    }
    uint64_t *keys = arena_copy(arena, skus.hashes, skus.count * sizeof *keys);
    TRY(stage_allocated(keys));
    product_map_keys(pooling->choice.products, keys, skus.count);
    *out_items = (struct sku_set){keys, hash_list_sort(keys, skus.count).count};
    return STATUS_OK;
}

static enum status pooling_translate(struct stage_pooling *self,
                                     const struct stage_env *env)
{
    const struct stage_history *history = self->history;
    const uint32_t clicks = history->clicks.count, count = clicks + history->action_count;
    uint64_t *items;
    TRY(STAGE_NEW(env, items, count));
    TRY(STAGE_NEW(env, self->items.actions, history->action_count));
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t hash = i < clicks ? history->clicks.hashes[i]
                                         : history->actions[i - clicks].sku_hash;
        items[i] = env->plan->by_product ? hash : pooling_sku(self, hash);
    }
    product_map_keys(self->choice.products, items, env->plan->by_product ? count : 0);
    self->items.clicks.hashes = items;
    for (uint32_t i = 0; i < history->action_count; i++) {
        self->items.actions[i] = history->actions[i];
        self->items.actions[i].sku_hash = items[clicks + i];
    }
    return STATUS_OK;
}

/* The stage `matches`, which stands in for `listing`, knows only SKUs. */
static bool pooling_fits_placement(const struct recommend_plan *plan)
{
    return stage_lists_matches(plan) ||
           (tier_sources(plan->placement, 0, UINT32_MAX) & SOURCE_BIT(QUERY)) == 0;
}

static enum status pooling_start(void *stage, struct stage_env *env)
{
    struct stage_pooling *self = stage;
    struct recommend_plan *plan = self->plan;
    self->items = *self->history;
    if (!product_map_has_variants(env->tables->products) ||
        plan->feature_level < FEATURE_LEVEL_5) {
        return STATUS_OK;
    }
    TRY(variant_choice_init(&self->choice, self->history, env));
    plan->lists.generation = stage_may_pool(env) && pooling_fits_placement(plan)
                                 ? pooling_generation(env->tables, plan->map)
                                 : 0;
    plan->by_product = plan->lists.generation != 0;
    if (plan->by_product) {
        for (enum recommend_degrees kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
            if (recommend_degrees_by_sku(kind) != kind) {
                self->tables->degrees[recommend_degrees_by_sku(kind)] =
                    self->tables->degrees[kind];
            }
        }
        plan->skus_per_item = stage_min(product_map_mean_variants(env->tables->products),
                                        POOLING_REACH_FACTOR_MAX);
        plan->content_reach =
            stage_min(plan->content_reach * plan->skus_per_item, CONTENT_TOKEN_REACH_MAX);
    }
    return pooling_translate(self, env);
}

const struct stage_ops stage_pooling_ops = {.start = pooling_start};
