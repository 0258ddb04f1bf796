/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/fetch_rank.h"

#include "server/pipeline/rerank.h"

enum {
    CHOSEN_BASE = 64, /* the first pass takes at most this many, and twice the count */
    CHOSEN_MAX = 512,
    SPARES = 2,
    SPARES_GROWTH_BITS = 3,
    RANKINGS_MAX = 4, /* of one kind; each leaves out the shortfalls that are served */
    POPULAR_LIST = 256,
};

struct choice {
    const struct shortfalls *shortfalls;
    const struct stage_candidates *candidates;
    const struct stage_env *env;
    struct fetch_chosen *chosen;
    uint32_t *quotas; /* by shortfall */
    uint32_t open;    /* their sum */
    double score_max;
    struct sku_set wanted; /* by choice_wanted */
    struct arena scratch;
};

typedef enum status ranking(const struct stage_candidates *candidates,
                            const struct stage_env *env, const struct sku_set *within,
                            struct arena *arena, struct recommend_ranked *out_ranked);

/* NULL for `within`: the longest list. */
static enum status rank_by_sources(const struct stage_candidates *candidates,
                                   const struct stage_env *env,
                                   const struct sku_set *within, struct arena *arena,
                                   struct recommend_ranked *out_ranked)
{
    struct sources_output unused = {0};
    struct sources_input in = candidates_input(candidates, env);
    in.arena = arena;
    in.tier.widened = true;
    in.tier.within = within;
    return rerank_blend(&in, &unused, out_ranked);
}

static enum status rank_by_popularity(const struct stage_candidates *candidates,
                                      const struct stage_env *env,
                                      const struct sku_set *within, struct arena *arena,
                                      struct recommend_ranked *out_ranked)
{
    const struct trending_query query = sources_trending_query(env, false, true);
    const struct recommend_rank_options options = {
        .count = within != NULL ? POPULAR_LIST : RECOMMEND_COUNT_MAX, .within = within};
    (void)candidates;
    return trending_rank(env->tables->trending, &query, &options, arena, out_ranked);
}

static bool choice_is_new(const struct choice *choice, uint64_t sku_hash)
{
    return !hash_index_find(&choice->chosen->known, sku_hash, NULL) &&
           !hash_list_has_sorted(choice->candidates->exclusions->skus, sku_hash);
}

static bool choice_wants(const struct choice *choice, uint32_t shortfall,
                         uint64_t sku_hash)
{
    const struct shortfall *each = &choice->shortfalls->items[shortfall];
    return choice->quotas[shortfall] > 0 &&
           hash_list_has_sorted((struct hash_list){each->hashes, each->count}, sku_hash);
}

/* Of the variants that are wanted, the shopper's first. */
static uint64_t choice_variant(const struct choice *choice, uint64_t hash)
{
    const struct stage_pooling *pooling = choice->candidates->seeds->pooling;
    const struct variant_query query = {.product = pooling_item(pooling, hash)};
    if (!choice->env->plan->by_product || choice->open == 0 ||
        !sku_set_has(&choice->wanted, query.product)) {
        return hash;
    }
    const struct hash_list skus = variants_in_order(&pooling->choice, &query).skus;
    for (uint32_t v = 0; v < skus.count; v++) {
        for (uint32_t i = 0; i < choice->shortfalls->count; i++) {
            if (choice_wants(choice, i, skus.hashes[v])) {
                return skus.hashes[v];
            }
        }
    }
    return hash;
}

/* Takes a copy of the candidate if a shortfall that it matches has room. */
static enum status choice_offer(struct choice *choice, struct candidate candidate)
{
    struct fetch_chosen *chosen = choice->chosen;
    uint64_t sku_hash = choice_variant(choice, candidate.item->sku_hash);
    uint32_t open = choice->open;
    if (open == 0 || !choice_is_new(choice, sku_hash)) {
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < choice->shortfalls->count; i++) {
        if (choice_wants(choice, i, sku_hash)) {
            choice->quotas[i]--;
            choice->open--;
        }
    }
    if (choice->open == open) {
        return STATUS_OK;
    }
    struct recommend_ranked_item *item =
        arena_copy(choice->env->arena, candidate.item, sizeof *item);
    TRY(stage_allocated(item));
    item->score = choice->score_max;
    item->sku_hash = sku_hash;
    chosen->items[chosen->count++] =
        (struct candidate){item, .fallback = candidate.fallback};
    return hash_index_add(&chosen->known, sku_hash, 0, choice->env->arena);
}

/* The items of the matches that are still wanted, in the scratch arena. */
static enum status choice_wanted(struct choice *choice, struct sku_set *out_set)
{
    const struct shortfalls *all = choice->shortfalls;
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        count += choice->quotas[i] > 0 ? all->items[i].count : 0;
    }
    arena_reset(&choice->scratch);
    uint64_t *hashes = arena_alloc(&choice->scratch, count * sizeof *hashes);
    TRY(stage_allocated(hashes));
    count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        for (uint32_t n = 0; choice->quotas[i] > 0 && n < all->items[i].count; n++) {
            hashes[count] = all->items[i].hashes[n];
            count += choice_is_new(choice, hashes[count]);
        }
    }
    if (choice->env->plan->by_product) {
        product_map_keys(choice->env->tables->products, hashes, count);
    }
    *out_set = choice->wanted =
        (struct sku_set){hashes, hash_list_sort(hashes, count).count};
    return STATUS_OK;
}

static enum status choice_rank(struct choice *choice, ranking *rank, bool fallback)
{
    for (uint32_t round = 0; round < RANKINGS_MAX && choice->open > 0; round++) {
        struct recommend_ranked ranked = {0};
        struct sku_set within;
        TRY(choice_wanted(choice, &within));
        if (within.count > 0) {
            TRY(rank(choice->candidates, choice->env, &within, &choice->scratch,
                     &ranked));
        }
        uint32_t before = choice->chosen->count;
        for (uint32_t i = 0; i < ranked.item_count; i++) {
            const struct recommend_ranked_item *item = &ranked.items[i];
            TRY(choice_offer(choice, (struct candidate){
                                         item, .fallback = fallback || item->tier > 0}));
        }
        /* If it took the whole list, and that was short, nothing else has a rank. */
        if (choice->chosen->count - before == ranked.item_count &&
            ranked.item_count < plan_page_size(choice->env->plan)) {
            break;
        }
    }
    return STATUS_OK;
}

static enum status choice_make(struct choice *choice)
{
    const struct stage_candidates *candidates = choice->candidates;
    struct sku_set rest = {0};
    TRY(choice->env->plan->by_product ? choice_wanted(choice, &rest) : STATUS_OK);
    for (uint32_t i = 0; i < candidates->count && choice->open > 0; i++) {
        TRY(choice_offer(choice, candidates->queue[i]));
    }
    TRY(choice_rank(choice, rank_by_sources, false));
    TRY(choice_rank(choice, rank_by_popularity, true));
    TRY(choice_wanted(choice, &rest));
    for (uint32_t i = 0; i < rest.count && choice->open > 0; i++) {
        const struct recommend_ranked_item item = {
            .sku_hash = rest.hashes[i],
            .reasons = {{.kind = RECOMMEND_REASON_POPULAR, .weight = 1.0}},
            .reason_count = 1};
        TRY(choice_offer(choice, (struct candidate){&item, .fallback = true}));
    }
    return STATUS_OK;
}

enum status fetch_choose(const struct shortfalls *shortfalls,
                         const struct stage_stock *stock, uint32_t pass,
                         const struct stage_env *env, struct fetch_chosen *chosen)
{
    const struct stock_batch *batch = &stock->current;
    struct choice choice = {shortfalls, stock->candidates, env, chosen,
                            .score_max = stock->candidates->tier->score_max};
    uint32_t most =
        stage_min((CHOSEN_BASE + 2 * plan_page_size(env->plan)) << pass, CHOSEN_MAX);
    for (uint32_t i = batch->reference_count; i < batch->count; i++) {
        if (batch->items[i].candidate.replaces != 0) {
            continue;
        }
        TRY(hash_index_add(&chosen->known, batch->items[i].sku_hash, 0, env->arena));
        choice.score_max = batch->items[i].candidate.item->score;
    }
    TRY(STAGE_NEW_ZEROED(env, choice.quotas, shortfalls->count));
    for (uint32_t i = 0; i < shortfalls->count; i++) {
        const struct shortfall *each = &shortfalls->items[i];
        uint32_t wanted = (each->missing + SPARES) << (pass * SPARES_GROWTH_BITS),
                 left = 0;
        for (uint32_t n = 0; each->missing > 0 && n < each->count && left < wanted; n++) {
            left += choice_is_new(&choice, each->hashes[n]);
        }
        choice.quotas[i] = stage_min(left, most - choice.open);
        choice.open += choice.quotas[i];
    }
    chosen->count = 0;
    TRY(STAGE_NEW(env, chosen->items, choice.open));
    arena_init_scratch(&choice.scratch, env->arena, NULL, 0);
    enum status status = choice_make(&choice);
    arena_close(&choice.scratch);
    return status;
}

/* Appends an item's SKUs, up to `end`. Returns the new count. */
static uint32_t likely_add(const struct stage_pooling *pooling, uint64_t item,
                           uint64_t *hashes, uint32_t count, uint32_t end)
{
    const struct variant_list all =
        pooling->plan->by_product && count < end
            ? product_map_variants(pooling->choice.products, item, pooling->choice.arena)
            : (struct variant_list){0};
    if (all.count == 0 && count < end) {
        hashes[count++] = item;
    }
    for (uint32_t i = 0; i < all.count && count < end; i++) {
        hashes[count++] = all.items[i].sku_hash;
    }
    return count;
}

enum status fetch_likely(const struct stage_candidates *candidates,
                         const struct stage_env *env, struct hash_list *out_list)
{
    static ranking *const rankings[] = {rank_by_sources, rank_by_popularity};
    const struct stage_pooling *pooling = candidates->seeds->pooling;
    uint32_t count = 0;
    enum status status = STATUS_OK;
    uint64_t *hashes = NULL;
    TRY(STAGE_NEW(env, hashes, 3 * (size_t)RECOMMEND_COUNT_MAX));
    for (uint32_t i = 0; i < candidates->count; i++) {
        count = likely_add(pooling, candidates->queue[i].item->sku_hash, hashes, count,
                           RECOMMEND_COUNT_MAX);
    }
    for (size_t r = 0; r < sizeof rankings / sizeof rankings[0] && status == STATUS_OK;
         r++) {
        struct recommend_ranked ranked = {0};
        struct arena scratch;
        arena_init_scratch(&scratch, env->arena, NULL, 0);
        status = rankings[r](candidates, env, NULL, &scratch, &ranked);
        for (uint32_t i = 0; status == STATUS_OK && i < ranked.item_count; i++) {
            count = likely_add(pooling, ranked.items[i].sku_hash, hashes, count,
                               (uint32_t)(r + 2) * RECOMMEND_COUNT_MAX);
        }
        arena_close(&scratch);
    }
    *out_list = hash_list_sort(hashes, count);
    return status;
}
