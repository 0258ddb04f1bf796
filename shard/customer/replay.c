/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A page is a list of actors: le64 high, le64 low, varint n, and n events. An event is u8 kind, with
 * bit 7 set if le64 session follows, le64 SKU, zigzag time since the one before, varint quantity.
 */
#include "shard/customer/replay.h"

#include "shard/base/wire.h"
#include "shard/customer/customer_private.h"

enum {
    PAGE_ROWS_MAX = 2048,
    PAGE_BYTES = 128 * 1024,
    NEW_SESSION = 0x80,
};

struct replay_summary customer_replay_summary(const struct customer_shard *shard)
{
    struct replay_summary summary = {.recorded = shard->events + shard->events_erased,
                                     .events = shard->memory_events,
                                     .actors = shard->actors,
                                     .withdrawal_index = shard->withdrawal_index};
    customer_rules(shard, &summary.rules);
    return summary;
}

/* An event's time and session are stored relative to those of the event before it. */
WIRE_INLINE void replay_actor_wire(struct wire *wire, struct replay_actor *actor)
{
    struct session_event last = {0};
    wire_hash(wire, &actor->id);
    WIRE_BOUNDED(wire, actor->event_count, CUSTOMER_EVIDENCE_EVENTS_MAX);
    wire_require(wire, actor->event_count > 0);
    WIRE_ALLOCATE(wire, actor->events, actor->event_count);
    for (uint32_t i = 0; i < actor->event_count && wire_ok(wire); i++) {
        struct session_event *event = WIRE_MUTABLE(&actor->events[i]);
        bool new_session = event->explicit_hash != last.explicit_hash;
        unsigned kind = WIRE_FLAGS(wire, BYTE, event->kind, {NEW_SESSION, &new_session});
        WIRE_SET(wire, event->kind, kind % NEW_SESSION);
        WIRE_SET(wire, event->ordinal, i);
        WIRE_SET(wire, event->explicit_hash, last.explicit_hash);
        if (new_session) {
            wire_fixed(wire, &event->explicit_hash);
        }
        wire_fixed(wire, &event->sku_hash);
        int64_t step_ms = wire_zigzag(
            wire, wire_writes(wire) ? event->occurred_ms - last.occurred_ms : 0);
        WIRE_SET(wire, event->occurred_ms,
                 (uint64_t)last.occurred_ms + (uint64_t)step_ms);
        WIRE_VARINT(wire, event->quantity);
        last = *event;
    }
}

static bool has_private_event(const struct customer_row *history)
{
    uint32_t at = 0;
    while (at < history->event_kept && !history->events[at].is_private) {
        at++;
    }
    return at < history->event_kept;
}

bool customer_replay_page(const struct customer_shard *shard, uint64_t hash_max,
                          struct hash128 *after, struct buffer *out)
{
    for (unsigned seen = 0; seen < PAGE_ROWS_MAX && out->size < PAGE_BYTES; seen++) {
        const struct customer_row *row = customer_behind(shard, *after);
        if (row == NULL) {
            return false;
        }
        *after = row->id;
        if (customer_hash(row->id) <= hash_max && customer_is_evidence(row) &&
            customer_history_row(row)->event_kept > 0 &&
            !has_private_event(customer_history_row(row))) {
            const struct customer_row *history = customer_history_row(row);
            struct replay_actor actor = {row->id, history->events, history->event_kept};
            replay_actor_wire(WIRE_WRITER(out), &actor);
        }
    }
    return true;
}

enum status replay_actor_read(struct slice *page, struct arena *arena,
                              struct replay_actor *out_actor)
{
    struct wire *wire = WIRE_READER(*page, arena);
    replay_actor_wire(wire, out_actor);
    *page = wire_unread(wire);
    return wire_result(wire);
}

static bool parts_equal(const struct session_part *a, const struct session_part *b)
{
    return a->session_hash == b->session_hash && a->click_count == b->click_count &&
           a->end_ms == b->end_ms;
}

/* Sessions come in the order of their first clicks, so new events leave a prefix of them alone. */
static void replay_sessions(struct replay *replay, const struct replay_actor *actor)
{
    const struct session_cut *before = &replay->before, *after = &replay->after;
    const struct customer_sink *sink = &replay->sink;
    uint32_t same = 0;
    while (same < before->session_count && same < after->session_count &&
           parts_equal(&before->sessions[same], &after->sessions[same])) {
        same++;
    }
    for (uint32_t i = same; i < before->session_count; i++) {
        sink->session_remove(sink->context, actor->id, before->sessions[i].session_hash);
    }
    tally_begin(&replay->tally, after);
    for (uint32_t i = 0; i < after->session_count; i++) {
        struct customer_session session = {
            .session_hash = after->sessions[i].session_hash,
            .customer = actor->id,
            .end_ms = after->sessions[i].end_ms,
            .items = replay->items,
            .item_count = session_cut_items(after, i, actor->events, replay->items)};
        if (session.item_count <= replay->rules.items_max) {
            (void)tally_session(&replay->tally, after, i, actor->events, &session);
            if (i >= same) {
                sink->session_put(sink->context, &session);
            }
        }
    }
}

void replay_advance(struct replay *replay, const struct replay_actor *actor,
                    uint32_t told, uint32_t count)
{
    const struct customer_sink *sink = &replay->sink;
    session_cut_make(&replay->before, actor->id, actor->events, told, &replay->rules);
    session_cut_make(&replay->after, actor->id, actor->events, count, &replay->rules);
    const struct customer_habits habits[] = {
        tally_habits(&replay->tally, &replay->before, actor->events),
        tally_habits(&replay->tally, &replay->after, actor->events)};
    sink->habits_change(sink->context, &habits[0], &habits[1]);
    sink->history_put(
        sink->context, actor->id, replay->actions,
        session_cut_actions(&replay->after, actor->events, count, replay->actions));
    replay_sessions(replay, actor);
}

void replay_close(struct replay *replay)
{
    session_cut_close(&replay->before);
    session_cut_close(&replay->after);
    tally_close(&replay->tally);
}
