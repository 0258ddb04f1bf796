/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/movement.h"

#include "tests/lib/test.h"

static struct demand_change change_at(const struct inventory_movement *movement,
                                      const char *location)
{
    struct demand_change change = {0};
    EXPECT(movement_change(movement, slice_from_string(location), &change));
    return change;
}

TEST(movement, counts_an_order_once_when_it_is_committed)
{
    struct inventory_movement commit = {
        .location_id = slice_from_string("a"),
        .reason = STOCK_REASON_COMMIT,
        .before = {[STOCK_BUCKET_ON_HAND] = 3, [STOCK_BUCKET_HELD] = 3},
        .after = {[STOCK_BUCKET_ON_HAND] = 3, [STOCK_BUCKET_COMMITTED] = 2}};
    struct inventory_movement fulfil = {
        .location_id = slice_from_string("a"),
        .reason = STOCK_REASON_FULFIL,
        .before = {[STOCK_BUCKET_ON_HAND] = 3, [STOCK_BUCKET_COMMITTED] = 2},
        .after = {[STOCK_BUCKET_ON_HAND] = 1}};
    struct demand_change change = change_at(&commit, "a");
    EXPECT_EQ(movement_ordered(&commit), 2);
    EXPECT_EQ(movement_ordered(&fulfil), 0);
    EXPECT(change.available_before <= 0 && change.available_after > 0);
    EXPECT_EQ((int)change_at(&fulfil, "a").sold, 0);
}

TEST(movement, takes_a_transfer_for_a_change_of_availability_at_both_ends)
{
    struct inventory_movement move = {.location_id = slice_from_string("a"),
                                      .reason = STOCK_REASON_SALE,
                                      .before = {[STOCK_BUCKET_ON_HAND] = 3},
                                      .to = {.location_id = slice_from_string("b"),
                                             .after = {[STOCK_BUCKET_ON_HAND] = 3}}};
    struct demand_change from = change_at(&move, "a");
    struct demand_change to = change_at(&move, "b");
    EXPECT_EQ((int)from.sold, 0);
    EXPECT(from.available_before > 0 && from.available_after <= 0);
    EXPECT(to.available_before <= 0 && to.available_after > 0);
    EXPECT(!movement_change(&move, slice_from_string("c"), &to));
}

TEST(movement, is_dated_as_it_occurred_but_never_in_the_future)
{
    struct inventory_movement movement = {.log_ms = 500};
    EXPECT_EQ(movement_time_ms(&movement), 500);
    movement.occurred_ms = 100;
    EXPECT_EQ(movement_time_ms(&movement), 100);
    movement.occurred_ms = 900;
    EXPECT_EQ(movement_time_ms(&movement), 500);
}
