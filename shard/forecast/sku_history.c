/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/sku_history.h"

#include "shard/base/hash.h"
#include "shard/forecast/movement.h"

enum {
    MOVEMENTS_BEYOND =
        1000, /* older ones that are read to tell where the history is cut */
};

struct history_place {
    struct history_place *next;
    struct history_place *next_in_bucket;
    struct slice id;
    struct slice suppliers[SUPPLY_CHAIN_MAX];
    size_t supplier_count;
    bool wanted;
    int64_t update_ms;    /* of a wanted level; 0 if it was never written */
    struct demand demand; /* has days if it or one of its suppliers is wanted */
};

void sku_history_init(struct sku_history *history, const struct supply *supply,
                      int64_t now_ms, size_t day_count, struct arena *arena)
{
    *history = (struct sku_history){.arena = arena,
                                    .supply = supply,
                                    .now_ms = now_ms,
                                    .day_count = day_count,
                                    .orders = {.arena = arena},
                                    .oldest_log_ms = now_ms};
}

/* When the last `days` whole days began. */
static int64_t history_start_ms(const struct sku_history *history, size_t days)
{
    return (history->now_ms / DEMAND_DAY_MS - (int64_t)days) * DEMAND_DAY_MS;
}

static struct history_place *place_find(const struct sku_history *history,
                                        struct slice id)
{
    struct history_place *place = history->buckets[hash64(id, 0) % SKU_HISTORY_BUCKETS];
    while (place != NULL && !slice_equal(place->id, id)) {
        place = place->next_in_bucket;
    }
    return place;
}

static struct history_place *place_add(struct sku_history *history, struct slice id,
                                       bool wanted, bool stocked)
{
    struct history_place **bucket =
        &history->buckets[hash64(id, 0) % SKU_HISTORY_BUCKETS];
    struct history_place *place = arena_alloc(history->arena, sizeof *place);
    *place = (struct history_place){.next = history->places,
                                    .next_in_bucket = *bucket,
                                    .id = arena_slice(history->arena, id),
                                    .wanted = wanted};
    history->places = *bucket = place;
    place->supplier_count = supply_chain(history->supply, id, place->suppliers);
    for (size_t i = 0; i < place->supplier_count && !wanted; i++) {
        const struct history_place *supplier = place_find(history, place->suppliers[i]);
        wanted = supplier != NULL && supplier->wanted;
    }
    if (wanted) {
        demand_init(
            &place->demand,
            arena_zalloc(history->arena, history->day_count * sizeof(struct demand_day)),
            history->day_count, history->now_ms, stocked);
    }
    return place;
}

void sku_history_want(struct sku_history *history, const struct inventory_level *level)
{
    place_add(history, level->location_id, true,
              level->available > -level->buckets[STOCK_BUCKET_BACKORDER_LIMIT])
        ->update_ms = level->update_ms;
}

static struct demand *history_take(struct sku_history *history,
                                   const struct inventory_movement *movement,
                                   struct slice id)
{
    struct history_place *place = place_find(history, id);
    struct demand_change change;
    place = place != NULL ? place : place_add(history, id, false, false);
    if (place->demand.days != NULL && movement_change(movement, id, &change)) {
        demand_add(&place->demand, &change);
    }
    return &place->demand;
}

bool sku_history_add(struct sku_history *history,
                     const struct inventory_movement *movement)
{
    bool inside = movement->log_ms >= history_start_ms(history, history->day_count);
    if (inside && history->movement_count++ >= SKU_HISTORY_MOVEMENTS_MAX) {
        /* The latest of them, since any one of them may have been reported late. */
        if (movement_time_ms(movement) > history->cut_ms) {
            history->cut_ms = movement_time_ms(movement);
        }
        return history->movement_count < SKU_HISTORY_MOVEMENTS_MAX + MOVEMENTS_BEYOND;
    }
    history->oldest_log_ms = movement->log_ms;
    order_sales_add(&history->orders, movement,
                    history_take(history, movement, movement->location_id));
    if (movement->to.location_id.size > 0) {
        (void)history_take(history, movement, movement->to.location_id);
    }
    return inside;
}

void sku_history_finish(struct sku_history *history)
{
    order_sales_flush(&history->orders);
    for (struct history_place *place = history->places; place != NULL;
         place = place->next) {
        struct history_place *supplier =
            place->supplier_count > 0 ? place_find(history, place->suppliers[0]) : NULL;
        if (supplier != NULL && supplier->demand.days != NULL &&
            place->demand.days != NULL) {
            demand_explain_transfers(&supplier->demand, &place->demand);
        }
    }
    for (struct history_place *place = history->places; place != NULL;
         place = place->next) {
        if (place->demand.days != NULL) {
            demand_settle(&place->demand);
        }
    }
}

/* --- Reading --------------------------------------------------------------------------- */

static bool place_counts_at(const struct history_place *place, struct slice id)
{
    bool counts = slice_equal(place->id, id);
    for (size_t i = 0; i < place->supplier_count && !counts; i++) {
        counts = slice_equal(place->suppliers[i], id);
    }
    return counts;
}

static void place_observe(const struct sku_history *history,
                          const struct history_place *place, size_t days,
                          struct demand_series *out)
{
    int64_t start_ms = history_start_ms(history, days);
    bool unchanged = place->update_ms != 0 && place->update_ms < start_ms;
    demand_observe(&place->demand,
                   (struct demand_extent){
                       .first_day = history->day_count - days,
                       .reaches_start = unchanged || history->oldest_log_ms < start_ms,
                       .cut_ms = history->cut_ms},
                   out);
}

struct demand_sum {
    double units[DEMAND_DAYS_MAX];
    bool observed[DEMAND_DAYS_MAX];
    bool ran_out[DEMAND_DAYS_MAX];
    bool sold_out[DEMAND_DAYS_MAX];
};

/* A day that was not observed at this location counts with the location's mean. */
static void sum_add(struct demand_sum *sum, const struct demand_series *series)
{
    double mean = 0;
    for (size_t i = 0; i < series->count; i++) {
        mean += series->units[i] / (double)series->count;
    }
    for (size_t day = series->first_day, i = 0; day < series->today; day++) {
        bool observed = i < series->count && series->days[i] == day;
        sum->observed[day] |= observed;
        sum->sold_out[day] |= !observed && series->sold_out_days > 0;
        sum->ran_out[day] |= observed && series->ran_out[i];
        sum->units[day] += observed ? series->units[i++] : mean;
    }
}

/* The demand of the last `days` at a location and at those that it supplies. Returns how many of the
 * latter have any. */
static size_t history_series(const struct sku_history *history, struct slice id,
                             size_t days, struct demand_series *out)
{
    const struct history_place *own = place_find(history, id);
    size_t first_day = history->day_count - days;
    struct demand_sum sum = {0};
    size_t supplied = 0;
    for (const struct history_place *place = history->places; place != NULL;
         place = place->next) {
        if (place != own && place_counts_at(place, id) &&
            demand_sold_since(&place->demand, first_day) > 0) {
            place_observe(history, place, days, out);
            (void)demand_uncensor(out);
            sum_add(&sum, out);
            supplied++;
        }
    }
    place_observe(history, own, days, out);
    (void)demand_uncensor(out);
    if (supplied == 0) {
        return 0;
    }
    if (demand_sold_since(&own->demand, first_day) > 0) {
        sum_add(&sum, out);
    }
    out->count = out->sold_out_days = 0;
    for (size_t day = first_day; day < history->day_count; day++) {
        out->units[out->count] = sum.units[day];
        out->days[out->count] = (uint16_t)day;
        out->ran_out[out->count] = sum.ran_out[day];
        out->count += sum.observed[day];
        out->sold_out_days += !sum.observed[day] && sum.sold_out[day];
    }
    return supplied;
}

struct level_forecast sku_history_forecast(const struct sku_history *history,
                                           struct slice location_id, size_t history_days,
                                           unsigned horizon_days)
{
    struct demand_series series;
    struct demand_series years;
    bool has_years = history->day_count > SEASON_YEAR_DAYS;
    struct level_forecast forecast = {
        .supplied_locations = history_series(history, location_id, history_days, &series),
        .truncated = history->cut_ms >= history_start_ms(history, history_days)};
    if (has_years) {
        (void)history_series(history, location_id, history->day_count, &years);
    }
    forecast.outlook = season_forecast(&series, has_years ? &years : NULL, horizon_days);
    forecast.observed_days = series.count;
    forecast.sold_out_days = series.sold_out_days;
    for (size_t i = 0; i < series.count; i++) {
        forecast.ran_out_days += series.ran_out[i];
    }
    return forecast;
}

bool sku_history_is_idle(const struct sku_history *history, struct slice location_id)
{
    struct demand_series series;
    for (const struct history_place *place = history->places; place != NULL;
         place = place->next) {
        if (place_counts_at(place, location_id) &&
            demand_sold_since(&place->demand, 0) > 0) {
            return false;
        }
    }
    place_observe(history, place_find(history, location_id), history->day_count, &series);
    return series.first_day == 0 && 2 * series.count >= history->day_count;
}
