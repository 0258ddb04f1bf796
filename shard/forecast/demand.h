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
    int64_t time_ms;    /* when it occurred; above 0 */
    double sold;        /* outside orders; negative for a voided sale */
    double unexplained; /* change of on_hand that names no cause, as by an ERP's value */
    double shipped;     /* units of orders that left on_hand */
    double deducted;    /* units of orders that an earlier change took from on_hand */
    double undeducted;  /* units whose shipment was undone while on_hand stayed */
    double received;
    double available_before;
    double available_after;
    double limit_before; /* backorder_limit */
    double limit_after;
    bool backdated; /* logged on a later day, so its own limit is unknown */
};

struct demand_day {
    double sold;
    double gain;     /* of available units */
    int64_t last_ms; /* of its latest change; 0: it has none */
    float fell;      /* unexplained, as is `rose` */
    float rose;
    float reported; /* units that left on_hand as sales or shipments */
    float received;
    float limit;       /* backorder_limit after the latest change */
    bool ends_stocked; /* likewise; units that may be backordered count as stock */
    bool had_stock;    /* at any of its changes */
    bool ran_out;
    bool hidden; /* a value included a delivery, so the day's sales are unknown */
};

struct demand {
    int64_t start_ms;
    size_t day_count;
    struct demand_day *days;
    struct demand_day earlier; /* all that occurred before start_ms */
    struct demand_day today;
    bool first_stocked;  /* before the oldest change added */
    bool disordered;     /* a change was logged after one of a later day */
    int64_t previous_ms; /* of the change added last; 0: none */
    double available;    /* after the newest change */
    double limit;        /* likewise */
    double deducted;     /* units whose decrease of on_hand is still to be found */
    double undeducted;   /* units whose mistaken shipment is still to be found */
};

/* Covers the `day_count` whole days before `now_ms`. `days` is zeroed and is borrowed. */
void demand_init(struct demand *demand, struct demand_day *days, size_t day_count,
                 int64_t now_ms, bool stocked_now);

/* Changes must be added in the ledger's order, newest first. */
void demand_add(struct demand *demand, const struct demand_change *change);
/* Units of an order that was committed at `time_ms`. In any order. */
void demand_add_order(struct demand *demand, int64_t time_ms, double units);

/* What arrived at `supplied` explains as much of what left `supplier`. Both cover the same
 * days, and `supplier` is not settled. */
void demand_explain_transfers(struct demand *supplier, const struct demand *supplied);
/* Once, after all of the above: decides which unexplained decreases were sales. */
void demand_settle(struct demand *demand);

/* The days to observe, and how much of the ledger was added. With neither `reaches_start` nor
 * `cut_ms`, the history starts at the level's first change: the days before it are unknown, not
 * days without demand. */
struct demand_extent {
    size_t first_day;
    bool reaches_start; /* the ledger goes back beyond first_day */
    int64_t cut_ms;     /* not 0: changes up to this time may be missing */
};

struct demand_series {
    double units[DEMAND_DAYS_MAX];  /* oldest first */
    uint16_t days[DEMAND_DAYS_MAX]; /* of each, counted from start_ms */
    bool ran_out[DEMAND_DAYS_MAX];  /* its units are a lower bound */
    size_t count;
    size_t sold_out_days; /* left out */
    size_t first_day;     /* of the history, observed or not; `today` if there is none */
    size_t today;
};

/* The sales of a day that was sold out at any time are only a lower bound of its demand.
 * Such a day is left out, unless it sold more than the mean of the fully stocked days. */
void demand_observe(const struct demand *demand, struct demand_extent extent,
                    struct demand_series *out);

/* Raises each day that ran out to its expected demand, given that this was at least its sales:
 * one step of the EM algorithm for a censored normal sample. Returns their number. */
size_t demand_uncensor(struct demand_series *series);

/* Units sold from `first_day` on, today included. */
double demand_sold_since(const struct demand *demand, size_t first_day);

#endif
