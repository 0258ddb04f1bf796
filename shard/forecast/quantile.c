/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/quantile.h"

#include <math.h>
#include <stddef.h>

#define DISCRETE_MEAN_MAX  500.0 /* so that the mass at 0 does not underflow */
#define DISCRETE_UNITS_MAX 20000
#define GAMMA_SHAPE_MAX    100.0 /* above it, the distribution is close to normal */
#define QUANTILE_MAX       1e18
/* Deviation of the log of the scale, for the lumpiest demand. Chosen on Online Retail up to May
 * 2011; see bench/forecast. */
#define SCALE_DEVIATION 0.6

enum {
    PARTS = 3,
    SERIES_TERMS = 400,
    BISECTIONS = 70,
};

struct part {
    double weight;
    double mean;
    double excess; /* variance / mean - 1 */
};

/* -1 if the quantile is above DISCRETE_UNITS_MAX. */
static int64_t discrete_quantile(const struct part parts[PARTS], double probability)
{
    double masses[PARTS];
    double sum = 0;
    for (size_t i = 0; i < PARTS; i++) {
        masses[i] = exp(-parts[i].mean / parts[i].excess * log1p(parts[i].excess));
    }
    for (int64_t units = 0; units <= DISCRETE_UNITS_MAX; units++) {
        for (size_t i = 0; i < PARTS; i++) {
            double excess = parts[i].excess;
            sum += parts[i].weight * masses[i];
            masses[i] *= (parts[i].mean / excess + (double)units) / (double)(units + 1) *
                         excess / (1 + excess);
        }
        if (sum >= probability) {
            return units;
        }
    }
    return -1;
}

/* The gamma distribution by its series: Abramowitz and Stegun, 6.5.29. */
static double continuous_cdf(const struct part *part, double units)
{
    double scale = 1 + part->excess;
    double shape = part->mean / scale;
    double x = units / scale;
    if (shape >= GAMMA_SHAPE_MAX) {
        return erfc((shape - x) / sqrt(2 * shape)) / 2;
    }
    if (x > 2 * shape + 30) {
        return 1;
    }
    double term = exp(shape * log(x) - x) / tgamma(shape + 1);
    double sum = term;
    for (int n = 1; n < SERIES_TERMS && term > sum * 1e-12; n++) {
        term *= x / (shape + n);
        sum += term;
    }
    return sum;
}

static int64_t continuous_quantile(const struct part parts[PARTS], double probability)
{
    double low = 0;
    /* Markov's inequality, for the largest part. */
    double high = ceil(fmin(parts[PARTS - 1].mean / (1 - probability), QUANTILE_MAX));
    for (int step = 0; step < BISECTIONS && high - low > 1; step++) {
        double middle = floor((low + high) / 2);
        double sum = 0;
        for (size_t i = 0; i < PARTS; i++) {
            sum += parts[i].weight * continuous_cdf(&parts[i], middle);
        }
        *(sum < probability ? &low : &high) = middle;
    }
    return (int64_t)high;
}

/* The parts are the three-point Gauss-Hermite rule for a log-normal scale. */
int64_t quantile_demand(double mean, double variance, double lumpiness,
                        double probability)
{
    struct part parts[PARTS];
    if (mean < 1 - probability) {
        return 0; /* any demand at all is less likely than that */
    }
    /* The coefficient of variation beyond Poisson's, up to 1. */
    double variation = sqrt(fmax(variance - mean, 0)) / fmax(mean, sqrt(variance));
    double deviation = SCALE_DEVIATION * lumpiness * variation;
    for (int i = 0; i < PARTS; i++) {
        double scale = exp((i - 1) * sqrt(3) * deviation);
        parts[i] = (struct part){.weight = i == 1 ? 4.0 / 6 : 1.0 / 6,
                                 .mean = mean * scale,
                                 .excess = fmax(variance / mean - 1, 1e-9) * scale};
    }
    int64_t units =
        mean <= DISCRETE_MEAN_MAX ? discrete_quantile(parts, probability) : -1;
    return units >= 0 ? units : continuous_quantile(parts, probability);
}
