/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/seeds.h"

#include "server/pipeline/tier.h"
#include "shard/recommend/adapt.h"
#include "shard/recommend/habits.h"

enum {
    SEED_WEIGHT = 1000,
    HISTORY_SEEDS_MIN = 3, /* kept whatever they cost */
    /* A SKU is rarely bought if it has fewer customers, or if its walk reads fewer items. */
    LISTED_CUSTOMERS_MIN = 8,
    LISTED_READS_MIN = 500,
};

uint32_t seeds_count_from(const struct stage_seeds *seeds,
                          enum recommend_seed_origin origin)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < seeds->count; i++) {
        count += seeds->origins[i] == origin;
    }
    return count;
}

void seeds_weigh(const struct stage_seeds *seeds, uint32_t decay_percent,
                 uint32_t out_weights[static RECOMMEND_FLOW_SEEDS_MAX])
{
    for (uint32_t i = 0; i < seeds->count; i++) {
        uint32_t weight = i == 0 || seeds->origins[i] != seeds->origins[i - 1]
                              ? SEED_WEIGHT
                              : (out_weights[i - 1] * decay_percent + 50) / 100;
        out_weights[i] = weight > 0 ? weight : 1;
    }
}

uint64_t seeds_sku(const struct stage_seeds *seeds, uint64_t item)
{
    for (uint32_t i = 0; i < seeds->count; i++) {
        if (seeds->hashes[i] == item) {
            return seeds->skus[i];
        }
    }
    for (uint32_t i = seeds->click_count; i-- > 0;) {
        if (seeds->clicks[i] == item) {
            return seeds->click_skus[i];
        }
    }
    return item;
}

/* `named` is what the request or the event had for the item. */
static void seed_add(struct stage_seeds *self, uint64_t sku_hash, uint64_t named,
                     enum recommend_seed_origin origin, uint32_t limit)
{
    if (self->count < limit &&
        !hash_list_has((struct hash_list){self->hashes, self->count}, sku_hash)) {
        self->hashes[self->count] = sku_hash;
        self->skus[self->count] = named != 0 ? pooling_sku(self->pooling, named) : 0;
        self->origins[self->count++] = origin;
    }
}

static double seeds_history_length(struct stage_seeds *self,
                                   const struct degree_table *degrees)
{
    self->history_length =
        self->history_length > 0 ? self->history_length : habit_length(degrees);
    return self->history_length;
}

/* The number of histories that walks from the seeds visit. */
static double seeds_visits(const struct stage_seeds *self,
                           const struct degree_table *degrees)
{
    int64_t visits = 0;
    for (uint32_t i = 0; i < self->walk_count; i++) {
        int64_t degree = degree_table_items(degrees, self->hashes[i]);
        visits += degree < self->walk_customers ? degree : self->walk_customers;
    }
    return (double)visits;
}

/* Where histories are long, fewer customers are visited per seed. If one per bucket is still too
 * many, the oldest seeds are dropped. */
static void seeds_fit_budget(struct stage_seeds *self, const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    const struct degree_table *degrees =
        env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS];
    uint32_t history = seeds_count_from(self, RECOMMEND_SEED_HISTORY);
    double visits_max = plan->walk.budget / seeds_history_length(self, degrees);
    if (plan->placement->adaptive && self->history->action_count > 0) {
        visits_max *= adapt_walk_budget(habit_share(degrees, HABIT_REPEATS));
    }
    while (self->walk_customers > plan->bucket_count &&
           seeds_visits(self, degrees) > visits_max) {
        self->walk_customers = (self->walk_customers + 1) / 2;
    }
    for (; history > HISTORY_SEEDS_MIN && seeds_visits(self, degrees) > visits_max;
         history--) {
        self->walk_count--;
    }
}

int64_t seeds_listed_from(double history_length)
{
    int64_t least = (int64_t)(LISTED_READS_MIN / history_length);
    return least > LISTED_CUSTOMERS_MIN ? least : LISTED_CUSTOMERS_MIN;
}

/* Seeds that are too old to weigh in the walks still tell the ranker what the customer likes. */
static void seeds_add_older(struct stage_seeds *self, const struct recommend_plan *plan)
{
    const uint32_t count = self->count;
    const uint32_t limit = stage_min(2 * plan->walk.seeds_max, RECOMMEND_FLOW_SEEDS_MAX);
    if (!stage_ranks_by_lists(plan) || plan->lists.current) {
        return;
    }
    for (uint32_t i = self->history->action_count; self->count < limit && i-- > 0;) {
        seed_add(self, self->history->actions[i].sku_hash, 0, RECOMMEND_SEED_HISTORY,
                 limit);
    }
    self->older_count = self->count - count;
    self->count = count;
}

/* A rare seed that the walk without lists would drop is kept while the budget lasts. */
static void seeds_choose_listed(struct stage_seeds *self, const struct stage_env *env)
{
    const struct degree_table *degrees =
        env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS];
    if (degree_table_count(degrees, 0) == 0) {
        return;
    }
    const int64_t least = seeds_listed_from(seeds_history_length(self, degrees));
    const uint32_t budget = env->plan->walk.budget;
    double visits_left = budget / self->history_length;
    seeds_add_older(self, env->plan);
    for (uint32_t i = 0; i < self->count + self->older_count; i++) {
        const int64_t degree = degree_table_items(degrees, self->hashes[i]);
        if (degree >= least) {
            self->listed |= UINT64_C(1) << i;
        } else if (i < self->walk_count || budget == 0 || (double)degree <= visits_left) {
            self->rare |= UINT64_C(1) << i;
            visits_left -= (double)degree;
        }
    }
}

static void seeds_choose_clicks(struct stage_seeds *self, uint32_t limit)
{
    struct hash_list session = self->history->clicks;
    uint32_t count =
        stage_min(session.count > 0 ? session.count
                                    : seeds_count_from(self, RECOMMEND_SEED_REQUEST),
                  limit);
    for (uint32_t i = 0; i < count; i++) {
        self->clicks[i] = session.count > 0 ? session.hashes[session.count - count + i]
                                            : self->hashes[count - 1 - i];
        self->click_skus[i] =
            session.count > 0
                ? pooling_sku(
                      self->pooling,
                      self->pooling->history->clicks.hashes[session.count - count + i])
                : self->skus[count - 1 - i];
    }
    self->click_count = count;
}

static enum status seeds_start(void *stage, struct stage_env *env)
{
    struct stage_seeds *self = stage;
    const struct stage_history *history = self->history = &self->pooling->items,
                               *named = self->pooling->history;
    const struct recommend_plan *plan = env->plan;
    bool blend = context_needs(plan, RECOMMEND_NEEDS_HISTORY);
    uint32_t limit = plan->walk.seeds_max;
    /* A long session leaves half of the seeds to the history. */
    uint32_t click_limit = blend && history->action_count > 0 ? limit - limit / 2 : limit;
    self->click_origin = plan->session_item_count > 0 ? RECOMMEND_SEED_SESSION_ITEMS
                                                      : RECOMMEND_SEED_RECORDED_SESSION;
    for (uint32_t i = 0; i < plan->seed_count; i++) {
        seed_add(self, pooling_item_of_id(self->pooling, plan->seeds[i]), plan->seeds[i],
                 RECOMMEND_SEED_REQUEST, limit);
    }
    for (uint32_t i = blend || self->count == 0 ? history->clicks.count : 0; i-- > 0;) {
        seed_add(self, history->clicks.hashes[i], named->clicks.hashes[i],
                 self->click_origin, click_limit);
    }
    for (uint32_t i = blend || self->count == 0 ? history->action_count : 0;
         self->count < limit && i-- > 0;) {
        seed_add(self, history->actions[i].sku_hash, named->actions[i].sku_hash,
                 RECOMMEND_SEED_HISTORY, limit);
    }
    self->walk_count = self->count;
    self->walk_customers = plan->walk.customers;
    if (plan->walk.budget > 0 && self->count > 1 &&
        (blend || self->origins[0] == RECOMMEND_SEED_HISTORY)) {
        seeds_fit_budget(self, env);
    }
    if (stage_uses_lists(plan) && (!plan->lists.current || stage_ranks_by_lists(plan)) &&
        self->count > 0 && !plan->degraded) {
        seeds_choose_listed(self, env);
    }
    self->count = self->listed != 0 ? self->count : self->walk_count;
    seeds_choose_clicks(self, plan->neighbours.clicks_max);
    const bool present[] = {[RECOMMEND_NEEDS_NOTHING] = true,
                            [RECOMMEND_NEEDS_CLICKS] = self->click_count > 0,
                            [RECOMMEND_NEEDS_SEEDS] = self->count > 0,
                            [RECOMMEND_NEEDS_HISTORY] = history->action_count > 0,
                            [RECOMMEND_NEEDS_QUERY] =
                                plan->query.size > 0 || plan->is_search};
    for (uint32_t i = 0; i < plan->placement->source_count; i++) {
        enum recommend_source source = plan->placement->sources[i].source;
        self->sources |= (uint32_t)present[recommend_source_needs(source)] << source;
    }
    self->sources &=
        plan->feature_level >= FEATURE_LEVEL_3 ? UINT32_MAX : ~SOURCE_BIT(WORDS);
    self->sources &= plan_is_sorted(plan) ? SOURCE_BIT(QUERY) : UINT32_MAX;
    if (plan->degraded) {
        const uint32_t kept = SOURCE_BIT(TRENDING) | SOURCE_BIT(POPULAR) |
                              SOURCE_BIT(RECENTLY_VIEWED) | SOURCE_BIT(QUERY);
        self->degraded = (tier_sources(plan->placement, 0, UINT32_MAX) & ~kept) != 0;
        self->sources &= kept;
    }
    return STATUS_OK;
}

const struct stage_ops stage_seeds_ops = {.start = seeds_start};
