/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the movements of one level into a series of daily demand. Days are UTC days. */
#ifndef SOUK_SHARD_FORECAST_DEMAND_H
#define SOUK_SHARD_FORECAST_DEMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    DEMAND_DAY_MS = 24 * 60 * 60 * 1000,
    DEMAND_DAYS_MAX = 730,
};

struct demand_change {
    int64_t time_ms; /* when it occurred; above 0 */
    double sold;     /* negative for a voided sale */
    bool stocked_before;
    bool stocked_after;
};

struct demand_day {
    double sold;
    int64_t last_ms;   /* of its latest change; 0: it has none */
    bool ends_stocked; /* after that change */
    bool ran_out;
};

struct demand {
    int64_t start_ms;
    size_t day_count;
    struct demand_day *days;
    struct demand_day earlier; /* all that occurred before start_ms */
    bool first_stocked;        /* before the oldest change added */
};

/* Covers the `day_count` whole days before `now_ms`. `days` is zeroed and is borrowed. */
void demand_init(struct demand *demand, struct demand_day *days, size_t day_count,
                 int64_t now_ms, bool stocked_now);

/* Changes must be added in the ledger's order, newest first. */
void demand_add(struct demand *demand, const struct demand_change *change);

/* How much of the ledger was added. With neither member set, the history starts at the
 * level's first change: the days before it are unknown, not days without demand. */
struct demand_extent {
    bool reaches_start; /* the ledger goes back beyond start_ms */
    int64_t cut_ms;     /* not 0: changes up to this time may be missing */
};

struct demand_series {
    double units[DEMAND_DAYS_MAX]; /* oldest first */
    size_t count;
    size_t sold_out_days;
};

/* The sales of a day that was sold out at any time are only a lower bound of its demand.
 * Such a day is left out, unless it sold more than the mean of the fully stocked days. */
void demand_observe(const struct demand *demand, struct demand_extent extent,
                    struct demand_series *out);

#endif
