/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the comparisons of one oblivious tree, depth by depth, from histograms of gradients. */
#ifndef SOUK_SHARD_RANKER_TREE_FIT_H
#define SOUK_SHARD_RANKER_TREE_FIT_H

#include "shard/base/rng.h"
#include "shard/ranker/forest.h"

enum {
    TREE_FIT_RIDGE = 20, /* added to the curvature of each leaf */
};

/* The negated first derivative of the loss by a row's score, and the second. */
struct gradient {
    float slope;
    float curvature;
};

/* Some rows, with gradients that are scaled to stand for all. Zeroed is empty. */
struct tree_sample {
    struct sampled_row {
        uint32_t row;
        struct gradient gradient;
    } * rows;
    size_t count;
    size_t capacity;
};

void tree_sample_clear(struct tree_sample *sample);
void tree_sample_add(struct tree_sample *sample, uint32_t row, struct gradient gradient);
void tree_sample_close(struct tree_sample *sample);

/* Sets the tree's features and thresholds. Each depth tries a random half of the features. */
void tree_fit(const struct feature_rows *rows, const struct tree_sample *sample,
              struct rng *rng, struct tree *tree);

#endif
