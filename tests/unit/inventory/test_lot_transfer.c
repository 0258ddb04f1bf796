/* SPDX-License-Identifier: Apache-2.0 */
/* Lots and serial numbers in transfers and deliveries. */
#include "shard/inventory/delivery.h"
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

static struct inventory_command put_command(struct shop *shop, const char *reference,
                                            const char *level, int64_t quantity)
{
    struct inventory_command put =
        shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, reference, level, quantity,
                              WORLD_START_MS + HOUR_MS);
    put.delivery_change.already_incoming = true;
    return put;
}

static enum status receipt(struct shop *shop, const char *reference, const char *level,
                           int64_t quantity, const char *units)
{
    struct inventory_command command = shop_delivery_command(
        shop, INVENTORY_DELIVERY_RECEIVE, reference, level, quantity, 0);
    command.delivery_change.trace = trace(shop, units);
    return shop_ask(shop, command);
}

static void arrive(struct shop *shop, const char *reference, const char *level,
                   int64_t quantity, const char *units)
{
    EXPECT_OK(receipt(shop, reference, level, quantity, units));
}

/* Of the SKU's delivery at this place in the list. */
static struct slice packing_list(struct shop *shop, char sku, uint32_t index)
{
    struct delivery_page page;
    EXPECT_OK(
        inventory_deliveries(shop_world(shop, sku)->inventory,
                             &(struct delivery_query){.sku_id = shop_sku(shop, sku)},
                             &shop->shards.arena, &page));
    EXPECT(index < page.count);
    return arena_slice(&shop->shards.arena, page.found[index].origin.lot);
}

/* T1 brings the lot that expires first, and T2 two others and a unit without one. */
static void send_two_transfers(struct shop *shop)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "B@L1", 2, "a b", 5));
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 3));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T1", "B@L2", 3)));
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 8));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T2", "B@L2", 8)));
}

SHOP_TEST(a_transfer_of_several_lots_brings_its_own_after_restarts_and_a_split)
{
    send_two_transfers(shop);
    EXPECT_SLICE(packing_list(shop, 'B', 0), S("y"));
    EXPECT_SLICE(packing_list(shop, 'B', 1), S("a%20b:2 x:5 :1"));
    shop->reloads = true;
    arrive(shop, "T2", "B@L2", 3, "");
    EXPECT_LOTS('B', "y@L2=0i3 a b@L2=2 x@L2=1i4 @L2=0i1");
    EXPECT(shards_split(&shop->shards, shop->skus[1]));
    arrive(shop, "T2", "B@L2", 0, "");
    EXPECT_LOTS('B', "y@L2=0i3 a b@L2=2 x@L2=5 @L2=1");
}

SHOP_TEST(a_transfer_that_is_named_reduced_or_cancelled_leaves_the_others_alone)
{
    send_two_transfers(shop);
    arrive(shop, "T2", "B@L2", 4, "x");
    EXPECT_SLICE(packing_list(shop, 'B', 1), S("a%20b:2 x:1 :1"));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T2", "B@L2", 7)));
    EXPECT_LOTS('B', "y@L2=0i3 a b@L2=0i2 x@L2=4i1");
    EXPECT_OK(shop_ask(shop, put_command(shop, "T2", "B@L2", 6)));
    EXPECT_LOTS('B', "y@L2=0i3 a b@L2=0i1 x@L2=4i1");
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_CANCEL, "T2",
                                                   "B@L2", 0, 0)));
    EXPECT_LOTS('B', "y@L2=0i3 x@L2=4");
}

SHOP_TEST(a_transfer_without_a_delivery_leaves_the_lots_of_one_that_has_one)
{
    stock(shop);
    EXPECT_OK(MOVE("y", "B@L1", SOUND, "L2", INCOMING, 3));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T1", "B@L2", 3)));
    EXPECT_OK(MOVE("x", "B@L1", SOUND, "L2", INCOMING, 5));
    EXPECT_OK(MOVE("", "B@L2", INCOMING, "L2", SOUND, 6));
    EXPECT_LOTS('B', "@L1=1 y@L2=1i2 x@L2=5");
}

SHOP_TEST(each_of_two_transfers_brings_its_own_serial_numbers)
{
    stock(shop);
    EXPECT_OK(MOVE(":s1", "C@L1", SOUND, "L2", INCOMING, 1));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T1", "C@L2", 1)));
    EXPECT_OK(MOVE("", "C@L1", SOUND, "L2", INCOMING, 2));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T2", "C@L2", 2)));
    arrive(shop, "T2", "C@L2", 1, ":s3");
    EXPECT_SLICE(packing_list(shop, 'C', 1), S("z#s2"));
    arrive(shop, "T2", "C@L2", 1, "");
    EXPECT_SLICE(moved(shop, 'C', 0).trace.serials, slice_of("s2", sizeof "s2"));
}

SHOP_TEST(an_import_gives_each_delivery_the_lots_that_it_had)
{
    static const char *const malformed[] = {"x:0", "x:", "x y", "x#", "x%", "x:1y"};
    stock(shop);
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 9));
    struct inventory_command row = put_command(shop, "purchase", "B@L2", 1);
    row.delivery_change.imported = true;
    EXPECT_OK(shop_ask(shop, row));
    row.delivery_change.reference = S("T1");
    row.delivery_change.quantity = 3;
    row.delivery_change.transfer = true;
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        row.delivery_change.trace.lot = S(malformed[i]);
        EXPECT_STATUS(shop_ask(shop, row), STATUS_INVALID);
    }
    row.delivery_change.trace.lot = S("y:1 x:2");
    EXPECT_OK(shop_ask(shop, row));
    arrive(shop, "purchase", "B@L2", 0, "");
    arrive(shop, "T1", "B@L2", 0, "");
    EXPECT_LOTS('B', "y@L2=1i2 x@L2=2i3 @L2=1");
}

/* "T1=x T2=y:1 :2", in the order of the list. */
static struct slice deliveries(struct shop *shop, char sku)
{
    static char text[256];
    struct delivery_page page;
    size_t size = 0;
    EXPECT_OK(
        inventory_deliveries(shop_world(shop, sku)->inventory,
                             &(struct delivery_query){.sku_id = shop_sku(shop, sku)},
                             &shop->shards.arena, &page));
    for (const struct delivery_listed *one = page.found; one < page.found + page.count;
         one++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%.2s=%.*s",
                                 size > 0 ? " " : "", one->reference.data,
                                 (int)one->origin.lot.size, one->origin.lot.data);
    }
    return slice_of(text, size);
}

#define EXPECT_DELIVERIES(sku, text) EXPECT_SLICE(deliveries(shop, sku), S(text))

static enum status put(struct shop *shop, const char *reference, const char *level,
                       int64_t quantity, const char *units)
{
    struct inventory_command command = put_command(shop, reference, level, quantity);
    command.delivery_change.trace = trace(shop, units);
    return shop_ask(shop, command);
}

static void purchase(struct shop *shop, const char *level, int64_t quantity)
{
    struct inventory_command command = put_command(shop, "PO", level, quantity);
    command.delivery_change.already_incoming = false;
    EXPECT_OK(shop_ask(shop, command));
}

SHOP_TEST(a_named_lot_that_leaves_incoming_leaves_the_transfer_that_carries_it)
{
    send_two_transfers(shop);
    EXPECT_OK(MOVE("x", "B@L2", INCOMING, "L2", SOUND, 2));
    EXPECT(shards_split(&shop->shards, shop->skus[1]));
    EXPECT_OK(MOVE("x", "B@L2", INCOMING, "L2", INSPECTED, 1));
    EXPECT_OK(MOVE("a b", "B@L2", INCOMING, "L1", SOUND, 2));
    EXPECT_DELIVERIES('B', "T1=y T2=x:2 :1");
    arrive(shop, "T1", "B@L2", 3, "");
    EXPECT_LOTS('B', "a b@L1=2 y@L2=3 x@L2=3q1i2 @L2=0i1");
}

SHOP_TEST(a_move_with_a_reference_turns_that_delivery_back)
{
    send_two_transfers(shop);
    struct inventory_command back = move_command(shop, "B@L2", INCOMING, "L1", SOUND, 8);
    back.stock_move.reference = S("T2");
    EXPECT_OK(shop_ask(shop, back));
    EXPECT_DELIVERIES('B', "T1=y");
    EXPECT_LOTS('B', "a b@L1=2 x@L1=5 @L1=1 y@L2=0i3");
    EXPECT_OK(put(shop, "T1", "A@L2", 2, ""));
    EXPECT_OK(put(shop, "T2", "A@L2", 8, ""));
    back.stock_move.sku_id = shop_sku(shop, 'A');
    EXPECT_OK(shop_ask(shop, back));
    EXPECT_DELIVERIES('A', "T1=");
}

SHOP_TEST(a_serial_number_is_lost_or_received_only_from_its_own_transfer)
{
    stock(shop);
    EXPECT_OK(MOVE("", "C@L1", SOUND, "L2", INCOMING, 3));
    EXPECT_OK(put(shop, "T1", "C@L2", 1, ":s2"));
    EXPECT_REFUSED(put(shop, "T2", "C@L2", 1, ":s2"), INSUFFICIENT_STOCK,
                   DELIVERY_SERIALS);
    EXPECT_REFUSED(put(shop, "T2", "C@L2", 2, ":s1"), INVALID, DELIVERY_SERIALS);
    EXPECT_OK(put(shop, "T2", "C@L2", 2, ""));
    purchase(shop, "C@L2", 1);
    EXPECT_REFUSED(receipt(shop, "T1", "C@L2", 1, ":s3"), EXCEEDS_ORDER,
                   DELIVERY_SERIALS);
    EXPECT_REFUSED(receipt(shop, "T1", "C@L2", 1, ":s9"), EXCEEDS_ORDER,
                   DELIVERY_SERIALS);
    EXPECT_REFUSED(receipt(shop, "PO", "C@L2", 1, ":s3"), EXCEEDS_ORDER,
                   DELIVERY_SERIALS);
    struct inventory_command loss = shop_adjust_command(shop, "C@L2", -1);
    loss.stock_adjust.bucket = STOCK_BUCKET_INCOMING;
    loss.stock_adjust.trace = trace(shop, ":s3");
    EXPECT_OK(shop_ask(shop, loss));
    EXPECT_DELIVERIES('C', "PO= T1=z#s2 T2=z#s1");
    arrive(shop, "PO", "C@L2", 1, "z:s9");
    EXPECT_LOTS('C', "z@L2=1i2:s1:s2:s9");
}

SHOP_TEST(a_receipt_names_only_the_units_of_its_own_delivery)
{
    send_two_transfers(shop);
    purchase(shop, "B@L2", 2);
    EXPECT_REFUSED(receipt(shop, "T1", "B@L2", 1, "x"), EXCEEDS_ORDER, DELIVERY_LOT);
    arrive(shop, "PO", "B@L2", 2, "y");
    EXPECT_DELIVERIES('B', "T1=y T2=a%20b:2 x:5 :1");
    EXPECT_LOTS('B', "y@L2=2i3 a b@L2=0i2 x@L2=0i5 @L2=0i1");
}

SHOP_TEST(a_put_names_the_lot_that_it_adds_or_removes)
{
    stock(shop);
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 8));
    EXPECT_REFUSED(put(shop, "T1", "B@L2", 6, "x"), INSUFFICIENT_STOCK, DELIVERY_LOT);
    EXPECT_OK(put(shop, "T1", "B@L2", 2, "x"));
    EXPECT_OK(put(shop, "T2", "B@L2", 6, ""));
    EXPECT_DELIVERIES('B', "T1=x T2=y:3 x:3");
    EXPECT_REFUSED(put(shop, "T2", "B@L2", 6, "x"), INVALID, DELIVERY_LOT);
    EXPECT_REFUSED(put(shop, "T2", "B@L2", 2, "x"), EXCEEDS_ORDER, DELIVERY_LOT);
    EXPECT_REFUSED(put(shop, "T2", "A@L2", 2, "x"), INVALID, LOT_TRACKING);
    EXPECT_OK(put(shop, "T2", "B@L2", 4, "x"));
    EXPECT_DELIVERIES('B', "T1=x T2=y:3 x:1");
    EXPECT_LOTS('B', "@L1=1 y@L2=0i3 x@L2=0i3");
}

SHOP_TEST(an_import_cannot_give_a_transfer_the_units_of_another)
{
    send_two_transfers(shop);
    struct inventory_command row = put_command(shop, "T1", "B@L2", 3);
    row.delivery_change.imported = row.delivery_change.transfer = true;
    row.delivery_change.trace.lot = S("x");
    EXPECT_REFUSED(shop_ask(shop, row), INSUFFICIENT_STOCK, TRANSFER_LOT);
    row.delivery_change.trace.lot = S("y");
    EXPECT_OK(shop_ask(shop, row));
    row.delivery_change.quantity = 1;
    EXPECT_OK(shop_ask(shop, row));
    EXPECT_DELIVERIES('B', "T1=y T2=a%20b:2 x:5 :1");
    EXPECT_LOTS('B', "y@L2=0i1 a b@L2=0i2 x@L2=0i5 @L2=0i1");
}

SHOP_TEST(a_transfer_with_too_many_serial_numbers_to_list_spares_those_of_others)
{
    enum {
        COUNT = 400,
        BYTES = 100
    };
    static char names[COUNT][BYTES];
    stock(shop);
    for (int i = 0; i < COUNT; i++) {
        snprintf(names[i], BYTES, "t%0*d", BYTES - 2, i);
    }
    struct inventory_command many = shop_adjust_command(shop, "C@L2", COUNT);
    many.stock_adjust.bucket = STOCK_BUCKET_INCOMING;
    many.stock_adjust.trace =
        (struct inventory_trace){S("z"), slice_of(names, sizeof names)};
    EXPECT_OK(shop_ask(shop, many));
    EXPECT_OK(put(shop, "T1", "C@L2", COUNT, ""));
    EXPECT_OK(MOVE("", "C@L1", SOUND, "L2", INCOMING, 2));
    EXPECT_OK(put(shop, "T2", "C@L2", 2, ":s1,s2"));
    EXPECT_DELIVERIES('C', "T1=z T2=z#s1 z#s2");
    EXPECT_REFUSED(receipt(shop, "T1", "C@L2", 1, ":s1"), EXCEEDS_ORDER,
                   DELIVERY_SERIALS);
    struct inventory_command one =
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "T1", "C@L2", 1, 0);
    one.delivery_change.trace.serials = slice_of(names[7], BYTES);
    EXPECT_OK(shop_ask(shop, one));
    arrive(shop, "T1", "C@L2", 0, "");
    arrive(shop, "T2", "C@L2", 0, "");
    EXPECT_SLICE(moved(shop, 'C', 0).trace.serials, slice_of("s1\0s2", sizeof "s1\0s2"));
}

SHOP_TEST(turning_a_transfer_back_takes_no_units_of_another)
{
    stock(shop);
    EXPECT_OK(MOVE("x", "B@L1", SOUND, "L2", INCOMING, 2));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T1", "B@L2", 2)));
    EXPECT_OK(MOVE("y", "B@L1", SOUND, "L2", INCOMING, 3));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T2", "B@L2", 3)));
    struct inventory_command back = move_command(shop, "B@L2", INCOMING, "L1", SOUND, 3);
    back.stock_move.reference = S("T1");
    EXPECT_REFUSED(move(shop, back, ""), EXCEEDS_ORDER, DELIVERY_QUANTITY);
    back.stock_move.quantity = 2;
    EXPECT_OK(move(shop, back, ""));
    EXPECT_LOTS('B', "x@L1=5 @L1=1 y@L2=0i3");
}

SHOP_TEST(correcting_the_quantity_of_a_transfer_keeps_its_lots)
{
    stock(shop);
    EXPECT_OK(MOVE("x", "B@L1", SOUND, "L2", INCOMING, 5));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T1", "B@L2", 6)));
    EXPECT_OK(shop_ask(shop, put_command(shop, "T1", "B@L2", 5)));
    EXPECT_LOTS('B', "y@L1=3 @L1=1 x@L2=0i5");
}
