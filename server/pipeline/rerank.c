/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/rerank.h"

#include <math.h>

#include "server/pipeline/words.h"
#include "shard/recommend/blend.h"

enum {
    POOL_SESSION = 48, /* of the blend */
    POOL_FOR_YOU = 100,
    POOL_CLICKED = 16,
    POOL_BOUGHT = 26,
    POOL_POPULAR = 50,
};

_Static_assert(POOL_FOR_YOU + POOL_CLICKED + POOL_BOUGHT + POOL_POPULAR <=
                       FOREST_ROWS_MAX &&
                   POOL_SESSION + POOL_CLICKED == RERANK_SESSION_ROWS,
               "the pools fit");

struct reranking {
    const struct sources_input *in;
    struct rerank_pool *pool;
    const struct recommend_ranked_item *items[FOREST_ROWS_MAX];
    struct item_counts counts;
};

static bool is_session(const struct recommend_plan *plan)
{
    return plan->placement->base == PLACEMENT_SESSION;
}

static uint32_t rerank_list_length(const struct recommend_plan *plan)
{
    return is_session(plan) ? POOL_SESSION : POOL_FOR_YOU;
}

/* It makes no difference whether exclude_purchased or the cart excludes the purchases. */
static enum ranker_task rerank_task(const struct sources_input *in)
{
    const struct stage_history *history = in->history;
    bool bought = false;
    if (is_session(in->env->plan)) {
        return RANKER_SESSION;
    }
    for (uint32_t i = 0; i < history->action_count; i++) {
        if (history->actions[i].kind == CUSTOMER_EVENT_PURCHASE) {
            if (!hash_list_has_sorted(in->excluded, history->actions[i].sku_hash)) {
                return RANKER_FOR_YOU;
            }
            bought = true;
        }
    }
    return bought ? RANKER_DISCOVERY : RANKER_FOR_YOU;
}

/* --- The pool -------------------------------------------------------------------------- */

/* Adds those of the list's first `limit` items that are new. */
static enum status pool_add(struct reranking *self, const struct recommend_ranked *list,
                            uint32_t limit)
{
    struct rerank_pool *pool = self->pool;
    for (uint32_t i = 0; i < stage_min(list->item_count, limit); i++) {
        uint32_t row = pool->rows.count;
        TRY(hash_index_add(&pool->index, list->items[i].sku_hash, row,
                           self->in->env->arena));
        if (pool->index.count > row) {
            pool->hashes[row] = list->items[i].sku_hash;
            self->items[pool->rows.count++] = &list->items[i];
        }
    }
    return STATUS_OK;
}

static enum status pool_add_clicked(struct reranking *self)
{
    const struct sources_input *in = self->in;
    const struct hash_list clicks = in->history->clicks;
    for (uint32_t i = clicks.count; i-- > 0 && clicks.count - i <= POOL_CLICKED;) {
        uint64_t sku_hash = clicks.hashes[i], count = 0;
        if (hash_index_find(&self->pool->index, sku_hash, NULL) ||
            hash_list_has_sorted(in->excluded, sku_hash) ||
            !sku_set_has(in->tier.within, sku_hash)) {
            continue;
        }
        for (uint32_t n = 0; n <= i; n++) {
            count += clicks.hashes[n] == sku_hash;
        }
        const struct recommend_ranked_item item = {
            .sku_hash = sku_hash,
            .reasons = {{.kind = RECOMMEND_REASON_RECENTLY_VIEWED,
                         .evidence_count = count,
                         .weight = 1}},
            .reason_count = 1};
        const struct recommend_ranked one = {arena_copy(in->arena, &item, sizeof item),
                                             1};
        TRY(stage_allocated(one.items));
        TRY(pool_add(self, &one, 1));
    }
    return STATUS_OK;
}

static enum status pool_add_popular(struct reranking *self, int64_t period)
{
    const struct sources_input *in = self->in;
    const struct recommend_rank_options options = {.count = POOL_POPULAR,
                                                   .within = in->tier.within,
                                                   .excluded = in->excluded.hashes,
                                                   .excluded_count = in->excluded.count,
                                                   .excluded_sorted = true};
    struct trending_query query =
        sources_trending_query(in->env, in->env->plan->place_count > 0, true);
    struct recommend_ranked popular;
    query.now_ms = period * DEGREE_PERIOD_MS;
    TRY(trending_rank(in->env->tables->trending, &query, &options, in->arena, &popular));
    return pool_add(self, &popular, POOL_POPULAR);
}

/* A session's later tiers know more than popularity does, so its pool has no popular items. */
static enum status pool_fill(struct reranking *self, const struct sources_lists *lists)
{
    const struct sources_input *in = self->in;
    struct rerank_pool *pool = self->pool;
    TRY(pool_add(self, &lists->blend, rerank_list_length(in->env->plan)));
    TRY(pool_add(self, &lists->of_source[RECOMMEND_SOURCE_BUY_AGAIN], POOL_BOUGHT));
    TRY(pool_add_clicked(self));
    item_counts_begin(&self->counts, in->env, pool);
    if (pool->task != RANKER_SESSION) {
        TRY(pool_add_popular(self, self->counts.period));
        item_counts_extend(&self->counts, in->env, pool);
    }
    pool->rows.stride =
        ((size_t)pool->rows.count + FEATURE_LANES - 1) / FEATURE_LANES * FEATURE_LANES;
    TRY(STAGE_NEW_ZEROED(in->env, pool->rows.bins, pool->rows.stride * FEATURES));
    rerank_features(in, lists, &self->counts, pool);
    return STATUS_OK;
}

/* --- The order ------------------------------------------------------------------------- */

/* No example has a SKU without events, so the model cannot judge one. It keeps at least its place. */
static void order_keep_new(const struct reranking *self, int32_t *scores, uint8_t *order)
{
    for (uint32_t at = 0; at < self->pool->rows.count; at++) {
        uint8_t row = order[at];
        if (row < at && self->counts.rows[row].sessions <= 0) {
            scores[row] = scores[order[row]];
            memmove(order + row + 1, order + row, at - row);
            order[row] = row;
        }
    }
}

/* Scores lie in the first tier's band (blend.h), in proportion to the predicted probability. The
 * rest of the blend follows the pool. */
static enum status rerank_order(const struct reranking *self,
                                const struct recommend_ranked *blend,
                                struct recommend_ranked *out)
{
    const struct rerank_pool *pool = self->pool;
    int32_t scores[FOREST_ROWS_MAX];
    uint8_t order[FOREST_ROWS_MAX];
    uint32_t head = stage_min(blend->item_count, rerank_list_length(self->in->env->plan));
    struct recommend_ranked_item *items = arena_alloc(
        self->in->arena, (pool->rows.count + blend->item_count - head) * sizeof *items);
    uint32_t count = 0;
    TRY(stage_allocated(items));
    forest_rank(pool->forest, &pool->rows, scores, order);
    order_keep_new(self, scores, order);
    for (; count < pool->rows.count; count++) {
        double odds =
            exp((double)(scores[order[count]] - scores[order[0]]) / FOREST_UNIT);
        recommend_item_copy(&items[count], self->items[order[count]]);
        items[count].score = (BLEND_TIERS - 1 + odds) / BLEND_TIERS;
    }
    for (uint32_t i = head; i < blend->item_count; i++) {
        if (!hash_index_find(&pool->index, blend->items[i].sku_hash, NULL)) {
            recommend_item_copy(&items[count], &blend->items[i]);
            items[count].score = fmin(items[count].score, items[count - 1].score);
            count++;
        }
    }
    *out = (struct recommend_ranked){items, count};
    return STATUS_OK;
}

/* The long lists only add what comes after a pool. */
static bool rerank_applies(const struct recommend_plan *plan, const struct tier *tier)
{
    return plan->ranker != NULL && plan->placement->learned && tier->end == 1 &&
           (!tier->widened || tier->within != NULL);
}

enum status rerank_blend(const struct sources_input *in, struct sources_output *out,
                         struct recommend_ranked *out_ranked)
{
    const struct recommend_plan *plan = in->env->plan;
    bool applies = rerank_applies(plan, &in->tier);
    enum ranker_task task = applies ? rerank_task(in) : RANKER_TASKS;
    const struct forest *forest = applies ? plan->ranker->forests[task] : NULL;
    struct sources_input longer = *in;
    struct sources_lists lists;
    longer.length_min = forest != NULL ? rerank_list_length(plan) : 0;
    TRY(sources_blend(&longer, out, &lists));
    *out_ranked = lists.blend;
    if (forest != NULL && lists.blend.item_count > 0) {
        struct reranking self; /* large, and filled as it is needed */
        self.in = in;
        TRY(STAGE_NEW_ZEROED(in->env, self.pool, 1));
        self.pool->task = task;
        self.pool->forest = forest;
        TRY(pool_fill(&self, &lists));
        out->pool = out->pool != NULL ? out->pool : self.pool;
        TRY(rerank_order(&self, &lists.blend, out_ranked));
    }
    if (plan->placement->adaptive && in->tier.end == 1) {
        words_promote_sequel(&lists.of_source[RECOMMEND_SOURCE_WORDS], in->env,
                             out_ranked);
    }
    return STATUS_OK;
}

uint32_t rerank_pool_max(enum ranker_task task)
{
    return task == RANKER_SESSION ? RERANK_SESSION_ROWS : FOREST_ROWS_MAX;
}

bool rerank_row(const struct rerank_pool *pool, uint64_t sku_hash, struct forest_row *out)
{
    uint32_t row;
    if (pool == NULL || !hash_index_find(&pool->index, sku_hash, &row)) {
        return false;
    }
    *out = forest_row_of(&pool->rows, (uint8_t)row);
    return true;
}
