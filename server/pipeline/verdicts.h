/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which candidates of the batch are eligible, applies the merchandising rules to those, and
 * orders the batch. Exclusions and caps drop a candidate. Boosts divide its position among the
 * eligible ones, and buries multiply it. */
#ifndef SOUK_SERVER_PIPELINE_VERDICTS_H
#define SOUK_SERVER_PIPELINE_VERDICTS_H

#include "server/pipeline/alternates.h"
#include "server/pipeline/impressions.h"
#include "server/pipeline/match.h"
#include "server/pipeline/reach.h"
#include "server/pipeline/steer.h"
#include "server/pipeline/upsell.h"

struct stage_verdicts {
    const struct candidate_batch *batch;
    const struct stage_preferences *preferences;
    const struct stage_targeting *targeting;
    const struct stage_stock *stock;
    const struct stage_products *products;
    const struct stage_impressions *impressions;
    const struct stage_match *match;
    const struct stage_upsell *upsell;

    struct checked_item *items; /* the batch's candidates, in their new order */
    uint32_t count;
    struct alternates alternates; /* if there are any, the items are not in order yet */
    struct reach reach;           /* of the first batch */
    struct steered steered;       /* of all batches so far */
};

/* Checks the item of the current batch that has this index. Sets all but its position. */
MUST_USE enum status verdicts_check(const struct stage_verdicts *verdicts,
                                    const struct stage_env *env, uint32_t index,
                                    struct checked_item *out_item);

#endif
