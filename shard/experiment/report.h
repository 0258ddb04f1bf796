/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of a report: one per placement, segment and arm that has a customer. One thread. */
#ifndef SOUK_SHARD_EXPERIMENT_REPORT_H
#define SOUK_SHARD_EXPERIMENT_REPORT_H

#include "shard/experiment/attribution.h"
#include "shard/experiment/revenue_cap.h"

enum {
    REPORT_ROWS_MAX = 4000,
};

enum report_metric {
    REPORT_CLICK_THROUGH,
    REPORT_CONVERSION,
    REPORT_ORDER_VALUE,
    REPORT_REVENUE_PER_CUSTOMER,
    REPORT_MARGIN_PER_CUSTOMER,
    REPORT_CAPPED_REVENUE_PER_CUSTOMER,
};

/* A row's coordinates, or the size of each dimension: 1 for one that is not used. */
struct report_key {
    uint32_t placement;
    uint32_t segment;
    uint32_t arm;
};

struct report_row {
    struct report_key key;
    uint64_t customers;
    uint64_t buyers;
    struct attribution_sums sums;
    struct ratio_sums metrics[REPORT_CAPPED_REVENUE_PER_CUSTOMER];
    struct revenue_bins revenues;
};

struct report {
    struct report_key size;
    struct report_row *
        *slots; /* by placement, then segment, then arm; NULL: no customer */
    size_t slot_count;
    uint32_t row_count;
    double chosen_cap; /* of a customer's revenue; 0: it follows from `revenues` */
    uint64_t above_chosen_cap;
    struct revenue_bins revenues; /* of all customers who have any */
};

void report_init(struct report *report, struct report_key size, double chosen_cap);
void report_close(struct report *report);
/* Once for each customer, with their total. */
void report_add_customer(struct report *report, const struct attribution_sums *total);
double report_cap(const struct report *report);
uint64_t report_capped_customers(const struct report *report);
/* Adds one customer to one row. False if that would be more than REPORT_ROWS_MAX rows. */
MUST_USE bool report_add(struct report *report, struct report_key key,
                         const struct attribution_sums *sums);
/* The row of the same placement and segment in arm 0; NULL for that row itself, or without one. */
const struct report_row *report_control(const struct report *report,
                                        const struct report_row *row);
struct estimate report_estimate(const struct report *report, const struct report_row *row,
                                enum report_metric metric);

#endif
