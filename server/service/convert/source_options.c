/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/source_options.h"

#include "server/runtime/runtime.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"
#include "shard/recommend/list_cache.h"
#include "shard/recommend/personal.h"

static uint32_t recommend_decay(int64_t percent)
{
    return (uint32_t)(percent * PERSONAL_DECAY_ONE / 100);
}

void source_options_set(struct recommend_plan *plan, const struct service *service)
{
    const struct settings *settings = service->settings;
    plan->bucket_count = plan->map->virtual_buckets;
    plan->neighbours = (struct recommend_neighbours_options){
        .candidates = (uint32_t)settings->neighbours_candidates,
        .neighbours = (uint32_t)settings->neighbours_kept,
        .clicks_max = (uint32_t)settings->neighbours_clicks,
        .positional = service_cluster_level(service) >= FEATURE_LEVEL_2};
    plan->walk = (struct recommend_walk_options){
        .customers = (uint32_t)settings->walk_customers,
        .nearest = (uint32_t)settings->walk_nearest,
        .power_quarters = (uint32_t)settings->walk_power_quarters,
        .power_hundredths = (uint32_t)settings->walk_power_hundredths,
        .window = (uint32_t)settings->walk_then_window,
        .seeds_max = (uint32_t)settings->walk_seeds,
        .decay_percent = (uint32_t)settings->walk_seed_decay_percent,
        .then_decay_percent = (uint32_t)settings->walk_then_seed_decay_percent,
        .budget = (uint32_t)settings->walk_budget};
    plan->buy_again.basket_ms = settings->buy_again_basket_hours * 60 * 60 * 1000;
    plan->buy_again.group_baskets = (uint32_t)settings->buy_again_group;
    plan->buy_again.within_decay = recommend_decay(settings->buy_again_within_percent);
    plan->buy_again.across_decay = recommend_decay(settings->buy_again_across_percent);
    plan->buy_again.due_percent = (uint32_t)settings->buy_again_due_percent;
    plan->buy_again.popular_percent = (uint32_t)settings->buy_again_popular_percent;
    plan->lists.max_age_us = list_cache_max_age_us(runtime_lists(service->runtime));
    plan->content_reach = (uint32_t)settings->content_reach;
    plan->arrivals.days = (uint32_t)settings->arrivals_days;
    plan->arrivals.explored_percent = (uint32_t)settings->arrivals_explored_percent;
}
