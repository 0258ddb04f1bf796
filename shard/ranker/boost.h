/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gradient boosting of a forest, with the cross-entropy of a softmax over each example's candidates
 * as the loss (Cao et al.: "Learning to Rank: From Pairwise Approach to Listwise Approach", 2007).
 * The result is a function of the dataset and the seed.
 */
#ifndef SOUK_SHARD_RANKER_BOOST_H
#define SOUK_SHARD_RANKER_BOOST_H

#include "shard/ranker/dataset.h"

struct boost;

/* Every example has a chosen row. The dataset and the forest are borrowed. */
struct boost *boost_new(const struct dataset *dataset, uint64_t seed,
                        struct forest *out_forest);
/* Grows one more tree. False once more trees no longer help the examples that were set aside. The
 * forest is usable after any step. */
bool boost_step(struct boost *boost);
void boost_free(struct boost *boost);

#endif
