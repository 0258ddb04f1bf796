/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/activity.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "shard/insight/sku_places.h"

#define NANOS_PER_UNIT      1000000000
#define NANOS_PER_HUNDREDTH 10000000

__extension__ typedef __int128 wide_nanos;
#define NANOS_MAX ((wide_nanos)INT64_MAX * NANOS_PER_UNIT)

static int activity_by_time(const void *left, const void *right)
{
    const struct activity_event *a = left, *b = right;
    if (a->at_ms != b->at_ms) {
        return a->at_ms < b->at_ms ? -1 : 1;
    }
    if (a->imported != b->imported) {
        return a->imported - 1 < b->imported - 1 ? -1 : 1; /* 0 is last */
    }
    return a->order < b->order ? -1 : a->order > b->order;
}

/* A history is read newest first, and most were recorded in order. */
static void activity_sort(struct activity_event *events, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (activity_by_time(&events[i - 1], &events[i]) < 0) {
            qsort(events, count, sizeof *events, activity_by_time);
            return;
        }
    }
    for (size_t i = 0; i < count / 2; i++) {
        struct activity_event newer = events[i];
        events[i] = events[count - 1 - i];
        events[count - 1 - i] = newer;
    }
}

/* The id ends in ":version:number". */
static uint64_t activity_place_in_order(struct slice id)
{
    uint64_t version = 0, number = 0;
    for (size_t i = 0; i < id.size; i++) {
        version = id.data[i] == ':' ? number : version;
        number = id.data[i] == ':' ? 0 : number * 10 + (id.data[i] & 0xf);
    }
    return (version << 16) + number;
}

struct activity_event activity_event_of(const struct customer_event *event,
                                        uint32_t order)
{
    const enum customer_event_author author = customer_event_author(event);
    const bool redacted = customer_event_is_redacted(event);
    const enum customer_event_origin origin =
        redacted ? CUSTOMER_ORIGIN_PROFILE : event->origin;
    return (struct activity_event){
        .at_ms = event->occurred_ms,
        .sku_hash = event->sku_hash,
        .sku_id = redacted ? slice_of(NULL, 0) : event->sku_id,
        .quantity = event->quantity > 0 ? event->quantity : 1,
        .price = event->price,
        .kind = event->kind,
        .counted = event->kind == CUSTOMER_EVENT_CART_REMOVE && event->quantity > 0,
        .order = order,
        .session = event->kind == CUSTOMER_EVENT_PURCHASE && event->session_id.size > 0
                       ? (uint32_t)hash64(event->session_id, 0)
                       : 0,
        .hold = event->hold_id.low,
        .origin = origin,
        .author = (uint8_t)author,
        .rating = (uint8_t)customer_event_rating(event),
        .imported = author == CUSTOMER_AUTHOR_ORDER && event->line != 0
                        ? activity_place_in_order(event->event_id)
                        : 0,
        .value = author == CUSTOMER_AUTHOR_ORDER && event->detail.size > 0
                     ? sale_value_parse(event->detail)
                     : (struct sale_value){0},
        .actor = origin != CUSTOMER_ORIGIN_OWN ? (uint32_t)event->customer.low | 1 : 0};
}

/* An order's own purchases replace those that a shop sent for it, under whichever id of the person. */
static void activity_drop_replaced(struct activity_event *events, size_t count)
{
    struct sku_places places;
    bool *reported = memory_zalloc(count * sizeof *reported); /* by order */
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        if (events[i].author == CUSTOMER_AUTHOR_ORDER &&
            events[i].kind == CUSTOMER_EVENT_PURCHASE) {
            reported[sku_places_add(&places, events[i].hold)] = true;
        }
    }
    for (size_t i = 0; i < count; i++) {
        struct activity_event *event = &events[i];
        bool replaceable = event->author == CUSTOMER_AUTHOR_UNDO ||
                           (event->author == CUSTOMER_AUTHOR_SHOP &&
                            event->kind == CUSTOMER_EVENT_PURCHASE);
        if (event->hold != 0 && replaceable &&
            reported[sku_places_add(&places, event->hold)]) {
            event->quantity = 0;
        }
    }
    sku_places_close(&places);
    free(reported);
}

/* An order that has moved between two ids of the person is settled under each by itself. */
static void activity_separate_moved(struct activity_event *events, size_t count)
{
    struct sku_places places;
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        if (events[i].value.flags & SALE_MOVED) {
            (void)sku_places_add(&places, events[i].hold);
        }
    }
    const uint32_t moved = places.count;
    for (size_t i = 0; moved > 0 && i < count; i++) {
        if (events[i].author == CUSTOMER_AUTHOR_ORDER &&
            sku_places_add(&places, events[i].hold) < moved) {
            events[i].hold += events[i].actor;
        }
    }
    sku_places_close(&places);
}

/* Other events of one order may be under two ids of the person too. Of each
 * kind, those of the id that came first count. */
static void activity_drop_repeats(struct activity_event *events, size_t count)
{
    struct sku_places places;
    uint32_t *actors = memory_alloc(count * sizeof *actors);
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        struct activity_event *event = &events[i];
        if (event->hold != 0 && event->quantity > 0) {
            uint32_t known = places.count,
                     place = sku_places_add(&places, hash_mix(event->hold + event->kind));
            actors[place] = place < known ? actors[place] : event->actor;
            event->quantity = actors[place] == event->actor ? event->quantity : 0;
        }
    }
    sku_places_close(&places);
    free(actors);
}

static wide_nanos activity_nanos(const struct customer_money *money)
{
    return (wide_nanos)money->units * NANOS_PER_UNIT + money->nanos;
}

static void activity_set_amount(struct customer_money *money, wide_nanos nanos)
{
    nanos = nanos > NANOS_MAX ? NANOS_MAX : nanos < -NANOS_MAX ? -NANOS_MAX : nanos;
    money->units = (int64_t)(nanos / NANOS_PER_UNIT);
    money->nanos = (int32_t)(nanos % NANOS_PER_UNIT);
}

/* What the event's units are worth; it saturates. */
static wide_nanos activity_amount(const struct activity_event *event)
{
    if (event->quantity <= 0) {
        return event->retained ? activity_nanos(&event->price) : 0;
    }
    wide_nanos price = activity_nanos(&event->price);
    wide_nanos most = NANOS_MAX / event->quantity;
    return price > most    ? NANOS_MAX
           : price < -most ? -NANOS_MAX
                           : price * event->quantity + event->extra_nanos;
}

/* Takes units from a stack of events, and returns those that it did not find. `*top` and the elements
 * of `earlier` are 1 + an event's index, or 0 at the bottom. Adds their worth to `*amount`. */
static int64_t activity_take(struct activity_event *events, const size_t *earlier,
                             size_t *top, int64_t units, wide_nanos *amount)
{
    while (units > 0 && *top != 0) {
        int64_t *standing = &events[*top - 1].quantity;
        int64_t taken = units < *standing ? units : *standing;
        *amount += activity_amount(&events[*top - 1]);
        *standing -= taken;
        *amount -= activity_amount(&events[*top - 1]);
        units -= taken;
        *top = *standing > 0 ? *top : earlier[*top - 1];
    }
    return units;
}

/* An order says what it refunded, which may differ from the price of the newest units. The
 * difference stays with the units that are left. */
static void activity_undo_order(struct activity_event *events, const size_t *earlier,
                                size_t *top, struct activity_event *correction)
{
    wide_nanos difference = -activity_amount(correction);
    correction->quantity =
        activity_take(events, earlier, top, correction->quantity, &difference);
    if (*top == 0 || correction->author != CUSTOMER_AUTHOR_ORDER) {
        return;
    }
    struct activity_event *left = &events[*top - 1];
    difference += left->extra_nanos;
    if (correction->price.currency[0] != '\0' &&
        strcmp(correction->price.currency, left->price.currency) == 0 &&
        difference == (int64_t)difference) {
        left->extra_nanos = (int64_t)difference;
    }
}

/* A correction that names an order undoes that order's purchases, whose price may differ from that of
 * later ones. It keeps the units that it finds no purchase for. */
static void activity_undo_orders(struct activity_event *events, size_t count)
{
    struct sku_places places;
    size_t *newest =
        memory_zalloc(count * sizeof *newest); /* by order and SKU: 1 + a purchase */
    size_t *earlier =
        memory_zalloc(count * sizeof *earlier); /* by purchase: the one before it */
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        struct activity_event *event = &events[i];
        if (event->hold == 0) {
            continue;
        }
        size_t *top = &newest[sku_places_add(&places, event->sku_hash ^ event->hold)];
        if (event->kind == CUSTOMER_EVENT_PURCHASE) {
            earlier[i] = *top;
            *top = i + 1;
        }
        if (customer_event_undoes_purchase(event->kind)) {
            activity_undo_order(events, earlier, top, event);
        }
    }
    sku_places_close(&places);
    free(newest);
    free(earlier);
}

/* One SKU of one order. */
struct stated_total {
    struct sale_value value; /* of the event that was recorded last */
    struct customer_money price;
    uint64_t order;
    wide_nanos kept, amount; /* of the purchases that stand */
    size_t last;             /* 1 + the last of those or, without any, of all */
};

static void activity_take_total(struct activity_event *purchase,
                                const struct stated_total *stated, bool last)
{
    const struct sale_value *value = &stated->value;
    const wide_nanos total =
        (wide_nanos)value->total_units * NANOS_PER_UNIT + value->total_nanos;
    const int64_t units = value->kept > 0 ? value->kept : 1;
    if (!(value->flags & SALE_HAS_TOTAL) || stated->kept != value->kept) {
        return; /* some of the order is not among these events, or the shop has sent a return ahead of it */
    }
    purchase->value = *value;
    if (stated->amount != total) {
        purchase->price = stated->price;
        activity_set_amount(&purchase->price, total / units);
        purchase->extra_nanos = last ? (int64_t)(total % units) : 0;
        purchase->retained = last && value->kept == 0;
    }
}

/* The purchases of an order that has changed are worth what its last event says. */
static void activity_apply_totals(struct activity_event *events, size_t count)
{
    struct sku_places places;
    struct stated_total *totals = memory_zalloc(count * sizeof *totals);
    sku_places_init(&places, count);
    for (size_t turn = 0; turn < 2 * count; turn++) {
        struct activity_event *event = &events[turn % count];
        const uint64_t order =
            event->imported != 0 ? event->imported : (UINT64_C(1) << 63) + event->order;
        const bool purchase = event->kind == CUSTOMER_EVENT_PURCHASE;
        if (event->hold == 0) {
            continue;
        }
        struct stated_total *stated =
            &totals[sku_places_add(&places, event->sku_hash ^ event->hold)];
        if (turn < count && event->author == CUSTOMER_AUTHOR_ORDER &&
            order >= stated->order) {
            stated->value = event->value;
            stated->price = event->price;
            stated->order = order;
        }
        if (turn < count && purchase) {
            stated->last =
                event->quantity > 0 || stated->kept == 0 ? turn + 1 : stated->last;
            stated->kept += event->quantity;
            stated->amount += activity_amount(event);
        } else if (purchase) {
            activity_take_total(event, stated, turn - count + 1 == stated->last);
        } else if (turn >= count && event->value.flags & SALE_MONEY &&
                   order == stated->order) {
            event->quantity = 0;
            event->retained = activity_nanos(&event->price) != 0;
            activity_set_amount(&event->price,
                                activity_nanos(&event->price) *
                                    (event->value.flags & SALE_CREDIT ? -1 : 1));
        }
    }
    sku_places_close(&places);
    free(totals);
}

/* A removal takes its units from the newest additions. Without a quantity it takes what is left of
 * the newest one. */
static void activity_undo_carts(struct activity_event *events, size_t count)
{
    struct sku_places places;
    size_t *newest = memory_zalloc(count * sizeof *newest); /* by SKU: 1 + an addition */
    size_t *earlier =
        memory_zalloc(count * sizeof *earlier); /* by addition: the one before it */
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        const struct activity_event *event = &events[i];
        if (event->kind != CUSTOMER_EVENT_CART_ADD &&
            event->kind != CUSTOMER_EVENT_CART_REMOVE) {
            continue;
        }
        size_t *top = &newest[sku_places_add(&places, event->sku_hash)];
        if (event->kind == CUSTOMER_EVENT_CART_ADD) {
            earlier[i] = *top;
            *top = event->quantity > 0 ? i + 1 : *top;
        } else if (*top != 0) {
            activity_take(events, earlier, top,
                          event->counted ? event->quantity : events[*top - 1].quantity,
                          &(wide_nanos){0});
        }
    }
    sku_places_close(&places);
    free(newest);
    free(earlier);
}

/* What later events of a SKU have yet to undo. */
struct undoing {
    int64_t returned
        [2]; /* without and with an order; the latter only of purchases without one */
};

static void activity_undo(struct activity_event *event, struct undoing *left)
{
    if (customer_event_undoes_purchase(event->kind)) {
        int64_t *returned = &left->returned[event->hold != 0];
        if (__builtin_add_overflow(*returned, event->quantity, returned)) {
            *returned = INT64_MAX;
        }
    } else if (event->kind == CUSTOMER_EVENT_PURCHASE) {
        for (size_t i = event->hold == 0 ? 2 : 1; i-- > 0;) {
            int64_t undone =
                left->returned[i] < event->quantity ? left->returned[i] : event->quantity;
            event->quantity -= undone;
            left->returned[i] -= undone;
        }
    }
}

void activity_settle(struct activity_event *events, size_t count)
{
    struct sku_places places;
    activity_sort(events, count);
    for (size_t i = 0; i < count; i++) {
        if (events[i].hold != 0 && events[i].actor != 0) {
            activity_drop_replaced(events, count);
            activity_separate_moved(events, count);
            activity_drop_repeats(events, count);
            break;
        }
    }
    for (size_t end = count; end > 0; end--) {
        if (events[end - 1].kind == CUSTOMER_EVENT_CART_REMOVE) {
            activity_undo_carts(events, end);
            break;
        }
    }
    const size_t all = count;
    while (count > 0 && !customer_event_undoes_purchase(events[count - 1].kind)) {
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        if (events[i].hold != 0 && customer_event_undoes_purchase(events[i].kind)) {
            activity_undo_orders(events, count);
            break;
        }
    }
    for (size_t i = 0; i < all; i++) {
        if (events[i].value.flags & (SALE_HAS_TOTAL | SALE_MONEY)) {
            activity_apply_totals(events, all);
            break;
        }
    }
    if (count == 0) {
        return;
    }
    struct undoing *skus = memory_zalloc(count * sizeof *skus);
    sku_places_init(&places, count);
    for (size_t i = count; i-- > 0;) {
        activity_undo(&events[i], &skus[sku_places_add(&places, events[i].sku_hash)]);
    }
    sku_places_close(&places);
    free(skus);
}

static bool activity_is_browsing(enum customer_event_kind kind)
{
    return kind == CUSTOMER_EVENT_VIEW || kind == CUSTOMER_EVENT_CLICK ||
           kind == CUSTOMER_EVENT_SEARCH || kind == CUSTOMER_EVENT_WISHLIST ||
           kind == CUSTOMER_EVENT_STORE_VISIT || kind == CUSTOMER_EVENT_CART_ADD;
}

enum activity_stage activity_advance(enum activity_stage stage,
                                     const struct activity_event *event)
{
    if (event->kind == CUSTOMER_EVENT_PURCHASE) {
        /* Even if it was returned later, it emptied the cart. */
        return event->quantity > 0 || stage == ACTIVITY_PURCHASED ? ACTIVITY_PURCHASED
                                                                  : ACTIVITY_BROWSING;
    }
    if (event->kind == CUSTOMER_EVENT_CART_ADD && event->quantity > 0) {
        return ACTIVITY_CART;
    }
    return stage != ACTIVITY_CART && activity_is_browsing(event->kind) ? ACTIVITY_BROWSING
                                                                       : stage;
}

struct activity activity_summarize(const struct activity_event *events, size_t count,
                                   int64_t now_ms, struct slice calendar)
{
    struct activity out = {.stage = ACTIVITY_INACTIVE};
    int64_t last_day = 0;
    for (size_t i = 0; i < count; i++) {
        const struct activity_event *event = &events[i];
        if (event->at_ms >= now_ms - ACTIVITY_FUNNEL_WINDOW_MS) {
            out.stage = activity_advance(out.stage, event);
        }
        if (!activity_is_purchase(event)) {
            continue;
        }
        int64_t day = calendar_day(calendar, event->at_ms);
        if (out.purchase_days == 0) {
            out.first_ms = event->at_ms;
            out.purchase_days = 1;
        } else if (day != last_day) {
            out.purchase_days++;
        }
        out.last_ms = event->at_ms;
        last_day = day;
    }
    if (out.purchase_days == 0) {
        return out;
    }
    int64_t repeats = out.purchase_days - 1;
    int64_t span_days = last_day - calendar_day(calendar, out.first_ms);
    out.recency_days = (int32_t)(calendar_day(calendar, now_ms) - last_day);
    out.next_ms = repeats > 0 ? out.last_ms + span_days * ACTIVITY_DAY_MS / repeats : 0;
    out.history =
        (struct lifetime_history){.repeats = (double)repeats,
                                  .last_day = (double)span_days,
                                  .age_days = (double)(span_days + out.recency_days)};
    return out;
}

uint32_t activity_count_orders(const struct activity_event *events, size_t count,
                               size_t first)
{
    struct sku_places orders;
    uint32_t earlier = 0;
    sku_places_init(&orders, count);
    for (size_t i = 0; i < count; i++) {
        const struct activity_event *event = &events[i];
        if (activity_is_purchase(event)) {
            (void)sku_places_add(
                &orders, hash_mix(event->hold != 0 ? event->hold
                                                   : hash_mix((uint64_t)event->at_ms) +
                                                         event->session));
        }
        earlier = i < first ? orders.count : earlier;
    }
    const uint32_t all = orders.count;
    sku_places_close(&orders);
    return all - earlier;
}

static void activity_add(struct customer_money *total, const struct activity_event *event)
{
    activity_set_amount(total, activity_nanos(total) + activity_amount(event));
}

bool activity_next_spend(const struct activity_event *events, size_t count,
                         struct customer_money *total)
{
    struct customer_money next = {0};
    for (size_t i = 0; i < count; i++) {
        const char *currency = events[i].price.currency;
        if (!(activity_is_purchase(&events[i]) || events[i].retained) ||
            strcmp(currency, total->currency) <= 0) {
            continue;
        }
        if (next.currency[0] == '\0' || strcmp(currency, next.currency) < 0) {
            next = events[i].price;
            activity_set_amount(&next, 0);
        }
        if (strcmp(currency, next.currency) == 0) {
            activity_add(&next, &events[i]);
        }
    }
    *total = next;
    return next.currency[0] != '\0';
}

struct customer_money activity_scale(const struct customer_money *money, double factor)
{
    struct customer_money out = *money;
    double hundredths =
        round((double)activity_nanos(money) * factor / NANOS_PER_HUNDREDTH);
    activity_set_amount(&out, (wide_nanos)hundredths * NANOS_PER_HUNDREDTH);
    return out;
}
