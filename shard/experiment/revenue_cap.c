/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/revenue_cap.h"

enum {
    BINS_PER_DECADE = 10,
    CAPPED_ONE_IN = 100,
};

/* The largest revenue of a bin. The last one also has all that are larger. */
static double bin_limit(uint32_t bin)
{
    static const double steps[BINS_PER_DECADE] = {10, 12, 15, 20, 25, 30, 40, 50, 60, 80};
    double thousandths = steps[bin % BINS_PER_DECADE];
    for (uint32_t decade = bin / BINS_PER_DECADE; decade > 0; decade--) {
        thousandths *= 10;
    }
    return thousandths / 1000;
}

static uint32_t bin_of(double revenue)
{
    uint32_t bin = 0;
    while (bin + BINS_PER_DECADE < REVENUE_BINS &&
           revenue > bin_limit(bin + BINS_PER_DECADE)) {
        bin += BINS_PER_DECADE;
    }
    while (bin + 1 < REVENUE_BINS && revenue > bin_limit(bin)) {
        bin++;
    }
    return bin;
}

void revenue_bins_add(struct revenue_bins *bins, double revenue)
{
    struct revenue_bin *bin = &bins->bins[bin_of(revenue)];
    bin->count++;
    bin->sum += revenue;
    bin->squares += revenue * revenue;
}

uint64_t revenue_bins_above(const struct revenue_bins *bins, double cap)
{
    uint64_t count = 0;
    for (uint32_t bin = bin_of(cap) + 1; bin < REVENUE_BINS; bin++) {
        count += bins->bins[bin].count;
    }
    return count;
}

double revenue_bins_cap(const struct revenue_bins *bins)
{
    uint64_t count = bins->bins[0].count + revenue_bins_above(bins, 0), above = count;
    uint64_t allowed = count >= CAPPED_ONE_IN ? count / CAPPED_ONE_IN : count > 1;
    for (uint32_t bin = 0; count > 0; bin++) {
        above -= bins->bins[bin].count;
        if (above <= allowed) {
            return bin_limit(bin);
        }
    }
    return 0;
}

struct ratio_sums revenue_bins_capped(const struct revenue_bins *bins, double cap)
{
    struct ratio_sums sums = {0};
    for (uint32_t i = 0, last = bin_of(cap); i < REVENUE_BINS; i++) {
        const struct revenue_bin *bin = &bins->bins[i];
        sums.count += bin->count;
        sums.y += i <= last ? bin->sum : (double)bin->count * cap;
        sums.yy += i <= last ? bin->squares : (double)bin->count * cap * cap;
    }
    sums.x = sums.xx = (double)sums.count;
    sums.xy = sums.y;
    return sums;
}
