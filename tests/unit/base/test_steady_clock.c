/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/steady_clock.h"
#include "tests/lib/test.h"

static const int64_t START_MS = INT64_C(1780000000000), HOUR_MS = 3600000,
                     WAIT_MS = 300000;

/* By how much the steady time is off, when the wall clock is off by `wrong_ms`. */
static int64_t error_at(struct steady_clock *clock, int64_t uptime_ms, int64_t wrong_ms)
{
    const struct clock_reading reading = {uptime_ms, START_MS + uptime_ms + wrong_ms};
    return steady_clock_read(clock, reading, WAIT_MS) - START_MS - uptime_ms;
}

TEST(steady_clock, ignores_brief_jumps_either_way_however_often)
{
    struct steady_clock clock = {0};
    for (int64_t at_ms = 0; at_ms < HOUR_MS; at_ms += 20000) {
        EXPECT_EQ(error_at(&clock, at_ms, 0), 0);
        EXPECT_EQ(error_at(&clock, at_ms + 6000, 2 * HOUR_MS), 0);
        EXPECT_EQ(error_at(&clock, at_ms + 12000, -2 * HOUR_MS), 0);
    }
}

TEST(steady_clock, follows_a_step_that_lasts_and_one_back_sooner)
{
    struct steady_clock clock = {0};
    EXPECT_EQ(error_at(&clock, 0, 0), 0);
    EXPECT_EQ(error_at(&clock, WAIT_MS - 1, HOUR_MS), 0);
    EXPECT_EQ(error_at(&clock, WAIT_MS, HOUR_MS), HOUR_MS);
    EXPECT_EQ(error_at(&clock, WAIT_MS + 59999, 0), HOUR_MS);
    EXPECT_EQ(error_at(&clock, WAIT_MS + 60000, 0), 0);
}

TEST(steady_clock, follows_small_corrections_at_once)
{
    struct steady_clock clock = {0};
    EXPECT_EQ(error_at(&clock, 0, 0), 0);
    EXPECT_EQ(error_at(&clock, 1, 900), 900);
    EXPECT_EQ(error_at(&clock, 2, -100), -100);
    EXPECT_EQ(error_at(&clock, 3, 901), -100);
}
