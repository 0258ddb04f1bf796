/* SPDX-License-Identifier: Apache-2.0 */
/* Completes the answer: fills it with deferred variants, moves the pins to their positions, and
 * gathers what an explanation reports. */
#ifndef SOUK_SERVER_PIPELINE_ANSWER_H
#define SOUK_SERVER_PIPELINE_ANSWER_H

#include "server/pipeline/eligible.h"
#include "server/pipeline/experiment.h"

struct recommend_seed {
    uint64_t sku_hash; /* its id: recommend_flow_sku_id */
    enum recommend_seed_origin origin;
};

struct stage_answer {
    const struct stage_history *history;
    const struct stage_enrollment *enrollment;
    const struct stage_seeds *seeds;
    const struct stage_targeting *targeting;
    const struct stage_exclusions *exclusions;
    const struct stage_candidates *candidates;
    const struct stage_pins *pins;
    const struct stage_selection *selection;
    const struct stage_eligible *eligible;

    struct recommend_shown *items;
    uint32_t count;
    enum recommend_personal personal;
    /* The exclusions, and the candidates that ranked before the last item shown. */
    uint32_t dropped[DROP_CAUSES];
    struct recommend_seed
        *found_from; /* the seeds, then the other clicks that NEIGHBOURS used */
    uint32_t found_from_count;
};

#endif
