/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which dated updates arrive does not matter. Line A only anchors the holds. */
#include "shard/inventory/level_history.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name) SHOP_CASE(arrival, FEATURE_LEVEL_3, name)

enum {
    MINUTE_MS = 60000,
};

static int64_t minute(int64_t number)
{
    return WORLD_START_MS + number * MINUTE_MS;
}

static void wait_until(struct shop *shop, int64_t number)
{
    shards_later(&shop->shards, minute(number) - shop_world(shop, 'B')->now_ms);
}

static enum status set_at(struct shop *shop, int64_t units, int64_t number)
{
    struct inventory_command command = shop_set_command(shop, "B@L1", units);
    command.stock_set.occurred_ms = minute(number);
    return shop_ask(shop, command);
}

static enum status adjust_at(struct shop *shop, int64_t delta, int64_t number)
{
    struct inventory_command command = shop_adjust_command(shop, "B@L1", delta);
    command.stock_adjust.occurred_ms = minute(number);
    return shop_ask(shop, command);
}

static enum status order_at(struct shop *shop, struct inventory_hold_id id,
                            const char *items, int64_t number)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    command.order.all = items[0] == '\0' ? ORDER_SHIP : 0;
    command.order.occurred_ms = minute(number);
    return shop_ask(shop, command);
}

/* At the shard of B. */
static void count(struct shop *shop, struct inventory_command command)
{
    command.identity.anchor = shop_world(shop, 'B')->options.range.start;
    shop->outcome = *world_apply(shop_world(shop, 'B'), command);
    EXPECT_OK(shop->outcome.status);
}

static void count_start(struct shop *shop, bool at_submit)
{
    count(shop, (struct inventory_command){.kind = INVENTORY_COUNT_START,
                                           .count_start = {S("C"), S("L1"), at_submit}});
}

static void count_submit(struct shop *shop, int64_t units)
{
    const struct inventory_count_line line = {.sku_id = shop_sku(shop, 'B'),
                                              .counted = units};
    count(shop, (struct inventory_command){.kind = INVENTORY_COUNT_SUBMIT,
                                           .count_submit = {S("C"), &line, 1}});
}

static void count_close(struct shop *shop)
{
    count(shop, (struct inventory_command){.kind = INVENTORY_COUNT_CLOSE,
                                           .count_close = {S("C")}});
}

TEST(arrival, a_value_during_a_count_is_not_corrected_again)
{
    for (uint32_t level = FEATURE_LEVEL_2; level <= FEATURE_LEVEL_3; level++) {
        struct shop *shop = shop_open_at(1, level);
        shop_set(shop, "B@L1", 10);
        count_start(shop, false);
        shop_set(shop, "B@L1", 8);
        count_submit(shop, 8);
        count_close(shop);
        EXPECT_EQ(shop->outcome.count.superseded, level == FEATURE_LEVEL_3);
        EXPECT_LEVEL("B@L1", level == FEATURE_LEVEL_3 ? "8/0/0" : "6/0/0");
        shop_close(shop);
    }
}

SHOP_TEST(a_count_includes_the_sales_before_it_even_if_it_agrees_with_the_book)
{
    shop_set(shop, "B@L1", 10);
    for (int64_t round = 1; round <= 2; round++) {
        wait_until(shop, 10 * round);
        count_start(shop, false);
        count_submit(shop, 8);
        count_close(shop);
        EXPECT_OK(adjust_at(shop, -2, 10 * round - 1));
        EXPECT(shop->outcome.superseded);
        EXPECT_LEVEL("B@L1", "8/0/0");
    }
}

SHOP_TEST(a_count_at_submit_is_dated_at_its_last_submission)
{
    shop_set(shop, "B@L1", 10);
    count_start(shop, true);
    count_submit(shop, 3);
    shop_set(shop, "B@L1", 12);
    wait_until(shop, 10);
    count_submit(shop, 8);
    wait_until(shop, 20);
    EXPECT_OK(adjust_at(shop, -2, 5));
    EXPECT_OK(adjust_at(shop, -1, 15));
    count_close(shop);
    EXPECT_LEVEL("B@L1", "7/0/0");
}

TEST(arrival, a_count_is_exact_beyond_the_history_and_within_one_millisecond)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
    shop->reloads = false;
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, 10);
    count_start(shop, false);
    for (int64_t i = 1; i <= INT64_C(4) * LEVEL_HISTORY_EXACT; i++) {
        wait_until(shop, 60 * i);
        shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, i % 2 == 1 ? 1 : -1);
    }
    count_submit(shop, 8);
    count_close(shop);
    EXPECT_LEVEL("B@L1", "8/0/0");
    shop_close(shop);
}

TEST(arrival, a_sale_that_overtakes_its_receipt_is_remembered)
{
    for (unsigned order = 0; order < 6; order++) {
        struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
        for (unsigned i = 0; i < 3; i++) {
            unsigned next = (order + (order < 3 ? i : 2 * i)) % 3;
            EXPECT_OK(next == 0 ? set_at(shop, 1, -3)
                                : adjust_at(shop, next == 1 ? 5 : -3, (int64_t)next - 3));
        }
        EXPECT_LEVEL("B@L1", "3/0/0");
        shop_close(shop);
    }
}

SHOP_TEST(a_deficit_is_not_sold_and_ends_with_a_later_value)
{
    EXPECT_OK(adjust_at(shop, -3, -5));
    EXPECT_LEVEL("B@L1", "0/0/0");
    EXPECT_STATUS(shop_ask(shop, shop_adjust_command(shop, "B@L1", -1)),
                  STATUS_INSUFFICIENT_STOCK);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, 2);
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, "B:1")),
                  STATUS_INSUFFICIENT_STOCK);
    shop_set(shop, "B@L1", 0);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, 2);
    EXPECT_LEVEL("B@L1", "2/0/0");
}

TEST(arrival, level_2_refuses_a_dated_decrease_and_a_dated_shipment)
{
    struct shop *shop = shop_open(1);
    shop_set(shop, "B@L1", 1);
    EXPECT_STATUS(adjust_at(shop, -3, 0), STATUS_INSUFFICIENT_STOCK);
    EXPECT_STATUS(order_at(shop, shop_sell(shop, "B:1"), "ship B:1", 0), STATUS_INVALID);
    shop_close(shop);
}

SHOP_TEST(a_shipment_is_deducted_once_whenever_the_later_value_arrives)
{
    shop_set(shop, "A@L1", 100);
    for (int64_t round = 0; round < 4; round++) {
        int64_t now = 10 * round + 10, left = round < 2 ? 7 : 0;
        wait_until(shop, now);
        EXPECT_OK(set_at(shop, left + 3, now - 3));
        const struct inventory_hold_id id = shop_sell(shop, "A:1 B:3");
        for (int64_t turn = round; turn < round + 2; turn++) {
            EXPECT_OK(turn % 2 == 0 ? set_at(shop, left, now - 1)
                                    : order_at(shop, id, "", now - 2));
        }
        EXPECT_OK(order_at(shop, id, "", now - 2));
        EXPECT_HOLD(id, "fulfilled A:1@L1 shipped=1 B:3@L1 shipped=3");
        EXPECT_LEVEL("B@L1", left == 7 ? "7/0/0" : "0/0/0");
    }
}

SHOP_TEST(a_shipment_that_a_value_includes_keeps_its_allotment_used)
{
    EXPECT_OK(set_at(shop, 10, -3));
    shop_allot(shop, "B@L1", "web", 4);
    struct inventory_command command = shop_hold_command(shop, "B:3");
    command.hold_create.channel = S("web");
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(set_at(shop, 7, -1));
    EXPECT_OK(order_at(shop, id, "", -2));
    EXPECT_EQ(shop_level(shop, "B@L1").allotments[0].left, 1);
}

/* A loss removes a fully backordered line from the served heap, and a restart puts it back. */
TEST(arrival, an_undone_shipment_is_backordered_alike_after_a_restart)
{
    int64_t backordered[2];
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
        shop->reloads = restarts;
        shop_set(shop, "B@L1", 4);
        shop_allow_backorder(shop, "B@L1", 20);
        const struct inventory_hold_id id = shop_sell(shop, "B:2");
        wait_until(shop, 5);
        EXPECT_OK(order_at(shop, id, "ship B:2", 1));
        shop_adjust(shop, "B@L1", STOCK_BUCKET_SAFETY_STOCK, 5);
        (void)shop_sell(shop, "B:3");
        EXPECT_OK(set_at(shop, 1, 3));
        EXPECT_OK(order_at(shop, id, "unship B:2", 2));
        const struct inventory_hold *hold =
            shop_get(shop, INVENTORY_QUERY_HOLD, id)->holds;
        backordered[restarts] = hold->lines[hold->line_count - 1].backordered;
        shop_close(shop);
    }
    EXPECT_EQ(backordered[0], backordered[1]);
    EXPECT_EQ(backordered[0], 2);
}

/* --- Any mix, in any order ----------------------------------------------------------------- */

enum event_kind {
    EVENT_SET,
    EVENT_DELTA,
    EVENT_MOVE,
    EVENT_SHIP,
    EVENT_RETURN,
    EVENT_DAMAGED,
    EVENT_UNSHIP,
    EVENT_COUNT, /* one at most; it arrives when the count is closed */
};

enum {
    EVENTS = 14, /* event i occurs in minute i + 1 */
    SEEDS = 60,
    ORDERS_OF_ARRIVAL = 4,
};

struct event {
    enum event_kind kind;
    unsigned at, to; /* L1 or L2 */
    enum stock_bucket bucket, to_bucket;
    int64_t units;
};

static const char *const levels[] = {"B@L1", "B@L2"};

static struct event event_draw(struct rng *rng)
{
    struct event event = {.kind = (enum event_kind)rng_below(rng, EVENT_COUNT),
                          .at = (unsigned)rng_below(rng, 2),
                          .to = (unsigned)rng_below(rng, 2),
                          .bucket = STOCK_BUCKET_ON_HAND,
                          .to_bucket = (enum stock_bucket)(1 + rng_below(rng, 4)),
                          .units = 1 + (int64_t)rng_below(rng, 6)};
    if (rng_below(rng, 3) == 0) {
        event.bucket = (enum stock_bucket)(1 + rng_below(rng, 4));
    }
    if (event.kind == EVENT_DELTA && rng_below(rng, 3) > 0) {
        event.units = -event.units;
    }
    event.to = event.bucket == event.to_bucket ? !event.at : event.to;
    return event;
}

static void model_add(int64_t *buckets, enum stock_bucket bucket, int64_t units)
{
    buckets[bucket] += units;
    if (bucket == STOCK_BUCKET_DAMAGED || bucket == STOCK_BUCKET_QUALITY_CONTROL) {
        buckets[STOCK_BUCKET_ON_HAND] += units;
    }
}

/* What the manual says, for events in the order of their times. */
static void model_apply(int64_t model[2][STOCK_BUCKET_COUNT], const struct event *event)
{
    if (event->kind == EVENT_SET) {
        model[event->at][event->bucket] = event->units;
    } else if (event->kind == EVENT_COUNT) {
        model[0][STOCK_BUCKET_ON_HAND] = event->units;
    } else if (event->kind == EVENT_DELTA) {
        model[event->at][event->bucket] += event->units;
    } else if (event->kind == EVENT_MOVE) {
        model_add(model[event->at], event->bucket, -event->units);
        model_add(model[event->to], event->to_bucket, event->units);
    } else {
        int64_t units = event->kind == EVENT_SHIP ? -2 : 2;
        model_add(model[0],
                  event->kind == EVENT_DAMAGED ? STOCK_BUCKET_DAMAGED
                                               : STOCK_BUCKET_ON_HAND,
                  units);
        model[0][STOCK_BUCKET_COMMITTED] +=
            event->kind == EVENT_SHIP || event->kind == EVENT_UNSHIP ? units : 0;
    }
}

static void event_send(struct shop *shop, struct inventory_hold_id id,
                       const struct event *event, int64_t number)
{
    static const char *const items[] = {[EVENT_SHIP] = "ship B:2",
                                        [EVENT_RETURN] = "return B:2",
                                        [EVENT_DAMAGED] = "damaged B:2",
                                        [EVENT_UNSHIP] = "unship B:2"};
    struct inventory_command command = shop_set_command(shop, levels[event->at], 0);
    if (event->kind == EVENT_COUNT) {
        count_submit(shop, event->units);
        count_close(shop);
        return;
    }
    if (event->kind == EVENT_SET) {
        command.stock_set.mask = 1U << event->bucket;
        command.stock_set.buckets[event->bucket] = event->units;
        command.stock_set.occurred_ms = minute(number);
    } else if (event->kind == EVENT_DELTA) {
        command = shop_adjust_command(shop, levels[event->at], event->units);
        command.stock_adjust.bucket = event->bucket;
        command.stock_adjust.occurred_ms = minute(number);
    } else if (event->kind == EVENT_MOVE) {
        command = (struct inventory_command){
            .kind = INVENTORY_STOCK_MOVE,
            .stock_move = {shop_sku(shop, 'B'), S(levels[event->at] + 2), event->bucket,
                           S(levels[event->to] + 2), event->to_bucket, event->units,
                           .occurred_ms = minute(number)}};
    } else {
        command = shop_order_command(shop, id, items[event->kind]);
        command.order.occurred_ms = minute(number);
    }
    EXPECT_OK(shop_ask(shop, command));
}

/* An order of 60 units of which 30 have shipped, and then 2 on hand. */
static struct inventory_hold_id events_prepare(struct shop *shop)
{
    shop_set(shop, "A@L1", 1);
    shop_set(shop, "B@L1", 60);
    shop_set(shop, "B@L2", 0);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:60");
    EXPECT_OK(shop_order(shop, id, "ship B:30"));
    shop_set(shop, "B@L1", 2);
    return id;
}

/* Some of the events from before the count arrive before it starts; the others after the last. */
static void events_deliver(struct shop *shop, const struct event *events,
                           unsigned counted, struct rng *rng)
{
    const struct inventory_hold_id id = events_prepare(shop);
    unsigned order[EVENTS] = {0};
    bool sent[EVENTS] = {false};
    for (unsigned i = 0; i < EVENTS; i++) {
        unsigned place = (unsigned)rng_below(rng, i + 1);
        order[i] = order[place];
        order[place] = i;
    }
    wait_until(shop, counted + 1);
    for (unsigned i = 0; i < EVENTS; i++) {
        sent[i] = order[i] < counted && rng_below(rng, 2) == 0;
        if (sent[i]) {
            event_send(shop, id, &events[order[i]], order[i] + 1);
        }
    }
    count_start(shop, false);
    wait_until(shop, EVENTS + 1);
    for (unsigned i = 0; i < EVENTS; i++) {
        if (!sent[i]) {
            event_send(shop, id, &events[order[i]], order[i] + 1);
        }
    }
}

TEST(arrival, every_order_gives_the_buckets_of_the_order_in_time)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        int64_t model[2][STOCK_BUCKET_COUNT] = {
            {[STOCK_BUCKET_ON_HAND] = 2, [STOCK_BUCKET_COMMITTED] = 30}};
        struct event events[EVENTS];
        struct rng rng;
        rng_init(&rng, seed);
        unsigned counted = (unsigned)rng_below(&rng, EVENTS);
        for (unsigned i = 0; i < EVENTS; i++) {
            events[i] = i != counted ? event_draw(&rng)
                                     : (struct event){.kind = EVENT_COUNT,
                                                      .units = (int64_t)seed % 7};
            model_apply(model, &events[i]);
        }
        for (unsigned round = 0; round < ORDERS_OF_ARRIVAL; round++) {
            struct shop *shop = shop_open_at(1 + round % 2, FEATURE_LEVEL_3);
            shop->reloads = round == seed % ORDERS_OF_ARRIVAL;
            events_deliver(shop, events, counted, &rng);
            for (unsigned i = 0; i < 2 * STOCK_BUCKET_COUNT; i++) {
                int64_t balance = model[i % 2][i / 2];
                EXPECT_EQ(shop_level(shop, levels[i % 2]).buckets[i / 2],
                          balance > 0 ? balance : 0);
            }
            shop_close(shop);
        }
    }
}
