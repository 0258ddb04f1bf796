/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merchandising rules in a recommendation flow. They are selected when CONTEXT ends, and act on
 * each round of RANK before its candidates are judged:
 *
 *   exclude, cap  drop a candidate. Once a rule has excluded one, the SKU shards apply it too
 *   boost, bury   divide or multiply its position among the eligible candidates
 *   pin           shows it before all others, which makes them respect its product and
 *                 diversity group; it moves to its position when the answer is closed
 *
 * Part of struct recommend_flow.
 */
#ifndef SOUK_SERVER_COORDINATOR_RECOMMEND_RULES_H
#define SOUK_SERVER_COORDINATOR_RECOMMEND_RULES_H

#include "shard/merchandising/rules.h"

struct customer_impression;

enum {
    /* The first round of RANK reads WINDOW + 2 * count candidates if rules may reorder them. */
    RECOMMEND_RULES_WINDOW = 10,
    RECOMMEND_NAMED_SKUS_MAX = 256, /* of all pins of one request */
};

/* What the rules did to one candidate. */
struct recommend_verdict {
    const uint16_t *rules; /* indexes into the document's, ascending */
    uint16_t rule_count;
    uint16_t pin_next; /* rules before it have been tried as pins */
    bool excluded;     /* then `rules` has only the first that excludes it */
    bool pinned;       /* then it has only the pin; otherwise its pins did not act */
};

/* The results of the request's conditions for one candidate. */
struct recommend_match {
    const uint16_t *rules; /* the selected ones whose items match, ascending */
    uint16_t rule_count;
    bool passes;      /* the plan's filter */
    uint32_t favours; /* bit i: preference i is a reason to show it */
};

struct recommend_rules {
    const struct rules *rules; /* NULL: none applies */
    struct rule_set selected;
    bool reorders;
    bool has_pins;
    uint32_t preferred;                            /* bit i: preference i boosts */
    const struct customer_impression *impressions; /* by SKU hash */
    uint32_t impression_count;
    uint32_t applied;      /* candidates that they have been applied to */
    uint32_t pinned_count; /* the first of flow->shown, until the answer is closed */
    uint32_t *dropped;     /* candidates that each rule has dropped; NULL: none yet */
    bool dropped_by_new;   /* by a rule that the SKU shards have not been told */
    struct slice request_filter;

    const struct filter
        *upgrade; /* upsell: what the seed allows; NULL until it is read */
    struct slice upgrade_text;
    bool no_upgrade; /* upsell: there is no seed with a price */
};

#endif
