/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/cohort.h"
#include "tests/lib/test.h"

#define DAY_MS INT64_C(86400000)

TEST(cohort, periods_follow_the_calendar)
{
    const int64_t march = 19783 * DAY_MS; /* Friday, 1 March 2024 */
    const int64_t sunday_noon = march + 2 * DAY_MS + DAY_MS / 2;
    EXPECT_EQ(cohort_period_start(COHORT_DAY, sunday_noon, 1), march + 3 * DAY_MS);
    EXPECT_EQ(cohort_period_start(COHORT_WEEK, sunday_noon, 0), march - 4 * DAY_MS);
    EXPECT_EQ(cohort_period_start(COHORT_WEEK, march + 3 * DAY_MS, 1),
              march + 10 * DAY_MS);
    EXPECT_EQ(cohort_period_start(COHORT_MONTH, sunday_noon, -1), march - 29 * DAY_MS);
    EXPECT_EQ(cohort_period_start(COHORT_MONTH, march - 1, -2),
              march - (29 + 31 + 31) * DAY_MS);
}

TEST(cohort, a_customer_belongs_to_the_period_of_their_first_order)
{
    static struct cohorts cohorts;
    cohorts_add(&cohorts, 0);
    cohorts_add(&cohorts, 1U << 1 | 1U << 3);
    cohorts_add(&cohorts, 1U << 1);
    EXPECT(cohorts.buyers[1][1] == 2 && cohorts.buyers[1][2] == 0 &&
           cohorts.buyers[1][3] == 1);
    EXPECT(cohorts.buyers[0][0] == 0 && cohorts.buyers[3][3] == 0);
}
