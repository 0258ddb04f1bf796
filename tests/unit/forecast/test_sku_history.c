/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/sku_history.h"

#include <math.h>
#include <string.h>

#include "shard/base/rng.h"
#include "shard/forecast/sold_out.h"
#include "tests/lib/test.h"

enum {
    TODAY = 20000,
    PLACES = 4,
    MOVEMENTS_MAX = 4000,
};

/* A ledger, oldest first. The locations are "0" to "3". */
static struct {
    struct inventory_movement movements[MOVEMENTS_MAX];
    size_t count;
    int64_t buckets[PLACES][STOCK_BUCKET_COUNT];
    const char *suppliers[PLACES];
    int days_ago;
    uint64_t entry;
} shop;

static struct slice place_id(int place)
{
    return slice_of(&"0123"[place], 1);
}

static void shop_reset(int days_ago)
{
    memset(&shop, 0, sizeof shop);
    shop.days_ago = days_ago;
}

static void move(int place, enum stock_reason reason, int on_hand, int committed,
                 uint64_t hold)
{
    struct inventory_movement *movement = &shop.movements[shop.count++];
    int64_t *buckets = shop.buckets[place];
    *movement = (struct inventory_movement){
        .location_id = place_id(place),
        .reason = reason,
        .hold_id = {hold, hold},
        .position = {.index = shop.entry++},
        .log_ms = (int64_t)(TODAY - shop.days_ago) * DEMAND_DAY_MS + (int64_t)shop.count};
    memcpy(movement->before, buckets, sizeof movement->before);
    buckets[STOCK_BUCKET_ON_HAND] += on_hand;
    buckets[STOCK_BUCKET_COMMITTED] += committed;
    memcpy(movement->after, buckets, sizeof movement->after);
}

#define ADJUST(place, reason, units) move(place, STOCK_REASON_##reason, units, 0, 0)
#define ORDER(place, reason, units, hold)                                                \
    move(place, STOCK_REASON_##reason, 0, units, hold)
#define EACH_DAY for (; shop.days_ago > 0; shop.days_ago--)

static void read_ledger(struct sku_history *history, struct supply *supply, int place,
                        size_t days, struct arena *arena)
{
    arena_init(arena, NULL, 0, 0);
    for (int i = 0; i < PLACES; i++) {
        if (shop.suppliers[i] != NULL) {
            supply_add(supply,
                       &(struct inventory_location){
                           .location_id = place_id(i),
                           .routing.supplied_by = slice_from_string(shop.suppliers[i])},
                       arena);
        }
    }
    sku_history_init(history, supply, (int64_t)TODAY * DEMAND_DAY_MS + 9999, days, arena);
    sku_history_want(history,
                     &(struct inventory_level){
                         .location_id = place_id(place),
                         .available = shop.buckets[place][STOCK_BUCKET_ON_HAND]});
    for (size_t i = shop.count;
         i-- > 0 && sku_history_add(history, &shop.movements[i]);) {
    }
    sku_history_finish(history);
}

static struct level_forecast forecast_at(int place, unsigned horizon_days)
{
    struct sku_history history;
    struct supply supply = {0};
    struct arena arena;
    read_ledger(&history, &supply, place, 393, &arena);
    struct level_forecast forecast =
        sku_history_forecast(&history, place_id(place), 180, horizon_days);
    arena_close(&arena);
    return forecast;
}

static bool idle_at(int place, size_t days)
{
    struct sku_history history;
    struct supply supply = {0};
    struct arena arena;
    read_ledger(&history, &supply, place, days, &arena);
    bool idle = sku_history_is_idle(&history, place_id(place));
    arena_close(&arena);
    return idle;
}

/* In hundredths of a unit per day. */
static long demand_at(int place)
{
    return lround(100 * forecast_at(place, 7).outlook.daily_demand);
}

static int64_t target_at(int place, unsigned days)
{
    const struct level_forecast forecast = forecast_at(place, days);
    return forecast_target(&forecast.outlook.horizon, days, 0.95);
}

TEST(sku_history, takes_a_cancellation_from_the_day_of_the_commit)
{
    for (int cancelled_ago = 0; cancelled_ago <= 5; cancelled_ago++) {
        shop_reset(60);
        ADJUST(0, RECEIPT, 9000);
        EACH_DAY
        {
            ORDER(0, COMMIT, shop.days_ago == 5 ? 202 : 2, (uint64_t)shop.days_ago);
            if (shop.days_ago == cancelled_ago) {
                ORDER(0, CANCEL, -200, 5);
            }
        }
        if (cancelled_ago == 0) {
            ORDER(0, CANCEL, -200, 5);
        }
        EXPECT_EQ(target_at(0, 30), 73);
    }
}

TEST(sku_history, ignores_the_cancellation_of_an_order_from_before_the_history)
{
    shop_reset(500);
    ADJUST(0, RECEIPT, 9000);
    ORDER(0, COMMIT, 200, 999);
    EACH_DAY
    {
        ORDER(0, COMMIT, 2, (uint64_t)shop.days_ago);
        ORDER(0, CANCEL, shop.days_ago == 2 ? -200 : 0, 999);
    }
    EXPECT_EQ(demand_at(0), 200);
}

TEST(sku_history, counts_a_moved_order_once_on_its_day_at_its_last_location)
{
    shop_reset(30);
    for (int place = 0; place < 3; place++) {
        ADJUST(place, RECEIPT, 9000);
    }
    EACH_DAY
    {
        ORDER(0, COMMIT, 5, (uint64_t)shop.days_ago);
    }
    for (uint64_t hold = 1; hold <= 30; hold++) {
        ORDER(0, CANCEL, -4, hold);
        shop.entry--;
        ORDER(1, COMMIT, 4, hold);
        ORDER(2, COMMIT, 3, hold);
        shop.entry--;
        ORDER(1, CANCEL, -3, hold);
        ORDER(2, CANCEL, -1, hold);
    }
    EXPECT_EQ(demand_at(0), 100);
    EXPECT_EQ(demand_at(1), 100);
    EXPECT_EQ(demand_at(2), 200);
}

TEST(sku_history, counts_an_order_once_if_its_shipment_is_undone)
{
    shop_reset(30);
    ADJUST(0, RECEIPT, 9000);
    EACH_DAY
    {
        uint64_t hold = (uint64_t)shop.days_ago;
        ORDER(0, COMMIT, 3, hold);
        move(0, STOCK_REASON_FULFIL, -3, -3, hold);
        move(0, STOCK_REASON_UNSHIP, 3, 3, hold);
        ORDER(0, CANCEL, -1, hold);
    }
    EXPECT_EQ(demand_at(0), 200);
}

TEST(sku_history, reads_sales_from_nightly_values)
{
    shop_reset(61);
    EACH_DAY
    {
        ADJUST(0, CORRECTION, shop.days_ago % 10 == 1 ? 995 : -5);
        ADJUST(0, LOSS, -1);
        ADJUST(0, DAMAGE, -1);
        ADJUST(0, COUNT, -1);
        ADJUST(0, MOVE, -1);
        ADJUST(0, CORRECTION, shop.days_ago == 3 ? -900 : 0);
    }
    EXPECT_EQ(demand_at(0), 500);
}

TEST(sku_history, takes_a_lone_decrease_for_a_correction)
{
    shop_reset(30);
    ADJUST(0, CORRECTION, 9000);
    EACH_DAY
    {
        ADJUST(0, SALE, -2);
        ADJUST(0, CORRECTION, shop.days_ago == 3 ? -50 : 0);
    }
    EXPECT_EQ(demand_at(0), 200);
}

TEST(sku_history, counts_a_sale_once_that_a_value_also_contains)
{
    shop_reset(30);
    for (int place = 0; place < PLACES; place++) {
        ADJUST(place, RECEIPT, 9000);
    }
    EACH_DAY
    {
        uint64_t hold = (uint64_t)shop.days_ago;
        /* An order of 3 and 5 at the till; the notice of shipment comes next morning. */
        ORDER(0, COMMIT, 3, hold);
        ADJUST(0, CORRECTION, -8);
        shop.days_ago--;
        ORDER(0, FULFIL, -3, hold);
        shop.days_ago++;
        /* The ERP reports the shipment as a sale. */
        ORDER(1, COMMIT, 3, hold);
        ADJUST(1, SALE, -3);
        ORDER(1, FULFIL, -3, hold);
        /* The value overtakes the till's delta, and the next value repairs that. */
        ADJUST(2, CORRECTION, -4);
        ADJUST(2, SALE, -4);
        ADJUST(2, CORRECTION, 4);
    }
    EXPECT_EQ(demand_at(0), 800);
    EXPECT_EQ(demand_at(1), 300);
    EXPECT_EQ(demand_at(2), 400);
}

TEST(sku_history, expects_more_than_was_sold_if_every_delivery_sells_out)
{
    shop_reset(70);
    EACH_DAY
    {
        if (shop.days_ago % 14 == 0) {
            ADJUST(0, RECEIPT, 10);
            ADJUST(0, SALE, -10);
        }
    }
    EXPECT(demand_at(0) > 1200 && demand_at(0) < 1500);
    EXPECT_EQ(forecast_at(0, 7).ran_out_days, 5);
    EXPECT_EQ(forecast_at(0, 7).sold_out_days, 65);
}

TEST(sku_history, covers_the_coming_days_of_the_week)
{
    shop_reset(56);
    ADJUST(0, RECEIPT, 9000);
    EACH_DAY
    {
        ADJUST(0, SALE, shop.days_ago % 7 == 5 ? -58 : -2);
    }
    EXPECT_EQ(demand_at(0), 1000);
    EXPECT_EQ(lround(2 * forecast_at(0, 2).outlook.horizon.demand), 4);
    EXPECT_EQ(lround(3 * forecast_at(0, 3).outlook.horizon.demand), 62);
    EXPECT(target_at(0, 2) < 10 && target_at(0, 3) > 62);
}

/* Last year's sales were `peak` from `first` to `last` days ago. */
static long yearly_demand(int last_year, int this_year, int peak, int first, int last)
{
    shop_reset(400);
    ADJUST(0, RECEIPT, 90000);
    EACH_DAY
    {
        int usual = shop.days_ago > 200 ? last_year : this_year;
        ADJUST(0, SALE, shop.days_ago <= first && shop.days_ago >= last ? -peak : -usual);
    }
    return lround(forecast_at(0, 14).outlook.daily_demand);
}

TEST(sku_history, expects_last_years_season_but_no_other_change)
{
    EXPECT_EQ(yearly_demand(2, 2, 20, 365, 340), 20);
    EXPECT_EQ(yearly_demand(0, 0, 20, 365, 340), 20);
    EXPECT_EQ(yearly_demand(10, 20, 50, 365, 340), 97); /* it has doubled since */
    EXPECT_EQ(yearly_demand(2, 2, 20, 365, 0), 20);     /* it rose for good */
    EXPECT_EQ(yearly_demand(2, 2, 500, 360, 360), 2);   /* one large order */
    EXPECT_EQ(yearly_demand(2, 2, 20, 400, 366), 2);    /* a promotion that is over */
}

TEST(sku_history, seldom_finds_a_season_in_noise)
{
    struct rng rng;
    int found = 0;
    rng_init(&rng, 1);
    for (int trial = 0; trial < 200; trial++) {
        shop_reset(400);
        ADJUST(0, RECEIPT, 90000);
        EACH_DAY
        {
            ADJUST(0, SALE, -(int)rng_below(&rng, 9));
        }
        const struct outlook outlook = forecast_at(0, 14).outlook;
        found += outlook.weekly || outlook.yearly;
    }
    EXPECT(found <= 8);
}

TEST(sku_history, adds_supplied_locations_once_through_chains_and_cycles)
{
    shop_reset(30);
    for (int place = 0; place < PLACES; place++) {
        ADJUST(place, RECEIPT, place == 3 ? 8 * 20 : 9000);
    }
    EACH_DAY
    {
        for (int place = 0; place < (shop.days_ago > 10 ? 4 : 3); place++) {
            ADJUST(place, SALE, -(1 << place));
        }
    }
    shop.suppliers[0] = "unknown";
    shop.suppliers[2] = "1";
    shop.suppliers[3] = "2"; /* sold out for ten days */
    EXPECT_EQ(demand_at(0), 100);
    EXPECT_EQ(demand_at(1), 1400);
    EXPECT_EQ(demand_at(2), 1200);
    shop.suppliers[1] = "2";
    EXPECT_EQ(demand_at(1), 1400);
    EXPECT_EQ(demand_at(2), 1400);
    EXPECT_EQ(forecast_at(2, 7).supplied_locations, 2);
}

TEST(sku_history, does_not_take_a_warehouses_deliveries_to_its_store_for_sales)
{
    shop_reset(40);
    shop.suppliers[1] = "0";
    ADJUST(0, CORRECTION, 9000);
    ADJUST(1, RECEIPT, 100);
    EACH_DAY
    {
        ADJUST(0, CORRECTION, shop.days_ago % 5 == 3 ? -25 : 0);
        ADJUST(1, CORRECTION, shop.days_ago % 5 == 2 ? 20 : -5);
    }
    EXPECT(demand_at(0) >= 500 && demand_at(0) <= 610);
}

TEST(sku_history, is_idle_only_with_old_stock_that_nobody_bought)
{
    shop_reset(100);
    for (int place = 0; place < 3; place++) {
        ADJUST(place, RECEIPT, 10);
    }
    shop.days_ago = 40;
    ADJUST(1, SALE, -1);
    ADJUST(3, RECEIPT, 10);
    shop.days_ago = 0;
    ORDER(2, COMMIT, 1, 1);
    EXPECT(idle_at(0, 90) && !idle_at(1, 90) && idle_at(1, 30));
    EXPECT(!idle_at(2, 90) && !idle_at(3, 60));
    shop.suppliers[1] = "0";
    EXPECT(!idle_at(0, 90));
}

/* For the end of each of the last six days, newest first: 'x' if the SKU was sold out. */
static const char *sold_out_days(void)
{
    static char text[7];
    struct supply supply = {0};
    struct sold_out timeline;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    supply_add(&supply,
               &(struct inventory_location){.location_id = place_id(3),
                                            .type = LOCATION_TYPE_TRANSIT},
               &arena);
    sold_out_init(&timeline, &supply, 1, (int64_t)TODAY * DEMAND_DAY_MS, &arena);
    for (size_t i = shop.count; i-- > 0 && sold_out_add(&timeline, &shop.movements[i]);) {
    }
    for (int i = 0; i < 6; i++) {
        text[i] =
            sold_out_at(&timeline, (int64_t)(TODAY - i) * DEMAND_DAY_MS - 1) ? 'x' : '.';
    }
    arena_close(&arena);
    return text;
}

TEST(sold_out, means_that_no_selling_location_had_units)
{
    shop_reset(5);
    ADJUST(0, RECEIPT, 1);
    ADJUST(1, RECEIPT, 1);
    ADJUST(3, RECEIPT, 50);
    shop.days_ago = 4;
    ADJUST(0, SALE, -1);
    shop.days_ago = 3;
    ORDER(1, COMMIT, 1, 1);
    shop.days_ago = 1;
    ADJUST(0, RECEIPT, 1);
    EXPECT_STRING(sold_out_days(), ".xx...");
}

TEST(sold_out, is_not_inferred_from_sales_dated_before_the_opening_stock)
{
    shop_reset(0);
    ADJUST(0, RECEIPT, 10);
    for (int days_ago = 6; days_ago > 0; days_ago--) {
        ADJUST(0, SALE, -1);
        shop.movements[shop.count - 1].occurred_ms =
            (int64_t)(TODAY - days_ago) * DEMAND_DAY_MS;
    }
    EXPECT_STRING(sold_out_days(), "......");
}
