/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/hold_life.h"

#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

static const struct {
    enum hold_state state;
    bool allows_step;
    uint32_t next;
} hold_phases[] = {
#define TO(phase)                               (1U << HOLD_PHASE_##phase)
#define HOLD_PHASE_ROW(name, state, step, next) {HOLD_STATE_##state, step, next},
    HOLD_PHASES(HOLD_PHASE_ROW)
#undef HOLD_PHASE_ROW
#undef TO
};

enum hold_phase hold_phase(const struct hold_row *hold)
{
    switch (hold->state) {
    case HOLD_STATE_TENTATIVE:
        if (hold->end_ms != 0) {
            return HOLD_PHASE_RETAKING;
        }
        return hold_staged(hold) ? HOLD_PHASE_STAGED : HOLD_PHASE_PREPARING;
    case HOLD_STATE_HELD:
        return hold->locked ? HOLD_PHASE_LOCKED : HOLD_PHASE_HELD;
    case HOLD_STATE_COMMITTED:
        if (hold->home == NULL || !hold->home->fulfilling) {
            return HOLD_PHASE_COMMITTED;
        }
        return hold->home->cancelling ? HOLD_PHASE_CANCELLING : HOLD_PHASE_SHIPPING;
    case HOLD_STATE_EXPIRED:
        return hold_staged(hold) ? HOLD_PHASE_STAGED_EXPIRED : HOLD_PHASE_EXPIRED;
    case HOLD_STATE_FULFILLED:
        return HOLD_PHASE_FULFILLED;
    case HOLD_STATE_CANCELLED:
        return HOLD_PHASE_CANCELLED;
    case HOLD_STATE_RELEASED:
        return HOLD_PHASE_RELEASED;
    case HOLD_STATE_ABORTED:
        return HOLD_PHASE_ABORTED;
    case HOLD_STATE_UNSPECIFIED:
        break;
    }
    return HOLD_PHASE_NEW;
}

bool hold_phase_may_follow(enum hold_phase from, enum hold_phase to)
{
    return (hold_phases[from].next >> to & 1) != 0;
}

bool hold_phase_allows_step(enum hold_phase phase)
{
    return hold_phases[phase].allows_step;
}

static void life_end(struct inventory *inventory, struct hold_row *hold)
{
    inventory->holds_open--;
    hold->owner->open_count--;
    if (hold->end_ms == 0) { /* a late commit that fails keeps the time of the expiry */
        hold->end_ms = inventory->log_ms;
    }
    if (hold->home == NULL) { /* otherwise, once all participants have applied it */
        hold->end_sequence = ++inventory->end_sequence;
        retention_hold_ended(inventory, hold);
    }
}

static void life_reopen(struct inventory *inventory, struct hold_row *hold)
{
    inventory->holds_open++;
    hold->owner->open_count++;
    if (hold->end_sequence != 0) {
        list_remove(&hold->ended);
        inventory->ended_count--;
        hold->end_sequence = 0;
    }
}

/* Sets the part of the phase that the coordinator's record stores. */
static void life_mark_coordinator(struct hold_row *hold, enum hold_phase to)
{
    struct hold_home *home = hold->home;
    home->cancelling = to == HOLD_PHASE_CANCELLING;
    home->fulfilling = to == HOLD_PHASE_SHIPPING || home->cancelling;
    if (to == HOLD_PHASE_STAGED) {
        home->due_ms = 0;
        hold->due_ms = hold->expire_ms;
    }
    free(home->lapsed);
    home->lapsed = to == HOLD_PHASE_RETAKING ? hold_lapsed_new(hold->line_count) : NULL;
    for (uint32_t i = 0; home->lapsed != NULL && i < hold->line_count; i++) {
        home->lapsed->granted[i] = hold->lines[i].granted;
    }
}

void hold_transition(struct inventory *inventory, struct hold_row *hold,
                     enum hold_phase to)
{
    DASSERT(hold_phase_may_follow(hold_phase(hold), to));
    /* A new hold is counted when it is linked. */
    const bool was_open =
        hold->state == HOLD_STATE_UNSPECIFIED || hold_state_open(hold->state);
    hold->state = hold_phases[to].state;
    hold->locked = to == HOLD_PHASE_LOCKED;
    if (hold->home != NULL) {
        life_mark_coordinator(hold, to);
    }
    if (was_open != hold_state_open(hold->state)) {
        (was_open ? life_end : life_reopen)(inventory, hold);
    }
    if (to == HOLD_PHASE_COMMITTED) {
        hold->end_ms = hold->kept_ms = 0;
    }
    DASSERT(hold_phase(hold) == to);
}

void hold_report_late_creation(struct inventory *inventory, struct hold_row *hold)
{
    DASSERT(hold_phase(hold) == HOLD_PHASE_EXPIRED);
    /* An event is a copy of the row, so the row shows for a moment what the hold was. */
    const int64_t end_ms = hold->end_ms;
    hold->state = HOLD_STATE_HELD;
    hold->end_ms = 0;
    hold_tell(inventory, hold, HOLD_EVENT_CREATED);
    hold->state = HOLD_STATE_EXPIRED;
    hold->end_ms = end_ms;
    hold_tell(inventory, hold, HOLD_EVENT_EXPIRED);
}

void hold_set_step(struct hold_row *hold, struct order_step *step)
{
    DASSERT(hold_phase_allows_step(hold_phase(hold)) &&
            (hold->step == NULL) != (step == NULL));
    hold->step = step;
    if (step != NULL) {
        step->hold = hold;
    }
}

void participant_transition(struct part_row *part, enum hold_state to)
{
    DASSERT((part->state == HOLD_STATE_UNSPECIFIED && hold_state_open(to)) ||
            (part->state == HOLD_STATE_TENTATIVE && to == HOLD_STATE_HELD) ||
            (part->state == HOLD_STATE_HELD && to == HOLD_STATE_COMMITTED));
    part->state = to;
}
