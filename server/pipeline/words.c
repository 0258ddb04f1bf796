/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/words.h"

#include <math.h>
#include <string.h>

#include "shard/base/hash_index.h"

#define DAY_MS INT64_C(86400000)

enum {
    HALF_SESSIONS = 8, /* with so many, words count half */
    ESTABLISHED_SESSIONS = 64,
    SEED_REACH = 1000,
    /* An adaptive placement searches in every answer, so it looks at few SKUs. */
    ADAPTIVE_REACH = 400,
    ADAPTIVE_COUNT = 32,
    SEQUEL_PLACE = 7,      /* from 0 */
    SERIES_ITEMS_MAX = 32, /* a word of more items names no series */
    SERIES_WORDS_MAX = 256,
};

static int64_t sessions_of(const struct stage_env *env, uint64_t sku_hash)
{
    return degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_SESSIONS], sku_hash);
}

static double scarcity(int64_t sessions)
{
    double ratio = (double)sessions / HALF_SESSIONS;
    return 1 / (1 + ratio * ratio);
}

uint32_t words_reach(const struct recommend_plan *plan)
{
    return stage_min(plan->content_reach,
                     (plan->placement->adaptive ? ADAPTIVE_REACH : SEED_REACH) *
                         plan->skus_per_item);
}

/* Finds the two seeds that share the rarest words, if a search would leave out one of them.
 * Returns a bit for each, or 0. */
static uint32_t words_older_series(const struct stage_tokens *tokens,
                                   const struct degree_table *degrees, int64_t skus_max)
{
    struct hash_index_slot slots[2 * SERIES_WORDS_MAX] = {0};
    struct hash_index index = {.slots = slots, .capacity = 2 * SERIES_WORDS_MAX};
    uint8_t holders[SERIES_WORDS_MAX]; /* the latest seed with each word */
    uint32_t pair = 0;
    double best = 0;
    for (uint32_t seed = 0; seed < tokens->read_count; seed++) {
        const struct recommend_tokens *words = &tokens->words_of_seed[seed];
        double shared[TOKENS_SEEDS_MAX] = {0};
        for (uint32_t i = 0; i < words->token_count; i++) {
            const int64_t skus = degree_table_items(degrees, words->tokens[i]);
            uint32_t word;
            if (skus <= 2 || skus > skus_max) {
                continue;
            }
            if (hash_index_find(&index, words->tokens[i], &word)) {
                shared[holders[word]] += 1 / (double)skus;
            } else if (index.count < SERIES_WORDS_MAX) {
                holders[hash_index_number(&index, words->tokens[i])] = (uint8_t)seed;
            }
        }
        for (uint32_t other = 0; seed >= tokens->count && other < seed; other++) {
            if (shared[other] > best) {
                best = shared[other];
                pair = 1u << seed | 1u << other;
            }
        }
    }
    return pair;
}

void words_query(const struct stage_tokens *tokens, const struct stage_env *env,
                 uint32_t count, struct content_query *out_query)
{
    const struct recommend_plan *plan = env->plan;
    const struct degree_table *degrees = env->tables->degrees[RECOMMEND_DEGREES_TOKENS];
    bool adaptive = plan->placement->adaptive;
    bool beside_behaviour = (tokens->tier->sources & SOURCES_OF_CUSTOMER_SHARDS) != 0;
    uint32_t weights[RECOMMEND_FLOW_SEEDS_MAX];
    *out_query = (struct content_query){.count = adaptive ? ADAPTIVE_COUNT : count,
                                        .reach = words_reach(plan),
                                        .by_product = plan->by_product,
                                        .bucket_count = SHARD_MAP_VIRTUAL_BUCKETS,
                                        .buckets = UINT64_MAX,
                                        .from_ms = adaptive && plan->arrivals.days > 0
                                                       ? env->wall_ms -
                                                             plan->arrivals.days * DAY_MS
                                                       : 0};
    seeds_weigh(tokens->seeds, plan->walk.decay_percent, weights);
    const uint32_t series =
        degrees != NULL && tokens->read_count > tokens->count
            ? words_older_series(tokens, degrees,
                                 (int64_t)SERIES_ITEMS_MAX * plan->skus_per_item)
            : 0;
    uint32_t others = tokens->count - (series != 0 ? 2 : 0);
    for (uint32_t i = 0; i < tokens->read_count; i++) {
        const bool in_series = series >> i & 1;
        if (!in_series && others == 0) {
            continue;
        }
        others -= !in_series;
        const struct recommend_tokens *words = &tokens->words_of_seed[i];
        uint64_t seed = tokens->seeds->hashes[i];
        if (words->token_count > 0 && (adaptive || !beside_behaviour ||
                                       sessions_of(env, seed) < ESTABLISHED_SESSIONS)) {
            out_query->seeds[out_query->seed_count++] =
                (struct content_seed){.sku_hash = seed,
                                      .tokens = words->tokens,
                                      .token_count = words->token_count,
                                      .weight = weights[stage_min(i, tokens->count - 1)]};
        }
    }
    if (degrees != NULL) {
        content_query_bound(out_query, degrees);
    }
}

void words_rescore(const struct content_query *query, const struct stage_env *env,
                   struct recommend_ranked *list)
{
    uint32_t sum = 0, heaviest = 1, kept = 0;
    for (uint32_t s = 0; s < query->seed_count; s++) {
        sum += query->seeds[s].weight;
        heaviest = query->seeds[s].weight > heaviest ? query->seeds[s].weight : heaviest;
    }
    for (uint32_t i = 0; i < list->item_count; i++) {
        struct recommend_ranked_item item = list->items[i];
        int64_t sessions =
            env->plan->placement->adaptive ? sessions_of(env, item.sku_hash) : 0;
        if (sessions >= ESTABLISHED_SESSIONS) {
            continue;
        }
        item.score *= scarcity(sessions) * sum / heaviest;
        for (uint32_t r = 0; r < item.reason_count; r++) {
            item.reasons[r].kind = RECOMMEND_REASON_SIMILAR_WORDS;
        }
        uint32_t at = kept++;
        for (; at > 0 && list->items[at - 1].score < item.score; at--) {
            list->items[at] = list->items[at - 1];
        }
        list->items[at] = item;
    }
    list->item_count = kept;
}

double words_factor(const struct content_query *query, const struct stage_env *env,
                    const struct recommend_ranked *list)
{
    double scarcest = env->plan->placement->adaptive ? 1 : 0;
    for (uint32_t s = 0; s < query->seed_count; s++) {
        scarcest = fmax(scarcest, scarcity(sessions_of(env, query->seeds[s].sku_hash)));
    }
    return list->item_count > 0 && list->items[0].score > 0
               ? scarcest * fmin(list->items[0].score, 1)
               : 1;
}

/* Reasons come in the order of their weight. One shared word counts only if it weighs much. */
static bool words_is_sequel(const struct recommend_ranked_item *item,
                            const struct stage_env *env)
{
    const double share_min = 0.2;
    return item->reason_count > 1 &&
           (item->reasons[1].evidence_count > 1 ||
            item->reasons[1].weight >= share_min) &&
           degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS],
                              item->sku_hash) == 0 &&
           sessions_of(env, item->sku_hash) < HALF_SESSIONS;
}

void words_promote_sequel(const struct recommend_ranked *words,
                          const struct stage_env *env, struct recommend_ranked *ranked)
{
    uint32_t found = 0, at = 0;
    while (found < words->item_count && !words_is_sequel(&words->items[found], env)) {
        found++;
    }
    if (found == words->item_count) {
        return;
    }
    struct recommend_ranked_item sequel;
    recommend_item_copy(&sequel, &words->items[found]);
    while (at + 1 < ranked->item_count && ranked->items[at].sku_hash != sequel.sku_hash) {
        at++;
    }
    if (at > SEQUEL_PLACE) {
        struct recommend_ranked_item *place = &ranked->items[SEQUEL_PLACE];
        sequel.score = place->score;
        sequel.tier = place->tier;
        memmove(place + 1, place, (at - SEQUEL_PLACE) * sizeof *place);
        recommend_item_copy(place, &sequel);
    }
}
