/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/demand.h"

#include <math.h>

#include "shard/base/assert.h"

void demand_init(struct demand *demand, struct demand_day *days, size_t day_count,
                 int64_t now_ms, bool stocked_now)
{
    ASSERT(day_count <= DEMAND_DAYS_MAX);
    *demand = (struct demand){.start_ms = (now_ms / DEMAND_DAY_MS - (int64_t)day_count) *
                                          DEMAND_DAY_MS,
                              .day_count = day_count,
                              .days = days,
                              .first_stocked = stocked_now};
}

void demand_add(struct demand *demand, const struct demand_change *change)
{
    struct demand_day *day = &demand->earlier;
    demand->first_stocked = change->stocked_before;
    if (change->time_ms >= demand->start_ms) {
        size_t index = (size_t)((change->time_ms - demand->start_ms) / DEMAND_DAY_MS);
        if (index >= demand->day_count) {
            return;
        }
        day = &demand->days[index];
    }
    day->sold += change->sold;
    day->ran_out |= !change->stocked_after;
    if (change->time_ms > day->last_ms) {
        day->last_ms = change->time_ms;
        day->ends_stocked = change->stocked_after;
    }
}

/* Fills in every day of the history, and whether it was sold out. Returns their number. */
static size_t demand_replay(const struct demand *demand, struct demand_extent extent,
                            double *units, bool *sold_out)
{
    bool has_earlier = demand->earlier.last_ms != 0;
    bool stocked = has_earlier ? demand->earlier.ends_stocked : demand->first_stocked;
    bool started = has_earlier || (extent.reaches_start && stocked);
    size_t count = 0;
    for (size_t i = 0; i < demand->day_count; i++) {
        const struct demand_day *day = &demand->days[i];
        bool opened_empty = started && !stocked;
        if (day->last_ms != 0) {
            started = true;
            stocked = day->ends_stocked;
        }
        if (started && demand->start_ms + (int64_t)i * DEMAND_DAY_MS > extent.cut_ms) {
            units[count] = fmax(day->sold, 0);
            sold_out[count++] = opened_empty || day->ran_out;
        }
    }
    return count;
}

void demand_observe(const struct demand *demand, struct demand_extent extent,
                    struct demand_series *out)
{
    bool sold_out[DEMAND_DAYS_MAX];
    size_t days = demand_replay(demand, extent, out->units, sold_out);
    double stocked_units = 0;
    double stocked_days = 0;
    for (size_t i = 0; i < days; i++) {
        if (!sold_out[i]) {
            stocked_units += out->units[i];
            stocked_days++;
        }
    }
    double mean = stocked_units / fmax(stocked_days, 1);
    out->count = 0;
    for (size_t i = 0; i < days; i++) {
        if (!sold_out[i] || out->units[i] > mean) {
            out->units[out->count++] = out->units[i];
        }
    }
    out->sold_out_days = days - out->count;
}
