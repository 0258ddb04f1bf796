/* SPDX-License-Identifier: Apache-2.0 */
/* The coordinator's half of the walk: normalise, cut to the nearest, add over seeds. */
#include "shard/recommend/best.h"
#include "shard/recommend/shared.h"
#include "shard/recommend/walk_list.h"

#define GIVEN_NONE UINT32_MAX

enum {
    WALK_VOTES_AHEAD = 8, /* whose degrees are fetched */
};

/* What one seed gives one item. */
struct given {
    double part; /* without the item's own discount */
    uint32_t seed;
    uint32_t evidence;
    uint32_t next; /* of the same item, from a later seed; or GIVEN_NONE */
};

/* What an item was given, added up in the order of the seeds so that every coordinator rounds alike. */
struct given_item {
    double sum;
    uint32_t first;
    uint32_t last;
};

static bool walk_rank_excludes(const struct walk_rank_options *options,
                               const struct walk_query *query, uint64_t sku_hash)
{
    uint32_t seeds = 0;
    if (shared_excluded(&options->rank, sku_hash)) {
        return true;
    }
    if (options->rank.exclude_seen) {
        seeds = query->seed_count;
    } else if (options->rank.exclude_current && query->seed_count > 0) {
        seeds = 1;
    }
    for (uint32_t i = 0; i < seeds; i++) {
        if (query->seeds[i] == sku_hash) {
            return true;
        }
    }
    return false;
}

/* The heaviest seeds; their parts of what is named add up to 1. */
static void item_explain(const struct given *given, uint32_t first,
                         const struct walk_query *query,
                         const struct walk_rank_options *options,
                         struct recommend_ranked_item *out)
{
    for (uint32_t at = first; at != GIVEN_NONE; at = given[at].next) {
        const struct recommend_reason reason = {.kind = options->kind,
                                                .related_sku_hash =
                                                    query->seeds[given[at].seed],
                                                .evidence_count = given[at].evidence,
                                                .weight = given[at].part};
        shared_reason_add(out, &reason);
    }
    shared_reasons_normalize(out);
}

struct walk_ranking {
    const struct walk_query *query;
    const struct walk_rank_options *options;
    const struct degree_table *degrees;
    struct walk_discounts discounts;
    struct given *given;
    uint32_t given_count;
    struct sku_numbers numbers;
    struct given_item *items; /* by number */
    struct best_item *scored; /* for the votes of one seed, and then for all items */
    struct best_item *best;
    double weight_total;
};

static double ranking_discount(struct walk_ranking *ranking, uint64_t sku_hash)
{
    return walk_discount(&ranking->discounts,
                         degree_table_items(ranking->degrees, sku_hash));
}

static enum status ranking_reserve(struct walk_ranking *ranking,
                                   const struct walk_partial *merged, struct arena *arena)
{
    const size_t nearest = ranking->options->nearest;
    size_t room = 0, longest = 0;
    for (uint32_t s = 0; s < merged->seed_count; s++) {
        size_t count = merged->seeds[s].count;
        room += count < nearest ? count : nearest;
        longest = count > longest ? count : longest;
    }
    const size_t kept =
        (longest > nearest ? nearest : 0) + ranking->options->rank.count + BEST_SPARE;
    ranking->given = arena_alloc(arena, room * sizeof *ranking->given);
    ranking->items = arena_alloc(arena, room * sizeof *ranking->items);
    ranking->scored =
        arena_alloc(arena, (room > longest ? room : longest) * sizeof *ranking->scored);
    ranking->best = arena_alloc(arena, kept * sizeof *ranking->best);
    if (ranking->given == NULL || ranking->items == NULL || ranking->scored == NULL ||
        ranking->best == NULL) {
        return STATUS_TOO_LARGE;
    }
    return sku_numbers_init(&ranking->numbers, room, arena);
}

/* Puts the N nearest of a seed that found more into `best`, in no order. */
static void ranking_pick_nearest(struct walk_ranking *ranking,
                                 const struct walk_votes *votes)
{
    for (uint32_t i = 0; i < votes->count; i++) {
        const struct walk_vote *vote = &votes->votes[i];
        if (i + WALK_VOTES_AHEAD < votes->count) {
            degree_table_prefetch(ranking->degrees, vote[WALK_VOTES_AHEAD].sku_hash);
        }
        double discount = sku_set_has(ranking->options->rank.within, vote->sku_hash)
                              ? ranking_discount(ranking, vote->sku_hash)
                              : 0.0;
        ranking->scored[i] =
            (struct best_item){walk_vote_weight(vote) * discount, vote->sku_hash, i};
    }
    best_pick(ranking->scored, votes->count, ranking->best, ranking->options->nearest);
}

static void ranking_give(struct walk_ranking *ranking, const struct walk_votes *votes,
                         uint32_t seed)
{
    const struct walk_rank_options *options = ranking->options;
    const bool cuts = votes->count > options->nearest;
    const double weight = options->seed_weights == NULL ? 1 : options->seed_weights[seed];
    const double factor = weight * ranking_discount(ranking, ranking->query->seeds[seed]);
    ranking->weight_total += weight;
    if (cuts) {
        ranking_pick_nearest(ranking, votes);
    }
    for (uint32_t i = 0; i < (cuts ? options->nearest : votes->count); i++) {
        const struct walk_vote *vote = &votes->votes[cuts ? ranking->best[i].row : i];
        const uint32_t known = ranking->numbers.count, place = ranking->given_count++;
        const double part = walk_vote_weight(vote) * factor;
        struct given_item *item =
            &ranking->items[sku_number(&ranking->numbers, vote->sku_hash)];
        ranking->given[place] = (struct given){part, seed, vote->evidence, GIVEN_NONE};
        if (ranking->numbers.count > known) {
            degree_table_prefetch(ranking->degrees, vote->sku_hash);
            *item = (struct given_item){part, place, place};
        } else {
            ranking->given[item->last].next = place;
            item->last = place;
            item->sum += part;
        }
    }
}

/* Puts the best items into `best`, in order. */
static uint32_t ranking_best(struct walk_ranking *ranking)
{
    const double weight = ranking->weight_total > 0 ? ranking->weight_total : 1.0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < ranking->numbers.count; i++) {
        const uint64_t sku_hash = ranking->numbers.hashes[i];
        if (!walk_rank_excludes(ranking->options, ranking->query, sku_hash)) {
            double score =
                ranking->items[i].sum * ranking_discount(ranking, sku_hash) / weight;
            ranking->scored[count++] = (struct best_item){score, sku_hash, i};
        }
    }
    return best_select(ranking->scored, count, ranking->best,
                       ranking->options->rank.count);
}

enum status walk_rank(const struct walk_partial *merged, const struct walk_query *query,
                      const struct degree_table *degrees,
                      const struct walk_rank_options *options, struct arena *arena,
                      struct recommend_ranked *out_ranked)
{
    struct walk_ranking ranking = {.query = query,
                                   .options = options,
                                   .degrees = degrees,
                                   .discounts.power =
                                       (double)options->power_hundredths / 100.0};
    struct recommend_ranked ranked = {0};
    if (merged->seed_count != query->seed_count || options->nearest < 1 ||
        options->nearest > WALK_NEAREST_MAX || options->rank.count < 1 ||
        options->rank.count > RECOMMEND_COUNT_MAX ||
        options->power_hundredths > WALK_POWER_HUNDREDTHS_MAX) {
        return STATUS_INVALID;
    }
    TRY(ranking_reserve(&ranking, merged, arena));
    for (uint32_t s = 0; s < merged->seed_count; s++) {
        ranking_give(&ranking, &merged->seeds[s], s);
    }
    const struct best_item *best = ranking.best;
    ranked.item_count = ranking_best(&ranking);
    ranked.items = arena_alloc(arena, ranked.item_count * sizeof *ranked.items);
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < ranked.item_count; i++) {
        struct recommend_ranked_item *item = &ranked.items[i];
        shared_item_init(item, best[i].sku_hash, best[i].score, 0);
        item_explain(ranking.given, ranking.items[best[i].row].first, query, options,
                     item);
    }
    *out_ranked = ranked;
    return STATUS_OK;
}
