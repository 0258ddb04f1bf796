/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/boost.h"

#include <math.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/ranker/tree_fit.h"

enum {
    VALIDATION_EVERY = 8, /* examples */
    PATIENCE_TREES = 20,
    /* A row is sampled for choosing the splits with this many times its gradient's probability. */
    SAMPLE_GAIN = 12,
};

static const double learning_rate = 0.25;
static const double step_max = 2.0;

struct boost {
    const struct dataset *dataset;
    struct forest *forest;
    struct rng rng;
    int32_t *scores;
    struct gradient *gradients; /* zero for the examples that are set aside */
    uint8_t *leaves;
    struct tree_sample sample;
    uint32_t grown; /* the forest has the best prefix of these trees */
    double best_loss;
};

/* Sets the gradients of the example's rows, and returns its loss. A basket weighs more than a single
 * click, but less than one click per line. */
static double example_gradients(struct boost *boost, const struct example *example)
{
    const int32_t *scores = boost->scores + example->first;
    const bool *chosen = boost->dataset->chosen + example->first;
    struct gradient *out = boost->gradients + example->first;
    float odds[FOREST_ROWS_MAX], total = 0, weight = sqrtf(example->hits);
    int32_t highest = scores[0];
    double loss = 0;
    for (uint32_t row = 1; row < example->count; row++) {
        highest = scores[row] > highest ? scores[row] : highest;
    }
    for (uint32_t row = 0; row < example->count; row++) {
        odds[row] = expf((float)(scores[row] - highest) / FOREST_UNIT) + 1e-12f;
        total += odds[row];
    }
    for (uint32_t row = 0; row < example->count; row++) {
        float share = odds[row] / total;
        out[row] = (struct gradient){.slope = -weight * share,
                                     .curvature = weight * share * (1 - share)};
        if (chosen[row]) {
            out[row].slope += 1 / weight;
            loss -= (double)(logf(share) / weight);
        }
    }
    return loss;
}

/* Returns the loss of the examples that are set aside. */
static double boost_gradients(struct boost *boost)
{
    double loss = 0;
    for (uint32_t i = 0; i < boost->dataset->example_count; i++) {
        const struct example *example = &boost->dataset->examples[i];
        double own = example_gradients(boost, example);
        if (i % VALIDATION_EVERY == 0) {
            memset(boost->gradients + example->first, 0,
                   example->count * sizeof *boost->gradients);
            loss += own;
        }
    }
    return loss;
}

/* Most rows are unlikely and say little, so few of them stand for all (Ibragimov, Gusev: "Minimal
 * Variance Sampling in Stochastic Gradient Boosting", 2019). */
static void boost_sample(struct boost *boost)
{
    tree_sample_clear(&boost->sample);
    for (uint32_t row = 0; row < boost->dataset->rows.count; row++) {
        const struct gradient *gradient = &boost->gradients[row];
        float chance = fmaxf(fabsf(gradient->slope), gradient->curvature) * SAMPLE_GAIN;
        if (chance >= 1) {
            tree_sample_add(&boost->sample, row, *gradient);
        } else if (rng_unit(&boost->rng) < (double)chance) {
            tree_sample_add(&boost->sample, row,
                            (struct gradient){gradient->slope / chance,
                                              gradient->curvature / chance});
        }
    }
}

/* The leaves are Newton steps over all rows. */
static void boost_fill(struct boost *boost, struct tree *tree)
{
    const struct feature_rows *rows = &boost->dataset->rows;
    double slopes[TREE_LEAVES] = {0}, curvatures[TREE_LEAVES] = {0};
    uint64_t counts[TREE_LEAVES] = {0}, above[TREE_DEPTH] = {0};
    tree_leaves(tree, rows, boost->leaves);
    for (uint32_t row = 0; row < rows->count; row++) {
        slopes[boost->leaves[row]] += (double)boost->gradients[row].slope;
        curvatures[boost->leaves[row]] += (double)boost->gradients[row].curvature;
        counts[boost->leaves[row]]++;
    }
    for (unsigned leaf = 0; leaf < TREE_LEAVES; leaf++) {
        double step = slopes[leaf] / (curvatures[leaf] + TREE_FIT_RIDGE);
        tree->leaves[leaf] = (int16_t)lround(fmax(-step_max, fmin(step, step_max)) *
                                             learning_rate * FOREST_UNIT);
        for (unsigned d = 0; d < TREE_DEPTH; d++) {
            above[d] += (leaf >> d & 1) * counts[leaf];
        }
    }
    for (unsigned d = 0; d < TREE_DEPTH; d++) {
        tree->shares[d] = (uint8_t)(above[d] * UINT8_MAX / rows->count);
    }
    for (uint32_t row = 0; row < rows->count; row++) {
        boost->scores[row] += tree->leaves[boost->leaves[row]];
    }
}

struct boost *boost_new(const struct dataset *dataset, uint64_t seed,
                        struct forest *out_forest)
{
    struct boost *boost = memory_zalloc(sizeof *boost);
    size_t room = (size_t)dataset->rows.count + FEATURE_LANES;
    boost->dataset = dataset;
    boost->forest = out_forest;
    boost->scores = memory_alloc(room * sizeof *boost->scores);
    boost->gradients = memory_alloc(room * sizeof *boost->gradients);
    boost->leaves = memory_alloc(room);
    rng_init(&boost->rng, seed);
    for (uint32_t i = 0; i < dataset->example_count; i++) {
        for (uint32_t row = 0; row < dataset->examples[i].count; row++) {
            boost->scores[dataset->examples[i].first + row] = forest_prior(row);
        }
    }
    out_forest->tree_count = 0;
    boost->best_loss = boost_gradients(boost);
    return boost;
}

bool boost_step(struct boost *boost)
{
    struct forest *forest = boost->forest;
    if (boost->grown == FOREST_TREES_MAX || boost->dataset->rows.count == 0 ||
        boost->grown - forest->tree_count == PATIENCE_TREES) {
        return false;
    }
    struct tree *tree = &forest->trees[boost->grown++];
    boost_sample(boost);
    tree_fit(&boost->dataset->rows, &boost->sample, &boost->rng, tree);
    boost_fill(boost, tree);
    double loss = boost_gradients(boost);
    if (loss < boost->best_loss) {
        boost->best_loss = loss;
        forest->tree_count = boost->grown;
    }
    return true;
}

void boost_free(struct boost *boost)
{
    free(boost->scores);
    free(boost->gradients);
    free(boost->leaves);
    tree_sample_close(&boost->sample);
    free(boost);
}
