/* SPDX-License-Identifier: Apache-2.0 */
/* Forecasts the coming days, with the weekly and yearly seasons that stand out from noise. */
#ifndef SOUK_SHARD_FORECAST_SEASON_H
#define SOUK_SHARD_FORECAST_SEASON_H

#include "shard/forecast/demand.h"
#include "shard/forecast/forecast.h"

enum {
    SEASON_YEAR_DAYS = 365,
    SEASON_ANCHOR_DAYS = 28, /* the latest days, which are compared with last year's */
};

struct outlook {
    double daily_demand;     /* on an average day of the week, at this time of the year */
    struct forecast horizon; /* on an average day of the horizon */
    bool weekly;
    bool yearly;
};

/* The horizon starts today. `years` ends as `series` does, but may start earlier; NULL: none. */
struct outlook season_forecast(const struct demand_series *series,
                               const struct demand_series *years, unsigned horizon_days);

#endif
