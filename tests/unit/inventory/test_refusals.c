/* SPDX-License-Identifier: Apache-2.0 */
/* The count of holds that were refused for lack of stock. */
#include <stdio.h>

#include "shard/inventory/refusals.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
};

#define SHOP_TEST(name) SHOP_CASE(refusals, FEATURE_LEVEL_3, name)

/* "2/5": holds and units. */
static const char *refused(struct shop *shop, char letter, int64_t first_day)
{
    static char text[64];
    const struct refusal_sum sum = refusals_since(shop_world(shop, letter)->inventory,
                                                  shop_sku(shop, letter), first_day);
    (void)snprintf(text, sizeof text, "%d/%d", (int)sum.holds, (int)sum.units);
    return text;
}

static void refuse(struct shop *shop, const char *lines)
{
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, lines)),
                  STATUS_INSUFFICIENT_STOCK);
}

SHOP_TEST(count_each_request_once_for_its_short_skus)
{
    shop->reloads = true;
    shop_set(shop, "A@L1", 9);
    shop_set(shop, "B@L1", 1);
    refuse(shop, "A:1 B:2");
    EXPECT_STATUS(shop_ask(shop, shop->last), STATUS_INSUFFICIENT_STOCK);
    EXPECT(shop->outcome.replayed);
    refuse(shop, "B:3@L1 B:4@L2 A:1");
    (void)shop_hold(shop, "A:1 B:1");
    EXPECT_STRING(refused(shop, 'A', 0), "0/0");
    EXPECT_STRING(refused(shop, 'B', 0), "2/9");
}

TEST(refusals, count_a_prepare_once_however_often_it_arrives)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    shop_set(shop, "A@L1", 9);
    struct inventory_command command = shop_hold_command(shop, "A:1 B:2");
    EXPECT(shards_apply(&shop->shards, &command)->pending);
    shards_pull(&shop->shards);
    shards_deliver(&shop->shards, 0);
    EXPECT_STRING(refused(shop, 'B', 0), "1/2");
    world_reload(shop_world(shop, 'B'));
    shards_deliver(&shop->shards, 0);
    shards_come_clean(&shop->shards);
    EXPECT_STRING(refused(shop, 'B', 0), "1/2");
    shop_close(shop);
}

SHOP_CASE(refusals, FEATURE_LEVEL_2, are_not_counted_below_level_3)
{
    shop_set(shop, "A@L1", 9);
    refuse(shop, "A:1 B:2");
    refuse(shop, "B:2");
    EXPECT_STRING(refused(shop, 'B', 0), "0/0");
}

SHOP_TEST(are_kept_by_day_until_they_are_old_or_the_sku_is_deleted)
{
    int64_t day = shop->shards.now_ms / DAY_MS;
    refuse(shop, "A:1");
    shards_later(&shop->shards, (int64_t)REFUSAL_DAYS_MAX * DAY_MS);
    refuse(shop, "A:2");
    EXPECT_STRING(refused(shop, 'A', day), "2/3");
    EXPECT_STRING(refused(shop, 'A', day + 1), "1/2");
    shards_later(&shop->shards, DAY_MS);
    refuse(shop, "A:4");
    EXPECT_STRING(refused(shop, 'A', 0), "2/6");
    EXPECT_OK(shop_ask(
        shop, (struct inventory_command){.kind = INVENTORY_SKU_DELETE,
                                         .sku_delete.sku_id = shop_sku(shop, 'A')}));
    EXPECT_STRING(refused(shop, 'A', 0), "0/0");
}

TEST(refusals, follow_their_sku_through_splits)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
    refuse(shop, "A:1 B:2 C:3");
    for (unsigned i = 0; i < SHOP_SKUS; i++) {
        EXPECT(shards_split(&shop->shards, shop->skus[i]));
    }
    refuse(shop, "B:5");
    EXPECT_STRING(refused(shop, 'A', 0), "1/1");
    EXPECT_STRING(refused(shop, 'B', 0), "2/7");
    EXPECT_STRING(refused(shop, 'C', 0), "1/3");
    shop_close(shop);
}

static uint64_t row_memory(struct world *world)
{
    const struct inventory_counters *counters =
        &world_read(world, (struct inventory_query){.kind = INVENTORY_QUERY_COUNTERS})
             ->counters;
    return counters->memory_bytes - counters->request_bytes;
}

TEST(refusals, take_bounded_memory_that_counts_against_the_budget)
{
    enum {
        SKUS = 1000,
        DAYS = REFUSAL_ROWS_MAX / SKUS,
    };
    static char names[SKUS][16];
    struct inventory_hold_line lines[INVENTORY_SHORTAGES_MAX];
    struct world world;
    uint64_t full = 0;
    world_open(&world);
    world.feature_level = FEATURE_LEVEL_3;
    for (int i = 0; i < SKUS; i++) {
        (void)snprintf(names[i], sizeof *names, "S%04d", i);
        world_sku(&world, names[i]);
    }
    uint64_t empty = row_memory(&world);
    for (int day = 0; day <= DAYS; day++, world.now_ms += DAY_MS) {
        full = row_memory(&world);
        for (int i = 0; i < SKUS; i++) {
            lines[i % INVENTORY_SHORTAGES_MAX] =
                (struct inventory_hold_line){.sku_id = S(names[i]), .quantity = 1};
            if ((i + 1) % INVENTORY_SHORTAGES_MAX == 0) {
                (void)world_apply(&world,
                                  world_hold_command(lines, INVENTORY_SHORTAGES_MAX));
            }
        }
    }
    EXPECT(full - empty > UINT64_C(64) * REFUSAL_ROWS_MAX);
    EXPECT_EQ(row_memory(&world), full);
    EXPECT_EQ(refusals_since(world.inventory, S("S0007"), 0).holds, DAYS);
    world_close(&world);
}

TEST(refusals, are_stored_in_their_golden_bytes)
{
    static const uint8_t key_end[] = {'A', 0, 0, 0, 0, 0, 0, 0, 0, 11};
    static const uint8_t value[] = {1, 2, 0xad, 2};
    struct store_cursor *cursor;
    struct world world;
    int found = 0;
    world_open(&world);
    world.feature_level = FEATURE_LEVEL_3;
    world_sku(&world, "A");
    (void)world_hold(&world, "A", NULL, 300);
    (void)world_hold(&world, "A", NULL, 1);
    world_flush(&world);
    EXPECT_OK(store_cursor_open(world.store, &(struct store_scan){0}, &cursor));
    for (struct key_state key; cursor->valid; store_cursor_next(cursor)) {
        if (key_parse_state(cursor->key, &key) && key.kind == 68) {
            EXPECT_SLICE(key.id, slice_of(key_end, sizeof key_end));
            EXPECT_SLICE(cursor->value, slice_of(value, sizeof value));
            found++;
        }
    }
    EXPECT_EQ(found, 1);
    store_cursor_close(cursor);
    world_close(&world);
}
