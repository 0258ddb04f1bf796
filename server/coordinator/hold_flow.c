/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/hold_flow.h"

void hold_flow_init(struct hold_flow *flow, enum inventory_command_kind kind)
{
    *flow = (struct hold_flow){.kind = kind, .step = HOLD_STEP_PROPOSE};
}

static bool hold_flow_waits(const struct hold_flow *flow,
                            const struct inventory_outcome *outcome)
{
    bool changes =
        flow->kind != INVENTORY_HOLD_CREATE && flow->kind != INVENTORY_REQUEST_SEAL;
    return outcome->pending || (changes && outcome->status == STATUS_OK &&
                                outcome->has_hold && outcome->hold.unsettled);
}

static enum hold_step hold_flow_next(const struct hold_flow *flow,
                                     const struct inventory_outcome *outcome)
{
    bool contended = outcome->status == STATUS_STOCK_CONTENDED;
    bool passes = contended || outcome->status == STATUS_QUORUM_LOST;
    bool seals = flow->kind == INVENTORY_REQUEST_SEAL;
    if (flow->step == HOLD_STEP_PROPOSE && hold_flow_waits(flow, outcome)) {
        return HOLD_STEP_WAIT;
    }
    if (!flow->begun && !seals && outcome->replayed && outcome->next_attempt != 0) {
        return HOLD_STEP_PROPOSE; /* the outcome of an earlier call */
    }
    if (flow->step == HOLD_STEP_SEAL || !passes || outcome->pending ||
        (flow->step == HOLD_STEP_PROPOSE && seals)) {
        return HOLD_STEP_DONE;
    }
    if (contended && !seals && flow->retries < HOLD_FLOW_RETRIES_MAX) {
        return HOLD_STEP_PAUSE;
    }
    return seals || outcome->next_attempt == 0 ? HOLD_STEP_SEAL : HOLD_STEP_DONE;
}

void hold_flow_heard(struct hold_flow *flow, const struct inventory_outcome *outcome)
{
    flow->step = hold_flow_next(flow, outcome);
    flow->begun = true;
    if (flow->step == HOLD_STEP_PROPOSE) {
        flow->attempt = outcome->next_attempt;
    } else if (flow->step == HOLD_STEP_PAUSE && outcome->next_attempt > flow->attempt) {
        flow->attempt = outcome->next_attempt - 1; /* raised when the pause ends */
    }
}

void hold_flow_paused(struct hold_flow *flow)
{
    flow->retries++;
    flow->attempt++;
    flow->step = HOLD_STEP_PROPOSE;
}

uint64_t hold_flow_pause_us(const struct hold_flow *flow, uint64_t chance)
{
    uint64_t most_us = (uint64_t)HOLD_FLOW_PAUSE_US << flow->retries;
    return most_us / 4 + chance % (most_us - most_us / 4);
}

bool hold_flow_has_time(uint64_t begin_us, uint64_t at_us, uint64_t deadline_us)
{
    if (deadline_us == 0) {
        return true;
    }
    /* Relative to the call, or a caller with short deadlines would never get a retry. */
    return at_us + HOLD_FLOW_RETRY_US_ENOUGH <= deadline_us ||
           at_us < (begin_us + deadline_us) / 2;
}

int64_t hold_flow_prepare_ms(int64_t prepare_ms, uint64_t now_us, uint64_t deadline_us)
{
    int64_t most_ms = deadline_us > now_us ? (int64_t)((deadline_us - now_us) / 2000) : 0;
    most_ms = most_ms > HOLD_FLOW_PREPARE_MS_MIN ? most_ms : HOLD_FLOW_PREPARE_MS_MIN;
    return deadline_us != 0 && most_ms < prepare_ms ? most_ms : prepare_ms;
}

bool hold_flow_fits_attempt(const struct hold_flow *flow, int64_t prepare_ms,
                            uint64_t now_us, uint64_t deadline_us)
{
    return flow->timeouts < HOLD_FLOW_RETRIES_MAX &&
           now_us + 2000 * (uint64_t)prepare_ms <= deadline_us;
}

uint64_t hold_flow_wait_until_us(uint64_t now_us, uint64_t deadline_us)
{
    uint64_t until_us = now_us + HOLD_FLOW_WAIT_US_MAX;
    if (deadline_us != 0) {
        uint64_t left_us = deadline_us > now_us ? deadline_us - now_us : 0;
        uint64_t share_us = now_us + left_us / 5 * 4;
        until_us = share_us < until_us ? share_us : until_us;
    }
    return until_us;
}

uint64_t hold_flow_ask_until_us(uint64_t now_us, uint64_t wait_until_us)
{
    if (now_us + HOLD_FLOW_ASK_US_MIN > wait_until_us) {
        return 0;
    }
    return wait_until_us - now_us > HOLD_FLOW_ASK_US_MAX ? now_us + HOLD_FLOW_ASK_US_MAX
                                                         : wait_until_us;
}
