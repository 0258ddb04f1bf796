/* SPDX-License-Identifier: Apache-2.0 */
/* The request and response of REPORT, which needs feature level 2. */
#ifndef SOUK_SHARD_QUERY_REPORT_H
#define SOUK_SHARD_QUERY_REPORT_H

#include "shard/experiment/assignment.h"
#include "shard/experiment/attribution.h"
#include "shard/experiment/cohort.h"
#include "shard/experiment/exposure.h"
#include "shard/insight/facts.h"

enum {
    /* Of one person: so many purchases and their corrections, and as many other events with an
     * answer id. Those of each actor are read most recently recorded first. */
    REPORT_EVENTS_MAX = 20000,
};

struct report_query {
    uint64_t first;   /* the lowest customer_hash that is wanted */
    int64_t start_ms; /* inclusive */
    int64_t end_ms;   /* exclusive */
    int64_t window_ms;
    struct slice currency; /* purchases in another one are left out; empty: none is */
    bool by_placement;
    uint32_t *tags;     /* of the placements; any other tag is placement `tag_count` */
    uint32_t tag_count; /* below ATTRIBUTION_PLACEMENTS_MAX */
    bool items;
    bool sales;
    uint32_t facts_wants; /* as of facts_ms; 0: none */
    int64_t facts_ms;
    struct slice facts_calendar;
    /* The experiment's struct assignment; no variants: there is none. */
    uint64_t salt;
    uint32_t holdout_percent;
    uint32_t *weights;
    uint32_t variant_count;
    /* Level 3. */
    uint32_t
        exposure_tag; /* not 0: a person counts from their first exposure to this placement */
    int64_t *cohort_starts; /* of the periods, ascending */
    uint32_t cohort_count;  /* at most COHORT_PERIODS_MAX */
};

struct report_placement {
    uint32_t placement;
    struct attribution_sums sums;
};

struct report_item {
    struct slice sku_id;
    enum exposure_count what;
};

/* A purchase that has a price, less its returns. */
struct report_sale {
    struct slice sku_id;
    uint32_t placement; /* that is credited with it, or ATTRIBUTION_NONE */
    int64_t quantity;
    int64_t at_ms;
    attribution_nanos revenue;
    bool has_cost; /* of one unit, from the order */
    int64_t cost_units;
    int32_t cost_nanos;
};

struct report_customer {
    uint64_t variant_key;   /* of the id under which they were seen first */
    bool mixed;             /* they were also seen in another arm */
    uint64_t order_periods; /* as in struct attribution */
    struct attribution_sums total;
    struct report_placement *placements;
    size_t placement_count;
    struct report_item *items;
    size_t item_count;
    struct report_sale *sales; /* release 0.2 sends none */
    size_t sale_count;
    struct slice facts; /* for facts_response_unpack */
};

/* The people in [query.first, last] who were seen in the period and have withdrawn no
 * consent. The work per page is bounded, so there may be none. */
struct report_page {
    struct report_customer *customers;
    size_t count;
    uint64_t last;
    const struct slice
        *currencies; /* of the purchases that were counted; at most two are told */
    size_t currency_count;
    uint32_t truncated; /* customers with more than REPORT_EVENTS_MAX events */
};

/* Returns CHECKSUM if the page cannot be a response to this query. */
MUST_USE enum status report_page_check(const struct report_query *query,
                                       const struct report_page *page);

#endif
