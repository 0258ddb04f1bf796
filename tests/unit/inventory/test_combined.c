/* SPDX-License-Identifier: Apache-2.0 */
/* Cases where two features meet, reduced from runs of tests/model. Line A only anchors the holds. */
#include "shard/inventory/delivery.h"
#include "shard/inventory/prices.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name) SHOP_CASE(combined, FEATURE_LEVEL_3, name)

enum {
    DAY_MS = 86400000,
};

static void stock(struct shop *shop, int64_t units, int64_t limit)
{
    shop_set(shop, "A@L1", 100);
    shop_set(shop, "B@L1", units);
    shop_allow_backorder(shop, "B@L1", limit);
}

static void receive(struct shop *shop, int64_t units)
{
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, units);
}

static struct inventory_command cart(struct shop *shop, const char *lines,
                                     const char *channel)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_backorder = true;
    command.hold_create.channel = S(channel);
    return command;
}

static struct inventory_hold_id sold(struct shop *shop, struct inventory_command command)
{
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

static void order_at(struct shop *shop, struct inventory_hold_id id, const char *items,
                     int64_t occurred_ms)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    command.order.occurred_ms = occurred_ms;
    command.order.copy = arena_slice(
        &shop->shards.arena, shop_get(shop, INVENTORY_QUERY_ORDER, id)->order_copy);
    EXPECT_OK(shop_ask(shop, command));
}

/* Ended holds leave memory. */
static void wait_two_days(struct shop *shop)
{
    shards_later(&shop->shards, 2 * (int64_t)DAY_MS);
    shards_come_clean(&shop->shards);
}

/* --- Backorders ---------------------------------------------------------------------------- */

SHOP_TEST(a_dated_shipment_of_backordered_units_makes_a_served_backorder_wait_again)
{
    stock(shop, 4, 10);
    const struct inventory_hold_id first = shop_sell(shop, "A:1 B:4");
    const struct inventory_hold_id second = shop_sell(shop, "A:1 B:2");
    const struct inventory_hold_id third = shop_sell(shop, "A:1 B:2");
    receive(shop, 2);
    order_at(shop, third, "ship B:2", WORLD_START_MS);
    EXPECT_HOLD(second, "committed A:1@L1 B:2@L1 backordered=2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, first));
}

SHOP_TEST(an_undone_shipment_of_backordered_units_waits_again)
{
    stock(shop, 4, 10);
    (void)shop_sell(shop, "A:1 B:4");
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:2");
    order_at(shop, id, "ship A:1 B:2", WORLD_START_MS);
    order_at(shop, id, "unship B:2", 0);
    EXPECT_HOLD(id, "committed A:1@L1 shipped=1 B:0 B:2@L1 backordered=2");
    receive(shop, 2);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
}

SHOP_TEST(an_undone_shipment_takes_back_the_units_that_a_count_gave_to_a_backorder)
{
    stock(shop, 2, 10);
    const struct inventory_hold_id first = sold(shop, shop_hold_command(shop, "A:1 B:2"));
    const struct inventory_hold_id second = shop_sell(shop, "A:1 B:2");
    order_at(shop, first, "ship B:2", WORLD_START_MS);
    shards_later(&shop->shards, 10);
    struct inventory_command count = shop_set_command(shop, "B@L1", 2);
    count.stock_set.occurred_ms = shop->shards.now_ms;
    EXPECT_OK(shop_ask(shop, count));
    EXPECT_HOLD(second, "committed A:1@L1 B:2@L1");
    order_at(shop, first, "unship B:2", WORLD_START_MS);
    EXPECT_HOLD(second, "committed A:1@L1 B:2@L1 backordered=2");
}

TEST(combined, a_receipt_during_an_edit_goes_to_the_older_backorder)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    stock(shop, 0, 10);
    const struct inventory_hold_id first = shop_sell(shop, "B:2");
    const struct inventory_hold_id second = shop_sell(shop, "A:1");
    struct inventory_command edit = shop_order_command(shop, second, "add B:2");
    EXPECT(shards_apply(&shop->shards, &edit)->pending);
    shards_pull(&shop->shards);
    shards_deliver(&shop->shards, 0);
    EXPECT_LEVEL("B@L1", "0/2/2");
    receive(shop, 2);
    EXPECT_HOLD(first, "committed B:2@L1");
    EXPECT_HOLD(second, "committed A:1@L1 B:2@L1 backordered=2");
    shop_close(shop);
}

SHOP_CASE(combined, FEATURE_LEVEL_4, units_that_an_edit_cancels_go_to_the_older_backorder)
{
    stock(shop, 2, 10);
    const struct inventory_hold_id edited = sold(shop, cart(shop, "A:1 B:2", ""));
    const struct inventory_hold_id waiting = sold(shop, cart(shop, "A:1 B:1", ""));
    EXPECT_OK(shop_ask(shop, shop_order_command(shop, edited, "cancel B:2 add B:2")));
    EXPECT_HOLD(waiting, "committed A:1@L1 B:1@L1");
    EXPECT_HOLD(edited, "committed A:1@L1 B:2@L1 cancelled=2 B:2@L1 backordered=1");
}

/* --- Allotments and locations ---------------------------------------------------------------- */

SHOP_TEST(backorders_from_before_an_allotment_use_it_up)
{
    stock(shop, 0, 20);
    const struct inventory_hold_id other = sold(shop, cart(shop, "A:1 B:4", ""));
    const struct inventory_hold_id web = sold(shop, cart(shop, "A:1 B:9", "web"));
    shop_allot(shop, "B@L1", "web", 3);
    EXPECT_EQ(shop_level(shop, "B@L1").allotments[0].left, 0);
    receive(shop, 3);
    receive(shop, 3);
    EXPECT_HOLD(web, "committed A:1@L1 B:9@L1 backordered=6");
    EXPECT_HOLD(other, "committed A:1@L1 B:4@L1 backordered=1");
}

SHOP_TEST(an_allotment_whose_channel_is_no_longer_served_goes_to_backorders)
{
    const struct slice store = S("store");
    stock(shop, 4, 10);
    shop_allot(shop, "B@L1", "web", 4);
    const struct inventory_hold_id id = sold(shop, cart(shop, "A:1 B:3", "store"));
    struct inventory_command command = world_location_command("L1");
    command.location_upsert.location.channels = &store;
    command.location_upsert.location.channel_count = 1;
    command.location_upsert.location = shards_apply(&shop->shards, &command)->location;
    command.kind = INVENTORY_LOCATION_COPY;
    command.identity = (struct inventory_identity){0};
    EXPECT_OK(world_apply(shop_world(shop, 'B'), command)->status);
    shards_carry(&shop->shards);
    EXPECT_HOLD(id, "committed A:1@L1 B:3@L1");
}

SHOP_TEST(a_replaced_cart_keeps_its_units_in_transit_but_gets_no_more)
{
    stock(shop, 9, 0);
    shop_locate(shop, "L1", LOCATION_TYPE_TRANSIT, (struct inventory_routing){0});
    const struct inventory_hold_id id = shop_hold(shop, "A:1@L1 B:2@L1");
    for (int64_t units = 3; units >= 2; units--) {
        struct inventory_command command =
            shop_hold_command(shop, units == 3 ? "A:1 B:3" : "A:1 B:2");
        command.hold_create.replaces = &id;
        command.hold_create.replace_count = 1;
        EXPECT_STATUS(shop_ask(shop, command),
                      units == 3 ? STATUS_INSUFFICIENT_STOCK : STATUS_OK);
    }
}

SHOP_TEST(a_channel_that_has_used_its_allotment_is_promised_nothing_of_another)
{
    stock(shop, 0, 0);
    shop_allot(shop, "B@L1", "web", 1);
    shop_allot(shop, "B@L1", "store", 5);
    for (int64_t day = 1; day <= 2; day++) {
        EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT,
                                                       day == 1 ? "X" : "Y", "B@L1", 4,
                                                       WORLD_START_MS + day * DAY_MS)));
    }
    struct inventory_command command = cart(shop, "A:1 B:4", "web");
    command.hold_create.allow_preorder = true;
    EXPECT_STATUS(shop_ask(shop, command), STATUS_INSUFFICIENT_STOCK);
    command = cart(shop, "A:1 B:3", "web");
    command.hold_create.allow_preorder = true;
    const struct inventory_hold_id id = sold(shop, command);
    EXPECT_EQ(inventory_hold_promise(shop_world(shop, 'B')->inventory, id,
                                     shop_sku(shop, 'B'), S("L1"), 0),
              WORLD_START_MS + 2 * DAY_MS);
}

/* --- Orders that end twice --------------------------------------------------------------------- */

SHOP_TEST(the_ledger_has_the_last_end_of_a_reopened_order)
{
    stock(shop, 2, 0);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    order_at(shop, id, "unship A:1 B:2", 0);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    wait_two_days(shop);
    EXPECT_HOLD(id, "cancelled A:0 B:0 A:1@L1 cancelled=1 B:2@L1 cancelled=2");
}

/* One A, and one B with a promotion. */
static struct inventory_hold_id sold_with_promotion(struct shop *shop)
{
    struct inventory_command command = shop_hold_command(shop, "A:1 B:1");
    struct price_item item = {.sku_id = shop_sku(shop, 'A'),
                              .quantity = 1,
                              .list = {"EUR", 10, 0},
                              .offered = {"EUR", 10, 0}};
    struct buffer prices = {0};
    prices_begin(&prices, (struct hash128){1, 1});
    prices_append(&prices, &item);
    item.sku_id = shop_sku(shop, 'B');
    item.promotion = S("once");
    item.offered.units = 7;
    item.limit_total = 1;
    prices_append(&prices, &item);
    command.hold_create.prices = arena_slice(&shop->shards.arena, buffer_slice(&prices));
    command.hold_create.quote_expire_ms = shop->shards.now_ms + DAY_MS;
    buffer_close(&prices);
    return sold(shop, command);
}

static uint64_t uses(struct shop *shop)
{
    uint64_t key = promotion_key(S("once"), shop->shards.worlds[0].options.hash_seed);
    return redemption_uses(
               shop->shards.worlds[shards_owner(&shop->shards, key)].inventory, key,
               &(struct promotion_user){.buyer = {1, 1}})
        .decided[PROMOTION_USES];
}

SHOP_TEST(an_order_from_the_ledger_gives_its_promotion_back)
{
    stock(shop, 2, 0);
    const struct inventory_hold_id id = sold_with_promotion(shop);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    wait_two_days(shop);
    order_at(shop, id, "unship B:1", 0);
    EXPECT_EQ(uses(shop), 1);
    EXPECT_OK(shop_order(shop, id, "cancel B:1"));
    EXPECT_EQ(uses(shop), 0);
}

SHOP_TEST(a_reopened_order_does_not_take_a_promotion_again)
{
    stock(shop, 2, 0);
    const struct inventory_hold_id id = sold_with_promotion(shop);
    EXPECT_OK(shop_order(shop, id, "ship A:1 cancel B:1"));
    (void)sold_with_promotion(shop);
    order_at(shop, id, "unship A:1", 0);
    EXPECT_OK(shop_order(shop, id, "add B:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_EQ(uses(shop), 1);
}

TEST(combined, undoing_a_shipment_waits_until_all_shards_have_cancelled)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:2");
    EXPECT_OK(shop_order(shop, id, "ship A:1"));
    EXPECT_OK(shards_change(&shop->shards, INVENTORY_HOLD_CANCEL, id)->status);
    const enum status early = shop_order(shop, id, "unship A:1");
    EXPECT_LEVEL("B@L1", "5/0/0");
    EXPECT_STATUS(early, STATUS_STOCK_CONTENDED);
    EXPECT_OK(shop_order(shop, id, "unship A:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("A@L1", "4/0/0");
    EXPECT_LEVEL("B@L1", "5/0/0");
    shop_close(shop);
}

TEST(combined, a_served_backorder_is_unsettled_until_its_order_knows)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    shop_set(shop, "A@L1", 5);
    shop_allow_backorder(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:2");
    struct inventory_command receipt = shop_adjust_command(shop, "B@L1", 1);
    EXPECT_OK(shards_apply(&shop->shards, &receipt)->status);
    EXPECT_EQ(shards_unsettled(&shop->shards), 1);
    shards_carry(&shop->shards);
    EXPECT_EQ(shards_unsettled(&shop->shards), 0);
    EXPECT_HOLD(id, "committed A:1@L1 B:2@L1 backordered=1");
    shop_close(shop);
}
