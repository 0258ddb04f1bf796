/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The coordinator's half of each source: add what the shards said, rank it with the
 * degrees of its kind, and blend the tiers at hand. Exclusions are applied before any
 * cut, so that a list is as long as it can be.
 */
#include <string.h>

#include "server/coordinator/recommend_flow_private.h"
#include "shard/base/assert.h"
#include "shard/recommend/adapt.h"
#include "shard/recommend/blend.h"
#include "shard/recommend/habits.h"

#define RECOMMEND_DAY_MS ((int64_t)24 * 60 * 60 * 1000)

static uint32_t list_length(const struct recommend_flow *flow, uint32_t one)
{
    bool many = (flow->asked & (flow->asked - 1)) != 0;
    uint32_t length = many ? RECOMMEND_FLOW_LIST_MANY + 4 * flow->plan.count
                           : one + 2 * flow->plan.count;
    const struct recommend_eligible *eligible = &flow->eligible;
    if (eligible->depth == RECOMMEND_DEPTH_LONG) {
        return RECOMMEND_COUNT_MAX;
    }
    for (uint32_t i = 0; i < eligible->within_rounds && length < RECOMMEND_COUNT_MAX;
         i++) {
        length *= 4;
    }
    if (eligible->within != NULL && length > eligible->within->count) {
        length = eligible->within->count + 1; /* a list that is not full was not cut */
    }
    return length < RECOMMEND_COUNT_MAX ? length : RECOMMEND_COUNT_MAX;
}

uint32_t recommend_content_length(const struct recommend_flow *flow)
{
    return list_length(flow, RECOMMEND_FLOW_CONTENT_ONE);
}

/* All at once: given items that no tier by itself came to. */
static bool tiers_many(const struct recommend_flow *flow)
{
    return flow->tier_end > flow->tier + 1;
}

/* --- Merge ------------------------------------------------------------------------- */

struct heard_lists {
    const struct recommend_partial **neighbours;
    const struct walk_partial **walk;
    const struct walk_partial **walk_then;
    struct arrivals_list *arrivals;
    size_t neighbours_count, walk_count, walk_then_count, arrivals_count;
};

static bool heard_has(const struct recommend_heard *heard, enum recommend_source source)
{
    return (heard->sources & RECOMMEND_SOURCE_BIT(source)) != 0;
}

static bool heard_sort(const struct recommend_flow *flow, struct heard_lists *out)
{
    size_t most = flow->heard_count + 1;
    *out = (struct heard_lists){
        .neighbours = arena_alloc(flow->arena, most * sizeof *out->neighbours),
        .walk = arena_alloc(flow->arena, most * sizeof *out->walk),
        .walk_then = arena_alloc(flow->arena, most * sizeof *out->walk_then),
        .arrivals = arena_alloc(flow->arena, most * sizeof *out->arrivals)};
    if (out->neighbours == NULL || out->walk == NULL || out->walk_then == NULL ||
        out->arrivals == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < flow->heard_count; i++) {
        const struct recommend_heard *heard = &flow->heard[i];
        if (heard_has(heard, RECOMMEND_SOURCE_NEIGHBOURS)) {
            out->neighbours[out->neighbours_count++] = &heard->customer->neighbours;
        }
        if (heard_has(heard, RECOMMEND_SOURCE_WALK)) {
            out->walk[out->walk_count++] = &heard->customer->walk;
        }
        if (heard_has(heard, RECOMMEND_SOURCE_WALK_THEN)) {
            out->walk_then[out->walk_then_count++] = &heard->customer->walk_then;
        }
        if (heard_has(heard, RECOMMEND_SOURCE_ARRIVALS)) {
            out->arrivals[out->arrivals_count++] = heard->sku->arrivals;
        }
    }
    return true;
}

/* A SKU lies on one shard, and ranges of SKUs do not end between buckets: rows are put
 * behind one another, and no two can be of one SKU. */
static enum status content_join(const struct recommend_flow *flow,
                                struct recommend_partial *out)
{
    uint32_t related = flow->sku_search.content.seed_count;
    size_t rows = 0;
    *out = (struct recommend_partial){.bucket_count = SHARD_MAP_VIRTUAL_BUCKETS,
                                      .buckets = UINT64_MAX,
                                      .related = related};
    for (uint32_t i = 0; i < flow->heard_count; i++) {
        if (heard_has(&flow->heard[i], RECOMMEND_SOURCE_CONTENT)) {
            rows += flow->heard[i].sku->content.item_count;
        }
    }
    out->items = arena_alloc(flow->arena, rows * sizeof *out->items);
    out->parts = arena_alloc(flow->arena, rows * related * sizeof *out->parts);
    out->evidence = arena_alloc(flow->arena, rows * related * sizeof *out->evidence);
    if (out->items == NULL || out->parts == NULL || out->evidence == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < flow->heard_count; i++) {
        if (!heard_has(&flow->heard[i], RECOMMEND_SOURCE_CONTENT)) {
            continue;
        }
        const struct recommend_partial *from = &flow->heard[i].sku->content;
        size_t to = (size_t)out->item_count * related;
        size_t cells = (size_t)from->item_count * related;
        if (from->item_count == 0) {
            continue;
        }
        memcpy(out->items + out->item_count, from->items,
               from->item_count * sizeof *out->items);
        memcpy(out->parts + to, from->parts, cells * sizeof *out->parts);
        memcpy(out->evidence + to, from->evidence, cells * sizeof *out->evidence);
        out->item_count += from->item_count;
    }
    return STATUS_OK;
}

static bool source_asked(const struct recommend_flow *flow, enum recommend_source source)
{
    return (flow->asked & RECOMMEND_SOURCE_BIT(source)) != 0;
}

enum status recommend_sources_merge(struct recommend_flow *flow)
{
    struct heard_lists lists;
    if (flow->eligible.content_again) {
        return content_join(flow, &flow->merged->content);
    }
    if ((flow->asked & (RECOMMEND_CUSTOMER_SOURCES | RECOMMEND_SKU_SOURCES)) == 0) {
        return STATUS_OK;
    }
    struct recommend_merged *merged = arena_alloc(flow->arena, sizeof *merged);
    if (merged == NULL || !heard_sort(flow, &lists)) {
        return STATUS_TOO_LARGE;
    }
    flow->merged = merged;
    if (source_asked(flow, RECOMMEND_SOURCE_NEIGHBOURS)) {
        TRY(recommend_merge(lists.neighbours, lists.neighbours_count, flow->arena,
                            &merged->neighbours));
    }
    if (source_asked(flow, RECOMMEND_SOURCE_WALK)) {
        TRY(walk_merge(lists.walk, lists.walk_count, flow->arena, &merged->walk));
    }
    if (source_asked(flow, RECOMMEND_SOURCE_WALK_THEN)) {
        TRY(walk_merge(lists.walk_then, lists.walk_then_count, flow->arena,
                       &merged->walk_then));
    }
    if (source_asked(flow, RECOMMEND_SOURCE_CONTENT)) {
        TRY(content_join(flow, &merged->content));
    }
    if (source_asked(flow, RECOMMEND_SOURCE_ARRIVALS)) {
        TRY(arrivals_merge(lists.arrivals, lists.arrivals_count, flow->plan.arrivals.pool,
                           flow->arena, &merged->arrivals));
    }
    return STATUS_OK;
}

/* --- Rank -------------------------------------------------------------------------- */

static enum status rank_neighbours(const struct recommend_flow *flow,
                                   const struct recommend_rank_options *options,
                                   struct recommend_ranked *out)
{
    struct recommend_rank_options boosted = *options;
    if (flow->merged->neighbours.bucket_count == 0) {
        return STATUS_OK; /* nobody answered */
    }
    if (flow->click_count > 1) {
        boosted.revisit_boost = adapt_revisit_boost(habit_share(
            flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS], HABIT_REVISITS));
    }
    return recommend_rank(&flow->merged->neighbours, &flow->query,
                          flow->tables.degrees[RECOMMEND_DEGREES_SESSIONS], &boosted,
                          flow->arena, out);
}

static enum status rank_walk(const struct recommend_flow *flow, bool then,
                             const struct recommend_rank_options *options,
                             struct recommend_ranked *out)
{
    const struct recommend_customer_search *search = &flow->customer_search;
    const struct walk_partial *merged =
        then ? &flow->merged->walk_then : &flow->merged->walk;
    const struct recommend_walk_options *from = &flow->plan.walk;
    uint32_t weights[WALK_SEEDS_MAX];
    recommend_seeds_weights(flow, then ? from->then_decay_percent : from->decay_percent,
                            weights);
    const struct walk_rank_options walk = {.rank = *options,
                                           .nearest = from->nearest,
                                           .power_hundredths = from->power_hundredths,
                                           .seed_weights = weights,
                                           .kind = then ? RECOMMEND_REASON_THEN_BOUGHT
                                                        : RECOMMEND_REASON_ALSO_BOUGHT};
    if (merged->bucket_count == 0) {
        return STATUS_OK; /* nobody answered */
    }
    return walk_rank(merged, then ? &search->walk_then : &search->walk,
                     flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS], &walk,
                     flow->arena, out);
}

/* Each shard named its best `count`, excluded ones among them: cut to the best of all
 * first, whatever the number of shards, then left out. */
static enum status rank_content(const struct recommend_flow *flow,
                                const struct recommend_rank_options *options,
                                struct recommend_ranked *out)
{
    const struct content_query *query = &flow->sku_search.content;
    uint32_t wanted = recommend_content_length(flow) + (uint32_t)options->excluded_count;
    const struct recommend_rank_options all = {
        .count = wanted < query->count && !tiers_many(flow) ? wanted : query->count,
        .within = options->within};
    struct recommend_ranked ranked;
    uint32_t kept = 0;
    TRY(content_rank(&flow->merged->content, query, &all, flow->arena, &ranked));
    for (uint32_t i = 0; i < ranked.item_count && kept < options->count; i++) {
        if (!recommend_hashes_has(options->excluded, (uint32_t)options->excluded_count,
                                  ranked.items[i].sku_hash)) {
            ranked.items[kept++] = ranked.items[i];
        }
    }
    ranked.item_count = kept;
    *out = ranked;
    return STATUS_OK;
}

static enum status rank_buy_again(const struct recommend_flow *flow,
                                  const struct personal_history *history,
                                  const struct recommend_rank_options *options,
                                  struct recommend_ranked *out)
{
    const struct recommend_buy_again_options *from = &flow->plan.buy_again;
    const struct personal_buy_again_options again = {
        .rank = *options,
        .kinds = from->kinds,
        .basket_ms = from->basket_ms,
        .group_baskets = from->group_baskets,
        .within_decay = from->within_decay,
        .across_decay = from->across_decay,
        .due_percent = from->due_percent,
        .popular_percent = from->popular_percent,
        .popular = flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS]};
    return personal_buy_again(history, &again, flow->arena, out);
}

struct trending_query recommend_trending_query(const struct recommend_flow *flow,
                                               bool here, bool popular)
{
    struct trending_query query = {
        .tables = {{.table = flow->tables.degrees[RECOMMEND_DEGREES_SESSIONS],
                    .weight = 1}},
        .table_count = here ? flow->plan.place_count : 1,
        .popular = popular,
        .now_ms = flow->wall_ms};
    for (uint32_t i = 0; here && i < flow->plan.place_count; i++) {
        query.tables[i] = (struct trending_table){
            .table = flow->tables.degrees[RECOMMEND_DEGREES_PLACES],
            .place = flow->plan.places[i].place,
            .weight = 1};
    }
    return query;
}

/* What rises, or is popular: counted everywhere. */
static enum status rank_everywhere(const struct recommend_flow *flow, bool popular,
                                   const struct recommend_rank_options *options,
                                   struct recommend_ranked *out)
{
    struct degree_table *sessions = flow->tables.degrees[RECOMMEND_DEGREES_SESSIONS];
    const struct trending_query query = recommend_trending_query(flow, false, popular);
    return popular && options->within == NULL
               ? recommend_popular(sessions, flow->wall_ms, NULL, options, flow->arena,
                                   out)
               : trending_rank(flow->tables.trending, &query, options, flow->arena, out);
}

/* The same, counted at the places of the question alone. */
static enum status rank_here(const struct recommend_flow *flow, bool popular,
                             const struct recommend_rank_options *options,
                             struct recommend_ranked *out)
{
    const struct trending_query query = recommend_trending_query(flow, true, popular);
    return trending_rank(flow->tables.trending, &query, options, flow->arena, out);
}

/* `here` has room for `options->count`: what is counted everywhere fills it up, behind: its
 * best has half the score of the last one here, so that no list it is blended into turns
 * them round. */
static enum status here_fill(const struct recommend_flow *flow, bool popular,
                             const struct recommend_rank_options *options,
                             struct recommend_ranked *here)
{
    struct recommend_rank_options rest = *options;
    struct recommend_ranked others;
    uint32_t first = here->item_count;
    double scale = first > 0 ? here->items[first - 1].score / 2 : 1.0;
    uint32_t excluded_count = (uint32_t)options->excluded_count + first;
    uint64_t *excluded =
        arena_alloc(flow->arena, (excluded_count + 1) * sizeof *excluded);
    if (excluded == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (options->excluded_count > 0) {
        memcpy(excluded, options->excluded, options->excluded_count * sizeof *excluded);
    }
    for (uint32_t i = 0; i < first; i++) {
        excluded[options->excluded_count + i] = here->items[i].sku_hash;
    }
    recommend_hashes_sort(excluded, excluded_count);
    rest.excluded = excluded;
    rest.excluded_count = excluded_count;
    rest.excluded_sorted = true;
    rest.count -= first;
    TRY(rank_everywhere(flow, popular, &rest, &others));
    for (uint32_t i = 0; i < others.item_count; i++) {
        here->items[first + i] = others.items[i];
        here->items[first + i].score *= scale;
    }
    here->item_count += others.item_count;
    return STATUS_OK;
}

static enum status rank_rising(const struct recommend_flow *flow, bool popular,
                               const struct recommend_rank_options *options,
                               struct recommend_ranked *out)
{
    struct recommend_ranked here;
    if (flow->plan.place_count == 0) {
        return rank_everywhere(flow, popular, options, out);
    }
    TRY(rank_here(flow, popular, options, &here));
    if (here.item_count < options->count) {
        TRY(here_fill(flow, popular, options, &here));
    }
    *out = here;
    return STATUS_OK;
}

int64_t recommend_arrivals_from_ms(const struct recommend_flow *flow)
{
    uint32_t days = flow->plan.arrivals.days;
    return days > 0 ? flow->wall_ms - days * RECOMMEND_DAY_MS : INT64_MIN;
}

/* At first no more than are shown, the drawn ones among them; behind them all the rest. */
static enum status rank_arrivals(const struct recommend_flow *flow, bool whole,
                                 const struct recommend_rank_options *options,
                                 struct recommend_ranked *out)
{
    const struct recommend_arrivals_options *from = &flow->plan.arrivals;
    struct arrivals_options arrivals = {.rank = *options,
                                        .from_ms = recommend_arrivals_from_ms(flow),
                                        .seed = from->seed};
    if (!whole) {
        arrivals.rank.count = flow->plan.count;
        arrivals.explored = flow->plan.count * from->explored_percent / 100;
    }
    return arrivals_rank(flow->eligible.depth == RECOMMEND_DEPTH_WITHIN
                             ? &flow->eligible.arrivals
                             : &flow->merged->arrivals,
                         &arrivals, flow->arena, out);
}

static enum status rank_source(const struct recommend_flow *flow,
                               enum recommend_source source, bool whole,
                               const struct recommend_rank_options *options,
                               struct recommend_ranked *out)
{
    const struct personal_history history = {.actions = flow->actions,
                                             .action_count = flow->action_count,
                                             .now_ms = flow->wall_ms};
    switch (source) {
    case RECOMMEND_SOURCE_NEIGHBOURS:
        return rank_neighbours(flow, options, out);
    case RECOMMEND_SOURCE_WALK:
        return rank_walk(flow, false, options, out);
    case RECOMMEND_SOURCE_WALK_THEN:
        return rank_walk(flow, true, options, out);
    case RECOMMEND_SOURCE_CONTENT:
        return rank_content(flow, options, out);
    case RECOMMEND_SOURCE_BUY_AGAIN:
        return rank_buy_again(flow, &history, options, out);
    case RECOMMEND_SOURCE_RECENTLY_VIEWED:
        return personal_recently_viewed(&history, flow->plan.recently_viewed_kinds,
                                        options, flow->arena, out);
    case RECOMMEND_SOURCE_TRENDING:
        return rank_rising(flow, false, options, out);
    case RECOMMEND_SOURCE_ARRIVALS:
        return rank_arrivals(flow, whole, options, out);
    case RECOMMEND_SOURCE_POPULAR:
        return rank_rising(flow, true, options, out);
    case RECOMMEND_SOURCES:
        break;
    }
    UNREACHABLE();
}

/* Whether the flow can get past the long lists (recommend_eligible.h). */
static bool lists_widen(const struct recommend_flow *flow)
{
    return recommend_pushes_down(flow) && flow->plan.given_count == 0;
}

/* Whether the source has more than this list. Trending, popular and new SKUs are cut at
 * RECOMMEND_COUNT_MAX before the excluded are left out. */
static bool list_cut(const struct recommend_flow *flow, enum recommend_source source,
                     bool whole, const struct recommend_rank_options *options,
                     const struct recommend_ranked *list)
{
    bool full = list->item_count == (source == RECOMMEND_SOURCE_ARRIVALS && !whole
                                         ? flow->plan.count
                                         : options->count);
    if (!lists_widen(flow)) {
        return full && !whole;
    }
    return full || (options->within == NULL && list->item_count > 0 &&
                    list->item_count + options->excluded_count >= RECOMMEND_COUNT_MAX);
}

/* Of given items alone, in their order; the first stays, since scores are parts of its. */
static void list_keep_given(const struct recommend_flow *flow,
                            struct recommend_ranked *list)
{
    uint32_t kept = 0, place;
    for (uint32_t i = 0; i < list->item_count; i++) {
        if (i == 0 ||
            recommend_hashes_find(&flow->given, list->items[i].sku_hash, &place)) {
            list->items[kept++] = list->items[i];
        }
    }
    list->item_count = kept;
}

/* `sources[l]` is the place of list l in the placement. */
static void lists_adapt(struct recommend_flow *flow, struct blend_list *lists,
                        const uint32_t *sources, size_t count)
{
    const struct placement_source *all = flow->plan.placement->sources;
    struct adapt_facts facts = {
        .repeat_share =
            habit_share(flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS], HABIT_REPEATS),
        .clicks = flow->query.click_count,
        .history_seeds = recommend_seeds_count(flow, RECOMMEND_SEED_HISTORY)};
    for (size_t l = 0; l < count; l++) {
        double best =
            lists[l].ranked->item_count > 0 ? lists[l].ranked->items[0].score : 0;
        if (all[sources[l]].source == RECOMMEND_SOURCE_WALK) {
            facts.walk_best = best;
        } else if (all[sources[l]].source == RECOMMEND_SOURCE_WALK_THEN) {
            facts.walk_then_best = best / flow->plan.walk.window;
        }
    }
    for (size_t l = 0; l < count; l++) {
        double weight = lists[l].weight * adapt_factor(all[sources[l]].source, &facts);
        flow->sources[sources[l]].weight = weight > 1 ? (uint32_t)(weight + 0.5) : 1;
        lists[l].weight = weight / ADAPT_FACTOR_MAX; /* stays within BLEND_WEIGHT_MAX */
    }
}

enum status recommend_sources_rank(struct recommend_flow *flow, bool whole,
                                   struct recommend_ranked *out_ranked)
{
    const struct placement *placement = flow->plan.placement;
    struct recommend_ranked ranked[PLACEMENT_SOURCES_MAX] = {0};
    struct blend_list lists[PLACEMENT_SOURCES_MAX];
    uint32_t sources[PLACEMENT_SOURCES_MAX];
    const struct recommend_rank_options options = {
        .count = whole && flow->eligible.within == NULL
                     ? RECOMMEND_COUNT_MAX
                     : list_length(flow, RECOMMEND_FLOW_LIST_ONE),
        .within = flow->eligible.within,
        .excluded = flow->excluded,
        .excluded_count = flow->excluded_count,
        .excluded_sorted = true};
    const struct recommend_rank_options blend = {.count = options.count};
    size_t count = 0;
    flow->eligible.content_cut =
        lists_widen(flow) && source_asked(flow, RECOMMEND_SOURCE_CONTENT) &&
        flow->merged->content.item_count >= flow->sku_search.content.count;
    flow->lists_cut = flow->eligible.content_cut;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        const struct placement_source *source = &placement->sources[i];
        struct recommend_ranked *list = &ranked[count];
        if (source->tier < flow->tier || source->tier >= flow->tier_end ||
            !source_asked(flow, source->source)) {
            continue;
        }
        TRY(rank_source(flow, source->source, whole, &options, list));
        flow->sources[i].candidates =
            list->item_count + (options.within != NULL ? flow->sources[i].candidates : 0);
        flow->lists_cut |= list_cut(flow, source->source, whole, &options, list);
        if (tiers_many(flow)) {
            list_keep_given(flow, list);
        }
        sources[count] = i;
        lists[count++] = (struct blend_list){list, source->weight, source->tier};
    }
    if (placement->adaptive) {
        lists_adapt(flow, lists, sources, count);
    }
    TRY(recommend_blend(lists, count, &blend, flow->arena, out_ranked));
    flow->lists_cut |=
        (!whole || lists_widen(flow)) && out_ranked->item_count == options.count;
    return STATUS_OK;
}
