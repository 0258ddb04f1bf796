/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/spoilage.h"

#include <math.h>

#include "shard/forecast/demand.h"

static double spoilage_days(const struct inventory_expiry *expiry, int64_t now_ms)
{
    return fmax((double)expiry->expire_ms - (double)now_ms, 0) / (double)DEMAND_DAY_MS;
}

static double spoilage_reserved(const struct inventory_level *level)
{
    return (double)level->buckets[STOCK_BUCKET_HELD] +
           (double)level->buckets[STOCK_BUCKET_COMMITTED];
}

int64_t spoilage_units(const struct inventory_level *level, double daily_demand,
                       int64_t now_ms, int64_t until_ms)
{
    double unreserved = -spoilage_reserved(level), incoming = 0, spoiled = 0;
    for (uint32_t i = 0;
         i < level->expiry_count && level->expiries[i].expire_ms < until_ms; i++) {
        const struct inventory_expiry *expiry = &level->expiries[i];
        unreserved += (double)expiry->units;
        incoming = fmin(incoming + (double)expiry->incoming,
                        (double)level->buckets[STOCK_BUCKET_INCOMING]);
        spoiled = fmax(spoiled, unreserved + incoming -
                                    daily_demand * spoilage_days(expiry, now_ms));
    }
    return spoiled < 0x1p63 ? (int64_t)llround(spoiled) : INT64_MAX;
}

double spoilage_days_of_cover(const struct inventory_level *level, double daily_demand,
                              int64_t now_ms)
{
    double unreserved = -spoilage_reserved(level);
    double cover = fmax((double)level->available, 0) / daily_demand;
    for (uint32_t i = 0; i < level->expiry_count; i++) {
        double days = spoilage_days(&level->expiries[i], now_ms);
        unreserved += (double)level->expiries[i].units;
        /* What is available and expires later lasts from this day on. */
        cover = fmin(cover, days + fmax((double)level->available - unreserved, 0) /
                                       daily_demand);
    }
    return cover;
}
