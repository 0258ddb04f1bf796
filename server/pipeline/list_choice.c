/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/list_choice.h"

#include "server/pipeline/words.h"
#include "shard/recommend/walk_list.h"

enum {
    CHOICE_FEW_SEEDS = 4, /* with more, the ranker reads only the heads of the lists */
    CHOICE_DIRECTED_PERCENT_MIN = 4, /* of the first seed's weight */
    CHOICE_CATALOGUE_MIN = 256,      /* a smaller catalogue is searched live */
    CHOICE_TOKEN_LIST = 256,
    CHOICE_ADAPTIVE_TOKEN_LIST = 48,
    CHOICE_ADAPTIVE_REACH_PARTS = 4, /* of `content_reach`, for one seed among several */
};

/* A list has a log index for each shard, so a split gives it another key. */
static uint64_t choice_layout(const struct shard_map *map, enum shard_map_table table)
{
    uint64_t hash = 0;
    for (unsigned i = 0; i < shard_map_count(map, table); i++) {
        hash = hash_mix(hash + shard_map_range(map, table, i)->shard_id);
    }
    return hash;
}

static bool choice_has_all_shards(const struct stage_env *env, enum shard_map_table table)
{
    for (unsigned i = 0; i < shard_map_count(env->plan->map, table); i++) {
        if (stage_shard_failed(env, table, i)) {
            return false;
        }
    }
    return true;
}

/* --- Walks ----------------------------------------------------------------------------- */

static uint32_t choice_bucket_sample(const struct recommend_plan *plan)
{
    return stage_min(plan->walk.customers, WALK_CUSTOMERS_MAX / plan->bucket_count);
}

bool list_is_sampled(const struct recommend_plan *plan, int64_t degree)
{
    return degree > choice_bucket_sample(plan);
}

uint32_t list_walk_customers(const struct recommend_plan *plan, int64_t degree)
{
    return list_is_sampled(plan, degree)
               ? plan->walk.customers
               : choice_bucket_sample(plan) * plan->bucket_count;
}

/* Leaves the rare seeds in the query. */
static enum status choice_walk(const struct stage_seeds *seeds,
                               const struct stage_env *env, enum recommend_source source,
                               struct recommend_customer_search *search,
                               struct wanted_lists *out)
{
    const struct recommend_plan *plan = env->plan;
    const bool directed = source == RECOMMEND_SOURCE_WALK_THEN;
    /* The hand-set weights need whole lists to be as accurate as a live walk. */
    const bool heads = stage_ranks_by_lists(plan) && plan->placement->adaptive &&
                       seeds->count > CHOICE_FEW_SEEDS;
    const uint32_t head = WALK_LIST_HEAD + (directed ? 0 : WALK_LIST_AFFINE);
    const uint32_t count = seeds->count + (directed ? 0 : seeds->older_count);
    const uint64_t layout =
        choice_layout(plan->map, SHARD_MAP_CUSTOMER) + plan->lists.generation;
    struct walk_query *query = directed ? &search->walk_then : &search->walk;
    uint32_t weights[RECOMMEND_FLOW_SEEDS_MAX];
    uint64_t *rare = NULL;
    if ((search->sources >> source & 1) == 0) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW(env, rare, count));
    query->seeds = rare;
    query->seed_count = 0;
    query->customers = list_walk_customers(plan, 0);
    seeds_weigh(seeds, plan->walk.then_decay_percent, weights);
    for (uint32_t i = 0; i < count; i++) {
        if (directed && weights[i] * 100 < weights[0] * CHOICE_DIRECTED_PERCENT_MIN) {
            out->partial = true;
        } else if ((seeds->listed >> i & 1) != 0) {
            out->lists[out->count++] = (struct wanted_list){
                .key = {.seed = seeds->hashes[i], .variant = layout, .source = source},
                .seed = i,
                .length = heads ? head : WALK_LIST_MAX,
                .degree = degree_table_items(
                    env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS], seeds->hashes[i]),
                .first_key = i,
                .key_count = 1};
        } else if ((seeds->rare >> i & 1) != 0) {
            rare[query->seed_count++] = seeds->hashes[i];
        }
    }
    out->sources |= 1U << source;
    search->sources &= query->seed_count > 0 ? UINT32_MAX : ~(1U << source);
    search->sources |= LIST_CHECK_BIT;
    search->check = (struct list_check){seeds->hashes, seeds->count + seeds->older_count};
    return STATUS_OK;
}

/* --- Tokens ---------------------------------------------------------------------------- */

void list_token_query(const struct wanted_list *list,
                      const struct recommend_sku_search *search,
                      const struct stage_env *env, struct content_query *out)
{
    const bool words = list->key.source == RECOMMEND_SOURCE_WORDS;
    *out = words ? search->words : search->content;
    out->seeds[0] = out->seeds[list->seed];
    out->seeds[0].weight = 1;
    out->seed_count = 1;
    out->count = list->key.adaptive ? CHOICE_ADAPTIVE_TOKEN_LIST : CHOICE_TOKEN_LIST;
    if (list->key.adaptive) {
        out->reach = words ? words_reach(env->plan)
                           : env->plan->content_reach / CHOICE_ADAPTIVE_REACH_PARTS + 1;
        content_query_bound(out, env->tables->degrees[RECOMMEND_DEGREES_TOKENS]);
    }
}

/* A SKU can enter a list only through a token within the reach, so only those are checked. Outside an
 * adaptive placement, a list is used only if it gives the same result as the search. */
static enum status choice_tokens(const struct stage_env *env,
                                 enum recommend_source source,
                                 struct recommend_sku_search *search,
                                 struct wanted_lists *out)
{
    const struct degree_table *degrees = env->tables->degrees[RECOMMEND_DEGREES_TOKENS];
    const struct content_query *query =
        source == RECOMMEND_SOURCE_WORDS ? &search->words : &search->content;
    const bool adaptive = env->plan->placement->adaptive;
    const uint64_t layout =
        choice_layout(env->plan->map, SHARD_MAP_SKU) + env->plan->by_product;
    struct list_check *check = &search->check;
    uint64_t *keys = NULL;
    if ((search->sources >> source & 1) == 0 ||
        (!adaptive && (query->seed_count > 1 || query->count > CHOICE_TOKEN_LIST))) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW(env, keys,
                  check->count + (size_t)query->seed_count * CONTENT_TOKENS_MAX));
    for (uint32_t i = 0; i < check->count; i++) {
        keys[i] = check->keys[i];
    }
    check->keys = keys;
    for (uint32_t s = 0; s < query->seed_count; s++) {
        const struct content_seed *seed = &query->seeds[s];
        const struct slice tokens =
            slice_of(seed->tokens, seed->token_count * sizeof *seed->tokens);
        struct wanted_list *list = &out->lists[out->count++];
        struct content_query own;
        *list = (struct wanted_list){
            .key = {seed->sku_hash, hash64(tokens, layout), source, adaptive},
            .seed = s,
            .length = query->count,
            .degree = degree_table_items(degrees, CONTENT_TOKEN_SKUS),
            .first_key = check->count};
        list_token_query(list, search, env, &own);
        out->partial |= source == RECOMMEND_SOURCE_CONTENT && own.reach < query->reach;
        for (uint32_t i = 0; i < seed->token_count; i++) {
            if (degree_table_items(degrees, seed->tokens[i]) <= own.reach) {
                keys[check->count++] = seed->tokens[i];
            }
        }
        list->key_count = check->count - list->first_key;
    }
    out->sources |= 1U << source;
    search->sources = (search->sources & ~(1U << source)) | LIST_CHECK_BIT;
    return STATUS_OK;
}

enum status lists_choose(const struct stage_seeds *seeds, const struct stage_env *env,
                         struct recommend_customer_search *customer,
                         struct recommend_sku_search *sku, struct wanted_lists *out)
{
    const struct degree_table *tokens = env->tables->degrees[RECOMMEND_DEGREES_TOKENS];
    TRY(STAGE_NEW(env, out->lists,
                  2 * ((size_t)seeds->count + CONTENT_SEEDS_MAX) + seeds->older_count));
    if (seeds->listed != 0 && choice_has_all_shards(env, SHARD_MAP_CUSTOMER)) {
        TRY(choice_walk(seeds, env, RECOMMEND_SOURCE_WALK, customer, out));
        TRY(choice_walk(seeds, env, RECOMMEND_SOURCE_WALK_THEN, customer, out));
    }
    if (tokens != NULL &&
        degree_table_items(tokens, CONTENT_TOKEN_SKUS) >= CHOICE_CATALOGUE_MIN &&
        choice_has_all_shards(env, SHARD_MAP_SKU)) {
        TRY(choice_tokens(env, RECOMMEND_SOURCE_CONTENT, sku, out));
        TRY(choice_tokens(env, RECOMMEND_SOURCE_WORDS, sku, out));
    }
    return STATUS_OK;
}
