/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A request's part in an experiment on its placement. CONTEXT already asks for what the variant
 * needs; if it then finds no consent, the flow goes back to the placement that was requested.
 */
#ifndef SOUK_SERVER_COORDINATOR_RECOMMEND_TRIAL_H
#define SOUK_SERVER_COORDINATOR_RECOMMEND_TRIAL_H

#include <stdbool.h>

struct recommend_flow;

/* Zero if the request takes no part. */
struct recommend_trial {
    const struct experiment *experiment;
    const struct experiment_arm *arm;
    const struct placement *requested;
    bool holdout;
};

/* Before anything reads the plan's placement. */
void recommend_trial_begin(struct recommend_flow *flow);
/* When CONTEXT has all its answers. */
void recommend_trial_confirm(struct recommend_flow *flow);
/* Takes the ranking back out of a holdout's given items. False past the arena's limit. */
bool recommend_trial_close(struct recommend_flow *flow);

#endif
