/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/trigger/candidate.h"

#include <stdlib.h>

#include "shard/base/sorted.h"
#include "shard/insight/favourite.h"
#include "shard/insight/interest.h"

/* A welcome or a message about a purchase is dropped once it has waited so long. */
#define GREETING_WAIT_MAX_MS (7 * ACTIVITY_DAY_MS)
/* A login or an upgrade brings events into a history. What they made due longer ago is old history. */
#define JOINED_LATE_MAX_MS ACTIVITY_DAY_MS
#define ORDER_LATE_MAX_MS  (INT64_C(60) * 60 * 1000)

enum {
    /* A replenishment is dropped once it is overdue by so many intervals. */
    OVERDUE_INTERVALS_MAX = 2,
};

struct search {
    const struct activity_event *events;
    size_t count;
    struct trigger_merges merges;
    const struct trigger_state *state;
    const struct trigger_rules *rules;
    int64_t now_ms;
    struct arena *arena;
    struct trigger_state found;
    uint64_t *dismissed; /* hashes of SKUs, ascending */
    size_t dismissed_count;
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

/* Returns the number of events, which are in the arena. */
static size_t search_interest(const struct search *search, enum interest interest,
                              const struct activity_event ***out_events)
{
    *out_events = (const struct activity_event **)arena_alloc(
        search->arena, (search->count + 1) * sizeof(void *));
    return interest_find(interest, search->events, search->count, search->now_ms,
                         *out_events, search->count);
}

static void search_dismissed(struct search *search)
{
    const struct activity_event **events;
    size_t count = search_interest(search, INTEREST_DISMISSED, &events);
    search->dismissed =
        arena_alloc(search->arena, (count + 1) * sizeof *search->dismissed);
    for (size_t i = 0; i < count; i++) {
        search->dismissed[i] = events[i]->sku_hash;
    }
    qsort(search->dismissed, count, sizeof *search->dismissed, compare_u64);
    search->dismissed_count = count;
}

static bool search_may_name(const struct search *search,
                            const struct activity_event *event)
{
    return event->sku_id.size > 0 &&
           bsearch(&event->sku_hash, search->dismissed, search->dismissed_count,
                   sizeof *search->dismissed, compare_u64) == NULL;
}

/* What was due before its kind was switched on never fires. */
static bool search_is_due(const struct search *search, const struct trigger *candidate,
                          int64_t due_ms)
{
    return due_ms <= search->now_ms &&
           due_ms >= search->rules->since_ms[candidate->kind] &&
           !search_done(search, candidate);
}

/*
 * Whether an event of another id of the person joined the history too late for a trigger that was due at
 * `due_ms`. A merged account has had its own triggers. Release 0.2 left sub-profiles out, and a kind that
 * it switched on has no time that would tell their old events from new ones. An order that was
 * recorded long after it was placed causes nothing that was due before then.
 */
static bool search_joined_late(const struct search *search, enum trigger_kind kind,
                               const struct activity_event *event, int64_t due_ms)
{
    const int64_t recorded_ms = (int64_t)event->recorded_s * 1000;
    if (event->author == CUSTOMER_AUTHOR_ORDER && event->origin != CUSTOMER_ORIGIN_COPY &&
        due_ms < recorded_ms && event->at_ms < recorded_ms - ORDER_LATE_MAX_MS) {
        return true;
    }
    if (event->origin == CUSTOMER_ORIGIN_OWN) {
        return false;
    }
    int64_t joined_ms = event->origin != CUSTOMER_ORIGIN_PROFILE ? recorded_ms
                        : search->rules->since_ms[kind] == 0     ? search->now_ms
                                                                 : 0;
    return due_ms < search->merges.last_ms || due_ms < joined_ms - JOINED_LATE_MAX_MS;
}

static void search_add(struct search *search, const struct trigger *candidate)
{
    if (!trigger_is_withdrawn(candidate)) {
        search->found.triggers[search->found.trigger_count++] = *candidate;
    }
}

static void search_cart(struct search *search)
{
    struct slice *ids = arena_alloc(search->arena, TRIGGER_SKUS_MAX * sizeof *ids);
    struct trigger cart = {.kind = TRIGGER_ABANDONED_CART, .sku_ids = ids};
    const struct activity_event **items, *cause = NULL;
    int64_t changed_ms = 0;
    for (size_t i = search->count; i-- > 0 && cart.cause_ms == 0;) {
        const struct activity_event *event = &search->events[i];
        bool added = event->kind == CUSTOMER_EVENT_CART_ADD;
        if (changed_ms == 0 && (added || event->kind == CUSTOMER_EVENT_CART_REMOVE)) {
            changed_ms = event->at_ms;
        }
        cart.cause_ms = added ? event->at_ms : 0;
        cause = event;
    }
    int64_t first_due_ms = cart.cause_ms + search->rules->cart_ms;
    if (cause == NULL || search_joined_late(search, cart.kind, cause, first_due_ms) ||
        !search_is_due(search, &cart, changed_ms + search->rules->cart_ms)) {
        return;
    }
    size_t count = search_interest(search, INTEREST_CART, &items);
    for (size_t i = 0; i < count && cart.sku_count < TRIGGER_SKUS_MAX; i++) {
        if (search_may_name(search, items[i]) &&
            !search_joined_late(search, cart.kind, items[i], first_due_ms)) {
            ids[cart.sku_count++] = items[i]->sku_id;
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

/* Somebody who bought before welcomes were switched on is not new, whatever their profile's age.
 * Nor is somebody whose merged account was old enough for a welcome of its own. */
static void search_welcome(struct search *search, int64_t created_ms)
{
    const struct trigger welcome = {.kind = TRIGGER_WELCOME, .cause_ms = created_ms};
    int64_t since_ms = search->rules->since_ms[TRIGGER_WELCOME];
    int64_t due_ms = created_ms + search->rules->welcome_ms;
    if (search->merges.created_ms != 0 &&
        search->merges.created_ms + search->rules->welcome_ms < search->merges.last_ms) {
        return;
    }
    for (size_t i = 0; i < search->count && search->events[i].at_ms < since_ms; i++) {
        if (search->events[i].kind == CUSTOMER_EVENT_PURCHASE) {
            return;
        }
    }
    if (created_ms >= since_ms && search->now_ms - due_ms <= GREETING_WAIT_MAX_MS &&
        search_is_due(search, &welcome, due_ms)) {
        search_add(search, &welcome);
    }
}

static void search_wishes(struct search *search)
{
    const struct activity_event **wishes;
    size_t count = search_interest(search, INTEREST_WISHLIST, &wishes);
    for (size_t i = 0; i < count && i < CANDIDATE_WISHES_MAX; i++) {
        struct trigger wish = {.kind = TRIGGER_BACK_IN_STOCK,
                               .cause_ms = wishes[i]->at_ms,
                               .sku_ids = &wishes[i]->sku_id,
                               .sku_count = 1};
        if (!search_joined_late(search, TRIGGER_PRICE_DROP, wishes[i], wish.cause_ms)) {
            wish.previous_price = wishes[i]->price;
        }
        search_add(search, &wish);
    }
}

/* One SKU's purchases, oldest first. */
struct item {
    const struct activity_event *events;
    size_t count;
};

static bool item_replenishment(const struct search *search, struct item item,
                               struct trigger *out)
{
    const struct trigger_rules *rules = search->rules;
    const struct activity bought =
        activity_summarize(item.events, item.count, search->now_ms, rules->calendar);
    int64_t interval_ms = bought.next_ms - bought.last_ms;
    /* A long lead must not call for an item that was only just bought. */
    int64_t lead_ms = rules->replenishment_lead_ms < interval_ms / 2
                          ? rules->replenishment_lead_ms
                          : interval_ms / 2;
    *out = (struct trigger){.kind = TRIGGER_REPLENISHMENT,
                            .cause_ms = bought.last_ms,
                            .sku_ids = &item.events[0].sku_id,
                            .sku_count = 1};
    for (size_t i = 0; i < item.count; i++) {
        if (search_joined_late(search, out->kind, &item.events[i],
                               bought.next_ms - lead_ms)) {
            return false;
        }
    }
    return bought.purchase_days >= rules->replenishment_purchases &&
           search->now_ms <= bought.next_ms + OVERDUE_INTERVALS_MAX * interval_ms &&
           search_is_due(search, out, bought.next_ms - lead_ms);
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

static void search_replenishments(struct search *search)
{
    struct activity_event *events =
        arena_alloc(search->arena, (search->count + 1) * sizeof *events);
    uint32_t count = 0;
    for (size_t i = 0; i < search->count; i++) {
        if (activity_is_purchase(&search->events[i]) &&
            search_may_name(search, &search->events[i])) {
            events[count] = search->events[i];
            events[count].order = count;
            count++;
        }
    }
    qsort(events, count, sizeof *events, event_by_item);
    struct trigger *all = arena_alloc(search->arena, (count + 1) * sizeof *all);
    size_t found = 0;
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && events[end].sku_hash == events[first].sku_hash) {
            end++;
        }
        found += item_replenishment(search, (struct item){events + first, end - first},
                                    &all[found]);
    }
    qsort(all, found, sizeof *all, candidate_newest_first);
    for (size_t i = 0; i < found && i < CANDIDATE_REPLENISHMENTS_MAX; i++) {
        search_add(search, &all[i]);
    }
}

/* Names the SKUs that were purchased most in the events [first, end). */
static void search_add_purchased(struct search *search, struct trigger candidate,
                                 size_t first, size_t end)
{
    struct favourite *skus = arena_alloc(search->arena, (end - first + 1) * sizeof *skus);
    struct slice *ids = arena_alloc(search->arena, TRIGGER_SKUS_MAX * sizeof *ids);
    size_t purchases = 0;
    for (size_t i = first; i < end; i++) {
        if (activity_is_purchase(&search->events[i]) &&
            search_may_name(search, &search->events[i])) {
            skus[purchases++] = (struct favourite){search->events[i].sku_id, 1};
        }
    }
    candidate.sku_ids = ids;
    candidate.sku_count = (uint32_t)favourite_rank(skus, purchases, TRIGGER_SKUS_MAX);
    for (uint32_t i = 0; i < candidate.sku_count; i++) {
        ids[i] = skus[i].name;
    }
    search_add(search, &candidate);
}

/* 1 + the index of the last purchase before `end` that stands; 0 if there is none. */
static size_t search_last_purchase(const struct search *search, size_t end)
{
    while (end > 0 && !activity_is_purchase(&search->events[end - 1])) {
        end--;
    }
    return end;
}

/* The newest purchase day that is due. Its cause is the day's first purchase, even if that was
 * undone, so that a day has one trigger. */
static void search_post_purchase(struct search *search)
{
    const struct trigger_rules *rules = search->rules;
    const struct activity_event *events = search->events;
    struct trigger day = {.kind = TRIGGER_POST_PURCHASE};
    size_t first = search->count, end;
    int64_t due_ms;
    do {
        end = search_last_purchase(search, first);
        if (end == 0) {
            return;
        }
        due_ms = events[end - 1].at_ms + rules->post_purchase_ms;
        int64_t date = calendar_day(rules->calendar, events[end - 1].at_ms);
        for (first = end;
             first > 0 && calendar_day(rules->calendar, events[first - 1].at_ms) == date;
             first--) {
            if (events[first - 1].kind == CUSTOMER_EVENT_PURCHASE) {
                day.cause_ms = events[first - 1].at_ms;
            }
        }
    } while (due_ms > search->now_ms);
    for (size_t i = first; i < end; i++) {
        if (activity_is_purchase(&events[i]) &&
            search_joined_late(search, day.kind, &events[i],
                               events[i].at_ms + rules->post_purchase_ms)) {
            first = i + 1;
        }
    }
    if (search->now_ms - due_ms <= GREETING_WAIT_MAX_MS &&
        search_is_due(search, &day, due_ms)) {
        search_add_purchased(search, day, first, end);
    }
}

static void search_lapse(struct search *search)
{
    size_t end = search_last_purchase(search, search->count);
    const struct trigger lapse = {
        .kind = TRIGGER_LAPSING, .cause_ms = end > 0 ? search->events[end - 1].at_ms : 0};
    int64_t due_ms = lapse.cause_ms + search->rules->lapsing_ms;
    if (end > 0 && search_is_due(search, &lapse, due_ms) &&
        !search_joined_late(search, lapse.kind, &search->events[end - 1], due_ms)) {
        search_add_purchased(search, lapse, 0, end);
    }
}

struct trigger_state candidate_find(const struct candidate_history *history,
                                    const struct trigger_state *state,
                                    const struct trigger_rules *rules, int64_t now_ms,
                                    struct arena *arena)
{
    struct search search = {.events = history->events,
                            .count = history->count,
                            .merges = history->merges,
                            .state = state,
                            .rules = rules,
                            .now_ms = now_ms,
                            .arena = arena};
    search.found.triggers = arena_alloc(arena, CANDIDATES_MAX * sizeof(struct trigger));
    search_dismissed(&search);
    if (rules->cart_ms > 0) {
        search_cart(&search);
    }
    if (rules->welcome_ms > 0) {
        search_welcome(&search, history->created_ms);
    }
    if (rules->back_in_stock || rules->price_drop_percent > 0) {
        search_wishes(&search);
    }
    if (rules->replenishment_purchases >= 2) {
        search_replenishments(&search);
    }
    if (rules->post_purchase_ms > 0) {
        search_post_purchase(&search);
    }
    if (rules->lapsing_ms > 0) {
        search_lapse(&search);
    }
    return search.found;
}
