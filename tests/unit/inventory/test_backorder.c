/* SPDX-License-Identifier: Apache-2.0 */
/* Who gets a level's units at feature level 3, when features meet. Line A only anchors the hold. */
#include <stdio.h>

#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name) SHOP_CASE(backorder, FEATURE_LEVEL_3, name)

static void stock(struct shop *shop, int64_t units, int64_t limit)
{
    shop_set(shop, "A@L1", 100);
    shop_set(shop, "B@L1", units);
    shop_allow_backorder(shop, "B@L1", limit);
}

static enum status cart(struct shop *shop, const char *lines, const char *channel,
                        const struct inventory_hold_id *replaces)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_backorder = true;
    command.hold_create.channel = S(channel);
    command.hold_create.replaces = replaces;
    command.hold_create.replace_count = replaces != NULL;
    return shop_ask(shop, command);
}

static struct inventory_hold_id held(struct shop *shop, const char *lines,
                                     const char *channel,
                                     const struct inventory_hold_id *replaces)
{
    EXPECT_OK(cart(shop, lines, channel, replaces));
    return shop->outcome.hold.hold_id;
}

static void receive(struct shop *shop, int64_t units)
{
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, units);
}

SHOP_TEST(units_under_inspection_or_damaged_do_not_ship)
{
    stock(shop, 1, 0);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:1");
    for (enum stock_bucket bucket = STOCK_BUCKET_DAMAGED;
         bucket <= STOCK_BUCKET_QUALITY_CONTROL; bucket++) {
        shop_adjust(shop, "B@L1", bucket, 1);
        EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, id),
                      STATUS_INSUFFICIENT_STOCK);
        EXPECT_EQ(shop->outcome.shortages[0].available, 0);
        shop_adjust(shop, "B@L1", bucket, -1);
    }
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
}

SHOP_TEST(a_backorder_leaves_another_channels_units_to_it)
{
    stock(shop, 4, 4);
    shop_allot(shop, "B@L1", "web", 4);
    const struct inventory_hold_id other = held(shop, "A:1 B:4", "store", NULL);
    EXPECT_HOLD(other, "held A:1@L1 B:4@L1 backordered=4");
    EXPECT_STATUS(cart(shop, "A:1 B:1", "store", NULL), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop_level(shop, "B@L1").allotments[0].available, 4);
    EXPECT_HOLD(held(shop, "A:1 B:3", "web", NULL), "held A:1@L1 B:3@L1");
    receive(shop, 2);
    EXPECT_HOLD(other, "held A:1@L1 B:4@L1 backordered=2");
    shop_allot(shop, "B@L1", "web", 0);
    EXPECT_HOLD(other, "held A:1@L1 B:4@L1 backordered=1");
}

SHOP_TEST(allotted_units_that_arrive_pass_an_older_backorder_of_another_channel)
{
    stock(shop, 0, 10);
    shop_allot(shop, "B@L1", "web", 4);
    const struct inventory_hold_id other = held(shop, "A:1 B:2", "", NULL);
    const struct inventory_hold_id web = held(shop, "A:1 B:3", "web", NULL);
    receive(shop, 5);
    EXPECT_HOLD(web, "held A:1@L1 B:3@L1");
    EXPECT_HOLD(other, "held A:1@L1 B:2@L1 backordered=1");
    receive(shop, -2);
    EXPECT_HOLD(web, "held A:1@L1 B:3@L1");
    EXPECT_HOLD(other, "held A:1@L1 B:2@L1 backordered=2");
}

SHOP_TEST(a_backorder_leaves_the_safety_stock)
{
    stock(shop, 5, 10);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_SAFETY_STOCK, 2);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:5");
    EXPECT_HOLD(id, "committed A:1@L1 B:5@L1 backordered=2");
    shop_adjust(shop, "B@L1", STOCK_BUCKET_SAFETY_STOCK, -1);
    EXPECT_HOLD(id, "committed A:1@L1 B:5@L1 backordered=1");
}

SHOP_TEST(a_reversed_receipt_makes_the_newest_backorder_wait_again)
{
    stock(shop, 4, 10);
    const struct inventory_hold_id first = shop_sell(shop, "A:1 B:4");
    const struct inventory_hold_id second = shop_sell(shop, "A:1 B:4");
    const struct inventory_hold_id third = shop_sell(shop, "A:1 B:2");
    receive(shop, 6);
    EXPECT_HOLD(third, "committed A:1@L1 B:2@L1");
    receive(shop, -3);
    EXPECT_HOLD(third, "committed A:1@L1 B:2@L1 backordered=2");
    EXPECT_HOLD(second, "committed A:1@L1 B:4@L1 backordered=1");
    receive(shop, -3);
    EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, second),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, first));
    receive(shop, 4);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, second));
    EXPECT_HOLD(third, "committed A:1@L1 B:2@L1 backordered=2");
}

SHOP_TEST(a_replaced_cart_keeps_its_place)
{
    stock(shop, 0, 20);
    struct inventory_hold_id first = held(shop, "A:1 B:2", "", NULL);
    const struct inventory_hold_id second = held(shop, "A:1 B:2", "", NULL);
    static const char *const carts[] = {"A:2 B:2", "A:1 B:3", "A:1 B:2"};
    for (size_t i = 0; i < sizeof carts / sizeof carts[0]; i++) {
        first = held(shop, carts[i], "", &first);
    }
    receive(shop, 2);
    EXPECT_HOLD(first, "held A:1@L1 B:2@L1");
    EXPECT_HOLD(second, "held A:1@L1 B:2@L1 backordered=2");
    first = held(shop, "A:3 B:2", "", &first);
    receive(shop, -1);
    EXPECT_HOLD(first, "held A:3@L1 B:2@L1 backordered=1");
}

/* Both lines of B inherit one place. A replica that has restarted must serve them as the others do. */
SHOP_TEST(lines_that_share_a_place_are_served_in_the_order_of_the_hold)
{
    stock(shop, 0, 20);
    shop_set(shop, "C@L1", 10);
    EXPECT_OK(shop_kit(shop, 'D', "B:2 C:1"));
    for (int reloads = 0; reloads < 2; reloads++) {
        shop->reloads = reloads;
        struct inventory_hold_id id = held(shop, "A:1 B:4", "", NULL);
        struct inventory_command command =
            shop_expand(shop, shop_hold_command(shop, "A:1 B:2 D:1"));
        command.hold_create.allow_backorder = true;
        command.hold_create.replaces = &id;
        command.hold_create.replace_count = 1;
        EXPECT_OK(shop_ask(shop, command));
        id = shop->outcome.hold.hold_id;
        receive(shop, 1);
        receive(shop, 1);
        EXPECT_HOLD(id,
                    "held A:1@L1 B:2@L1 D:1 backordered=1 B:2@L1 backordered=2 C:1@L1");
        receive(shop, 2);
        receive(shop, -1);
        receive(shop, -1);
        EXPECT_HOLD(id,
                    "held A:1@L1 B:2@L1 D:1 backordered=1 B:2@L1 backordered=2 C:1@L1");
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_RELEASE, id));
        receive(shop, -2);
    }
}

SHOP_TEST(a_cart_that_grows_keeps_its_place_only_for_the_units_that_it_had)
{
    stock(shop, 0, 40);
    shop->reloads = true;
    struct inventory_hold_id first = held(shop, "A:1 B:1", "", NULL);
    const struct inventory_hold_id second = held(shop, "A:1 B:2", "", NULL);
    first = held(shop, "A:1 B:4", "", &first);
    const struct inventory_hold_id third = held(shop, "A:1 B:2", "", NULL);
    first = held(shop, "A:1 B:9", "", &first);
    first = held(shop, "A:1 B:6", "", &first);
    receive(shop, 3);
    EXPECT_HOLD(first, "held A:1@L1 B:6@L1 backordered=5");
    EXPECT_HOLD(second, "held A:1@L1 B:2@L1");
    receive(shop, 6);
    EXPECT_HOLD(first, "held A:1@L1 B:6@L1 backordered=1");
    EXPECT_HOLD(third, "held A:1@L1 B:2@L1");
    receive(shop, -7);
    EXPECT_HOLD(first, "held A:1@L1 B:6@L1 backordered=5");
    EXPECT_HOLD(second, "held A:1@L1 B:2@L1 backordered=1");
    EXPECT_HOLD(third, "held A:1@L1 B:2@L1 backordered=2");
}

SHOP_TEST(the_places_of_a_grown_cart_last_through_a_merge_and_a_shipment)
{
    stock(shop, 0, 40);
    struct inventory_hold_id first = held(shop, "A:1 B:2", "", NULL);
    const struct inventory_hold_id second = held(shop, "A:1 B:2", "", NULL);
    first = held(shop, "A:1 B:5", "", &first);
    const struct inventory_hold_id merged = held(shop, "A:1", "", NULL);
    EXPECT_OK(shop_ask(shop, shop_merge_command(merged, first)));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, merged));
    receive(shop, 3);
    EXPECT_OK(shop_order(shop, merged, "ship B:2"));
    EXPECT_OK(shop_order(shop, merged, "cancel B:1"));
    receive(shop, 2);
    EXPECT_HOLD(second, "held A:1@L1 B:2@L1");
    receive(shop, -1);
    EXPECT_HOLD(second, "held A:1@L1 B:2@L1");
}

SHOP_TEST(a_cart_that_grows_very_often_does_not_jump_the_queue)
{
    stock(shop, 0, 200);
    struct inventory_hold_id first = held(shop, "A:1 B:1", "", NULL), other = first;
    for (int units = 2; units <= 20; units++) {
        char lines[32];
        (void)snprintf(lines, sizeof lines, "A:1 B:%d", units);
        other = held(shop, "A:1 B:1", "", NULL);
        first = held(shop, lines, "", &first);
    }
    receive(shop, 38);
    EXPECT_HOLD(other, "held A:1@L1 B:1@L1");
    EXPECT_HOLD(first, "held A:1@L1 B:20@L1 backordered=1");
}

SHOP_TEST(a_replaced_cart_keeps_units_that_were_allotted_since)
{
    stock(shop, 2, 20);
    const struct inventory_hold_id first = held(shop, "A:1 B:2", "", NULL);
    shop_allot(shop, "B@L1", "web", 2);
    EXPECT_HOLD(held(shop, "A:2 B:2", "", &first), "held A:2@L1 B:2@L1");
}

SHOP_TEST(watchers_hear_of_a_filled_backorder)
{
    stock(shop, 0, 10);
    (void)shop_sell(shop, "A:1 B:4");
    receive(shop, 3);
    receive(shop, -1);
    const struct inventory_answer *feed = world_read(
        shop_world(shop, 'A'),
        (struct inventory_query){.kind = INVENTORY_QUERY_HOLD_FEED, .from.index = 1});
    EXPECT_EQ(feed->hold_event_count, 4);
    for (uint32_t i = 2; i < 4; i++) {
        EXPECT_EQ(feed->hold_events[i].kind, HOLD_EVENT_BACKORDER_CHANGED);
        EXPECT_EQ(feed->hold_events[i].hold.lines[1].backordered, i - 1);
    }
}

SHOP_TEST(a_cart_from_two_locations_is_replaced_by_one_line)
{
    stock(shop, 1, 0);
    shop_set(shop, "B@L2", 1);
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:1@L1");
    EXPECT_OK(shop_ask(shop, shop_merge_command(id, shop_hold(shop, "B:1@L2"))));
    struct inventory_command command = shop_hold_command(shop, "A:1 B:2");
    command.hold_create.replaces = &id;
    command.hold_create.replace_count = 1;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HOLD(shop->outcome.hold.hold_id, "held A:1@L1 B:1@L1 B:1@L2");
    EXPECT_OK(shop_ask(shop, shop->last));
    EXPECT_EQ(shop->outcome.hold.line_count, 3);
}

SHOP_CASE(backorder, FEATURE_LEVEL_2, level_2_keeps_its_rules)
{
    stock(shop, 4, 4);
    shop_allot(shop, "B@L1", "web", 4);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:4");
    EXPECT_HOLD(id, "committed A:1@L1 B:4@L1");
    shop_adjust(shop, "B@L1", STOCK_BUCKET_DAMAGED, 1);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
}
