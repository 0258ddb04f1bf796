/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the actor's segments and selects the merchandising rules that apply to the request. */
#ifndef SOUK_SERVER_PIPELINE_TARGETING_H
#define SOUK_SERVER_PIPELINE_TARGETING_H

#include "server/pipeline/history.h"
#include "server/pipeline/preferences.h"
#include "shard/merchandising/promotions.h"
#include "shard/merchandising/rules.h"
#include "shard/merchandising/steering.h"

struct stage_targeting {
    const struct stage_fallback *fallback;
    const struct stage_history *history;
    const struct stage_preferences *preferences;
    struct recommend_plan *plan; /* gets its price lists */

    struct visit visit;        /* set only if there is a document */
    const struct rules *rules; /* NULL: none applies */
    struct rule_set selected;
    const struct promotions
        *promotions;                 /* NULL unless a filter or the order needs them */
    struct promotion_set offers;     /* those that may price an item */
    const struct steering *steering; /* NULL: the placement has none */
    bool reorders;                   /* rules or preferences may change the order */
    bool explores;                   /* the response has exploration slots */
    bool has_pins;                   /* of rules, or those slots */
    bool has_caps;
    bool personal;           /* a selected rule depends on the actor */
    bool facts_missing;      /* segments could not be evaluated */
    struct filter_cost cost; /* of all conditions that a candidate is tested against */
    bool reads_attributes;   /* a condition, a promotion or the diversity limit may */
};

#endif
