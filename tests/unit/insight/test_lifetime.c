/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/lifetime.h"

#include <math.h>

#include "shard/base/rng.h"
#include "tests/lib/test.h"

static double uniform(struct rng *rng)
{
    return ((double)(rng_next(rng) >> 12) + 0.5) / 0x1p52;
}

/* Draws customers from the model's own story, and compares what they do with the formulas. */
TEST(lifetime, predicts_customers_drawn_from_the_model)
{
    const int customers = 40000;
    const double age = 200, horizon = 90;
    double bought = 0, expected = 0, churned = 0, risk = 0;
    struct rng rng;
    rng_init(&rng, 7);
    for (int i = 0; i < customers; i++) {
        /* Gamma(1/2, 30) is a squared normal over 60. */
        double radius = -2 * log(uniform(&rng));
        double rate = radius * pow(cos(acos(-1) * uniform(&rng)), 2) / 60;
        double leave = 1 - pow(uniform(&rng), 1.0 / 49);
        struct lifetime_history history = {.age_days = age};
        double day = 0;
        int later = 0;
        while (uniform(&rng) > leave && day <= age + horizon) {
            day -= log(uniform(&rng)) / rate;
            if (day <= age) {
                history.repeats++;
                history.last_day = day;
            } else if (day <= age + horizon) {
                later++;
            }
        }
        bought += later;
        churned += later == 0;
        expected += lifetime_purchases(&history, horizon);
        risk += lifetime_churn_risk(&history, horizon);
    }
    EXPECT(fabs(expected / bought - 1) < 0.02);
    EXPECT(fabs(risk / churned - 1) < 0.02);
}

TEST(lifetime, judges_silence_by_the_customers_own_rhythm)
{
    struct lifetime_history weekly = {.repeats = 52, .last_day = 364, .age_days = 366};
    struct lifetime_history quarterly = {.repeats = 4, .last_day = 364, .age_days = 484};
    EXPECT(lifetime_churn_risk(&weekly, 90) < 0.05);
    weekly.age_days = quarterly.age_days;
    EXPECT(lifetime_churn_risk(&weekly, 90) > 0.99);
    EXPECT(lifetime_churn_risk(&quarterly, 90) < 0.6);
}

TEST(lifetime, stays_finite_after_a_very_long_silence)
{
    struct lifetime_history gone = {.repeats = 5000, .last_day = 5000, .age_days = 2e6};
    EXPECT(fabs(lifetime_churn_risk(&gone, 730) - 1) < 1e-12);
    EXPECT(fabs(lifetime_purchases(&gone, 730)) < 1e-12);
}
