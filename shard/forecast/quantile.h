/* SPDX-License-Identifier: Apache-2.0 */
/* Quantiles of demand. The variance counts as at least Poisson's; results end at 1e18. */
#ifndef SOUK_SHARD_FORECAST_QUANTILE_H
#define SOUK_SHARD_FORECAST_QUANTILE_H

#include <stdint.h>

/* Of a negative binomial distribution or, for large means, of its gamma or normal limit. A history of
 * lumpy demand has seldom seen the largest order yet, so with a `lumpiness` above 0 (up to 1) this
 * mixes three such distributions of different scales. */
int64_t quantile_demand(double mean, double variance, double lumpiness,
                        double probability);

#endif
