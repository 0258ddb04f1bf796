/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/forecast.h"

#include <math.h>

#include "shard/base/assert.h"

#define INTERMITTENT_INTERVAL 1.32
/* Above this mean, the normal distribution stands in for the negative binomial. */
#define DISCRETE_MEAN_MAX 500.0
#define SHORT_SERIES      40
#define TARGET_MAX        1e18

/* TSB smooths the probability of a sale and its size. SES is the case in which every
 * period counts as a sale, so that the probability stays 1. */
static struct forecast forecast_smooth(const double *units, size_t count,
                                       enum forecast_method method, double smoothing)
{
    double total = 0;
    double sales = 0;
    double squares = 0;
    for (size_t i = 0; i < count; i++) {
        total += units[i];
        sales += method == FORECAST_SES || units[i] > 0;
    }
    double size = total / fmax(sales, 1);
    double probability = sales / (double)count;
    for (size_t i = 0; i < count; i++) {
        double error = units[i] - probability * size;
        double sale = method == FORECAST_SES || units[i] > 0;
        squares += error * error;
        probability += smoothing * (sale - probability);
        size += sale * smoothing * (units[i] - size);
    }
    return (struct forecast){.method = method,
                             .demand = probability * size,
                             .variance = squares / (double)count,
                             .smoothing = smoothing};
}

struct forecast forecast_fit(const double *units, size_t count)
{
    static const double smoothings[] = {0.05, 0.1, 0.2, 0.3};
    struct forecast best = {.method = FORECAST_NONE};
    double sales = 0;
    for (size_t i = 0; i < count; i++) {
        sales += units[i] > 0;
    }
    enum forecast_method method =
        (double)count > INTERMITTENT_INTERVAL * sales ? FORECAST_TSB : FORECAST_SES;
    /* On a short series the smallest constant would barely leave its initial value. */
    size_t first = count < SHORT_SERIES ? 1 : 0;
    for (size_t i = first; count > 0 && i < sizeof smoothings / sizeof *smoothings; i++) {
        struct forecast tried = forecast_smooth(units, count, method, smoothings[i]);
        if (i == first || tried.variance < best.variance) {
            best = tried;
        }
    }
    return best;
}

/* Of the standard normal distribution, for 0.5 and above, by bisection. */
static double normal_quantile(double probability)
{
    double low = 0;
    double high = 8;
    for (int i = 0; i < 50; i++) {
        double middle = (low + high) / 2;
        if (erfc(-middle / sqrt(2)) / 2 < probability) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Of the negative binomial distribution, or of Poisson's if the variance is not above the
 * mean. Markov's inequality bounds the loop. */
static int64_t discrete_quantile(double mean, double variance, double probability)
{
    double excess = fmax(variance / mean - 1, 1e-9);
    double shape = mean / excess;
    double mass = exp(-shape * log1p(excess));
    double sum = mass;
    int64_t units = 0;
    while (sum < probability && (double)units < mean / (1 - probability)) {
        mass *= (shape + (double)units) / (double)(units + 1) * excess / (1 + excess);
        sum += mass;
        units++;
    }
    return units;
}

int64_t forecast_target(const struct forecast *forecast, unsigned periods,
                        double service_level)
{
    ASSERT(service_level >= 0.5 && service_level <= 0.999);
    double h = periods;
    double a = forecast->smoothing;
    double mean = forecast->demand * h;
    /* An error in the level repeats in every period: [1], chapter 6. For TSB this is an
     * approximation. */
    double variance =
        forecast->variance * h * (1 + a * (h - 1) + a * a * (h - 1) * (2 * h - 1) / 6);
    if (mean < 1 - service_level) {
        return 0; /* any demand at all is less likely than that */
    }
    if (mean <= DISCRETE_MEAN_MAX) {
        return discrete_quantile(mean, variance, service_level);
    }
    double spread = normal_quantile(service_level) * sqrt(fmax(variance, mean));
    return (int64_t)fmin(ceil(mean + spread), TARGET_MAX);
}

int64_t forecast_reorder(int64_t target, int64_t available, int64_t incoming)
{
    int64_t missing;
    /* Neither target nor incoming is negative, so only the last step can overflow. */
    if (__builtin_sub_overflow(target - incoming, available, &missing)) {
        return available < 0 ? INT64_MAX : 0;
    }
    return missing > 0 ? missing : 0;
}
