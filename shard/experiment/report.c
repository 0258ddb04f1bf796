/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/report.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

void report_init(struct report *report, struct report_key size)
{
    *report = (struct report){
        .size = size, .slot_count = (size_t)size.placement * size.segment * size.arm};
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
    double revenue = (double)sums->revenue / 1e9;
    row->customers++;
    row->buyers += sums->orders > 0;
    row->sums.impressions += sums->impressions;
    row->sums.clicks += sums->clicks;
    row->sums.orders += sums->orders;
    row->sums.revenue += sums->revenue;
    ratio_add(&row->metrics[REPORT_CLICK_THROUGH], (double)sums->clicks,
              (double)sums->impressions);
    ratio_add(&row->metrics[REPORT_CONVERSION], sums->orders > 0, 1);
    ratio_add(&row->metrics[REPORT_ORDER_VALUE], revenue, (double)sums->orders);
    ratio_add(&row->metrics[REPORT_REVENUE_PER_CUSTOMER], revenue, 1);
    return true;
}

const struct report_row *report_control(const struct report *report,
                                        const struct report_row *row)
{
    return row->key.arm > 0 ? report->slots[report_slot(report, row->key) - row->key.arm]
                            : NULL;
}

struct estimate report_estimate(const struct report_row *row, enum report_metric metric)
{
    return metric == REPORT_CONVERSION ? statistics_proportion(&row->metrics[metric])
                                       : statistics_ratio(&row->metrics[metric]);
}
