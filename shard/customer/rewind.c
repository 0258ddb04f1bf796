/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/rewind.h"

#include "shard/customer/erased.h"
#include "shard/customer/orders.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"
#include "shard/customer/trigger.h"
#include "shard/storage/key.h"

enum status customer_rewind_init(struct customer_rewind *rewind, struct store *store,
                                 uint64_t range_first, int64_t now_ms)
{
    struct buffer key = {0}, value = {0};
    struct row_shard row = {0};
    row_key_shard(&key, range_first);
    enum status status = store_get(store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = row_shard_decode(buffer_slice(&value), &row);
    }
    *rewind = (struct customer_rewind){now_ms, row.trimmed.evidence_before_ms};
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void rewind_to(int64_t *time_ms, int64_t latest_ms)
{
    *time_ms = *time_ms < latest_ms ? *time_ms : latest_ms;
}

static enum status rewind_events(const struct customer_rewind *rewind, struct slice value,
                                 struct buffer *out)
{
    struct row_events_reader reader;
    struct row_event event;
    enum status status;
    TRY(row_events_open(&reader, value));
    row_events_begin(out);
    while ((status = row_events_next(&reader, &event)) == STATUS_OK) {
        /* An actor that has left memory must stay before the horizon (shard.c). */
        rewind_to(&event.log_ms,
                  rewind->now_ms - (event.log_ms < rewind->evicted_before_ms));
        rewind_to(&event.event.occurred_ms, rewind->now_ms);
        row_events_add(out, &event);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status rewind_profile(int64_t now_ms, struct slice value, struct arena *arena,
                                  struct buffer *out)
{
    struct customer_profile profile;
    TRY(row_profile_decode(value, arena, &profile));
    rewind_to(&profile.update_ms, now_ms);
    row_profile_encode(out, &profile);
    return STATUS_OK;
}

static enum status rewind_persona(int64_t now_ms, struct slice value, struct buffer *out)
{
    struct persona persona;
    TRY(persona_decode(value, &persona));
    for (uint32_t i = 0; i < persona.link_count; i++) {
        rewind_to(&persona.links[i].link_ms, now_ms);
    }
    persona_encode(out, &persona);
    return STATUS_OK;
}

static enum status rewind_triggers(int64_t now_ms, struct slice value,
                                   struct arena *arena, struct buffer *out)
{
    struct trigger_state state;
    TRY(trigger_state_decode(value, arena, &state));
    for (uint32_t i = 0; i < state.note_count; i++) {
        rewind_to(&state.notes[i].cause_ms, now_ms);
        rewind_to(&state.notes[i].changed_ms, now_ms);
    }
    for (uint32_t i = 0; i < state.trigger_count; i++) {
        rewind_to(&state.triggers[i].cause_ms, now_ms);
        rewind_to(&state.triggers[i].created_ms, now_ms);
    }
    trigger_state_encode(out, &state);
    return STATUS_OK;
}

static enum status rewind_request(int64_t now_ms, struct slice value, struct buffer *out)
{
    struct row_request request;
    TRY(row_request_decode(value, &request));
    rewind_to(&request.log_ms, now_ms);
    row_request_encode(out, &request);
    return STATUS_OK;
}

static enum status rewind_mark(int64_t now_ms, struct slice value, struct buffer *out)
{
    struct row_mark mark;
    TRY(row_mark_decode(value, &mark));
    rewind_to(&mark.last_ms, now_ms);
    row_mark_encode(out, &mark);
    return STATUS_OK;
}

static enum status rewind_shard(int64_t now_ms, struct slice value, struct buffer *out)
{
    struct row_shard row;
    TRY(row_shard_decode(value, &row));
    rewind_to(&row.log_ms, now_ms);
    rewind_to(&row.event_floor_ms, now_ms);
    rewind_to(&row.request_floor_ms, now_ms);
    rewind_to(&row.trimmed.evidence_before_ms, now_ms);
    rewind_to(&row.trimmed.ids_before_ms, now_ms);
    rewind_to(&row.trimmed.purge_before_ms, now_ms - 1);
    rewind_to(&row.cache.evicted_before_ms, now_ms);
    rewind_to(&row.cache.rebuild.floor_ms, now_ms);
    rewind_to(&row.cache.rebuild.next_ms, now_ms);
    row_shard_encode(out, &row);
    return STATUS_OK;
}

/* `out` stays empty for a row without times. */
static enum status rewind_value(const struct customer_rewind *rewind, uint8_t kind,
                                struct slice value, struct arena *arena,
                                struct buffer *out)
{
    switch ((enum customer_row_kind)kind) {
    case ROW_MARK:
        return rewind_mark(rewind->now_ms, value, out);
    case ROW_EVENTS:
        return rewind_events(rewind, value, out);
    case ROW_PROFILE:
        return rewind_profile(rewind->now_ms, value, arena, out);
    case ROW_PERSONA:
        return rewind_persona(rewind->now_ms, value, out);
    case ROW_TRIGGERS:
        return rewind_triggers(rewind->now_ms, value, arena, out);
    case ROW_ORDER:
        return orders_rewind(value, rewind->now_ms, out);
    case ROW_ERASED:
        return erased_rewind(value, rewind->now_ms, out);
    case ROW_REQUEST:
        return rewind_request(rewind->now_ms, value, out);
    case ROW_SHARD:
        return rewind_shard(rewind->now_ms, value, out);
    case ROW_PRIVACY: /* its times only decide how long it is kept */
    case ROW_LANE:
    case ROW_REFUSED:
        return STATUS_OK;
    }
    return STATUS_VERSION;
}

enum status customer_rewind_row(const struct customer_rewind *rewind, struct slice key,
                                struct slice value, struct store_batch *batch)
{
    struct buffer rewound = {0};
    struct key_state parts;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = key_parse_state(key, &parts)
                             ? rewind_value(rewind, parts.kind, value, &arena, &rewound)
                             : STATUS_CHECKSUM;
    if (status == STATUS_OK && rewound.size > 0 &&
        !slice_equal(buffer_slice(&rewound), value)) {
        store_batch_put(batch, key, buffer_slice(&rewound));
    }
    arena_close(&arena);
    buffer_close(&rewound);
    return status;
}
