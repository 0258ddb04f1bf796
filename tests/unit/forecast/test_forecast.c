/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/forecast.h"

#include <math.h>

#include "shard/base/rng.h"
#include "tests/lib/test.h"

static int64_t target(double demand, double variance, double service_level)
{
    return forecast_target(&(struct forecast){.demand = demand, .variance = variance}, 1,
                           service_level);
}

TEST(forecast, needs_no_stock_without_history_or_sales)
{
    const double zeros[3] = {0};
    struct forecast none = forecast_fit(zeros, 0);
    struct forecast unsold = forecast_fit(zeros, 3);
    EXPECT_EQ(none.method, FORECAST_NONE);
    EXPECT_EQ(unsold.method, FORECAST_TSB);
    EXPECT_EQ(forecast_target(&none, 7, 0.999), 0);
    EXPECT_EQ(forecast_target(&unsold, 7, 0.999), 0);
}

TEST(forecast, follows_a_change_of_level)
{
    double units[40];
    for (int i = 0; i < 40; i++) {
        units[i] = i < 20 ? 10 : 30;
    }
    struct forecast forecast = forecast_fit(units, 40);
    EXPECT_EQ(forecast.method, FORECAST_SES);
    EXPECT(fabs(forecast.demand - 30) < 0.1);
}

TEST(forecast, lets_intermittent_demand_fade_when_sales_stop)
{
    double units[120] = {0};
    for (int i = 1; i < 60; i += 4) {
        units[i] = 8;
    }
    struct forecast selling = forecast_fit(units, 60);
    EXPECT_EQ(selling.method, FORECAST_TSB);
    EXPECT(fabs(selling.demand - 2) < 0.2);
    EXPECT(forecast_fit(units, 120).demand < 0.2);
}

TEST(forecast, targets_are_the_known_quantiles)
{
    EXPECT_EQ(target(10, 10, 0.95), 15); /* Poisson */
    EXPECT_EQ(target(10, 0, 0.99), 18);
    EXPECT_EQ(target(500, 500, 0.5), 500);
    EXPECT_EQ(target(1, 2, 0.95), 4);              /* geometric: 1 - 2^-(k+1) */
    EXPECT_EQ(target(10000, 1e6, 0.975), 11960);   /* normal: 1.96 deviations */
    EXPECT(target(1e22, 1e44, 0.999) > INT32_MAX); /* saturates */
}

TEST(forecast, targets_meet_the_service_level_on_random_demand)
{
    enum {
        TRIALS = 2000,
        HISTORY = 180,
        LEAD = 7
    };
    struct rng rng;
    int met = 0;
    rng_init(&rng, 1);
    for (int trial = 0; trial < TRIALS; trial++) {
        double units[HISTORY + LEAD];
        double chance = 0.1 + 0.9 * rng_unit(&rng);
        double needed = 0;
        for (int i = 0; i < HISTORY + LEAD; i++) {
            units[i] = rng_unit(&rng) < chance ? (double)(1 + rng_below(&rng, 9)) : 0;
            needed += i >= HISTORY ? units[i] : 0;
        }
        struct forecast forecast = forecast_fit(units, HISTORY);
        met += needed <= (double)forecast_target(&forecast, LEAD, 0.95);
    }
    EXPECT(met >= TRIALS * 93 / 100);
    EXPECT(met <= TRIALS * 98 / 100);
}

TEST(forecast, reorders_what_is_missing)
{
    EXPECT_EQ(forecast_reorder(30, 8, 10), 12);
    EXPECT_EQ(forecast_reorder(30, -5, 0), 35);
    EXPECT_EQ(forecast_reorder(30, 31, 0), 0);
    EXPECT_EQ(forecast_reorder(0, INT64_MAX, INT64_MAX), 0);
    EXPECT_EQ(forecast_reorder(1, INT64_MIN, 0), INT64_MAX);
}
