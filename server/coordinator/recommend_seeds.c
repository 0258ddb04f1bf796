/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The seeds of a recommendation: the items of the request, the session's clicks and the
 * customer's history, in this order and newest first. A placement that uses the history takes
 * all three, so that a page view adds to what is known. The others take the first that is
 * there.
 */
#include "server/coordinator/recommend_flow_private.h"
#include "shard/recommend/adapt.h"
#include "shard/recommend/habits.h"

enum {
    HISTORY_SEEDS_MIN = 3, /* kept whatever they cost */
};

static void seed_add(struct recommend_flow *flow, uint64_t sku_hash,
                     enum recommend_seed_origin origin, uint32_t most)
{
    if (flow->seed_count >= most) {
        return;
    }
    for (uint32_t i = 0; i < flow->seed_count; i++) {
        if (flow->seed_hashes[i] == sku_hash) {
            return;
        }
    }
    flow->seed_hashes[flow->seed_count] = sku_hash;
    flow->seeds[flow->seed_count++] = (struct recommend_seed){sku_hash, origin};
}

uint32_t recommend_seeds_count(const struct recommend_flow *flow,
                               enum recommend_seed_origin origin)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < flow->seed_count; i++) {
        count += flow->seeds[i].origin == origin;
    }
    return count;
}

/* The histories that walks from the seeds visit. */
static double seeds_visits(const struct recommend_flow *flow)
{
    const struct degree_table *degrees =
        flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS];
    int64_t visits = 0;
    for (uint32_t i = 0; i < flow->seed_count; i++) {
        int64_t held = degree_table_items(degrees, flow->seed_hashes[i]);
        visits += held < flow->walk_customers ? held : flow->walk_customers;
    }
    return (double)visits;
}

/*
 * Where histories are long, fewer customers are visited per seed; when one per bucket is
 * still too many, the oldest seeds go. Degrees decide it, which are the same on any number
 * of shards. Halving keeps the distinct sample sizes few, for the cache of walks.
 */
static void seeds_fit_budget(struct recommend_flow *flow)
{
    uint32_t buckets = flow->plan.bucket_count;
    uint32_t history = recommend_seeds_count(flow, RECOMMEND_SEED_HISTORY);
    const struct degree_table *degrees =
        flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS];
    double visits_max = flow->plan.walk.budget / habit_length(degrees);
    if (flow->plan.placement->adaptive && flow->action_count > 0) {
        visits_max *= adapt_walk_budget(habit_share(degrees, HABIT_REPEATS));
    }
    while (flow->walk_customers > buckets && seeds_visits(flow) > visits_max) {
        flow->walk_customers = (flow->walk_customers + 1) / 2;
    }
    for (; history > HISTORY_SEEDS_MIN && seeds_visits(flow) > visits_max; history--) {
        flow->seed_count--;
    }
}

void recommend_seeds_make(struct recommend_flow *flow, bool blend)
{
    const struct recommend_plan *plan = &flow->plan;
    uint32_t most = plan->walk.seeds_max;
    enum recommend_seed_origin clicks = recommend_clicks_origin(flow);
    /* A long session leaves half of the seeds to the history. */
    uint32_t before_history = blend && flow->action_count > 0 ? most - most / 2 : most;
    for (uint32_t i = 0; i < plan->seed_count; i++) {
        seed_add(flow, plan->seeds[i], RECOMMEND_SEED_REQUEST, most);
    }
    for (uint32_t i = blend || flow->seed_count == 0 ? flow->click_count : 0; i-- > 0;) {
        seed_add(flow, flow->clicks[i], clicks, before_history);
    }
    for (uint32_t i = blend || flow->seed_count == 0 ? flow->action_count : 0; i-- > 0;) {
        seed_add(flow, flow->actions[i].sku_hash, RECOMMEND_SEED_HISTORY, most);
    }
    flow->walk_customers = plan->walk.customers;
    if (plan->walk.budget > 0 && flow->seed_count > 1 &&
        (blend || flow->seeds[0].origin == RECOMMEND_SEED_HISTORY)) {
        seeds_fit_budget(flow);
    }
}

void recommend_seeds_weights(const struct recommend_flow *flow, uint32_t decay_percent,
                             uint32_t out_weights[static RECOMMEND_FLOW_SEEDS_MAX])
{
    for (uint32_t i = 0; i < flow->seed_count; i++) {
        uint32_t weight = i == 0 || flow->seeds[i].origin != flow->seeds[i - 1].origin
                              ? RECOMMEND_FLOW_SEED_WEIGHT
                              : (out_weights[i - 1] * decay_percent + 50) / 100;
        out_weights[i] = weight > 0 ? weight : 1;
    }
}
