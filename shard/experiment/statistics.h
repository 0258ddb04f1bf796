/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every metric is a ratio of two sums over customers; a mean has the denominator 1 for each. A
 * customer's events are not independent, so variances are those of the delta method (Deng,
 * Knoblich and Lu, "Applying the Delta Method in Metric Analytics", KDD 2018). Intervals are 95%.
 */
#ifndef SOUK_SHARD_EXPERIMENT_STATISTICS_H
#define SOUK_SHARD_EXPERIMENT_STATISTICS_H

#include <stdbool.h>
#include <stdint.h>

enum {
    /* Customers in a denominator below which the normal approximation is not used. */
    STATISTICS_CUSTOMERS_MIN = 30,
    /* Customers in both arms at which a confidence sequence is closest to the fixed interval. */
    STATISTICS_SEQUENCE_CUSTOMERS = 5000,
};
#define STATISTICS_ALPHA       0.05
#define STATISTICS_SPLIT_ALPHA 0.001

/* Of numerators y and denominators x. */
struct ratio_sums {
    uint64_t count; /* customers with x > 0 */
    double x, y, xx, xy, yy;
};

static inline void ratio_add(struct ratio_sums *sums, double y, double x)
{
    sums->count += x > 0;
    sums->x += x;
    sums->y += y;
    sums->xx += x * x;
    sums->xy += x * y;
    sums->yy += y * y;
}

struct interval {
    bool known;
    double lower;
    double upper;
};

struct estimate {
    bool known;     /* the denominator is not 0 */
    bool enough;    /* customers for `variance` to be used */
    uint64_t count; /* of those customers */
    double value;
    double variance;
    struct interval interval;
};

struct estimate statistics_ratio(const struct ratio_sums *sums);
/* For a share of customers: Wilson's interval, which also holds near 0 and 1. */
struct estimate statistics_proportion(const struct ratio_sums *sums);

struct comparison {
    double difference;
    struct interval interval; /* if known, so is p_value */
    double p_value;           /* two-sided */
    bool has_lift;            /* the control is above 0 */
    double lift;              /* difference / control */
    struct interval lift_interval;
};
/* Of two known estimates from separate customers. */
struct comparison statistics_compare(const struct estimate *variant,
                                     const struct estimate *control);

/* The same as a confidence sequence, which holds at every look: the sequential probability ratio
 * test with a normal mixture (Johari, Koomen, Pekelis and Walsh, "Peeking at A/B Tests", KDD 2017). */
struct comparison statistics_compare_sequential(const struct estimate *variant,
                                                const struct estimate *control);

/* Pearson's chi-squared test that the counts follow the shares, which are positive. It is 1 while
 * an arm expects fewer than 5. */
double statistics_split_p_value(const uint64_t *counts, const double *shares,
                                uint32_t arm_count);

#endif
