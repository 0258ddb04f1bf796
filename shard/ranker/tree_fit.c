/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/ranker/tree_fit.h"

#include <stdlib.h>

#include "shard/base/memory.h"

enum {
    PARENTS_MAX = TREE_LEAVES / 2,
};

struct fit {
    const struct tree_sample *sample;
    struct feature_rows rows; /* of the sample */
    uint8_t lowest[FEATURES]; /* bins that occur */
    uint8_t highest[FEATURES];
    uint8_t *leaves; /* per row, of the depths so far */
    unsigned leaf_count;
    struct gradient totals[PARENTS_MAX];
    struct gradient histogram[FEATURE_BINS][PARENTS_MAX]; /* zero between features */
};

struct split {
    double gain;
    uint8_t feature;
    uint8_t threshold;
};

void tree_sample_clear(struct tree_sample *sample)
{
    sample->count = 0;
}

void tree_sample_add(struct tree_sample *sample, uint32_t row, struct gradient gradient)
{
    memory_reserve((void **)&sample->rows, &sample->capacity, sample->count + 1,
                   sizeof *sample->rows);
    sample->rows[sample->count++] = (struct sampled_row){row, gradient};
}

void tree_sample_close(struct tree_sample *sample)
{
    free(sample->rows);
    *sample = (struct tree_sample){0};
}

static void fit_gather(struct fit *fit, const struct feature_rows *all)
{
    const struct sampled_row *rows = fit->sample->rows;
    for (unsigned f = 0; f < FEATURES; f++) {
        const uint8_t *from = feature_column(all, f);
        uint8_t *to = feature_column(&fit->rows, f), lowest = UINT8_MAX, highest = 0;
        for (uint32_t i = 0, count = fit->rows.count; i < count; i++) {
            uint8_t bin = to[i] = from[rows[i].row];
            lowest = bin < lowest ? bin : lowest;
            highest = bin > highest ? bin : highest;
        }
        fit->lowest[f] = lowest;
        fit->highest[f] = highest;
    }
}

static inline void gradient_add(struct gradient *sum, struct gradient more)
{
    sum->slope += more.slope;
    sum->curvature += more.curvature;
}

/* Twice the loss that a Newton step removes. */
static inline float gradient_gain(float slope, float curvature)
{
    return slope * slope / (curvature + TREE_FIT_RIDGE);
}

static void fit_try(struct fit *fit, unsigned feature, struct split *best)
{
    const uint8_t *bins = feature_column(&fit->rows, feature), *leaves = fit->leaves;
    const struct sampled_row *rows = fit->sample->rows;
    struct gradient below[PARENTS_MAX] = {0};
    for (uint32_t i = 0, count = fit->rows.count; i < count; i++) {
        gradient_add(&fit->histogram[bins[i]][leaves[i]], rows[i].gradient);
    }
    for (unsigned bin = fit->lowest[feature]; bin <= fit->highest[feature]; bin++) {
        double gain = 0;
        for (unsigned leaf = 0; leaf < fit->leaf_count; leaf++) {
            const struct gradient *total = &fit->totals[leaf];
            gradient_add(&below[leaf], fit->histogram[bin][leaf]);
            fit->histogram[bin][leaf] = (struct gradient){0};
            gain += (double)(gradient_gain(below[leaf].slope, below[leaf].curvature) +
                             gradient_gain(total->slope - below[leaf].slope,
                                           total->curvature - below[leaf].curvature));
        }
        if (gain > best->gain && bin < fit->highest[feature]) {
            *best = (struct split){gain, (uint8_t)feature, (uint8_t)bin};
        }
    }
}

static struct split fit_best(struct fit *fit, struct rng *rng)
{
    struct split best = {.threshold = UINT8_MAX}; /* which splits nothing */
    memset(fit->totals, 0, sizeof fit->totals);
    for (uint32_t i = 0; i < fit->rows.count; i++) {
        gradient_add(&fit->totals[fit->leaves[i]], fit->sample->rows[i].gradient);
    }
    for (unsigned f = 0; f < FEATURES; f++) {
        if (rng_below(rng, 2) == 0 && fit->lowest[f] < fit->highest[f]) {
            fit_try(fit, f, &best);
        }
    }
    return best;
}

void tree_fit(const struct feature_rows *rows, const struct tree_sample *sample,
              struct rng *rng, struct tree *tree)
{
    struct fit *fit = memory_zalloc(sizeof *fit);
    fit->sample = sample;
    fit->rows = (struct feature_rows){.bins = memory_alloc(sample->count * FEATURES + 1),
                                      .stride = sample->count,
                                      .count = (uint32_t)sample->count};
    fit->leaves = memory_zalloc(sample->count + 1);
    fit_gather(fit, rows);
    for (unsigned d = 0; d < TREE_DEPTH; d++) {
        fit->leaf_count = 1u << d;
        const struct split split = fit_best(fit, rng);
        const uint8_t *bins = feature_column(&fit->rows, split.feature);
        tree->features[d] = split.feature;
        tree->thresholds[d] = split.threshold;
        for (uint32_t i = 0; i < fit->rows.count; i++) {
            fit->leaves[i] |= (uint8_t)((bins[i] > split.threshold) << d);
        }
    }
    free(fit->rows.bins);
    free(fit->leaves);
    free(fit);
}
