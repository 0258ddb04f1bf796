/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>

#include "shard/experiment/report.h"
#include "tests/lib/test.h"

static void add(struct report *report, uint32_t arm, unsigned customers, int64_t revenue)
{
    const struct attribution_sums sums = {.orders = revenue > 0,
                                          .revenue = attribution_nanos_of(revenue, 0)};
    for (unsigned i = 0; i < customers; i++) {
        report_add_customer(report, &sums);
        EXPECT(report_add(report, (struct report_key){.arm = arm}, &sums));
    }
}

/* 40 against 60 buyers of 50 each. One in the control spends `largest` instead. */
static void fill(struct report *report, double cap, int64_t largest)
{
    report_init(report, (struct report_key){1, 1, 2}, cap);
    add(report, 0, 960, 0);
    add(report, 0, 39, 50);
    add(report, 0, 1, largest);
    add(report, 1, 940, 0);
    add(report, 1, 60, 50);
}

static struct comparison compare(const struct report *report, enum report_metric metric)
{
    const struct estimate control = report_estimate(report, report->slots[0], metric),
                          variant = report_estimate(report, report->slots[1], metric);
    return statistics_compare(&variant, &control);
}

TEST(report, one_large_order_does_not_turn_capped_revenue_around)
{
    struct report report, without;
    fill(&report, 0, 3135);
    fill(&without, 0, 50);
    const struct comparison capped = compare(&report, REPORT_CAPPED_REVENUE_PER_CUSTOMER);
    EXPECT(fabs(compare(&report, REPORT_REVENUE_PER_CUSTOMER).lift + 0.41) < 0.001);
    EXPECT(fabs(capped.lift - 0.5) < 1e-9);
    EXPECT(fabs(capped.p_value - compare(&without, REPORT_REVENUE_PER_CUSTOMER).p_value) <
           1e-9);
    EXPECT(report_cap(&report) == 50 && report_capped_customers(&report) == 1);
    EXPECT_EQ(report_capped_customers(&without), 0);
    report_close(&report);
    report_close(&without);
}

TEST(report, a_chosen_cap_need_not_be_round)
{
    struct report report;
    fill(&report, 1050, 1100);
    EXPECT(fabs(compare(&report, REPORT_CAPPED_REVENUE_PER_CUSTOMER).lift) < 1e-9);
    EXPECT(report_cap(&report) == 1050 && report_capped_customers(&report) == 1);
    report_close(&report);
}

TEST(report, the_default_cap_spares_99_buyers_in_100)
{
    struct report report;
    report_init(&report, (struct report_key){1, 1, 1}, 0);
    EXPECT(report_cap(&report) == 0);
    add(&report, 0, 1, 7);
    EXPECT(report_cap(&report) == 8);
    add(&report, 0, 989, 110);
    add(&report, 0, 10, 5000);
    EXPECT(report_cap(&report) == 120 && report_capped_customers(&report) == 10);
    add(&report, 0, 1, 5000);
    EXPECT(report_cap(&report) == 5000 && report_capped_customers(&report) == 0);
    report_close(&report);
}
