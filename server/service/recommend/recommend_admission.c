/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_admission.h"

#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_run_private.h"

enum {
    ADMISSION_FULL = 24,
    ADMISSION_COSTLY_WEIGHT =
        6, /* of a run that walks or searches the catalogue; others weigh 1 */
    ADMISSION_DEGRADED = 64,
    ADMISSION_SCANS = 2,
    /* Parts of the budget that a run may wait for. */
    ADMISSION_DEGRADE_PARTS = 4,
    ADMISSION_REFUSE_PARTS = 2,
};

void recommend_gates_init(struct recommend_gates *gates)
{
    gate_init(&gates->full, ADMISSION_FULL);
    gate_init(&gates->degraded, ADMISSION_DEGRADED);
    gate_init(&gates->scans, ADMISSION_SCANS);
}

static void admission_begin(struct runtime_task *task, struct moment now)
{
    recommend_run_begin(CONTAINER_OF(task, struct recommend_run, step), STATUS_OK, now);
}

/* By way of a task, so that one run is never entered from another. */
static void admission_fill(struct gate *gate)
{
    for (struct gate_ticket *ticket; (ticket = gate_admit_next(gate)) != NULL;) {
        struct recommend_run *run =
            CONTAINER_OF(ticket, struct recommend_run, admission.ticket);
        runtime_timer_clear(run->edge.service->runtime, run->home, &run->timer);
        run->step.run = admission_begin;
        runtime_post_paced(run->edge.service->runtime, run->home, &run->step);
    }
}

/* Popular items do not answer a search, and cover no shard. */
static bool admission_may_degrade(const struct recommend_plan *plan)
{
    return !plan->degraded && plan->query.size == 0 && !plan->is_search &&
           plan->min_coverage <= 0.0;
}

static void admission_expire(struct runtime_timer *timer, struct moment now)
{
    struct recommend_run *run = CONTAINER_OF(timer, struct recommend_run, timer);
    gate_leave(run->admission.gate, &run->admission.ticket);
    if (admission_may_degrade(&run->plan)) {
        run->plan.degraded = true;
        recommend_admit(run, now);
    } else {
        recommend_run_begin(run, STATUS_OVERLOADED, now);
    }
}

void recommend_admit(struct recommend_run *run, struct moment now)
{
    const uint32_t costly =
        SOURCE_BIT(WALK) | SOURCE_BIT(WALK_THEN) | SOURCES_BY_TOKENS | SOURCE_BIT(QUERY);
    const struct recommend_plan *plan = &run->plan;
    struct recommend_gates *gates = &run->edge.service->gates[run->home];
    struct recommend_admission *admission = &run->admission;
    admission->gate = plan->degraded ? &gates->degraded : &gates->full;
    admission->weight =
        !plan->degraded && (tier_sources(plan->placement, 0, 1) & costly) != 0
            ? ADMISSION_COSTLY_WEIGHT
            : 1;
    if (gate_enter(admission->gate, &admission->ticket, admission->weight)) {
        recommend_run_begin(run, STATUS_OK, now);
        return;
    }
    const uint64_t arrived_us = run->edge.fresh.since_us;
    const uint64_t budget_us =
        plan->soft_us > arrived_us ? plan->soft_us - arrived_us : 0;
    admission->queued = true;
    run->timer.fire = admission_expire;
    runtime_timer_set(run->edge.service->runtime, run->home, &run->timer,
                      arrived_us + budget_us / (admission_may_degrade(plan)
                                                    ? ADMISSION_DEGRADE_PARTS
                                                    : ADMISSION_REFUSE_PARTS));
}

void recommend_admission_yield(struct recommend_run *run)
{
    run->admission.waits_elsewhere = true;
    run->admission.round = run->flow.round;
}

void recommend_admission_update(struct recommend_run *run)
{
    struct recommend_admission *admission = &run->admission;
    admission->waits_elsewhere &= admission->round == run->flow.round;
    if (recommend_flow_done(&run->flow)) {
        gate_leave(admission->gate, &admission->ticket);
    } else {
        /* Scans and jobs have queues of their own. */
        bool yields = admission->waits_elsewhere || run->scan.waits ||
                      recommend_flow_paused(&run->flow);
        gate_reweigh(admission->gate, &admission->ticket, yields ? 0 : admission->weight);
    }
    admission_fill(admission->gate);
}
