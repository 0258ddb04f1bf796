/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One call about a hold, from the first proposal to the response. It waits while other shards
 * have not answered and retries contended holds.
 *
 *     PROPOSE -> decided -----------------------------------------> DONE
 *        ^          +--> WAIT (pending, or not applied everywhere) -> DONE
 *        +-- PAUSE <-+   contended, at most HOLD_FLOW_RETRIES_MAX times
 *
 * Each try has an attempt number, and a shard decides a request anew only for a higher one, so
 * a delayed copy of an attempt changes nothing. When the caller retries with the same request
 * id, the first proposal meets the retryable outcome of the earlier call, and the flow
 * continues with the attempt after it. Shards at feature level 1 do not report that number;
 * there the flow ends with SEAL, which makes the outcome final.
 *
 * Of a REQUEST_SEAL itself (GetOutcome) only what is pending is waited for, and sealed then.
 *
 * Pure: time and chance are its user's. One thread.
 */
#ifndef SOUK_SERVER_COORDINATOR_HOLD_FLOW_H
#define SOUK_SERVER_COORDINATOR_HOLD_FLOW_H

#include <stdint.h>

#include "shard/inventory/command.h"
#include "shard/inventory/outcome.h"

enum {
    HOLD_FLOW_RETRIES_MAX = 3,
    HOLD_FLOW_PAUSE_US =
        20000, /* before the first retry, at most; doubled for the next */
    HOLD_FLOW_WAIT_US_MAX = 5000000,
    /* One question, so that a home that moved meanwhile is found, and that it is answered
     * within forward_timeout_ms. */
    HOLD_FLOW_ASK_US_MAX = 1000000,
    HOLD_FLOW_ASK_US_MIN = 20000, /* with less left nothing more is learnt */
    HOLD_FLOW_RETRY_US_ENOUGH = 200000,
    HOLD_FLOW_PREPARE_MS_MIN = 100, /* less would abort holds whose shards are healthy */
};

enum hold_step {
    HOLD_STEP_PROPOSE, /* the command, with this attempt */
    HOLD_STEP_WAIT, /* ask for its outcome (INVENTORY_QUERY_OUTCOME), until wait_until */
    HOLD_STEP_PAUSE,
    HOLD_STEP_SEAL, /* propose a REQUEST_SEAL of it */
    HOLD_STEP_DONE, /* tell the caller the outcome last heard */
};

struct hold_flow {
    enum inventory_command_kind kind;
    enum hold_step step;
    uint32_t attempt;
    uint32_t retries;
    uint32_t timeouts; /* attempts that a participant did not answer in time */
    bool begun;        /* an outcome was heard before */
};

void hold_flow_init(struct hold_flow *flow, enum inventory_command_kind kind);
/* What the command, its seal, or the question for it was answered. */
void hold_flow_heard(struct hold_flow *flow, const struct inventory_outcome *outcome);
/* PAUSE is over. */
void hold_flow_paused(struct hold_flow *flow);
/* How long a PAUSE lasts; `chance` is any number, so that contenders part. */
uint64_t hold_flow_pause_us(const struct hold_flow *flow, uint64_t chance);
/* Whether to start a further attempt at `at_us`, in a call that began at `begin_us`. One that
 * starts too late would trade a definite refusal for an unknown outcome. */
bool hold_flow_has_time(uint64_t begin_us, uint64_t at_us, uint64_t deadline_us);
/* The prepare timeout of a further attempt, shortened so that its refusal arrives in time. */
int64_t hold_flow_prepare_ms(int64_t prepare_ms, uint64_t now_us, uint64_t deadline_us);
/* Until when to WAIT, so that something can be told before the deadline (0: none). */
uint64_t hold_flow_wait_until_us(uint64_t now_us, uint64_t deadline_us);
/* The deadline of the next question while it waits; 0: it has waited long enough. */
uint64_t hold_flow_ask_until_us(uint64_t now_us, uint64_t wait_until_us);

/* Whether another attempt is allowed, and its timeout could still be reported before the deadline. */
bool hold_flow_fits_attempt(const struct hold_flow *flow, int64_t prepare_ms,
                            uint64_t now_us, uint64_t deadline_us);

#endif
