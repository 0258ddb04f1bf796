/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/recommend_plan.h"

#include "shard/recommend/personal.h"

void recommend_plan_init(struct recommend_plan *plan, const struct shard_map *map)
{
    *plan = (struct recommend_plan){
        .map = map,
        .placement = placement_at(PLACEMENT_SESSION),
        .bucket_count = map->virtual_buckets,
        .count = 20,
        .skus_per_item = 1,
        .stock = RECOMMEND_STOCK_VERIFIED,
        .neighbours = {.candidates = 1500,
                       .neighbours = 300,
                       .clicks_max = RECOMMEND_CLICKS_MAX,
                       .positional = true},
        .walk = {.customers = 2000,
                 .nearest = 1000,
                 .power_quarters = 1,
                 .power_hundredths = 15,
                 .window = 3,
                 .seeds_max = 20,
                 .decay_percent = 80,
                 .then_decay_percent = 60,
                 .budget = 40000},
        /* The decays .95 and .90 of TIFU-KNN, groups of seven baskets of a day. */
        .buy_again = {.kinds = PERSONAL_KINDS_BOUGHT,
                      .basket_ms = (int64_t)24 * 60 * 60 * 1000,
                      .group_baskets = 7,
                      .within_decay = PERSONAL_DECAY_ONE * 95 / 100,
                      .across_decay = PERSONAL_DECAY_ONE * 90 / 100,
                      .popular_percent = 90},
        .recently_viewed_kinds = PERSONAL_KINDS_VIEWED,
        .content_reach = CONTENT_TOKEN_REACH_DEFAULT,
        .arrivals = {.days = 30, .pool = ARRIVALS_POOL_MAX, .explored_percent = 10},
    };
}

void recommend_plan_cart_as_seeds(struct recommend_plan *plan)
{
    bool together = plan->placement->base == PLACEMENT_BOUGHT_TOGETHER;
    bool from_items = (plan->placement->exclusions & PLACEMENT_EXCLUDE_SEEN) != 0;
    plan->seed_count = plan->seeds_from_cart ? 0 : plan->seed_count;
    plan->seeds_from_cart =
        plan->seed_count == 0 && plan->session_item_count == 0 &&
        (together || (from_items && (!plan->has_actor || plan->no_personalization)));
    if (plan->seeds_from_cart) {
        plan->seeds = plan->excluded;
        plan->seed_ids = plan->excluded_ids;
        plan->seed_count = plan->excluded_count < RECOMMEND_FLOW_SEEDS_MAX
                               ? plan->excluded_count
                               : RECOMMEND_FLOW_SEEDS_MAX;
    }
}

struct listing_field plan_group_field(enum recommend_diversity kind, struct slice name)
{
    static const enum sku_term_field fields[] = {
        [RECOMMEND_DIVERSITY_ATTRIBUTE] = SKU_TERM_ATTRIBUTE,
        [RECOMMEND_DIVERSITY_OPTION] = SKU_TERM_OPTION,
        [RECOMMEND_DIVERSITY_BRAND] = SKU_TERM_BRAND,
        [RECOMMEND_DIVERSITY_CATEGORY] = SKU_TERM_CATEGORY_PATH,
        [RECOMMEND_DIVERSITY_PRODUCT] = SKU_TERM_PRODUCT,
    };
    return (struct listing_field){
        .field = fields[kind],
        .name = kind <= RECOMMEND_DIVERSITY_OPTION ? name : (struct slice){0}};
}
