/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/peer_clock.h"
#include "tests/lib/test.h"

enum {
    HOUR_MS = 3600 * 1000,
};

TEST(peer_clock, a_delayed_reading_changes_nothing_and_a_step_back_shows_soon)
{
    struct peer_clock clock = {0};
    peer_clock_add(&clock, -5);
    EXPECT_EQ(peer_clock_offset(&clock), -5);
    for (unsigned i = 1; i < PEER_CLOCK_SAMPLES; i++) {
        peer_clock_add(&clock, -HOUR_MS);
        EXPECT_EQ(peer_clock_offset(&clock), -5);
    }
    peer_clock_add(&clock, -HOUR_MS);
    EXPECT_EQ(peer_clock_offset(&clock), -HOUR_MS);
}

TEST(peer_clock, a_majority_corrects_a_node_by_the_least_amount)
{
    EXPECT_EQ(peer_clocks_error(HOUR_MS, (int64_t[]){30, 0}, 2, 3), HOUR_MS - 30);
    EXPECT_EQ(peer_clocks_error(-HOUR_MS, (int64_t[]){30, 0}, 2, 3), -HOUR_MS);
    EXPECT_EQ(peer_clocks_error(HOUR_MS, (int64_t[]){0, HOUR_MS, 0, 0}, 4, 5), HOUR_MS);
}

TEST(peer_clock, a_minority_or_a_small_difference_corrects_nothing)
{
    EXPECT_EQ(peer_clocks_error(0, (int64_t[]){HOUR_MS, 0}, 2, 3), 0);
    EXPECT_EQ(peer_clocks_error(0, (int64_t[]){HOUR_MS, -HOUR_MS}, 2, 3), 0);
    EXPECT_EQ(peer_clocks_error(0, (int64_t[]){HOUR_MS}, 1, 2), 0);
    EXPECT_EQ(peer_clocks_error(0, (int64_t[]){HOUR_MS, HOUR_MS}, 2, 5), 0);
    EXPECT_EQ(peer_clocks_error(PEER_CLOCK_TOLERANCE_MS, (int64_t[]){0, 0}, 2, 3), 0);
}
