/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/public_evidence.h"

enum {
    PUBLIC_PAIR_SESSIONS_MIN = 3,
    PUBLIC_PAIR_BUYERS_MIN = 2,
};

/* A page can invent sessions until a pair has enough of them, but it cannot invent a second buyer. */
static bool public_has_one_buyer(const struct stage_env *env, uint64_t sku_hash)
{
    return degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS],
                              sku_hash) == 1;
}

void public_evidence_filter_clicks(const struct stage_env *env,
                                   struct recommend_query *query)
{
    if (!env->plan->is_public || query->click_count == 0) {
        return;
    }
    uint64_t *clicks = arena_copy(arena_child(env->arena, 0), query->clicks,
                                  query->click_count * sizeof *clicks);
    for (uint32_t i = 0; i < query->click_count; i++) {
        /* A hash that no SKU has keeps the positions, and so the weights, of the other clicks. */
        clicks[i] =
            public_has_one_buyer(env, clicks[i]) ? hash_mix(clicks[i]) : clicks[i];
    }
    query->clicks = clicks;
}

void public_evidence_filter_sessions(const struct stage_env *env,
                                     struct recommend_partial *sums)
{
    if (!env->plan->is_public || sums->item_count == 0) {
        return;
    }
    const struct recommend_partial all = *sums;
    const size_t cells = (size_t)all.item_count * all.related;
    struct arena *arena = arena_child(env->arena, 0);
    sums->items = arena_alloc(arena, all.item_count * sizeof *sums->items);
    sums->parts = arena_alloc(arena, cells * sizeof *sums->parts);
    sums->evidence = arena_alloc(arena, cells * sizeof *sums->evidence);
    sums->item_count = 0;
    for (uint32_t row = 0; row < all.item_count; row++) {
        const size_t from = (size_t)row * all.related,
                     to = (size_t)sums->item_count * all.related;
        bool has_votes = false;
        for (uint32_t column = 0; column < all.related; column++) {
            const bool shared = all.evidence[from + column] >= PUBLIC_PAIR_SESSIONS_MIN;
            sums->parts[to + column] = shared ? all.parts[from + column] : 0;
            sums->evidence[to + column] = shared ? all.evidence[from + column] : 0;
            has_votes = has_votes || shared;
        }
        if (has_votes && !public_has_one_buyer(env, all.items[row])) {
            sums->items[sums->item_count++] = all.items[row];
        }
    }
}

void public_evidence_filter_walk(const struct stage_env *env, struct walk_votes *seeds,
                                 uint32_t seed_count)
{
    if (!env->plan->is_public || seed_count == 0) {
        return;
    }
    struct arena *arena = arena_child(env->arena, 0);
    for (struct walk_votes *kept = seeds; kept < seeds + seed_count; kept++) {
        const struct walk_votes all = *kept;
        *kept = (struct walk_votes){
            .votes = arena_alloc(arena, all.count * sizeof *all.votes)};
        for (uint32_t i = 0; i < all.count; i++) {
            if (all.votes[i].evidence >= PUBLIC_PAIR_BUYERS_MIN) {
                kept->votes[kept->count++] = all.votes[i];
            }
        }
    }
}
