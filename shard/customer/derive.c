/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/customer/customer_private.h"
#include "shard/customer/impressions.h"

enum {
    EVENTS_CAPACITY_MIN = 4,
};

static struct session_event session_event_make(const struct customer_event *event,
                                               uint64_t ordinal)
{
    int64_t quantity = event->quantity > 0 ? event->quantity : 1;
    const struct slice prefix = slice_from_string(CUSTOMER_PRIVATE_SESSION_PREFIX),
                       id = event->session_id;
    bool is_private =
        id.size >= prefix.size && memcmp(id.data, prefix.data, prefix.size) == 0;
    return (struct session_event){
        .is_private = is_private,
        .occurred_ms = event->occurred_ms,
        .ordinal = ordinal,
        .sku_hash = event->sku_hash,
        .explicit_hash = session_explicit_hash(
            is_private ? slice_of(id.data + prefix.size, id.size - prefix.size) : id),
        .quantity = quantity < UINT32_MAX ? (uint32_t)quantity : UINT32_MAX,
        .kind = (uint8_t)event->kind,
    };
}

static void events_grow(struct customer_shard *shard, struct customer_row *row)
{
    uint32_t capacity =
        row->event_capacity ? row->event_capacity * 2 : EVENTS_CAPACITY_MIN;
    row->events = memory_realloc(row->events, capacity * sizeof *row->events);
    if (row->places != NULL) {
        row->places = memory_realloc(row->places, capacity * sizeof *row->places);
        shard->places += capacity - row->event_capacity;
    }
    shard->event_slots += capacity - row->event_capacity;
    row->event_capacity = capacity;
}

/* Most customers name no location: they have no array of places. */
static void places_begin(struct customer_shard *shard, struct customer_row *row)
{
    if (row->places == NULL) {
        row->places = memory_zalloc(row->event_capacity * sizeof *row->places);
        shard->places += row->event_capacity;
    }
}

/* Moves what lies in [from, from + count) by one. */
static void events_move(struct customer_row *row, uint32_t to, uint32_t from,
                        uint32_t count)
{
    memmove(&row->events[to], &row->events[from], count * sizeof *row->events);
    if (row->places != NULL) {
        memmove(&row->places[to], &row->places[from], count * sizeof *row->places);
    }
}

static void events_put(struct customer_row *row, uint32_t at,
                       const struct session_event *event, uint64_t place)
{
    row->events[at] = *event;
    if (row->places != NULL) {
        row->places[at] = place;
    }
}

/* Most events are the newest, but a rebuild brings the oldest. */
static uint32_t events_place(const struct customer_row *row,
                             const struct session_event *event)
{
    uint32_t low = 0, high = row->event_kept;
    for (uint32_t middle = high - 1; low < high; middle = low + (high - low) / 2) {
        if (session_event_compare(&row->events[middle], event) > 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

void customer_keep(struct customer_shard *shard, struct customer_row *row,
                   const struct session_event *kept, uint64_t place)
{
    uint32_t at = events_place(row, kept);
    if (row->event_kept == CUSTOMER_EVIDENCE_EVENTS_MAX) {
        const struct session_event *leaves = at > 0 ? &row->events[0] : kept;
        left_out_add(shard, row,
                     (struct customer_left_out){leaves->sku_hash, 1u << leaves->kind});
        lasting_add(shard, row, leaves);
        if (at == 0) {
            return; /* older than all that are kept */
        }
        if (place != 0) {
            places_begin(shard, row);
        }
        events_move(row, 0, 1, at - 1);
        events_put(row, at - 1, kept, place);
        return;
    }
    if (row->event_kept == row->event_capacity) {
        events_grow(shard, row);
    }
    if (place != 0) {
        places_begin(shard, row);
    }
    events_move(row, at + 1, at, row->event_kept - at);
    events_put(row, at, kept, place);
    row->event_kept++;
    shard->memory_events++;
}

bool customer_index_event(struct customer_shard *shard, struct customer_row *row,
                          const struct customer_event *event, uint64_t ordinal)
{
    bool kept = event->sku_hash != 0 && session_event_counts((uint8_t)event->kind) &&
                !customer_event_is_redacted(event);
    if (row->event_count == 1 || event->occurred_ms < row->oldest_ms) {
        row->oldest_ms = event->occurred_ms;
    }
    row->action_count += event->kind != CUSTOMER_EVENT_IMPRESSION;
    if (kept) {
        const struct session_event made = session_event_make(event, ordinal);
        customer_keep(shard, row, &made,
                      event->location_id.size > 0
                          ? hash_place(event->location_id, shard->options.hash_seed)
                          : 0);
    } else if (customer_event_rating(event) != CUSTOMER_RATING_NONE) {
        struct session_event rating = session_event_make(event, ordinal);
        rating.quantity = customer_event_rating(event);
        lasting_add(shard, row, &rating);
    } else if (event->sku_hash != 0 && event->kind == CUSTOMER_EVENT_IMPRESSION) {
        impressions_add(
            shard, row,
            (struct customer_impression){event->sku_hash, event->occurred_ms});
    }
    return kept;
}

static int told_compare(const void *left, const void *right)
{
    const struct told_session *a = left, *b = right;
    return a->session_hash < b->session_hash ? -1 : a->session_hash > b->session_hash;
}

static const struct told_session *told_find(const struct told *told,
                                            uint64_t session_hash)
{
    const struct told_session key = {.session_hash = session_hash};
    return told->count == 0
               ? NULL
               : bsearch(&key, told->sessions, told->count, sizeof key, told_compare);
}

static uint64_t session_content(const struct customer_session *session)
{
    uint64_t items =
        hash64(slice_of(session->items, session->item_count * sizeof *session->items), 0);
    if (session->place_count > 0) {
        items = hash64(
            slice_of(session->places, session->place_count * sizeof *session->places),
            items);
    }
    return hash_mix(items ^ (uint64_t)session->end_ms);
}

struct shared_history shared_history_of(const struct customer_row *row)
{
    const struct customer_row *history = customer_history_row(row);
    const uint32_t count = customer_is_evidence(row) ? history->event_kept : 0;
    struct shared_history shared = {.events = history->events, .places = history->places};
    for (uint32_t i = 0; i < count; i++) {
        if (history->events[i].is_private && !shared.owned) {
            shared.owned = true;
            shared.events =
                memory_copy(shared.events, history->event_kept * sizeof *shared.events);
            if (shared.places != NULL) {
                shared.places = memory_copy(shared.places,
                                            history->event_kept * sizeof *shared.places);
            }
        }
        if (shared.owned) {
            shared.events[shared.event_kept] = history->events[i];
        }
        if (shared.owned && shared.places != NULL) {
            shared.places[shared.event_kept] = history->places[i];
        }
        shared.event_kept += !history->events[i].is_private;
    }
    return shared;
}

void shared_history_close(const struct shared_history *history)
{
    if (history->owned) {
        free(history->events);
        free(history->places);
    }
}

/* Tells of one session if it is new or changed; notes it in the scratch. */
static uint32_t derive_session(struct customer_shard *shard,
                               const struct derivation *view, uint32_t items_max,
                               uint32_t place, uint32_t told_count)
{
    const struct shared_history *history = view->history;
    const struct session_part *part = &shard->cut.sessions[place];
    struct customer_session session = {.session_hash = part->session_hash,
                                       .customer = view->row->id,
                                       .end_ms = part->end_ms};
    memory_reserve((void **)&shard->items, &shard->item_capacity, part->click_count,
                   sizeof *shard->items);
    session.item_count =
        session_cut_items(&shard->cut, place, history->events, shard->items);
    session.items = shard->items;
    if (session.item_count > items_max) {
        return told_count;
    }
    if (history->places != NULL) {
        memory_reserve((void **)&shard->here, &shard->here_capacity, part->click_count,
                       sizeof *shard->here);
        session.place_count = session_cut_here(&shard->cut, place, history->events,
                                               history->places, shard->here);
        session.places = shard->here;
    }
    uint64_t content = session_content(&session);
    uint64_t marks =
        tally_session(&shard->tally, &shard->cut, place, history->events, &session);
    const struct told_session *told = told_find(view->told, session.session_hash);
    if (told == NULL || told->content != content || told->marks != marks) {
        view->sink->session_put(view->sink->context, &session);
        *view->sessions += told == NULL;
    }
    memory_reserve((void **)&shard->told, &shard->told_capacity, (size_t)told_count + 1,
                   sizeof *shard->told);
    shard->told[told_count] = (struct told_session){session.session_hash, content, marks};
    return told_count + 1;
}

static uint64_t actions_content(const struct customer_action *actions, uint32_t count)
{
    uint64_t content = count;
    for (uint32_t i = 0; i < count; i++) {
        content = hash_mix(content ^ actions[i].sku_hash);
        content = hash_mix(content ^ (uint64_t)actions[i].at_ms);
        content =
            hash_mix(content ^ ((uint64_t)actions[i].quantity << 8) ^ actions[i].kind);
    }
    return content != 0 || count == 0 ? content : 1;
}

/* Tells the whole history, when it differs from what was told. */
static void derive_history(struct customer_shard *shard, const struct derivation *view)
{
    if (view->sink->history_put == NULL) {
        return;
    }
    memory_reserve((void **)&shard->actions, &shard->action_capacity,
                   shard->cut.click_count, sizeof *shard->actions);
    uint32_t count = session_cut_actions(&shard->cut, view->history->events,
                                         view->history->event_kept, shard->actions);
    uint64_t content = actions_content(shard->actions, count);
    if (content != view->told->history) {
        view->sink->history_put(view->sink->context, view->row->id, shard->actions,
                                count);
        view->told->history = content;
    }
}

static void derive_habits(struct customer_shard *shard, const struct derivation *view)
{
    if (view->sink->habits_change == NULL) {
        return;
    }
    const struct customer_habits habits =
        tally_habits(&shard->tally, &shard->cut, view->history->events);
    view->sink->habits_change(view->sink->context, &view->told->habits, &habits);
    view->told->habits = habits;
}

void derive_cut(struct customer_shard *shard, const struct customer_row *row,
                const struct shared_history *history)
{
    const struct session_rules rules = customer_rules_of(shard, row);
    session_cut_make(&shard->cut, row->id, history->events, history->event_kept, &rules);
}

void derive_tell(struct customer_shard *shard, const struct derivation *view)
{
    const uint32_t items_max = customer_rules_of(shard, view->row).items_max;
    struct told *told = view->told;
    uint32_t count = 0, seen = 0;
    derive_history(shard, view);
    derive_habits(shard, view);
    tally_begin(&shard->tally, &shard->cut);
    for (uint32_t i = 0; i < shard->cut.session_count; i++) {
        count = derive_session(shard, view, items_max, i, count);
    }
    if (count > 0) {
        qsort(shard->told, count, sizeof *shard->told, told_compare);
    }
    for (uint32_t i = 0; i < told->count; i++) {
        while (seen < count && told_compare(&shard->told[seen], &told->sessions[i]) < 0) {
            seen++;
        }
        if (seen == count ||
            shard->told[seen].session_hash != told->sessions[i].session_hash) {
            view->sink->session_remove(view->sink->context, view->row->id,
                                       told->sessions[i].session_hash);
            --*view->sessions;
        }
    }
    if (count == 0) {
        free(told->sessions);
        told->sessions = NULL;
    } else {
        told->sessions = memory_realloc(told->sessions, count * sizeof *told->sessions);
        memcpy(told->sessions, shard->told, count * sizeof *told->sessions);
    }
    told->count = count;
}

void customer_derive(struct customer_shard *shard, struct customer_row *row)
{
    if (row->person_stale) {
        person_build(shard, row);
    }
    const struct shared_history history = shared_history_of(row);
    derive_cut(shard, row, &history);
    derive_tell(shard, &(struct derivation){row, &history, &shard->sink, &row->told,
                                            &shard->sessions});
    pooling_tell(shard, row, &history);
    left_out_tell(shard, row);
    shared_history_close(&history);
}
