/* SPDX-License-Identifier: Apache-2.0 */
/* The options of a forecast, and the StockForecast that they give for a level. */
#ifndef SOUK_SERVER_SERVICE_FORECAST_FORECAST_PLAN_H
#define SOUK_SERVER_SERVICE_FORECAST_FORECAST_PLAN_H

#include "proto/souk/v1/forecast.pb-c.h"
#include "server/service/convert/check.h"
#include "server/service/convert/reply.h"
#include "shard/forecast/sku_history.h"
#include "shard/inventory/query.h"

/* As in ForecastStockRequest. */
struct forecast_options {
    int32_t lead_time_days;
    int32_t review_days;
    int32_t history_days;
    double service_level;
};

struct forecast_plan {
    unsigned horizon_days;
    size_t history_days;
    size_t ledger_days; /* to read */
    double service_level;
};

MUST_USE enum status forecast_check_days(const char *field, int32_t days, int most,
                                         struct problem *problem);
MUST_USE enum status forecast_plan_init(struct forecast_plan *plan,
                                        struct forecast_options options,
                                        struct problem *problem);

/* For a read of levels: deliveries after the horizon cannot meet its demand, and those that
 * are overdue by more than the horizon are not expected any more. */
struct inventory_movements_wanted forecast_plan_due(const struct forecast_plan *plan,
                                                    int64_t now_ms);

/* As forecast_read_take, for a struct sku_history. */
bool forecast_take(void *history, const struct inventory_movement *movement);

/* For a level that the finished history wanted. */
void forecast_fill(const struct forecast_plan *plan, const struct sku_history *history,
                   const struct inventory_level *level, struct reply *reply,
                   Souk__V1__StockForecast *out);

#endif
