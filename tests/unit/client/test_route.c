/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/balance.h"
#include "client/lib/route.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "shard/base/hash.h"
#include "tests/lib/test.h"

static void leads(struct routes *routes, unsigned address, uint64_t first, uint64_t last)
{
    Souk__V1__KeyRange range = SOUK__V1__KEY_RANGE__INIT, *ranges[] = {&range};
    Souk__V1__GetRoutesResponse response = SOUK__V1__GET_ROUTES_RESPONSE__INIT;
    range.first = first;
    range.last = last;
    response.hash_seed = 7;
    response.ranges = ranges;
    response.n_ranges = 1;
    routes_take(routes, address, &response);
}

TEST(route, a_hold_goes_to_the_leader_of_its_first_sku_until_that_is_forgotten)
{
    char sku_id[] = "MUG", hold_id[] = "0000000000000005-ffffffffffffffff";
    Souk__V1__HoldLine line = SOUK__V1__HOLD_LINE__INIT, *lines[] = {&line};
    Souk__V1__CreateHoldRequest create = SOUK__V1__CREATE_HOLD_REQUEST__INIT;
    Souk__V1__CommitHoldRequest commit = SOUK__V1__COMMIT_HOLD_REQUEST__INIT;
    uint64_t hash = hash64(slice_from_string(sku_id), 7);
    struct routes routes = {0};
    EXPECT(route_key_of(&create.base).sku_id == NULL);
    line.sku_id = sku_id;
    create.lines = lines;
    create.n_lines = 1;
    commit.hold_id = hold_id;
    EXPECT_EQ(routes_find(&routes, 3, route_key_of(&create.base)), ROUTE_NONE);
    leads(&routes, 0, hash + 1, UINT64_MAX);
    leads(&routes, 1, 5, 5);
    leads(&routes, 2, hash, hash);
    EXPECT_EQ(routes_find(&routes, 3, route_key_of(&create.base)), 2);
    EXPECT_EQ(routes_find(&routes, 3, route_key_of(&commit.base)), 1);
    routes_take(&routes, 2, NULL);
    EXPECT_EQ(routes_find(&routes, 3, route_key_of(&create.base)), ROUTE_NONE);
    routes_close(&routes);
}

TEST(route, a_refresh_takes_both_enough_writes_and_enough_time)
{
    struct routes routes = {0};
    unsigned refreshes = 0;
    for (int i = 1; i < ROUTE_REFRESH_WRITES; i++) {
        EXPECT(!routes_due(&routes, 1));
    }
    for (uint64_t now_us = 1; now_us < (uint64_t)3 * ROUTE_REFRESH_US; now_us += 1000) {
        refreshes += routes_due(&routes, now_us);
    }
    EXPECT_EQ(refreshes, 3);
}

TEST(route, a_leader_is_passed_over_when_it_is_down_or_overloaded)
{
    struct balance balance = {.count = 3};
    for (int i = 0; i < 100; i++) {
        unsigned address = balance_pick_preferring(&balance, 1, 1);
        EXPECT_EQ(address, 1);
        EXPECT(balance_begin(&balance, address, 1));
    }
    balance_end(&balance, 1, BALANCE_OVERLOADED, 1);
    EXPECT(balance_pick_preferring(&balance, 1, 1) != 1);
    EXPECT_EQ(balance_pick_preferring(&balance, 1, 1 + BALANCE_LIMIT_US), 1);
    EXPECT(balance_begin(&balance, 2, 1));
    EXPECT_EQ(balance_pick_preferring(&balance, 2, 1), 2);
    balance_end(&balance, 2, BALANCE_UNAVAILABLE, 1);
    EXPECT_EQ(balance_pick_preferring(&balance, 2, 1), 0);
}
