/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/rerank_features.h"

#include <math.h>

#include "shard/recommend/blend.h"
#include "shard/recommend/walk_list.h"

#define DAY_MS (24.0 * 60 * 60 * 1000)

enum {
    SOURCE_ITEMS_MAX = 100, /* no list is shorter, whatever the request's count */
    NEVER = 10000,          /* steps or days ago */
    RECENT_ORDERS = 5,
    PERIOD_OUTLIERS = 8, /* one item in so many may be newer than the shop's period */
};

static void set(struct rerank_pool *pool, enum feature feature, uint32_t row,
                double value)
{
    feature_column(&pool->rows, feature)[row] = feature_bin(value);
}

static void set_all(struct rerank_pool *pool, enum feature feature, double value)
{
    memset(feature_column(&pool->rows, feature), feature_bin(value), pool->rows.count);
}

/* --- Items ----------------------------------------------------------------------------- */

void item_counts_extend(struct item_counts *counts, const struct stage_env *env,
                        const struct rerank_pool *pool)
{
    const struct degree_table *table = env->tables->degrees[RECOMMEND_DEGREES_SESSIONS];
    for (uint32_t row = counts->count; row < pool->rows.count; row++) {
        degree_table_prefetch(table, pool->hashes[row]);
    }
    for (; counts->count < pool->rows.count; counts->count++) {
        counts->rows[counts->count] =
            degree_table_row(table, 0, pool->hashes[counts->count]);
    }
}

/* A few test clicks after an import do not make all else look old. */
void item_counts_begin(struct item_counts *counts, const struct stage_env *env,
                       const struct rerank_pool *pool)
{
    int64_t newest[FOREST_ROWS_MAX / PERIOD_OUTLIERS + 1],
        now = env->wall_ms / DEGREE_PERIOD_MS;
    uint32_t kept = 0, wanted = pool->rows.count / PERIOD_OUTLIERS + 1;
    counts->count = 0;
    item_counts_extend(counts, env, pool);
    for (uint32_t row = 0; row < counts->count; row++) {
        int64_t period = counts->rows[row].period_newest;
        if (counts->rows[row].sessions <= 0 ||
            (kept == wanted && period <= newest[kept - 1])) {
            continue;
        }
        uint32_t at = kept < wanted ? kept++ : kept - 1;
        for (; at > 0 && newest[at - 1] < period; at--) {
            newest[at] = newest[at - 1];
        }
        newest[at] = period;
    }
    counts->period = kept > 0 && newest[kept - 1] < now ? newest[kept - 1] : now;
}

/* The sessions of a period and of the one before it. */
static double latest_sessions(const struct degree_row *row, int64_t period)
{
    double sessions = 0;
    for (int64_t i = 0; i < DEGREE_PERIODS && row->period_newest - i >= period - 1; i++) {
        sessions += row->period_newest - i <= period + 1 ? row->periods[i] : 0;
    }
    return sessions;
}

/* Counts are shares of a total, so that they mean the same in a sample and in a shop that grows. */
static void item_features(const struct stage_env *env, const struct item_counts *counts,
                          struct rerank_pool *pool, double *out_trends)
{
    const struct degree_table *buyers = env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS];
    double total =
        (double)degree_table_total(env->tables->degrees[RECOMMEND_DEGREES_SESSIONS]) + 1;
    double recent[FOREST_ROWS_MAX], latest[FOREST_ROWS_MAX];
    double sessions_sum = 1, recent_sum = 1, latest_sum = 1;
    for (uint32_t row = 0; row < counts->count; row++) {
        const struct degree_row *item = &counts->rows[row];
        recent_sum += recent[row] =
            (double)degree_row_recent(item, counts->period).weighted;
        latest_sum += latest[row] = latest_sessions(item, counts->period);
        sessions_sum += (double)item->sessions;
    }
    for (uint32_t row = 0; row < counts->count; row++) {
        double sessions = (double)counts->rows[row].sessions;
        double scaled = recent[row] * sessions_sum / recent_sum;
        set(pool, FEATURE_POPULARITY, row, 1000 * sessions / total);
        set(pool, FEATURE_RECENT, row, 1000 * scaled / total);
        set(pool, FEATURE_LATEST, row,
            1000 * latest[row] * sessions_sum / latest_sum / total);
        out_trends[row] = (scaled + 4) / (sessions + 4);
        set(pool, FEATURE_TREND, row, out_trends[row]);
        if (pool->task != RANKER_SESSION) {
            double customers = (double)degree_table_items(buyers, pool->hashes[row]);
            set(pool, FEATURE_REPEAT_RATE, row,
                (sessions - customers + 0.5) / (customers + 10));
        }
    }
}

/* --- Sources --------------------------------------------------------------------------- */

/* FEATURES: the source has no such feature. */
static const struct source_features {
    enum recommend_source source;
    enum feature score, last, evidence;
} source_features[] = {
    {RECOMMEND_SOURCE_NEIGHBOURS, FEATURE_NEIGHBOURS, FEATURES, FEATURES},
    {RECOMMEND_SOURCE_WALK, FEATURE_WALK, FEATURE_WALK_LAST, FEATURE_WALK_EVIDENCE},
    {RECOMMEND_SOURCE_WALK_THEN, FEATURE_WALK_THEN, FEATURE_WALK_THEN_LAST,
     FEATURE_WALK_THEN_EVIDENCE},
    {RECOMMEND_SOURCE_CONTENT, FEATURE_CONTENT, FEATURE_CONTENT_LAST, FEATURES},
    {RECOMMEND_SOURCE_WORDS, FEATURE_WORDS, FEATURES, FEATURES},
    {RECOMMEND_SOURCE_BUY_AGAIN, FEATURE_BUY_AGAIN, FEATURES, FEATURES},
};

static void list_features(const struct source_features *which,
                          const struct recommend_ranked *list, uint64_t last_seed,
                          const struct item_counts *counts, struct rerank_pool *pool)
{
    for (uint32_t i = 0, row; i < stage_min(list->item_count, SOURCE_ITEMS_MAX); i++) {
        const struct recommend_ranked_item *item = &list->items[i];
        double last = 0, evidence = 0;
        if (!(item->score > 0) || !hash_index_find(&pool->index, item->sku_hash, &row)) {
            continue;
        }
        double score = item->score / list->items[0].score;
        set(pool, which->score, row, score);
        for (uint32_t r = 0; which->last != FEATURES && r < item->reason_count; r++) {
            const struct recommend_reason *reason = &item->reasons[r];
            last += reason->related_sku_hash == last_seed ? reason->weight : 0;
            evidence += (double)reason->evidence_count;
        }
        if (which->last != FEATURES) {
            set(pool, which->last, row, score * last);
        }
        if (which->evidence != FEATURES) {
            set(pool, which->evidence, row, evidence);
        }
        if (which->source == RECOMMEND_SOURCE_WALK) {
            set(pool, FEATURE_WALK_SEEDS, row, item->reason_count);
            set(pool, FEATURE_WALK_LIFT, row,
                evidence / ((double)counts->rows[row].sessions + 4));
        }
    }
}

static void blend_features(const struct recommend_ranked *blend, struct rerank_pool *pool)
{
    const double band = (double)(BLEND_TIERS - 1) / BLEND_TIERS;
    double best = blend->items[0].score - band;
    set_all(pool, FEATURE_BLEND_RANK, NEVER);
    for (uint32_t row = 0;
         row < stage_min(blend->item_count, SOURCE_ITEMS_MAX) && row < pool->rows.count &&
         blend->items[row].sku_hash == pool->hashes[row];
         row++) {
        set(pool, FEATURE_BLEND_RANK, row, row + 1);
        set(pool, FEATURE_BLEND_SCORE, row,
            best > 0 ? (blend->items[row].score - band) / best : 0);
    }
}

static void set_relative(struct rerank_pool *pool, enum feature feature,
                         const double *values)
{
    double best = 0;
    for (uint32_t row = 0; row < pool->rows.count; row++) {
        best = values[row] > best ? values[row] : best;
    }
    for (uint32_t row = 0; best > 0 && row < pool->rows.count; row++) {
        set(pool, feature, row, values[row] / best);
    }
}

/* Closeness sums the cubed cosines between an item's buyers and those of each seed. A best seller is
 * loosely tied to every seed, which the cube makes count for little. */
static double closeness_norm(const struct stage_env *env, uint64_t sku_hash)
{
    const double buyers =
        3 + (double)degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS],
                                       sku_hash);
    return 1 / (buyers * sqrt(buyers));
}

/* The walk's list ends before most of the popular candidates, so these features read its votes. Trees
 * learn a product slowly, so those with the trend are given. */
static void vote_features(const struct sources_input *in, const double *trends,
                          struct rerank_pool *pool)
{
    const struct merged_scores *scores = in->scores;
    const bool close =
        pool->task == RANKER_DISCOVERY && in->env->plan->feature_level >= FEATURE_LEVEL_4;
    double closeness[FOREST_ROWS_MAX] = {0};
    double sums[FOREST_ROWS_MAX] = {0}, affinities[FOREST_ROWS_MAX] = {0};
    for (uint32_t seed = 0; seed < scores->walk.seed_count + scores->older_seeds;
         seed++) {
        const struct walk_votes *votes = &scores->walk.seeds[seed];
        const double norm = close ? closeness_norm(in->env, in->seeds->hashes[seed]) : 0;
        for (uint32_t i = 0, row; i < votes->count; i++) {
            if (hash_index_find(&pool->index, votes->votes[i].sku_hash, &row)) {
                const double weight = walk_vote_weight(&votes->votes[i]);
                const double shared = weight * weight / votes->votes[i].evidence;
                sums[row] += weight;
                closeness[row] += shared * shared * shared * norm;
                affinities[row] += walk_vote_affinity(&votes->votes[i]);
            }
        }
    }
    for (uint32_t row = 0; row < pool->rows.count; row++) {
        closeness[row] *=
            closeness[row] > 0 ? closeness_norm(in->env, pool->hashes[row]) : 0;
    }
    set_relative(pool, FEATURE_CLOSENESS, closeness);
    set_relative(pool, FEATURE_AFFINITY, affinities);
    for (uint32_t row = 0; row < pool->rows.count; row++) {
        sums[row] *= trends[row];
        closeness[row] *= trends[row];
        affinities[row] *= trends[row];
    }
    set_relative(pool, FEATURE_CLOSENESS_TREND, closeness);
    set_relative(pool, FEATURE_WALK_TREND, sums);
    set_relative(pool, FEATURE_AFFINITY_TREND, affinities);
}

/* Column 0 of the votes is the last click's. The one after the clicks counts what came right after
 * it. */
static void neighbour_features(const struct recommend_partial *votes,
                               const struct recommend_items *clicks,
                               const struct item_counts *counts, struct rerank_pool *pool)
{
    uint32_t columns = votes->related, next = clicks->count, found[FOREST_ROWS_MAX];
    double with_click[RECOMMEND_CLICKS_MAX] = {0}, followed = 0, votes_sum = 1;
    memset(found, 0xff, sizeof found);
    for (uint32_t i = 0, row; i < votes->item_count; i++) {
        const uint32_t *evidence = &votes->evidence[(size_t)i * columns];
        followed += evidence[next];
        votes_sum += (double)votes->parts[(size_t)i * columns];
        for (uint32_t q = 0; q < next; q++) {
            with_click[q] =
                votes->items[i] == clicks->sku_hash[q] ? evidence[q] : with_click[q];
        }
        if (hash_index_find(&pool->index, votes->items[i], &row)) {
            found[row] = i;
        }
    }
    set_all(pool, FEATURE_LAST_SESSIONS, with_click[0]);
    for (uint32_t row = 0; row < pool->rows.count; row++) {
        if (found[row] == UINT32_MAX) {
            continue;
        }
        const uint32_t *evidence = &votes->evidence[(size_t)found[row] * columns];
        double earlier = 0, shared = 0;
        for (uint32_t q = 1; q < next; q++) {
            earlier += evidence[q] / (with_click[q] + 3) / (next - 1);
            shared += evidence[q] > 0;
        }
        set(pool, FEATURE_NEXT_COUNT, row, evidence[next]);
        set(pool, FEATURE_NEXT_SHARE, row, evidence[next] / (followed + 3));
        set(pool, FEATURE_LAST_SHARE, row, evidence[0] / (with_click[0] + 3));
        set(pool, FEATURE_LAST_VOTES, row,
            (double)votes->parts[(size_t)found[row] * columns] / votes_sum);
        set(pool, FEATURE_LAST_LIFT, row,
            evidence[0] / ((double)counts->rows[row].sessions + 4));
        set(pool, FEATURE_EARLIER_SHARE, row, earlier);
        set(pool, FEATURE_CLICKS_SHARED, row, (shared + (evidence[0] > 0)) / next);
    }
}

/* --- The actor ------------------------------------------------------------------------- */

/* Only the clicks that the search used count, so a recorded session ranks like a given one. */
static void click_features(const struct stage_seeds *seeds, struct rerank_pool *pool)
{
    uint8_t counts[FOREST_ROWS_MAX] = {0};
    uint32_t revisits = 0, row;
    set_all(pool, FEATURE_CLICKED_AGO, NEVER);
    for (uint32_t i = 0; i < seeds->click_count; i++) {
        revisits += hash_list_has((struct hash_list){seeds->clicks, i}, seeds->clicks[i]);
        if (hash_index_find(&pool->index, seeds->clicks[i], &row)) {
            set(pool, FEATURE_CLICKED_COUNT, row, ++counts[row]);
            set(pool, FEATURE_CLICKED_AGO, row, seeds->click_count - i);
        }
    }
    set_all(pool, FEATURE_SESSION_LENGTH, seeds->click_count);
    set_all(pool, FEATURE_SESSION_REVISITS, revisits / (seeds->click_count + 1.0));
}

/* The actor's actions with one item. Orders and views count from the newest, which is 1. */
struct own_item {
    uint16_t orders, recent_orders, first_order;
    uint16_t views;
};

static void history_features(const struct stage_history *history, int64_t basket_ms,
                             struct rerank_pool *pool)
{
    struct own_item own[FOREST_ROWS_MAX] = {0};
    uint16_t orders = 0, views = 0;
    uint32_t bought = 0, repeats = 0, row;
    int64_t basket = 0;
    set_all(pool, FEATURE_BOUGHT_AGO, NEVER);
    set_all(pool, FEATURE_BOUGHT_DAYS_AGO, NEVER);
    set_all(pool, FEATURE_VIEWED_AGO, NEVER);
    for (uint32_t i = history->action_count; i-- > 0;) {
        const struct histories_action *action = &history->actions[i];
        bool purchase = action->kind == CUSTOMER_EVENT_PURCHASE;
        if (purchase && (orders == 0 || action->at_ms / basket_ms != basket)) {
            basket = action->at_ms / basket_ms;
            orders++;
        }
        views += !purchase;
        bought += purchase;
        if (!hash_index_find(&pool->index, action->sku_hash, &row)) {
            continue;
        }
        struct own_item *item = &own[row];
        if (!purchase && item->views++ == 0) {
            set(pool, FEATURE_VIEWED_AGO, row, views);
        } else if (purchase && item->first_order != orders) {
            if (item->orders++ == 0) {
                int64_t newest_ms = history->actions[history->action_count - 1].at_ms;
                set(pool, FEATURE_BOUGHT_AGO, row, orders);
                set(pool, FEATURE_BOUGHT_DAYS_AGO, row,
                    1 + (double)(newest_ms - action->at_ms) / DAY_MS);
            }
            repeats += item->orders > 1;
            item->recent_orders =
                orders <= RECENT_ORDERS ? item->orders : item->recent_orders;
            item->first_order = orders;
        }
    }
    for (row = 0; row < pool->rows.count; row++) {
        set(pool, FEATURE_BOUGHT_COUNT, row, own[row].orders);
        set(pool, FEATURE_BOUGHT_SHARE, row, own[row].orders / (orders + 1.0));
        set(pool, FEATURE_BOUGHT_RECENT, row, own[row].recent_orders);
        set(pool, FEATURE_VIEWED_COUNT, row, own[row].views);
    }
    set_all(pool, FEATURE_HISTORY_ORDERS, orders);
    set_all(pool, FEATURE_HISTORY_LENGTH, history->action_count);
    set_all(pool, FEATURE_HISTORY_REPEATS, repeats / (bought + 4.0));
}

void rerank_features(const struct sources_input *in, const struct sources_lists *lists,
                     const struct item_counts *counts, struct rerank_pool *pool)
{
    double trends[FOREST_ROWS_MAX];
    item_features(in->env, counts, pool, trends);
    blend_features(&lists->blend, pool);
    for (size_t i = 0; i < sizeof source_features / sizeof source_features[0]; i++) {
        list_features(&source_features[i], &lists->of_source[source_features[i].source],
                      in->seeds->hashes[0], counts, pool);
    }
    if (lists->of_source[RECOMMEND_SOURCE_NEIGHBOURS].item_count > 0 &&
        in->search->customer.neighbours.directed) {
        struct recommend_items clicks;
        recommend_query_items(&in->search->customer.neighbours, &clicks);
        neighbour_features(&in->scores->neighbours, &clicks, counts, pool);
    }
    click_features(in->seeds, pool);
    if (pool->task != RANKER_SESSION) {
        history_features(in->history, in->env->plan->buy_again.basket_ms, pool);
        vote_features(in, trends, pool);
    }
}
