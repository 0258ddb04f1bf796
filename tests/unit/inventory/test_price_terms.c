/* SPDX-License-Identifier: Apache-2.0 */
/* Prices that hold only for enough units, or for units that expire soon. */
#include "tests/unit/inventory/lot_shop.h"
#include "tests/unit/inventory/price_shop.h"

#define TERMS_TEST(name) SHOP_CASE(price_terms, FEATURE_LEVEL_3, name)

/* B has 3 units that expire in an hour and 5 that expire in nine. */
static void fill(struct shop *shop)
{
    shop_set(shop, "A@L1", UNITS);
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(adjust(shop, "B@L1", 3, "old", 1));
    EXPECT_OK(adjust(shop, "B@L1", 5, "new", 9));
}

static const struct price_terms soon = {.expire_by_ms = WORLD_START_MS + HOUR_MS};

/* The quote of price_shop.h, whose discount on A is for the whole cart if B has `cart_units`. */
static struct slice with_terms(struct shop *shop, struct slice prices,
                               struct price_terms of_b)
{
    struct price_reader reader;
    struct price_item item;
    struct buffer out = {0};
    prices_begin_version_2(&out, buyer_of(0));
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        item.terms = item.sku_id.data[0] == 'B' ? of_b : item.terms;
        item.whole_cart = of_b.cart_units > 0;
        prices_append(&out, &item);
    }
    prices = arena_slice(&shop->shards.arena, buffer_slice(&out));
    buffer_close(&out);
    return prices;
}

static struct inventory_command bound_hold(struct shop *shop, const char *lines,
                                           struct price_terms of_b)
{
    struct inventory_command command = quoted_hold(shop, lines, (struct offer){0});
    command.hold_create.owner = S("cart");
    command.hold_create.prices = with_terms(shop, command.hold_create.prices, of_b);
    return command;
}

static enum status commit(struct shop *shop, struct inventory_hold_id id,
                          const char *lines)
{
    const struct inventory_hold_create sold = shop_hold_command(shop, lines).hold_create;
    return shop_ask(shop, (struct inventory_command){
                              .kind = INVENTORY_HOLD_COMMIT,
                              .hold_change = {.hold_id = id,
                                              .lines = sold.lines,
                                              .line_count = sold.line_count,
                                              .retake = true,
                                              .prepare_ms = SHARDS_PREPARE_MS}});
}

TERMS_TEST(a_refused_commit_leaves_the_hold_whole)
{
    fill(shop);
    EXPECT_OK(shop_ask(
        shop, bound_hold(shop, "A:2 B:4", (struct price_terms){.cart_units = 3})));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_REFUSED(commit(shop, id, "A:2 B:2"), INVALID, LINES);
    EXPECT_REFUSED(commit(shop, id, "A:1"), INVALID, LINES);
    EXPECT_HOLD(id, "held A:2@L1 B:4@L1");
    EXPECT_OK(commit(shop, id, "A:1 B:3"));
    EXPECT_LEVEL("B@L1", "8/0/3");
}

TERMS_TEST(a_replacement_keeps_its_old_units_and_a_late_commit_its_price)
{
    fill(shop);
    EXPECT_OK(shop_ask(shop, bound_hold(shop, "A:1 B:2", soon)));
    const struct inventory_hold_id first = shop->outcome.hold.hold_id;
    EXPECT_REFUSED(shop_ask(shop, bound_hold(shop, "A:1 B:2", soon)), QUOTE_EXPIRED,
                   SKU_ID);
    EXPECT_EQ(shop->outcome.line, 1);
    EXPECT_LEVEL("A@L1", "1000/1/0");
    struct inventory_command larger = bound_hold(shop, "A:1 B:3", soon);
    larger.hold_create.replaces = &first;
    larger.hold_create.replace_count = 1;
    EXPECT_OK(shop_ask(shop, larger));
    const struct inventory_hold_id second = shop->outcome.hold.hold_id;
    expire(shop);
    (void)shop_sell(shop, "B:3");
    EXPECT_OK(commit(shop, second, "A:1 B:3"));
    EXPECT(shop->outcome.retaken);
}

static void put_terms(FILE *out)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    struct shards *shards = &shop->shards;
    fill(shop);
    struct inventory_command hold = bound_hold(
        shop, "A:1 B:3",
        (struct price_terms){
            .tier_units = 2, .cart_units = 3, .expire_by_ms = soon.expire_by_ms});
    put_hex(out, hold.hold_create.prices, '\n');
    EXPECT(shards_apply(shards, &hold)->pending);
    shards_pull(shards);
    for (size_t i = 0; i < shards->parcel_count; i++) {
        put_hex(out, shards->parcels[i].bytes, '\n');
    }
    shop_close(shop);
}

TEST(price_terms, are_stored_and_sent_in_their_golden_bytes)
{
    expect_golden("golden/inventory/price_terms.txt", put_terms);
}
