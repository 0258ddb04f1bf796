/* SPDX-License-Identifier: Apache-2.0 */
/* What a movement of the ledger says about demand and availability. */
#ifndef SOUK_SHARD_FORECAST_MOVEMENT_H
#define SOUK_SHARD_FORECAST_MOVEMENT_H

#include "shard/forecast/demand.h"
#include "shard/inventory/types.h"

/* When it occurred. A time after the movement was logged is not believed. */
int64_t movement_time_ms(const struct inventory_movement *movement);

/* Units that an order committed or, if negative, cancelled. */
int64_t movement_ordered(const struct inventory_movement *movement);

/* All else. False if the movement does not touch this location. */
bool movement_change(const struct inventory_movement *movement, struct slice location_id,
                     struct demand_change *out);

#endif
