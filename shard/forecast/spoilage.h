/* SPDX-License-Identifier: Apache-2.0 */
/* How much of a level's stock expires before it sells. Pure. */
#ifndef SOUK_SHARD_FORECAST_SPOILAGE_H
#define SOUK_SHARD_FORECAST_SPOILAGE_H

#include "shard/inventory/types.h"

/* The units, incoming ones included, that expire unsold before `until_ms`, if those that expire first go to the open holds and
 * orders, and then to a steady demand. */
int64_t spoilage_units(const struct inventory_level *level, double daily_demand,
                       int64_t now_ms, int64_t until_ms);
/* Until nothing is available, with no arrivals. The demand is above 0. */
double spoilage_days_of_cover(const struct inventory_level *level, double daily_demand,
                              int64_t now_ms);

#endif
