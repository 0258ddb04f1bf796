/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Forecasts a series of demand per period, and derives a stock target from the forecast.
 *
 * [1] Hyndman, Koehler, Ord and Snyder, Forecasting with Exponential Smoothing, 2008.
 * [2] Teunter, Syntetos and Babai, Intermittent demand: linking forecasting to inventory
 *     obsolescence, European Journal of Operational Research 214, 2011.
 * [3] Syntetos, Boylan and Croston, On the categorization of demand patterns, Journal of
 *     the Operational Research Society 56, 2005.
 */
#ifndef SOUK_SHARD_FORECAST_FORECAST_H
#define SOUK_SHARD_FORECAST_FORECAST_H

#include <stddef.h>
#include <stdint.h>

enum forecast_method {
    FORECAST_NONE = 1, /* the series is empty */
    FORECAST_SES = 2,  /* simple exponential smoothing [1] */
    FORECAST_TSB = 3,  /* [2], if demand occurs less than once in 1.32 periods [3] */
};

struct forecast {
    enum forecast_method method;
    double demand;     /* per period */
    double variance;   /* of the one-step errors; recent ones weigh more */
    double smoothing;  /* weight of the newest period; for TSB, in the probability */
    double periods;    /* that it learned from; 0: the demand is known exactly */
    double lumpiness;  /* 0 to 1: how much a few large orders make up the variance */
    double demand_min; /* that a target allows for, since an idle item may sell again */
};

/* `units` are oldest first and not negative. */
struct forecast forecast_fit(const double *units, size_t count);
/* The same with a seasonal index for each period, which is 1 on average. Always SES. */
struct forecast forecast_fit_seasonal(const double *units, const double *indexes,
                                      size_t count);

/* The least stock that meets the demand of `periods` periods with probability
 * `service_level`, which is 0.5 to 0.999. */
int64_t forecast_target(const struct forecast *forecast, unsigned periods,
                        double service_level);

/* What to order to reach `target`; never negative, and cut to what int64 holds. */
int64_t forecast_reorder(int64_t target, int64_t available, int64_t incoming);

#endif
