/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/spoilage.h"

#include <math.h>

#include "shard/forecast/demand.h"

int64_t spoilage_units(const struct inventory_level *level, double daily_demand,
                       int64_t now_ms, int64_t until_ms)
{
    double unreserved = -(double)level->buckets[STOCK_BUCKET_HELD] -
                        (double)level->buckets[STOCK_BUCKET_COMMITTED];
    double spoiled = 0;
    for (uint32_t i = 0;
         i < level->expiry_count && level->expiries[i].expire_ms < until_ms; i++) {
        double days = fmax((double)level->expiries[i].expire_ms - (double)now_ms, 0) /
                      (double)DEMAND_DAY_MS;
        unreserved += (double)level->expiries[i].units;
        spoiled = fmax(spoiled, unreserved - daily_demand * days);
    }
    return spoiled < 0x1p63 ? (int64_t)llround(spoiled) : INT64_MAX;
}
