/* SPDX-License-Identifier: Apache-2.0 */
/* One customer's events of a period, reduced to sums. docs/experiments.md states the rules. */
#ifndef SOUK_SHARD_EXPERIMENT_ATTRIBUTION_H
#define SOUK_SHARD_EXPERIMENT_ATTRIBUTION_H

#include "shard/insight/activity.h"

enum {
    ATTRIBUTION_ORDER_GAP_MS = 30 * 60 * 1000,
    ATTRIBUTION_PLACEMENTS_MAX = 256,
    ATTRIBUTION_NONE = UINT16_MAX, /* in place of a placement */
};

__extension__ typedef __int128 attribution_nanos;

/* Impressions and clicks count only if they have an answer id. */
struct attribution_sums {
    uint64_t impressions;
    uint64_t clicks;
    uint64_t orders;
    attribution_nanos revenue;
    /* Of the purchases with a known cost. The responding node adds these two. */
    attribution_nanos costed_revenue;
    attribution_nanos margin;
};

struct attribution {
    struct attribution_sums total;
    /* By placement. A placement is `touched` if an event of the customer names it. */
    struct attribution_sums placements[ATTRIBUTION_PLACEMENTS_MAX];
    bool touched[ATTRIBUTION_PLACEMENTS_MAX];
    /* Bit i: an order began in period i. It is 0 for a customer who ordered before `from_ms`. */
    uint64_t order_periods;
};

struct attribution_input {
    /* In any order. Their `order` fields number them from 0, oldest recorded first. */
    struct activity_event *events;
    /* By `order`: the placement of the event's answer id, or ATTRIBUTION_NONE. */
    uint16_t *placements;
    size_t count;
    int64_t window_ms; /* from a click to the purchase that it is credited with */
    int64_t from_ms;   /* earlier events are settled, but not counted */
    const int64_t *period_starts; /* ascending; at most 64 */
    uint32_t period_count;
};

/* Settles the events (activity.h), and gives each purchase the placement that is credited with it.
 * All prices are taken to be in one currency. */
void attribution_sum(const struct attribution_input *input, struct attribution *out);

/* Saturates. The currency is left empty. */
struct customer_money attribution_money(attribution_nanos nanos);

static inline attribution_nanos attribution_nanos_of(int64_t units, int32_t nanos)
{
    return (attribution_nanos)units * 1000000000 + nanos;
}

#endif
