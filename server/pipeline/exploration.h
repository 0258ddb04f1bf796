/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the candidates for a placement's exploration slots, which the stage `pins` fills.
 *
 * The first round reads the seeds' tokens and the arrivals. The second searches by words and attributes:
 * among the arrivals, so that established SKUs cannot crowd them out, and in the whole catalogue for
 * older SKUs that never sold. Arrivals that resemble no seed follow in a random order.
 */
#ifndef SOUK_SERVER_PIPELINE_EXPLORATION_H
#define SOUK_SERVER_PIPELINE_EXPLORATION_H

#include "server/pipeline/exclusions.h"
#include "server/pipeline/seeds.h"
#include "server/pipeline/targeting.h"

enum {
    EXPLORATION_BUYERS = 8, /* with so many, a new SKU is left to the sources */
};

struct stage_exploration {
    const struct stage_seeds *seeds;
    const struct stage_targeting *targeting;
    const struct stage_exclusions *exclusions;

    struct recommend_ranked_item *items; /* best first */
    uint32_t count;

    struct exploration_work *work;
};

int64_t exploration_buyers(const struct stage_env *env, uint64_t sku_hash);

#endif
