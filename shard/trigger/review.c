/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/trigger/review.h"

#include "shard/insight/interest.h"

struct review {
    const struct candidate_history *history;
    struct slice calendar;
    int64_t now_ms;
    struct arena *arena;
    struct {
        const struct activity_event **events; /* NULL until it is needed */
        size_t count;
    } lists[INTEREST_DISLIKED + 1];
};

typedef bool review_test(struct review *review, const struct trigger *trigger,
                         struct slice sku_id);

static bool review_listed(struct review *review, enum interest interest,
                          struct slice sku_id)
{
    const struct candidate_history *history = review->history;
    if (review->lists[interest].events == NULL) {
        review->lists[interest].events = (const struct activity_event **)arena_alloc(
            review->arena, (history->count + 1) * sizeof(void *));
        review->lists[interest].count =
            interest_find(interest, history->events, history->count, review->now_ms,
                          review->lists[interest].events, history->count);
    }
    for (size_t i = 0; i < review->lists[interest].count; i++) {
        if (slice_equal(review->lists[interest].events[i]->sku_id, sku_id)) {
            return true;
        }
    }
    return false;
}

/* The time of the last purchase that stands, of any SKU if `sku_id` is empty; -1 if there is none. */
static int64_t review_last_purchase_ms(const struct review *review, struct slice sku_id)
{
    for (size_t i = review->history->count; i-- > 0;) {
        const struct activity_event *event = &review->history->events[i];
        if (activity_is_purchase(event) &&
            (sku_id.size == 0 || slice_equal(event->sku_id, sku_id))) {
            return event->at_ms;
        }
    }
    return -1;
}

static bool review_bought_that_day(const struct review *review, int64_t first_ms,
                                   struct slice sku_id)
{
    const struct activity_event *events = review->history->events;
    for (size_t i = review->history->count; i-- > 0 && events[i].at_ms >= first_ms;) {
        if (activity_is_purchase(&events[i]) && slice_equal(events[i].sku_id, sku_id) &&
            calendar_day(review->calendar, events[i].at_ms) ==
                calendar_day(review->calendar, first_ms)) {
            return true;
        }
    }
    return false;
}

static bool review_cause_holds(struct review *review, const struct trigger *trigger,
                               struct slice sku_id)
{
    if (review_listed(review, INTEREST_DISLIKED, sku_id)) {
        return false;
    }
    switch (trigger->kind) {
    case TRIGGER_ABANDONED_CART:
        return review_listed(review, INTEREST_CART, sku_id);
    case TRIGGER_BACK_IN_STOCK:
    case TRIGGER_PRICE_DROP:
        return review_listed(review, INTEREST_WISHLIST, sku_id);
    case TRIGGER_REPLENISHMENT:
        return review_last_purchase_ms(review, sku_id) == trigger->cause_ms;
    case TRIGGER_LAPSING:
        return review_last_purchase_ms(review, slice_of(NULL, 0)) == trigger->cause_ms &&
               review_last_purchase_ms(review, sku_id) >= 0;
    case TRIGGER_POST_PURCHASE:
        return review_bought_that_day(review, trigger->cause_ms, sku_id);
    case TRIGGER_WELCOME:
        break;
    }
    return true;
}

static bool review_in_history(struct review *review, const struct trigger *trigger,
                              struct slice sku_id)
{
    (void)trigger;
    for (size_t i = review->history->count; i-- > 0;) {
        if (slice_equal(review->history->events[i].sku_id, sku_id)) {
            return true;
        }
    }
    return false;
}

static struct trigger review_filter(struct review *review, const struct trigger *trigger,
                                    review_test *keeps)
{
    struct slice *ids = arena_alloc(review->arena, trigger->sku_count * sizeof *ids);
    struct trigger kept = *trigger;
    kept.sku_ids = ids;
    kept.sku_count = 0;
    for (uint32_t i = 0; i < trigger->sku_count; i++) {
        if (keeps(review, trigger, trigger->sku_ids[i])) {
            ids[kept.sku_count++] = trigger->sku_ids[i];
        }
    }
    return kept;
}

struct trigger_state review_triggers(const struct candidate_history *history,
                                     const struct trigger_state *state,
                                     struct slice calendar, int64_t now_ms,
                                     struct arena *arena)
{
    struct review review = {
        .history = history, .calendar = calendar, .now_ms = now_ms, .arena = arena};
    struct trigger_state revised = {
        .triggers =
            arena_alloc(arena, (state->trigger_count + 1) * sizeof(struct trigger))};
    for (uint32_t i = 0; i < state->trigger_count; i++) {
        const struct trigger *stored = &state->triggers[i];
        struct trigger next = {0};
        if (stored->sku_count == 0) {
            continue;
        }
        if (!stored->withdrawn) {
            next = review_filter(&review, stored, review_cause_holds);
        }
        if (next.sku_count == 0) {
            next = review_filter(&review, stored, review_in_history);
            next.withdrawn = true;
        }
        if (next.sku_count != stored->sku_count || next.withdrawn != stored->withdrawn) {
            revised.triggers[revised.trigger_count++] = next;
        }
    }
    return revised;
}
