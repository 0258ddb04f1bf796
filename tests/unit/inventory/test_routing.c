/* SPDX-License-Identifier: Apache-2.0 */
/* Which location an order's units come from, and changing that or a shipment afterwards. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/base/rng.h"
#include "shard/inventory/sourcing.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name) SHOP_CASE(routing, FEATURE_LEVEL_3, name)

static void stock_both(struct shop *shop, int64_t first, int64_t second)
{
    shop_set(shop, "A@L1", first);
    shop_set(shop, "B@L1", first);
    shop_set(shop, "A@L2", second);
    shop_set(shop, "B@L2", second);
}

static enum status whole(struct shop *shop, struct inventory_hold_id id,
                         enum order_action action, const char *to)
{
    struct inventory_command command = shop_order_command(shop, id, "");
    command.order.all = action;
    command.order.to_location_id = S(to);
    return shop_ask(shop, command);
}

SHOP_TEST(units_in_transit_are_sold_only_by_name)
{
    stock_both(shop, 5, 500);
    shop_locate(shop, "L2", LOCATION_TYPE_TRANSIT, (struct inventory_routing){0});
    EXPECT_HOLD(shop_hold(shop, "A:1 B:2"), "held A:1@L1 B:2@L1");
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, "A:1 B:4")),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_HOLD(shop_hold(shop, "A:1 B:4@L2"), "held A:1@L1 B:4@L2");
}

SHOP_TEST(priority_chooses_among_locations_that_have_enough)
{
    stock_both(shop, 50, 3);
    shop_locate(shop, "L2", LOCATION_TYPE_STORE,
                (struct inventory_routing){.priority = 1, .supplied_by = S("L1")});
    EXPECT_HOLD(shop_hold(shop, "A:4 B:3"), "held A:4@L1 B:3@L2");
}

SHOP_TEST(a_disabled_location_completes_its_orders_and_takes_no_new_ones)
{
    stock_both(shop, 50, 3);
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:1");
    shop_locate(shop, "L1", LOCATION_TYPE_WAREHOUSE,
                (struct inventory_routing){.disabled = true});
    EXPECT_HOLD(shop_hold(shop, "A:1 B:1"), "held A:1@L2 B:1@L2");
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, "A:1 B:1@L1")),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
}

SHOP_TEST(preferred_locations_come_first_while_they_have_enough)
{
    stock_both(shop, 50, 3);
    struct inventory_command command = shop_hold_command(shop, "A:4 B:3");
    command.hold_create.preferred = slice_of("L3\0L2", sizeof "L3\0L2");
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HOLD(shop->outcome.hold.hold_id, "held A:4@L1 B:3@L2");

    struct sourcing_option options[SOURCING_OPTIONS_MAX];
    const struct inventory *inventory = shop_world(shop, 'B')->inventory;
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_EQ(inventory_sourcing(inventory, &command.hold_create,
                                 &command.hold_create.lines[1], options),
              1);
    command.hold_create.replaces = &id;
    command.hold_create.replace_count = 1;
    EXPECT_EQ(inventory_sourcing(inventory, &command.hold_create,
                                 &command.hold_create.lines[1], options),
              2);
}

SHOP_TEST(an_order_moves_completely_or_not_at_all)
{
    stock_both(shop, 10, 2);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:3");
    EXPECT_STATUS(whole(shop, id, ORDER_MOVE, "L2"), STATUS_INSUFFICIENT_STOCK);
    EXPECT_LEVEL("A@L2", "2/0/0");
    EXPECT_OK(shop_order(shop, id, "ship B:1"));
    EXPECT_OK(whole(shop, id, ORDER_MOVE, "L2"));
    EXPECT_OK(whole(shop, id, ORDER_MOVE, "L2"));
    EXPECT_EQ(shop->outcome.hold.line_count, 4);
    EXPECT_LEVEL("A@L1", "10/0/0");
    EXPECT_LEVEL("B@L2", "2/0/2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_HOLD(id, "fulfilled A:0 B:1@L1 shipped=1 A:2@L2 shipped=2 B:2@L2 shipped=2");
}

SHOP_TEST(a_backorder_takes_stock_that_arrives_elsewhere)
{
    stock_both(shop, 1, 0);
    shop_allow_backorder(shop, "B@L1", 10);
    shop_allow_backorder(shop, "B@L2", 10);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:3@L1");
    EXPECT_STATUS(whole(shop, id, ORDER_MOVE, ""), STATUS_INSUFFICIENT_STOCK);
    shop_set(shop, "B@L2", 2);
    EXPECT_OK(whole(shop, id, ORDER_MOVE, ""));
    EXPECT_HOLD(id, "committed A:1@L1 B:1@L1 B:2@L2");
    EXPECT_STATUS(shop_order(shop, id, "move B:4"), STATUS_EXCEEDS_ORDER);
}

SHOP_TEST(an_undone_shipment_reopens_its_order)
{
    stock_both(shop, 5, 0);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:3");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_order(shop, id, "return B:1"));
    EXPECT_STATUS(shop_order(shop, id, "unship B:3"), STATUS_EXCEEDS_ORDER);
    EXPECT_OK(shop_order(shop, id, "unship B:1"));
    EXPECT_HOLD(id, "committed A:2@L1 shipped=2 B:2@L1 shipped=2 returned=1 B:1@L1");
    EXPECT_LEVEL("B@L1", "4/0/1");
    EXPECT_OK(whole(shop, id, ORDER_UNSHIP, ""));
    EXPECT_LEVEL("A@L1", "5/0/2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("A@L1", "3/0/0");
    EXPECT_LEVEL("B@L1", "3/0/0");
}

SHOP_TEST(undoing_a_shipment_leaves_cancelled_units_cancelled)
{
    stock_both(shop, 5, 0);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:3");
    EXPECT_OK(shop_order(shop, id, "ship B:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    EXPECT_OK(whole(shop, id, ORDER_UNSHIP, ""));
    EXPECT_HOLD(id, "committed A:2@L1 cancelled=2 B:2@L1 cancelled=2 B:1@L1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    EXPECT_LEVEL("A@L1", "5/0/0");
    EXPECT_LEVEL("B@L1", "5/0/0");
}

SHOP_TEST(returns_go_to_inspection_or_are_lost)
{
    stock_both(shop, 5, 0);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:3");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_order(shop, id, "inspect B:1 lost B:2 A:1"));
    EXPECT_STATUS(shop_order(shop, id, "return B:1"), STATUS_EXCEEDS_ORDER);
    EXPECT_LEVEL("A@L1", "4/0/0");
    EXPECT_LEVEL("B@L1", "3/0/0");
    EXPECT_EQ(shop_level(shop, "B@L1").available, 2);
}

SHOP_CASE(routing, FEATURE_LEVEL_2, level_2_refuses_the_new_actions)
{
    stock_both(shop, 5, 5);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:3");
    EXPECT_STATUS(whole(shop, id, ORDER_MOVE, "L2"), STATUS_INVALID);
    EXPECT_STATUS(shop_order(shop, id, "move B:1"), STATUS_INVALID);
}

static struct inventory_hold_id hold_in_pieces(struct shop *shop, const char *lines,
                                               struct slice preferred)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_split = true;
    command.hold_create.preferred = preferred;
    EXPECT_OK(shop_ask(shop, command));
    return shop->outcome.hold.hold_id;
}

static void stock_against_priority(struct shop *shop)
{
    stock_both(shop, 8, 4);
    shop_set(shop, "B@L3", 3);
    shop_locate(shop, "L2", LOCATION_TYPE_STORE,
                (struct inventory_routing){.priority = 1});
    shop_locate(shop, "L3", LOCATION_TYPE_STORE,
                (struct inventory_routing){.priority = 2});
}

SHOP_TEST(at_level_3_a_split_takes_the_fullest_first)
{
    stock_against_priority(shop);
    EXPECT_HOLD(hold_in_pieces(shop, "A:1 B:10", S("")), "held A:1@L2 B:8@L1 B:2@L3");
}

SHOP_CASE(routing, FEATURE_LEVEL_4, a_split_follows_priority)
{
    stock_against_priority(shop);
    EXPECT_HOLD(hold_in_pieces(shop, "A:1 B:10", S("")),
                "held A:1@L2 B:3@L3 B:4@L2 B:3@L1");
}

SHOP_CASE(routing, FEATURE_LEVEL_4, a_split_for_the_fewest_parcels_joins_the_other_lines)
{
    stock_against_priority(shop);
    EXPECT_HOLD(hold_in_pieces(shop, "A:1 B:10", slice_of("L2", sizeof "L2")),
                "held A:1@L2 B:4@L2 B:6@L1");
}

/* Location i has priority -i. */
static void split_at_random(uint64_t seed)
{
    enum {
        PLACES = 24
    };
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_4);
    struct world *world = shop_world(shop, 'A');
    struct rng rng;
    char names[PLACES][8], line[32];
    int64_t stock[PLACES], most = 0, of_first = 0;
    rng_init(&rng, seed);
    shop->reloads = false;
    for (int i = 0; i < PLACES; i++) {
        (void)snprintf(names[i], sizeof names[i], "P%d", i);
        stock[i] = 1 + (int64_t)rng_below(&rng, 9);
        of_first += i < INVENTORY_SPLIT_MAX ? stock[i] : 0;
        shop_locate(shop, names[i], LOCATION_TYPE_STORE,
                    (struct inventory_routing){.priority = -i});
        EXPECT_OK(world_adjust(world, shop->skus[0], names[i], stock[i])->status);
    }
    for (int units = 9, taken = 0; units > 0; units--) {
        for (int i = 0; i < PLACES; i++) {
            most += stock[i] == units && taken++ < INVENTORY_SPLIT_MAX ? units : 0;
        }
    }
    const int64_t wanted =
        seed % 4 == 0 ? most : 10 + (int64_t)rng_below(&rng, (uint64_t)most - 9);
    (void)snprintf(line, sizeof line, "A:%" PRId64, wanted);
    (void)hold_in_pieces(shop, line, S(""));
    int64_t left = wanted;
    for (int i = 0; i < PLACES; i++) {
        const int64_t held =
            world_level(world, shop->skus[0], names[i]).buckets[STOCK_BUCKET_HELD];
        EXPECT(wanted > of_first ? held <= stock[i]
                                 : held == (left < stock[i] ? left : stock[i]));
        left -= held;
    }
    EXPECT_EQ(left, 0);
    shop_close(shop);
}

TEST(routing, a_split_drains_in_order_and_grants_what_any_16_locations_have)
{
    for (uint64_t seed = 1; seed <= test_rounds(40); seed++) {
        split_at_random(seed);
    }
}
