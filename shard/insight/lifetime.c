/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/lifetime.h"

#include <math.h>

/* Purchases per day are Gamma(R, ALPHA); the chance to leave after each is Beta(1, B). */
#define PRIOR_R          0.5
#define PRIOR_ALPHA_DAYS 30.0
#define PRIOR_B          49.0

enum {
    QUANTILES = 256,
};

static double lifetime_active(const struct lifetime_history *history)
{
    double silence =
        (PRIOR_ALPHA_DAYS + history->age_days) / (PRIOR_ALPHA_DAYS + history->last_day);
    /* An overflow to infinity gives 0, which is the limit. */
    return 1 /
           (1 + pow(silence, PRIOR_R + history->repeats) / (PRIOR_B + history->repeats));
}

/* The probability that an active customer buys within `days`. */
static double lifetime_buys(const struct lifetime_history *history, double days)
{
    return -expm1(-(PRIOR_R + history->repeats) *
                  log1p(days / (PRIOR_ALPHA_DAYS + history->age_days)));
}

double lifetime_churn_risk(const struct lifetime_history *history, double days)
{
    return 1 - lifetime_active(history) * lifetime_buys(history, days);
}

/* With a chance p to leave, an active customer makes buys(p * days) / p purchases. This averages
 * over the quantiles of p's posterior, Beta(1, B + x + 1), in place of the papers'
 * hypergeometric function, whose closed form is singular at a = 1. */
double lifetime_purchases(const struct lifetime_history *history, double days)
{
    double sum = 0;
    for (int i = 0; i < QUANTILES; i++) {
        double p =
            -expm1(log1p(-(i + 0.5) / QUANTILES) / (PRIOR_B + history->repeats + 1));
        sum += lifetime_buys(history, p * days) / p;
    }
    return lifetime_active(history) * sum / QUANTILES;
}
