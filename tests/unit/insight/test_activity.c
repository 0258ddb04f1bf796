/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/activity.h"

#include "tests/lib/test.h"

#define DAY_MS INT64_C(86400000)
#define EVENT(what, day, sku, units)                                                     \
    .kind = CUSTOMER_EVENT_##what, .at_ms = (day)*DAY_MS, .sku_hash = (sku),             \
    .quantity = (units)

static struct activity summarize(struct activity_event *events, size_t count, int day)
{
    activity_settle(events, count);
    return activity_summarize(events, count, day * DAY_MS, (struct slice){0});
}

TEST(activity, counts_purchase_days_in_any_order_of_arrival)
{
    struct activity_event events[] = {{EVENT(PURCHASE, 130, 1, 1)},
                                      {EVENT(PURCHASE, 100, 1, 1)},
                                      {EVENT(PURCHASE, 110, 2, 1)},
                                      {EVENT(PURCHASE, 100, 2, 1)},
                                      {EVENT(VIEW, 90, 2, 1)}};
    struct activity found = summarize(events, 5, 137);
    EXPECT_EQ(found.purchase_days, 3);
    EXPECT_EQ(found.recency_days, 7);
    EXPECT_EQ(found.next_ms, 145 * DAY_MS);
    EXPECT_EQ((int)found.history.last_day, 30);
    EXPECT_EQ((int)found.history.age_days, 37);
}

TEST(activity, a_return_undoes_the_latest_earlier_purchases_of_its_sku)
{
    struct activity_event events[] = {
        {EVENT(PURCHASE, 1, 1, 3), .price = {"EUR", 10, 0}},
        {EVENT(PURCHASE, 2, 1, 1), .price = {"EUR", 100, 0}},
        {EVENT(RETURN, 3, 1, 2)},
        {EVENT(RETURN, 3, 2, 50)},
        {EVENT(PURCHASE, 4, 2, 1), .price = {"EUR", 1, 0}}};
    struct customer_money total = {0};
    EXPECT_EQ(summarize(events, 5, 5).purchase_days, 2);
    EXPECT(activity_next_spend(events, 5, &total));
    EXPECT_EQ(total.units, 21);
}

TEST(activity, an_orders_refund_lowers_spend_by_its_own_amount)
{
#define OF_ORDER .hold = 7, .author = CUSTOMER_AUTHOR_ORDER
    struct activity_event events[] = {
        {EVENT(PURCHASE, 1, 1, 3), OF_ORDER, .price = {"EUR", 13, 0}},
        {EVENT(PURCHASE, 2, 1, 2), OF_ORDER, .price = {"EUR", 20, 0}},
        {EVENT(RETURN, 3, 1, 1), OF_ORDER, .price = {"EUR", 13, 0}},
        {EVENT(CANCEL, 4, 1, 2), OF_ORDER, .price = {"EUR", 15, 0}}};
    struct customer_money total = {0};
    EXPECT_EQ(summarize(events, 4, 5).purchase_days, 1);
    EXPECT(activity_next_spend(events, 4, &total));
    EXPECT_EQ(total.units, 39 + 40 - 13 - 30);
}

TEST(activity, sums_each_currency_exactly_and_saturates)
{
    struct activity_event events[] = {
        {EVENT(PURCHASE, 1, 1, INT64_MAX), .price = {"USD", INT64_MAX, 0}},
        {EVENT(PURCHASE, 2, 1, 3), .price = {"EUR", 0, 700000001}},
        {EVENT(PURCHASE, 3, 1, 1)},
        {EVENT(PURCHASE, 4, 1, 1), .price = {"USD", 1, 0}},
        {EVENT(CART_ADD, 5, 1, 1), .price = {"GBP", 1, 0}}};
    struct customer_money total = {0};
    EXPECT(activity_next_spend(events, 5, &total));
    EXPECT_STRING(total.currency, "EUR");
    EXPECT_EQ(total.units, 2);
    EXPECT_EQ(total.nanos, 100000003);
    EXPECT_EQ(activity_scale(&total, 0.127).nanos, 270000000);
    EXPECT(activity_next_spend(events, 5, &total));
    EXPECT_STRING(total.currency, "USD");
    EXPECT_EQ(total.units, INT64_MAX);
    EXPECT_EQ(activity_scale(&total, 300).units, INT64_MAX);
    EXPECT(!activity_next_spend(events, 5, &total));
}

TEST(activity, follows_the_funnel)
{
    struct activity_event events[] = {
        {EVENT(IMPRESSION, 1, 1, 1)}, {EVENT(VIEW, 2, 1, 1)},
        {EVENT(CART_ADD, 3, 1, 1)},   {EVENT(VIEW, 4, 2, 1)},
        {EVENT(PURCHASE, 5, 1, 1)},   {EVENT(CART_ADD, 6, 2, 1)},
        {EVENT(CART_REMOVE, 7, 2, 1)}};
    const enum activity_stage stages[] = {
        ACTIVITY_INACTIVE,  ACTIVITY_BROWSING, ACTIVITY_CART,    ACTIVITY_CART,
        ACTIVITY_PURCHASED, ACTIVITY_CART,     ACTIVITY_BROWSING};
    for (size_t i = 0; i < 7; i++) {
        EXPECT_EQ(summarize(events, i + 1, 7).stage, stages[i]);
    }
    EXPECT_EQ(summarize(events, 7, 38).stage, ACTIVITY_INACTIVE);
}

TEST(activity, a_cart_counts_units)
{
    static const struct {
        int64_t steps
            [4]; /* above 0: added; below: removed; 0: a removal without a quantity */
        size_t count;
        int64_t left;
    } cases[] = {{{1, 1, -2}, 3, 0},    {{3, -1}, 2, 2},    {{2, 3, 0}, 3, 2},
                 {{2, 3, -1, 0}, 4, 2}, {{1, -5, 1}, 3, 1}, {{2, 3, -3, 0}, 4, 0}};
    for (size_t c = 0; c < sizeof cases / sizeof cases[0]; c++) {
        struct activity_event events[4];
        int64_t left = 0;
        for (uint32_t i = 0; i < cases[c].count; i++) {
            int64_t step = cases[c].steps[i];
            const struct customer_event event = {
                .kind = step > 0 ? CUSTOMER_EVENT_CART_ADD : CUSTOMER_EVENT_CART_REMOVE,
                .quantity = step > 0 ? step : -step};
            events[i] = activity_event_of(&event, i);
        }
        EXPECT_EQ(summarize(events, cases[c].count, 1).stage,
                  cases[c].left > 0 ? ACTIVITY_CART : ACTIVITY_BROWSING);
        for (size_t i = 0; i < cases[c].count; i++) {
            left += events[i].kind == CUSTOMER_EVENT_CART_ADD ? events[i].quantity : 0;
        }
        EXPECT_EQ(left, cases[c].left);
    }
}

TEST(activity, an_order_settles_alike_when_a_file_lists_it_backwards)
{
    static const struct {
        const char *id, *detail;
        enum customer_event_kind kind;
    } rows[] = {
        {"order:af:10:1", "kept=2 total=49.01", CUSTOMER_EVENT_PURCHASE},
        {"order:af:9:2", "kept=0 total=0.00", CUSTOMER_EVENT_CANCEL},
        {"order:af:9:1", "kept=2 total=50.00 cost=1.00", CUSTOMER_EVENT_PURCHASE}};
    struct activity_event settled[3];
    struct customer_money total = {0};
    for (uint32_t i = 0; i < 3; i++) {
        settled[i] = activity_event_of(
            &(struct customer_event){.event_id = slice_from_string(rows[i].id),
                                     .detail = slice_from_string(rows[i].detail),
                                     .kind = rows[i].kind,
                                     .quantity = 2,
                                     .price = {"EUR", 25, 0},
                                     .hold_id = {1, 1},
                                     .line = i + 1},
            i);
    }
    activity_settle(settled, 3);
    EXPECT(activity_next_spend(settled, 3, &total));
    EXPECT_EQ(total.units * 100 + total.nanos / 10000000, 4901);
}
