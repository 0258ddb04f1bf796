/* SPDX-License-Identifier: Apache-2.0 */
/* Lots and serial numbers in transfers and deliveries. */
#include "tests/unit/inventory/lot_shop.h"

SHOP_TEST(lots_follow_transfers_and_a_recall_stops_one)
{
    struct inventory_lot rows[ROWS_MAX];
    stock(shop);
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 4));
    EXPECT_LOTS('B', "x@L1=4 @L1=1 y@L2=0i3 x@L2=0i1");
    shop_adjust(shop, "B@L2", STOCK_BUCKET_INCOMING, 2);
    EXPECT_OK(MOVE("w", "B@L2", INCOMING, "L2", SOUND, 2));
    EXPECT_OK(MOVE("", "B@L2", INCOMING, "L2", SOUND, 4));
    EXPECT_OK(MOVE("y", "B@L2", SOUND, "L2", INSPECTED, 3));
    EXPECT_OK(shop_order(shop, shop_sell(shop, "B:2@L2"), "ship B:2"));
    EXPECT_LOTS('B', "x@L1=4 @L1=1 y@L2=3q3 w@L2=1");
    EXPECT_EQ(list(shop, 'B', false, rows), 4);
    EXPECT_EQ(rows[2].expire_ms, WORLD_START_MS + 2 * HOUR_MS);
    EXPECT_OK(MOVE(":s2", "C@L1", SOUND, "L3", SOUND, 1));
    EXPECT_REFUSED(MOVE(":s2", "C@L1", SOUND, "L3", SOUND, 1), NOT_FOUND, SERIALS);
    EXPECT_LOTS('C', "z@L1=2:s1:s3 z@L3=1:s2");
}

SHOP_TEST(each_of_two_transfers_brings_its_own_lot)
{
    stock(shop);
    for (int i = 0; i < 2; i++) {
        EXPECT_OK(MOVE(i == 0 ? "x" : "y", "B@L1", SOUND, "L2", INCOMING, 3));
        struct inventory_command put =
            shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, i == 0 ? "T1" : "T2",
                                  "B@L2", 3, WORLD_START_MS + HOUR_MS);
        put.delivery_change.already_incoming = true;
        EXPECT_OK(shop_ask(shop, put));
    }
    shop->reloads = true;
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "T1",
                                                   "B@L2", 1, 0)));
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "T1",
                                                   "B@L2", 0, 0)));
    EXPECT_LOTS('B', "x@L1=2 @L1=1 y@L2=0i3 x@L2=3");
}

SHOP_TEST(a_transfer_and_a_purchase_each_receive_their_own_units)
{
    struct inventory_command command = {
        .kind = INVENTORY_DELIVERY_PUT,
        .delivery_change = {.sku_id = shop_sku(shop, 'C'),
                            .location_id = S("L2"),
                            .reference = S("transfer"),
                            .quantity = 2,
                            .expected_ms = WORLD_START_MS + HOUR_MS,
                            .already_incoming = true}};
    struct inventory_delivery_change *change = &command.delivery_change;
    stock(shop);
    EXPECT_OK(MOVE("", "C@L1", SOUND, "L2", INCOMING, 2));
    EXPECT_OK(shop_ask(shop, command));
    change->reference = S("purchase");
    change->already_incoming = false;
    EXPECT_OK(shop_ask(shop, command));
    command.kind = INVENTORY_DELIVERY_RECEIVE;
    change->expected_ms = 0;
    change->quantity = 1;
    EXPECT_OK(shop_ask(shop, command));
    change->reference = S("transfer");
    change->quantity = 0;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_LOTS('C', "z@L1=1:s3 @L2=1i1 z@L2=2:s1:s2");
}

static enum status receive(struct shop *shop, const char *level, int64_t quantity,
                           const char *units, int64_t hours)
{
    struct inventory_command command =
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "PO", level, quantity, 0);
    command.delivery_change.trace = trace(shop, units);
    command.delivery_change.expire_ms = hours != 0 ? WORLD_START_MS + hours * HOUR_MS : 0;
    return shop_ask(shop, command);
}

SHOP_TEST(a_delivery_is_received_into_lots)
{
    static const char *const levels[] = {"A@L1", "B@L1", "C@L1"};
    stock(shop);
    for (size_t i = 0; i < 3; i++) {
        EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "PO",
                                                       levels[i], 4, WORLD_START_MS)));
    }
    EXPECT_REFUSED(receive(shop, "A@L1", 1, "w", 1), INVALID, LOT_TRACKING);
    EXPECT_REFUSED(receive(shop, "B@L1", 1, "x", 1), INVALID, LOT_EXPIRY);
    EXPECT_REFUSED(receive(shop, "C@L1", 1, ":s1", 0), ALREADY_EXISTS, SERIALS);
    EXPECT_OK(receive(shop, "B@L1", 3, "w", 5));
    EXPECT_OK(receive(shop, "C@L1", 1, "z:s4", 0));
    EXPECT_LOTS('B', "y@L1=3 w@L1=3 x@L1=5 @L1=1i1");
    EXPECT_LOTS('C', "@L1=0i3 z@L1=4:s1:s2:s3:s4");
    EXPECT_OK(receive(shop, "B@L1", 0, "v", -1));
    EXPECT_EQ(shop->outcome.level.buckets[DAMAGED], 1);
}
