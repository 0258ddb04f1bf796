/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/trigger.h"

#include <string.h>

#include "shard/base/encode.h"

enum {
    TRIGGER_STATE_VERSION = 1,
    /* Level 3: flags in the byte of a trigger's kind. */
    KIND_HOLDOUT = 0x40,
    KIND_WITHDRAWN = 0x80,
    ENCODED_TRIGGERS_MAX =
        128, /* more than are kept: candidates travel in this form too */
};

static void encode_money(struct buffer *value, const struct customer_money *money)
{
    encode_bytes(value, slice_from_string(money->currency));
    if (money->currency[0] != '\0') {
        encode_zigzag(value, money->units);
        encode_zigzag(value, money->nanos);
    }
}

void trigger_state_encode(struct buffer *value, const struct trigger_state *state)
{
    encode_u8(value, TRIGGER_STATE_VERSION);
    encode_varint(value, state->revision);
    encode_varint(value, state->note_count);
    encode_varint(value, state->trigger_count);
    for (uint32_t i = 0; i < state->note_count; i++) {
        const struct trigger_note *note = &state->notes[i];
        encode_u8(value, (uint8_t)note->kind);
        encode_le64(value, note->item);
        encode_zigzag(value, note->cause_ms);
        encode_zigzag(value, note->changed_ms);
        encode_u8(value, note->out_of_stock);
        encode_money(value, &note->price);
    }
    for (uint32_t i = 0; i < state->trigger_count; i++) {
        const struct trigger *trigger = &state->triggers[i];
        encode_u8(value,
                  (uint8_t)(trigger->kind | (trigger->holdout ? KIND_HOLDOUT : 0U) |
                            (trigger->withdrawn ? KIND_WITHDRAWN : 0U)));
        encode_le64(value, trigger->id.high);
        encode_le64(value, trigger->id.low);
        encode_varint(value, trigger->position);
        encode_zigzag(value, trigger->created_ms);
        encode_zigzag(value, trigger->cause_ms);
        encode_money(value, &trigger->price);
        encode_money(value, &trigger->previous_price);
        encode_varint(value, trigger->sku_count);
        for (uint32_t n = 0; n < trigger->sku_count; n++) {
            encode_bytes(value, trigger->sku_ids[n]);
        }
    }
}

static struct customer_money read_money(struct reader *reader)
{
    struct customer_money money = {0};
    struct slice currency = read_bytes(reader);
    if (currency.size == 0) {
        return money;
    }
    money.units = read_zigzag(reader);
    int64_t nanos = read_zigzag(reader);
    if (currency.size >= sizeof money.currency || nanos != (int32_t)nanos) {
        reader_fail(reader);
        return money;
    }
    memcpy(money.currency, currency.data, currency.size);
    money.nanos = (int32_t)nanos;
    return money;
}

static enum trigger_kind read_kind(struct reader *reader, unsigned kind)
{
    if (kind < TRIGGER_ABANDONED_CART || kind >= TRIGGER_KINDS) {
        reader_fail(reader);
        return TRIGGER_LAPSING;
    }
    return (enum trigger_kind)kind;
}

static void read_note(struct reader *reader, struct trigger_note *note)
{
    note->kind = read_kind(reader, read_u8(reader));
    note->item = read_le64(reader);
    note->cause_ms = read_zigzag(reader);
    note->changed_ms = read_zigzag(reader);
    note->out_of_stock = read_u8(reader) != 0;
    note->price = read_money(reader);
}

static enum status read_trigger(struct reader *reader, struct arena *arena,
                                struct trigger *trigger)
{
    unsigned byte = read_u8(reader);
    trigger->kind = read_kind(reader, byte % KIND_HOLDOUT);
    trigger->holdout = (byte & KIND_HOLDOUT) != 0;
    trigger->withdrawn = (byte & KIND_WITHDRAWN) != 0;
    trigger->id.high = read_le64(reader);
    trigger->id.low = read_le64(reader);
    trigger->position = read_varint(reader);
    trigger->created_ms = read_zigzag(reader);
    trigger->cause_ms = read_zigzag(reader);
    trigger->price = read_money(reader);
    trigger->previous_price = read_money(reader);
    uint64_t count = read_varint(reader);
    if (count > TRIGGER_SKUS_MAX) {
        return STATUS_CHECKSUM;
    }
    struct slice *ids = arena_alloc(arena, (count + 1) * sizeof *ids);
    if (ids == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint64_t i = 0; i < count; i++) {
        ids[i] = read_bytes(reader);
        if (ids[i].size == 0 || ids[i].size > CUSTOMER_SKU_ID_BYTES_MAX) {
            return STATUS_CHECKSUM;
        }
    }
    trigger->sku_ids = ids;
    trigger->sku_count = (uint32_t)count;
    return STATUS_OK;
}

enum status trigger_state_decode(struct slice value, struct arena *arena,
                                 struct trigger_state *out_state)
{
    struct trigger_state state = {0};
    struct reader reader;
    if (value.size == 0) {
        *out_state = state;
        return STATUS_OK;
    }
    reader_init(&reader, value);
    uint8_t version = read_u8(&reader);
    if (version != TRIGGER_STATE_VERSION) {
        return version == 0 ? STATUS_CHECKSUM : STATUS_VERSION;
    }
    state.revision = read_varint(&reader);
    uint64_t notes = read_varint(&reader);
    uint64_t triggers = read_varint(&reader);
    if (notes > TRIGGER_NOTES_MAX || triggers > ENCODED_TRIGGERS_MAX) {
        return STATUS_CHECKSUM;
    }
    state.notes = arena_alloc(arena, (notes + 1) * sizeof *state.notes);
    state.triggers = arena_alloc(arena, (triggers + 1) * sizeof *state.triggers);
    if (state.notes == NULL || state.triggers == NULL) {
        return STATUS_TOO_LARGE;
    }
    while (state.note_count < notes) {
        read_note(&reader, &state.notes[state.note_count++]);
    }
    while (state.trigger_count < triggers) {
        TRY(read_trigger(&reader, arena, &state.triggers[state.trigger_count++]));
    }
    TRY(reader_finish(&reader));
    *out_state = state;
    return STATUS_OK;
}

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
