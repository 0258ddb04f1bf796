/* SPDX-License-Identifier: Apache-2.0 */
/* Dated stock updates, lots, serial numbers and the ledger's index. */
#include <stdio.h>

#include "shard/inventory/level_history.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

enum {
    MINUTE_MS = 60000,
    UPDATES = 6,
};

struct update {
    bool absolute;
    int64_t quantity;
    int64_t minutes_ago;
};

static void send_dated(struct shop *shop, const char *level, struct update update)
{
    int64_t occurred_ms = WORLD_START_MS - update.minutes_ago * MINUTE_MS;
    struct inventory_command command;
    if (update.absolute) {
        command = shop_set_command(shop, level, update.quantity);
        command.stock_set.occurred_ms = occurred_ms;
    } else {
        command = shop_adjust_command(shop, level, update.quantity);
        command.stock_adjust.occurred_ms = occurred_ms;
    }
    EXPECT_OK(shop_ask(shop, command));
}

static const struct inventory_answer *movements(struct shop *shop,
                                                struct inventory_movements_wanted wanted)
{
    const struct inventory_answer *answer = world_read(
        shop_world(shop, 'A'), (struct inventory_query){.kind = INVENTORY_QUERY_LEDGER,
                                                        .page_size = 100,
                                                        .wanted = wanted});
    EXPECT_OK(answer->status);
    return answer;
}

TEST(dated, from_level_3_a_count_dated_far_ahead_does_not_swallow_the_next_sales)
{
    for (uint32_t level = FEATURE_LEVEL_2; level <= FEATURE_LEVEL_3; level++) {
        struct shop *shop = shop_open_at(1, level);
        send_dated(shop, "A@L1", (struct update){true, 10, -120});
        shop_world(shop, 'A')->now_ms += MINUTE_MS;
        send_dated(shop, "A@L1", (struct update){false, -3, -1});
        EXPECT_SLICE(shop_buckets(shop, "A@L1"),
                     S(level == FEATURE_LEVEL_3 ? "7/0/0" : "10/0/0"));
        shop_close(shop);
    }
}

TEST(dated, a_late_count_keeps_the_sales_since_and_covers_those_before)
{
    struct shop *shop = shop_open(1);
    send_dated(shop, "A@L1", (struct update){true, 20, 60});
    send_dated(shop, "A@L1", (struct update){false, -3, 5});
    send_dated(shop, "A@L1", (struct update){true, 10, 10});
    EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("7/0/0"));
    send_dated(shop, "A@L1", (struct update){false, -2, 15});
    EXPECT(shop->outcome.superseded);
    EXPECT_OK(shop_ask(shop, shop->last));
    EXPECT(shop->outcome.superseded && shop->outcome.replayed);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, shop_sell(shop, "A:1")));
    send_dated(shop, "A@L1", (struct update){true, 30, 1});
    EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("29/0/0"));
    const struct inventory_answer *ledger =
        movements(shop, (struct inventory_movements_wanted){0});
    EXPECT_EQ(ledger->movements[2].occurred_ms, WORLD_START_MS - 10 * MINUTE_MS);
    EXPECT_EQ(ledger->movements[3].occurred_ms, 0);
    shop_close(shop);
}

TEST(dated, units_that_shipped_after_a_count_do_not_sell_again)
{
    struct shop *shop = shop_open(1);
    send_dated(shop, "A@L1", (struct update){true, 3, 60});
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, shop_sell(shop, "A:3")));
    send_dated(shop, "A@L1", (struct update){true, 3, 1});
    EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("0/0/0"));
    shop_close(shop);
}

TEST(dated, every_order_of_arrival_gives_the_same_level)
{
    static const struct update updates[UPDATES] = {{false, 4, 50},  {true, 100, 40},
                                                   {false, -7, 30}, {true, 50, 20},
                                                   {false, -2, 20}, {false, 9, 10}};
    for (unsigned order = 0; order < 720; order++) {
        struct shop *shop = shop_open(1);
        unsigned left[UPDATES] = {0, 1, 2, 3, 4, 5}, digits = order;
        shop->reloads = order % 50 == 0;
        send_dated(shop, "A@L1", (struct update){true, 20, 60});
        for (unsigned count = UPDATES; count > 0; digits /= count--) {
            send_dated(shop, "A@L1", updates[left[digits % count]]);
            left[digits % count] = left[count - 1];
        }
        EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("57/0/0"));
        shop_close(shop);
    }
}

TEST(dated, a_value_from_before_the_exact_history_never_gives_too_much)
{
    enum {
        SALES = 10 * LEVEL_HISTORY_EXACT
    };
    struct shop *shop = shop_open(1);
    shop->reloads = false;
    send_dated(shop, "A@L1", (struct update){true, 10000, SALES + 1});
    for (int64_t ago = SALES; ago > 0; ago--) {
        send_dated(shop, "A@L1", (struct update){false, -1, ago});
    }
    send_dated(shop, "A@L1", (struct update){true, 5000, 600});
    int64_t on_hand = shop_level(shop, "A@L1").buckets[STOCK_BUCKET_ON_HAND];
    EXPECT(on_hand <= 4400 && on_hand >= 4400 - 600 / 2);
    send_dated(shop, "A@L1", (struct update){true, 5000, 100});
    EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("4900/0/0"));
    shop_close(shop);
}

TEST(dated, at_level_1_the_time_is_ignored)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_1);
    send_dated(shop, "A@L1", (struct update){false, 3, 5});
    send_dated(shop, "A@L1", (struct update){true, 10, 10});
    EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("10/0/0"));
    shop_close(shop);
}

static enum status receive(struct shop *shop, int64_t units, const char *reference,
                           struct inventory_trace trace)
{
    struct inventory_command command = shop_adjust_command(shop, "A@L1", units);
    command.stock_adjust.reference = S(reference);
    command.stock_adjust.trace = trace;
    return shop_ask(shop, command);
}

TEST(trace, a_serial_number_is_followed_from_receipt_to_return)
{
    const struct inventory_trace two = {S("lot-7"), slice_of("s1\0s2", 6)},
                                 one = {S("lot-7"), slice_of("s2", 3)};
    struct shop *shop = shop_open(1);
    EXPECT_STATUS(receive(shop, 3, "", two), STATUS_INVALID);
    EXPECT_STATUS(
        receive(shop, 2, "", (struct inventory_trace){.serials = slice_of("s1\0s1", 6)}),
        STATUS_INVALID);
    EXPECT_OK(receive(shop, 2, "PO-1", two));
    EXPECT_OK(receive(shop, 9, "PO-2", (struct inventory_trace){.lot = S("lot-8")}));
    const struct inventory_hold_id id = shop_sell(shop, "A:1");
    for (int i = 0; i < 2; i++) {
        struct inventory_command command =
            shop_order_command(shop, id, i == 0 ? "ship A:1" : "return A:1");
        struct inventory_order_item item = command.order.items[0];
        item.trace = one;
        command.order.items = &item;
        EXPECT_OK(shop_ask(shop, command));
    }
    const struct inventory_answer *found =
        movements(shop, (struct inventory_movements_wanted){.serial = S("s2")});
    EXPECT_EQ(found->movement_count, 3);
    EXPECT_EQ(found->movements[1].reason, STOCK_REASON_FULFIL);
    EXPECT_EQ(found->movements[2].hold_id.unique, id.unique);
    EXPECT_EQ(movements(shop, (struct inventory_movements_wanted){.serial = S("s1")})
                  ->movement_count,
              1);
    EXPECT_EQ(movements(shop, (struct inventory_movements_wanted){.lot = S("lot-8")})
                  ->movement_count,
              1);
    EXPECT_EQ(movements(shop, (struct inventory_movements_wanted){.lot = S("lot-7"),
                                                                  .reference = S("PO-2")})
                  ->movement_count,
              0);
    shop_close(shop);
}

TEST(trace, a_reference_is_found_before_the_upgrade_and_in_one_page_after_it)
{
    const struct inventory_trace none = {0};
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_1);
    shop->reloads = false;
    EXPECT_OK(receive(shop, 1, "wanted", none));
    shards_set_level(&shop->shards, FEATURE_LEVEL_2);
    for (unsigned i = 0; i < 12000; i++) {
        char reference[16];
        snprintf(reference, sizeof reference, "PO-%u", i);
        EXPECT_OK(receive(shop, 1, i % 4000 == 3999 ? "wanted" : reference, none));
        if (i == 6000) {
            world_reload(shop_world(shop, 'A'));
        }
    }
    const struct inventory_answer *found =
        movements(shop, (struct inventory_movements_wanted){.reference = S("wanted")});
    EXPECT_EQ(found->movement_count, 4);
    EXPECT_EQ(found->next_page_token.size, 0);
    shop_close(shop);
}
