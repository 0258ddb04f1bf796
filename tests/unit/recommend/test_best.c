/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/recommend/best.h"
#include "tests/lib/test.h"
#include "tests/unit/recommend/world.h"

enum {
    ITEMS_MAX = 600,
    ROWS = 5000
};

TEST(best, selects_the_head_of_a_full_sort)
{
    static const double odd[] = {0.0, -0.0, -1.5, 1e300, 1e-300};
    for (uint64_t seed = 1; seed <= test_rounds(3000); seed++) {
        struct best_item items[ITEMS_MAX];
        struct rng rng;
        rng_init(&rng, seed);
        uint32_t count = (uint32_t)rng_below(&rng, ITEMS_MAX);
        uint32_t count_max = 1 + (uint32_t)rng_below(&rng, 100);
        uint64_t scores = UINT64_C(1) << rng_below(&rng, 14);
        struct best_item *best = memory_alloc((count_max + BEST_SPARE) * sizeof *best);
        for (uint32_t i = 0; i < count; i++) {
            items[i] = (struct best_item){.sku_hash = rng_next(&rng), .row = i};
            items[i].score = seed % 3 == 0 && rng_below(&rng, 4) == 0
                                 ? odd[rng_below(&rng, sizeof odd / sizeof *odd)]
                                 : (double)(1 + rng_below(&rng, scores)) / 7;
        }
        uint32_t kept = best_select(items, count, best, count_max);
        qsort(items, count, sizeof *items, best_compare);
        EXPECT_EQ(kept, count < count_max ? count : count_max);
        for (uint32_t i = 0; i < kept; i++) {
            EXPECT_EQ(best[i].row, items[i].row);
        }
        free(best);
    }
}

/* More rows than the ranking pools at once, and an item in more sessions than its tables hold. */
TEST(best, a_ranking_of_many_rows_follows_the_formula)
{
    static uint64_t hashes[ROWS];
    static int64_t parts[ROWS];
    static uint32_t evidence[ROWS];
    static struct best_item expected[ROWS];
    const uint64_t click = ROWS + 1, excluded = 7;
    const struct recommend_query query = {.clicks = &click,
                                          .click_count = 1,
                                          .clicks_max = 9,
                                          .neighbours = 100,
                                          .positional = true};
    const struct recommend_rank_options options = {
        .count = RECOMMEND_COUNT_MAX, .excluded = &excluded, .excluded_count = 1};
    const struct recommend_partial partial = {.related = 1,
                                              .item_count = ROWS,
                                              .items = hashes,
                                              .parts = parts,
                                              .evidence = evidence};
    struct recommend_ranked ranked;
    struct world world;
    struct arena arena;
    world_open(&world, 1, &(struct evidence_options){.bucket_count = 1});
    for (uint64_t s = 1; s <= 3000; s++) {
        const uint64_t item = s % 2 == 0 ? 2 : 1 + s % 100;
        world_put(&world, &(struct evidence_session){.session_hash = s,
                                                     .customer = {s, s},
                                                     .items = &item,
                                                     .item_count = 1});
    }
    world_publish(&world);
    for (uint32_t i = 0; i < ROWS; i++) {
        double log_held = degree_table_log_of(
            world.degrees, degree_table_items(world.degrees, hashes[i] = i + 1));
        parts[i] = i < 100 ? 1000000 : (int64_t)(hash_mix(i) % 10000);
        expected[i] = (struct best_item){
            .sku_hash = hashes[i],
            .score = hashes[i] == excluded ? -1
                                           : (double)parts[i] * (log(3000) - log_held) /
                                                 10 * exp(-0.06 * log_held)};
    }
    qsort(expected, ROWS, sizeof *expected, best_compare);
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(recommend_rank(&partial, &query, world.degrees, &options, &arena, &ranked));
    EXPECT_EQ(ranked.item_count, RECOMMEND_COUNT_MAX);
    for (uint32_t i = 0; i < ranked.item_count; i++) {
        EXPECT_EQ(ranked.items[i].sku_hash, expected[i].sku_hash);
        EXPECT(ranked.items[i].score == expected[i].score);
    }
    arena_close(&arena);
    world_close(&world);
}
