/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/sources.h"

#include "server/pipeline/words.h"
#include "shard/base/assert.h"
#include "shard/recommend/adapt.h"
#include "shard/recommend/blend.h"
#include "shard/recommend/habits.h"
#include "shard/recommend/shrink.h"

#define SOURCES_DAY_MS ((int64_t)24 * 60 * 60 * 1000)

enum {
    SOURCES_LIST_BASE = 10, /* of tier_list_length */
};

static struct degree_table *degrees(const struct sources_input *in,
                                    enum recommend_degrees kind)
{
    return in->env->tables->degrees[kind];
}

/* Only for given items that no single tier has ranked. */
static bool spans_tiers(const struct sources_input *in)
{
    return in->tier.end > in->tier.first + 1;
}

/* --- One source ------------------------------------------------------------------------ */

static enum status rank_neighbours(const struct sources_input *in,
                                   const struct recommend_rank_options *options,
                                   struct recommend_ranked *out)
{
    struct recommend_rank_options boosted = *options;
    if (in->scores->neighbours.bucket_count == 0) {
        return STATUS_OK; /* no shard replied */
    }
    if (in->history->clicks.count > 1) {
        boosted.revisit_boost = adapt_revisit_boost(
            habit_share(degrees(in, RECOMMEND_DEGREES_CUSTOMERS), HABIT_REVISITS));
    }
    return recommend_rank(&in->scores->neighbours, &in->search->customer.neighbours,
                          degrees(in, RECOMMEND_DEGREES_SESSIONS), &boosted, in->arena,
                          out);
}

static enum status rank_walk(const struct sources_input *in, bool then,
                             const struct recommend_rank_options *options,
                             struct recommend_ranked *out)
{
    const struct walk_partial *scores = then ? &in->scores->walk_then : &in->scores->walk;
    const struct recommend_walk_options *from = &in->env->plan->walk;
    const struct walk_query query = {.seeds = in->seeds->hashes,
                                     .seed_count = scores->seed_count};
    const uint32_t known = in->scores->nearest_max;
    uint32_t weights[RECOMMEND_FLOW_SEEDS_MAX];
    seeds_weigh(in->seeds, then ? from->then_decay_percent : from->decay_percent,
                weights);
    const struct walk_rank_options walk = {
        .rank = *options,
        .nearest = known > 0 ? stage_min(known, from->nearest) : from->nearest,
        .power_hundredths = from->power_hundredths,
        .seed_weights = weights,
        .kind = then ? RECOMMEND_REASON_THEN_BOUGHT : RECOMMEND_REASON_ALSO_BOUGHT};
    if (scores->bucket_count == 0) {
        return STATUS_OK; /* no shard replied */
    }
    return walk_rank(scores, &query, degrees(in, RECOMMEND_DEGREES_CUSTOMERS), &walk,
                     in->arena, out);
}

/* Each shard sent its best SKUs, excluded ones included. Cutting the union before excluding makes
 * the result independent of the number of shards. */
static enum status rank_content(const struct sources_input *in, bool words,
                                const struct recommend_rank_options *options,
                                struct recommend_ranked *out)
{
    const struct content_query *query =
        words ? &in->search->sku.words : &in->search->sku.content;
    uint32_t wanted = tier_list_length(&in->tier, in->env->plan, SEARCH_CONTENT_BASE) +
                      in->excluded.count;
    const struct recommend_rank_options all = {
        .count = spans_tiers(in) ? query->count : stage_min(wanted, query->count),
        .within = options->within};
    uint32_t kept = 0;
    TRY(content_rank(words ? &in->scores->words : &in->scores->content, query, &all,
                     in->arena, out));
    if (words) {
        words_rescore(query, in->env, out);
    }
    for (uint32_t i = 0; i < out->item_count && kept < options->count; i++) {
        if (!hash_list_has_sorted(in->excluded, out->items[i].sku_hash)) {
            recommend_item_copy(&out->items[kept++], &out->items[i]);
        }
    }
    out->item_count = kept;
    return STATUS_OK;
}

/* Whether the product comes in sizes, and the shopper first bought it within the last week. */
static bool is_recent_sized_purchase(const struct sources_input *in, uint64_t product)
{
    const int64_t since_ms = in->env->wall_ms - INT64_C(7) * 24 * 60 * 60 * 1000;
    const struct stage_pooling *pooling = in->seeds->pooling;
    for (uint32_t i = 0; i < in->history->action_count; i++) {
        const struct histories_action *action = &in->history->actions[i];
        struct variant variant;
        if (action->sku_hash == product && action->kind == CUSTOMER_EVENT_PURCHASE) {
            return action->at_ms > since_ms &&
                   product_map_variant(pooling->choice.products,
                                       pooling->history->actions[i].sku_hash, &variant) &&
                   variant.traits[0] != 0;
        }
    }
    return false;
}

static enum status rank_buy_again(const struct sources_input *in,
                                  const struct personal_history *history,
                                  const struct recommend_rank_options *options,
                                  struct recommend_ranked *out)
{
    const struct recommend_buy_again_options *from = &in->env->plan->buy_again;
    const struct personal_buy_again_options again = {
        .rank = *options,
        .kinds = from->kinds,
        .basket_ms = from->basket_ms,
        .group_baskets = from->group_baskets,
        .within_decay = from->within_decay,
        .across_decay = from->across_decay,
        .due_percent = from->due_percent,
        .popular_percent = from->popular_percent,
        .popular = degrees(in, RECOMMEND_DEGREES_CUSTOMERS)};
    TRY(personal_buy_again(history, &again, in->arena, out));
    /* A shop whose customers reorder coffee must not lead with the dress of this morning. */
    if (in->env->plan->placement->adaptive && in->env->plan->by_product) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < out->item_count; i++) {
            if (!is_recent_sized_purchase(in, out->items[i].sku_hash)) {
                recommend_item_copy(&out->items[kept++], &out->items[i]);
            }
        }
        out->item_count = kept;
    }
    return STATUS_OK;
}

struct trending_query sources_trending_query(const struct stage_env *env, bool local,
                                             bool popular)
{
    struct trending_query query = {
        .tables = {{.table = env->tables->degrees[RECOMMEND_DEGREES_SESSIONS],
                    .weight = 1}},
        .table_count = local ? env->plan->place_count : 1,
        .popular = popular,
        .now_ms = env->wall_ms};
    for (uint32_t i = 0; local && i < env->plan->place_count; i++) {
        query.tables[i] = (struct trending_table){
            .table = env->tables->degrees[RECOMMEND_DEGREES_PLACES],
            .place = env->plan->places[i].place,
            .weight = 1};
    }
    return query;
}

static enum status rank_everywhere(const struct sources_input *in, bool popular,
                                   const struct recommend_rank_options *options,
                                   struct recommend_ranked *out)
{
    if (popular && options->within == NULL) {
        return recommend_popular(degrees(in, RECOMMEND_DEGREES_SESSIONS),
                                 in->env->wall_ms, NULL, options, in->arena, out);
    }
    const struct trending_query query = sources_trending_query(in->env, false, popular);
    return trending_rank(in->env->tables->trending, &query, options, in->arena, out);
}

/* Fills a local list, which has room for `options->count`, with items counted everywhere. The best
 * of them gets half the score of the last local one, so that a blend keeps the order. */
static enum status fill_local(const struct sources_input *in, bool popular,
                              const struct recommend_rank_options *options,
                              struct recommend_ranked *local)
{
    struct recommend_rank_options rest = *options;
    struct recommend_ranked others;
    uint32_t first = local->item_count, count = in->excluded.count + first;
    double scale = first > 0 ? local->items[first - 1].score / 2 : 1.0;
    uint64_t *excluded = arena_alloc(in->arena, count * sizeof *excluded);
    TRY(stage_allocated(excluded));
    for (uint32_t i = 0; i < count; i++) {
        excluded[i] =
            i < first ? local->items[i].sku_hash : in->excluded.hashes[i - first];
    }
    rest.excluded = excluded;
    rest.excluded_count = hash_list_sort(excluded, count).count;
    rest.count -= first;
    TRY(rank_everywhere(in, popular, &rest, &others));
    for (uint32_t i = 0; i < others.item_count; i++) {
        local->items[first + i] = others.items[i];
        local->items[first + i].score *= scale;
    }
    local->item_count += others.item_count;
    return STATUS_OK;
}

static enum status rank_trending(const struct sources_input *in, bool popular,
                                 const struct recommend_rank_options *options,
                                 struct recommend_ranked *out)
{
    if (in->env->plan->place_count == 0) {
        return rank_everywhere(in, popular, options, out);
    }
    const struct trending_query query = sources_trending_query(in->env, true, popular);
    TRY(trending_rank(in->env->tables->trending, &query, options, in->arena, out));
    return out->item_count < options->count ? fill_local(in, popular, options, out)
                                            : STATUS_OK;
}

static enum status rank_together(const struct sources_input *in,
                                 const struct recommend_rank_options *options,
                                 struct recommend_ranked *out)
{
    const struct degree_table *customers = degrees(in, RECOMMEND_DEGREES_CUSTOMERS);
    struct recommend_ranked popular = {0};
    TRY(rank_walk(in, true, options, out));
    if (!in->env->plan->placement->shrinks || !shrink_is_due(out, customers)) {
        return STATUS_OK;
    }
    struct recommend_rank_options longer = *options;
    longer.count = options->count > SHRINK_LIST_MIN ? options->count : SHRINK_LIST_MIN;
    if (out->item_count == options->count && longer.count > options->count) {
        TRY(rank_walk(in, true, &longer, out));
    }
    TRY(rank_trending(in, true, &longer, &popular));
    return shrink_towards(&popular, customers, options, in->arena, out);
}

int64_t sources_arrivals_from_ms(const struct stage_env *env)
{
    uint32_t days = env->plan->arrivals.days;
    return days > 0 ? env->wall_ms - days * SOURCES_DAY_MS : INT64_MIN;
}

const struct arrivals_list *sources_arrivals(const struct sources_input *in)
{
    return in->tier.depth == TIER_WITHIN ? &in->tier.arrivals : &in->scores->arrivals;
}

/* A product is as new as its newest variant. */
static enum status arrivals_by_product(const struct sources_input *in,
                                       struct arrivals_list *list)
{
    const struct arrivals_list skus = *list;
    struct hash_index products = {0};
    TRY(STAGE_NEW(in, list->items, skus.item_count));
    TRY(hash_index_reserve(&products, skus.item_count, in->arena));
    list->item_count = 0;
    for (uint32_t i = 0; i < skus.item_count; i++) {
        const uint64_t key = pooling_item(in->seeds->pooling, skus.items[i].sku_hash);
        if (hash_index_number(&products, key) == list->item_count) {
            list->items[list->item_count++] =
                (struct arrival){key, skus.items[i].create_ms};
        }
    }
    return STATUS_OK;
}

/* The short list is as long as the answer, so that the explored items are shown. */
static enum status rank_arrivals(const struct sources_input *in,
                                 const struct recommend_rank_options *options,
                                 struct recommend_ranked *out)
{
    const struct recommend_plan *plan = in->env->plan;
    struct arrivals_options arrivals = {.rank = *options,
                                        .from_ms = sources_arrivals_from_ms(in->env),
                                        .seed = plan->arrivals.seed};
    if (!in->tier.widened) {
        arrivals.rank.count = plan->count;
        arrivals.explored = plan->count * plan->arrivals.explored_percent / 100;
    }
    struct arrivals_list pool = *sources_arrivals(in);
    TRY(plan->by_product ? arrivals_by_product(in, &pool) : STATUS_OK);
    return arrivals_rank(&pool, &arrivals, in->arena, out);
}

static enum status rank_source(const struct sources_input *in,
                               enum recommend_source source,
                               const struct recommend_rank_options *options,
                               struct recommend_ranked *out)
{
    const struct personal_history history = {.actions = in->history->actions,
                                             .action_count = in->history->action_count,
                                             .now_ms = in->env->wall_ms};
    switch (source) {
    case RECOMMEND_SOURCE_NEIGHBOURS:
        return rank_neighbours(in, options, out);
    case RECOMMEND_SOURCE_WALK:
        return rank_walk(in, false, options, out);
    case RECOMMEND_SOURCE_WALK_THEN:
        return rank_together(in, options, out);
    case RECOMMEND_SOURCE_CONTENT:
    case RECOMMEND_SOURCE_WORDS:
        return rank_content(in, source == RECOMMEND_SOURCE_WORDS, options, out);
    case RECOMMEND_SOURCE_QUERY:
        return match_pool_rank(in->matches, ELIGIBILITY_RELEVANCE_MAX, options, in->arena,
                               out);
    case RECOMMEND_SOURCE_BUY_AGAIN:
        return rank_buy_again(in, &history, options, out);
    case RECOMMEND_SOURCE_RECENTLY_VIEWED:
        return personal_recently_viewed(&history, in->env->plan->recently_viewed_kinds,
                                        options, in->arena, out);
    case RECOMMEND_SOURCE_TRENDING:
    case RECOMMEND_SOURCE_POPULAR:
        return rank_trending(in, source == RECOMMEND_SOURCE_POPULAR, options, out);
    case RECOMMEND_SOURCE_ARRIVALS:
        return rank_arrivals(in, options, out);
    case RECOMMEND_SOURCES:
        break;
    }
    UNREACHABLE();
}

/* --- The blend ------------------------------------------------------------------------- */

/* Whether the loop can get past the long lists, by ranking within the eligible SKUs. */
static bool can_rank_within(const struct recommend_plan *plan)
{
    return stage_pushes_down(plan) && plan->given_count == 0;
}

/* Trending, popular and new SKUs are cut at RECOMMEND_COUNT_MAX before exclusions apply, so their
 * lists may be truncated without being full. */
static bool list_truncated(const struct sources_input *in, enum recommend_source source,
                           uint32_t limit, uint32_t count)
{
    bool widened = in->tier.widened;
    bool full =
        count ==
        (source == RECOMMEND_SOURCE_ARRIVALS && !widened ? in->env->plan->count : limit);
    if (!can_rank_within(in->env->plan)) {
        return full && !widened;
    }
    if (source == RECOMMEND_SOURCE_ARRIVALS && in->env->plan->by_product && count > 0) {
        const struct arrivals_list *skus = sources_arrivals(in);
        full |= skus->item_count == in->env->plan->arrivals.pool &&
                skus->items[skus->item_count - 1].create_ms >=
                    sources_arrivals_from_ms(in->env);
    }
    return full || (in->tier.within == NULL && count > 0 &&
                    count + in->excluded.count >= RECOMMEND_COUNT_MAX);
}

/* The few words of an adaptive placement are not worth another search. */
static bool tokens_truncated(const struct sources_input *in)
{
    const struct recommend_sku_search *search = &in->search->sku;
    return ((in->tier.sources & SOURCE_BIT(CONTENT)) != 0 &&
            in->scores->content.item_count >= search->content.count) ||
           ((in->tier.sources & SOURCE_BIT(WORDS)) != 0 &&
            !in->env->plan->placement->adaptive &&
            in->scores->words.item_count >= search->words.count);
}

/* The first item stays even if it is not given, because scores are relative to it. */
static void list_keep_given(const struct hash_index *given, struct recommend_ranked *list)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->item_count; i++) {
        if (i == 0 || hash_index_find(given, list->items[i].sku_hash, NULL)) {
            list->items[kept++] = list->items[i];
        }
    }
    list->item_count = kept;
}

/* `indexes[l]` is the index of list l in the placement. */
static void lists_adapt(const struct sources_input *in, struct blend_list *lists,
                        const uint32_t *indexes, size_t count, struct sources_output *out)
{
    const struct placement_source *all = in->env->plan->placement->sources;
    struct adapt_facts facts = {
        .repeat_share =
            habit_share(degrees(in, RECOMMEND_DEGREES_CUSTOMERS), HABIT_REPEATS),
        .clicks = in->seeds->click_count,
        .history_seeds = seeds_count_from(in->seeds, RECOMMEND_SEED_HISTORY)};
    for (size_t l = 0; l < count; l++) {
        double best =
            lists[l].ranked->item_count > 0 ? lists[l].ranked->items[0].score : 0;
        if (all[indexes[l]].source == RECOMMEND_SOURCE_WALK) {
            facts.walk_best = best;
        } else if (all[indexes[l]].source == RECOMMEND_SOURCE_WALK_THEN) {
            facts.walk_then_best = best / in->env->plan->walk.window;
        }
    }
    for (size_t l = 0; l < count; l++) {
        double weight = lists[l].weight * adapt_factor(all[indexes[l]].source, &facts);
        out->reports[indexes[l]].weight = weight > 1 ? (uint32_t)(weight + 0.5) : 1;
        lists[l].weight = weight / ADAPT_FACTOR_MAX; /* stays within BLEND_WEIGHT_MAX */
    }
}

enum status sources_blend(const struct sources_input *in, struct sources_output *out,
                          struct sources_lists *out_lists)
{
    const struct recommend_plan *plan = in->env->plan;
    const struct tier *tier = &in->tier;
    uint32_t length = tier_list_length(tier, plan, SOURCES_LIST_BASE);
    struct blend_list lists[PLACEMENT_SOURCES_MAX];
    uint32_t indexes[PLACEMENT_SOURCES_MAX];
    const struct recommend_rank_options options = {
        .count = tier->widened && tier->within == NULL ? RECOMMEND_COUNT_MAX
                 : length > in->length_min             ? length
                                                       : in->length_min,
        .within = tier->within == NULL && (tier->sources & SOURCE_BIT(QUERY)) != 0
                      ? &in->matches->skus
                      : tier->within,
        .excluded = in->excluded.hashes,
        .excluded_count = in->excluded.count,
        .excluded_sorted = true};
    /* Only shown items need their reasons, but lists in scratch memory do not last until then. */
    const struct recommend_rank_options blend = {
        .count = options.count, .defers_reasons = in->arena == in->env->arena};
    size_t count = 0;
    *out_lists = (struct sources_lists){0};
    out->content_truncated = can_rank_within(plan) && tokens_truncated(in);
    out->truncated =
        out->content_truncated || (in->scores != NULL && in->scores->lists_truncated);
    for (uint32_t i = 0; i < plan->placement->source_count; i++) {
        const struct placement_source *source = &plan->placement->sources[i];
        struct recommend_source_report *report = &out->reports[i];
        struct recommend_ranked *list = &out_lists->of_source[source->source];
        if (!tier_has(tier, source)) {
            continue;
        }
        TRY(rank_source(in, source->source, &options, list));
        report->candidates =
            list->item_count + (tier->within != NULL ? report->candidates : 0);
        out->truncated |=
            list_truncated(in, source->source, options.count, list->item_count);
        if (spans_tiers(in)) {
            list_keep_given(in->given, list);
        }
        indexes[count] = i;
        double factor = source->source == RECOMMEND_SOURCE_WORDS
                            ? words_factor(&in->search->sku.words, in->env, list)
                            : 1;
        lists[count++] = (struct blend_list){list, source->weight * factor, source->tier};
    }
    if (plan->placement->adaptive) {
        lists_adapt(in, lists, indexes, count, out);
    }
    TRY(recommend_blend(lists, count, &blend, in->arena, &out_lists->blend));
    out->truncated |= (!tier->widened || can_rank_within(plan)) &&
                      out_lists->blend.item_count == options.count;
    return STATUS_OK;
}
