/* SPDX-License-Identifier: Apache-2.0 */
/* The commands, messages and rows of each feature level keep their bytes. */
#include <stdio.h>
#include <stdlib.h>

#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop_record.h"

static void put_hex(FILE *out, struct slice bytes, char after)
{
    for (size_t i = 0; i < bytes.size; i++) {
        fprintf(out, "%02x", bytes.data[i]);
    }
    fputc(after, out);
}

static void put_command(FILE *out, struct shop *shop,
                        const struct inventory_command *command)
{
    struct slice bytes;
    EXPECT_OK(command_encode_sku(command, &shop->shards.arena, &bytes));
    fputs("command ", out);
    put_hex(out, bytes, '\n');
}

static void ask(FILE *out, struct shop *shop, struct inventory_command command)
{
    EXPECT_OK(shop_ask(shop, command));
    put_command(out, shop, &shop->last);
}

/* Stops with the step prepared on both shards and its reply on the way. */
static void ask_halfway(FILE *out, struct shop *shop, struct inventory_command command)
{
    struct shards *shards = &shop->shards;
    EXPECT(shards_apply(shards, &command)->pending);
    put_command(out, shop, &command);
    shards_pull(shards);
    shards_deliver(shards, 0);
    shards_pull(shards);
    while (shards->parcel_count > 0) {
        fputs("message ", out);
        put_hex(out, shards->parcels[0].bytes, '\n');
        shards_drop(shards, 0);
    }
}

static void life(FILE *out, struct shop *shop)
{
    const struct inventory_trace trace = {S("lot-7"), slice_of("s1\0s2", 6)};
    struct inventory_command command = world_sku_command(shop->skus[3]);
    command.sku_upsert.sku.tracking = SKU_TRACKING_UNTRACKED;
    ask(out, shop, command);
    command = shop_set_command(shop, "A@L1", 9);
    command.stock_set.occurred_ms = WORLD_START_MS - 2000;
    ask(out, shop, command);
    command = shop_adjust_command(shop, "B@L1", 2);
    command.stock_adjust.occurred_ms = WORLD_START_MS - 1000;
    command.stock_adjust.trace = trace;
    ask(out, shop, command);
    shop_set(shop, "B@L2", 1);
    shop_allow_backorder(shop, "B@L1", 5);
    command = shop_hold_command(shop, "A:3 B:3 D:1");
    command.hold_create.allow_split = true;
    command.hold_create.reference = S("order-1");
    ask(out, shop, command);
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    ask(out, shop, shop_merge_command(id, shop_hold(shop, "A:1")));
    command = world_change_command(INVENTORY_HOLD_COMMIT, id);
    command.hold_change.require_stock = true;
    ask(out, shop, command);
    (void)shop_sell(shop, "B:2@L1");
    ask(out, shop, shop_order_command(shop, id, "ship A:1 B:2 cancel A:1"));
    ask_halfway(out, shop, shop_order_command(shop, id, "damaged A:1 ship B:1"));
}

static void life_3(FILE *out, struct shop *shop)
{
    shop_locate(shop, "L2", LOCATION_TYPE_STORE,
                (struct inventory_routing){-2, false, S("L1")});
    put_command(out, shop, &shop->last);
    shop_set(shop, "A@L1", 9);
    shop_set(shop, "B@L2", 1);
    shop_allow_backorder(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_sell(shop, "A:3 B:4@L1");
    ask(out, shop, shop_adjust_command(shop, "B@L1", 3));
    ask(out, shop, shop_order_command(shop, id, "move B:1"));
    ask(out, shop, shop_order_command(shop, id, "ship A:3 B:2"));
    ask(out, shop, shop_order_command(shop, id, "inspect A:1 lost B:1"));
    struct inventory_command command = shop_hold_command(shop, "A:1");
    command.hold_create.fewest_parcels = true;
    command.hold_create.preferred = slice_of("L1", sizeof "L1");
    ask(out, shop, command);
    command = shop_order_command(shop, id, "");
    command.order.all = ORDER_UNSHIP;
    ask_halfway(out, shop, command);
}

static void life_of_kit(FILE *out, struct shop *shop)
{
    EXPECT_OK(shop_kit(shop, 'D', "A:2 B:1"));
    put_command(out, shop, &shop->last);
    shop_set(shop, "A@L1", 9);
    shop_set(shop, "B@L1", 9);
    ask(out, shop, shop_expand(shop, shop_hold_command(shop, "A:1 D:2")));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    ask_halfway(out, shop, shop_expand(shop, shop_order_command(shop, id, "add D:1")));
}

static void life_dated(FILE *out, struct shop *shop)
{
    shop_set(shop, "A@L1", 9);
    shop_set(shop, "B@L1", 9);
    const struct inventory_hold_id id = shop_sell(shop, "A:3 B:4");
    ask(out, shop,
        (struct inventory_command){.kind = INVENTORY_COUNT_START,
                                   .count_start = {S("count"), S("L1")}});
    struct inventory_command command = shop_adjust_command(shop, "A@L1", -11);
    command.stock_adjust.occurred_ms = WORLD_START_MS - 2000;
    ask(out, shop, command);
    command = shop_order_command(shop, id, "");
    command.order.all = ORDER_SHIP;
    command.order.occurred_ms = WORLD_START_MS - 1000;
    ask_halfway(out, shop, command);
}

static void stock_kit_preorder(struct shop *shop)
{
    struct inventory_command command = world_sku_command(shop->skus[1]);
    command.sku_upsert.sku.lots = SKU_LOTS_LOTS;
    command.sku_upsert.update_mask = SKU_FIELD_LOTS;
    EXPECT_OK(shop_ask(shop, command));
    command = shop_adjust_command(shop, "B@L1", 1);
    command.stock_adjust.trace.lot = S("x");
    command.stock_adjust.expire_ms = WORLD_START_MS + 9000000;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "PO-1",
                                                   "A@L1", 1, WORLD_START_MS + 5000000)));
    EXPECT_OK(shop_kit(shop, 'C', "A:1 B:1"));
}

static void life_of_a_kit_preorder(FILE *out, struct shop *shop)
{
    stock_kit_preorder(shop);
    struct inventory_command command = shop_expand(shop, shop_hold_command(shop, "C:1"));
    command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
    ask_halfway(out, shop, command);
}

static void life_of_a_kit_edit(FILE *out, struct shop *shop)
{
    stock_kit_preorder(shop);
    shop_set(shop, "D@L1", 1);
    struct inventory_command command = shop_hold_command(shop, "D:1");
    command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    ask_halfway(out, shop, shop_expand(shop, shop_order_command(shop, id, "add C:1")));
}

static void life_of_an_early_receipt(FILE *out, struct shop *shop)
{
    struct inventory_command command = world_sku_command(shop->skus[1]);
    command.sku_upsert.sku.lots = SKU_LOTS_LOTS;
    command.sku_upsert.update_mask = SKU_FIELD_LOTS;
    EXPECT_OK(shop_ask(shop, command));
    ask(out, shop,
        (struct inventory_command){.kind = INVENTORY_STOCK_MOVE,
                                   .stock_move = {.sku_id = shop_sku(shop, 'B'),
                                                  .location_id = S("L1"),
                                                  .bucket = STOCK_BUCKET_INCOMING,
                                                  .to_location_id = S("L1"),
                                                  .to_bucket = STOCK_BUCKET_ON_HAND,
                                                  .quantity = 2,
                                                  .trace.lot = S("x"),
                                                  .occurred_ms = WORLD_START_MS - 1000}});
}

static void life_of_delivery(FILE *out, struct shop *shop)
{
    const int64_t expected_ms = WORLD_START_MS + 5000000;
    shop_set(shop, "A@L1", 9);
    struct inventory_command command = shop_delivery_command(
        shop, INVENTORY_DELIVERY_PUT, "PO-1", "B@L1", 9, expected_ms);
    command.delivery_change.already_incoming = true;
    ask(out, shop, command);
    command =
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "PO-1", "B@L1", 1, 0);
    command.delivery_change.occurred_ms = WORLD_START_MS - 1000;
    command.delivery_change.trace =
        (struct inventory_trace){S("lot-7"), slice_of("s1", 3)};
    ask(out, shop, command);
    ask(out, shop,
        shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "PO-2", "A@L1", 2,
                              expected_ms));
    ask(out, shop,
        shop_delivery_command(shop, INVENTORY_DELIVERY_CANCEL, "PO-2", "A@L1", 0, 0));
    ask(out, shop,
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE_ALL, "PO-2", NULL, 0, 0));
    ask(out, shop,
        shop_delivery_command(shop, INVENTORY_DELIVERY_CANCEL_ALL, "PO-2", NULL, 0, 0));
    command = shop_hold_command(shop, "A:1 B:3");
    command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
    ask(out, shop, command);
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    ask_halfway(out, shop, shop_order_command(shop, id, "add B:1"));
}

static void life_of_lots(FILE *out, struct shop *shop)
{
    struct inventory_command command = world_sku_command(shop->skus[1]);
    command.sku_upsert.sku.lots = SKU_LOTS_SERIALS;
    command.sku_upsert.update_mask = SKU_FIELD_LOTS;
    ask(out, shop, command);
    command = shop_adjust_command(shop, "B@L1", 3);
    command.stock_adjust.trace =
        (struct inventory_trace){S("lot-7"), slice_of("s1\0s2\0s3", 9)};
    command.stock_adjust.expire_ms = 2 * (int64_t)WORLD_START_MS;
    ask(out, shop, command);
    ask(out, shop,
        (struct inventory_command){
            .kind = INVENTORY_STOCK_MOVE,
            .stock_move = {.sku_id = shop_sku(shop, 'B'),
                           .location_id = S("L1"),
                           .bucket = STOCK_BUCKET_ON_HAND,
                           .to_location_id = S("L2"),
                           .to_bucket = STOCK_BUCKET_INCOMING,
                           .quantity = 1,
                           .trace = {S("lot-7"), slice_of("s2", 3)}}});
    shop_set(shop, "B@L3", 2);
    ask(out, shop,
        (struct inventory_command){.kind = INVENTORY_LOT_LABEL,
                                   .lot_label = {.sku_id = shop_sku(shop, 'B'),
                                                 .location_id = S("L3"),
                                                 .trace = {S("lot-8"), slice_of("s4", 3)},
                                                 .expire_ms = 3 * (int64_t)WORLD_START_MS,
                                                 .on_hand = 1}});
    EXPECT_OK(shop_order(shop, shop_sell(shop, "B:1"), "ship B:1"));
}

/* A value that guesses lots, a delivery for a transfer, and a shipment undone without units. */
static void life_of_corrections(FILE *out, struct shop *shop)
{
    life_of_lots(out, shop);
    struct inventory_command command = shop_delivery_command(
        shop, INVENTORY_DELIVERY_PUT, "T-1", "B@L2", 1, WORLD_START_MS + 5000000);
    command.delivery_change.already_incoming = true;
    EXPECT_OK(shop_ask(shop, command));
    shop_set(shop, "A@L1", 9);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:1@L3");
    EXPECT_OK(shop_order(shop, id, "close B:1"));
    shop_set(shop, "B@L1", 0);
    command = shop_order_command(shop, id, "unship B:1");
    command.order.on_hand_stays = true;
    ask_halfway(out, shop, command);
}

static void life_of_a_growing_cart(FILE *out, struct shop *shop)
{
    static const char *const carts[] = {"A:1 B:2", "A:3 B:5"};
    struct inventory_hold_id id = {0};
    (void)out;
    shop_allow_backorder(shop, "A@L1", 9);
    shop_allow_backorder(shop, "B@L1", 9);
    for (uint32_t i = 0; i < 2; i++) {
        struct inventory_command command = shop_hold_command(shop, carts[i]);
        command.hold_create.allow_backorder = true;
        command.hold_create.replaces = &id;
        command.hold_create.replace_count = i;
        EXPECT_OK(shop_ask(shop, command));
        id = shop->outcome.hold.hold_id;
    }
}

static void life_of_reports(FILE *out, struct shop *shop)
{
    struct order_fact facts[] = {
        {FACT_SHIPPED, .id = S("parcel"), .sku_id = S(shop->skus[0]),
         .location_id = S("L1"), .quantity = 2, .time_ms = WORLD_START_MS - 3000,
         .line = FACT_NO_LINE},
        {FACT_DAMAGED, .id = S("return"), .sku_id = S(shop->skus[0]),
         .location_id = S("L2"), .quantity = 1, .time_ms = WORLD_START_MS - 2000,
         .line = FACT_NO_LINE}};
    struct order_statement reports[] = {
        shop_statement(shop, "1", 7, "A:3@L1 s1 =3000 B:1@L1 =500"),
        shop_statement(shop, "1", 1, "")};
    reports[0].sells = true;
    reports[1].reporter = S("warehouse");
    reports[1].facts = (struct fact_list){facts, sizeof facts / sizeof *facts,
                                          sizeof facts / sizeof *facts};
    shop_set(shop, "B@L1", 1);
    for (size_t i = 0; i < sizeof reports / sizeof *reports; i++) {
        reports[i].merges = true;
        EXPECT_OK(shop_record_as(shop, reports[i], (struct inventory_hold_id){0}));
        put_command(out, shop, &shop->last);
    }
    ask(out, shop, shop_adjust_command(shop, "A@L1", 5));
    struct inventory_command sale = shop_adjust_command(shop, "B@L1", -1);
    sale.stock_adjust.reason = STOCK_REASON_SALE;
    ask(out, shop, sale);
}

static void put_rows(FILE *out, struct world *world)
{
    const struct store_scan scan = {.descending = false};
    struct store_cursor *cursor;
    world_flush(world);
    EXPECT_OK(store_cursor_open(world->store, &scan, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        put_hex(out, cursor->key, ' ');
        put_hex(out, cursor->value, '\n');
    }
    store_cursor_close(cursor);
}

static void expect_golden(const char *name, uint32_t level,
                          void (*lived)(FILE *out, struct shop *shop))
{
    static char now[1 << 16], golden[1 << 16];
    const char *path = test_source(name);
    struct shop *shop = shop_open_at(2, level);
    FILE *file = fmemopen(now, sizeof now, "w");
    lived(file, shop);
    put_rows(file, &shop->shards.worlds[0]);
    put_rows(file, &shop->shards.worlds[1]);
    fclose(file);
    shop_close(shop);
    file = fopen(path, getenv("SOUK_GOLDEN_WRITE") != NULL ? "w+b" : "rb");
    EXPECT(file != NULL);
    if (getenv("SOUK_GOLDEN_WRITE") != NULL) {
        fputs(now, file);
        EXPECT_EQ(fseek(file, 0, SEEK_SET), 0);
    }
    size_t size = fread(golden, 1, sizeof golden, file);
    fclose(file);
    EXPECT_SLICE(S(now), slice_of(golden, size));
}

TEST(order_golden, level_2_is_logged_sent_and_stored_as_it_always_was)
{
    expect_golden("golden/inventory/orders.txt", FEATURE_LEVEL_2, life);
}

TEST(order_golden, deficits_counts_and_dated_shipments_keep_their_bytes)
{
    expect_golden("golden/inventory/dated_3.txt", FEATURE_LEVEL_3, life_dated);
}

TEST(order_golden, deliveries_and_preorders_keep_their_bytes)
{
    expect_golden("golden/inventory/deliveries_3.txt", FEATURE_LEVEL_3, life_of_delivery);
}

TEST(order_golden, level_3_is_logged_sent_and_stored_as_it_always_was)
{
    expect_golden("golden/inventory/orders_3.txt", FEATURE_LEVEL_3, life_3);
}

TEST(order_golden, kits_are_logged_sent_and_stored_as_they_always_were)
{
    expect_golden("golden/inventory/kits_3.txt", FEATURE_LEVEL_3, life_of_kit);
}

TEST(order_golden, the_windows_of_a_kit_preorder_keep_their_bytes)
{
    expect_golden("golden/inventory/kit_windows_3.txt", FEATURE_LEVEL_3,
                  life_of_a_kit_preorder);
}

TEST(order_golden, the_windows_of_an_edit_keep_their_bytes)
{
    expect_golden("golden/inventory/kit_edit_3.txt", FEATURE_LEVEL_3, life_of_a_kit_edit);
}

TEST(order_golden, an_early_receipt_keeps_its_bytes)
{
    expect_golden("golden/inventory/early_receipt_3.txt", FEATURE_LEVEL_3,
                  life_of_an_early_receipt);
}

TEST(order_golden, lots_are_logged_and_stored_as_they_always_were)
{
    expect_golden("golden/inventory/lots_3.txt", FEATURE_LEVEL_3, life_of_lots);
}

TEST(order_golden, guesses_transfers_and_undone_deductions_keep_their_bytes)
{
    expect_golden("golden/inventory/corrections_3.txt", FEATURE_LEVEL_3,
                  life_of_corrections);
}

TEST(order_golden, the_places_of_a_cart_that_has_grown_keep_their_bytes)
{
    expect_golden("golden/inventory/places_3.txt", FEATURE_LEVEL_3,
                  life_of_a_growing_cart);
}

TEST(order_golden, reports_and_opening_receipts_keep_their_bytes)
{
    expect_golden("golden/inventory/reports_5.txt", FEATURE_LEVEL_5, life_of_reports);
}
