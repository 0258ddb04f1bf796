/* SPDX-License-Identifier: Apache-2.0 */
/* The two stages of an experiment on the placement. `assignment` chooses the actor's variant before
 * consent is known, so that `context` reads what the variant needs. `enrollment` confirms it, or
 * without consent restores the requested placement. */
#ifndef SOUK_SERVER_PIPELINE_EXPERIMENT_H
#define SOUK_SERVER_PIPELINE_EXPERIMENT_H

#include "server/pipeline/history.h"

/* All zero if the request takes no part. */
struct recommend_trial {
    const struct experiment *experiment;
    const struct experiment_arm *arm;
    bool holdout;
};

struct stage_assignment {
    struct recommend_plan *plan; /* gets the variant's placement */

    struct recommend_trial trial;
    const struct placement *requested;
};

struct stage_enrollment {
    const struct stage_assignment *assignment;
    const struct stage_history *history;
    struct recommend_plan *plan; /* final after this stage */

    struct recommend_trial trial;
};

#endif
