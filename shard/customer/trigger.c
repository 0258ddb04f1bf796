/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/trigger.h"

#include <string.h>

#include "shard/base/wire.h"

enum {
    TRIGGER_STATE_VERSION = 1,
    /* Level 3: flags in the byte of a trigger's kind. */
    KIND_HOLDOUT = 0x40,
    KIND_WITHDRAWN = 0x80,
    ENCODED_TRIGGERS_MAX =
        128, /* more than are kept: candidates travel in this form too */
};

WIRE_INLINE void trigger_money_wire(struct wire *wire, struct customer_money *money)
{
    if (wire_string(wire, money->currency, sizeof money->currency).size > 0) {
        wire_i64(wire, &money->units);
        wire_i32(wire, &money->nanos);
    }
}

WIRE_INLINE void trigger_note_wire(struct wire *wire, struct trigger_note *note)
{
    WIRE_BYTE(wire, note->kind);
    wire_require(wire,
                 note->kind >= TRIGGER_ABANDONED_CART && (int)note->kind < TRIGGER_KINDS);
    wire_fixed(wire, &note->item);
    wire_i64(wire, &note->cause_ms);
    wire_i64(wire, &note->changed_ms);
    WIRE_BYTE(wire, note->out_of_stock);
    trigger_money_wire(wire, &note->price);
}

WIRE_INLINE void trigger_wire(struct wire *wire, struct trigger *trigger)
{
    unsigned kind =
        WIRE_FLAGS(wire, BYTE, trigger->kind, {KIND_HOLDOUT, &trigger->holdout},
                   {KIND_WITHDRAWN, &trigger->withdrawn});
    WIRE_SET(wire, trigger->kind, kind % KIND_HOLDOUT);
    wire_require(wire, trigger->kind >= TRIGGER_ABANDONED_CART &&
                           (int)trigger->kind < TRIGGER_KINDS);
    wire_hash(wire, &trigger->id);
    wire_u64(wire, &trigger->position);
    wire_i64(wire, &trigger->created_ms);
    wire_i64(wire, &trigger->cause_ms);
    trigger_money_wire(wire, &trigger->price);
    trigger_money_wire(wire, &trigger->previous_price);
    WIRE_BOUNDED(wire, trigger->sku_count, TRIGGER_SKUS_MAX);
    WIRE_ALLOCATE(wire, trigger->sku_ids, trigger->sku_count + 1);
    for (uint32_t i = 0; i < trigger->sku_count && wire_ok(wire); i++) {
        wire_nonempty(wire, WIRE_MUTABLE(&trigger->sku_ids[i]));
        wire_require(wire, trigger->sku_ids[i].size <= CUSTOMER_SKU_ID_BYTES_MAX);
    }
}

WIRE_INLINE void trigger_state_wire(struct wire *wire, struct trigger_state *state)
{
    if (!wire_has_tail(wire, true)) {
        return; /* a missing row is the empty state */
    }
    wire_nonzero_version(wire, TRIGGER_STATE_VERSION, TRIGGER_STATE_VERSION);
    wire_u64(wire, &state->revision);
    WIRE_BOUNDED(wire, state->note_count, TRIGGER_NOTES_MAX);
    WIRE_BOUNDED(wire, state->trigger_count, ENCODED_TRIGGERS_MAX);
    WIRE_ALLOCATE(wire, state->notes, state->note_count + 1);
    WIRE_ALLOCATE(wire, state->triggers, state->trigger_count + 1);
    WIRE_EACH(wire, state->notes, state->note_count, trigger_note_wire);
    WIRE_EACH(wire, state->triggers, state->trigger_count, trigger_wire);
}
WIRE_ARENA_RECORD(struct trigger_state, trigger_state_wire, trigger_state_encode,
                  trigger_state_decode)

bool trigger_state_needs_level_3(const struct trigger_state *state)
{
    bool needs = false;
    for (uint32_t i = 0; i < state->note_count; i++) {
        needs |= state->notes[i].kind > TRIGGER_LAPSING;
    }
    for (uint32_t i = 0; i < state->trigger_count; i++) {
        const struct trigger *trigger = &state->triggers[i];
        needs |=
            trigger->kind > TRIGGER_LAPSING || trigger->holdout || trigger->withdrawn;
    }
    return needs;
}

uint32_t trigger_room(const struct trigger_state *state, struct trigger_cap cap,
                      int64_t now_ms)
{
    uint32_t recent = 0;
    for (uint32_t i = 0; i < state->trigger_count; i++) {
        recent += now_ms - state->triggers[i].created_ms < cap.window_ms;
    }
    if (recent >= cap.count || state->trigger_count >= TRIGGERS_KEPT_MAX) {
        return 0;
    }
    uint32_t unused = TRIGGERS_KEPT_MAX - state->trigger_count;
    return cap.count - recent < unused ? cap.count - recent : unused;
}

bool trigger_state_has(const struct trigger_state *state, struct hash128 id)
{
    for (uint32_t i = 0; i < state->trigger_count; i++) {
        if (state->triggers[i].id.high == id.high &&
            state->triggers[i].id.low == id.low) {
            return true;
        }
    }
    return false;
}

uint32_t trigger_state_sku_count(const struct trigger_state *state)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < state->trigger_count; i++) {
        count += state->triggers[i].sku_count;
    }
    return count;
}
