/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of a hold: its phases, the transitions between them, and what must be true in each.
 *
 * A phase is finer than the state that callers see, because it includes the work in progress with other
 * shards. It is stored as the state and a few flags, which only hold_transition changes.
 */
#ifndef SOUK_SHARD_INVENTORY_HOLD_LIFE_H
#define SOUK_SHARD_INVENTORY_HOLD_LIFE_H

#include "shard/inventory/types.h"

struct hold_row;
struct inventory;
struct order_step;
struct part_row;

/*
 * X(phase, stored state, whether an order step may be pending, the phases that may follow)
 *
 * A step (order.h) runs beside the phase: its decision may end the hold, or reopen it.
 */
/* clang-format off */
#define HOLD_PHASES(X) \
    X(NEW,            UNSPECIFIED, false, TO(HELD) | TO(PREPARING)) \
    /* The coordinator waits for its participants' votes, until a deadline. */ \
    X(PREPARING,      TENTATIVE,   false, TO(STAGED) | TO(HELD) | TO(ABORTED)) \
    /* The votes alone decide (staging.h). After the TTL, they decide whether the hold ever existed. */ \
    X(STAGED,         TENTATIVE,   false, TO(HELD) | TO(ABORTED) | TO(STAGED_EXPIRED)) \
    X(STAGED_EXPIRED, EXPIRED,     false, TO(EXPIRED) | TO(ABORTED)) \
    X(HELD,           HELD,        true,  TO(COMMITTED) | TO(RELEASED) | TO(EXPIRED) | TO(LOCKED)) \
    /* The donor of a prepared merge can neither change nor expire. */ \
    X(LOCKED,         HELD,        false, TO(HELD) | TO(RELEASED)) \
    X(COMMITTED,      COMMITTED,   true,  TO(FULFILLED) | TO(CANCELLED) | TO(SHIPPING)) \
    /* A shipment across shards that began at feature level 1 (hold_round.c). A cancellation waits for it. */ \
    X(SHIPPING,       COMMITTED,   false, TO(FULFILLED) | TO(COMMITTED) | TO(CANCELLING)) \
    X(CANCELLING,     COMMITTED,   false, TO(FULFILLED) | TO(CANCELLED) | TO(CANCELLING)) \
    /* An undone shipment or an exchange reopens an order. */ \
    X(FULFILLED,      FULFILLED,   true,  TO(COMMITTED)) \
    X(CANCELLED,      CANCELLED,   true,  TO(COMMITTED)) \
    /* A late commit reserves the units again (hold_retake.c). Callers see EXPIRED until it is decided. */ \
    X(EXPIRED,        EXPIRED,     true,  TO(RETAKING) | TO(COMMITTED)) \
    X(RETAKING,       TENTATIVE,   false, TO(COMMITTED) | TO(EXPIRED)) \
    /* A recorded order takes over a released or expired hold, whether or not the units are there. */ \
    X(RELEASED,       RELEASED,    true,  TO(COMMITTED)) \
    X(ABORTED,        ABORTED,     false, 0)
/* clang-format on */

enum hold_phase {
#define HOLD_PHASE_ENUM(name, ...) HOLD_PHASE_##name,
    HOLD_PHASES(HOLD_PHASE_ENUM)
#undef HOLD_PHASE_ENUM
};

/* An open hold has units of some level, and counts against its owner's limit. */
static inline bool hold_state_open(enum hold_state state)
{
    return state == HOLD_STATE_TENTATIVE || state == HOLD_STATE_HELD ||
           state == HOLD_STATE_COMMITTED;
}

enum hold_phase hold_phase(const struct hold_row *hold);
bool hold_phase_may_follow(enum hold_phase from, enum hold_phase to);
bool hold_phase_allows_step(enum hold_phase phase);

/* Enters the phase, and keeps the end time and the shard's counts of open and ended holds. It moves no units
 * and reports nothing; hold_turn does that too. */
void hold_transition(struct inventory *inventory, struct hold_row *hold,
                     enum hold_phase to);
/* The last vote has turned STAGED_EXPIRED into EXPIRED. Reports the creation and the expiry to watchers. */
void hold_report_late_creation(struct inventory *inventory, struct hold_row *hold);
/* Begins a step or, with NULL, ends it. */
void hold_set_step(struct hold_row *hold, struct order_step *step);
/* A participant begins in any open state, goes from TENTATIVE to HELD to COMMITTED, and is deleted when it ends. */
void participant_transition(struct part_row *part, enum hold_state to);

/* --- hold_invariants.c. Each function returns the rule that is broken, or NULL. ---------------- */

const char *hold_violation(const struct hold_row *hold);
/* Checks every hold and participant, and the counters and buckets that sum them. */
const char *holds_violation(struct inventory *inventory);
/* Aborts if the entry has broken a rule. */
void holds_assert_invariants(struct inventory *inventory);

#endif
