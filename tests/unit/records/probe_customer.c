/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/erased.h"
#include "shard/customer/order_notes.h"
#include "shard/customer/orders.h"
#include "shard/customer/replay.h"
#include "shard/customer/row.h"
#include "shard/customer/trigger.h"
#include "tests/unit/records/probe.h"

PROBE(profile)
{
    struct customer_profile row;
    TRY(row_profile_decode(bytes, arena, &row));
    SAW_NUMBERS(row.personalization_withdrawn, row.evidence_withdrawn,
                row.marketing_granted, row.etag, row.create_ms, row.update_ms,
                row.attribute_count);
    row_profile_encode(out, &row);
    return STATUS_OK;
}

PROBE(events)
{
    struct row_events_reader reader;
    struct row_event row;
    const struct customer_event *event = &row.event;
    enum status status;
    TRY(row_events_open(&reader, bytes));
    row_events_begin(out);
    while ((status = row_events_next(&reader, &row)) == STATUS_OK) {
        SAW_NUMBERS(event->kind, event->origin, event->sku_hash, event->quantity,
                    MONEY(event->price), event->occurred_ms, event->answer_id.high,
                    event->hold_id.high, event->line);
        SAW_SLICES(event->event_id, event->sku_id, event->session_id, event->detail,
                   event->location_id);
        row_events_add(out, &row);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

PROBE(mark)
{
    struct row_mark row;
    TRY(row_mark_decode(bytes, &row));
    SAW_NUMBERS(row.from_ordinal, row.new_ordinal, row.last_ms);
    row_mark_encode(out, &row);
    return STATUS_OK;
}

PROBE(customer_shard)
{
    struct row_shard row;
    TRY(row_shard_decode(bytes, &row));
    SAW_NUMBERS(row.log_ms, row.event_floor_ms, row.trimmed.evidence_before_ms,
                row.trimmed.ids_before_ms);
    SAW_NUMBERS(row.limits.now.gap_ms, row.limits.now.items_max,
                row.limits.now.sessions_max, row.limits.now.opt_in,
                row.limits.former_gap_ms, row.limits.swept);
    SAW_NUMBERS(row.cache.version, row.cache.cold, row.cache.evicted_before_ms,
                row.cache.rebuild.requested, row.cache.rebuild.stage,
                row.cache.rebuild.position.high, row.cache.rebuild.floor_ms,
                row.cache.rebuild.next_ms);
    row_shard_encode(out, &row);
    return STATUS_OK;
}

PROBE(customer_request)
{
    struct row_request row;
    TRY(row_request_decode(bytes, &row));
    SAW_NUMBERS(row.fingerprint, row.request_ms, row.attempt, row.created, row.etag,
                row.erased.log_index, row.erased.log_ms, row.erased.events,
                row.erased.profile, row.erased.linked);
    row_request_encode(out, &row);
    return STATUS_OK;
}

PROBE(persona)
{
    struct persona row;
    TRY(persona_decode(bytes, &row));
    SAW_NUMBERS(row.owned, row.leaving, row.owner.high, row.withdrawn, row.version,
                row.refused, row.granted, row.kept, row.withdrawing, row.refusals,
                row.older_links, row.variant_key, row.copy.end, row.copy.complete,
                row.copy.current, row.is_visitor, row.link_bytes);
    for (uint32_t i = 0; i < row.link_count; i++) {
        SAW_NUMBERS(row.links[i].visitor.high, row.links[i].state, row.links[i].link_ms,
                    row.links[i].version, row.links[i].erasure.high,
                    row.links[i].account_ms, row.links[i].former.high);
    }
    for (uint32_t i = 0; i < row.preference_count; i++) {
        SAW_SLICES(row.preferences[i].name);
    }
    persona_encode(out, &row);
    TRY(persona_decode_unlinked(bytes, row.link_bytes, &row));
    persona_encode(out, &row);
    return STATUS_OK;
}

PROBE(triggers)
{
    struct trigger_state row;
    TRY(trigger_state_decode(bytes, arena, &row));
    for (uint32_t i = 0; i < row.note_count; i++) {
        SAW_NUMBERS(row.notes[i].kind, row.notes[i].cause_ms, row.notes[i].out_of_stock,
                    MONEY(row.notes[i].price));
    }
    for (uint32_t i = 0; i < row.trigger_count; i++) {
        const struct trigger *trigger = &row.triggers[i];
        SAW_NUMBERS(trigger->id.high, trigger->kind, trigger->position,
                    trigger->created_ms, MONEY(trigger->price), trigger->holdout,
                    trigger->withdrawn);
    }
    trigger_state_encode(out, &row);
    return STATUS_OK;
}

PROBE(erased)
{
    return erased_rewind(bytes, INT64_MAX, out);
}

PROBE(customer_order)
{
    return orders_rewind(bytes, INT64_MAX, out);
}

PROBE(order_notes)
{
    struct order_note row;
    struct reader reader;
    reader_init(&reader, bytes);
    while (order_note_next(&reader, &row)) {
        SAW_NUMBERS(row.kind, row.reported, row.sku_hash, row.units, row.at_ms,
                    row.sku_id.size);
        order_note_encode(out, &row);
    }
    return reader_finish(&reader);
}

PROBE(replay)
{
    struct replay_actor row;
    TRY(replay_actor_read(&bytes, arena, &row));
    SAW_NUMBERS(row.id.high, row.id.low, bytes.size);
    for (uint32_t i = 0; i < row.event_count; i++) {
        const struct session_event *event = &row.events[i];
        SAW_NUMBERS(event->occurred_ms, event->ordinal, event->sku_hash,
                    event->explicit_hash, event->quantity, event->kind);
    }
    return STATUS_OK;
}
