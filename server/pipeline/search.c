/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/search.h"

#include "server/pipeline/public_evidence.h"
#include "server/pipeline/words.h"
#include "shard/recommend/evidence.h"

_Static_assert(RECOMMEND_FLOW_SEEDS_MAX <= 64, "a bit for each seed");

/* --- Queries --------------------------------------------------------------------------- */

static uint32_t content_wanted(const struct stage_search *self,
                               const struct recommend_plan *plan)
{
    uint32_t count = tier_list_length(self->tier, plan, SEARCH_CONTENT_BASE) +
                     self->exclusions->items.count;
    return plan->given_count > 0 ? RECOMMEND_COUNT_MAX
                                 : stage_min(count, RECOMMEND_COUNT_MAX);
}

static void query_content(struct stage_search *self, const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    const struct degree_table *degrees = env->tables->degrees[RECOMMEND_DEGREES_TOKENS];
    struct content_query *query = &self->sku.content;
    uint32_t weights[RECOMMEND_FLOW_SEEDS_MAX];
    *query = (struct content_query){
        .count = content_wanted(self, plan),
        .reach = plan->content_reach,
        .by_product = plan->by_product,
        .bucket_count = SHARD_MAP_VIRTUAL_BUCKETS,
        .buckets = UINT64_MAX,
    };
    seeds_weigh(self->seeds, plan->walk.then_decay_percent, weights);
    for (uint32_t i = 0; i < self->tokens->count; i++) {
        const struct recommend_tokens *tokens = &self->tokens->of_seed[i];
        if (tokens->token_count > 0) {
            query->seeds[query->seed_count++] =
                (struct content_seed){.sku_hash = self->seeds->hashes[i],
                                      .tokens = tokens->tokens,
                                      .token_count = tokens->token_count,
                                      .weight = weights[i]};
        }
    }
    /* An adaptive placement searches CONTENT in every answer, so its cost must not grow with the
     * catalogue. */
    if (plan->placement->adaptive && degrees != NULL) {
        content_query_bound(query, degrees);
    }
}

/* A sample size is divided among the buckets, so a small population that lies in a few buckets
 * would be undercounted. If the whole population fits into the sample, each bucket may therefore
 * take this many. `limit` is the most that a query takes over all buckets. */
static uint32_t bucket_sample(const struct recommend_plan *plan, uint32_t sample,
                              uint32_t limit)
{
    return stage_min(sample, limit / plan->bucket_count);
}

/* A linked visitor's events are evidence under their customer, next to what that customer bought. */
static bool asker_is_linked(const struct stage_search *self)
{
    return !persona_same(self->history->context->linked_to, (struct hash128){0});
}

static struct hash128 asker_in_evidence(const struct stage_search *self,
                                        const struct recommend_plan *plan)
{
    return asker_is_linked(self) ? self->history->context->linked_to
                                 : context_actor(plan);
}

/* The parts of a page have one session, so they send one query, with the column that the ranker needs. */
static bool search_shares_session(const struct stage_search *self,
                                  const struct recommend_plan *plan)
{
    return plan->page != NULL && self->history->clicks.count > 0;
}

static void search_reuse_neighbours(struct stage_search *self,
                                    const struct recommend_plan *plan)
{
    struct buffer bytes = {0};
    if ((self->customer.sources & SOURCE_BIT(NEIGHBOURS)) == 0 ||
        !search_shares_session(self, plan)) {
        return;
    }
    recommend_query_encode(&self->customer.neighbours, &bytes);
    self->neighbours_key =
        hash64(buffer_slice(&bytes), plan->map->hash_seed + plan->by_product) | 1;
    buffer_close(&bytes);
    if (self->neighbours_key == plan->page->reads.neighbours_key) {
        self->customer.sources &= ~SOURCE_BIT(NEIGHBOURS);
    }
}

static void query_neighbours(struct stage_search *self, const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    const struct recommend_neighbours_options *options = &plan->neighbours;
    struct recommend_query *query = &self->customer.neighbours;
    struct recommend_items items;
    *query = (struct recommend_query){
        .clicks = self->seeds->clicks,
        .click_count = self->seeds->click_count,
        .clicks_max = options->clicks_max,
        .candidates = options->candidates,
        .neighbours = options->neighbours,
        .bucket_count = plan->bucket_count,
        .buckets = UINT64_MAX,
        .exclude_session = self->history->session_hash,
        /* If the actor's open session is unknown, all of their sessions are excluded. */
        .exclude_customer =
            plan->has_actor && (!self->history->read || asker_is_linked(self)),
        .customer = asker_in_evidence(self, plan),
        .positional = options->positional,
        .directed = options->positional && plan->ranker != NULL &&
                    (plan->placement->learned || search_shares_session(self, plan)),
    };
    if ((self->sources & SOURCE_BIT(NEIGHBOURS)) == 0) {
        return;
    }
    public_evidence_filter_clicks(env, query);
    uint32_t sample =
        bucket_sample(plan, stage_min(options->candidates, options->neighbours),
                      RECOMMEND_SESSIONS_MAX);
    int64_t sessions = 0;
    recommend_query_items(query, &items);
    for (uint32_t i = 0; i < items.count; i++) {
        sessions += degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_SESSIONS],
                                       items.sku_hash[i]);
    }
    self->neighbours_sampled = sessions > sample;
    if (!self->neighbours_sampled) {
        query->candidates = query->neighbours = sample * plan->bucket_count;
    }
}

/* All seeds share one sample size, which the most popular seed decides. */
static uint32_t walk_sample(struct stage_search *self, const struct stage_env *env)
{
    const struct stage_seeds *seeds = self->seeds;
    uint32_t buckets = env->plan->bucket_count;
    uint32_t sample = bucket_sample(env->plan, seeds->walk_customers, WALK_CUSTOMERS_MAX);
    uint32_t per_bucket = (seeds->walk_customers + buckets - 1) / buckets;
    uint64_t sampled = 0;
    bool fits = true;
    for (uint32_t i = 0; i < seeds->walk_count; i++) {
        int64_t customers = degree_table_items(
            env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS], seeds->hashes[i]);
        fits = fits && customers <= sample;
        sampled |= (uint64_t)(customers > per_bucket) << i;
    }
    self->live_sampled = fits ? 0 : sampled;
    return fits ? sample * buckets : seeds->walk_customers;
}

static void query_walks(struct stage_search *self, const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    bool walks = (self->sources & SOURCES_BY_WALKS) != 0;
    self->customer.walk = (struct walk_query){
        .seeds = self->seeds->hashes,
        .seed_count = self->seeds->walk_count,
        .customers = walks ? walk_sample(self, env) : self->seeds->walk_customers,
        .power_quarters = plan->walk.power_quarters,
        .bucket_count = plan->bucket_count,
        .buckets = UINT64_MAX,
        .exclude_customer = plan->has_actor,
        .customer = asker_in_evidence(self, plan)};
    self->customer.walk_then = self->customer.walk;
    self->customer.walk_then.window = plan->walk.window;
}

/* --- Requests -------------------------------------------------------------------------- */

/* Requests get copies of the queries: a late shard may still read them during the next tier. */
enum status search_ask_customers(const struct recommend_customer_search *search,
                                 struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    unsigned shards = shard_map_count(plan->map, SHARD_MAP_CUSTOMER);
    struct recommend_customer_search *queries =
        arena_alloc(env->arena, shards * sizeof *queries);
    TRY(stage_allocated(queries));
    for (unsigned i = 0; i < shards; i++) {
        const struct shard_range *range =
            shard_map_range(plan->map, SHARD_MAP_CUSTOMER, i);
        if (!stage_shard_failed(env, SHARD_MAP_CUSTOMER, i)) {
            struct recommend_customer_search *query = &queries[i];
            *query = *search;
            query->neighbours.buckets = query->walk.buckets = query->walk_then.buckets =
                evidence_bucket_mask(range->start, range->end - 1, plan->bucket_count);
            stage_ask(env, RECOMMEND_SEARCH, SHARD_MAP_CUSTOMER, i)->customer_search =
                query;
        }
    }
    return STATUS_OK;
}

enum status search_ask_skus(const struct recommend_sku_search *search,
                            struct stage_env *env)
{
    const struct recommend_sku_search *query =
        arena_copy(env->arena, search, sizeof *query);
    TRY(stage_allocated(query));
    for (unsigned i = 0; i < shard_map_count(env->plan->map, SHARD_MAP_SKU); i++) {
        if (!stage_shard_failed(env, SHARD_MAP_SKU, i)) {
            stage_ask(env, RECOMMEND_SEARCH, SHARD_MAP_SKU, i)->sku_search = query;
        }
    }
    return STATUS_OK;
}

static enum status search_choose_lists(struct stage_search *self,
                                       const struct stage_env *env)
{
    if (stage_uses_lists(env->plan) && !self->tier->widened && !self->tier->live &&
        (self->sources & (SOURCES_BY_WALKS | SOURCES_BY_TOKENS)) != 0) {
        TRY(lists_choose(self->seeds, env, &self->customer, &self->sku, &self->wanted));
    }
    if ((self->wanted.sources & SOURCES_BY_WALKS) == 0 &&
        (self->customer.sources & SOURCES_BY_WALKS) != 0) {
        self->seeds_sampled |= self->live_sampled;
    }
    return STATUS_OK;
}

static enum status search_start(void *stage, struct stage_env *env)
{
    struct stage_search *self = stage;
    const struct tier *tier = self->tier;
    const struct shard_map *map = env->plan->map;
    self->result_count = 0;
    self->wanted = (struct wanted_lists){0};
    self->customer.check = self->sku.check = (struct list_check){0};
    self->sources = tier->sources;
    self->customer.by_product = env->plan->by_product;
    if ((self->sources & SOURCE_BIT(CONTENT)) != 0) {
        query_content(self, env);
        self->sources &=
            self->sku.content.seed_count > 0 ? UINT32_MAX : ~SOURCE_BIT(CONTENT);
    }
    if ((self->sources & SOURCE_BIT(WORDS)) != 0) {
        words_query(self->tokens, env, content_wanted(self, env->plan), &self->sku.words);
        self->sources &= self->sku.words.seed_count > 0 ? UINT32_MAX : ~SOURCE_BIT(WORDS);
    }
    uint32_t asked =
        self->sources & (tier->content_only ? SOURCES_BY_TOKENS : UINT32_MAX);
    /* The eligible stage has already found the arrivals of `within`. */
    asked &= tier->within != NULL ? ~SOURCE_BIT(ARRIVALS) : UINT32_MAX;
    self->customer.sources = asked & SOURCES_OF_CUSTOMER_SHARDS;
    self->sku.sources = asked & SOURCES_OF_SKU_SHARDS;
    self->sku.content.within = self->sku.words.within = tier->within;
    self->sku.arrivals_pool = env->plan->arrivals.pool;
    uint32_t count =
        (self->customer.sources != 0 ? shard_map_count(map, SHARD_MAP_CUSTOMER) : 0) +
        (self->sku.sources != 0 ? shard_map_count(map, SHARD_MAP_SKU) : 0);
    if (count == 0) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW(env, self->results, count));
    TRY(stage_round_open(env, count));
    if (self->customer.sources != 0) {
        query_neighbours(self, env);
        query_walks(self, env);
        search_reuse_neighbours(self, env->plan);
    }
    TRY(search_choose_lists(self, env));
    TRY(self->customer.sources != 0 ? search_ask_customers(&self->customer, env)
                                    : STATUS_OK);
    return self->sku.sources != 0 ? search_ask_skus(&self->sku, env) : STATUS_OK;
}

/* --- Replies --------------------------------------------------------------------------- */

static bool walk_usable(const struct walk_partial *found, const struct walk_query *query)
{
    return found->seed_count == query->seed_count &&
           found->bucket_count == query->bucket_count;
}

uint32_t search_customer_usable(const struct recommend_customer_found *found,
                                const struct recommend_customer_search *query)
{
    uint32_t sources = found->sources & query->sources;
    if ((sources & SOURCE_BIT(NEIGHBOURS)) != 0) {
        struct recommend_items items;
        recommend_query_items(&query->neighbours, &items);
        if (found->neighbours.related !=
                recommend_query_columns(&query->neighbours, &items) ||
            found->neighbours.bucket_count != query->neighbours.bucket_count) {
            sources &= ~SOURCE_BIT(NEIGHBOURS);
        }
    }
    if ((sources & SOURCE_BIT(WALK)) != 0 && !walk_usable(&found->walk, &query->walk)) {
        sources &= ~SOURCE_BIT(WALK);
    }
    if ((sources & SOURCE_BIT(WALK_THEN)) != 0 &&
        !walk_usable(&found->walk_then, &query->walk_then)) {
        sources &= ~SOURCE_BIT(WALK_THEN);
    }
    return sources;
}

uint32_t search_sku_usable(const struct recommend_sku_found *found,
                           const struct recommend_sku_search *query)
{
    uint32_t sources = found->sources & query->sources;
    if ((sources & SOURCE_BIT(CONTENT)) != 0 &&
        (found->content.related != query->content.seed_count ||
         found->content.item_count > query->content.count)) {
        sources &= ~SOURCE_BIT(CONTENT);
    }
    if ((sources & SOURCE_BIT(WORDS)) != 0 &&
        (found->words.related != query->words.seed_count ||
         found->words.item_count > query->words.count)) {
        sources &= ~SOURCE_BIT(WORDS);
    }
    return sources;
}

/* Adds the reply's result, unless it is a sum that the previous reply brought. */
static const struct search_result *search_keep(struct stage_search *self, bool customers,
                                               const struct recommend_reply *reply)
{
    struct search_result *result = &self->results[self->result_count];
    if (reply->summed && self->result_count > 0 &&
        result[-1].customer == reply->customer && result[-1].sku == reply->sku) {
        return &result[-1];
    }
    *result = (struct search_result){.customer = reply->customer, .sku = reply->sku};
    if (customers && result->customer != NULL) {
        result->sources = search_customer_usable(result->customer, &self->customer);
    } else if (!customers && result->sku != NULL) {
        result->sources = search_sku_usable(result->sku, &self->sku);
    }
    self->result_count++;
    return result;
}

/* A reply that lacks a source, such as an older peer's, is PARTIAL. */
static enum status search_reply(void *stage, struct stage_env *env,
                                const struct recommend_ask *ask,
                                const struct recommend_reply *reply,
                                struct coverage_range *effect)
{
    struct stage_search *self = stage;
    bool customers = ask->table == SHARD_MAP_CUSTOMER;
    (void)env;
    if (reply->status != STATUS_OK) {
        return STATUS_OK;
    }
    if (reply->summed) {
        effect->candidates = reply->item_count;
    } else if (customers && reply->customer != NULL) {
        effect->candidates = recommend_customer_found_items(reply->customer);
    } else if (!customers && reply->sku != NULL) {
        effect->candidates = recommend_sku_found_items(reply->sku);
    }
    if (search_keep(self, customers, reply)->sources !=
        (customers ? self->customer.sources : self->sku.sources)) {
        effect->outcome = COVERAGE_PARTIAL;
    }
    return STATUS_OK;
}

const struct stage_ops stage_search_ops = {.start = search_start, .reply = search_reply};

bool search_sampled(const struct stage_search *search, uint64_t lists_sampled,
                    const struct recommend_reason *reason)
{
    if (reason->kind != RECOMMEND_REASON_ALSO_BOUGHT &&
        reason->kind != RECOMMEND_REASON_THEN_BOUGHT) {
        return reason->kind == RECOMMEND_REASON_NEIGHBOURS && search->neighbours_sampled;
    }
    for (uint64_t left = search->seeds_sampled | lists_sampled; left != 0;
         left &= left - 1) {
        if (search->seeds->hashes[__builtin_ctzll(left)] == reason->related_sku_hash) {
            return true;
        }
    }
    return false;
}
