/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which candidates of the batch are eligible, applies the merchandising rules to those, and
 * orders the batch. Exclusions and caps drop a candidate. Boosts divide its position among the
 * eligible ones, and buries multiply it. */
#ifndef SOUK_SERVER_PIPELINE_VERDICTS_H
#define SOUK_SERVER_PIPELINE_VERDICTS_H

#include "server/pipeline/impressions.h"
#include "server/pipeline/match.h"
#include "server/pipeline/reach.h"
#include "server/pipeline/upsell.h"

/* Why a candidate is not shown. */
enum drop_cause {
    DROP_NONE,
    DROP_UNANSWERED, /* its owner did not reply in time */
    DROP_NOT_LISTED, /* no such SKU, or not ACTIVE */
    DROP_NOT_SELLABLE,
    DROP_FILTERED,
    /* Decided by shortlist_check. */
    DROP_EXCLUDED, /* its product is */
    DROP_NOT_DIVERSE,
    DROP_VARIANT, /* its product is shown already */
    DROP_CAUSES,
};

/* What the rules did to one candidate. */
struct recommend_verdict {
    const uint16_t *rules; /* indexes into the document's, ascending */
    uint16_t rule_count;
    bool excluded; /* then `rules` has only the first that excludes it */
    bool pinned;   /* then it has only the pin; otherwise its pins did not act */
};

struct checked_item {
    const struct stock_item *read;
    struct recommend_verdict verdict;
    uint32_t favours;
    enum drop_cause cause;
    uint32_t cap_room; /* impressions of its product that the caps still allow */
    uint64_t product;  /* its term, if it counts towards the reach of boosts; else 0 */
    double factor;     /* the product of its boosts and buries */
    double position;   /* the sort key */
};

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
    struct reach reach; /* of the first batch */
};

/* Checks the item of the current batch that has this index. Sets all but its position. */
MUST_USE enum status verdicts_check(const struct stage_verdicts *verdicts,
                                    const struct stage_env *env, uint32_t index,
                                    struct checked_item *out_item);

#endif
