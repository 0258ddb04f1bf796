/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/season.h"

#include <math.h>

enum {
    WEEK_DAYS = 7,
    WEEKLY_DAYS_MIN = 28,
    WEEKLY_SALES_MIN = 6,
};
#define WEEKLY_F_MIN      2.8 /* noise exceeds it in one series of a hundred */
#define YEARLY_Z_MIN      2.5 /* likewise */
#define YEARLY_RATIO_MIN  1.2
#define YEARLY_GROWTH_MAX 4.0

/* An analysis of variance by weekday. The indexes are shrunk toward 1 by the share of their spread
 * that is noise. Returns false, with all indexes 1, if there is no season. */
static bool season_weekly(const struct demand_series *series, double indexes[WEEK_DAYS])
{
    double means[WEEK_DAYS] = {0};
    double counts[WEEK_DAYS] = {0};
    double mean = 0;
    double weekdays = 0;
    double sales = 0;
    double within = 0;
    double between = 0;
    for (size_t i = 0; i < series->count; i++) {
        means[series->days[i] % WEEK_DAYS] += series->units[i];
        counts[series->days[i] % WEEK_DAYS]++;
        sales += series->units[i] > 0;
    }
    for (size_t day = 0; day < WEEK_DAYS; day++) {
        indexes[day] = 1;
        means[day] /= fmax(counts[day], 1);
        mean += means[day];
        weekdays += counts[day] > 0;
    }
    if (series->count < WEEKLY_DAYS_MIN || sales < WEEKLY_SALES_MIN || weekdays < 2) {
        return false;
    }
    mean /= weekdays;
    for (size_t i = 0; i < series->count; i++) {
        double expected = means[series->days[i] % WEEK_DAYS];
        within +=
            pow(series->units[i] - expected, 2) / ((double)series->count - weekdays);
        between += pow(expected - mean, 2) / (weekdays - 1);
    }
    if (between <= WEEKLY_F_MIN * within + mean * mean * 1e-9) {
        return false;
    }
    for (size_t day = 0; day < WEEK_DAYS; day++) {
        indexes[day] +=
            counts[day] > 0 ? (1 - within / between) * (means[day] / mean - 1) : 0;
    }
    return true;
}

struct stretch {
    bool known; /* half of its days were observed */
    double days;
    double mean;
    double variance; /* from successive differences, so that a slope is not noise */
};

static struct stretch season_stretch(const struct demand_series *series,
                                     const double indexes[WEEK_DAYS], size_t first_day,
                                     size_t day_count)
{
    struct stretch stretch = {0};
    double weight = 0;
    size_t begin = 0;
    while (begin < series->count && series->days[begin] < first_day) {
        begin++;
    }
    size_t end = begin;
    for (; end < series->count && series->days[end] < first_day + day_count; end++) {
        stretch.mean += series->units[end];
        weight += indexes[series->days[end] % WEEK_DAYS];
    }
    stretch.days = (double)(end - begin);
    stretch.known = 2 * (end - begin) >= day_count && weight >= 1;
    stretch.mean /= fmax(weight, 1);
    for (size_t i = begin + 1; i < end; i++) {
        double step = series->units[i] - series->units[i - 1] -
                      stretch.mean * (indexes[series->days[i] % WEEK_DAYS] -
                                      indexes[series->days[i - 1] % WEEK_DAYS]);
        stretch.variance += step * step / (2 * (stretch.days - 1));
    }
    return stretch;
}

static bool season_differs(const struct stretch *high, const struct stretch *low)
{
    if (!high->known || !low->known) {
        return false;
    }
    double noise = fmax(high->variance, high->mean) / high->days +
                   fmax(low->variance, low->mean) / low->days;
    return high->mean > YEARLY_RATIO_MIN * low->mean &&
           high->mean - low->mean > YEARLY_Z_MIN * sqrt(noise);
}

/* A change that never reverted was growth or decline, and will not repeat. */
static bool season_reverted(const struct demand_series *years,
                            const double indexes[WEEK_DAYS], const struct stretch *after,
                            size_t end_day, bool rose)
{
    for (size_t day = years->today - SEASON_ANCHOR_DAYS;; day -= SEASON_ANCHOR_DAYS) {
        struct stretch later = season_stretch(years, indexes, day, SEASON_ANCHOR_DAYS);
        if (rose ? season_differs(after, &later) : season_differs(&later, after)) {
            return true;
        }
        if (day < end_day + SEASON_ANCHOR_DAYS) {
            return false;
        }
    }
}

/* If demand rose or fell at this time last year, expects last year's demand times the growth since. */
static bool season_yearly(const struct demand_series *years,
                          const double indexes[WEEK_DAYS], size_t horizon_days,
                          struct forecast *forecast)
{
    if (years->today < SEASON_YEAR_DAYS + SEASON_ANCHOR_DAYS) {
        return false;
    }
    size_t then = years->today - SEASON_YEAR_DAYS;
    size_t span = horizon_days < WEEK_DAYS          ? WEEK_DAYS
                  : horizon_days > SEASON_YEAR_DAYS ? SEASON_YEAR_DAYS
                                                    : horizon_days;
    const struct stretch before =
        season_stretch(years, indexes, then - SEASON_ANCHOR_DAYS, SEASON_ANCHOR_DAYS);
    const struct stretch after = season_stretch(years, indexes, then, span);
    const struct stretch recent = season_stretch(
        years, indexes, years->today - SEASON_ANCHOR_DAYS, SEASON_ANCHOR_DAYS);
    bool rose = season_differs(&after, &before);
    if (!recent.known || !(rose || season_differs(&before, &after)) ||
        !season_reverted(years, indexes, &after, then + span, rose)) {
        return false;
    }
    /* Out of season there are too few sales to measure growth. */
    double prior = fmax(before.mean, after.mean) / 100 + 3.0 / SEASON_ANCHOR_DAYS;
    double growth =
        fmin((recent.mean + prior) / (before.mean + prior), YEARLY_GROWTH_MAX);
    /* A peak that did not repeat, such as a promotion, is no decline. */
    forecast->demand = fmax(growth * after.mean, fmin(recent.mean, after.mean));
    forecast->demand_min = 0;
    forecast->lumpiness = 0;
    forecast->variance = after.variance * fmax(growth * growth, 1);
    forecast->periods = fmin(after.days, recent.days);
    forecast->smoothing = 0.05;
    return true;
}

struct outlook season_forecast(const struct demand_series *series,
                               const struct demand_series *years, unsigned horizon_days)
{
    double indexes[WEEK_DAYS];
    double daily[DEMAND_DAYS_MAX];
    struct outlook outlook = {.weekly = season_weekly(series, indexes)};
    double index = 0;
    for (size_t i = 0; i < series->count; i++) {
        daily[i] = indexes[series->days[i] % WEEK_DAYS];
    }
    struct forecast *forecast = &outlook.horizon;
    *forecast = forecast_fit_seasonal(series->units, outlook.weekly ? daily : NULL,
                                      series->count);
    outlook.yearly = years != NULL && series->count > 0 &&
                     season_yearly(years, indexes, horizon_days, forecast);
    outlook.daily_demand = forecast->demand;
    for (size_t i = 0; i < horizon_days; i++) {
        index += indexes[(series->today + i) % WEEK_DAYS];
    }
    index /= horizon_days;
    forecast->demand *= index;
    forecast->demand_min *= index;
    forecast->variance *= index * fmax(index, 1);
    return outlook;
}
