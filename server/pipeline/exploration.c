/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/exploration.h"

#include "server/pipeline/sources.h"
#include "shard/recommend/best.h"

enum {
    EXPLORATION_SEED_GROUPS = 3, /* a search takes CONTENT_SEEDS_MAX seeds */
    EXPLORATION_SEEDS_MAX = EXPLORATION_SEED_GROUPS * CONTENT_SEEDS_MAX,
    EXPLORATION_SEARCHES_MAX = 1 + 2 * EXPLORATION_SEED_GROUPS,
    EXPLORATION_REACH = 1000,
    EXPLORATION_LIST = 128,
    EXPLORATION_CANDIDATES = 64,
    EXPLORATION_WORDS_WEIGHT =
        4, /* against attributes, which a whole category may share */
};

struct exploration_search {
    struct recommend_sku_search query;
    const struct recommend_sku_found **found;
    uint32_t found_count;
};

struct exploration_work {
    struct recommend_tokens attributes[EXPLORATION_SEEDS_MAX],
        words[EXPLORATION_SEEDS_MAX];
    struct exploration_search
        searches[EXPLORATION_SEARCHES_MAX]; /* the first lists arrivals */
    uint32_t search_count;
    struct hash_list own;        /* the items that the shopper knows, sorted */
    struct sku_set arrival_skus; /* that qualify */
    struct sku_set arrivals;     /* their items */
    bool searched;
    bool timed_out;
};

/* The sums over all searches, in scratch memory. */
struct exploration_scores {
    struct stage_env env;
    struct hash_index index;
    struct best_item *rows;
    struct recommend_reason *reasons; /* the strongest of each row */
};

int64_t exploration_buyers(const struct stage_env *env, uint64_t sku_hash)
{
    return degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS],
                              sku_hash);
}

static bool exploration_admits(const struct stage_exploration *self,
                               const struct stage_env *env, uint64_t sku_hash,
                               bool is_new)
{
    return exploration_buyers(env, sku_hash) < (is_new ? EXPLORATION_BUYERS : 1) &&
           !hash_list_has_sorted(self->exclusions->items, sku_hash) &&
           !hash_list_has_sorted(self->work->own, sku_hash);
}

/* --- Requests -------------------------------------------------------------------------- */

static enum status exploration_ask(struct exploration_work *work, struct stage_env *env,
                                   const struct recommend_sku_search *query)
{
    const unsigned shards = shard_map_count(env->plan->map, SHARD_MAP_SKU);
    struct exploration_search *search = &work->searches[work->search_count++];
    search->query = *query;
    for (unsigned i = 0; i < shards; i++) {
        if (!stage_shard_failed(env, SHARD_MAP_SKU, i)) {
            stage_ask(env, RECOMMEND_SEARCH, SHARD_MAP_SKU, i)->sku_search =
                &search->query;
        }
    }
    return stage_allocated(search->found =
                               arena_alloc(env->arena, shards * sizeof(void *)));
}

/* Returns whether one of the seeds from `first` on has tokens. */
static bool exploration_query(const struct stage_exploration *self,
                              const struct stage_env *env,
                              const struct recommend_tokens *tokens, uint32_t first,
                              struct content_query *out)
{
    const struct degree_table *degrees = env->tables->degrees[RECOMMEND_DEGREES_TOKENS];
    *out = (struct content_query){
        .count = EXPLORATION_LIST,
        .reach = stage_min(env->plan->content_reach,
                           EXPLORATION_REACH * env->plan->skus_per_item),
        .by_product = env->plan->by_product,
        .bucket_count = SHARD_MAP_VIRTUAL_BUCKETS,
        .buckets = UINT64_MAX};
    for (uint32_t i = first; i < first + CONTENT_SEEDS_MAX; i++) {
        if (tokens[i].token_count > 0) {
            out->seeds[out->seed_count++] = (struct content_seed){
                self->seeds->hashes[i], tokens[i].tokens, tokens[i].token_count, 1};
        }
    }
    if (degrees != NULL) {
        content_query_bound(out, degrees);
    }
    return out->seed_count > 0;
}

static enum status exploration_ask_similar(struct stage_exploration *self,
                                           struct stage_env *env)
{
    struct exploration_work *work = self->work;
    TRY(stage_round_open(env, EXPLORATION_SEARCHES_MAX *
                                  shard_map_count(env->plan->map, SHARD_MAP_SKU)));
    for (uint32_t first = 0; first < EXPLORATION_SEEDS_MAX; first += CONTENT_SEEDS_MAX) {
        struct recommend_sku_search query = {.arrivals_pool = env->plan->arrivals.pool};
        bool attributes =
            exploration_query(self, env, work->attributes, first, &query.content);
        bool words = exploration_query(self, env, work->words, first, &query.words);
        query.sources =
            (attributes ? SOURCE_BIT(CONTENT) : 0) | (words ? SOURCE_BIT(WORDS) : 0);
        if (query.sources != 0) {
            TRY(exploration_ask(work, env, &query));
            query.content.within = query.words.within = &work->arrival_skus;
            TRY(work->arrivals.count > 0 ? exploration_ask(work, env, &query)
                                         : STATUS_OK);
        }
    }
    return STATUS_OK;
}

/* A shard that fails here is still asked for the other items. */
static enum status exploration_reply(void *stage, struct stage_env *env,
                                     const struct recommend_ask *ask,
                                     const struct recommend_reply *reply,
                                     struct coverage_range *effect)
{
    struct exploration_work *work = ((struct stage_exploration *)stage)->work;
    struct exploration_search *search = work->searches;
    const bool tokens = ask->kind == RECOMMEND_TOKENS;
    (void)env;
    if (reply->status != STATUS_OK ||
        (tokens ? reply->tokens_count != ask->sku_hash_count
                : reply->sku == NULL || search_sku_usable(reply->sku, ask->sku_search) !=
                                            ask->sku_search->sources)) {
        work->timed_out |= effect->outcome == COVERAGE_TIMED_OUT;
        effect->outcome = COVERAGE_PARTIAL;
        return STATUS_OK;
    }
    if (tokens) {
        for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
            recommend_tokens_split(reply->tokens[i], &work->attributes[ask->indexes[i]],
                                   &work->words[ask->indexes[i]]);
        }
        return STATUS_OK;
    }
    while (&search->query != ask->sku_search) {
        search++;
    }
    if (!reply->summed || search->found_count == 0 ||
        search->found[search->found_count - 1] != reply->sku) {
        search->found[search->found_count++] = reply->sku;
    }
    return STATUS_OK;
}

/* --- Scores ---------------------------------------------------------------------------- */

static enum status exploration_list_arrivals(struct stage_exploration *self,
                                             const struct stage_env *env)
{
    const struct exploration_search *search = &self->work->searches[0];
    struct arrivals_list *lists, all;
    uint64_t *hashes;
    uint32_t count = 0;
    TRY(STAGE_NEW(env, lists, search->found_count));
    for (uint32_t i = 0; i < search->found_count; i++) {
        lists[i] = search->found[i]->arrivals;
    }
    TRY(arrivals_merge(lists, search->found_count, env->plan->arrivals.pool, env->arena,
                       &all));
    TRY(STAGE_NEW(env, hashes, all.item_count));
    for (uint32_t i = 0;
         i < all.item_count && all.items[i].create_ms >= sources_arrivals_from_ms(env);
         i++) {
        hashes[count] = all.items[i].sku_hash;
        count += exploration_admits(
            self, env, pooling_item(self->seeds->pooling, hashes[count]), true);
    }
    self->work->arrival_skus =
        (struct sku_set){hashes, hash_list_sort(hashes, count).count};
    return pooling_item_set(self->seeds->pooling, self->work->arrival_skus, env->arena,
                            &self->work->arrivals);
}

/* Adds the reason's weight to the SKU's score. */
static enum status exploration_credit(struct exploration_scores *scores,
                                      uint64_t sku_hash, struct recommend_reason reason)
{
    uint32_t row = scores->index.count;
    if (!hash_index_find(&scores->index, sku_hash, &row)) {
        TRY(hash_index_add(&scores->index, sku_hash, row, scores->env.arena));
        scores->rows[row] = (struct best_item){.sku_hash = sku_hash, .row = row};
        scores->reasons[row] = reason;
    }
    scores->rows[row].score += reason.weight;
    if (reason.weight > scores->reasons[row].weight) {
        scores->reasons[row] = reason;
    }
    return STATUS_OK;
}

/* Cosines are squared, so that a close match with one seed beats a common word of many. */
static enum status exploration_credit_list(const struct stage_exploration *self,
                                           const struct exploration_search *search,
                                           bool words, struct exploration_scores *scores)
{
    const struct content_query *query =
        words ? &search->query.words : &search->query.content;
    const struct recommend_rank_options options = {.count = query->count};
    const struct stage_env *env = &scores->env;
    const struct recommend_partial **parts =
        arena_alloc(env->arena, search->found_count * sizeof(void *));
    struct recommend_partial merged;
    struct recommend_ranked ranked;
    size_t count = 0;
    TRY(stage_allocated(parts));
    for (uint32_t i = 0; query->seed_count > 0 && i < search->found_count; i++) {
        parts[count] = words ? &search->found[i]->words : &search->found[i]->content;
        count += parts[count]->item_count > 0;
    }
    TRY(content_union(parts, count, query, env->arena, &merged));
    TRY(content_rank(&merged, query, &options, env->arena, &ranked));
    for (uint32_t i = 0; i < ranked.item_count; i++) {
        const struct recommend_ranked_item *item = &ranked.items[i];
        if (query->within == NULL &&
            (sku_set_has(&self->work->arrivals, item->sku_hash) ||
             !exploration_admits(self, env, item->sku_hash, false))) {
            continue;
        }
        for (uint32_t r = 0; r < item->reason_count; r++) {
            struct recommend_reason reason = item->reasons[r];
            const double cosine = item->score * query->seed_count * reason.weight;
            reason.kind = words ? RECOMMEND_REASON_SIMILAR_WORDS : reason.kind;
            reason.weight = cosine * cosine * (words ? EXPLORATION_WORDS_WEIGHT : 1);
            TRY(exploration_credit(scores, item->sku_hash, reason));
        }
    }
    return STATUS_OK;
}

static enum status exploration_choose(struct stage_exploration *self,
                                      const struct stage_env *env,
                                      struct exploration_scores *scores)
{
    const double draw_max = 1e-6; /* below any resemblance that matters */
    const struct exploration_work *work = self->work;
    const size_t room =
        work->arrivals.count + (size_t)2 * EXPLORATION_LIST * work->search_count;
    struct best_item best[EXPLORATION_CANDIDATES + BEST_SPARE];
    TRY(STAGE_NEW(&scores->env, scores->rows, room));
    TRY(STAGE_NEW(&scores->env, scores->reasons, room));
    for (uint32_t i = 0; i < work->arrivals.count; i++) {
        const uint64_t sku_hash = work->arrivals.hashes[i];
        const double draw =
            (double)hash_mix(sku_hash ^ env->plan->arrivals.seed) / (double)UINT64_MAX;
        const struct recommend_reason reason = {
            .kind = RECOMMEND_REASON_NEW, .evidence_count = 1, .weight = draw_max * draw};
        TRY(exploration_credit(scores, sku_hash, reason));
    }
    for (uint32_t i = 1; i < work->search_count; i++) {
        TRY(exploration_credit_list(self, &work->searches[i], true, scores));
        TRY(exploration_credit_list(self, &work->searches[i], false, scores));
    }
    self->count =
        best_select(scores->rows, scores->index.count, best, EXPLORATION_CANDIDATES);
    TRY(STAGE_NEW(env, self->items, self->count));
    for (uint32_t i = 0; i < self->count; i++) {
        self->items[i] = (struct recommend_ranked_item){
            .sku_hash = pooling_sku(self->seeds->pooling, best[i].sku_hash),
            .reasons = {scores->reasons[best[i].row]},
            .reason_count = 1};
        self->items[i].reasons[0].weight = 1;
    }
    return STATUS_OK;
}

/* --- The stage ------------------------------------------------------------------------- */

/* A request that has already waited for a shard keeps its time for the other items. */
static enum status exploration_start(void *stage, struct stage_env *env)
{
    struct stage_exploration *self = stage;
    const struct stage_seeds *seeds = self->seeds;
    const struct stage_history *history = seeds->history;
    const uint32_t own_count = seeds->count + history->action_count;
    uint64_t *own;
    if (!self->targeting->explores || env->late || env->tables->lacking != 0 ||
        history->personal == RECOMMEND_PERSONAL_LATE) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW_ZEROED(env, self->work, 1));
    TRY(STAGE_NEW(env, own, own_count));
    for (uint32_t i = 0; i < own_count; i++) {
        own[i] = i < seeds->count ? seeds->hashes[i]
                                  : history->actions[i - seeds->count].sku_hash;
    }
    self->work->own = hash_list_sort(own, own_count);
    TRY(stage_ask_owners(env, RECOMMEND_TOKENS, seeds->skus,
                         stage_min(seeds->count, EXPLORATION_SEEDS_MAX),
                         shard_map_count(env->plan->map, SHARD_MAP_SKU)));
    const struct recommend_sku_search arrivals = {
        .sources = SOURCE_BIT(ARRIVALS), .arrivals_pool = env->plan->arrivals.pool};
    return exploration_ask(self->work, env, &arrivals);
}

static enum status exploration_resume(void *stage, struct stage_env *env)
{
    struct stage_exploration *self = stage;
    struct exploration_scores scores = {.env = *env};
    struct arena scratch;
    if (!self->work->searched) {
        self->work->searched = true;
        TRY(exploration_list_arrivals(self, env));
        if (!self->work->timed_out) {
            return exploration_ask_similar(self, env);
        }
    }
    arena_init_scratch(&scratch, env->arena, NULL, 0);
    scores.env.arena = &scratch;
    enum status status = exploration_choose(self, env, &scores);
    arena_close(&scratch);
    return status;
}

const struct stage_ops stage_exploration_ops = {
    .start = exploration_start, .reply = exploration_reply, .resume = exploration_resume};
