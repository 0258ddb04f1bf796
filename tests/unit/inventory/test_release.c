/* SPDX-License-Identifier: Apache-2.0 */
/* The release time of a SKU. */
#include "shard/inventory/eligibility.h"
#include "shard/inventory/state/rows.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/world.h"

static int64_t arrival_at(struct world *world, int64_t now_ms)
{
    const struct eligibility_query query = {
        .limit = 1, .with_create_ms = true, .now_ms = now_ms};
    struct eligibility_slice slice;
    EXPECT_OK(inventory_eligible(world->inventory, &query, &world->arena, &slice));
    EXPECT_EQ(slice.count, 1);
    return slice.create_ms[0];
}

TEST(release, is_kept_by_writes_that_do_not_name_it_and_counts_from_its_moment)
{
    struct world world;
    world_open(&world);
    struct inventory_command command = world_sku_command("MUG");
    int64_t created_ms = world.now_ms, release_ms = world.now_ms + 5000;
    command.sku_upsert.update_mask = SKU_FIELDS_ALL | SKU_FIELD_RELEASE;
    command.sku_upsert.sku.release_ms = release_ms;
    world.feature_level = FEATURE_LEVEL_2;
    EXPECT(world_apply(&world, command)->status != STATUS_OK);
    world.feature_level = FEATURE_LEVEL_3;
    EXPECT_OK(world_apply(&world, command)->status);
    EXPECT_OK(world_apply(&world, world_sku_command("MUG"))->status);
    world_reload(&world);
    EXPECT_EQ(arrival_at(&world, release_ms - 1), INT64_MIN);
    EXPECT_EQ(arrival_at(&world, release_ms), release_ms);
    command = world_sku_command("MUG");
    command.sku_upsert.update_mask = SKU_FIELD_RELEASE;
    EXPECT_OK(world_apply(&world, command)->status);
    EXPECT_EQ(arrival_at(&world, release_ms), created_ms);
    world_close(&world);
}

TEST(release, has_these_stored_bytes)
{
    static const uint8_t golden[] = {1, 0x0a, 0xd0, 0x0f, 7, 0, 0, 0, 0, 0, 0, 0, 2,
                                     4, 0,    0,    0,    0, 0, 0, 0, 0, 0, 0, 0};
    const struct inventory_sku sku = {.state = SKU_STATE_ACTIVE,
                                      .release_ms = 1000,
                                      .etag = 7,
                                      .create_ms = 1,
                                      .update_ms = 2};
    struct inventory_sku read;
    struct buffer row = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    rows_sku_encode(&row, &sku);
    EXPECT(slice_equal(buffer_slice(&row), slice_of(golden, sizeof golden)));
    EXPECT_OK(rows_sku_decode(slice_of(golden, sizeof golden), &arena, &read));
    EXPECT_EQ(read.release_ms, 1000);
    EXPECT_EQ(read.state, SKU_STATE_ACTIVE);
    buffer_close(&row);
    arena_close(&arena);
}
