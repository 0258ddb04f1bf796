/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/report.h"

#include <math.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

void report_init(struct report *report, struct report_key size, double chosen_cap)
{
    *report =
        (struct report){.size = size,
                        .chosen_cap = chosen_cap,
                        .slot_count = (size_t)size.placement * size.segment * size.arm};
    report->slots = memory_zalloc(report->slot_count * sizeof(struct report_row *));
}

void report_close(struct report *report)
{
    for (size_t i = 0; i < report->slot_count; i++) {
        free(report->slots[i]);
    }
    free(report->slots);
}

static size_t report_slot(const struct report *report, struct report_key key)
{
    ASSERT(key.placement < report->size.placement);
    ASSERT(key.segment < report->size.segment);
    ASSERT(key.arm < report->size.arm);
    return ((size_t)key.placement * report->size.segment + key.segment) *
               report->size.arm +
           key.arm;
}

static double report_revenue(const struct attribution_sums *sums)
{
    return (double)sums->revenue / 1e9;
}

void report_add_customer(struct report *report, const struct attribution_sums *total)
{
    if (total->revenue > 0) {
        revenue_bins_add(&report->revenues, report_revenue(total));
        report->above_chosen_cap += report_revenue(total) > report->chosen_cap;
    }
}

double report_cap(const struct report *report)
{
    return report->chosen_cap > 0 ? report->chosen_cap
                                  : revenue_bins_cap(&report->revenues);
}

uint64_t report_capped_customers(const struct report *report)
{
    return report->chosen_cap > 0
               ? report->above_chosen_cap
               : revenue_bins_above(&report->revenues, report_cap(report));
}

bool report_add(struct report *report, struct report_key key,
                const struct attribution_sums *sums)
{
    struct report_row **slot = &report->slots[report_slot(report, key)];
    if (*slot == NULL) {
        if (report->row_count == REPORT_ROWS_MAX) {
            return false;
        }
        report->row_count++;
        *slot = memory_zalloc(sizeof **slot);
        (*slot)->key = key;
    }
    struct report_row *row = *slot;
    double revenue = report_revenue(sums);
    row->customers++;
    row->buyers += sums->orders > 0;
    row->sums.impressions += sums->impressions;
    row->sums.clicks += sums->clicks;
    row->sums.orders += sums->orders;
    row->sums.revenue += sums->revenue;
    row->sums.costed_revenue += sums->costed_revenue;
    row->sums.margin += sums->margin;
    ratio_add(&row->metrics[REPORT_MARGIN_PER_CUSTOMER], (double)sums->margin / 1e9, 1);
    ratio_add(&row->metrics[REPORT_CLICK_THROUGH], (double)sums->clicks,
              (double)sums->impressions);
    ratio_add(&row->metrics[REPORT_CONVERSION], sums->orders > 0, 1);
    ratio_add(&row->metrics[REPORT_ORDER_VALUE], revenue, (double)sums->orders);
    ratio_add(&row->metrics[REPORT_REVENUE_PER_CUSTOMER], revenue, 1);
    revenue_bins_add(&row->revenues, report->chosen_cap > 0
                                         ? fmin(revenue, report->chosen_cap)
                                         : revenue);
    return true;
}

const struct report_row *report_control(const struct report *report,
                                        const struct report_row *row)
{
    return row->key.arm > 0 ? report->slots[report_slot(report, row->key) - row->key.arm]
                            : NULL;
}

struct estimate report_estimate(const struct report *report, const struct report_row *row,
                                enum report_metric metric)
{
    if (metric == REPORT_CAPPED_REVENUE_PER_CUSTOMER) {
        const struct ratio_sums capped =
            revenue_bins_capped(&row->revenues, report_cap(report));
        return statistics_ratio(&capped);
    }
    return metric == REPORT_CONVERSION ? statistics_proportion(&row->metrics[metric])
                                       : statistics_ratio(&row->metrics[metric]);
}
