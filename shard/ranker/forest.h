/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A sum of oblivious decision trees (Gulin, Kuralenok, Pavlov: "Winning the Transfer Learning Track
 * of Yahoo!'s Learning to Rank Challenge with YetiRank", 2011). All nodes of one depth make the same
 * comparison, so a tree scores sixteen candidates at once and without a branch. Scores are integers,
 * so every node computes the same.
 */
#ifndef SOUK_SHARD_RANKER_FOREST_H
#define SOUK_SHARD_RANKER_FOREST_H

#include "shard/base/buffer.h"
#include "shard/base/status.h"
#include "shard/ranker/features.h"

enum {
    TREE_DEPTH = 6,
    TREE_LEAVES = 1 << TREE_DEPTH,
    FOREST_TREES_MAX = 120,
    FOREST_UNIT = 4096, /* of a score, which is the logarithm of the odds */
    FOREST_ROWS_MAX = 192,
    FOREST_STRONGEST = 3,
    FOREST_HEAD = 10, /* rows */
};

/* Bit d of a row's leaf is set if its bin of features[d] is above thresholds[d]. */
struct tree {
    uint8_t features[TREE_DEPTH];
    uint8_t thresholds[TREE_DEPTH];
    uint8_t shares[TREE_DEPTH]; /* of the training rows that were above, in 255ths */
    int16_t leaves[TREE_LEAVES];
};

/* Without trees, it keeps the order of the rows. */
struct forest {
    uint32_t tree_count;
    struct tree trees[FOREST_TREES_MAX];
};

/* One row, kept so that it can be explained later. */
struct forest_row {
    uint8_t number;
    uint8_t bins[FEATURES];
};

/* `out_leaves` has room for the rows, rounded up to FEATURE_LANES. */
void tree_leaves(const struct tree *tree, const struct feature_rows *rows,
                 uint8_t *out_leaves);
/* The score that the trees add to: the rows come in the order of the hand-set ranking. */
int32_t forest_prior(uint32_t row);
/* At most FOREST_ROWS_MAX rows. */
void forest_score(const struct forest *forest, const struct feature_rows *rows,
                  int32_t *out_scores);
/* Row numbers by descending score; equal ones keep their order. */
void forest_order(const int32_t *scores, uint32_t count, uint8_t *out_rows);
/* Appends a tree that scores nothing. Those after it help to choose the FOREST_HEAD best rows, but
 * not to order them. */
void forest_append_divider(struct forest *forest);
/* Scores and orders the rows. Within the head, rows trade their scores along with their places. */
void forest_rank(const struct forest *forest, const struct feature_rows *rows,
                 int32_t *out_scores, uint8_t *out_rows);
struct forest_row forest_row_of(const struct feature_rows *rows, uint8_t number);
/* The features that raise the row's score most above a typical candidate's, strongest first and
 * each name once. Returns how many. */
uint32_t forest_strongest(const struct forest *forest, const struct forest_row *row,
                          uint8_t out_features[static FOREST_STRONGEST]);

void forest_encode(const struct forest *forest, struct buffer *out);
/* CHECKSUM; VERSION if a newer release wrote it. */
MUST_USE enum status forest_decode(struct slice bytes, struct forest *out_forest);

#endif
