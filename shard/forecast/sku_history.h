/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One SKU's ledger as the demand at some of its locations, each with the locations that it supplies.
 *
 *     sku_history_init; sku_history_want...; sku_history_add...; sku_history_finish
 */
#ifndef SOUK_SHARD_FORECAST_SKU_HISTORY_H
#define SOUK_SHARD_FORECAST_SKU_HISTORY_H

#include "shard/forecast/order_sales.h"
#include "shard/forecast/season.h"
#include "shard/forecast/supply.h"

enum {
    SKU_HISTORY_MOVEMENTS_MAX = 200000,
    SKU_HISTORY_BUCKETS = 256,
};

struct sku_history {
    struct arena *arena;
    const struct supply *supply;
    int64_t now_ms;
    size_t day_count;
    struct history_place *buckets[SKU_HISTORY_BUCKETS];
    struct history_place *places;
    struct order_sales orders;
    size_t movement_count;
    int64_t oldest_log_ms;
    int64_t cut_ms; /* as in demand_extent */
};

/* Covers the `day_count` whole days before `now_ms`. The arena has no limit. */
void sku_history_init(struct sku_history *history, const struct supply *supply,
                      int64_t now_ms, size_t day_count, struct arena *arena);
void sku_history_want(struct sku_history *history, const struct inventory_level *level);
/* Takes the ledger newest first. Returns whether older movements are wanted. */
bool sku_history_add(struct sku_history *history,
                     const struct inventory_movement *movement);
void sku_history_finish(struct sku_history *history);

struct level_forecast {
    struct outlook outlook;
    size_t observed_days;
    size_t sold_out_days;
    size_t ran_out_days;       /* observed, but their demand is an estimate */
    size_t supplied_locations; /* that have demand */
    bool truncated;
};

/* Of a wanted location, from the last `history_days`. Earlier days only show the yearly season. */
struct level_forecast sku_history_forecast(const struct sku_history *history,
                                           struct slice location_id, size_t history_days,
                                           unsigned horizon_days);

/* Whether a wanted location and those that it supplies have sold nothing today and in all of the
 * history, although it is as old as that and had stock on half of its days. */
bool sku_history_is_idle(const struct sku_history *history, struct slice location_id);

#endif
