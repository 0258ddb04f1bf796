/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/trigger/candidate.h"

#include <stdlib.h>

#include "shard/insight/favourite.h"

enum {
    /* A replenishment is dropped once it is overdue by so many intervals. */
    OVERDUE_INTERVALS_MAX = 2,
};

struct search {
    const struct activity_event *events;
    size_t count;
    const struct trigger_state *state;
    const struct trigger_rules *rules;
    int64_t now_ms;
    struct arena *arena;
    struct trigger_state found;
};

struct trigger_note candidate_note(const struct trigger *candidate)
{
    bool one_item = candidate->kind == TRIGGER_BACK_IN_STOCK ||
                    candidate->kind == TRIGGER_REPLENISHMENT;
    return (struct trigger_note){.kind = candidate->kind,
                                 .item = one_item ? hash64(candidate->sku_ids[0], 0) : 0,
                                 .cause_ms = candidate->cause_ms,
                                 .price = candidate->previous_price};
}

const struct trigger_note *candidate_note_find(const struct trigger_state *state,
                                               const struct trigger_note *like)
{
    for (uint32_t i = 0; i < state->note_count; i++) {
        if (state->notes[i].kind == like->kind && state->notes[i].item == like->item) {
            return &state->notes[i];
        }
    }
    return NULL;
}

static bool search_done(const struct search *search, const struct trigger *candidate)
{
    const struct trigger_note like = candidate_note(candidate);
    const struct trigger_note *note = candidate_note_find(search->state, &like);
    return note != NULL && note->cause_ms >= candidate->cause_ms;
}

static void search_add(struct search *search, const struct trigger *candidate)
{
    if (candidate->sku_count > 0 && !search_done(search, candidate)) {
        search->found.triggers[search->found.trigger_count++] = *candidate;
    }
}

/* As in the funnel, a purchase empties the cart, and so does the passing of its window. */
static void search_cart(struct search *search)
{
    struct slice *ids = arena_alloc(search->arena, TRIGGER_SKUS_MAX * sizeof *ids);
    struct trigger cart = {.kind = TRIGGER_ABANDONED_CART, .sku_ids = ids};
    for (size_t i = search->count; i-- > 0 && cart.sku_count < TRIGGER_SKUS_MAX;) {
        const struct activity_event *event = &search->events[i];
        int64_t age_ms = search->now_ms - event->at_ms;
        bool added = event->kind == CUSTOMER_EVENT_CART_ADD;
        if (event->kind == CUSTOMER_EVENT_PURCHASE ||
            age_ms > ACTIVITY_FUNNEL_WINDOW_MS) {
            break;
        }
        if ((added || event->kind == CUSTOMER_EVENT_CART_REMOVE) &&
            age_ms < search->rules->cart_ms) {
            return;
        }
        cart.cause_ms = added && cart.cause_ms == 0 ? event->at_ms : cart.cause_ms;
        uint32_t n = 0;
        while (added && n < cart.sku_count && !slice_equal(ids[n], event->sku_id)) {
            n++;
        }
        if (added && n == cart.sku_count && event->quantity > 0 &&
            event->sku_id.size > 0) {
            ids[cart.sku_count++] = event->sku_id;
        }
    }
    search_add(search, &cart);
}

void candidate_cart_paid(struct trigger_state *candidates,
                         const struct activity_event *events, size_t count,
                         int64_t paid_ms)
{
    struct trigger *cart = &candidates->triggers[0];
    uint32_t kept = 0;
    /* The items are in the order of their last additions, newest first. */
    for (bool added = true; added && kept < cart->sku_count; kept += added) {
        added = false;
        for (size_t i = 0; i < count && !added; i++) {
            added = events[i].kind == CUSTOMER_EVENT_CART_ADD &&
                    events[i].at_ms >= paid_ms &&
                    slice_equal(events[i].sku_id, cart->sku_ids[kept]);
        }
    }
    cart->sku_count = kept;
    if (kept == 0) {
        candidates->triggers++;
        candidates->trigger_count--;
    }
}

/* One SKU's events, oldest first. */
struct item {
    const struct activity_event *events;
    size_t count;
};

/* A purchase or a dismissal takes an item off the wishlist. */
static bool item_wish(const struct search *search, struct item item, struct trigger *out)
{
    for (size_t i = item.count; i-- > 0;) {
        const struct activity_event *event = &item.events[i];
        if (event->kind == CUSTOMER_EVENT_WISHLIST) {
            *out = (struct trigger){.kind = TRIGGER_BACK_IN_STOCK,
                                    .cause_ms = event->at_ms,
                                    .sku_ids = &event->sku_id,
                                    .sku_count = 1,
                                    .previous_price = event->price};
            return search->rules->back_in_stock || search->rules->price_drop_percent > 0;
        }
        if (event->kind == CUSTOMER_EVENT_PURCHASE ||
            event->kind == CUSTOMER_EVENT_DISMISS) {
            break;
        }
    }
    return false;
}

static bool item_replenishment(const struct search *search, struct item item,
                               struct trigger *out)
{
    const struct trigger_rules *rules = search->rules;
    const struct activity bought =
        activity_summarize(item.events, item.count, search->now_ms, (struct slice){0});
    int64_t interval_ms = bought.next_ms - bought.last_ms;
    /* A long lead must not call for an item that was only just bought. */
    int64_t lead_ms = rules->replenishment_lead_ms < interval_ms / 2
                          ? rules->replenishment_lead_ms
                          : interval_ms / 2;
    *out = (struct trigger){.kind = TRIGGER_REPLENISHMENT,
                            .cause_ms = bought.last_ms,
                            .sku_ids = &item.events[0].sku_id,
                            .sku_count = 1};
    return rules->replenishment_purchases >= 2 &&
           bought.purchase_days >= rules->replenishment_purchases &&
           item.events[item.count - 1].kind != CUSTOMER_EVENT_DISMISS &&
           search->now_ms >= bought.next_ms - lead_ms &&
           search->now_ms <= bought.next_ms + OVERDUE_INTERVALS_MAX * interval_ms &&
           !search_done(search, out);
}

static int event_by_item(const void *left, const void *right)
{
    const struct activity_event *a = left, *b = right;
    if (a->sku_hash != b->sku_hash) {
        return a->sku_hash < b->sku_hash ? -1 : 1;
    }
    return a->order < b->order ? -1 : a->order > b->order;
}

static int candidate_newest_first(const void *left, const void *right)
{
    const struct trigger *a = left, *b = right;
    if (a->cause_ms != b->cause_ms) {
        return a->cause_ms > b->cause_ms ? -1 : 1;
    }
    return slice_compare(a->sku_ids[0], b->sku_ids[0]);
}

/* Adds the newest `limit` of the candidates that `judge` finds. `events` are sorted by item. */
static void search_items(struct search *search, const struct activity_event *events,
                         size_t count, size_t limit,
                         bool (*judge)(const struct search *, struct item,
                                       struct trigger *))
{
    struct trigger *all = arena_alloc(search->arena, (count + 1) * sizeof *all);
    size_t found = 0;
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && events[end].sku_hash == events[first].sku_hash) {
            end++;
        }
        found += judge(search, (struct item){events + first, end - first}, &all[found]);
    }
    qsort(all, found, sizeof *all, candidate_newest_first);
    for (size_t i = 0; i < found && i < limit; i++) {
        search->found.triggers[search->found.trigger_count++] = all[i];
    }
}

static void search_each_item(struct search *search)
{
    struct activity_event *events =
        arena_alloc(search->arena, (search->count + 1) * sizeof *events);
    uint32_t count = 0;
    for (size_t i = 0; i < search->count; i++) {
        const struct activity_event *event = &search->events[i];
        if (event->sku_id.size > 0 && (event->kind == CUSTOMER_EVENT_WISHLIST ||
                                       event->kind == CUSTOMER_EVENT_DISMISS ||
                                       event->kind == CUSTOMER_EVENT_PURCHASE)) {
            events[count] = *event;
            events[count].order = count;
            count++;
        }
    }
    qsort(events, count, sizeof *events, event_by_item);
    search_items(search, events, count, CANDIDATE_WISHES_MAX, item_wish);
    search_items(search, events, count, CANDIDATE_REPLENISHMENTS_MAX, item_replenishment);
}

static void search_lapse(struct search *search)
{
    struct favourite *skus =
        arena_alloc(search->arena, (search->count + 1) * sizeof *skus);
    struct slice *ids = arena_alloc(search->arena, TRIGGER_SKUS_MAX * sizeof *ids);
    struct trigger lapse = {.kind = TRIGGER_LAPSING, .sku_ids = ids};
    size_t purchases = 0;
    for (size_t i = 0; i < search->count; i++) {
        if (activity_is_purchase(&search->events[i])) {
            skus[purchases++] = (struct favourite){search->events[i].sku_id, 1};
            lapse.cause_ms = search->events[i].at_ms;
        }
    }
    if (search->now_ms - lapse.cause_ms < search->rules->lapsing_ms) {
        return;
    }
    lapse.sku_count = (uint32_t)favourite_rank(skus, purchases, TRIGGER_SKUS_MAX);
    for (uint32_t i = 0; i < lapse.sku_count; i++) {
        ids[i] = skus[i].name;
    }
    search_add(search, &lapse);
}

struct trigger_state candidate_find(const struct activity_event *events, size_t count,
                                    const struct trigger_state *state,
                                    const struct trigger_rules *rules, int64_t now_ms,
                                    struct arena *arena)
{
    struct search search = {events, count, state, rules, now_ms, arena, {0}};
    search.found.triggers = arena_alloc(arena, CANDIDATES_MAX * sizeof(struct trigger));
    if (rules->cart_ms > 0) {
        search_cart(&search);
    }
    search_each_item(&search);
    if (rules->lapsing_ms > 0) {
        search_lapse(&search);
    }
    return search.found;
}
