/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Purchases, their corrections and dismissals that have left an actor's newest events. Reads put them
 * in front of those, so that page views cannot make an actor forget them. They are no evidence for
 * others, and no part of the digest. Ratings are here from the start, for the same reasons.
 */
#include <stdlib.h>
#include <string.h>

#include "shard/customer/customer_private.h"

enum {
    CAPACITY_MIN = 8,
};

static void lasting_remove(struct lasting *lasting, uint32_t index)
{
    struct session_event *event = &lasting->events[index];
    memmove(event, event + 1, (--lasting->count - index) * sizeof *event);
}

/* A click or a newer dismissal ends the dismissal before it. */
static void lasting_end_dismissal(struct lasting *lasting,
                                  const struct session_event *later)
{
    for (uint32_t i = lasting->count; i-- > 0;) {
        const struct session_event *event = &lasting->events[i];
        if (event->sku_hash == later->sku_hash && event->kind == CUSTOMER_EVENT_DISMISS &&
            session_event_compare(event, later) < 0) {
            lasting_remove(lasting, i);
        }
    }
}

static struct lasting *lasting_grow(struct customer_shard *shard, struct lasting *old)
{
    uint32_t count = old != NULL ? old->count : 0;
    uint32_t capacity = old != NULL ? 2 * count : CAPACITY_MIN;
    struct lasting *grown =
        memory_realloc(old, sizeof *grown + capacity * sizeof grown->events[0]);
    grown->count = count;
    grown->capacity = capacity;
    shard->event_slots += capacity - count;
    return grown;
}

void lasting_add(struct customer_shard *shard, struct customer_row *row,
                 const struct session_event *event)
{
    struct lasting *lasting = row->lasting;
    bool undoes = customer_event_undoes_purchase(event->kind);
    bool rates = event->kind == CUSTOMER_EVENT_RATING;
    if (lasting != NULL && !undoes && !rates &&
        event->kind != CUSTOMER_EVENT_CART_REMOVE) {
        lasting_end_dismissal(lasting, event);
    }
    if (!undoes && !rates && event->kind != CUSTOMER_EVENT_PURCHASE &&
        event->kind != CUSTOMER_EVENT_DISMISS) {
        return;
    }
    if (lasting != NULL && lasting->count == CUSTOMER_LASTING_EVENTS_MAX) {
        if (session_event_compare(event, &lasting->events[0]) < 0) {
            return;
        }
        lasting_remove(lasting, 0);
    } else if (lasting == NULL || lasting->count == lasting->capacity) {
        lasting = row->lasting = lasting_grow(shard, lasting);
    }
    uint32_t at = lasting->count++;
    for (; at > 0 && session_event_compare(&lasting->events[at - 1], event) > 0; at--) {
        lasting->events[at] = lasting->events[at - 1];
    }
    lasting->events[at] = *event;
}

void lasting_end_if_clicked(struct customer_row *row,
                            const struct customer_event *dismissal,
                            const struct left_out *later)
{
    const uint32_t no_clicks = 1 << CUSTOMER_EVENT_RETURN | 1 << CUSTOMER_EVENT_CANCEL |
                               1 << CUSTOMER_EVENT_CART_REMOVE;
    if (row->lasting != NULL &&
        (left_out_kinds(later, dismissal->sku_hash) & ~no_clicks) != 0) {
        lasting_end_dismissal(row->lasting, &(const struct session_event){
                                                .occurred_ms = dismissal->occurred_ms + 1,
                                                .sku_hash = dismissal->sku_hash});
    }
}

void lasting_clear(struct customer_shard *shard, struct customer_row *row)
{
    if (row->lasting != NULL) {
        shard->event_slots -= row->lasting->capacity;
        free(row->lasting);
        row->lasting = NULL;
    }
}

struct customer_row customer_row_to_read(const struct customer_row *row,
                                         struct arena *arena)
{
    const struct customer_row *history = customer_history_row(row);
    uint32_t older = history->lasting != NULL ? history->lasting->count : 0;
    struct customer_row whole = {.id = row->id,
                                 .personalization_withdrawn =
                                     row->personalization_withdrawn,
                                 .events = history->events,
                                 .event_kept = history->event_kept,
                                 .left_out = history->left_out};
    struct session_event *events =
        older > 0 ? arena_alloc(arena, (older + whole.event_kept) * sizeof *events)
                  : NULL;
    if (events != NULL) {
        memcpy(events, history->lasting->events, older * sizeof *events);
        if (whole.event_kept > 0) {
            memcpy(events + older, whole.events, whole.event_kept * sizeof *events);
        }
        whole.events = events;
        whole.event_kept += older;
    }
    return whole;
}
