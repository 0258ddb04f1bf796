/* SPDX-License-Identifier: Apache-2.0 */
/* Retries of a hold with its lines in another order. */
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define LINE_ORDER_TEST(name) SHOP_CASE(line_order, FEATURE_LEVEL_4, name)

static void stock_three(struct shop *shop)
{
    shop_set(shop, "A@L1", 10);
    shop_set(shop, "B@L1", 10);
    shop_set(shop, "C@L1", 10);
}

static int64_t units_held(struct shop *shop, const char *level)
{
    return shop_level(shop, level).buckets[STOCK_BUCKET_HELD];
}

static struct inventory_command
reordered(struct shop *shop, struct inventory_command first, const char *lines)
{
    const struct inventory_command other = shop_hold_command(shop, lines);
    first.hold_create.lines = other.hold_create.lines;
    first.hold_create.line_count = other.hold_create.line_count;
    first.identity.anchor =
        inventory_command_anchor(&first, shop->shards.worlds[0].options.hash_seed);
    first.identity.fingerprint = inventory_command_fingerprint(&first);
    return first;
}

/* After a refusal, it asks the first request's shard, as the RPC handler does. */
static enum status retry_as(struct shop *shop, struct inventory_command first,
                            const char *lines)
{
    struct inventory_command retry = reordered(shop, first, lines);
    if (shop_ask(shop, retry) != STATUS_OK) {
        retry.identity.anchor = first.identity.anchor;
        shop->outcome = *shards_outcome(&shop->shards, &retry)->outcome;
    }
    return shop->outcome.status;
}

LINE_ORDER_TEST(a_retry_returns_the_first_hold_also_after_a_split_and_its_end)
{
    stock_three(shop);
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:2@L1 C:3 A:4");
    const struct inventory_command first = shop->last;
    EXPECT_OK(retry_as(shop, first, "B:2@L1 A:4 C:3 A:1"));
    EXPECT(shop->outcome.replayed && shop->outcome.hold.hold_id.unique == id.unique);
    EXPECT_SLICE(shop->outcome.hold.lines[1].sku_id, shop_sku(shop, 'B'));
    EXPECT(shop->outcome.hold.lines[3].granted == 4 && units_held(shop, "A@L1") == 5);
    EXPECT(retry_as(shop, first, "B:2@L1 A:3 C:3 A:2") == STATUS_REQUEST_ID_REUSED);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_RELEASE, id));
    EXPECT(shards_split(&shop->shards, shop->skus[0]));
    EXPECT(shards_split(&shop->shards, shop->skus[2]));
    EXPECT_OK(retry_as(shop, first, "C:3 A:4 A:1 B:2@L1"));
    EXPECT(shop->outcome.hold.hold_id.unique == id.unique);
    EXPECT_OK(shop_ask(shop, first));
    EXPECT(shop->outcome.replayed && units_held(shop, "C@L1") == 0);
}

LINE_ORDER_TEST(a_replayed_refusal_names_the_line_of_the_retry)
{
    stock_three(shop);
    EXPECT(shop_ask(shop, shop_hold_command(shop, "A:1 B:11 C:1")) ==
           STATUS_INSUFFICIENT_STOCK);
    EXPECT(retry_as(shop, shop->last, "A:1 C:1 B:11") == STATUS_INSUFFICIENT_STOCK);
    EXPECT(shop->outcome.line == 2 && shop->outcome.shortages[0].line == 2);
}

SHOP_CASE(line_order, FEATURE_LEVEL_3, a_request_from_before_the_upgrade_is_held_once)
{
    stock_three(shop);
    (void)shop_hold(shop, "A:1 B:2");
    const struct inventory_command first = shop->last;
    shards_set_level(&shop->shards, FEATURE_LEVEL_4);
    EXPECT(retry_as(shop, first, "B:2 A:1") == STATUS_REQUEST_ID_REUSED);
    EXPECT_OK(shop_ask(shop, first));
    EXPECT(shop->outcome.replayed && units_held(shop, "B@L1") == 2);
}

TEST(line_order, a_retry_cannot_skip_the_shard_of_an_open_hold)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_4);
    stock_three(shop);
    struct inventory_command command = shop_hold_command(shop, "A:1 B:2");
    command.hold_create.mode = HOLD_MODE_BEST_EFFORT;
    EXPECT_OK(shop_ask(shop, command));
    command = reordered(shop, shop->last, "B:2 A:1");
    command.hold_create.unavailable = slice_of("\0\1", 2);
    EXPECT(shop_ask(shop, command) == STATUS_QUORUM_LOST);
    EXPECT(units_held(shop, "B@L1") == 2);
    shop_close(shop);
}

TEST(line_order, two_orders_in_flight_make_one_hold)
{
    for (unsigned seed = 0; seed < 60; seed++) {
        struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_4);
        struct shards_chances chances = {.repeat = 20};
        rng_init(&chances.rng, seed);
        shop->reloads = false;
        stock_three(shop);
        struct inventory_command first = shop_hold_command(shop, "A:1 B:1 C:1");
        first.hold_create.parallel_commit = seed % 2 == 0;
        (void)shards_apply(&shop->shards, &first);
        shards_stumble(&shop->shards, &chances, (int)(seed % 5));
        struct inventory_command second = reordered(shop, first, "B:1 C:1 A:1");
        second.identity.attempt = 1;
        (void)shards_apply(&shop->shards, &second);
        shards_stumble(&shop->shards, &chances, 8);
        shards_carry(&shop->shards);
        first.identity.attempt = second.identity.attempt = 2;
        bool first_won = shop_ask(shop, first) == STATUS_OK;
        EXPECT(first_won != (shop_ask(shop, second) == STATUS_OK));
        EXPECT(units_held(shop, "A@L1") == 1 && units_held(shop, "B@L1") == 1 &&
               units_held(shop, "C@L1") == 1);
        shop_close(shop);
    }
}
