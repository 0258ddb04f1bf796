/* SPDX-License-Identifier: Apache-2.0 */
/* Reorders a batch's eligible candidates by relevance and days of cover, each within its tier
 * (shard/merchandising/steering.h). Part of the verdicts stage, before the rules set positions. */
#ifndef SOUK_SERVER_PIPELINE_STEER_H
#define SOUK_SERVER_PIPELINE_STEER_H

#include "server/pipeline/checked_item.h"
#include "server/pipeline/targeting.h"

/* The relevance of the positions that the answer takes, before and after steering. */
struct steered {
    double before;
    double after;
};

/* Adds the first `wanted` eligible positions to `sums`. */
MUST_USE enum status steer_batch(struct checked_item *items, uint32_t count,
                                 uint32_t wanted, const struct stage_targeting *targeting,
                                 const struct stage_env *env, struct steered *sums);

static inline double steered_loss(struct steered sums)
{
    return sums.after < sums.before ? 1 - sums.after / sums.before : 0;
}

#endif
