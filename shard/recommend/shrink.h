/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shrinks a list of co-occurrences towards popularity. Where few customers took two items together,
 * most such pairs are chance, and the best sellers are the better guess. Pure.
 */
#ifndef SOUK_SHARD_RECOMMEND_SHRINK_H
#define SOUK_SHARD_RECOMMEND_SHRINK_H

#include "shard/recommend/rank.h"

enum {
    SHRINK_LIST_MIN =
        256, /* of both lists, so that an item seldom loses its part of one */
};

/* The weight of the best seller beside a weight of 1 for the list's best item. `both` customers took
 * that item with its seed, and `seed` customers the seed; the best seller is in `sessions`. */
double shrink_weight(uint64_t both, int64_t seed, uint64_t sessions);

/* Blends `popular` into `list` by that weight, unless it is negligible. `customers` are the degrees of
 * the histories. Errors as recommend_blend. */
MUST_USE enum status shrink_towards(const struct recommend_ranked *popular,
                                    const struct degree_table *customers,
                                    const struct recommend_rank_options *options,
                                    struct arena *arena, struct recommend_ranked *list);
/* False if shrink_towards would change nothing, whatever is popular. */
bool shrink_is_due(const struct recommend_ranked *list,
                   const struct degree_table *customers);

#endif
