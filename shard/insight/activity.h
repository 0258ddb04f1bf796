/* SPDX-License-Identifier: Apache-2.0 */
/* Summaries of one customer's events. Call activity_settle first; the rest read its result. */
#ifndef SOUK_SHARD_INSIGHT_ACTIVITY_H
#define SOUK_SHARD_INSIGHT_ACTIVITY_H

#include "shard/base/sale.h"
#include "shard/customer/types.h"
#include "shard/insight/calendar.h"
#include "shard/insight/lifetime.h"

#define ACTIVITY_DAY_MS           CALENDAR_DAY_MS
#define ACTIVITY_FUNNEL_WINDOW_MS (30 * ACTIVITY_DAY_MS)

struct activity_event {
    int64_t at_ms;
    uint64_t sku_hash;
    struct slice sku_id;
    int64_t quantity; /* at least 1; after settling, what has not been undone */
    struct customer_money price;
    int64_t
        extra_nanos; /* of a purchase: what refunds have left beyond its units' price */
    enum customer_event_kind kind;
    bool
        counted; /* a cart removal that gives its quantity; one without undoes an addition */
    uint32_t order;   /* of recording; breaks ties in time */
    uint32_t session; /* a hash of a purchase's session id */
    uint32_t
        recorded_s; /* Unix time; of a copy, when it was copied. Only from a history walk. */
    uint64_t
        hold; /* identifies the order of a purchase, return or cancellation; 0: none */
    enum customer_event_origin origin;
    uint8_t author; /* enum customer_event_author */
    uint8_t rating; /* enum customer_rating */
    uint32_t actor; /* tells the actors of one person apart; 0 for the customer */
    bool
        retained; /* `price` is spent without units: a fee that was not refunded, a charge or a credit */
    /* Of an order's event from a file, which may list them in any order: its place among that order's. Else 0. */
    uint64_t imported;
    struct sale_value value; /* of an event that an order has made */
};

/* It borrows the SKU id. */
struct activity_event activity_event_of(const struct customer_event *event,
                                        uint32_t order);

/* The numbers are those of souk.v1.FunnelStage. */
enum activity_stage {
    ACTIVITY_INACTIVE = 1,
    ACTIVITY_BROWSING = 2,
    ACTIVITY_CART = 3,
    ACTIVITY_PURCHASED = 4,
};

struct activity {
    enum activity_stage stage;
    uint32_t purchase_days; /* if 0, so is the rest */
    int64_t first_ms;
    int64_t last_ms;
    int64_t next_ms; /* 0 with one purchase day */
    int32_t recency_days;
    struct lifetime_history history;
};

/* Applies returns and cart removals, counts each order once, and sorts by time. No event may be later than the `now_ms`
 * of activity_summarize. */
void activity_settle(struct activity_event *events, size_t count);
struct activity activity_summarize(const struct activity_event *events, size_t count,
                                   int64_t now_ms, struct slice calendar);
/* The stage after one more settled event within the funnel's window. */
enum activity_stage activity_advance(enum activity_stage stage,
                                     const struct activity_event *event);

static inline bool activity_is_purchase(const struct activity_event *event)
{
    return event->kind == CUSTOMER_EVENT_PURCHASE && event->quantity > 0;
}

/* The orders that begin at events[first] or later, and of which some unit is kept. Purchases without a hold
 * are one order if they have the same time and session. */
uint32_t activity_count_orders(const struct activity_event *events, size_t count,
                               size_t first);
/* Sums the purchases in the first currency after that of `*total`; start from a zeroed one.
 * False when none is left. Amounts saturate at INT64_MAX units. */
bool activity_next_spend(const struct activity_event *events, size_t count,
                         struct customer_money *total);
/* `money` times `factor`, to the nearest hundredth, halves away from zero. */
struct customer_money activity_scale(const struct customer_money *money, double factor);

#endif
