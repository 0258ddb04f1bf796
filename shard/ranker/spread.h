/* SPDX-License-Identifier: Apache-2.0 */
/* A model that only predicts purchases shows everybody the same best sellers. Spreading appends trees
 * that discount recent popularity and reward closeness to the shopper's own items. They choose the
 * first ten items, which the prediction alone then orders. */
#ifndef SOUK_SHARD_RANKER_SPREAD_H
#define SOUK_SHARD_RANKER_SPREAD_H

#include "shard/ranker/dataset.h"

/* For a model of discovery. Of the strengths that could be promoted, it takes the one with the highest
 * merit on `held_out`, which may be none. */
void forest_spread(struct forest *forest, const struct dataset *held_out,
                   enum feature closeness, struct list_quality popularity);

#endif
