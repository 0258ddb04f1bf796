/* SPDX-License-Identifier: Apache-2.0 */
/* List prices and samples on the SKU's row, and the stock that a quote reads. */
#include "shard/inventory/price_book.h"
#include "tests/unit/inventory/lot_shop.h"
#include "tests/unit/inventory/price_shop.h"

static struct slice entries_of(struct shop *shop, const struct price_entry *entries,
                               size_t count)
{
    struct buffer bytes = {0};
    for (size_t i = 0; i < count; i++) {
        price_entry_append(&bytes, &entries[i]);
    }
    const struct slice kept = arena_slice(&shop->shards.arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return kept;
}

static struct inventory_command write_command(struct shop *shop, int64_t units)
{
    const struct price_entry entries[] = {
        {.name = S("outlet"), .price = {"USD", units, 0}, .quantity = 1},
        {.name = S("outlet"),
         .price = {"USD", 5, 0},
         .cost = {"USD", 4, 0},
         .quantity = 10,
         .start_ms = 1,
         .end_ms = 2 * (int64_t)WORLD_START_MS},
        {PRICE_KIND_COMPETITOR, .name = S("rival"), .price = {"EUR", 6, 0},
         .quantity = 1}};
    struct inventory_command command = world_sku_command(shop->skus[0]);
    command.sku_upsert.update_mask = SKU_FIELD_PRICE | SKU_FIELD_PRICES;
    command.sku_upsert.sku.price = (struct inventory_money){"EUR", units, 0};
    command.sku_upsert.sku.list_prices = entries_of(shop, entries, 3);
    return command;
}

static struct inventory_command sample_command(struct shop *shop)
{
    const struct price_entry entries[] = {{PRICE_KIND_OFFER, .promotion = S("first"),
                                           .price = {"EUR", 7, 0}, .quantity = 1},
                                          {PRICE_KIND_COVER, .quantity = 12}};
    return (struct inventory_command){
        .kind = INVENTORY_PRICE_SAMPLE,
        .price_sample = {shop_sku(shop, 'A'), entries_of(shop, entries, 2)}};
}

static struct inventory_availability available(struct shop *shop, char letter,
                                               struct inventory_query query)
{
    const struct slice sku_id = shop_sku(shop, letter);
    query.kind = INVENTORY_QUERY_AVAILABILITY;
    query.sku_ids = &sku_id;
    query.sku_count = 1;
    return world_read(shop_world(shop, letter), query)->availabilities[0];
}

static struct inventory_sku stored(struct shop *shop)
{
    return *available(shop, 'A', (struct inventory_query){0}).sku;
}

SHOP_CASE(list_prices, FEATURE_LEVEL_2, need_level_3_and_level_2_keeps_no_history)
{
    EXPECT(shop_ask(shop, write_command(shop, 9)) != STATUS_OK);
    EXPECT(shop_ask(shop, sample_command(shop)) != STATUS_OK);
    for (int64_t units = 8; units <= 9; units++) {
        struct inventory_command command = world_sku_command(shop->skus[0]);
        command.sku_upsert.sku.price = (struct inventory_money){"EUR", units, 0};
        shards_later(&shop->shards, 1);
        EXPECT_OK(shop_ask(shop, command));
    }
    EXPECT_EQ(stored(shop).list_prices.size + stored(shop).price_history.size, 0);
}

SHOP_CASE(list_prices, FEATURE_LEVEL_3, outlast_other_writes_and_a_sample_keeps_the_etag)
{
    EXPECT_OK(shop_ask(shop, write_command(shop, 9)));
    const uint64_t etag = stored(shop).etag;
    const struct slice prices =
        arena_slice(&shop->shards.arena, stored(shop).list_prices);
    EXPECT_OK(shop_ask(shop, sample_command(shop)));
    EXPECT_EQ(stored(shop).etag, etag);
    EXPECT_OK(shop_ask(shop, world_sku_command(shop->skus[0])));
    const struct inventory_sku sku = stored(shop);
    EXPECT(prices.size > 0 && slice_equal(sku.list_prices, prices));
    EXPECT_EQ(price_sampled_cover(&sku), 12);
}

SHOP_CASE(list_prices, FEATURE_LEVEL_3, a_cart_finds_its_own_units_available)
{
    shop_set(shop, "A@L1", 10);
    shop_set(shop, "B@L1", 10);
    const struct inventory_hold_id own = shop_hold(shop, "A:2 B:3");
    const struct inventory_hold_id twice[] = {own, own};
    const struct inventory_query query = {.hold_ids = twice, .hold_id_count = 2};
    (void)shop_hold(shop, "A:1 B:1");
    (void)shop_sell(shop, "B:1");
    EXPECT_EQ(available(shop, 'A', query).available, 9);
    EXPECT_EQ(available(shop, 'B', query).available, 8);
    EXPECT_EQ(available(shop, 'B', (struct inventory_query){0}).available, 5);
    EXPECT_EQ(available(shop, 'B', (struct inventory_query){.with_held = true}).available,
              9);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, own));
    EXPECT_EQ(available(shop, 'A', query).available, 7);
    EXPECT_EQ(available(shop, 'B', query).available, 5);
}

/* Of a line of B, in hours after the start; 0: none. */
static int64_t expiry(struct shop *shop, int64_t quantity,
                      const struct inventory_hold_id *replaced)
{
    const struct inventory_check_line line = {.quantity = quantity};
    int64_t expire_ms =
        available(shop, 'B',
                  (struct inventory_query){.check_lines = &line,
                                           .hold_ids = replaced,
                                           .hold_id_count = replaced != NULL})
            .expire_ms;
    return expire_ms != 0 ? (expire_ms - WORLD_START_MS) / HOUR_MS : 0;
}

SHOP_CASE(list_prices, FEATURE_LEVEL_3,
          a_line_expires_with_the_last_unit_that_it_would_get)
{
    stock(shop); /* 3 units for 2 hours, 5 for 9, and one for ever */
    EXPECT_EQ(expiry(shop, 3, NULL), 2);
    EXPECT_EQ(expiry(shop, 4, NULL), 9);
    EXPECT_EQ(expiry(shop, 9, NULL), 0);
    const struct inventory_hold_id cart = shop_hold(shop, "A:1 B:2");
    EXPECT_EQ(expiry(shop, 2, NULL), 9);
    EXPECT_EQ(expiry(shop, 2, &cart), 2);
}

static void put_prices(FILE *out)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
    const struct inventory_command commands[] = {
        write_command(shop, 9), write_command(shop, 8), sample_command(shop)};
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        struct slice bytes;
        shards_later(&shop->shards, 1000);
        EXPECT_OK(shop_ask(shop, commands[i]));
        EXPECT_OK(command_encode_sku(&shop->last, &shop->shards.arena, &bytes));
        put_hex(out, bytes, '\n');
    }
    put_rows(out, shop->shards.worlds, ROW_SKU, ROW_SKU);
    shop_close(shop);
}

TEST(list_prices, are_logged_and_stored_in_their_golden_bytes)
{
    expect_golden("golden/inventory/list_prices.txt", put_prices);
}
