/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/attribution.h"
#include "shard/experiment/exposure.h"
#include "tests/lib/test.h"

enum {
    NONE = ATTRIBUTION_NONE,
    WINDOW_MINUTES = 1000,
    STEPS_MAX = 16,
};

/* One unit of SKU n costs n. */
struct step {
    int64_t minute;
    int64_t sku;
    enum customer_event_kind kind;
    uint16_t placement;
};

/* `holds` has one for each step, or is NULL. A period lasts 100 minutes. */
static struct attribution sum_from(const struct step *steps, size_t size,
                                   const uint64_t *holds, int64_t from_minute)
{
    struct activity_event events[STEPS_MAX];
    uint16_t placements[STEPS_MAX];
    static const int64_t starts[] = {0, 6000000, 12000000, 18000000};
    struct attribution_input input = {events,
                                      placements,
                                      size / sizeof *steps,
                                      INT64_C(60000) * WINDOW_MINUTES,
                                      from_minute * 60000,
                                      starts,
                                      4};
    struct attribution out;
    for (uint32_t i = 0; i < input.count; i++) {
        events[i] = (struct activity_event){.at_ms = steps[i].minute * 60000,
                                            .sku_hash = (uint64_t)steps[i].sku,
                                            .quantity = 1,
                                            .price = {"EUR", steps[i].sku, 0},
                                            .kind = steps[i].kind,
                                            .hold = holds != NULL ? holds[i] : 0,
                                            .order = i};
        placements[i] = steps[i].placement;
    }
    attribution_sum(&input, &out);
    return out;
}

static struct attribution sum(const struct step *steps, size_t size)
{
    return sum_from(steps, size, NULL, 0);
}

static int64_t units(struct attribution_sums sums)
{
    return attribution_money(sums.revenue).units;
}

TEST(attribution, the_last_click_on_the_sku_within_the_window_is_credited)
{
    const struct step steps[] = {{1002, 1, CUSTOMER_EVENT_PURCHASE, NONE},
                                 {1002, 2, CUSTOMER_EVENT_PURCHASE, NONE},
                                 {1003, 4, CUSTOMER_EVENT_PURCHASE, NONE},
                                 {1003, 8, CUSTOMER_EVENT_PURCHASE, NONE},
                                 {1003, 16, CUSTOMER_EVENT_PURCHASE, 2},
                                 {1, 1, CUSTOMER_EVENT_CLICK, 0},
                                 {2, 1, CUSTOMER_EVENT_CLICK, 1},
                                 {3, 1, CUSTOMER_EVENT_CLICK, NONE},
                                 {4, 1, CUSTOMER_EVENT_IMPRESSION, 0},
                                 {1, 2, CUSTOMER_EVENT_CLICK, 0},    /* too early */
                                 {1004, 4, CUSTOMER_EVENT_CLICK, 0}, /* too late */
                                 {900, 8, CUSTOMER_EVENT_CART_ADD, 1},
                                 {900, 16, CUSTOMER_EVENT_CLICK, 0}};
    struct attribution found = sum(steps, sizeof steps);
    EXPECT(found.total.impressions == 1 && found.total.clicks == 5 &&
           found.total.orders == 1);
    EXPECT_EQ(units(found.total), 31);
    EXPECT(found.touched[0] && found.placements[0].clicks == 4 &&
           found.placements[0].orders == 0);
    EXPECT(units(found.placements[1]) == 9 && found.placements[1].orders == 1);
    EXPECT_EQ(units(found.placements[2]), 16);
    EXPECT(!found.touched[3]);
}

TEST(attribution, a_pause_starts_an_order_and_a_return_takes_one_back)
{
    const struct step steps[] = {
        {0, 1, CUSTOMER_EVENT_PURCHASE, NONE},  {30, 2, CUSTOMER_EVENT_PURCHASE, NONE},
        {61, 4, CUSTOMER_EVENT_PURCHASE, NONE}, {200, 8, CUSTOMER_EVENT_PURCHASE, 0},
        {300, 8, CUSTOMER_EVENT_RETURN, NONE},  {300, 16, CUSTOMER_EVENT_RETURN, NONE}};
    struct attribution found = sum(steps, sizeof steps);
    EXPECT_EQ(found.total.orders, 2);
    EXPECT_EQ(units(found.total), 7);
    EXPECT_EQ(found.placements[0].orders, 0);
}

TEST(attribution, a_hold_is_one_order_whenever_its_lines_were_bought)
{
    const struct step steps[] = {
        {0, 1, CUSTOMER_EVENT_PURCHASE, 0},       {1, 2, CUSTOMER_EVENT_PURCHASE, 0},
        {2, 4, CUSTOMER_EVENT_PURCHASE, NONE},    {150, 8, CUSTOMER_EVENT_PURCHASE, 0},
        {250, 16, CUSTOMER_EVENT_PURCHASE, NONE}, {260, 16, CUSTOMER_EVENT_CANCEL, NONE},
        {350, 32, CUSTOMER_EVENT_PURCHASE, NONE}};
    const uint64_t holds[] = {7, 8, 0, 7, 9, 9, 10};
    struct attribution found = sum_from(steps, sizeof steps, holds, 0);
    EXPECT_EQ(found.total.orders, 4);
    EXPECT_EQ(found.placements[0].orders, 2);
    EXPECT_EQ(units(found.total), 47);
    EXPECT_EQ(found.order_periods, 1U << 0 | 1U << 3);
}

TEST(attribution,
     an_earlier_order_keeps_a_customer_out_of_the_cohorts_unless_it_was_undone)
{
    const struct step steps[] = {{0, 1, CUSTOMER_EVENT_PURCHASE, NONE},
                                 {5, 2, CUSTOMER_EVENT_CLICK, 0},
                                 {150, 2, CUSTOMER_EVENT_PURCHASE, NONE},
                                 {160, 1, CUSTOMER_EVENT_RETURN, NONE}};
    struct attribution found = sum_from(steps, sizeof steps - sizeof *steps, NULL, 100);
    EXPECT(found.total.orders == 1 && units(found.total) == 2 &&
           found.order_periods == 0);
    EXPECT(found.total.clicks == 0 && !found.touched[0]);
    EXPECT_EQ(sum_from(steps, sizeof steps, NULL, 100).order_periods, 1U << 1);
}

TEST(exposure, a_group_that_sells_but_is_never_shown_stays_in_the_list)
{
    struct exposure exposure;
    struct exposure_row rows[2], total;
    exposure_init(&exposure, 1);
    for (const char *shown = "aaabbc"; *shown != '\0'; shown++) {
        exposure_add(&exposure, slice_of(shown, 1), 1, EXPOSURE_IMPRESSIONS);
    }
    exposure_add(&exposure, slice_from_string("d"), 1, EXPOSURE_PURCHASES);
    EXPECT_EQ(exposure_top(&exposure, 0, rows, 2, &total), 0);
    EXPECT_EQ(exposure_top(&exposure, 1, rows, 2, &total), 2);
    EXPECT_SLICE(rows[0].name, slice_from_string("a"));
    EXPECT_SLICE(rows[1].name, slice_from_string("d"));
    EXPECT_EQ(total.counts[EXPOSURE_IMPRESSIONS], 6);
    exposure_close(&exposure);
}

TEST(attribution, a_click_on_content_earns_what_nothing_else_is_credited_with)
{
    const struct step steps[] = {
        {1, 1, CUSTOMER_EVENT_PURCHASE, NONE},   {2, 2, CUSTOMER_EVENT_CLICK, 0},
        {3, 0, CUSTOMER_EVENT_CLICK, 1},         {4, 0, CUSTOMER_EVENT_IMPRESSION, 2},
        {5, 2, CUSTOMER_EVENT_PURCHASE, NONE},   {6, 4, CUSTOMER_EVENT_PURCHASE, NONE},
        {1004, 8, CUSTOMER_EVENT_PURCHASE, NONE}};
    const struct attribution sums = sum(steps, sizeof steps);
    EXPECT_EQ(units(sums.placements[0]), 2);
    EXPECT_EQ(units(sums.placements[1]), 4);
    EXPECT_EQ(units(sums.placements[2]), 0);
}
