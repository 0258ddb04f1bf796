/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a model is good enough to rank, by its accuracy and by how widely it spreads exposure. */
#ifndef SOUK_SHARD_RANKER_PROMOTION_H
#define SOUK_SHARD_RANKER_PROMOTION_H

#include "shard/ranker/dataset.h"
#include "shard/ranker/ranker.h"

/* Up to this concentration, a ranking loses no merit. */
#define RANKING_FAIR_CONCENTRATION 0.28

/* The NDCG, discounted for a high concentration and a low coverage. */
double ranking_merit(enum ranker_task task, struct list_quality quality);
/* Names the first test that a model fails, or returns NULL. `trained` compares it with the hand-set
 * weights. `previous` is zeroed if no model is in use. */
const char *ranking_objection(enum ranker_task task, const struct comparison *trained,
                              struct list_quality popularity,
                              struct list_quality previous);

#endif
