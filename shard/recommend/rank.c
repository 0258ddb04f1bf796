/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/rank.h"

#include <math.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/recommend/best.h"
#include "shard/recommend/shared.h"

enum {
    MERGE_TABLE_MIN = 64,
    RANK_GROUP_ROWS = 64, /* whose degrees are fetched together */
    /* Scored items, of which the best are selected when there is no room for a group. */
    RANK_POOL_ITEMS = 2 * RECOMMEND_COUNT_MAX,
    RANK_DEGREES_KEPT = 1024,
    RANK_MARKS = 256,
    MARK_EXCLUDED = 1,
    MARK_QUERY = 2,
};

#define ROW_NONE UINT32_MAX

static const double popularity_discount = 0.06;
static const double revisit_decay = 0.95; /* per click since */

/* --- Merge --------------------------------------------------------------------------- */

struct merge {
    struct recommend_partial *out;
    uint32_t *table; /* row + 1 by item hash, 0 free */
    uint64_t table_mask;
};

/* A new row is the last, and its cells are not set. */
static uint32_t merge_row(struct merge *merge, uint64_t item)
{
    struct recommend_partial *out = merge->out;
    uint64_t place = hash_mix(item) & merge->table_mask;
    while (merge->table[place] != 0) {
        if (out->items[merge->table[place] - 1] == item) {
            return merge->table[place] - 1;
        }
        place = (place + 1) & merge->table_mask;
    }
    uint32_t row = out->item_count++;
    merge->table[place] = row + 1;
    out->items[row] = item;
    return row;
}

static enum status merge_add(struct merge *merge, const struct recommend_partial *partial)
{
    struct recommend_partial *out = merge->out;
    for (uint32_t i = 0; i < partial->item_count; i++) {
        uint32_t known = out->item_count, row = merge_row(merge, partial->items[i]);
        size_t to = (size_t)row * out->related, from = (size_t)i * out->related;
        for (uint32_t q = 0; q < out->related; q++) {
            if (row == known) {
                out->parts[to + q] = partial->parts[from + q];
                out->evidence[to + q] = partial->evidence[from + q];
            } else if (__builtin_add_overflow(out->parts[to + q],
                                              partial->parts[from + q],
                                              &out->parts[to + q]) ||
                       __builtin_add_overflow(out->evidence[to + q],
                                              partial->evidence[from + q],
                                              &out->evidence[to + q])) {
                return STATUS_QUANTITY_OVERFLOW;
            }
        }
    }
    if (__builtin_add_overflow(out->neighbours, partial->neighbours, &out->neighbours)) {
        return STATUS_QUANTITY_OVERFLOW;
    }
    out->buckets |= partial->buckets;
    return STATUS_OK;
}

enum status recommend_merge(const struct recommend_partial *const *partials,
                            size_t partial_count, struct arena *arena,
                            struct recommend_partial *out_merged)
{
    struct recommend_partial out = {0};
    struct merge merge = {.out = &out};
    uint64_t rows = 0, size = MERGE_TABLE_MIN;
    if (partial_count == 1) {
        *out_merged = *partials[0];
        return STATUS_OK;
    }
    for (size_t i = 0; i < partial_count; i++) {
        if (partials[i]->bucket_count != partials[0]->bucket_count ||
            partials[i]->related != partials[0]->related) {
            return STATUS_INVALID;
        }
        rows += partials[i]->item_count;
    }
    if (partial_count > 0) {
        out.bucket_count = partials[0]->bucket_count;
        out.related = partials[0]->related;
    }
    if (rows > UINT32_MAX - 1) {
        return STATUS_TOO_LARGE;
    }
    while (size < rows * 2) {
        size *= 2;
    }
    merge.table_mask = size - 1;
    merge.table = arena_zalloc(arena, (size_t)size * sizeof *merge.table);
    out.items = arena_alloc(arena, (size_t)rows * sizeof *out.items);
    out.parts = arena_alloc(arena, (size_t)rows * out.related * sizeof *out.parts);
    out.evidence = arena_alloc(arena, (size_t)rows * out.related * sizeof *out.evidence);
    if (merge.table == NULL || out.items == NULL || out.parts == NULL ||
        out.evidence == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < partial_count; i++) {
        if ((partials[i]->buckets & out.buckets) == 0) {
            TRY(merge_add(&merge, partials[i]));
        }
    }
    *out_merged = out;
    return STATUS_OK;
}

/* --- Rank ---------------------------------------------------------------------------- */

struct ranking {
    const struct recommend_rank_options *options;
    struct recommend_items items;
    /* Of recommend_rank. */
    const struct degree_table *degrees;
    double log_total;
    bool discounted;                     /* scores are divided by a power of n_i */
    double scales[RECOMMEND_CLICKS_MAX]; /* of each query item's votes */
    double highest;                      /* score of any row, before boosts */
    uint32_t rows[RECOMMEND_CLICKS_MAX]; /* of the query's items, or ROW_NONE */
    double scores[RECOMMEND_CLICKS_MAX]; /* theirs, before boosts */
    uint8_t marks[RANK_MARKS]; /* by hash modulo their number: what such an item may be */
    struct best_item *pool;
    uint32_t pool_count;
    struct best_item *best;
    uint32_t best_count;
};

/* What depends on n_i alone. */
struct popularity {
    double log;
    double discount;
};

static struct popularity popularities[RANK_DEGREES_KEPT];

static struct popularity popularity_of(int64_t sessions)
{
    double log_held = sessions > 1 ? log((double)sessions) : 0;
    return (struct popularity){log_held, exp(-popularity_discount * log_held)};
}

static void popularities_make(void)
{
    for (int64_t i = 0; i < RANK_DEGREES_KEPT; i++) {
        popularities[i] = popularity_of(i);
    }
}

static bool rank_excludes(const struct ranking *ranking, uint64_t sku_hash)
{
    const struct recommend_rank_options *options = ranking->options;
    if (shared_excluded(options, sku_hash)) {
        return true;
    }
    uint32_t query_items = 0;
    if (options->exclude_seen) {
        query_items = ranking->items.count;
    } else if (options->exclude_current && ranking->items.count > 0) {
        query_items = 1;
    }
    for (uint32_t i = 0; i < query_items; i++) {
        if (ranking->items.sku_hash[i] == sku_hash) {
            return true;
        }
    }
    return false;
}

static void rank_explain(const struct ranking *ranking,
                         const struct recommend_partial *merged,
                         const struct best_item *scored,
                         struct recommend_ranked_item *out)
{
    size_t first = (size_t)scored->row * merged->related;
    double total = 0;
    shared_item_init(out, scored->sku_hash, scored->score, 0);
    if (scored->row == ROW_NONE) {
        return;
    }
    for (uint32_t q = 0; q < ranking->items.count; q++) {
        total += (double)merged->parts[first + q] * ranking->scales[q];
    }
    for (uint32_t q = 0; q < ranking->items.count && total > 0; q++) {
        /* That an item is seen with itself is no news: then sessions like this one are. */
        bool itself = ranking->items.sku_hash[q] == scored->sku_hash;
        if (merged->evidence[first + q] > 0) {
            out->reasons[out->reason_count++] = (struct recommend_reason){
                .kind = RECOMMEND_REASON_NEIGHBOURS,
                .related_sku_hash = itself ? 0 : ranking->items.sku_hash[q],
                .evidence_count = merged->evidence[first + q],
                .weight = (double)merged->parts[first + q] * ranking->scales[q] / total,
            };
        }
    }
    shared_reasons_sort(out->reasons, out->reason_count);
}

/* The scaled sum of the parts; false when their sum leaves int64 (only a false peer can do
 * that). */
static bool row_total(const struct ranking *ranking,
                      const struct recommend_partial *merged, uint32_t row,
                      double *out_total)
{
    size_t first = (size_t)row * merged->related;
    int64_t exact = 0;
    double total = 0;
    for (uint32_t q = 0; q < ranking->items.count; q++) {
        if (__builtin_add_overflow(exact, merged->parts[first + q], &exact)) {
            return false;
        }
        total += (double)merged->parts[first + q] * ranking->scales[q];
    }
    *out_total = total;
    return true;
}

static void rank_scales(struct ranking *ranking, const struct recommend_query *query)
{
    for (uint32_t q = 0; q < ranking->items.count; q++) {
        double held =
            (double)degree_table_items(ranking->degrees, ranking->items.sku_hash[q]);
        ranking->scales[q] =
            query->positional ? 1 / sqrt(1 + fmin(fmax(held, 0), query->neighbours)) : 1;
    }
}

/* The item's number in the query if it is boosted, else 0: the newest is not. */
static uint32_t rank_revisited(const struct ranking *ranking, uint64_t sku_hash)
{
    for (uint32_t q = 1; ranking->options->revisit_boost > 0 && q < ranking->items.count;
         q++) {
        if (ranking->items.sku_hash[q] == sku_hash) {
            return q;
        }
    }
    return 0;
}

static void rank_keep(struct ranking *ranking, const struct best_item *item)
{
    if (!rank_excludes(ranking, item->sku_hash)) {
        ranking->pool[ranking->pool_count++] = *item;
    }
}

static void rank_select(struct ranking *ranking)
{
    ranking->best_count = best_select(ranking->pool, ranking->pool_count, ranking->best,
                                      ranking->options->count);
}

static void rank_mark(struct ranking *ranking)
{
    const struct recommend_rank_options *options = ranking->options;
    bool all = options->within != NULL || options->excluded_count > RANK_MARKS;
    memset(ranking->marks, all ? MARK_EXCLUDED : 0, sizeof ranking->marks);
    for (size_t i = 0; !all && i < options->excluded_count; i++) {
        ranking->marks[options->excluded[i] % RANK_MARKS] = MARK_EXCLUDED;
    }
    for (uint32_t q = 0; q < ranking->items.count; q++) {
        ranking->marks[ranking->items.sku_hash[q] % RANK_MARKS] |= MARK_QUERY;
    }
}

/* Rows that may reach the floor, or are the query's. */
struct rank_group {
    uint64_t sku_hashes[RANK_GROUP_ROWS];
    double sums[RANK_GROUP_ROWS];
    uint32_t rows[RANK_GROUP_ROWS];
    uint32_t count;
    double norm;
    double floor;
};

/* No idf is above ln P: many rows need no look-up to be known as too low. */
static enum status rank_gather(const struct ranking *ranking,
                               const struct recommend_partial *merged, uint32_t first,
                               struct rank_group *group)
{
    uint32_t count = 0;
    for (uint32_t row = first; row < merged->item_count && row - first < RANK_GROUP_ROWS;
         row++) {
        double sum;
        if (!row_total(ranking, merged, row, &sum)) {
            return STATUS_QUANTITY_OVERFLOW;
        }
        uint32_t reaches = sum * ranking->log_total / group->norm >= group->floor;
        group->sku_hashes[count] = merged->items[row];
        group->sums[count] = sum;
        group->rows[count] = row;
        count += reaches | ranking->marks[merged->items[row] % RANK_MARKS] / MARK_QUERY;
    }
    group->count = count;
    return STATUS_OK;
}

/* Pools the rows that reach the floor; those that will be boosted are set aside. */
static void rank_score(struct ranking *ranking, const struct rank_group *group)
{
    int64_t degrees[RANK_GROUP_ROWS];
    degree_table_items_many(ranking->degrees, group->sku_hashes, group->count, degrees);
    for (uint32_t i = 0; i < group->count; i++) {
        struct best_item scored = {.sku_hash = group->sku_hashes[i],
                                   .row = group->rows[i]};
        struct popularity held = degrees[i] >= 0 && degrees[i] < RANK_DEGREES_KEPT
                                     ? popularities[degrees[i]]
                                     : popularity_of(degrees[i]);
        double idf = ranking->log_total - held.log;
        scored.score = group->sums[i] * (idf > 0 ? idf : 0.0) / group->norm *
                       (ranking->discounted ? held.discount : 1.0);
        ranking->highest =
            scored.score > ranking->highest ? scored.score : ranking->highest;
        if (ranking->marks[scored.sku_hash % RANK_MARKS] == 0) {
            ranking->pool[ranking->pool_count] = scored;
            ranking->pool_count += scored.score >= group->floor;
            continue;
        }
        uint32_t revisited = rank_revisited(ranking, scored.sku_hash);
        if (revisited != 0) {
            ranking->rows[revisited] = scored.row;
            ranking->scores[revisited] = scored.score;
        } else if (scored.score >= group->floor) {
            rank_keep(ranking, &scored);
        }
    }
}

/* Leaves room in the pool for the boosted items. */
static enum status rank_rows(struct ranking *ranking,
                             const struct recommend_partial *merged)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct best_floor floor;
    struct rank_group group;
    pthread_once(&once, popularities_make);
    best_floor_init(&floor, ranking->options->count);
    group.norm = 10.0 * (double)(ranking->items.count ? ranking->items.count : 1);
    rank_mark(ranking);
    for (uint32_t first = 0; first < merged->item_count; first += RANK_GROUP_ROWS) {
        if (ranking->pool_count + RANK_GROUP_ROWS + RECOMMEND_CLICKS_MAX >
            RANK_POOL_ITEMS) {
            rank_select(ranking);
            ranking->pool_count = ranking->best_count;
            memcpy(ranking->pool, ranking->best,
                   ranking->best_count * sizeof *ranking->pool);
        }
        uint32_t pooled = ranking->pool_count;
        group.floor = floor.score;
        TRY(rank_gather(ranking, merged, first, &group));
        rank_score(ranking, &group);
        best_floor_raise(&floor, ranking->pool + pooled, ranking->pool_count - pooled);
    }
    return STATUS_OK;
}

static void rank_revisits(struct ranking *ranking)
{
    for (uint32_t q = 1; ranking->options->revisit_boost > 0 && q < ranking->items.count;
         q++) {
        struct best_item item = {.score =
                                     ranking->highest * ranking->options->revisit_boost,
                                 .sku_hash = ranking->items.sku_hash[q],
                                 .row = ranking->rows[q]};
        for (uint32_t i = 0; i < ranking->items.position[q]; i++) {
            item.score *= revisit_decay;
        }
        item.score += ranking->scores[q];
        if (item.score > 0 || item.row != ROW_NONE) {
            rank_keep(ranking, &item);
        }
    }
}

/* The boost becomes a reason of its own, in the place of the lightest if there is no room. */
static void rank_explain_revisit(const struct recommend_query *query, double boost_part,
                                 struct recommend_ranked_item *out)
{
    struct recommend_reason boost = {.kind = RECOMMEND_REASON_RECENTLY_VIEWED,
                                     .weight = boost_part};
    double rest = 0;
    for (uint32_t i = 0; i < query->click_count; i++) {
        boost.evidence_count += query->clicks[i] == out->sku_hash;
    }
    out->reason_count -= out->reason_count == RECOMMEND_REASONS_MAX;
    for (uint32_t r = 0; r < out->reason_count; r++) {
        rest += out->reasons[r].weight;
    }
    for (uint32_t r = 0; r < out->reason_count; r++) {
        out->reasons[r].weight *= (1 - boost_part) / rest;
    }
    out->reasons[out->reason_count++] = boost;
    shared_reasons_sort(out->reasons, out->reason_count);
}

enum status recommend_rank(const struct recommend_partial *merged,
                           const struct recommend_query *query,
                           const struct degree_table *degrees,
                           const struct recommend_rank_options *options,
                           struct arena *arena, struct recommend_ranked *out_ranked)
{
    int64_t total = degree_table_total(degrees);
    struct best_item pool[RANK_POOL_ITEMS];
    struct ranking ranking = {.options = options,
                              .degrees = degrees,
                              .pool = pool,
                              .discounted = query->positional,
                              .log_total = log((double)(total > 0 ? total : 1))};
    recommend_query_items(query, &ranking.items);
    if (merged->related != recommend_query_columns(query, &ranking.items) ||
        options->count < 1 || options->count > RECOMMEND_COUNT_MAX) {
        return STATUS_INVALID;
    }
    for (uint32_t q = 0; q < RECOMMEND_CLICKS_MAX; q++) {
        ranking.rows[q] = ROW_NONE;
    }
    ranking.best =
        arena_alloc(arena, (options->count + BEST_SPARE) * sizeof *ranking.best);
    if (ranking.best == NULL) {
        return STATUS_TOO_LARGE;
    }
    rank_scales(&ranking, query);
    TRY(rank_rows(&ranking, merged));
    rank_revisits(&ranking);
    rank_select(&ranking);
    struct recommend_ranked ranked = {.item_count = ranking.best_count};
    ranked.items = arena_alloc(arena, ranked.item_count * sizeof *ranked.items);
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < ranked.item_count; i++) {
        const struct best_item *item = &ranking.best[i];
        uint32_t q = rank_revisited(&ranking, item->sku_hash);
        rank_explain(&ranking, merged, item, &ranked.items[i]);
        if (q != 0 && item->score > ranking.scores[q]) {
            rank_explain_revisit(query, 1 - ranking.scores[q] / item->score,
                                 &ranked.items[i]);
        }
    }
    *out_ranked = ranked;
    return STATUS_OK;
}

enum status recommend_popular(struct degree_table *degrees, int64_t now_ms,
                              const struct recommend_query *query,
                              const struct recommend_rank_options *options,
                              struct arena *arena, struct recommend_ranked *out_ranked)
{
    struct ranking ranking = {.options = options};
    struct recommend_ranked ranked = {0};
    size_t popular_count;
    const struct degree_popular *popular =
        degree_table_popular(degrees, now_ms, &popular_count);
    if (options->count < 1 || options->count > RECOMMEND_COUNT_MAX) {
        return STATUS_INVALID;
    }
    if (query != NULL) {
        recommend_query_items(query, &ranking.items);
    }
    ranked.items = arena_alloc(arena, options->count * sizeof *ranked.items);
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < popular_count && ranked.item_count < options->count; i++) {
        if (rank_excludes(&ranking, popular[i].sku_hash)) {
            continue;
        }
        struct recommend_ranked_item *item = &ranked.items[ranked.item_count++];
        *item = (struct recommend_ranked_item){.sku_hash = popular[i].sku_hash};
        item->score = (double)popular[i].score / (double)popular[0].score;
        item->reason_count = 1;
        item->reasons[0] =
            (struct recommend_reason){.kind = RECOMMEND_REASON_POPULAR,
                                      .evidence_count = (uint64_t)popular[i].sessions,
                                      .weight = 1.0};
    }
    *out_ranked = ranked;
    return STATUS_OK;
}
