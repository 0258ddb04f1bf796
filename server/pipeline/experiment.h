/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the request the placement of the actor's variant, once `context` has read their consent. */
#ifndef SOUK_SERVER_PIPELINE_EXPERIMENT_H
#define SOUK_SERVER_PIPELINE_EXPERIMENT_H

#include "server/pipeline/history.h"

/* All zero if the request takes no part. */
struct recommend_trial {
    const struct experiment *experiment;
    const struct experiment_arm *arm;
    bool holdout;
};

struct stage_enrollment {
    const struct stage_context *context;
    struct recommend_plan *plan; /* final after this stage, but for its price lists */

    struct recommend_trial trial;
};

#endif
