/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/spread.h"

#include <math.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/ranker/promotion.h"

enum {
    RAMP_TREES = 2,
    RAMP_STEP_BINS = 3,
    RAMP_BINS_PER_DOUBLING = 8,
    SPREAD_STRENGTHS = 24, /* in twentieths */
    SPREAD_NDCG_KEPT_PERCENT = 75,
};

/* Steps that approximate the logarithm of a feature, over the 4.5 doublings below `top`. */
struct ramp {
    enum feature feature;
    int top;
    double above[FEATURE_BINS]; /* the share of the rows that are above each bin */
};

/* The ramp ends a little above all but a hundredth of the rows. */
static struct ramp ramp_of(const struct feature_rows *rows, enum feature feature)
{
    struct ramp ramp = {.feature = feature};
    uint32_t counts[FEATURE_BINS] = {0}, left = rows->count;
    for (uint32_t row = 0; row < rows->count; row++) {
        counts[feature_column(rows, feature)[row]]++;
    }
    for (int bin = 0; left > 0; bin++) {
        ramp.top = left > rows->count / 100 ? bin + RAMP_STEP_BINS : ramp.top;
        left -= counts[bin];
        ramp.above[bin] = (double)left / rows->count;
    }
    ramp.top = ramp.top < FEATURE_BINS ? ramp.top : FEATURE_BINS - 1;
    return ramp;
}

/* Multiplies the odds by the feature to this power. */
static void ramp_append(const struct ramp *ramp, double power, struct forest *forest)
{
    const double step = power * log(2) * RAMP_STEP_BINS / RAMP_BINS_PER_DOUBLING;
    for (int t = 0, bin = ramp->top; t < RAMP_TREES; t++) {
        struct tree *tree = &forest->trees[forest->tree_count++];
        for (unsigned d = 0; d < TREE_DEPTH; d++, bin -= RAMP_STEP_BINS) {
            tree->features[d] = (uint8_t)ramp->feature;
            tree->thresholds[d] = bin >= 0 ? (uint8_t)bin : UINT8_MAX;
            tree->shares[d] = (uint8_t)(ramp->above[tree->thresholds[d]] * UINT8_MAX);
        }
        for (unsigned leaf = 0; leaf < TREE_LEAVES; leaf++) {
            tree->leaves[leaf] =
                (int16_t)lround(__builtin_popcount(leaf) * step * FOREST_UNIT);
        }
    }
}

void forest_spread(struct forest *forest, const struct dataset *held_out,
                   enum feature closeness, struct list_quality popularity)
{
    static const struct forest hand_set;
    const struct ramp popular = ramp_of(&held_out->rows, FEATURE_RECENT),
                      close = ramp_of(&held_out->rows, closeness);
    const uint32_t room = FOREST_TREES_MAX - 2 * RAMP_TREES - 1;
    const uint32_t learned = forest->tree_count < room ? forest->tree_count : room;
    struct list_quality best = dataset_compare(held_out, forest, &hand_set).first;
    const double ndcg_min = best.ndcg * SPREAD_NDCG_KEPT_PERCENT / 100;
    struct forest *trial = memory_copy(forest, sizeof *forest);
    for (int strength = 1;
         strength <= SPREAD_STRENGTHS && best.concentration > RANKING_FAIR_CONCENTRATION;
         strength++) {
        trial->tree_count = learned;
        forest_append_divider(trial);
        ramp_append(&popular, -strength / 20.0, trial);
        ramp_append(&close, strength / 60.0, trial);
        const struct comparison tried = dataset_compare(held_out, trial, &hand_set);
        if (tried.first.ndcg >= ndcg_min &&
            ranking_objection(RANKER_DISCOVERY, &tried, popularity, best) == NULL) {
            best = tried.first;
            *forest = *trial;
        }
    }
    free(trial);
}
