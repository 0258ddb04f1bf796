/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How far boosts and preferences reach. Dividing a position cannot bring in an item that ranks
 * 3,000th, so the k-th best match of a boost counts as standing no further back than k times a
 * spacing. The verdicts stage applies that to the first batch, and the fetch stage finds the matches.
 */
#ifndef SOUK_SERVER_PIPELINE_REACH_H
#define SOUK_SERVER_PIPELINE_REACH_H

#include "server/pipeline/targeting.h"

#define REACH_FACTOR_MIN 2.0 /* a weaker boost only reorders */

/* A booster is a rule's index, or REACH_PREFERENCES plus a preference's. */
enum {
    REACH_PREFERENCES = RULES_MAX,
    REACH_BOOSTERS = REACH_PREFERENCES + PERSONA_PREFERENCES_MAX,
};

struct reach {
    uint32_t places; /* of the answer that are not pinned */
    uint16_t *
        matches; /* by booster: the distinct products counted; NULL: no booster reaches */
};

/* Whether rules and preferences of this request may bring in candidates. */
static inline bool reach_applies(const struct recommend_plan *plan)
{
    return plan->feature_level >= FEATURE_LEVEL_3 && plan->given_count == 0;
}

static inline bool reach_has_rule(const struct rule *rule)
{
    return rule->action == RULE_BOOST && rule->factor >= REACH_FACTOR_MIN;
}

MUST_USE enum status reach_init(struct reach *reach,
                                const struct stage_targeting *targeting,
                                const struct stage_env *env);
/* The latest position, before boosts, of a booster's match that has `better` ones. */
double reach_position(const struct reach *reach, uint32_t booster, uint32_t better);

#endif
