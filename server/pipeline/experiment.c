/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/experiment.h"

#include "shard/merchandising/experiments.h"

static enum status assignment_start(void *stage, struct stage_env *env)
{
    struct stage_assignment *self = stage;
    struct recommend_plan *plan = self->plan;
    struct recommend_trial *trial = &self->trial;
    if (plan->merchandising == NULL || plan->only_exclusions || !plan->has_actor ||
        plan->no_personalization) {
        return STATUS_OK;
    }
    trial->experiment =
        experiments_on(plan->merchandising, plan->placement->name, env->wall_ms);
    if (trial->experiment == NULL) {
        return STATUS_OK;
    }
    self->requested = plan->placement;
    trial->arm = experiment_arm(trial->experiment, customer_hash(plan->actor));
    trial->holdout = trial->arm->placement == NULL;
    if (!trial->holdout) {
        plan->placement = &trial->arm->placement->placement;
        recommend_plan_cart_as_seeds(plan);
    }
    return STATUS_OK;
}

const struct stage_ops stage_assignment_ops = {.start = assignment_start};

static enum status enrollment_start(void *stage, struct stage_env *env)
{
    struct stage_enrollment *self = stage;
    (void)env;
    if (self->history->consents) {
        self->trial = self->assignment->trial;
        self->plan->only_exclusions |= self->trial.holdout;
    } else if (self->assignment->trial.arm != NULL) {
        self->plan->placement = self->assignment->requested;
        recommend_plan_cart_as_seeds(self->plan);
    }
    return STATUS_OK;
}

const struct stage_ops stage_enrollment_ops = {.start = enrollment_start};
