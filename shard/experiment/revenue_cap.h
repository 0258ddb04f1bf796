/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Revenue per customer, capped at an amount that is known only after the last customer. Revenues are
 * summed in bins between round amounts, so the sums under any such cap are exact.
 */
#ifndef SOUK_SHARD_EXPERIMENT_REVENUE_CAP_H
#define SOUK_SHARD_EXPERIMENT_REVENUE_CAP_H

#include "shard/experiment/statistics.h"

enum {
    REVENUE_BINS = 140, /* ten for each power of ten from 0.01 on */
};

/* Zeroed, it is empty. */
struct revenue_bins {
    struct revenue_bin {
        uint64_t count;
        double sum, squares;
    } bins[REVENUE_BINS];
};

void revenue_bins_add(struct revenue_bins *bins, double revenue);
uint64_t revenue_bins_above(const struct revenue_bins *bins, double cap);
/* The lowest round amount that at most 1% of the customers exceed, or one of fewer than 200. It is 0
 * without customers. */
double revenue_bins_cap(const struct revenue_bins *bins);
/* `cap` is from revenue_bins_cap, or no revenue is above it. */
struct ratio_sums revenue_bins_capped(const struct revenue_bins *bins, double cap);

#endif
