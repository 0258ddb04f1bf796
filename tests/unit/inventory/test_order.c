/* SPDX-License-Identifier: Apache-2.0 */
/* Orders: every case runs with all SKUs on one shard, and with each on its own. */
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name)           SHOP_CASE(order, FEATURE_LEVEL_2, name)
#define SHOP_TEST_AT(level, name) SHOP_CASE(order, level, name)

static struct inventory_hold_id sold_five_each(struct shop *shop)
{
    shop_set(shop, "A@L1", 10);
    shop_set(shop, "B@L1", 10);
    return shop_sell(shop, "A:5 B:5");
}

static struct inventory_command sku_command(struct shop *shop, char letter)
{
    return world_sku_command(shop->skus[letter - 'A']);
}

static enum status untrack(struct shop *shop, char letter)
{
    struct inventory_command command = sku_command(shop, letter);
    command.sku_upsert.sku.tracking = SKU_TRACKING_UNTRACKED;
    return shop_ask(shop, command);
}

/* --- Backorders ---------------------------------------------------------------------------- */

SHOP_TEST(stock_is_preferred_to_a_backorder)
{
    shop_set(shop, "A@L1", 1);
    shop_set(shop, "B@L1", 5);
    shop_allow_backorder(shop, "B@L2", 100);
    EXPECT_HOLD(shop_sell(shop, "A:1 B:2"), "committed A:1@L1 B:2@L1");
}

SHOP_TEST(a_backorder_waits_and_does_not_ship_the_units_of_another_order)
{
    shop_set(shop, "A@L1", 2);
    shop_set(shop, "B@L1", 4);
    shop_allow_backorder(shop, "B@L1", 10);
    const struct inventory_hold_id first = shop_sell(shop, "A:1 B:4");
    const struct inventory_hold_id second = shop_sell(shop, "A:1 B:4");
    EXPECT_HOLD(second, "committed A:1@L1 B:4@L1 backordered=4");
    EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, second),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, first));
    EXPECT_OK(shop_ask(shop, shop_adjust_command(shop, "B@L1", 3)));
    EXPECT_HOLD(second, "committed A:1@L1 B:4@L1 backordered=1");
    EXPECT_OK(shop_order(shop, second, "ship B:3"));
    EXPECT_OK(shop_ask(shop, shop_adjust_command(shop, "B@L1", 1)));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, second));
    EXPECT_LEVEL("B@L1", "0/0/0");
}

/* --- Shipping, cancelling, editing ----------------------------------------------------------- */

SHOP_TEST(a_refused_fulfilment_changes_nothing)
{
    const struct inventory_hold_id id = sold_five_each(shop);
    shop_set(shop, "B@L1", 3);
    EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, id),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.line, 1);
    EXPECT_EQ(shop->outcome.shortages[0].available, 3);
    EXPECT_LEVEL("A@L1", "10/0/5");
    EXPECT_HOLD(id, "committed A:5@L1 B:5@L1");
}

SHOP_TEST(parts_ship_and_are_cancelled_until_nothing_is_open)
{
    const struct inventory_hold_id id = sold_five_each(shop);
    EXPECT_OK(shop_order(shop, id, "ship A:2 B:1"));
    EXPECT_OK(shop_ask(shop, shop->last));
    EXPECT(shop->outcome.replayed);
    EXPECT_LEVEL("B@L1", "9/0/4");
    EXPECT_STATUS(shop_order(shop, id, "ship B:1 A:4"), STATUS_EXCEEDS_ORDER);
    EXPECT_STATUS(shop_order(shop, id, "ship C:1"), STATUS_EXCEEDS_ORDER);
    EXPECT_OK(shop_order(shop, id, "cancel B:4"));
    EXPECT_HOLD(id, "committed A:5@L1 shipped=2 B:5@L1 shipped=1 cancelled=4");
    EXPECT_OK(shop_order(shop, id, "cancel A:3"));
    EXPECT_HOLD(id,
                "fulfilled A:5@L1 shipped=2 cancelled=3 B:5@L1 shipped=1 cancelled=4");
    EXPECT_LEVEL("A@L1", "8/0/0");
    EXPECT_LEVEL("B@L1", "9/0/0");
}

SHOP_TEST(an_edit_happens_completely_or_not_at_all)
{
    const struct inventory_hold_id id = sold_five_each(shop);
    shop_set(shop, "C@L2", 2);
    EXPECT_STATUS(shop_order(shop, id, "cancel B:2 add A:1 C:3"),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.line, 2);
    EXPECT_LEVEL("A@L1", "10/0/5");
    EXPECT_OK(shop_order(shop, id, "cancel B:2 add A:1 C:2"));
    EXPECT_HOLD(id, "committed A:5@L1 B:5@L1 cancelled=2 A:1@L1 C:2@L2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("A@L1", "4/0/0");
    EXPECT_LEVEL("B@L1", "7/0/0");
    EXPECT_LEVEL("C@L2", "0/0/0");
}

SHOP_TEST(an_order_that_the_erp_has_deducted_is_closed_without_deducting_again)
{
    struct inventory_command command = shop_order_command(shop, sold_five_each(shop), "");
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 0);
    command.order.close_all = true;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HOLD(command.order.hold_id, "fulfilled A:5@L1 shipped=5 B:5@L1 shipped=5");
    EXPECT_LEVEL("A@L1", "5/0/0");
    EXPECT_LEVEL("B@L1", "0/0/0");
}

SHOP_TEST(a_commit_reports_vanished_units_or_refuses_them)
{
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:4");
    struct inventory_command strict = world_change_command(INVENTORY_HOLD_COMMIT, id);
    strict.hold_change.require_stock = true;
    shop_set(shop, "B@L1", 1);
    EXPECT_STATUS(shop_ask(shop, strict), STATUS_INSUFFICIENT_STOCK);
    EXPECT_HOLD(id, "held A:1@L1 B:4@L1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_HOLD(id, "committed A:1@L1 B:4@L1 missing=3");
    shop_set(shop, "B@L1", 6);
    strict.hold_change.hold_id = shop_hold(shop, "A:1 B:2");
    EXPECT_OK(shop_ask(shop, strict));
    EXPECT_LEVEL("B@L1", "6/0/6");
}

/* --- Returns -------------------------------------------------------------------------------- */

SHOP_TEST(no_more_comes_back_than_was_shipped)
{
    const struct inventory_hold_id id = sold_five_each(shop);
    EXPECT_STATUS(shop_order(shop, id, "return A:1"), STATUS_EXCEEDS_ORDER);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_order(shop, id, "return A:1 B:2 damaged B:1"));
    EXPECT_STATUS(shop_order(shop, id, "return A:1 B:3"), STATUS_EXCEEDS_ORDER);
    EXPECT_EQ(shop->outcome.shortages[0].available, 2);
    EXPECT_HOLD(id, "fulfilled A:5@L1 shipped=5 returned=1 B:5@L1 shipped=5 returned=3");
    EXPECT_LEVEL("B@L1", "8/0/0");
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[STOCK_BUCKET_DAMAGED], 1);
}

static void days_pass(struct shop *shop, int64_t days)
{
    shards_later(&shop->shards, days * 24 * 3600 * 1000);
    shards_come_clean(&shop->shards);
}

static struct inventory_command
late_return(struct shop *shop, struct inventory_hold_id id, const char *items)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    const struct inventory_answer *answer = shop_get(shop, INVENTORY_QUERY_ORDER, id);
    EXPECT_OK(answer->status);
    command.order.copy = arena_slice(&shop->shards.arena, answer->order_copy);
    return command;
}

SHOP_TEST(an_order_is_returned_weeks_after_it_left_memory)
{
    const struct inventory_hold_id id = sold_five_each(shop);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    days_pass(shop, 14);
    EXPECT_STATUS(shop_order(shop, id, "return A:1"), STATUS_NOT_FOUND);
    const struct inventory_command racing = late_return(shop, id, "return B:4");
    EXPECT_OK(shop_ask(shop, late_return(shop, id, "return A:1 B:2")));
    EXPECT_STATUS(shop_ask(shop, racing), STATUS_EXCEEDS_ORDER);
    days_pass(shop, 14);
    EXPECT(shop_ask(shop, racing) != STATUS_OK); /* its copy is out of date */
    EXPECT_STATUS(shop_ask(shop, late_return(shop, id, "return B:4")),
                  STATUS_EXCEEDS_ORDER);
    EXPECT_OK(shop_ask(shop, late_return(shop, id, "return B:3")));
    EXPECT_HOLD(id, "fulfilled A:5@L1 shipped=5 returned=1 B:5@L1 shipped=5 returned=5");
    EXPECT_LEVEL("B@L1", "10/0/0");
}

/* --- Carts ---------------------------------------------------------------------------------- */

SHOP_TEST(a_line_is_split_over_locations_only_on_request)
{
    struct inventory_command command = shop_hold_command(shop, "A:3 B:7");
    shop_set(shop, "A@L1", 2);
    shop_set(shop, "A@L2", 1);
    shop_set(shop, "B@L1", 3);
    shop_set(shop, "B@L3", 5);
    EXPECT_STATUS(shop_ask(shop, command), STATUS_INSUFFICIENT_STOCK);
    command = shop_hold_command(shop, "A:3 B:7");
    command.hold_create.allow_split = true;
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_ask(shop, shop->last));
    EXPECT_EQ(shop->outcome.hold.line_count, 4);
    EXPECT_HOLD(id, "held A:2@L1 B:5@L3 A:1@L2 B:2@L1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(shop_order(shop, id, "ship B:6"));
    EXPECT_LEVEL("B@L3", "0/0/0");
    EXPECT_LEVEL("B@L1", "2/0/1");
}

SHOP_TEST(a_cart_can_always_be_reduced)
{
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 5);
    const struct inventory_hold_id old = shop_hold(shop, "A:5 B:5");
    struct inventory_command command = shop_hold_command(shop, "A:4 B:4");
    struct inventory_command safety = shop_adjust_command(shop, "B@L1", 2);
    safety.stock_adjust.bucket = STOCK_BUCKET_SAFETY_STOCK;
    shop_set(shop, "A@L1", 1);
    EXPECT_OK(shop_ask(shop, safety));
    command.hold_create.replaces = &old;
    command.hold_create.replace_count = 1;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_LEVEL("A@L1", "1/4/0");
    EXPECT_LEVEL("B@L1", "5/4/0");
}

SHOP_TEST(two_carts_merge_without_letting_go_of_the_last_units)
{
    shop_set(shop, "A@L1", 2);
    shop_set(shop, "B@L1", 1);
    shop_set(shop, "C@L1", 2);
    const struct inventory_hold_id kept = shop_hold(shop, "A:1 C:1");
    const struct inventory_hold_id guest = shop_hold(shop, "B:1 A:1 C:1");
    EXPECT_OK(shop_ask(shop, shop_merge_command(kept, guest)));
    EXPECT_HOLD(kept, "held A:1@L1 C:1@L1 B:1@L1 A:1@L1 C:1@L1");
    EXPECT_HOLD(guest, "released B:1@L1 A:1@L1 C:1@L1");
    EXPECT(shop_ask(shop, shop_merge_command(kept, guest)) != STATUS_OK);
    EXPECT_LEVEL("C@L1", "2/2/0");
    days_pass(shop, 1);
    EXPECT_LEVEL("A@L1", "2/0/0");
    EXPECT_LEVEL("B@L1", "1/0/0");
    EXPECT_LEVEL("C@L1", "2/0/0");
}

/* --- The catalogue ---------------------------------------------------------------------------- */

SHOP_TEST(an_untracked_sku_is_part_of_an_order_and_has_no_stock)
{
    shop_set(shop, "A@L1", 3);
    EXPECT_STATUS(untrack(shop, 'A'), STATUS_SKU_IN_USE);
    EXPECT_OK(untrack(shop, 'B'));
    EXPECT_OK(shop_ask(shop, sku_command(shop, 'B'))); /* an older client leaves it so */
    EXPECT_STATUS(shop_ask(shop, shop_adjust_command(shop, "B@L1", 1)),
                  STATUS_SKU_UNTRACKED);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:1000");
    EXPECT_OK(shop_order(shop, id, "ship B:1000"));
    EXPECT_OK(shop_order(shop, id, "return B:1"));
    EXPECT_HOLD(id, "committed A:1@L1 B:1000 shipped=1000 returned=1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, shop_sell(shop, "B:2 A:1")));
    EXPECT_LEVEL("A@L1", "2/0/1");
}

SHOP_TEST(the_unit_cannot_change_under_stock)
{
    struct inventory_command grams = sku_command(shop, 'A');
    grams.sku_upsert.sku.unit = S("kg");
    grams.sku_upsert.sku.unit_exponent = 3;
    EXPECT_OK(shop_ask(shop, grams));
    shop_set(shop, "A@L1", 5000);
    EXPECT_STATUS(shop_ask(shop, sku_command(shop, 'A')), STATUS_SKU_IN_USE);
    EXPECT_EQ(shop->outcome.field, INVENTORY_FIELD_UNIT);
    EXPECT_OK(shop_ask(shop, grams));
    shop_set(shop, "A@L1", 0);
    EXPECT_OK(shop_ask(shop, sku_command(shop, 'A')));
}

/* --- Steps under way -------------------------------------------------------------------------- */

TEST(order, a_step_that_times_out_gives_back_what_it_took_and_can_be_retried)
{
    struct shop *shop = shop_open(SHOP_SKUS);
    struct shards *shards = &shop->shards;
    const struct inventory_hold_id id = sold_five_each(shop);
    struct inventory_command edit = shop_order_command(shop, id, "add A:1 B:1");
    struct inventory_command other = shop_order_command(shop, id, "ship A:1");
    EXPECT(shards_apply(shards, &edit)->pending);
    EXPECT_STATUS(shards_apply(shards, &other)->status, STATUS_STOCK_CONTENDED);
    shards_pull(shards);
    shards_deliver(shards, 0);
    shards_die(shards, 1); /* prepared, and its reply is lost */
    EXPECT_LEVEL("B@L1", "10/1/5");
    shards_later(shards, SHARDS_PREPARE_MS);
    world_tick(&shards->worlds[0]);
    shards_come_clean(shards);
    EXPECT_STATUS(shards_outcome(shards, &edit)->outcome->status, STATUS_QUORUM_LOST);
    EXPECT_LEVEL("A@L1", "10/0/5");
    EXPECT_LEVEL("B@L1", "10/0/5");
    for (edit.identity.attempt = 1; edit.identity.attempt < 3; edit.identity.attempt++) {
        EXPECT_OK(shop_ask(shop, edit));
        EXPECT_LEVEL("B@L1", "10/0/6");
    }
    shop_close(shop);
}

TEST(order, two_orders_cannot_both_ship_the_last_units)
{
    struct shop *shop = shop_open(SHOP_SKUS);
    struct shards *shards = &shop->shards;
    struct inventory_command first =
        world_change_command(INVENTORY_HOLD_FULFIL, sold_five_each(shop));
    struct inventory_command second =
        world_change_command(INVENTORY_HOLD_FULFIL, shop_sell(shop, "B:5 A:5"));
    shop_set(shop, "B@L1", 5);
    EXPECT(shards_apply(shards, &first)->pending);
    EXPECT(shards_apply(shards, &second)->pending);
    shards_carry(shards);
    EXPECT_STATUS(shards_outcome(shards, &first)->outcome->status,
                  STATUS_STOCK_CONTENDED);
    EXPECT_OK(shards_outcome(shards, &second)->outcome->status);
    EXPECT_LEVEL("A@L1", "5/0/5");
    EXPECT_LEVEL("B@L1", "0/0/5");
    shop_close(shop);
}

/* --- Feature level 1 -------------------------------------------------------------------------- */

SHOP_TEST_AT(FEATURE_LEVEL_1,
             an_order_from_before_the_upgrade_is_shipped_in_parts_and_returned)
{
    const struct inventory_hold_id id = sold_five_each(shop);
    const struct inventory_hold_id shipped = shop_sell(shop, "A:1 B:1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, shipped));
    EXPECT_STATUS(shop_order(shop, id, "ship B:1"), STATUS_INVALID);
    shards_set_level(&shop->shards, FEATURE_LEVEL_2);
    EXPECT_OK(shop_order(shop, id, "ship B:1"));
    EXPECT_OK(shop_order(shop, shipped, "return B:1"));
    EXPECT_LEVEL("B@L1", "9/0/4");
}
