/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/budget.h"

/* In percent. Up to the first tier a phase ends at its share of the whole time, if it has one.
 * Otherwise it gets its share of the time that is left. A round of CONTEXT gets the longer
 * of the two, so that `fallback` has time after a timeout. So does a further round of SEARCH. */
static const struct {
    uint8_t of_whole;
    uint8_t of_rest;
} shares[RECOMMEND_PHASES] = {
    [RECOMMEND_CONTEXT] = {25, 12}, [RECOMMEND_ELIGIBLE] = {30, 75},
    [RECOMMEND_TOKENS] = {40, 25},  [RECOMMEND_SEARCH] = {70, 60},
    [RECOMMEND_MERGE] = {0, 100},   [RECOMMEND_RANK] = {0, 75},
    [RECOMMEND_LOOKUP] = {0, 75},
};

static uint64_t time_until(uint64_t from_us, uint64_t to_us)
{
    return to_us > from_us ? to_us - from_us : 0;
}

static uint64_t share_of_whole(const struct budget *budget, uint64_t percent)
{
    return budget->start_us +
           time_until(budget->start_us, budget->soft_us) * percent / 100 +
           budget->grace_used_us;
}

static uint64_t share_of_rest(const struct budget *budget, uint64_t percent)
{
    return budget->now_us +
           time_until(budget->now_us, budget->soft_us + budget->grace_used_us) * percent /
               100;
}

static uint64_t round_end(const struct budget *budget, enum recommend_phase phase,
                          bool first_tier)
{
    if (phase == RECOMMEND_ELIGIBLE || phase == RECOMMEND_CATALOGUE) {
        return budget->scan_end_us;
    }
    uint64_t whole_us = share_of_whole(budget, shares[phase].of_whole);
    uint64_t rest_us = share_of_rest(budget, shares[phase].of_rest);
    if (phase == RECOMMEND_CONTEXT ||
        (phase == RECOMMEND_SEARCH && first_tier && budget->phases[phase].rounds > 0)) {
        return whole_us > rest_us ? whole_us : rest_us;
    }
    return first_tier && shares[phase].of_whole > 0 ? whole_us : rest_us;
}

void budget_init(struct budget *budget, const struct recommend_plan *plan,
                 uint64_t now_us)
{
    *budget = (struct budget){.start_us = now_us,
                              .now_us = now_us,
                              .soft_us = plan->soft_us,
                              .grace_unused_us = plan->grace_us - plan->soft_us,
                              .phase = RECOMMEND_CONTEXT,
                              .round_start_us = now_us};
}

void budget_begin_round(struct budget *budget, enum recommend_phase phase,
                        bool first_tier)
{
    struct recommend_phase_report *report = &budget->phases[phase];
    budget->phases[budget->phase].elapsed_us += budget->now_us - budget->round_start_us;
    budget->phase = phase;
    budget->round_start_us = budget->now_us;
    budget->round_end_us = round_end(budget, phase, first_tier);
    if (report->rounds++ == 0) {
        /* RANK repeats for as long as there is time. */
        uint64_t end_us =
            phase == RECOMMEND_RANK ? share_of_rest(budget, 100) : budget->round_end_us;
        report->allowed_us = time_until(budget->now_us, end_us);
    }
}

void budget_begin_scan(struct budget *budget, bool early)
{
    budget->scan_end_us =
        early ? share_of_whole(budget, shares[RECOMMEND_ELIGIBLE].of_whole)
              : share_of_rest(budget, shares[RECOMMEND_ELIGIBLE].of_rest);
}

void budget_use_grace(struct budget *budget)
{
    budget->round_end_us += budget->grace_unused_us;
    budget->scan_end_us += budget->grace_unused_us;
    budget->grace_used_us += budget->grace_unused_us;
    budget->grace_unused_us = 0;
}
