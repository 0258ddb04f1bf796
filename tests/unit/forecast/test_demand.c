/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/demand.h"

#include <stdio.h>

#include "shard/base/rng.h"
#include "tests/lib/test.h"

enum {
    DAYS = 6,
    TODAY = 20000
};

struct line {
    int day; /* 0 is the first of the window, DAYS is today */
    int sold;
    int before;
    int after;
};

static int64_t noon_ms(int day)
{
    return (int64_t)(TODAY - DAYS + day) * DEMAND_DAY_MS + DEMAND_DAY_MS / 2;
}

/* Takes a ledger, oldest first. Returns the series and the number of sold-out days. */
static const char *observe(const struct line *lines, size_t count,
                           struct demand_extent extent)
{
    static char text[128];
    struct demand_day days[DAYS] = {0};
    struct demand demand;
    struct demand_series series;
    size_t size = 0;
    demand_init(&demand, days, DAYS, noon_ms(DAYS), true);
    for (size_t i = count; i-- > 0;) {
        demand_add(&demand, &(struct demand_change){.time_ms = noon_ms(lines[i].day),
                                                    .sold = lines[i].sold,
                                                    .available_before = lines[i].before,
                                                    .available_after = lines[i].after});
    }
    demand_settle(&demand);
    demand_observe(&demand, extent, &series);
    for (size_t i = 0; i < series.count; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%g ", series.units[i]);
    }
    (void)snprintf(text + size, sizeof text - size, "out %zu", series.sold_out_days);
    return text;
}

#define OBSERVE(lines, ...)                                                              \
    observe(lines, sizeof(lines) / sizeof *(lines), (struct demand_extent){__VA_ARGS__})

TEST(demand, starts_at_the_first_movement_and_ends_yesterday)
{
    const struct line lines[] = {
        {2, 0, 0, 9}, {2, 1, 9, 8}, {4, 2, 8, 6}, {4, 1, 6, 5}, {DAYS, 4, 5, 1}};
    EXPECT_STRING(OBSERVE(lines, 0), "1 0 3 0 out 0");
}

TEST(demand, leaves_out_sold_out_days)
{
    const struct line lines[] = {
        {0, 0, 0, 5}, {0, 4, 5, 1}, {1, 1, 1, 0}, {4, 0, 0, 9}, {5, 4, 9, 5}};
    EXPECT_STRING(OBSERVE(lines, 0), "4 4 out 4");
}

TEST(demand, keeps_the_sale_of_a_slow_movers_only_unit)
{
    const struct line lines[] = {{0, 0, 0, 1}, {3, 1, 1, 0}};
    EXPECT_STRING(OBSERVE(lines, 0), "0 0 0 1 out 2");
}

TEST(demand, counts_history_loaded_after_the_stock_on_its_own_days)
{
    const struct line lines[] = {
        {DAYS, 0, 0, 9}, {4, 2, 9, 7}, {1, 3, 7, 4}, {-5, 1, 4, 3}};
    EXPECT_STRING(OBSERVE(lines, 0), "0 3 0 0 2 0 out 0");
}

TEST(demand, does_not_take_a_pruned_ledger_for_days_without_demand)
{
    const struct line lines[] = {{4, 2, 9, 7}};
    EXPECT_STRING(OBSERVE(lines, 0), "2 0 out 0");
    EXPECT_STRING(OBSERVE(lines, .reaches_start = true), "0 0 0 0 2 0 out 0");
}

TEST(demand, drops_the_day_that_was_read_in_part)
{
    const struct line lines[] = {{3, 1, 9, 8}, {4, 5, 8, 3}};
    EXPECT_STRING(OBSERVE(lines, .cut_ms = noon_ms(3)), "5 0 out 0");
}

TEST(demand, nets_voided_sales_but_not_below_zero)
{
    const struct line lines[] = {{4, 3, 9, 6}, {4, -1, 6, 7}, {5, -2, 7, 9}};
    EXPECT_STRING(OBSERVE(lines, 0), "2 0 out 0");
}

TEST(demand, finds_sold_out_days_when_receipts_were_loaded_before_sales)
{
    const struct line lines[] = {
        {0, 0, 0, 5}, {3, 0, 5, 10}, {0, 5, 10, 5}, {3, 5, 5, 0}};
    EXPECT_STRING(OBSERVE(lines, 0), "5 5 out 4");
}

TEST(demand, sales_without_stock_end_a_stockout_only_if_they_recur)
{
    const struct line stray[] = {{-1, 0, 0, 4}, {0, 4, 4, 0}, {3, 1, 0, -1}};
    const struct line steady[] = {
        {-1, 0, 0, 4}, {0, 4, 4, 0}, {1, 1, 0, -1}, {3, 1, -1, -2}, {4, 1, -2, -3}};
    EXPECT_STRING(OBSERVE(stray, 0), "4 1 out 4");
    EXPECT_STRING(OBSERVE(steady, 0), "4 1 0 1 1 0 out 0");
}

TEST(demand, is_the_same_from_stock_on_backorder_and_without_either)
{
    enum {
        LONG = 100
    };
    struct rng rng;
    rng_init(&rng, 61);
    for (unsigned round = 0; round < 90; round++) {
        struct demand_day days[LONG] = {0};
        struct demand demand;
        struct demand_series series;
        const double limit = round % 3 == 1 ? 1000 : 0;
        double available = round % 3 == 0 ? 500 : -500;
        int sold[LONG];
        demand_init(&demand, days, LONG, noon_ms(LONG), false);
        for (int day = LONG; day-- > 0;) {
            sold[day] =
                day == 0 || rng_below(&rng, 10) == 0 ? 1 + (int)rng_below(&rng, 3) : 0;
            if (sold[day] > 0) {
                demand_add(&demand, &(struct demand_change){.time_ms = noon_ms(day),
                                                            .sold = sold[day],
                                                            .available_before =
                                                                available + sold[day],
                                                            .available_after = available,
                                                            .limit_before = limit,
                                                            .limit_after = limit});
                available += sold[day];
            }
        }
        demand_settle(&demand);
        demand_observe(&demand, (struct demand_extent){0}, &series);
        EXPECT_EQ(series.count, LONG);
        EXPECT_EQ(demand_uncensor(&series), 0);
        for (int day = 0; day < LONG; day++) {
            EXPECT_EQ((int)series.units[day], sold[day]);
        }
    }
}
