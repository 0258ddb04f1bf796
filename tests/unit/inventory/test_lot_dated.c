/* SPDX-License-Identifier: Apache-2.0 */
/* Lots and serial numbers under absolute values, late updates and deducted shipments. */
#include "tests/unit/inventory/lot_shop.h"

SHOP_TEST(a_return_that_a_later_value_includes_brings_its_serial_back)
{
    static const char *const items[] = {"return C:1", "damaged C:1"};
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "C:2");
    EXPECT_OK(order(shop, id, "ship C:2", ":s2,s3"));
    shards_later(&shop->shards, 1000);
    struct inventory_command value = shop_set_command(shop, "C@L1", 3);
    value.stock_set.occurred_ms = WORLD_START_MS + 900;
    EXPECT_OK(shop_ask(shop, value));
    EXPECT_LOTS('C', "@L1=2 z@L1=1:s1");
    for (size_t i = 0; i < 2; i++) {
        struct inventory_command late =
            order_command(shop, id, items[i], i == 0 ? ":s2" : ":s3");
        late.order.occurred_ms = WORLD_START_MS + 800;
        EXPECT_OK(shop_ask(shop, late));
    }
    EXPECT_LOTS('C', "z@L1=3d1:s1:s2:s3");
    EXPECT_OK(order(shop, shop_sell(shop, "C:2"), "ship C:2", ":s1,s2"));
}

SHOP_TEST(a_receipt_that_a_later_value_includes_names_its_units_and_they_expire)
{
    stock(shop);
    struct inventory_command late = shop_adjust_command(shop, "B@L2", 4);
    late.stock_adjust.trace = trace(shop, "w");
    late.stock_adjust.expire_ms = WORLD_START_MS;
    late.stock_adjust.occurred_ms = value_first(shop, "B@L2", 5);
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1 w@L2=4d4 @L2=1");
}

SHOP_TEST(a_shipment_corrects_what_an_earlier_value_guessed)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "B:3 C:1");
    struct inventory_command late = order_command(shop, id, "ship C:1", ":s3");
    late.order.occurred_ms = value_first(shop, "C@L1", 2);
    EXPECT_LOTS('C', "z@L1=2:s2:s3");
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('C', "z@L1=2:s1:s2");
    shop_set(shop, "B@L1", 6);
    EXPECT_OK(order(shop, id, "close B:3", "x"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=2 @L1=1");
    EXPECT_OK(shop_order(shop, id, "return B:3"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
}

SHOP_TEST(a_late_write_off_of_an_expired_lot_gives_back_what_a_value_guessed)
{
    stock(shop);
    shards_later(&shop->shards, 3 * HOUR_MS);
    struct inventory_command late = shop_adjust_command(shop, "B@L1", -3);
    late.stock_adjust.trace = trace(shop, "y");
    late.stock_adjust.occurred_ms = shop->shards.now_ms - 2;
    struct inventory_command value = shop_set_command(shop, "B@L1", 6);
    value.stock_set.occurred_ms = shop->shards.now_ms - 1;
    EXPECT_OK(shop_ask(shop, value));
    EXPECT_EQ(shop_level(shop, "B@L1").available, 3);
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('B', "x@L1=5 @L1=1");
    EXPECT_EQ(shop_level(shop, "B@L1").available, 6);
}

/* Expired, inspected and fresh units, any value, and a write-off from before it. */
TEST(lot, a_write_off_and_a_lower_value_give_the_same_in_either_order)
{
    static const struct {
        const char *level, *units;
        int64_t count;
    } losses[] = {
        {"B@L1", "y", 3}, {"B@L1", "y", 1}, {"B@L1", "x", 5}, {"C@L1", ":s1,s3", 2}};
    for (int64_t i = 0; i < 20; i++) {
        char results[2][256];
        const char *level = losses[i % 4].level;
        for (int late = 0; late < 2; late++) {
            struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
            stock(shop);
            EXPECT_OK(MOVE("x", "B@L1", SOUND, "L1", INSPECTED, 2));
            EXPECT_OK(MOVE(":s1,s2", "C@L1", SOUND, "L1", DAMAGED, 2));
            shards_later(&shop->shards, 3 * HOUR_MS);
            struct inventory_command both[] = {
                shop_adjust_command(shop, level, -losses[i % 4].count),
                shop_set_command(shop, level, level[0] == 'B' ? i / 4 : i / 4 % 2)};
            both[0].stock_adjust.trace = trace(shop, losses[i % 4].units);
            both[0].stock_adjust.occurred_ms = shop->shards.now_ms - 2;
            both[1].stock_set.occurred_ms = shop->shards.now_ms - 1;
            EXPECT_OK(shop_ask(shop, both[late]));
            EXPECT_OK(shop_ask(shop, both[!late]));
            const struct slice lots = described(shop, level[0]);
            (void)snprintf(results[late], sizeof results[late], "%.*s available %" PRId64,
                           (int)lots.size, (const char *)lots.data,
                           shop_level(shop, level).available);
            shop_close(shop);
        }
        EXPECT_SLICE(S(results[1]), S(results[0]));
    }
}

SHOP_TEST(a_mistaken_deducted_shipment_is_undone_without_adding_units)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:3 C:1");
    EXPECT_OK(order(shop, id, "close A:2 B:3 C:1", ":s2"));
    struct inventory_command undo = shop_order_command(shop, id, "");
    undo.order.all = ORDER_UNSHIP;
    undo.order.on_hand_stays = true;
    EXPECT_OK(shop_ask(shop, undo));
    EXPECT_LEVEL("A@L1", "10/0/2");
    EXPECT_LEVEL("B@L1", "9/0/3");
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
    EXPECT_LOTS('C', "z@L1=3:s1:s2:s3");
}

SHOP_TEST(a_transfer_that_both_values_include_keeps_its_lot)
{
    stock(shop);
    struct inventory_command late = move_command(shop, "B@L1", SOUND, "L2", SOUND, 5);
    (void)value_first(shop, "B@L1", 4);
    late.stock_move.occurred_ms = value_first(shop, "B@L2", 5);
    EXPECT_OK(move(shop, late, "x"));
    EXPECT_LOTS('B', "y@L1=3 @L1=1 x@L2=5");
}

SHOP_TEST(a_serial_that_a_value_took_can_be_received_again)
{
    stock(shop);
    shop_set(shop, "C@L1", 2);
    EXPECT_OK(adjust(shop, "C@L2", 1, "z:s1", 0));
    EXPECT_LOTS('C', "z@L1=2:s2:s3 z@L2=1:s1");
}

SHOP_TEST(a_deducted_shipment_takes_its_serial_out_of_stock)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "C:1");
    EXPECT_OK(order(shop, id, "close C:1", ":s3"));
    EXPECT_LOTS('C', "z@L1=3:s1:s2");
    EXPECT_OK(order(shop, id, "return C:1", ":s3"));
    EXPECT_LOTS('C', "z@L1=4:s1:s2:s3");
}

SHOP_TEST(a_dated_sale_may_arrive_before_the_receipt_of_its_lot)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    struct inventory_command command = shop_adjust_command(shop, "B@L1", -2);
    command.stock_adjust.trace = trace(shop, "x");
    command.stock_adjust.occurred_ms = shop->shards.now_ms - 1000;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_SLICE(moved(shop, 'B', 0).trace.lot, S("x"));
    EXPECT_OK(adjust(shop, "B@L1", 5, "x", 9));
    EXPECT_LOTS('B', "x@L1=3");
}

SHOP_TEST(an_absolute_value_cannot_make_expired_units_sellable)
{
    stock(shop);
    shards_later(&shop->shards, 2 * HOUR_MS);
    struct inventory_command command = shop_set_command(shop, "B@L1", 10);
    command.stock_set.mask |= 1u << DAMAGED;
    command.stock_set.occurred_ms = shop->shards.now_ms;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_EQ(shop->outcome.level.buckets[DAMAGED], 3);
    EXPECT_LOTS('B', "y@L1=3d3 x@L1=5 @L1=2");
    command.stock_set.buckets[SOUND] = 7;
    command.stock_set.occurred_ms = 0;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_LOTS('B', "x@L1=5 @L1=2");
}
