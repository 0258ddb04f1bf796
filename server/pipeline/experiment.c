/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/experiment.h"

#include "shard/merchandising/experiments.h"

static enum status enrollment_start(void *stage, struct stage_env *env)
{
    struct stage_enrollment *self = stage;
    const struct customer_context *customer = self->context->customer;
    struct recommend_plan *plan = self->plan;
    struct recommend_trial *trial = &self->trial;
    trial->experiment = customer != NULL && !customer->personalization_withdrawn
                            ? context_experiment(env)
                            : NULL;
    if (trial->experiment == NULL) {
        return STATUS_OK;
    }
    trial->arm = experiment_arm(trial->experiment, self->context->variant_key);
    trial->holdout = trial->arm->placement == NULL;
    if (plan->listing.required && !trial->holdout &&
        (tier_sources(&trial->arm->placement->placement, 0, 1) & SOURCE_BIT(QUERY)) ==
            0) {
        *trial = (struct recommend_trial){0}; /* that variant has no pages */
        return STATUS_OK;
    }
    plan->only_exclusions = trial->holdout;
    if (!trial->holdout) {
        plan->placement = &trial->arm->placement->placement;
        recommend_plan_cart_as_seeds(plan);
    }
    return STATUS_OK;
}

const struct stage_ops stage_enrollment_ops = {.start = enrollment_start};
