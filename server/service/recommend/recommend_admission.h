/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each loop runs a few recommendations and queues the others, so that an overloaded node finishes some
 * instead of advancing all until all are late.
 *
 *     queued --> a quarter of the budget --> queued as degraded --> half of it --> OVERLOADED
 *
 * A degraded run asks no shard for candidates. On the home loop of the run.
 */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_ADMISSION_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RECOMMEND_ADMISSION_H

#include "server/coordinator/gate.h"
#include "shard/base/clock.h"

struct recommend_run;

struct recommend_gates {
    struct gate full;
    struct gate degraded;
    struct gate
        scans; /* for one round of slices, so a long scan cannot starve a short one */
};

struct recommend_admission {
    struct gate *gate;
    struct gate_ticket ticket;
    unsigned weight;
    bool queued;
    bool waits_elsewhere; /* in `round`, for another node */
    uint32_t round;
};

void recommend_gates_init(struct recommend_gates *gates);
/* Leads to recommend_run_begin, at once or later. */
void recommend_admit(struct recommend_run *run, struct moment now);
/* The run gives up its place until its next round. */
void recommend_admission_yield(struct recommend_run *run);
/* After each step of the run, its last one too. */
void recommend_admission_update(struct recommend_run *run);

#endif
