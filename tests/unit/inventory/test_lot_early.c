/* SPDX-License-Identifier: Apache-2.0 */
/* Dated receipts that are reported before their dispatch. */
#include "tests/unit/inventory/lot_shop.h"

enum {
    MOVES_MAX = 4,
};

/* L1 dispatches to L2's `incoming`. Other moves take from there, and without `to` the units are lost. */
struct dated_move {
    int64_t quantity;
    const char *units;
    const char *to;
    int bucket;
};

static void report(struct shop *shop, char sku, const struct dated_move *one, int64_t ms)
{
    const char level[] = {sku, '@', 'L', one->bucket == INCOMING ? '1' : '2', '\0'};
    const char *copy = arena_copy(&shop->shards.arena, level, sizeof level);
    struct inventory_command command;
    if (one->to == NULL) {
        command = shop_adjust_command(shop, copy, -one->quantity);
        command.stock_adjust.bucket = STOCK_BUCKET_INCOMING;
        command.stock_adjust.occurred_ms = WORLD_START_MS + ms;
        EXPECT_OK(shop_ask(shop, command));
        return;
    }
    command = move_command(shop, copy, one->bucket == INCOMING ? SOUND : INCOMING,
                           one->to, one->bucket, one->quantity);
    command.stock_move.occurred_ms = WORLD_START_MS + ms;
    EXPECT_OK(move(shop, command, one->units));
}

static void restart(struct shop *shop)
{
    for (unsigned i = 0; i < shop->shards.count; i++) {
        shards_die(&shop->shards, i);
    }
}

TEST(lot, a_transfer_keeps_its_lots_in_any_order_of_arrival)
{
    static const struct {
        char sku;
        const char *expected;
        struct dated_move moves[MOVES_MAX + 1]; /* in time order */
    } cases[] = {
        {'B', "x@L1=5 @L1=1 y@L2=3", {{3, "", "L2", INCOMING}, {3, "", "L2", SOUND}}},
        {'B',
         "x@L1=3 @L1=1 y@L2=2i1 x@L2=0i2",
         {{5, "", "L2", INCOMING}, {2, "", "L2", SOUND}}},
        {'B',
         "y@L1=3 x@L1=3 @L1=1 x@L2=2",
         {{2, "x", "L2", INCOMING}, {2, "", "L2", SOUND}}},
        {'B',
         "x@L1=3 @L1=1 y@L2=3q3 x@L2=2",
         {{5, "", "L2", INCOMING}, {2, "x", "L2", SOUND}, {3, "", "L2", INSPECTED}}},
        {'B',
         "y@L1=1 x@L1=3 @L1=1 x@L2=2",
         {{5, "", "L2", INCOMING},
          {2, "", NULL, 0},
          {1, "", "L1", SOUND},
          {2, "", "L2", SOUND}}},
        {'C', "z@L1=1:s3 z@L2=2:s1:s2", {{2, "", "L2", INCOMING}, {2, "", "L2", SOUND}}},
        {'C',
         "z@L1=1:s1 z@L2=1i1:s2:s3",
         {{2, ":s3,s2", "L2", INCOMING}, {1, "z", "L2", SOUND}}},
        {'C',
         "z@L1=1:s1 z@L2=2:s2:s3",
         {{1, ":s2", "L2", INCOMING}, {1, ":s3", "L2", INCOMING}, {2, "", "L2", SOUND}}},
    };
    for (size_t c = 0; c < sizeof cases / sizeof cases[0]; c++) {
        int count = 0;
        while (cases[c].moves[count].quantity > 0) {
            count++;
        }
        /* Receipts first, forwards or backwards; and time order. */
        for (int order = 0; order < 3; order++) {
            struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
            stock(shop);
            shards_later(&shop->shards, 1000);
            for (int turn = 0; turn < count; turn++) {
                int i = order == 0   ? turn
                        : order == 1 ? count - 1 - turn
                                     : (turn + 1) % count;
                report(shop, cases[c].sku, &cases[c].moves[i], 100 + i);
                restart(shop);
            }
            EXPECT_LOTS(cases[c].sku, cases[c].expected);
            shop_close(shop);
        }
    }
}

SHOP_TEST(only_the_units_of_an_early_receipt_get_the_lot_and_they_expire)
{
    stock(shop);
    shop_set(shop, "B@L2", 4);
    shards_later(&shop->shards, 1000);
    report(shop, 'B', &(struct dated_move){1, "", NULL, 0}, 200);
    report(shop, 'B', &(struct dated_move){2, "", "L2", SOUND}, 300);
    report(shop, 'B', &(struct dated_move){3, "", "L2", INCOMING}, 100);
    EXPECT_LOTS('B', "x@L1=5 @L1=1 y@L2=2 @L2=4");
    const struct inventory_movement named = moved(shop, 'B', 1);
    EXPECT_SLICE(named.trace.lot, S("y"));
    EXPECT_EQ(named.after[SOUND] - named.before[SOUND], 2);
    EXPECT_EQ(moved(shop, 'B', 0).after[SOUND], 6);
    shards_later(&shop->shards, 3 * HOUR_MS);
    world_tick(shop_world(shop, 'B'));
    EXPECT_EQ(shop_level(shop, "B@L2").available, 4);
}

SHOP_TEST(a_supplier_s_late_notice_names_what_is_left_of_an_early_receipt)
{
    stock(shop);
    shards_later(&shop->shards, 1000);
    report(shop, 'C', &(struct dated_move){2, "", "L2", SOUND}, 200);
    EXPECT_OK(adjust(shop, "C@L2", -1, "", 0));
    struct inventory_command notice = shop_adjust_command(shop, "C@L2", 2);
    notice.stock_adjust.bucket = STOCK_BUCKET_INCOMING;
    notice.stock_adjust.trace = trace(shop, "w:s4,s5");
    notice.stock_adjust.occurred_ms = WORLD_START_MS + 100;
    EXPECT_OK(shop_ask(shop, notice));
    restart(shop);
    EXPECT_LOTS('C', "z@L1=3:s1:s2:s3 w@L2=1:s4");
}

SHOP_TEST(a_value_that_ends_the_deficit_ends_the_wait_for_its_lots)
{
    stock(shop);
    shards_later(&shop->shards, 1000);
    report(shop, 'B', &(struct dated_move){2, "", "L2", SOUND}, 100);
    struct inventory_command value = shop_set_command(shop, "B@L2", 0);
    value.stock_set.mask = 1u << INCOMING;
    value.stock_set.occurred_ms = WORLD_START_MS + 200;
    EXPECT_OK(shop_ask(shop, value));
    report(shop, 'B', &(struct dated_move){1, "", NULL, 0}, 400);
    report(shop, 'B', &(struct dated_move){3, "", "L2", INCOMING}, 300);
    EXPECT_LOTS('B', "x@L1=5 @L1=1 y@L2=0i2 @L2=2");
}
