/* SPDX-License-Identifier: Apache-2.0 */
/* Weak co-occurrence gives way to the best sellers; strong co-occurrence does not. */
#include "shard/recommend/shrink.h"
#include "tests/lib/test.h"

enum {
    SEED = 1,
    PARTNER = 2,
    BEST_SELLER = 3,
};

/* The first item, and in `out_count` how many there are. */
static uint64_t first_of(uint64_t both, int64_t seed_customers, uint64_t sessions,
                         uint32_t *out_count)
{
    struct degree_change change = {.sku_hash = SEED, .change = seed_customers};
    struct recommend_ranked_item partner = {
        .sku_hash = PARTNER,
        .score = 0.3,
        .reason_count = 1,
        .reasons = {{.kind = RECOMMEND_REASON_THEN_BOUGHT,
                     .related_sku_hash = SEED,
                     .evidence_count = both,
                     .weight = 1}}};
    struct recommend_ranked_item seller = {
        .sku_hash = BEST_SELLER,
        .score = 1,
        .reason_count = 1,
        .reasons = {
            {.kind = RECOMMEND_REASON_POPULAR, .evidence_count = sessions, .weight = 1}}};
    struct recommend_ranked list = {&partner, 1};
    struct degree_table *customers = degree_table_new();
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(degree_table_apply(
        customers, 1,
        &(struct degree_delta){
            .whole = true, .version = 1, .changes = &change, .change_count = 1}));
    if (shrink_is_due(&list, customers)) {
        EXPECT_OK(shrink_towards(&(struct recommend_ranked){&seller, 1}, customers,
                                 &(struct recommend_rank_options){.count = 10}, &arena,
                                 &list));
    }
    uint64_t first = list.items[0].sku_hash;
    *out_count = list.item_count;
    arena_close(&arena);
    degree_table_free(customers);
    return first;
}

TEST(shrink, a_chance_pair_stands_behind_the_best_seller)
{
    uint32_t count = 0;
    EXPECT_EQ(first_of(1, 1, 500, &count), BEST_SELLER);
    EXPECT_EQ(first_of(3, 40, 500, &count), BEST_SELLER);
    EXPECT_EQ(count, 2);
}

TEST(shrink, many_customers_or_a_few_who_agree_come_first)
{
    uint32_t count = 0;
    EXPECT_EQ(first_of(3, 3, 500, &count), PARTNER);
    EXPECT_EQ(first_of(100, 1000, 5000, &count), PARTNER);
    EXPECT_EQ(count, 1);
}

TEST(shrink, a_shop_that_has_just_opened_has_no_best_sellers)
{
    uint32_t count = 0;
    EXPECT_EQ(first_of(1, 1, 20, &count), PARTNER);
}
