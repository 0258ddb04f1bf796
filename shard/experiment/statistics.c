/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/statistics.h"

#include <math.h>

#define Z_95         1.959963984540054
#define EXPECTED_MIN 5     /* customers in each arm, for the chi-squared approximation */
#define ROUNDING     1e-12 /* relative error of the sums of squares */
/* The mixture's variance over the estimate's at which a 95% sequence is narrowest. */
#define MIXTURE_RATIO_BEST 8.2

/* `width` is in standard errors to each side. */
static struct interval interval_around(double value, double variance, double width)
{
    double half = width * sqrt(variance);
    return (struct interval){variance > 0, value - half, value + half};
}

struct estimate statistics_ratio(const struct ratio_sums *sums)
{
    struct estimate out = {.known = sums->count > 0,
                           .count = sums->count,
                           .enough = sums->count >= STATISTICS_CUSTOMERS_MIN};
    out.value = out.known ? sums->y / sums->x : 0;
    if (!out.enough) {
        return out;
    }
    double count = (double)sums->count;
    double residuals =
        sums->yy - 2 * out.value * sums->xy + out.value * out.value * sums->xx;
    if (residuals > ROUNDING * sums->yy) {
        out.variance = residuals * count / (count - 1) / (sums->x * sums->x);
    }
    out.interval = interval_around(out.value, out.variance, Z_95);
    if (out.value >= 0) {
        out.interval.lower = fmax(out.interval.lower, 0);
    }
    return out;
}

struct estimate statistics_proportion(const struct ratio_sums *sums)
{
    struct estimate out = statistics_ratio(sums);
    if (out.enough) {
        double count = sums->x, prior = Z_95 * Z_95;
        double centre = (sums->y + prior / 2) / (count + prior);
        double half =
            Z_95 * sqrt(sums->y * (1 - out.value) + prior / 4) / (count + prior);
        out.interval = (struct interval){true, sums->y > 0 ? centre - half : 0,
                                         sums->y < count ? centre + half : 1};
    }
    return out;
}

/* `out_score` is the difference in standard errors, if the interval is known. */
static struct comparison comparison_of(const struct estimate *variant,
                                       const struct estimate *control, double width,
                                       double *out_score)
{
    struct comparison out = {.difference = variant->value - control->value,
                             .has_lift = control->value > 0};
    double variance = variant->variance + control->variance;
    out.lift = out.has_lift ? out.difference / control->value : 0;
    if (!variant->enough || !control->enough || variance <= 0) {
        return out;
    }
    out.interval = interval_around(out.difference, variance, width);
    *out_score = fabs(out.difference) / sqrt(variance);
    if (out.has_lift) {
        double ratio = 1 + out.lift;
        out.lift_interval =
            interval_around(out.lift,
                            (variant->variance + ratio * ratio * control->variance) /
                                (control->value * control->value),
                            width);
    }
    return out;
}

struct comparison statistics_compare(const struct estimate *variant,
                                     const struct estimate *control)
{
    double score = 0;
    struct comparison out = comparison_of(variant, control, Z_95, &score);
    out.p_value = erfc(score / sqrt(2));
    return out;
}

/* The estimate's variance falls with the number of customers while the mixture's stays, so their
 * ratio r grows with it. The likelihood ratio is exp(score^2 r / 2(1 + r)) / sqrt(1 + r). */
struct comparison statistics_compare_sequential(const struct estimate *variant,
                                                const struct estimate *control)
{
    double score = 0, ratio = MIXTURE_RATIO_BEST *
                              (double)(variant->count + control->count) /
                              STATISTICS_SEQUENCE_CUSTOMERS;
    double width = sqrt((1 + 1 / ratio) * (log1p(ratio) - 2 * log(STATISTICS_ALPHA)));
    struct comparison out = comparison_of(variant, control, width, &score);
    out.p_value =
        fmin(1, sqrt(1 + ratio) * exp(-score * score * ratio / (2 + 2 * ratio)));
    return out;
}

/* The upper tail, by the recurrence Q(a + 1, x) = Q(a, x) + x^a e^-x / Gamma(a + 1). */
static double chi_squared_tail(double statistic, uint32_t degrees)
{
    double x = statistic / 2;
    double tail = degrees % 2 == 1 ? erfc(sqrt(x)) : exp(-x);
    for (uint32_t done = 2 - degrees % 2; done < degrees; done += 2) {
        tail += pow(x, done / 2.0) * exp(-x) / tgamma(done / 2.0 + 1);
    }
    return fmin(tail, 1);
}

double statistics_split_p_value(const uint64_t *counts, const double *shares,
                                uint32_t arm_count)
{
    double total = 0, statistic = 0;
    for (uint32_t i = 0; i < arm_count; i++) {
        total += (double)counts[i];
    }
    if (arm_count < 2) {
        return 1;
    }
    for (uint32_t i = 0; i < arm_count; i++) {
        double excess = (double)counts[i] - total * shares[i];
        if (total * shares[i] < EXPECTED_MIN) {
            return 1;
        }
        statistic += excess * excess / (total * shares[i]);
    }
    return chi_squared_tail(statistic, arm_count - 1);
}
