/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_limits.h"

#include "server/service/merchandising/holder.h"
#include "server/service/price/price_run.h"
#include "server/service/recommend/recommend_run_private.h"
#include "server/service/service_state.h"

enum {
    LIMITS_BUDGET_PARTS = 4, /* the read may take one */
};

struct recommend_limits {
    struct price_run prices; /* without lines */
    struct edge edge;
    struct recommend_run *run;
};

static void limits_back(struct runtime_task *task, struct moment now)
{
    recommend_admit(CONTAINER_OF(task, struct recommend_run, step), now);
}

static void limits_checked(struct price_run *prices)
{
    struct recommend_run *run =
        CONTAINER_OF(prices, struct recommend_limits, prices)->run;
    run->plan.exhausted = &prices->exhausted;
    run->step.run = limits_back;
    runtime_post_paced(run->edge.service->runtime, run->home, &run->step);
}

/* NULL if no promotion on a unit price has a limit. */
static struct recommend_limits *limits_new(struct recommend_run *run)
{
    struct recommend_plan *plan = &run->plan;
    if (plan->merchandising == NULL) {
        plan->merchandising = merchandising_pin(run->edge.service->merchandising);
    }
    struct recommend_limits limits = {
        .prices = {.document = plan->merchandising,
                   .caller = run->caller,
                   .is_customer = plan->is_customer,
                   .actor = plan->actor,
                   .finish = limits_checked},
        .edge = {.service = run->edge.service,
                 .arena = run->edge.arena,
                 .fresh.since_us = run->edge.fresh.since_us},
        .run = run};
    const struct promotions *promotions = price_run_promotions(&limits.prices);
    struct promotion_set *wanted = &limits.prices.candidates;
    if (promotions == NULL) {
        return NULL;
    }
    *wanted = promotions->limited;
    promotion_set_subtract(wanted, &promotions->not_advertised);
    promotion_set_subtract(wanted, &promotions->with_code);
    if (!plan->is_customer) {
        promotion_set_subtract(wanted, &promotions->per_customer);
    }
    return promotion_set_next(wanted, 0) < PROMOTIONS_MAX
               ? arena_copy(run->edge.arena, &limits, sizeof limits)
               : NULL;
}

void recommend_limits_read(struct recommend_run *run, struct moment now)
{
    struct recommend_limits *limits =
        plan_reads_offers(&run->plan) && run->plan.soft_us > now.monotonic_us
            ? limits_new(run)
            : NULL;
    if (limits == NULL) {
        recommend_admit(run, now);
        return;
    }
    limits->edge.deadline_us =
        now.monotonic_us + (run->plan.soft_us - now.monotonic_us) / LIMITS_BUDGET_PARTS;
    scatter_init(&limits->prices.scatter, &limits->edge);
    price_run_check(&limits->prices);
}
