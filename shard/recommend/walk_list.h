/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cuts the votes of one seed, summed over all shards, to a neighbour list. It has three parts, so that a
 * request with many seeds can read only the first two:
 *
 *   1. the best WALK_LIST_HEAD by the walk's score;
 *   2. if the walk is undirected, the best WALK_LIST_AFFINE of the others by affinity;
 *   3. what is left of the best WALK_LIST_NEAREST by score.
 */
#ifndef SOUK_SHARD_RECOMMEND_WALK_LIST_H
#define SOUK_SHARD_RECOMMEND_WALK_LIST_H

#include <math.h>

#include "shard/recommend/walk.h"

enum {
    WALK_LIST_HEAD = 32,
    WALK_LIST_AFFINE = 16,
    WALK_LIST_NEAREST = 64,
    WALK_LIST_MAX = WALK_LIST_NEAREST + WALK_LIST_AFFINE,
    WALK_DISCOUNTS_KEPT = 512,
};

/* Remembers degree^-power for the small degrees, which most items have. */
struct walk_discounts {
    double power;
    double of_degree[WALK_DISCOUNTS_KEPT]; /* 0: not computed yet */
};

static inline double walk_discount(struct walk_discounts *discounts, int64_t degree)
{
    degree = degree > 1 ? degree : 1;
    if (degree >= WALK_DISCOUNTS_KEPT) {
        return pow((double)degree, -discounts->power);
    }
    if (!(discounts->of_degree[degree] > 0)) {
        discounts->of_degree[degree] = pow((double)degree, -discounts->power);
    }
    return discounts->of_degree[degree];
}

static inline double walk_vote_weight(const struct walk_vote *vote)
{
    return (double)vote->sum / (double)(INT64_C(1) << WALK_WEIGHT_BITS);
}

/* A vote's mean weight tells how long its customers' histories are. Affinity discounts long ones more
 * than the walk does. */
static inline double walk_vote_affinity(const struct walk_vote *vote)
{
    double sum = walk_vote_weight(vote), mean = sum / vote->evidence;
    return sum * mean * mean * mean;
}

/* `degrees` counts customers. The list lives in the arena. TOO_LARGE (arena). */
MUST_USE enum status walk_list_cut(const struct walk_votes *all,
                                   const struct degree_table *degrees,
                                   uint32_t power_hundredths, bool directed,
                                   struct arena *arena, struct walk_votes *out);

#endif
