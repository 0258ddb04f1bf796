/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the batch's candidates in order until the answer is full, and counts those that it drops.
 * Further variants of a product are deferred; they fill the answer if nothing else does. */
#ifndef SOUK_SERVER_PIPELINE_SELECTION_H
#define SOUK_SERVER_PIPELINE_SELECTION_H

#include "server/pipeline/pins.h"

/* A candidate that may be shown later. */
struct selection_deferred {
    const struct checked_item *item;
    enum drop_cause cause; /* DROP_VARIANT or DROP_EXCLUDED, until it is reconsidered */
};

struct stage_selection {
    const struct stage_targeting *targeting;
    const struct stage_products *products;
    const struct stage_verdicts *verdicts;
    const struct stage_pins *pins;

    struct shortlist list; /* the pins come first */
    bool has_fetched;      /* so a later batch may repeat one of the list */
    uint32_t dropped[DROP_CAUSES];
    uint32_t *dropped_by_rule; /* NULL: no rule applies, or no batch was read */
    uint32_t dropping_rules;   /* rules that have dropped any */
    struct selection_deferred *deferred;
    uint32_t deferred_count;
    uint32_t deferred_capacity;
    uint32_t released; /* excluded SKUs that became candidates after all */
};

/* Adds deferred variants to `list`, a copy of the selection's, until it is full. */
void selection_fill(const struct stage_selection *selection,
                    const struct recommend_plan *plan, struct shortlist *list);
/* After `count` SKUs have stopped excluding their products: reconsiders their other variants. */
void selection_release(struct stage_selection *selection,
                       const struct recommend_plan *plan, uint32_t count);

#endif
