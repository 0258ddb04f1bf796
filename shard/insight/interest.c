/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/interest.h"

#include "shard/insight/sku_places.h"

#define KIND(name) (1U << CUSTOMER_EVENT_##name)

/* Sets of event kinds. A SKU's newest event that adds or removes it decides. */
static const struct {
    uint32_t adds;
    uint32_t removes;
    uint32_t empties;
    bool expires;
} interests[] = {
    [INTEREST_VIEWED] = {.adds = KIND(VIEW) | KIND(CLICK), .expires = true},
    [INTEREST_WISHLIST] = {.adds = KIND(WISHLIST),
                           .removes = KIND(PURCHASE) | KIND(DISMISS)},
    [INTEREST_CART] = {.adds = KIND(CART_ADD),
                       .removes = KIND(PURCHASE),
                       .empties = KIND(PURCHASE),
                       .expires = true},
    [INTEREST_DISLIKED] = {.adds = KIND(RATING),
                           .removes = KIND(RATING) | KIND(PURCHASE)},
    [INTEREST_DISMISSED] = {.adds = KIND(DISMISS),
                            .removes = KIND(VIEW) | KIND(CLICK) | KIND(WISHLIST) |
                                       KIND(CART_ADD) | KIND(PURCHASE)},
};

bool interest_depends_on(enum interest interest, enum customer_event_kind kind)
{
    return ((interests[interest].adds | interests[interest].removes |
             interests[interest].empties) >>
                kind &
            1) != 0;
}

/* Whether a purchase adds to an order that was placed earlier, and so is no checkout. */
static bool purchase_is_edit(const struct activity_event *events, size_t index)
{
    const struct activity_event *event = &events[index];
    for (size_t i = index; event->hold != 0 && i-- > 0;) {
        if (events[i].hold == event->hold && events[i].kind == CUSTOMER_EVENT_PURCHASE &&
            events[i].at_ms < event->at_ms) {
            return true;
        }
    }
    return false;
}

static size_t interest_list(enum interest interest, const struct activity_event *events,
                            size_t count, int64_t now_ms,
                            const struct activity_event **out_events, size_t limit)
{
    struct sku_places decided;
    size_t found = 0, oldest = 0;
    while (oldest < count && (interests[interest].adds >> events[oldest].kind & 1) == 0) {
        oldest++;
    }
    if (oldest == count) {
        return 0;
    }
    sku_places_init(&decided, count - oldest);
    for (size_t i = count; i-- > oldest && found < limit;) {
        const struct activity_event *event = &events[i];
        uint32_t kind = 1U << event->kind, known = decided.count;
        if (!customer_origin_has_taste(event->origin)) {
            kind &= interest != INTEREST_DISLIKED ? KIND(PURCHASE) | KIND(CART_ADD) : 0;
        }
        if (event->rating == CUSTOMER_RATING_NONE) {
            kind &= ~KIND(RATING);
        }
        if (((interests[interest].empties & kind) != 0 && !purchase_is_edit(events, i)) ||
            (interests[interest].expires &&
             now_ms - event->at_ms > ACTIVITY_FUNNEL_WINDOW_MS)) {
            break;
        }
        bool adds = (interests[interest].adds & kind) != 0 && event->quantity > 0 &&
                    event->rating != CUSTOMER_RATING_GOOD;
        if (event->sku_id.size > 0 &&
            (adds || (interests[interest].removes & kind) != 0) &&
            sku_places_add(&decided, event->sku_hash) == known && adds) {
            out_events[found++] = event;
        }
    }
    sku_places_close(&decided);
    return found;
}

size_t interest_find(enum interest interest, const struct activity_event *events,
                     size_t count, int64_t now_ms,
                     const struct activity_event **out_events, size_t limit)
{
    size_t found = interest_list(interest, events, count, now_ms, out_events, limit);
    if (interest == INTEREST_DISMISSED) {
        found += interest_list(INTEREST_DISLIKED, events, count, now_ms,
                               out_events + found, limit - found);
    }
    return found;
}
