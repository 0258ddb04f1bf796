/* SPDX-License-Identifier: Apache-2.0 */
/* The coordinator's half of the walk: normalise, cut to the nearest, add over seeds. */
#include <math.h>

#include "shard/base/hash.h"
#include "shard/recommend/best.h"
#include "shard/recommend/shared.h"
#include "shard/recommend/walk.h"

#define GIVEN_NONE UINT32_MAX

enum {
    WALK_VOTES_AHEAD = 8, /* whose degrees are fetched */
    DEGREES_FEW = 256,    /* held by fewer customers: nearly all items of most stores */
    GIVEN_TABLE_MIN = 64,
};

/* What one seed gives one item. */
struct given {
    double part; /* the vote's sum, until its degrees have been looked up */
    uint32_t seed;
    uint32_t evidence;
    uint32_t next; /* of the same item, from a later seed; or GIVEN_NONE */
    bool scored;
};

/* An item, and what it was given. */
struct given_item {
    uint64_t sku_hash;
    double most; /* no less than all its parts, about */
    uint32_t first;
    uint32_t last;
};

/* More than rounding can add to a bound, and far less than would matter. */
static const double bound_slack = 1.0 + 1e-9;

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

/* (n_s n_j)^-b of one seed. Few degrees occur, and a power costs more than all else that is
 * done with a vote. */
struct seed_powers {
    double power;
    double seed_log;
    double few[DEGREES_FEW]; /* by n_j; 0: not needed so far */
};

static double seed_power(struct seed_powers *powers, const struct degree_table *degrees,
                         uint64_t sku_hash)
{
    int64_t held = degree_table_items(degrees, sku_hash);
    bool few = held >= 0 && held < DEGREES_FEW;
    if (few && powers->few[held] > 0) {
        return powers->few[held];
    }
    double power =
        exp(-powers->power * (powers->seed_log + degree_table_log_of(degrees, held)));
    if (few) {
        powers->few[held] = power;
    }
    return power;
}

/* The N nearest of one seed that found more, in no order; `scored` has room for all. */
static void seed_nearest(const struct walk_votes *votes, uint64_t seed_hash,
                         const struct degree_table *degrees,
                         const struct walk_rank_options *options,
                         struct best_item *scored, struct best_item *best)
{
    const double unit = ldexp(1, -WALK_WEIGHT_BITS);
    struct seed_powers powers = {.power = (double)options->power_hundredths / 100.0,
                                 .seed_log = degree_table_log(degrees, seed_hash)};
    for (uint32_t i = 0; i < votes->count; i++) {
        const struct walk_vote *vote = &votes->votes[i];
        if (i + WALK_VOTES_AHEAD < votes->count) {
            degree_table_prefetch(degrees, vote[WALK_VOTES_AHEAD].sku_hash);
        }
        double power = sku_set_has(options->rank.within, vote->sku_hash)
                           ? seed_power(&powers, degrees, vote->sku_hash)
                           : 0.0;
        scored[i] = (struct best_item){.score = (double)vote->sum * unit * power,
                                       .sku_hash = vote->sku_hash,
                                       .row = i};
    }
    best_pick(scored, votes->count, best, options->nearest);
}

/* The heaviest seeds; their parts of what is named add up to 1. */
static void item_explain(const struct given *given, uint32_t first,
                         const struct walk_query *query,
                         const struct walk_rank_options *options,
                         struct recommend_ranked_item *out)
{
    struct recommend_reason reasons[WALK_SEEDS_MAX];
    uint32_t given_count = 0;
    double total = 0;
    for (uint32_t at = first; at != GIVEN_NONE; at = given[at].next) {
        reasons[given_count++] =
            (struct recommend_reason){.kind = options->kind,
                                      .related_sku_hash = query->seeds[given[at].seed],
                                      .evidence_count = given[at].evidence,
                                      .weight = given[at].part};
    }
    shared_reasons_sort(reasons, given_count);
    out->reason_count =
        given_count < RECOMMEND_REASONS_MAX ? given_count : RECOMMEND_REASONS_MAX;
    for (uint32_t i = 0; i < out->reason_count; i++) {
        total += reasons[i].weight;
    }
    for (uint32_t i = 0; i < out->reason_count; i++) {
        out->reasons[i] = reasons[i];
        out->reasons[i].weight =
            total > 0 ? reasons[i].weight / total : 1.0 / out->reason_count;
    }
}

struct walk_ranking {
    const struct walk_query *query;
    const struct walk_rank_options *options;
    const struct degree_table *degrees;
    double power;
    double seed_logs[WALK_SEEDS_MAX];
    struct given *given;
    uint32_t given_count;
    struct given_item *items;
    uint32_t item_count;
    uint32_t *table; /* item + 1 by hash, 0 free */
    uint64_t table_mask;
    double weight_total;
};

static struct given_item *ranking_item(struct walk_ranking *ranking, uint64_t sku_hash)
{
    uint64_t place = hash_mix(sku_hash) & ranking->table_mask;
    while (ranking->table[place] != 0) {
        struct given_item *item = &ranking->items[ranking->table[place] - 1];
        if (item->sku_hash == sku_hash) {
            return item;
        }
        place = (place + 1) & ranking->table_mask;
    }
    ranking->table[place] = ranking->item_count + 1;
    ranking->items[ranking->item_count] =
        (struct given_item){.sku_hash = sku_hash, .first = GIVEN_NONE};
    return &ranking->items[ranking->item_count++];
}

static void ranking_add(struct walk_ranking *ranking, uint64_t sku_hash,
                        const struct given *given, double most)
{
    struct given_item *item = ranking_item(ranking, sku_hash);
    uint32_t place = ranking->given_count++;
    ranking->given[place] = *given;
    if (item->first == GIVEN_NONE) {
        item->first = place;
    } else {
        ranking->given[item->last].next = place;
    }
    item->last = place;
    item->most += most;
}

static uint32_t seed_weight(const struct walk_rank_options *options, uint32_t seed)
{
    return options->seed_weights == NULL ? 1 : options->seed_weights[seed];
}

static enum status ranking_reserve(struct walk_ranking *ranking,
                                   const struct walk_partial *merged, struct arena *arena)
{
    uint64_t room = 0, size = GIVEN_TABLE_MIN;
    for (uint32_t s = 0; s < merged->seed_count; s++) {
        uint32_t count = merged->seeds[s].count, most = ranking->options->nearest;
        room += count < most ? count : most;
    }
    while (size < room * 2) {
        size *= 2;
    }
    ranking->table_mask = size - 1;
    ranking->given = arena_alloc(arena, (size_t)room * sizeof *ranking->given);
    ranking->items = arena_alloc(arena, (size_t)room * sizeof *ranking->items);
    ranking->table = arena_zalloc(arena, (size_t)size * sizeof *ranking->table);
    return ranking->given == NULL || ranking->items == NULL || ranking->table == NULL
               ? STATUS_TOO_LARGE
               : STATUS_OK;
}

/* The seed speaks for all it found: what its votes are worth can wait. */
static void ranking_give_all(struct walk_ranking *ranking, const struct walk_votes *votes,
                             uint32_t seed)
{
    const double unit = ldexp(1, -WALK_WEIGHT_BITS);
    /* No logarithm of a degree is below 0. */
    double most = exp(-ranking->power * ranking->seed_logs[seed]) *
                  (double)seed_weight(ranking->options, seed);
    for (uint32_t i = 0; i < votes->count; i++) {
        double sum = (double)votes->votes[i].sum * unit;
        ranking_add(ranking, votes->votes[i].sku_hash,
                    &(struct given){.part = sum,
                                    .seed = seed,
                                    .evidence = votes->votes[i].evidence,
                                    .next = GIVEN_NONE},
                    sum * most);
    }
}

static void ranking_give_nearest(struct walk_ranking *ranking,
                                 const struct walk_votes *votes, uint32_t seed,
                                 struct best_item *scored, struct best_item *best)
{
    double weight = (double)seed_weight(ranking->options, seed);
    seed_nearest(votes, ranking->query->seeds[seed], ranking->degrees, ranking->options,
                 scored, best);
    for (uint32_t i = 0; i < ranking->options->nearest; i++) {
        double part = best[i].score * weight;
        ranking_add(ranking, best[i].sku_hash,
                    &(struct given){.part = part,
                                    .seed = seed,
                                    .evidence = votes->votes[best[i].row].evidence,
                                    .next = GIVEN_NONE,
                                    .scored = true},
                    part);
    }
}

static enum status ranking_give(struct walk_ranking *ranking,
                                const struct walk_partial *merged, struct arena *arena)
{
    const struct walk_rank_options *options = ranking->options;
    uint32_t longest = 0;
    for (uint32_t s = 0; s < merged->seed_count; s++) {
        longest = merged->seeds[s].count > longest ? merged->seeds[s].count : longest;
    }
    struct best_item *best = arena_alloc(arena, options->nearest * sizeof *best);
    struct best_item *scored = arena_alloc(arena, longest * sizeof *scored);
    if (best == NULL || scored == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(ranking_reserve(ranking, merged, arena));
    for (uint32_t s = 0; s < merged->seed_count; s++) {
        const struct walk_votes *votes = &merged->seeds[s];
        ranking->weight_total += (double)seed_weight(options, s);
        ranking->seed_logs[s] =
            degree_table_log(ranking->degrees, ranking->query->seeds[s]);
        if (votes->count > options->nearest) {
            ranking_give_nearest(ranking, votes, s, scored, best);
        } else {
            ranking_give_all(ranking, votes, s);
        }
    }
    return STATUS_OK;
}

/* Added up in the order of the seeds, so that every coordinator rounds alike. */
static double ranking_score(struct walk_ranking *ranking, const struct given_item *item)
{
    double item_log = degree_table_log(ranking->degrees, item->sku_hash);
    double weight = ranking->weight_total > 0 ? ranking->weight_total : 1.0;
    double sum = 0;
    for (uint32_t at = item->first; at != GIVEN_NONE; at = ranking->given[at].next) {
        struct given *given = &ranking->given[at];
        if (!given->scored) {
            double log_both = ranking->seed_logs[given->seed] + item_log;
            given->part = given->part * exp(-ranking->power * log_both) *
                          (double)seed_weight(ranking->options, given->seed);
            given->scored = true;
        }
        sum += given->part;
    }
    return sum / weight;
}

static bool ranking_excludes(const struct walk_ranking *ranking,
                             const struct given_item *item)
{
    return walk_rank_excludes(ranking->options, ranking->query, item->sku_hash);
}

/* Scored now, and not again. */
static uint32_t ranking_take(struct walk_ranking *ranking, uint32_t row,
                             struct best_item *best, uint32_t count)
{
    struct given_item *item = &ranking->items[row];
    const struct best_item scored = {
        .score = ranking_score(ranking, item), .sku_hash = item->sku_hash, .row = row};
    item->most = -1;
    return best_add(best, count, ranking->options->rank.count, &scored);
}

/* Degrees lie all over memory, and few items can be among the best: those that may be worth
 * most are scored first, then what could still be better than the least of them. */
static uint32_t ranking_best(struct walk_ranking *ranking, struct best_item *likely,
                             struct best_item *best)
{
    double weight = ranking->weight_total > 0 ? ranking->weight_total : 1.0;
    uint32_t most = ranking->options->rank.count, likely_count = 0, count = 0;
    for (uint32_t i = 0; i < ranking->item_count; i++) {
        const struct best_item item = {.score = ranking->items[i].most, .row = i};
        if ((likely_count < most || item.score > likely[0].score) &&
            !ranking_excludes(ranking, &ranking->items[i])) {
            likely_count = best_add(likely, likely_count, most, &item);
        }
    }
    for (uint32_t i = 0; i < likely_count; i++) {
        count = ranking_take(ranking, likely[i].row, best, count);
    }
    for (uint32_t i = 0; i < ranking->item_count && count == most; i++) {
        const struct given_item *item = &ranking->items[i];
        if (item->most >= 0 && item->most * bound_slack / weight >= best[0].score &&
            !ranking_excludes(ranking, item)) {
            count = ranking_take(ranking, i, best, count);
        }
    }
    best_sort(best, count);
    return count;
}

enum status walk_rank(const struct walk_partial *merged, const struct walk_query *query,
                      const struct degree_table *degrees,
                      const struct walk_rank_options *options, struct arena *arena,
                      struct recommend_ranked *out_ranked)
{
    struct walk_ranking ranking = {.query = query,
                                   .options = options,
                                   .degrees = degrees,
                                   .power = (double)options->power_hundredths / 100.0};
    struct recommend_ranked ranked = {0};
    if (merged->seed_count != query->seed_count || options->nearest < 1 ||
        options->nearest > WALK_NEAREST_MAX || options->rank.count < 1 ||
        options->rank.count > RECOMMEND_COUNT_MAX ||
        options->power_hundredths > WALK_POWER_HUNDREDTHS_MAX) {
        return STATUS_INVALID;
    }
    TRY(ranking_give(&ranking, merged, arena));
    struct best_item *best = arena_alloc(arena, options->rank.count * sizeof *best);
    struct best_item *likely = arena_alloc(arena, options->rank.count * sizeof *likely);
    if (best == NULL || likely == NULL) {
        return STATUS_TOO_LARGE;
    }
    ranked.item_count = ranking_best(&ranking, likely, best);
    ranked.items = arena_alloc(arena, ranked.item_count * sizeof *ranked.items);
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < ranked.item_count; i++) {
        struct recommend_ranked_item *item = &ranked.items[i];
        *item = (struct recommend_ranked_item){.sku_hash = best[i].sku_hash,
                                               .score = best[i].score};
        item_explain(ranking.given, ranking.items[best[i].row].first, query, options,
                     item);
    }
    *out_ranked = ranked;
    return STATUS_OK;
}
