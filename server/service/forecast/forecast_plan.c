/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/forecast/forecast_plan.h"

#include <math.h>

#include "shard/forecast/spoilage.h"

enum {
    LEAD_DAYS_DEFAULT = 7,
    HORIZON_DAYS_MAX = 365,
    HISTORY_DAYS_DEFAULT = 180,
};
#define SERVICE_LEVEL_DEFAULT 0.95

enum status forecast_check_days(const char *field, int32_t days, int most,
                                struct problem *problem)
{
    REJECT_IF(days < 0 || days > most, field, "must be 0 to %d", most);
    return STATUS_OK;
}

enum status forecast_plan_init(struct forecast_plan *plan,
                               struct forecast_options options, struct problem *problem)
{
    int32_t lead = options.lead_time_days;
    int32_t history = options.history_days;
    TRY(forecast_check_days("lead_time_days", lead, HORIZON_DAYS_MAX, problem));
    TRY(forecast_check_days("review_days", options.review_days, HORIZON_DAYS_MAX,
                            problem));
    TRY(forecast_check_days("history_days", history, DEMAND_DAYS_MAX, problem));
    plan->service_level = fpclassify(options.service_level) == FP_ZERO
                              ? SERVICE_LEVEL_DEFAULT
                              : options.service_level;
    REJECT_IF(!(plan->service_level >= 0.5 && plan->service_level <= 0.999),
              "service_level", "must be 0.5 to 0.999");
    plan->horizon_days =
        (unsigned)((lead > 0 ? lead : LEAD_DAYS_DEFAULT) + options.review_days);
    plan->history_days = (size_t)(history > 0 ? history : HISTORY_DAYS_DEFAULT);
    plan->ledger_days =
        (size_t)(history > 0 ? history : SEASON_YEAR_DAYS + SEASON_ANCHOR_DAYS);
    return STATUS_OK;
}

struct inventory_movements_wanted forecast_plan_due(const struct forecast_plan *plan,
                                                    int64_t now_ms)
{
    int64_t today = now_ms / DEMAND_DAY_MS;
    /* To the end of the day on which an order of today would arrive. */
    return (struct inventory_movements_wanted){
        .start_ms = (today - plan->horizon_days) * DEMAND_DAY_MS,
        .end_ms = (today + plan->horizon_days + 1) * DEMAND_DAY_MS};
}

bool forecast_take(void *history, const struct inventory_movement *movement)
{
    return sku_history_add(history, movement);
}

void forecast_fill(const struct forecast_plan *plan, const struct sku_history *history,
                   const struct inventory_level *level, struct reply *reply,
                   Souk__V1__StockForecast *out)
{
    const struct level_forecast forecast = sku_history_forecast(
        history, level->location_id, plan->history_days, plan->horizon_days);
    const struct outlook *outlook = &forecast.outlook;
    const int64_t now_ms = history->now_ms;
    souk__v1__stock_forecast__init(out);
    out->sku_id = reply_text(reply, level->sku_id);
    out->location_id = reply_text(reply, level->location_id);
    out->method = (Souk__V1__ForecastMethod)outlook->horizon.method;
    out->daily_demand = outlook->daily_demand;
    out->horizon_demand = outlook->horizon.demand * plan->horizon_days;
    out->available = level->available;
    out->incoming = level->buckets[STOCK_BUCKET_INCOMING];
    if (out->daily_demand > 0) {
        out->_days_of_cover_case = SOUK__V1__STOCK_FORECAST___DAYS_OF_COVER_DAYS_OF_COVER;
        out->days_of_cover = spoilage_days_of_cover(level, out->daily_demand, now_ms);
    }
    out->expiring = spoilage_units(level, outlook->horizon.demand, now_ms,
                                   forecast_plan_due(plan, now_ms).end_ms);
    int64_t lasting;
    if (__builtin_sub_overflow(out->available, out->expiring, &lasting)) {
        lasting = INT64_MIN;
    }
    out->target_stock =
        forecast_target(&outlook->horizon, plan->horizon_days, plan->service_level);
    out->reorder_quantity = forecast_reorder(out->target_stock, lasting, out->incoming);
    out->observed_days = (int32_t)forecast.observed_days;
    out->sold_out_days = (int32_t)forecast.sold_out_days;
    out->ran_out_days = (int32_t)forecast.ran_out_days;
    out->supplied_locations = (int32_t)forecast.supplied_locations;
    out->weekly_season = outlook->weekly;
    out->yearly_season = outlook->yearly;
    out->truncated = forecast.truncated;
}
