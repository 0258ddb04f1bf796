/* SPDX-License-Identifier: Apache-2.0 */
/* Divides a recommendation's time among its phases. All times are monotonic. */
#ifndef SOUK_SERVER_PIPELINE_BUDGET_H
#define SOUK_SERVER_PIPELINE_BUDGET_H

#include "server/pipeline/ask.h"

enum {
    BUDGET_SLICES_MAX = 16384, /* of all scans of one recommendation */
};

/* MERGE computes between two readings of the clock, so its time shows in RANK. */
struct recommend_phase_report {
    uint32_t rounds;
    uint64_t elapsed_us; /* of all its rounds */
    uint64_t allowed_us; /* when it first began */
};

struct budget {
    uint64_t start_us;
    uint64_t now_us; /* as last told */
    uint64_t soft_us;
    uint64_t grace_unused_us; /* the grace period is in one of these two */
    uint64_t grace_used_us;
    enum recommend_phase phase;
    uint64_t round_start_us;
    uint64_t round_end_us;
    uint64_t
        scan_end_us; /* shared by the rounds of one probe, scan or run of catalogue pages */
    uint32_t slices;
    bool work_spent; /* recommend_plan.work_max */
    struct recommend_phase_report phases[RECOMMEND_PHASES];
};

void budget_init(struct budget *budget, const struct recommend_plan *plan,
                 uint64_t now_us);
/* Ends the current round and sets the deadline of the next. */
void budget_begin_round(struct budget *budget, enum recommend_phase phase,
                        bool first_tier);
/* `early`: before the first tier. */
void budget_begin_scan(struct budget *budget, bool early);
/* Moves all deadlines back by the grace period. */
void budget_use_grace(struct budget *budget);

static inline bool budget_spent(const struct budget *budget)
{
    return budget->work_spent ||
           budget->now_us >= budget->soft_us + budget->grace_used_us;
}

static inline bool budget_scan_spent(const struct budget *budget)
{
    return budget->now_us >= budget->scan_end_us || budget->slices >= BUDGET_SLICES_MAX;
}

#endif
