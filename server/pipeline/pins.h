/* SPDX-License-Identifier: Apache-2.0 */
/* Fills the pinned positions and the exploration slots from the first batch. They are chosen before
 * all other items, which therefore respect their products and diversity groups. */
#ifndef SOUK_SERVER_PIPELINE_PINS_H
#define SOUK_SERVER_PIPELINE_PINS_H

#include "server/pipeline/shortlist.h"

struct stage_pins {
    const struct stage_targeting *targeting;
    const struct stage_exclusions *exclusions;
    const struct stage_candidates *candidates;
    const struct stage_stock *stock;
    const struct stage_products *products;
    const struct stage_verdicts *verdicts;
    const struct stage_exploration *exploration;

    struct shortlist list; /* in the order of the rules, then of the slots */
};

uint32_t pins_position(const struct stage_pins *pins,
                       const struct recommend_shown *pinned);

#endif
