/* SPDX-License-Identifier: Apache-2.0 */
/* Which matches of a query are ranked, and SKUs whose release lies ahead. */
#include "shard/base/hash.h"
#include "shard/recommend/arrivals.h"
#include "shard/recommend/matches.h"
#include "tests/lib/test.h"

enum {
    MATCHES = 9000,
    FAVOURED = 600,
    PART = 50,
    STEP = 1 << 15, /* of relevance */
    SELLER = 4006,  /* among the most relevant, but not favoured */
};

static uint64_t match_hash(uint32_t number)
{
    return hash_mix(number + 1);
}

static uint32_t relevance_of(uint32_t number)
{
    return STEP * (number < FAVOURED  ? 1 + number % 2
                   : number == SELLER ? 19
                                      : 3 + number % 18);
}

static struct match_pool pool_of(unsigned shards, const struct degree_table *sessions,
                                 struct arena *arena)
{
    uint64_t favoured[FAVOURED];
    struct match_picker *all = match_picker_new(NULL, 0, arena);
    struct match_pool pool;
    for (uint32_t i = 0; i < FAVOURED; i++) {
        favoured[i] = match_hash(i);
    }
    for (unsigned shard = 0; shard < shards; shard++) {
        struct match_picker *own = match_picker_new(favoured, FAVOURED, arena);
        struct match_list list;
        for (uint32_t i = shard; i < MATCHES; i += shards) {
            match_picker_offer(own, &(uint64_t){match_hash(i)},
                               &(uint32_t){relevance_of(i)}, 1);
        }
        EXPECT_OK(match_picker_finish(own, arena, &list));
        match_picker_merge(all, &list);
    }
    EXPECT_OK(match_picker_pool(all, sessions, PART, arena, &pool));
    return pool;
}

TEST(matches,
     the_pool_has_the_favoured_the_relevant_and_the_popular_on_any_number_of_shards)
{
    struct degree_change change = {.sku_hash = match_hash(SELLER), .change = 2};
    struct degree_table *sessions = degree_table_new();
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(degree_table_apply(
        sessions, 1,
        &(struct degree_delta){
            .whole = true, .version = 1, .changes = &change, .change_count = 1}));
    const struct match_pool one = pool_of(1, sessions, &arena);
    EXPECT_EQ(one.list.count, MATCHES_BEST_FAVOURED_MAX + 2 * PART);
    EXPECT(sku_set_has(&one.skus, match_hash(SELLER)));
    for (uint32_t i = 1; i < FAVOURED; i += 2) {
        EXPECT(sku_set_has(&one.skus, match_hash(i)));
    }
    EXPECT_EQ(one.list.relevances[2 * PART - 2], (int64_t)20 * STEP);
    for (unsigned shards = 2; shards < 20; shards += 5) {
        const struct match_pool many = pool_of(shards, sessions, &arena);
        EXPECT_EQ(many.list.count, one.list.count);
        EXPECT(memcmp(many.list.hashes, one.list.hashes,
                      one.list.count * sizeof(uint64_t)) == 0);
    }
    arena_close(&arena);
    degree_table_free(sessions);
}

static uint64_t newest_at(struct arrivals *arrivals, int64_t now_ms, struct arena *arena)
{
    struct arrivals_list list;
    arrivals_advance(arrivals, now_ms);
    EXPECT_OK(arrivals_newest(arrivals, 1, arena, &list));
    return list.items[0].sku_hash;
}

TEST(arrivals, scheduled_skus_wait_for_their_time_and_crowd_nothing_out)
{
    struct arrivals *arrivals = arrivals_new();
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    arrivals_put(arrivals, 1, 10);
    for (uint64_t i = 100; i < 5100; i++) {
        arrivals_schedule(arrivals, i, (int64_t)i);
    }
    uint64_t digest = arrivals_digest(arrivals);
    EXPECT_EQ(newest_at(arrivals, 99, &arena), 1);
    EXPECT_EQ(newest_at(arrivals, 101, &arena), 101);
    EXPECT_EQ(arrivals_digest(arrivals), digest);
    arrivals_schedule(arrivals, 101, 9000);
    arrivals_remove(arrivals, 102);
    arrivals_put(arrivals, 103, 5);
    EXPECT_EQ(newest_at(arrivals, 103, &arena), 100);
    EXPECT_EQ(newest_at(arrivals, 9000, &arena), 101);
    EXPECT_EQ(arrivals_count(arrivals), 5000);
    arena_close(&arena);
    arrivals_free(arrivals);
}
