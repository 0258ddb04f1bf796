/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>

#include "shard/base/rng.h"
#include "shard/experiment/statistics.h"
#include "tests/lib/test.h"

#define EXPECT_NEAR(actual, wanted) EXPECT(fabs((actual) - (wanted)) < 1e-4)

static struct estimate proportion(unsigned hits, unsigned count)
{
    struct ratio_sums sums = {0};
    for (unsigned i = 0; i < count; i++) {
        ratio_add(&sums, i < hits, 1);
    }
    return statistics_proportion(&sums);
}

TEST(statistics, proportions_have_wilsons_interval)
{
    EXPECT_NEAR(proportion(10, 100).interval.lower, 0.0552);
    EXPECT_NEAR(proportion(10, 100).interval.upper, 0.1744);
    EXPECT_NEAR(proportion(0, 100).interval.upper, 0.0370);
    EXPECT(proportion(10, 29).known && !proportion(10, 29).interval.known);
    EXPECT(!proportion(0, 0).known);
}

TEST(statistics, a_comparison_is_a_z_test)
{
    struct estimate control = proportion(100, 1000), variant = proportion(130, 1000);
    struct estimate none = proportion(0, 1000), few = proportion(20, 20);
    struct comparison found = statistics_compare(&variant, &control);
    EXPECT_NEAR(found.interval.lower, 0.0021);
    EXPECT_NEAR(found.p_value, 0.0354);
    EXPECT_NEAR(found.lift, 0.3);
    EXPECT_NEAR(found.lift_interval.upper, 0.6193);
    found = statistics_compare(&variant, &none);
    EXPECT(!found.has_lift && found.p_value < 0.001 && found.interval.known);
    EXPECT(!statistics_compare(&none, &none).interval.known);
    EXPECT(!statistics_compare(&few, &control).interval.known);
}

TEST(statistics, equal_customers_give_no_interval)
{
    struct ratio_sums sums = {0};
    for (unsigned orders = 1; orders < 100; orders++) {
        ratio_add(&sums, 9.9 * orders, orders);
    }
    EXPECT(!statistics_ratio(&sums).interval.known);
}

/* A fifth of the customers make all the clicks. An interval by impression would be far too narrow. */
TEST(statistics, a_ratio_by_customer_covers_the_truth_95_times_in_100)
{
    struct rng rng;
    unsigned covered = 0;
    rng_init(&rng, 1);
    for (unsigned trial = 0; trial < 1000; trial++) {
        struct ratio_sums sums = {0};
        for (unsigned customer = 0; customer < 500; customer++) {
            double impressions = (double)rng_below(&rng, 100);
            ratio_add(&sums, rng_below(&rng, 5) == 0 ? impressions / 2 : 0, impressions);
        }
        struct interval interval = statistics_ratio(&sums).interval;
        covered += interval.lower < 0.1 && interval.upper > 0.1;
    }
    EXPECT(covered >= 930 && covered <= 970);
}

TEST(statistics, a_sequential_test_rejects_when_its_interval_leaves_zero)
{
    const struct estimate control = proportion(250, 2500);
    for (unsigned hits = 250; hits < 400; hits++) {
        const struct estimate variant = proportion(hits, 2500);
        const struct comparison fixed = statistics_compare(&variant, &control),
                                found = statistics_compare_sequential(&variant, &control);
        EXPECT((found.p_value < STATISTICS_ALPHA) == (found.interval.lower > 0));
        /* sqrt(9.2 / 8.2 * log(9.2 / 0.05^2)) / 1.96 */
        EXPECT_NEAR((found.lift_interval.upper - found.lift) /
                        (fixed.lift_interval.upper - fixed.lift),
                    1.5486);
    }
}

enum {
    PEEK_TRIALS = 400,
    PEEK_DAYS = 14,
    PEEK_ARRIVALS = 100, /* of each day and arm */
};

struct peeking {
    unsigned fixed, sequential; /* trials with a significant day */
};

/* A newcomer buys with a chance of `percent`, and on each later day with a tenth of it. */
static struct estimate peek_day(struct rng *rng, double *revenues, unsigned day,
                                unsigned percent, bool conversion)
{
    struct ratio_sums sums = {0};
    for (unsigned i = 0; i < (day + 1) * PEEK_ARRIVALS; i++) {
        if (rng_below(rng, i >= day * PEEK_ARRIVALS ? 100 : 1000) < percent) {
            revenues[i] += (double)(10U << rng_below(rng, 5));
        }
        ratio_add(&sums, conversion ? revenues[i] > 0 : revenues[i], 1);
    }
    return statistics_ratio(&sums);
}

static struct peeking peek(unsigned variant_percent, bool conversion)
{
    struct peeking found = {0};
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned trial = 0; trial < PEEK_TRIALS; trial++) {
        double revenues[2][PEEK_DAYS * PEEK_ARRIVALS] = {0};
        bool fixed = false, sequential = false;
        for (unsigned day = 0; day < PEEK_DAYS; day++) {
            const struct estimate control =
                peek_day(&rng, revenues[0], day, 10, conversion);
            const struct estimate variant =
                peek_day(&rng, revenues[1], day, variant_percent, conversion);
            fixed |= statistics_compare(&variant, &control).p_value < STATISTICS_ALPHA;
            sequential |= statistics_compare_sequential(&variant, &control).p_value <
                          STATISTICS_ALPHA;
        }
        found.fixed += fixed;
        found.sequential += sequential;
    }
    return found;
}

TEST(statistics, looking_every_day_leaves_a_sequential_test_within_5_percent)
{
    for (unsigned conversion = 0; conversion < 2; conversion++) {
        const struct peeking same = peek(10, conversion);
        EXPECT(same.fixed > PEEK_TRIALS * 15 / 100);
        EXPECT(same.sequential <= PEEK_TRIALS * 5 / 100);
    }
    EXPECT(peek(15, true).sequential > PEEK_TRIALS * 90 / 100);
}

TEST(statistics, the_sample_ratio_test_matches_the_chi_squared_tables)
{
    const double halves[] = {0.5, 0.5}, thirds[] = {0.5, 0.25, 0.25};
    const double fourths[] = {0.25, 0.25, 0.25, 0.25},
                 fifths[] = {0.2, 0.2, 0.2, 0.2, 0.2};
    const uint64_t counts[] = {120, 80, 100, 100, 100}, uneven[] = {100, 60, 40};
    EXPECT_NEAR(statistics_split_p_value(counts, halves, 2), 0.0047); /* 8.0 */
    EXPECT_NEAR(statistics_split_p_value((const uint64_t[]){9, 0}, halves, 2), 1);
    EXPECT_NEAR(statistics_split_p_value(uneven, thirds, 3), 0.1353);  /* 4.0 */
    EXPECT_NEAR(statistics_split_p_value(counts, fourths, 4), 0.0460); /* 8.0 */
    EXPECT_NEAR(statistics_split_p_value(counts, fifths, 5), 0.0916);  /* 8.0 */
}
