/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/forecast.h"

#include <math.h>
#include <stdbool.h>

#include "shard/base/assert.h"
#include "shard/forecast/quantile.h"

#define INTERMITTENT_INTERVAL 1.32
#define SHORT_SERIES          40
/* These were chosen on Online Retail up to May 2011; see bench/forecast. */
#define RECENT_ERROR_DECAY 0.97
#define EVEN_ERRORS_SHARE  0.2 /* demand is not lumpy if 25 errors share the variance */
#define IDLE_SHARE         0.5 /* of an intermittent item's mean demand */

struct series {
    const double *units;
    const double *indexes; /* NULL: all are 1 */
    size_t count;
    double total;
    double sales; /* periods with demand */
};

/* TSB smooths the probability of a sale and its size. SES is the case in which every period counts
 * as a sale, so that the probability stays 1. Returns the mean squared error. */
static double forecast_smooth(const struct series *series, struct forecast *forecast)
{
    bool regular = forecast->method == FORECAST_SES;
    double count = (double)series->count;
    double sales = regular ? count : series->sales;
    double size = series->total / fmax(sales, 1);
    double probability = sales / count;
    double squares = 0;
    double fourths = 0;
    double recent_squares = 0;
    double recent_count = 0;
    for (size_t i = 0; i < series->count; i++) {
        double units = series->units[i];
        double index = series->indexes != NULL ? series->indexes[i] : 1;
        double error = units - probability * size * index;
        double sale = regular || units > 0;
        squares += error * error;
        fourths += error * error * error * error;
        recent_squares = recent_squares * RECENT_ERROR_DECAY + error * error;
        recent_count = recent_count * RECENT_ERROR_DECAY + 1;
        probability += forecast->smoothing * (sale - probability);
        size += sale * forecast->smoothing * (units - size * index) / fmax(index, 1);
    }
    forecast->demand = probability * size;
    forecast->variance = (squares / count + recent_squares / recent_count) / 2;
    /* The share is 1 / sqrt(n) if n equal errors make up the sum. */
    double share = squares > 0 ? sqrt(fourths) / squares : 0;
    forecast->lumpiness = fmin(fmax(share / EVEN_ERRORS_SHARE - 1, 0), 1);
    return squares / count;
}

struct forecast forecast_fit_seasonal(const double *units, const double *indexes,
                                      size_t count)
{
    static const double smoothings[] = {0.05, 0.1, 0.2, 0.3};
    struct series series = {.units = units, .indexes = indexes, .count = count};
    struct forecast best = {.method = FORECAST_NONE};
    double least_error = INFINITY;
    for (size_t i = 0; i < count; i++) {
        series.total += units[i];
        series.sales += units[i] > 0;
    }
    bool intermittent = (double)count > INTERMITTENT_INTERVAL * series.sales;
    /* On a short series the smallest constant would barely leave its initial value. */
    size_t first = count < SHORT_SERIES ? 1 : 0;
    for (size_t i = first; count > 0 && i < sizeof smoothings / sizeof *smoothings; i++) {
        struct forecast tried = {
            .method = intermittent && indexes == NULL ? FORECAST_TSB : FORECAST_SES,
            .smoothing = smoothings[i],
            .periods = (double)count,
            .demand_min = intermittent ? IDLE_SHARE * series.total / (double)count : 0};
        double error = forecast_smooth(&series, &tried);
        if (error < least_error) {
            least_error = error;
            best = tried;
        }
    }
    return best;
}

struct forecast forecast_fit(const double *units, size_t count)
{
    return forecast_fit_seasonal(units, NULL, count);
}

int64_t forecast_target(const struct forecast *forecast, unsigned periods,
                        double service_level)
{
    ASSERT(service_level >= 0.5 && service_level <= 0.999);
    double h = periods;
    double a = forecast->smoothing;
    double mean = fmax(forecast->demand, forecast->demand_min) * h;
    /* An error in the level repeats in every period: [1], chapter 6. For TSB this is an
     * approximation. So does the error of estimating the level. */
    double growth = 1 + a * (h - 1) + a * a * (h - 1) * (2 * h - 1) / 6;
    growth += forecast->periods > 0 ? h / forecast->periods : 0;
    return quantile_demand(mean, forecast->variance * h * growth, forecast->lumpiness,
                           service_level);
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
