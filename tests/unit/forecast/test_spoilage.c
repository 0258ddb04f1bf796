/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>

#include "shard/forecast/demand.h"
#include "shard/forecast/spoilage.h"
#include "tests/lib/test.h"

#define DAYS(count) ((int64_t)(count)*DEMAND_DAY_MS)

TEST(spoilage, orders_and_demand_take_the_first_to_expire)
{
    const struct inventory_expiry lots[] = {{DAYS(3), 40, 0}, {DAYS(30), 20, 0}};
    const struct inventory_level level = {.buckets[STOCK_BUCKET_COMMITTED] = 8,
                                          .available = 52,
                                          .expiries = lots,
                                          .expiry_count = 2};
    EXPECT_EQ(spoilage_units(&level, 4, 0, DAYS(2)), 0);
    EXPECT_EQ(spoilage_units(&level, 4, 0, DAYS(7)), 20);
    EXPECT_EQ(llround(spoilage_days_of_cover(&level, 4, 0)), 8);
}

TEST(spoilage, safety_stock_that_expires_later_does_not_shorten_the_cover)
{
    const struct inventory_expiry lot = {DAYS(3), 40, 0};
    const struct inventory_level level = {
        .available = 8, .expiries = &lot, .expiry_count = 1};
    EXPECT_EQ(llround(spoilage_days_of_cover(&level, 4, 0)), 2);
}

TEST(spoilage, a_transfer_spoils_as_far_as_it_counts_as_incoming)
{
    const struct inventory_expiry lot = {DAYS(1), 0, 100};
    struct inventory_level level = {.expiries = &lot, .expiry_count = 1};
    EXPECT_EQ(spoilage_units(&level, 4, 0, DAYS(7)), 0);
    level.buckets[STOCK_BUCKET_INCOMING] = 100;
    EXPECT_EQ(spoilage_units(&level, 4, 0, DAYS(7)), 96);
}
