/* SPDX-License-Identifier: Apache-2.0 */
/* Expected deliveries, their promises, and preorders. Line A only anchors the holds. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/inventory/delivery.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name)   SHOP_CASE(delivery, FEATURE_LEVEL_3, name)
#define EXPECT_OPEN(text) EXPECT_SLICE(open_units(shop), S(text))
#define EXPECT_INCOMING(units)                                                           \
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[STOCK_BUCKET_INCOMING], units)

enum {
    DAY_MS = 86400000,
};

static int64_t day(int64_t number)
{
    return number != 0 ? WORLD_START_MS + number * DAY_MS : 0;
}

static enum status put_at(struct shop *shop, const char *reference, const char *level,
                          int64_t quantity, int64_t number)
{
    return shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, reference,
                                                level, quantity, day(number)));
}

static void put(struct shop *shop, const char *reference, int64_t quantity,
                int64_t number)
{
    EXPECT_OK(put_at(shop, reference, "B@L1", quantity, number));
}

static enum status end(struct shop *shop, enum inventory_command_kind kind,
                       const char *reference, int64_t quantity)
{
    return shop_ask(shop,
                    shop_delivery_command(shop, kind, reference, "B@L1", quantity, 0));
}

/* "X=3 Y=5": the open units at the shard of B, read one page of one at a time. */
static struct slice open_units(struct shop *shop)
{
    struct delivery_query query = {.page_size = 1};
    struct delivery_page page;
    char text[256] = "";
    int size = 0;
    do {
        EXPECT_OK(inventory_deliveries(shop_world(shop, 'B')->inventory, &query,
                                       &shop->shards.arena, &page));
        for (const struct delivery_listed *one = page.found;
             one < page.found + page.count; one++) {
            size += snprintf(text + size, sizeof text - (size_t)size, "%s%.*s=%" PRId64,
                             size > 0 ? " " : "", (int)one->reference.size,
                             one->reference.data,
                             one->delivery.quantity - one->delivery.received);
        }
        query.page_token = page.next_token;
    } while (page.next_token.size > 0);
    return arena_slice(&shop->shards.arena, S(text));
}

static enum status preorder(struct shop *shop, const char *lines, const char *channel)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_backorder = command.hold_create.allow_preorder = true;
    command.hold_create.channel = S(channel);
    return shop_ask(shop, command);
}

static struct inventory_hold_id preordered(struct shop *shop, const char *lines)
{
    shop_set(shop, "A@L1", 100);
    EXPECT_OK(preorder(shop, lines, ""));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

static int64_t promise(struct shop *shop, struct inventory_hold_id id, int64_t today)
{
    return inventory_hold_promise(shop_world(shop, 'B')->inventory, id,
                                  shop_sku(shop, 'B'), S("L1"), day(today));
}

static struct inventory_check check(struct shop *shop, int64_t units, bool preorders)
{
    const struct slice sku_id = shop_sku(shop, 'B');
    const struct inventory_check_line line = {.quantity = units};
    return world_read(shop_world(shop, 'B'),
                      (struct inventory_query){.kind = INVENTORY_QUERY_CHECK,
                                               .sku_ids = &sku_id,
                                               .sku_count = 1,
                                               .check_lines = &line,
                                               .demand = {.allow_backorder = preorders,
                                                          .allow_preorder = preorders}})
        ->checks[0];
}

SHOP_TEST(incoming_follows_a_delivery_through_its_life)
{
    shop_adjust(shop, "B@L1", STOCK_BUCKET_INCOMING, 1);
    put(shop, "X", 10, 5);
    EXPECT(shop->outcome.created);
    put(shop, "Y", 4, 9);
    EXPECT_OK(end(shop, INVENTORY_DELIVERY_RECEIVE, "X", 3));
    EXPECT_OK(shop_ask(shop, shop->last));
    EXPECT(shop->outcome.replayed && shop->outcome.delivery.received == 3 &&
           shop->outcome.delivery_units == 3);
    EXPECT_LEVEL("B@L1", "3/0/0");
    EXPECT_INCOMING(12);
    put(shop, "X", 8, 0);
    put(shop, "Y", 0, 2);
    EXPECT_OPEN("Y=4 X=5");
    EXPECT_OK(end(shop, INVENTORY_DELIVERY_CANCEL, "Y", 0));
    EXPECT_OK(end(shop, INVENTORY_DELIVERY_RECEIVE, "X", 0));
    EXPECT_OPEN("");
    EXPECT_LEVEL("B@L1", "8/0/0");
    EXPECT_INCOMING(1);
}

SHOP_TEST(a_refusal_changes_nothing)
{
    put(shop, "X", 10, 5);
    EXPECT_OK(end(shop, INVENTORY_DELIVERY_RECEIVE, "X", 3));
    EXPECT_STATUS(end(shop, INVENTORY_DELIVERY_RECEIVE, "X", 8), STATUS_EXCEEDS_ORDER);
    EXPECT_STATUS(end(shop, INVENTORY_DELIVERY_RECEIVE, "Y", 1), STATUS_NOT_FOUND);
    EXPECT_STATUS(put_at(shop, "X", "B@L1", 2, 0), STATUS_INVALID);
    EXPECT_STATUS(put_at(shop, "Y", "B@L1", 2, 0), STATUS_INVALID);
    EXPECT_STATUS(put_at(shop, "", "B@L1", 2, 1), STATUS_INVALID);
    EXPECT_STATUS(put_at(shop, "Y", "B@L9", 2, 1), STATUS_NOT_FOUND);
    EXPECT_STATUS(put_at(shop, "Y", "B@L1", INT64_MAX, 1), STATUS_QUANTITY_OVERFLOW);
    shop_set(shop, "B@L1", INT64_MAX);
    EXPECT_STATUS(end(shop, INVENTORY_DELIVERY_RECEIVE, "X", 1),
                  STATUS_QUANTITY_OVERFLOW);
    shop_set(shop, "B@L1", 0);
    EXPECT_STATUS(
        shop_ask(shop, (struct inventory_command){.kind = INVENTORY_SKU_DELETE,
                                                  .sku_delete = {shop_sku(shop, 'B')}}),
        STATUS_SKU_IN_USE);
    EXPECT_OPEN("X=7");
    EXPECT_INCOMING(7);
}

TEST(delivery, level_2_has_neither_deliveries_nor_preorders)
{
    struct shop *shop = shop_open(1);
    shop_set(shop, "B@L1", 1);
    EXPECT_STATUS(put_at(shop, "X", "B@L1", 2, 1), STATUS_INVALID);
    EXPECT_STATUS(preorder(shop, "B:1", ""), STATUS_INVALID);
    shop_close(shop);
}

static uint64_t memory_bytes(struct shop *shop)
{
    return world_read(shop_world(shop, 'B'),
                      (struct inventory_query){.kind = INVENTORY_QUERY_COUNTERS})
        ->counters.memory_bytes;
}

TEST(delivery, a_level_has_a_limit_and_its_deliveries_count_as_memory)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
    shop->reloads = false;
    for (unsigned i = 0; i <= DELIVERIES_OF_LEVEL_MAX; i++) {
        char reference[16];
        snprintf(reference, sizeof reference, "PO-%u", i);
        EXPECT_STATUS(put_at(shop, reference, "B@L1", 1, 1),
                      i < DELIVERIES_OF_LEVEL_MAX ? STATUS_OK : STATUS_QUANTITY_LIMIT);
    }
    uint64_t before = memory_bytes(shop);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_INCOMING, -DELIVERIES_OF_LEVEL_MAX);
    EXPECT_OPEN("");
    EXPECT(memory_bytes(shop) + (uint64_t)64 * DELIVERIES_OF_LEVEL_MAX < before);
    shop_close(shop);
}

SHOP_TEST(lowering_incoming_takes_undated_units_and_then_the_earliest)
{
    shop_adjust(shop, "B@L1", STOCK_BUCKET_INCOMING, 5);
    struct inventory_command command =
        shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "X", "B@L1", 3, day(5));
    command.delivery_change.already_incoming = true;
    EXPECT_OK(shop_ask(shop, command));
    put(shop, "Y", 4, 9);
    EXPECT_INCOMING(9);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_INCOMING, -2);
    EXPECT_OPEN("X=3 Y=4");
    EXPECT_OK(shop_ask(
        shop, (struct inventory_command){.kind = INVENTORY_STOCK_MOVE,
                                         .stock_move = {shop_sku(shop, 'B'), S("L1"),
                                                        STOCK_BUCKET_INCOMING, S("L2"),
                                                        STOCK_BUCKET_ON_HAND, 4}}));
    EXPECT_OPEN("Y=3");
    command = shop_adjust_command(shop, "B@L1", -5);
    command.stock_adjust.bucket = STOCK_BUCKET_INCOMING;
    command.stock_adjust.occurred_ms = WORLD_START_MS;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_OPEN("");
    put(shop, "Z", 1, 9); /* the deficit of 2 does not swallow it */
    EXPECT_OPEN("Z=1");
    EXPECT_INCOMING(1);
}

TEST(delivery, a_whole_reference_is_received_once_and_at_one_location_if_named)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
    put(shop, "X", 3, 5);
    put(shop, "Y", 4, 5);
    EXPECT_OK(put_at(shop, "X", "A@L1", 2, 5));
    EXPECT_OK(put_at(shop, "X", "A@L2", 7, 5));
    struct inventory_command command =
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE_ALL, "X", NULL, 0, 0);
    command.delivery_change.location_id = S("L1");
    for (int i = 0; i < 2; i++, command = shop->last) {
        EXPECT_OK(shop_ask(shop, command));
        EXPECT(shop->outcome.count.lines == 2 && shop->outcome.count.found == 5);
    }
    EXPECT_LEVEL("A@L1", "2/0/0");
    EXPECT_LEVEL("B@L1", "3/0/0");
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_CANCEL_ALL,
                                                   "X", NULL, 0, 0)));
    EXPECT_LEVEL("A@L2", "0/0/0");
    EXPECT_OPEN("Y=4");
    shop_close(shop);
}

SHOP_TEST(a_read_of_levels_can_leave_out_later_deliveries)
{
    const struct slice sku_id = shop_sku(shop, 'B');
    shop_adjust(shop, "B@L1", STOCK_BUCKET_INCOMING, 1);
    put(shop, "X", 3, 5);
    put(shop, "Y", 40, 180);
    const struct inventory_query query = {.kind = INVENTORY_QUERY_LEVEL_LIST,
                                          .sku_ids = &sku_id,
                                          .sku_count = 1,
                                          .wanted.end_ms = day(7)};
    EXPECT_EQ(world_read(shop_world(shop, 'B'), query)
                  ->levels[0]
                  .buckets[STOCK_BUCKET_INCOMING],
              4);
}

SHOP_TEST(a_receipt_that_a_later_value_includes_is_not_added_again)
{
    put(shop, "X", 3, 5);
    struct inventory_command command = shop_set_command(shop, "B@L1", 3);
    command.stock_set.occurred_ms = WORLD_START_MS - 1;
    EXPECT_OK(shop_ask(shop, command));
    command = shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "X", "B@L1", 0, 0);
    command.delivery_change.occurred_ms = WORLD_START_MS - 2;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_LEVEL("B@L1", "3/0/0");
    EXPECT_INCOMING(0);
}

SHOP_TEST(preorders_wait_in_the_queue_and_get_the_date_of_their_place)
{
    shop_set(shop, "B@L1", 1);
    shop_allow_backorder(shop, "B@L1", 1);
    put(shop, "X", 3, 5);
    put(shop, "Y", 4, 9);
    EXPECT_STATUS(preorder(shop, "B:10", ""), STATUS_INSUFFICIENT_STOCK);
    const struct inventory_hold_id first = preordered(shop, "A:1 B:4");
    const struct inventory_hold_id second = preordered(shop, "A:1 B:2");
    EXPECT_OK(shop_order(shop, second, "add B:2"));
    const struct inventory_hold_id third = preordered(shop, "A:1 B:1");
    EXPECT_STATUS(preorder(shop, "B:1", ""), STATUS_INSUFFICIENT_STOCK);
    EXPECT_HOLD(first, "committed A:1@L1 B:4@L1 backordered=3");
    EXPECT_EQ(promise(shop, first, 0), day(5));
    EXPECT_EQ(promise(shop, second, 0), day(9));
    EXPECT_EQ(promise(shop, third, 0), 0);
    EXPECT_EQ(promise(shop, first, 6), day(9)); /* X is overdue */
    EXPECT_EQ(promise(shop, second, 6), 0);
    EXPECT_OK(end(shop, INVENTORY_DELIVERY_RECEIVE, "Y", 0));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, first));
    EXPECT_EQ(promise(shop, second, 0), day(5));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, second));
    EXPECT_HOLD(third, "committed A:1@L1 B:1@L1");
}

SHOP_TEST(only_a_preorder_sells_a_delivery_and_not_an_overdue_one)
{
    put(shop, "X", 3, 1);
    struct inventory_command command = shop_hold_command(shop, "B:1");
    command.hold_create.allow_backorder = true;
    EXPECT_STATUS(shop_ask(shop, command), STATUS_INSUFFICIENT_STOCK);
    shards_later(&shop->shards, DAY_MS + 1);
    EXPECT_STATUS(preorder(shop, "B:1", ""), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(check(shop, 1, true).promise_ms, 0);
    put(shop, "X", 0, 2);
    EXPECT_OK(preorder(shop, "B:1", ""));
}

SHOP_TEST(an_expired_preorder_is_taken_again)
{
    shop_set(shop, "A@L1", 1);
    put(shop, "X", 3, 1);
    EXPECT_OK(preorder(shop, "A:1 B:2", ""));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    shards_later(&shop->shards, INT64_C(2) * WORLD_TTL_MS);
    shop_set(shop, "A@L1", 1);
    struct inventory_command command = world_change_command(INVENTORY_HOLD_COMMIT, id);
    command.hold_change.retake = true;
    command.hold_change.prepare_ms = SHARDS_PREPARE_MS;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HOLD(id, "committed A:1@L1 B:2@L1 backordered=2");
}

SHOP_TEST(a_check_gives_the_date_and_the_location_that_a_preorder_gets)
{
    shop_set(shop, "B@L1", 2);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_SAFETY_STOCK, 1);
    put(shop, "X", 3, 5);
    put(shop, "Y", 40, 9);
    EXPECT_OK(put_at(shop, "Z", "B@L2", 5, 7));
    EXPECT(check(shop, 1, false).backordered == 0 &&
           check(shop, 1, false).promise_ms == 0);
    struct inventory_check line = check(shop, 4, false);
    EXPECT(line.status == STATUS_INSUFFICIENT_STOCK && line.backordered == 3);
    EXPECT_EQ(line.promise_ms, day(5));
    line = check(shop, 5, true);
    EXPECT(line.status == STATUS_OK && slice_equal(line.location_id, S("L2")));
    EXPECT_EQ(line.promise_ms, day(7));
    EXPECT_HOLD(preordered(shop, "A:1 B:5"), "committed A:1@L1 B:5@L2 backordered=5");
    EXPECT_EQ(check(shop, 5, true).promise_ms, day(9));
    EXPECT_EQ(check(shop, 45, true).promise_ms, 0);
}

/* Receives the deliveries in the order of their times, and compares that with the promises. */
TEST(delivery, no_line_is_served_later_than_it_was_promised)
{
    enum {
        DELIVERIES = 4,
        HOLDS = 8
    };
    static const char *const names[DELIVERIES] = {"1", "2", "3", "4"};
    unsigned promised = 0;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
        struct inventory_hold_id ids[HOLDS];
        int64_t promises[HOLDS];
        unsigned count = 0;
        struct rng rng;
        rng_init(&rng, seed);
        shop->reloads = false;
        struct inventory_command command =
            shop_adjust_command(shop, "B@L1", 2 * (int64_t)rng_below(&rng, 6) - 5);
        command.stock_adjust.occurred_ms = WORLD_START_MS;
        EXPECT_OK(shop_ask(shop, command));
        shop_adjust(shop, "B@L1", STOCK_BUCKET_SAFETY_STOCK,
                    1 + (int64_t)rng_below(&rng, 3));
        struct inventory_allotment web = {.channel = S("web")};
        web.units = seed % 3 == 1 ? 1 + (int64_t)rng_below(&rng, 6) : 0;
        web.share = seed % 3 == 2 ? 1000 * (1 + (uint32_t)rng_below(&rng, 6)) : 0;
        EXPECT_OK(
            shop_ask(shop, (struct inventory_command){
                               .kind = INVENTORY_STOCK_ALLOT,
                               .stock_allot = {shop_sku(shop, 'B'), S("L1"), &web, 1}}));
        for (unsigned i = 0; i < DELIVERIES; i++) {
            put(shop, names[i], 1 + (int64_t)rng_below(&rng, 8), i + 1);
        }
        for (unsigned i = 0; i < HOLDS; i++) {
            const char lines[] = {'B', ':', (char)('1' + rng_below(&rng, 4)), 0};
            if (preorder(shop, lines, rng_below(&rng, 2) == 0 ? "web" : "") ==
                STATUS_OK) {
                ids[count] = shop->outcome.hold.hold_id;
                promises[count] = promise(shop, ids[count], 0);
                promised += promises[count++] != 0;
            }
        }
        for (unsigned i = 0; i < DELIVERIES * count; i++) {
            unsigned today = i / count + 1, hold = i % count;
            if (hold == 0) {
                EXPECT_OK(end(shop, INVENTORY_DELIVERY_RECEIVE, names[today - 1], 0));
            }
            bool waits = shop_get(shop, INVENTORY_QUERY_HOLD, ids[hold])
                             ->holds[0]
                             .lines[0]
                             .backordered > 0;
            bool due = promises[hold] <= day(today) &&
                       (promises[hold] != 0 || today == DELIVERIES);
            EXPECT(!(waits && due));
            EXPECT(waits || due || promises[hold] == 0 || seed % 3 != 0);
        }
        shop_close(shop);
    }
    EXPECT(promised > 400);
}

SHOP_CASE(delivery, FEATURE_LEVEL_3, an_order_from_the_ledger_is_still_a_preorder)
{
    shop_set(shop, "B@L1", 1);
    const struct inventory_hold_id id = preordered(shop, "A:1 B:1");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    shards_later(&shop->shards, 2 * (int64_t)INVENTORY_ENDED_KEEP_MS);
    world_tick(shop_world(shop, 'A'));
    struct inventory_command undo = shop_order_command(shop, id, "unship A:1");
    undo.order.copy = arena_slice(&shop->shards.arena,
                                  shop_get(shop, INVENTORY_QUERY_ORDER, id)->order_copy);
    EXPECT_OK(shop_ask(shop, undo));
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "PO-9",
                                                   "B@L1", 5, day(30))));
    EXPECT_OK(shop_order(shop, id, "add B:2"));
}

SHOP_CASE(delivery, FEATURE_LEVEL_4, preorders_last_until_the_delivery_day_ends)
{
    const int64_t today_ms = WORLD_START_MS - DAY_MS + 60000; /* a midnight somewhere */
    shop->reloads =
        false; /* a reloaded fixture has no feature level until its next entry */
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "X",
                                                   "B@L1", 5, today_ms)));
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "Y",
                                                   "B@L1", 9, WORLD_START_MS - DAY_MS)));
    EXPECT_EQ(check(shop, 5, true).promise_ms, today_ms);
    EXPECT_STATUS(preorder(shop, "B:6", ""), STATUS_INSUFFICIENT_STOCK);
    const struct inventory_hold_id id = preordered(shop, "A:1 B:5");
    EXPECT_EQ(promise(shop, id, 0), today_ms);
    EXPECT_EQ(promise(shop, id, 1), 0);
}

SHOP_CASE(delivery, FEATURE_LEVEL_4, a_split_preorder_takes_the_earliest_delivery_first)
{
    put(shop, "X", 8, 9);
    EXPECT_OK(put_at(shop, "Y", "B@L2", 4, 2));
    struct inventory_command command = shop_hold_command(shop, "B:10");
    command.hold_create.allow_backorder = command.hold_create.allow_preorder =
        command.hold_create.allow_split = true;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HOLD(shop->outcome.hold.hold_id,
                "held B:4@L2 backordered=4 B:6@L1 backordered=6");
}

SHOP_CASE(delivery, FEATURE_LEVEL_4,
          an_excess_is_received_once_and_leaves_other_deliveries)
{
    put(shop, "X", 50, 1);
    put(shop, "Y", 7, 2);
    struct inventory_command command =
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "X", "B@L1", 55, 0);
    EXPECT_STATUS(shop_ask(shop, command), STATUS_EXCEEDS_ORDER);
    command.delivery_change.allow_excess = true;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_OK(shop_ask(shop, shop->last));
    EXPECT_EQ(shop->outcome.delivery.received, 55);
    EXPECT_LEVEL("B@L1", "55/0/0");
    EXPECT_INCOMING(7);
    EXPECT_OPEN("Y=7");
}
