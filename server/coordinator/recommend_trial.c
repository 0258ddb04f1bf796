/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/recommend_trial.h"

#include "server/coordinator/recommend_flow_private.h"
#include "shard/merchandising/experiments.h"

static void trial_serve(struct recommend_flow *flow, const struct placement *placement)
{
    flow->plan.placement = placement;
    flow->tier_count = placement->sources[placement->source_count - 1].tier + 1;
    recommend_plan_cart_as_seeds(&flow->plan);
}

void recommend_trial_begin(struct recommend_flow *flow)
{
    const struct recommend_plan *plan = &flow->plan;
    struct recommend_trial *trial = &flow->trial;
    if (plan->merchandising == NULL || plan->only_exclusions ||
        !recommend_context_wanted(flow)) {
        return;
    }
    trial->experiment =
        experiments_on(plan->merchandising, plan->placement->name, flow->wall_ms);
    if (trial->experiment == NULL) {
        return;
    }
    trial->arm = experiment_arm(trial->experiment, customer_hash(plan->actor));
    trial->requested = plan->placement;
    trial->holdout = trial->arm->placement == NULL;
    if (!trial->holdout) {
        trial_serve(flow, &trial->arm->placement->placement);
    }
}

void recommend_trial_confirm(struct recommend_flow *flow)
{
    struct recommend_trial *trial = &flow->trial;
    if (trial->arm != NULL &&
        (!flow->context_heard || flow->personal == RECOMMEND_PERSONAL_WITHDRAWN)) {
        trial_serve(flow, trial->requested);
        *trial = (struct recommend_trial){0};
    }
    flow->plan.only_exclusions |= trial->holdout;
}

bool recommend_trial_close(struct recommend_flow *flow)
{
    uint32_t given = flow->plan.given_count, count = 0;
    if (!flow->trial.holdout || given == 0) {
        return true;
    }
    /* By request order, in two parts: the sellable items, then the others. */
    struct recommend_shown *parts =
        arena_zalloc(flow->arena, 2 * (size_t)given * sizeof *parts);
    struct recommend_ranked_item *items =
        arena_zalloc(flow->arena, given * sizeof *items);
    if (parts == NULL || items == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < flow->shown_count; i++) {
        struct recommend_shown shown = flow->shown[i];
        uint32_t place = 0;
        (void)recommend_hashes_find(&flow->given, shown.item->sku_hash, &place);
        items[place].sku_hash = shown.item->sku_hash;
        shown.item = &items[place];
        shown.score = 0;
        parts[(shown.sellable && !shown.verdict.excluded ? 0 : given) + place] = shown;
    }
    for (uint32_t i = 0; i < 2 * given; i++) {
        if (parts[i].item != NULL) {
            flow->shown[count++] = parts[i];
        }
    }
    return true;
}
