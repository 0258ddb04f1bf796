/* SPDX-License-Identifier: Apache-2.0 */
/* Kits: D is two of B and one of C. */
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name) SHOP_CASE(kit, FEATURE_LEVEL_3, name)

static void stock(struct shop *shop)
{
    shop_set(shop, "A@L1", 10);
    shop_set(shop, "B@L1", 9);
    shop_set(shop, "C@L1", 10);
    EXPECT_OK(shop_kit(shop, 'D', "B:2 C:1"));
}

static enum status hold(struct shop *shop, const char *lines)
{
    return shop_ask(shop, shop_expand(shop, shop_hold_command(shop, lines)));
}

static struct inventory_hold_id held(struct shop *shop, const char *lines)
{
    EXPECT_OK(hold(shop, lines));
    return shop->outcome.hold.hold_id;
}

static struct inventory_hold_id sold(struct shop *shop, const char *lines)
{
    const struct inventory_hold_id id = held(shop, lines);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

SHOP_TEST(a_kit_is_reserved_only_with_its_parts)
{
    stock(shop);
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, "A:1 D:2")),
                  STATUS_STOCK_CONTENDED);
    EXPECT_EQ(shop->outcome.field, INVENTORY_FIELD_KIT);
    struct inventory_command asked = shop->last, expanded = shop_expand(shop, asked);
    expanded.identity.attempt++;
    EXPECT_OK(shop_ask(shop, expanded));
    EXPECT_HOLD(shop->outcome.hold.hold_id, "held A:1@L1 D:2 B:4@L1 C:2@L1");
    EXPECT_OK(shop_ask(shop, asked));
    EXPECT(shop->outcome.replayed);
    EXPECT_EQ(shop->outcome.hold.lines[3].kit_role, KIT_ROLE_PART + 1);
    EXPECT_LEVEL("B@L1", "9/4/0");
}

SHOP_TEST(a_refusal_names_the_kit_and_counts_kits)
{
    stock(shop);
    EXPECT_STATUS(hold(shop, "A:1 D:5"), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.line, 1);
    EXPECT_EQ(shop->outcome.shortages[0].requested, 5);
    EXPECT_EQ(shop->outcome.shortages[0].available, 4);
    EXPECT_LEVEL("C@L1", "10/0/0");
    const struct inventory_hold_id id = sold(shop, "A:1");
    EXPECT_STATUS(
        shop_ask(shop, shop_expand(shop, shop_order_command(shop, id, "add A:1 D:5"))),
        STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.line, 1);
    EXPECT_EQ(shop->outcome.shortages[0].available, 4);
}

SHOP_TEST(a_kit_has_no_stock_and_contains_no_kit)
{
    stock(shop);
    EXPECT_STATUS(shop_ask(shop, shop_set_command(shop, "D@L1", 1)),
                  STATUS_SKU_UNTRACKED);
    EXPECT_STATUS(shop_kit(shop, 'A', "B:1"), STATUS_SKU_IN_USE);
    EXPECT_STATUS(shop_kit(shop, 'D', "B:1 B:1"), STATUS_INVALID);
    EXPECT_STATUS(shop_kit(shop, 'D', "D:1"), STATUS_INVALID);
    shop_set(shop, "A@L1", 0);
    EXPECT_OK(shop_kit(shop, 'A', "D:1"));
    EXPECT_STATUS(hold(shop, "A:1"), STATUS_INVALID);
    EXPECT_STATUS(hold(shop, "B:1 D:1 A:1"), STATUS_INVALID);
    EXPECT_OK(shop_kit(shop, 'D', ""));
    shop_set(shop, "D@L1", 1);
    EXPECT_HOLD(held(shop, "A:1"), "held A:1 D:1@L1");
}

SHOP_TEST(kits_ship_cancel_and_return_whole_or_part_by_part)
{
    stock(shop);
    const struct inventory_hold_id id = sold(shop, "D:4 B:1");
    EXPECT_OK(shop_kit(shop, 'D', "A:1")); /* the order keeps its parts */
    EXPECT_STATUS(shop_order(shop, id, "cancel C:1"), STATUS_EXCEEDS_ORDER);
    EXPECT_OK(shop_order(shop, id, "cancel D:1"));
    EXPECT_OK(shop_order(shop, id, "ship C:1"));
    EXPECT_OK(shop_order(shop, id, "ship D:2"));
    EXPECT_HOLD(id, "committed D:4 shipped=2 cancelled=1 B:1@L1 B:8@L1 shipped=4 "
                    "cancelled=2 C:4@L1 shipped=2 cancelled=1");
    EXPECT_OK(shop_order(shop, id, "ship B:3 C:1"));
    EXPECT_OK(shop_order(shop, id, "damaged C:1"));
    EXPECT_OK(shop_order(shop, id, "return D:1"));
    EXPECT_HOLD(
        id, "fulfilled D:4 shipped=3 cancelled=1 returned=1 B:1@L1 shipped=1 B:8@L1 "
            "shipped=6 cancelled=2 returned=2 C:4@L1 shipped=3 cancelled=1 returned=1");
    EXPECT_OK(shop_order(shop, id, "unship D:1"));
    EXPECT_LEVEL("B@L1", "6/0/2");
    EXPECT_OK(shop_order(shop, id, "ship D:1"));
    EXPECT_EQ(shop->outcome.hold.state, HOLD_STATE_FULFILLED);
}

SHOP_TEST(kits_are_committed_in_part_merged_added_and_moved)
{
    stock(shop);
    shop_set(shop, "B@L2", 2);
    shop_set(shop, "C@L2", 1);
    const struct inventory_hold_id id = held(shop, "A:1");
    EXPECT_OK(shop_ask(shop, shop_merge_command(id, held(shop, "D:3"))));
    struct inventory_command commit = world_change_command(INVENTORY_HOLD_COMMIT, id);
    commit.hold_change.lines = shop_hold_command(shop, "D:1").hold_create.lines;
    commit.hold_change.line_count = 1;
    EXPECT_OK(shop_ask(shop, commit));
    EXPECT_LEVEL("B@L1", "9/0/2");
    EXPECT_OK(shop_ask(shop, shop_expand(shop, shop_order_command(shop, id, "add D:2"))));
    struct inventory_command move = shop_order_command(shop, id, "move D:1");
    struct inventory_order_item item = move.order.items[0];
    item.to_location_id = S("L2");
    move.order.items = &item;
    EXPECT_OK(shop_ask(shop, move));
    EXPECT_LEVEL("B@L2", "2/0/2");
    EXPECT_OK(shop_order(shop, id, "cancel D:2"));
    EXPECT_LEVEL("B@L2", "2/0/0");
    EXPECT_LEVEL("B@L1", "9/0/2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("C@L1", "9/0/0");
}

SHOP_TEST(a_kit_waits_while_a_part_does)
{
    stock(shop);
    shop_allow_backorder(shop, "B@L1", 10);
    struct inventory_command command = shop_hold_command(shop, "D:6");
    command.hold_create.allow_backorder = true;
    EXPECT_OK(shop_ask(shop, shop_expand(shop, command)));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_HOLD(id, "committed D:6 backordered=2 B:12@L1 backordered=3 C:6@L1");
    EXPECT_STATUS(shop_order(shop, id, "ship D:5"), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.shortages[0].available, 4);
    EXPECT_OK(shop_order(shop, id, "ship D:4"));
}

SHOP_TEST(units_of_a_sku_that_has_lost_its_stock_come_back_only_as_lost)
{
    static const char *const back[] = {"return B:1 A:1", "damaged A:1", "unship B:1 A:1"};
    struct inventory_command tracking = world_sku_command(shop->skus[0]);
    tracking.sku_upsert.update_mask = SKU_FIELD_TRACKING;
    stock(shop);
    const struct inventory_hold_id id = sold(shop, "B:1 A:10");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    for (int kit = 1; kit >= 0; kit--) {
        tracking.sku_upsert.sku.tracking = SKU_TRACKING_UNTRACKED;
        EXPECT_OK(kit ? shop_kit(shop, 'A', "C:1") : shop_ask(shop, tracking));
        for (size_t i = 0; i < sizeof back / sizeof back[0]; i++) {
            EXPECT_STATUS(shop_order(shop, id, back[i]), STATUS_SKU_UNTRACKED);
            EXPECT_EQ(shop->outcome.field, INVENTORY_FIELD_LINES);
        }
        EXPECT_OK(shop_order(shop, id, "lost A:1"));
        tracking.sku_upsert.sku.tracking = SKU_TRACKING_TRACKED;
        EXPECT_OK(kit ? shop_kit(shop, 'A', "") : shop_ask(shop, tracking));
    }
    EXPECT_HOLD(id, "fulfilled B:1@L1 shipped=1 A:10@L1 shipped=10 returned=2");
    EXPECT_LEVEL("B@L1", "8/0/0");
    EXPECT_OK(shop_order(shop, id, "return A:1"));
    EXPECT_OK(shop_order(shop, id, "unship A:2"));
    EXPECT_LEVEL("A@L1", "3/0/2");
}
