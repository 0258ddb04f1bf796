/* SPDX-License-Identifier: Apache-2.0 */
/* Promise dates and preorders where lots expire. */
#include "shard/inventory/delivery.h"
#include "tests/unit/inventory/lot_shop.h"

static void expect_delivery(struct shop *shop, const char *reference, const char *level,
                            int64_t quantity, int64_t hours)
{
    struct inventory_command put =
        shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, reference, level, quantity,
                              WORLD_START_MS + hours * HOUR_MS);
    put.delivery_change.already_incoming = true;
    EXPECT_OK(shop_ask(shop, put));
}

/* In hours after the start; 0: there is no date. */
static int64_t promise(struct shop *shop, struct inventory_hold_id id,
                       const char *location)
{
    int64_t promise_ms = inventory_hold_promise(shop_world(shop, 'B')->inventory, id,
                                                shop_sku(shop, 'B'), S(location), 0);
    return promise_ms != 0 ? (promise_ms - WORLD_START_MS) / HOUR_MS : 0;
}

SHOP_TEST(a_promise_does_not_count_units_that_expire_before_it)
{
    stock(shop);
    shop_allow_backorder(shop, "B@L1", 100);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:11");
    expect_delivery(shop, "P1", "B@L1", 2, 3);
    EXPECT_EQ(promise(shop, id, "L1"), 0);
    expect_delivery(shop, "P2", "B@L1", 3, 4);
    EXPECT_EQ(promise(shop, id, "L1"), 4);
    shards_later(&shop->shards, 2 * HOUR_MS);
    world_tick(shop_world(shop, 'B'));
    shards_carry(&shop->shards);
    EXPECT_HOLD(id, "committed A:1@L1 B:11@L1 backordered=5");
    EXPECT_EQ(promise(shop, id, "L1"), 4);
}

SHOP_TEST(a_promise_does_not_replace_units_that_ship_before_they_expire)
{
    stock(shop);
    shop_allow_backorder(shop, "B@L1", 100);
    (void)shop_sell(shop, "A:1 B:3");
    const struct inventory_hold_id first = shop_sell(shop, "A:1 B:8");
    const struct inventory_hold_id second = shop_sell(shop, "A:1 B:4");
    expect_delivery(shop, "P1", "B@L1", 2, 3);
    expect_delivery(shop, "P2", "B@L1", 4, 20);
    EXPECT_EQ(promise(shop, first, "L1"), 3);
    EXPECT_EQ(promise(shop, second, "L1"), 20);
}

SHOP_TEST(a_promise_does_not_count_a_transfer_that_expires_on_its_way)
{
    stock(shop);
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 4));
    shop_allow_backorder(shop, "B@L2", 100);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:2@L2");
    expect_delivery(shop, "T1", "B@L2", 4, 3);
    expect_delivery(shop, "P1", "B@L2", 1, 5);
    EXPECT_EQ(promise(shop, id, "L2"), 5);
}

static enum status preorder(struct shop *shop, const char *lines)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
    return shop_ask(shop, command);
}

SHOP_TEST(a_preorder_gets_no_units_that_expire_before_its_date)
{
    stock(shop);
    expect_delivery(shop, "P1", "B@L1", 4, 3);
    EXPECT_STATUS(preorder(shop, "B:11"), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.shortages[0].available, 10);
    EXPECT_OK(preorder(shop, "B:10"));
    EXPECT_EQ(promise(shop, shop->outcome.hold.hold_id, "L1"), 3);
    EXPECT_STATUS(preorder(shop, "B:1"), STATUS_INSUFFICIENT_STOCK);
}

SHOP_TEST(a_preorder_gets_no_units_of_a_transfer_that_expire_on_its_way)
{
    stock(shop);
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 4));
    expect_delivery(shop, "T1", "B@L2", 4, 3);
    EXPECT_STATUS(preorder(shop, "B:2@L2"), STATUS_INSUFFICIENT_STOCK);
    shards_later(&shop->shards, 2 * HOUR_MS + 1);
    EXPECT_STATUS(preorder(shop, "B:2@L2"), STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(preorder(shop, "B:1@L2"));
}

/* As promise, for a part that ships no earlier than so many hours after the start. */
static int64_t part_promise(struct shop *shop, struct inventory_hold_id id, int64_t ready,
                            int64_t hours)
{
    const struct delivery_part part = {id, shop_sku(shop, 'B'), S("L1"), ready,
                                       WORLD_START_MS + hours * HOUR_MS};
    int64_t promise_ms =
        inventory_part_promise(shop_world(shop, 'B')->inventory, &part, 0);
    return promise_ms != 0 ? (promise_ms - WORLD_START_MS) / HOUR_MS : 0;
}

SHOP_TEST(a_part_that_waits_for_another_needs_units_that_last)
{
    stock(shop);
    const struct inventory_hold_id ready = shop_sell(shop, "A:1 B:7");
    EXPECT_EQ(part_promise(shop, ready, 7, 1), 1);
    EXPECT_EQ(part_promise(shop, ready, 7, 3), 0);
    expect_delivery(shop, "P1", "B@L1", 1, 5);
    EXPECT_EQ(part_promise(shop, ready, 7, 3), 5);
    EXPECT_EQ(part_promise(shop, ready, 7, 9), 0);
    EXPECT_OK(shop_order(shop, ready, "cancel B:7"));
    expect_delivery(shop, "P1", "B@L1", 1, 1);
    expect_delivery(shop, "P2", "B@L1", 3, 6);
    EXPECT_OK(preorder(shop, "B:10"));
    const struct inventory_hold_id waiting = shop->outcome.hold.hold_id;
    EXPECT_EQ(promise(shop, waiting, "L1"), 1);
    EXPECT_EQ(part_promise(shop, waiting, 0, 4), 6);
}

/* D is three of B, which are good for two hours, and one of A, which is sold out. */
static void stock_kit(struct shop *shop, int64_t hours)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(adjust(shop, "B@L1", 6, "y", 2));
    EXPECT_OK(shop_kit(shop, 'D', "B:3 A:1"));
    expect_delivery(shop, "P1", "A@L1", 5, hours);
}

static struct inventory_command kit_command(struct shop *shop, const char *lines)
{
    struct inventory_command command = shop_expand(shop, shop_hold_command(shop, lines));
    command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
    return command;
}

SHOP_TEST(a_kit_is_no_preorder_if_a_part_expires_before_another_arrives)
{
    static const char *const carts[] = {"D:1", "C:1 D:1", "A:1 D:1", "B:1 D:1"};
    stock_kit(shop, 2);
    shop_set(shop, "C@L1", 5);
    for (size_t i = 0; i < sizeof carts / sizeof carts[0]; i++) {
        EXPECT_REFUSED(shop_ask(shop, kit_command(shop, carts[i])), INSUFFICIENT_STOCK,
                       KIT);
        EXPECT_EQ(shop->outcome.line, i > 0);
        EXPECT_LEVEL("B@L1", "6/0/0");
        EXPECT_LEVEL("A@L1", "0/0/0");
    }
    const struct inventory_command refused = shop->last;
    expect_delivery(shop, "P2", "B@L1", 3, 5);
    EXPECT_REFUSED(shop_ask(shop, refused), INSUFFICIENT_STOCK, KIT);
    EXPECT(shop->outcome.replayed);
    EXPECT_OK(shop_ask(shop, kit_command(shop, "D:1")));
    EXPECT_OK(preorder(shop, "A:1 B:1"));
}

SHOP_TEST(a_kit_that_has_lost_its_date_can_be_retried_and_kept_but_not_raised)
{
    stock_kit(shop, 1);
    EXPECT_OK(shop_ask(shop, kit_command(shop, "D:1")));
    const struct inventory_command granted = shop->last;
    struct inventory_hold_id id = shop->outcome.hold.hold_id;
    expect_delivery(shop, "P1", "A@L1", 5, 3);
    EXPECT_OK(shop_ask(shop, granted));
    for (int grows = 0; grows < 2; grows++) {
        struct inventory_command cart = kit_command(shop, grows ? "D:2" : "D:1");
        cart.hold_create.replaces = &id;
        cart.hold_create.replace_count = 1;
        EXPECT_STATUS(shop_ask(shop, cart),
                      grows ? STATUS_INSUFFICIENT_STOCK : STATUS_OK);
        id = grows ? id : shop->outcome.hold.hold_id;
    }
    EXPECT_LEVEL("B@L1", "6/3/0");
}

SHOP_TEST(a_kit_whose_part_is_a_backorder_without_a_date_is_granted)
{
    stock_kit(shop, 3);
    shop_allow_backorder(shop, "C@L1", 5);
    EXPECT_OK(shop_kit(shop, 'D', "B:3 A:1 C:1"));
    EXPECT_OK(shop_ask(shop, kit_command(shop, "D:1")));
}

SHOP_TEST(a_kit_is_refused_whichever_vote_is_lost_in_a_restart)
{
    struct shards *shards = &shop->shards;
    stock_kit(shop, 3);
    shop_set(shop, "C@L1", 5);
    for (unsigned delivered = 1; delivered < 6; delivered++) {
        struct inventory_command command = kit_command(shop, "C:1 D:1");
        (void)shards_apply(shards, &command);
        for (unsigned i = 0; i < delivered; i++) {
            shards_pull(shards);
            if (shards->parcel_count > 0) {
                shards_deliver(shards, 0);
                shards_drop(shards, 0);
            }
        }
        for (unsigned i = 0; i < shards->count; i++) {
            shards_die(shards, i);
        }
        shards_carry(shards);
        EXPECT_STATUS(shards_outcome(shards, &command)->outcome->status,
                      STATUS_INSUFFICIENT_STOCK);
        EXPECT_LEVEL("B@L1", "6/0/0");
    }
}

static struct inventory_hold_id kit_order(struct shop *shop, const char *lines)
{
    EXPECT_OK(shop_ask(shop, kit_command(shop, lines)));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

static struct inventory_command kit_edit(struct shop *shop, struct inventory_hold_id id,
                                         const char *items)
{
    return shop_expand(shop, shop_order_command(shop, id, items));
}

SHOP_TEST(an_edit_adds_no_kit_whose_part_expires_before_another_arrives)
{
    static const char *const orders[] = {"C:1", "A:1", "B:1"}; /* each another home */
    struct inventory_hold_id id = {0};
    stock_kit(shop, 2);
    shop_set(shop, "C@L1", 9);
    for (size_t i = 0; i < sizeof orders / sizeof orders[0]; i++) {
        id = kit_order(shop, orders[i]);
        EXPECT_REFUSED(shop_ask(shop, kit_edit(shop, id, "add C:1 D:1")),
                       INSUFFICIENT_STOCK, KIT);
        EXPECT_EQ(shop->outcome.line, 1);
        EXPECT_LEVEL("C@L1", "9/0/1");
    }
    EXPECT_HOLD(id, "committed B:1@L1");
    EXPECT_LEVEL("B@L1", "6/0/1");
    EXPECT_OK(shop_ask(shop, kit_edit(shop, id, "add A:1 B:1")));
    expect_delivery(shop, "P2", "B@L1", 5, 5);
    EXPECT_OK(shop_ask(shop, kit_edit(shop, id, "add D:1")));
}

SHOP_TEST(an_edit_is_refused_whichever_vote_is_lost_in_a_restart)
{
    struct shards *shards = &shop->shards;
    stock_kit(shop, 3);
    shop_set(shop, "C@L1", 5);
    const struct inventory_hold_id id = kit_order(shop, "C:1");
    for (unsigned delivered = 1; delivered < 8; delivered++) {
        struct inventory_command command = kit_edit(shop, id, "add D:1");
        (void)shards_apply(shards, &command);
        for (unsigned i = 0; i < delivered; i++) {
            shards_pull(shards);
            if (shards->parcel_count > 0) {
                shards_deliver(shards, 0);
                shards_drop(shards, 0);
            }
        }
        for (unsigned i = 0; i < shards->count; i++) {
            shards_die(shards, i);
        }
        shards_carry(shards);
        EXPECT_STATUS(shards_outcome(shards, &command)->outcome->status,
                      STATUS_INSUFFICIENT_STOCK);
        EXPECT_LEVEL("B@L1", "6/0/0");
    }
}
