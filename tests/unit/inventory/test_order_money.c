/* SPDX-License-Identifier: Apache-2.0 */
/* Each line of an order has its own money. */
#include "tests/unit/inventory/price_shop.h"
#include "tests/unit/inventory/shop_record.h"

#define MONEY_TEST(name) SHOP_CASE(order_money, FEATURE_LEVEL_4, name)

static struct inventory_hold_id sell(struct shop *shop, const char *lines,
                                     struct offer offer)
{
    shop->reloads = true;
    for (char level[] = "A@L1"; level[0] < 'D'; level[0]++) {
        shop_set(shop, level, UNITS);
    }
    EXPECT_OK(shop_ask(shop, shop_expand(shop, quoted_hold(shop, lines, offer))));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

static int64_t cents(struct inventory_money money)
{
    EXPECT_STRING(money.currency, "EUR");
    return (int64_t)(money_nanos(&money) / CENT);
}

/* The preview must agree. Without items, it cancels all open units. */
static int64_t refund_of_line(struct shop *shop, struct inventory_hold_id id,
                              const char *items, uint32_t line_id)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    struct inventory_outcome preview;
    if (line_id != 0) {
        WIRE_MUTABLE(command.order.items)->line_id = line_id;
    }
    order_preview(shop_get(shop, INVENTORY_QUERY_HOLD, id)->holds, &command.order,
                  &shop->shards.arena, &preview);
    EXPECT_OK(items[0] != '\0' ? shop_ask(shop, command)
                               : shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    EXPECT_EQ(cents(preview.refund), cents(shop->outcome.refund));
    return cents(preview.refund);
}

static int64_t refund_of(struct shop *shop, struct inventory_hold_id id,
                         const char *items)
{
    return refund_of_line(shop, id, items, 0);
}

static void exchange_evenly(struct shop *shop, struct inventory_hold_id id,
                            const char *items)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    command.order.even_exchange = true;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_EQ(cents(shop->outcome.refund), 0);
}

MONEY_TEST(a_return_refunds_the_line_that_shipped)
{
    const struct inventory_hold_id id = sell(shop, "B:1 A:1", (struct offer){0});
    EXPECT_OK(shop_order(shop, id, "ship A:1"));
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:4", (struct offer){0})));
    EXPECT_EQ(refund_of(shop, id, "return A:1"), 900);
    EXPECT_EQ(refund_of(shop, id, ""), 3900 + 1000);
}

MONEY_TEST(a_line_keeps_its_id_and_its_value_when_it_moves)
{
    const struct inventory_hold_id id = sell(shop, "B:1 A:1", (struct offer){0});
    EXPECT_OK(shop_order(shop, id, "ship A:1"));
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:4", (struct offer){0})));
    EXPECT_OK(shop_order(shop, id, "unship A:1"));
    EXPECT_EQ(refund_of(shop, id, "cancel A:1"), 975);
    EXPECT_EQ(refund_of_line(shop, id, "cancel A:1", 2), 900);
}

MONEY_TEST(the_parts_of_a_kit_share_its_value_by_their_list_prices)
{
    EXPECT_OK(shop_kit(shop, 'D', "B:1 C:2"));
    shop_price(shop, 'B', 1200, 0);
    shop_price(shop, 'C', 400, 0);
    const struct inventory_hold_id id = sell(shop, "D:2", (struct offer){0});
    shop_price(shop, 'B', 1, 0);
    EXPECT_EQ(refund_of(shop, id, "cancel C:1"), 200);
    EXPECT_OK(shop_order(shop, id, "ship D:2"));
    EXPECT_EQ(shop->outcome.hold.state, HOLD_STATE_FULFILLED);
    EXPECT_EQ(refund_of(shop, id, "return B:1"), 600);
    EXPECT_EQ(refund_of(shop, id, "return D:2"), 1200);
}

MONEY_TEST(an_even_exchange_carries_the_value_and_the_use_of_the_promotion)
{
    const struct offer once = {.buyer = 1, .code = 5};
    const struct inventory_hold_id id = sell(shop, "A:1", once);
    exchange_evenly(shop, id, "cancel A:1 add B:1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_STATUS(shop_ask(shop, quoted_hold(shop, "A:1", once)),
                  STATUS_PROMOTION_EXHAUSTED);
    exchange_evenly(shop, id, "lost B:1 add B:1");
    const struct order_details details = shop_details(shop, id);
    EXPECT_EQ(order_money(&details).paid, 900);
    EXPECT_EQ(order_money(&details).refunded, 0);
    EXPECT_EQ(refund_of(shop, id, "cancel B:1"), 900);
}

MONEY_TEST(a_line_keeps_the_cost_of_its_day)
{
    shop_price(shop, 'B', 1000, 600);
    const struct inventory_hold_id id = sell(shop, "A:1 B:1", (struct offer){0});
    shop_price(shop, 'B', 1000, 1100);
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add B:1", (struct offer){0})));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_EQ(cents(shop_details(shop, id).lines[1].cost), 600);
    EXPECT_EQ(cents(shop_details(shop, id).lines[2].cost), 1100);
}

SHOP_CASE(order_money, FEATURE_LEVEL_3, an_order_from_before_the_upgrade_keeps_its_totals)
{
    const struct inventory_hold_id id = sell(shop, "B:1 A:1", (struct offer){0});
    EXPECT_OK(shop_order(shop, id, "ship A:1"));
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:4", (struct offer){0})));
    EXPECT_OK(shop_order(shop, id, "return A:1"));
    EXPECT_EQ(cents(shop->outcome.refund), 975);
    shards_set_level(&shop->shards, FEATURE_LEVEL_4);
    EXPECT_EQ(refund_of(shop, id, ""), 1000 + 900 + 3900 - 975);
}
