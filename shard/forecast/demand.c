/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/demand.h"

#include <math.h>

#include "shard/base/assert.h"

enum {
    TRANSFER_DAYS_MAX = 7,
    /* A day's unexplained decrease is a correction, not sales, if it is more than
     * FALL_FACTOR_MAX times the FALL_RANK-th largest. So a lone one never counts. */
    FALL_RANK = 3,
    FALL_FACTOR_MAX = 5,
    /* Sales without stock on so many days of one stockout are no accident. */
    STOCKLESS_DAYS_MIN = 3,
};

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

static struct demand_day *demand_day(struct demand *demand, int64_t index)
{
    return index < 0                            ? &demand->earlier
           : index < (int64_t)demand->day_count ? &demand->days[index]
                                                : &demand->today;
}

static struct demand_day *demand_day_at(struct demand *demand, int64_t time_ms)
{
    return demand_day(demand, time_ms < demand->start_ms
                                  ? -1
                                  : (time_ms - demand->start_ms) / DEMAND_DAY_MS);
}

/* What is left of a decrease of on_hand after the orders that it contains. */
static double demand_without_deducted(struct demand *demand, double units)
{
    double ordered = fmin(fmax(units, 0), demand->deducted);
    demand->deducted -= ordered;
    return units - ordered;
}

void demand_add(struct demand *demand, const struct demand_change *change)
{
    struct demand_day *day = demand_day_at(demand, change->time_ms);
    if (demand->previous_ms == 0) {
        demand->available = change->available_after;
        demand->limit = change->limit_after;
    } else if (change->time_ms / DEMAND_DAY_MS > demand->previous_ms / DEMAND_DAY_MS) {
        demand->disordered = true;
    }
    demand->previous_ms = change->time_ms;
    /* A shop may load its history before its limits. */
    const double assumed = change->backdated ? demand->limit : 0;
    const double limit = fmax(change->limit_after, assumed);
    demand->first_stocked =
        change->available_before + fmax(change->limit_before, assumed) > 0;
    const bool stocked = change->available_after + limit > 0;
    double mistaken =
        fmin(change->deducted + fmax(change->shipped, 0), demand->undeducted);
    demand->undeducted = fmax(demand->undeducted - mistaken + change->undeducted, 0);
    demand->deducted += fmax(change->deducted - mistaken, 0);
    day->sold += demand_without_deducted(demand, change->sold);
    day->fell += (float)demand_without_deducted(demand, fmax(-change->unexplained, 0));
    day->rose += (float)fmax(change->unexplained, 0);
    day->reported += (float)(fmax(change->sold, 0) + change->shipped);
    day->received += (float)change->received;
    day->gain += change->available_after - change->available_before;
    day->ran_out |= !stocked;
    day->had_stock |= stocked || demand->first_stocked;
    if (change->time_ms > day->last_ms) {
        day->last_ms = change->time_ms;
        day->ends_stocked = stocked;
        day->limit = (float)limit;
    }
}

void demand_add_order(struct demand *demand, int64_t time_ms, double units)
{
    demand_day_at(demand, time_ms)->sold += units;
}

/* --- Absolute values ------------------------------------------------------------------- */

/* Takes up to `units` from a day's unexplained decrease. Returns the rest. */
static float demand_explain(struct demand *demand, int64_t index, float units)
{
    struct demand_day *day = demand_day(demand, index);
    float taken = index < 0 ? 0 : fminf(day->fell, units);
    day->fell -= taken;
    return units - taken;
}

void demand_explain_transfers(struct demand *supplier, const struct demand *supplied)
{
    for (int64_t i = 0; i <= (int64_t)supplied->day_count; i++) {
        const struct demand_day *day =
            i < (int64_t)supplied->day_count ? &supplied->days[i] : &supplied->today;
        float units = day->rose + day->received;
        for (int64_t back = 0; back <= TRANSFER_DAYS_MAX && units > 0; back++) {
            units = demand_explain(supplier, i - back, units);
        }
    }
}

/* If a value and a report of the same sale cross, on_hand falls twice and another value puts the
 * units back. Such a rise cancels a decrease nearby; any other is a delivery. */
static void demand_cancel_echoes(struct demand *demand)
{
    static const int nearby[] = {0, -1, 1, -2};
    for (int64_t i = 0; i <= (int64_t)demand->day_count; i++) {
        struct demand_day *day = demand_day(demand, i);
        float reported = day->reported + (i > 0 ? demand->days[i - 1].reported : 0);
        float units = day->rose <= reported ? day->rose : 0;
        day->hidden = day->rose > reported && day->fell <= 0;
        for (size_t n = 0; n < sizeof nearby / sizeof *nearby && units > 0; n++) {
            units = demand_explain(demand, i + nearby[n], units);
        }
    }
}

static float demand_fall_max(struct demand *demand)
{
    float largest[FALL_RANK] = {0};
    for (int64_t i = 0; i <= (int64_t)demand->day_count; i++) {
        float fell = demand_day(demand, i)->fell;
        for (size_t rank = 0; rank < FALL_RANK && fell > 0; rank++) {
            float smaller = fminf(fell, largest[rank]);
            largest[rank] = fmaxf(fell, largest[rank]);
            fell = smaller;
        }
    }
    return FALL_FACTOR_MAX * largest[FALL_RANK - 1];
}

/* The ledger records availability in the order of arrival. If changes came out of order, but add up
 * to stock that is never negative, that sum tells how each day ended. */
static void demand_date_availability(struct demand *demand)
{
    for (int pass = 0; pass < 2; pass++) {
        double available = demand->available;
        for (int64_t i = (int64_t)demand->day_count; i >= -1; i--) {
            struct demand_day *day = demand_day(demand, i);
            if (available < fmin(demand->available, 0)) {
                return;
            }
            /* The stock is unknown for past orders that the level's first count includes. */
            const bool unknown = day->gain == 0 && day->last_ms < demand->previous_ms;
            if (pass == 1 && day->last_ms != 0 && !unknown) {
                day->ends_stocked = available + (double)day->limit > 0;
                day->ran_out |= !day->ends_stocked;
            }
            available -= day->gain;
        }
    }
}

void demand_settle(struct demand *demand)
{
    demand_cancel_echoes(demand);
    float fall_max = demand_fall_max(demand);
    for (int64_t i = 0; i <= (int64_t)demand->day_count; i++) {
        struct demand_day *day = demand_day(demand, i);
        day->sold += day->fell <= fall_max ? (double)day->fell : 0;
        day->hidden = fall_max > 0 && (day->hidden || day->fell > fall_max);
    }
    if (demand->disordered) {
        demand_date_availability(demand);
    }
}

/* --- The series ------------------------------------------------------------------------ */

/* Fills in every day of the history whose sales are known, and whether it was sold out. */
static void demand_replay(const struct demand *demand, struct demand_extent extent,
                          struct demand_series *out, bool *sold_out)
{
    bool started = demand->earlier.last_ms != 0;
    bool stocked = started ? demand->earlier.ends_stocked : demand->first_stocked;
    out->count = 0;
    out->first_day = out->today = demand->day_count;
    for (size_t i = 0; i < demand->day_count; i++) {
        const struct demand_day *day = &demand->days[i];
        started |= i == extent.first_day && extent.reaches_start && stocked;
        bool opened_empty = started && !stocked;
        stocked = day->last_ms != 0 ? day->ends_stocked : stocked;
        started |= day->last_ms != 0 || day->sold > 0;
        if (!started || i < extent.first_day ||
            demand->start_ms + (int64_t)i * DEMAND_DAY_MS <= extent.cut_ms) {
            continue;
        }
        out->first_day = i < out->first_day ? i : out->first_day;
        if (!day->hidden) {
            out->units[out->count] = fmax(day->sold, 0);
            out->days[out->count] = (uint16_t)i;
            out->ran_out[out->count] = day->ran_out;
            sold_out[out->count++] = opened_empty || day->ran_out;
        }
    }
}

/* Days `first` to before `end` had no stock at all. If they kept selling, as preorders or as orders that another
 * system took, they were not sold out: from the first sale until the next one is overdue. */
static void demand_reopen(struct demand_series *series, size_t first, size_t end,
                          bool *sold_out)
{
    size_t sales = 0, from = first, last = first, longest_gap = 0;
    for (size_t i = first; i < end; i++) {
        if (series->units[i] > 0) {
            longest_gap = sales > 0 && i - last > longest_gap ? i - last : longest_gap;
            from = sales++ == 0 ? i : from;
            last = i;
        }
    }
    const bool never_stocked = end - first == series->count;
    for (size_t i = first; i < end; i++) {
        if (never_stocked
                ? sales > 0
                : sales >= STOCKLESS_DAYS_MIN && i >= from && i < last + longest_gap) {
            sold_out[i] = series->ran_out[i] = false;
        }
    }
}

void demand_observe(const struct demand *demand, struct demand_extent extent,
                    struct demand_series *out)
{
    bool sold_out[DEMAND_DAYS_MAX];
    double stocked_units = 0;
    double stocked_days = 0;
    demand_replay(demand, extent, out, sold_out);
    size_t days = out->count;
    for (size_t first = 0, end = 0; end <= days; end++) {
        if (end == days || !sold_out[end] || demand->days[out->days[end]].had_stock) {
            demand_reopen(out, first, end, sold_out);
            first = end + 1;
        }
    }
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
            out->days[out->count] = out->days[i];
            out->ran_out[out->count] = out->ran_out[i];
            out->units[out->count++] = out->units[i];
        }
    }
    out->sold_out_days = days - out->count;
}

size_t demand_uncensor(struct demand_series *series)
{
    double mean = 0;
    double variance = 0;
    size_t raised = 0;
    for (size_t i = 0; i < series->count; i++) {
        mean += series->units[i] / (double)series->count;
    }
    for (size_t i = 0; i < series->count; i++) {
        variance += pow(series->units[i] - mean, 2) / (double)series->count;
    }
    double deviation = sqrt(fmax(variance, mean));
    for (size_t i = 0; i < series->count; i++) {
        if (series->ran_out[i]) {
            /* z is below the square root of the count, so the tail does not underflow. */
            double z = (series->units[i] - mean) / deviation;
            double density = exp(-z * z / 2) / sqrt(2 * acos(-1));
            series->units[i] = mean + deviation * density / (erfc(z / sqrt(2)) / 2);
            raised++;
        }
    }
    return raised;
}

double demand_sold_since(const struct demand *demand, size_t first_day)
{
    double sold = fmax(demand->today.sold, 0);
    for (size_t i = first_day; i < demand->day_count; i++) {
        sold += fmax(demand->days[i].sold, 0);
    }
    return sold;
}
