/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/hedge.h"

#include "tests/lib/test.h"

enum {
    SHARDS = 3,
};

static void world_open(struct shard_map *map, struct hedge *hedge, uint32_t percent)
{
    struct shard_range ranges[SHARDS];
    struct problem problem;
    shard_map_init(map, 1, 0);
    for (unsigned i = 0; i < SHARDS; i++) {
        ranges[i] = (struct shard_range){
            .shard_id = i + 1,
            .start = shard_map_even_start(SHARD_MAP_SKU, i, SHARDS),
            .end = shard_map_even_start(SHARD_MAP_SKU, i + 1, SHARDS)};
    }
    EXPECT_OK(shard_map_set(map, SHARD_MAP_SKU, ranges, SHARDS, &problem));
    hedge_init(hedge, map, percent);
}

static void world_close(struct shard_map *map, struct hedge *hedge)
{
    hedge_close(hedge);
    shard_map_close(map);
}

TEST(hedge, a_node_is_late_by_its_own_percentile)
{
    struct shard_map map;
    struct hedge hedge;
    world_open(&map, &hedge, 5);
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 0), HEDGE_LEARN_US);
    for (uint64_t i = 0; i < HEDGE_ANSWERS; i++) {
        hedge_heard(&hedge, SHARD_MAP_SKU, 0, 7, 0, 10000 + i * 100);
        hedge_heard(&hedge, SHARD_MAP_SKU, 1, 8, 0, 10);
    }
    /* 64 answers: three of them may be slower. */
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 0), 10000 + 60 * 100);
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 1), HEDGE_LEAST_US);
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 2), HEDGE_LEARN_US);
    hedge_heard(&hedge, SHARD_MAP_SKU, 2, 7, 0, 1); /* that node leads it now */
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 2), 10000 + 60 * 100);
    world_close(&map, &hedge);
}

TEST(hedge, no_more_than_their_share_of_searches_is_asked_again)
{
    struct shard_map map;
    struct hedge hedge;
    unsigned taken = 0;
    world_open(&map, &hedge, 5);
    while (hedge_take(&hedge)) {
        taken++;
    }
    EXPECT_EQ(taken, HEDGE_BURST);
    for (taken = 0; taken < 1000;) {
        unsigned asked = 0;
        for (; !hedge_take(&hedge); asked++) {
            (void)hedge_after_us(&hedge, SHARD_MAP_SKU, 0);
        }
        EXPECT_EQ(asked, 20);
        taken += asked;
    }
    for (unsigned i = 0; i < 100000; i++) {
        (void)hedge_after_us(&hedge, SHARD_MAP_SKU, 0);
    }
    for (taken = 0; hedge_take(&hedge); taken++) {
    }
    EXPECT_EQ(taken, HEDGE_BURST);
    world_close(&map, &hedge);
    world_open(&map, &hedge, 0);
    EXPECT(!hedge_take(&hedge));
    world_close(&map, &hedge);
}

TEST(hedge, where_it_never_helps_it_is_tried_seldom_but_not_given_up)
{
    struct shard_map map;
    struct hedge hedge;
    unsigned taken = 0;
    world_open(&map, &hedge, 5);
    for (unsigned i = 0; i < 100000; i++) {
        (void)hedge_after_us(&hedge, SHARD_MAP_SKU, 0);
        if (hedge_take(&hedge)) {
            hedge_in_vain(&hedge);
            taken++;
        }
    }
    EXPECT(taken > 250 && taken < 350);
    world_close(&map, &hedge);
}

TEST(hedge, more_nodes_than_it_knows_push_out_the_least_heard)
{
    struct shard_map map;
    struct hedge hedge;
    world_open(&map, &hedge, 5);
    for (unsigned i = 0; i < HEDGE_ANSWERS; i++) {
        hedge_heard(&hedge, SHARD_MAP_SKU, 0, 1, 0, 5000);
    }
    for (uint64_t node = 2; node < 100; node++) {
        hedge_heard(&hedge, SHARD_MAP_SKU, 1, node, 0, 100);
    }
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 0), 5000);
    EXPECT_EQ(hedge_after_us(&hedge, SHARD_MAP_SKU, 1), HEDGE_LEARN_US);
    world_close(&map, &hedge);
}

TEST(hedge, a_node_is_silent_only_while_it_answers_nothing)
{
    struct shard_map map;
    struct hedge hedge;
    world_open(&map, &hedge, 5);
    for (unsigned i = 0; i < HEDGE_ANSWERS; i++) {
        hedge_heard(&hedge, SHARD_MAP_SKU, 0, 7, 0, 1000);
        hedge_heard(&hedge, SHARD_MAP_SKU, 1, 8, 0, 50000);
    }
    EXPECT(!hedge_silent(&hedge, 7, 100000, 119999));
    EXPECT(hedge_silent(&hedge, 7, 100000, 120000));
    EXPECT(!hedge_silent(&hedge, 8, 100000, 199999)); /* its searches take long */
    EXPECT(hedge_silent(&hedge, 8, 100000, 200000));
    hedge_heard(&hedge, SHARD_MAP_SKU, 0, 7, 90000, 190000); /* only busy */
    EXPECT(!hedge_silent(&hedge, 7, 100000, 200000));
    world_close(&map, &hedge);
}
