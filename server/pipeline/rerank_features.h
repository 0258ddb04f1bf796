/* SPDX-License-Identifier: Apache-2.0 */
/* The features of a pool. Training runs this code too, on a replay of the shop's history.
 *
 * Times count back from the newest events, the shop's or the actor's, and not from the clock. A
 * model therefore works on an imported history that ended long ago. */
#ifndef SOUK_SERVER_PIPELINE_RERANK_FEATURES_H
#define SOUK_SERVER_PIPELINE_RERANK_FEATURES_H

#include "server/pipeline/sources.h"
#include "shard/ranker/ranker.h"

struct rerank_pool {
    enum ranker_task task;
    const struct forest *forest;
    uint64_t hashes[FOREST_ROWS_MAX]; /* in the order of the hand-set ranking */
    struct hash_index index;          /* into the rows */
    struct feature_rows rows;
};

/* The sessions of each item in a pool. */
struct item_counts {
    int64_t period; /* the shop's newest with much activity */
    uint32_t count;
    struct degree_row rows[FOREST_ROWS_MAX];
};

/* For a pool that is not empty. */
void item_counts_begin(struct item_counts *counts, const struct stage_env *env,
                       const struct rerank_pool *pool);
/* Adds the items that have joined the pool since. */
void item_counts_extend(struct item_counts *counts, const struct stage_env *env,
                        const struct rerank_pool *pool);

/* Fills the pool's rows, which are zeroed. */
void rerank_features(const struct sources_input *in, const struct sources_lists *lists,
                     const struct item_counts *counts, struct rerank_pool *pool);

#endif
