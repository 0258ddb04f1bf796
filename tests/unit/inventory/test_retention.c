/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/inventory_private.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/world.h"

enum {
    HOUR_MS = 60 * 60 * 1000,
};

static void open_stocked(struct world *world, uint32_t feature_level)
{
    world_open(world);
    world->feature_level = feature_level;
    world_stock(world, "A", "L1", 100);
}

static struct inventory_hold_id hold_one(struct world *world)
{
    EXPECT_OK(world_hold(world, "A", "L1", 1)->status);
    return world->last.hold.hold_id;
}

static struct inventory_hold_id hold_expired(struct world *world)
{
    struct inventory_hold_id id = hold_one(world);
    world->now_ms += WORLD_TTL_MS + 1;
    world_tick(world);
    return id;
}

static struct inventory_hold_id hold_released(struct world *world)
{
    struct inventory_hold_id id = hold_one(world);
    EXPECT_OK(world_change(world, INVENTORY_HOLD_RELEASE, id)->status);
    return id;
}

static bool kept(struct world *world, struct inventory_hold_id id)
{
    const struct inventory_query query = {.kind = INVENTORY_QUERY_HOLD, .hold_id = id};
    return world_read(world, query)->status == STATUS_OK;
}

/* As a leader does, until nothing is due; returns the number of ticks. */
static int settle(struct world *world, uint64_t ended_bytes, int64_t ledger_ms)
{
    struct inventory_command tick;
    int ticks = 0;
    inventory_allow(world->inventory,
                    &(struct inventory_allowance){UINT64_MAX, ended_bytes, ledger_ms, 0});
    while (inventory_tick_wanted(world->inventory, world->now_ms, &tick)) {
        EXPECT(++ticks < 100);
        EXPECT_OK(world_apply(world, tick)->status);
    }
    return ticks;
}

static void release_many(struct world *world, uint32_t count)
{
    const struct inventory_hold_line line = {
        .sku_id = S("A"), .location_id = S("L1"), .quantity = 1};
    struct inventory_outcome outcome;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    while (count > 0) {
        const struct apply_position position = world_next_position(world);
        inventory_entry_begin(world->inventory, &position);
        for (int i = 0; i < 1000 && count > 0; i++, count--) {
            struct inventory_command command = world_hold_command(&line, 1);
            world_identify(world, &command);
            inventory_apply(world->inventory, &command, &arena, &outcome);
            command = world_change_command(INVENTORY_HOLD_RELEASE, outcome.hold.hold_id);
            world_identify(world, &command);
            inventory_apply(world->inventory, &command, &arena, &outcome);
            EXPECT_OK(outcome.status);
            arena_reset(&arena);
        }
        inventory_entry_end(world->inventory);
    }
    arena_close(&arena);
}

TEST(retention, an_expired_hold_stays_a_day_however_many_end_after_it)
{
    struct world world;
    open_stocked(&world, FEATURE_LEVEL_2);
    struct inventory_hold_id expired = hold_expired(&world),
                             released = hold_released(&world);
    uint32_t many = test_rounds(INVENTORY_ENDED_KEEP_MAX);
    bool has_room = many < INVENTORY_ENDED_KEEP_MAX;
    world.feature_level = FEATURE_LEVEL_4; /* only the allowance limits their number */
    release_many(&world, many);
    EXPECT(kept(&world, released));
    world.feature_level = FEATURE_LEVEL_2;
    world_tick(&world);
    EXPECT_EQ(kept(&world, released), has_room);
    world.now_ms += INVENTORY_ENDED_KEEP_MS - 10;
    world_tick(&world);
    EXPECT(kept(&world, expired));
    world.feature_level = 1; /* an old log entry keeps its meaning */
    world_tick(&world);
    EXPECT_EQ(kept(&world, expired), has_room);
    world_close(&world);
}

TEST(retention, under_pressure_released_holds_leave_before_expired_ones)
{
    struct world world;
    open_stocked(&world, FEATURE_LEVEL_2);
    struct inventory_hold_id expired = hold_expired(&world),
                             released = hold_released(&world);
    release_many(&world, 12000);
    uint64_t allowed = inventory_usage(world.inventory).ended_bytes / 12 * 11;
    EXPECT(settle(&world, allowed, 0) > 0);
    EXPECT(inventory_usage(world.inventory).ended_bytes <= allowed);
    world_reload(&world);
    EXPECT(kept(&world, expired) && !kept(&world, released));
    world_tick(&world);
    EXPECT_EQ(inventory_usage(world.inventory).expired_from_ms, 0);
    EXPECT(settle(&world, 1, 0) > 0);
    EXPECT(!kept(&world, expired));
    EXPECT(inventory_usage(world.inventory).expired_from_ms > 0);
    world_close(&world);
}

static uint32_t movements(struct world *world, enum inventory_query_kind kind)
{
    const struct slice sku_id = S("A");
    const struct inventory_query query = {
        .kind = kind, .sku_ids = &sku_id, .sku_count = 1};
    EXPECT_OK(world_read(world, query)->status);
    return world->answer.movement_count;
}

static void expect_two_left(struct world *world, uint64_t floor)
{
    struct inventory_audit_report report;
    EXPECT_EQ(movements(world, INVENTORY_QUERY_MOVEMENTS), 2);
    EXPECT_EQ(movements(world, INVENTORY_QUERY_LEDGER), 2);
    EXPECT_STATUS(world_read(world, (struct inventory_query){.kind = INVENTORY_QUERY_FEED,
                                                             .from.index = floor - 1})
                      ->status,
                  STATUS_RESUME_POINT_COMPACTED);
    EXPECT_EQ(world->answer.next.index, floor);
    EXPECT_OK(inventory_audit(world->inventory, &world->arena, &report));
    EXPECT_EQ(report.mismatches + report.broken_links + report.holds_untold, 0);
}

TEST(retention, the_ledger_ends_at_its_retention_in_memory_and_on_disk)
{
    struct world world;
    struct buffer key = {0}, value = {0};
    open_stocked(&world, FEATURE_LEVEL_2);
    world_stock(&world, "B", "L1", 3);
    world_flush(&world);
    EXPECT_OK(world_adjust(&world, "A", "L1", 1)->status);
    uint64_t floor = world.index + 1;
    world.now_ms += (int64_t)2 * HOUR_MS;
    EXPECT_OK(world_adjust(&world, "A", "L1", 2)->status);
    EXPECT_OK(world_adjust(&world, "A", "L1", 3)->status);
    EXPECT_EQ(settle(&world, 0, 0), 0);
    EXPECT_EQ(settle(&world, 0, HOUR_MS), 1);
    expect_two_left(&world, floor);
    world_reload(&world);
    expect_two_left(&world, floor);
    key_append_order(&key, &(struct key_order){world.options.shard_id, floor - 1, 0});
    EXPECT_STATUS(store_get(world.store, NULL, buffer_slice(&key), &value),
                  STATUS_NOT_FOUND);
    buffer_clear(&key);
    key_append_state(&key, &(struct key_state){.table = KEY_TABLE_SKU, .kind = 90});
    EXPECT_OK(store_get(world.store, NULL, buffer_slice(&key), &value));
    const uint8_t golden[] = {1, (uint8_t)floor};
    EXPECT(slice_equal(buffer_slice(&value), slice_of(golden, sizeof golden)));
    EXPECT_EQ(world_bucket(&world, "A", STOCK_BUCKET_ON_HAND), 106);
    buffer_close(&key);
    buffer_close(&value);
    world_close(&world);
}

static bool index_is_empty(struct world *world)
{
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor;
    key_bounds_order(world->options.shard_id, LEDGER_INDEX_BASE, 0, &start, &end);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end)};
    EXPECT_OK(store_cursor_open(world->store, &scan, &cursor));
    bool empty = !cursor->valid;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return empty;
}

TEST(retention, the_index_of_references_goes_with_the_ledger)
{
    struct world world;
    struct inventory_command adjust = world_adjust_command("A", "L1", 1);
    const struct inventory_query query = {.kind = INVENTORY_QUERY_LEDGER,
                                          .wanted.reference = S("delivery-7")};
    adjust.stock_adjust.reference = query.wanted.reference;
    open_stocked(&world, FEATURE_LEVEL_2);
    EXPECT_OK(world_apply(&world, adjust)->status);
    world_flush(&world);
    EXPECT_EQ(world_read(&world, query)->movement_count, 1);
    EXPECT(!index_is_empty(&world));
    world.now_ms += (int64_t)2 * HOUR_MS;
    EXPECT_EQ(settle(&world, 0, HOUR_MS), 1);
    EXPECT_OK(world_read(&world, query)->status);
    EXPECT_EQ(world.answer.movement_count, 0);
    world_flush(&world);
    EXPECT(index_is_empty(&world));
    world_close(&world);
}

TEST(retention, nothing_leaves_early_at_level_1)
{
    struct world world;
    open_stocked(&world, 1);
    struct inventory_hold_id released = hold_released(&world);
    world.now_ms += HOUR_MS;
    EXPECT_EQ(settle(&world, 1, 1), 0);
    world_apply(&world, (struct inventory_command){
                            .kind = INVENTORY_TICK,
                            .tick = {.forget_ended = 1, .ledger_floor = world.index}});
    EXPECT(kept(&world, released));
    EXPECT_EQ(movements(&world, INVENTORY_QUERY_LEDGER), 3);
    world_close(&world);
}
