/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/feature_level.h"
#include "shard/customer/row.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    MINUTE_MS = 60 * 1000,
    ACTORS = 2200,
    VIEWS = 4,
};

/* Each actor views four items, ten minutes apart: one session by the default gap. */
static void open_with_views(struct world *world)
{
    world_open(world);
    customer_set_feature_level(world->shard, FEATURE_LEVEL_2);
    for (uint64_t i = 0; i < (uint64_t)ACTORS * VIEWS; i++) {
        int64_t at_ms = WORLD_START_MS - (int64_t)(i % VIEWS) * 10 * MINUTE_MS;
        struct customer_event event = event_make(
            &world->arena, 1 + i / VIEWS, CUSTOMER_EVENT_VIEW, (unsigned)(i % 9), at_ms);
        event.customer.low = hash_mix(event.customer.high);
        EXPECT_OK(world_event(world, &event).status);
    }
}

static uint64_t digest(const struct world *world)
{
    return customer_digest(world->shard) ^ evidence_digest(world->evidence) ^
           histories_digest(world->histories);
}

/* As a leader does. After each step a restart must change nothing. Returns the steps. */
static unsigned reach(struct world *world, struct customer_limits target)
{
    struct customer_command command = {.kind = CUSTOMER_TRIM};
    unsigned steps = 0;
    while (customer_limits_plan(world->shard, &target, &command.trim)) {
        EXPECT(++steps < 10);
        EXPECT_OK(world_apply(world, &command).status);
        uint64_t before = digest(world);
        world_reload(world);
        customer_set_feature_level(world->shard, FEATURE_LEVEL_2);
        EXPECT_EQ(digest(world), before);
    }
    return steps;
}

TEST(limits, change_in_steps_that_a_restart_does_not_disturb)
{
    const uint32_t all = EVIDENCE_BUCKET_SESSIONS_DEFAULT;
    struct world world;
    open_with_views(&world);
    uint64_t at_first = evidence_digest(world.evidence);
    EXPECT_EQ(reach(&world, (struct customer_limits){30 * MINUTE_MS, 200, all, 0}), 0);
    EXPECT_EQ(reach(&world, (struct customer_limits){0}), 0);
    EXPECT_EQ(evidence_counters(world.evidence).sessions, ACTORS);

    EXPECT(reach(&world, (struct customer_limits){5 * MINUTE_MS, 200, all, 0}) >= 3);
    EXPECT_EQ(evidence_counters(world.evidence).sessions, ACTORS * VIEWS);
    EXPECT_EQ(reach(&world, (struct customer_limits){5 * MINUTE_MS, 200, 2, 0}), 1);
    EXPECT_EQ(evidence_counters(world.evidence).sessions, 2 * EVIDENCE_BUCKETS_DEFAULT);
    reach(&world, (struct customer_limits){30 * MINUTE_MS, VIEWS - 1, all, 0});
    EXPECT_EQ(evidence_counters(world.evidence).sessions, 0);
    reach(&world, (struct customer_limits){30 * MINUTE_MS, 200, all, 0});
    EXPECT_EQ(evidence_digest(world.evidence), at_first);
    world_close(&world);
}

TEST(limits, a_sweep_ends_before_the_next_begins_and_none_runs_at_level_1)
{
    const struct customer_limits first = {MINUTE_MS, 200, 9, 0},
                                 second = {MINUTE_MS, 2, 9, 0};
    struct customer_command command = {.kind = CUSTOMER_TRIM,
                                       .trim = {.limits = first, .sweep_to = 1000}};
    struct world world;
    world_open(&world);
    EXPECT(!customer_limits_plan(world.shard, &first, &command.trim));
    EXPECT_STATUS(world_apply(&world, &command).status, STATUS_INVALID);
    customer_set_feature_level(world.shard, FEATURE_LEVEL_2);
    EXPECT_OK(world_apply(&world, &command).status);
    command.trim.limits = second;
    EXPECT_STATUS(world_apply(&world, &command).status, STATUS_INVALID);
    EXPECT_EQ(reach(&world, second), 2);
    world_close(&world);
}

TEST(limits, the_row_is_the_golden_one)
{
    static const uint8_t golden[] = {3, 20, 2, 4, 0, 0, 0, 0, 0xac, 2, 5,
                                     6, 7,  8, 9, 0, 0, 0, 0, 0,    0, 0};
    const struct row_shard row = {10, 1, 2, .limits = {{300, 5, 6, 0}, 7, 8, 0, 9}};
    struct row_shard back;
    struct buffer bytes = {0}, again = {0};
    row_shard_encode(&bytes, &row);
    EXPECT(slice_equal(buffer_slice(&bytes), slice_of(golden, sizeof golden)));
    EXPECT_OK(row_shard_decode(slice_of(golden, sizeof golden), &back));
    row_shard_encode(&again, &back);
    EXPECT(slice_equal(buffer_slice(&again), buffer_slice(&bytes)));
    EXPECT_STATUS(row_shard_decode(slice_of(golden, sizeof golden - 1), &back),
                  STATUS_CHECKSUM);
    buffer_close(&bytes);
    buffer_close(&again);
}
