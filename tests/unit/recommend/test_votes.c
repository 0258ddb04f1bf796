/* SPDX-License-Identifier: Apache-2.0 */
/* Positional neighbour votes, the cap per actor, the revisit boost and adaptive weights. */
#include <math.h>

#include "shard/base/rng.h"
#include "shard/recommend/adapt.h"
#include "shard/recommend/blend.h"
#include "shard/recommend/content.h"
#include "shard/recommend/placement.h"
#include "shard/recommend/shared.h"
#include "tests/lib/test.h"
#include "tests/unit/recommend/world.h"

struct fixture {
    struct world world;
    struct arena arena;
    uint64_t sessions;
};

static void fixture_open(struct fixture *fixture)
{
    *fixture = (struct fixture){0};
    world_open(&fixture->world, 1, &(struct evidence_options){.bucket_count = 1});
    arena_init(&fixture->arena, NULL, 0, 0);
}

static void fixture_close(struct fixture *fixture)
{
    world_close(&fixture->world);
    arena_close(&fixture->arena);
}

/* Items are letters, in the order of their clicks. */
static void put(struct fixture *fixture, uint64_t actor, const char *letters)
{
    uint64_t items[16];
    uint16_t ages[16];
    uint32_t count = (uint32_t)strlen(letters);
    for (uint32_t i = 0; i < count; i++) {
        items[i] = (uint8_t)letters[i];
        ages[i] = (uint16_t)(count - 1 - i);
    }
    fixture->sessions++;
    world_put(&fixture->world,
              &(struct evidence_session){.session_hash = fixture->sessions,
                                         .customer = {actor, actor},
                                         .end_ms = (int64_t)fixture->sessions,
                                         .items = items,
                                         .item_count = count,
                                         .ages = ages});
    world_publish(&fixture->world);
}

static struct recommend_query query_of(const uint64_t *clicks, uint32_t count)
{
    return (struct recommend_query){.clicks = clicks,
                                    .click_count = count,
                                    .clicks_max = 9,
                                    .candidates = 100,
                                    .neighbours = 100,
                                    .bucket_count = 1,
                                    .buckets = 1,
                                    .positional = true};
}

/* What the item gets in a query of "a" alone. */
static int64_t vote(struct fixture *fixture, char item, uint32_t evidence)
{
    const uint64_t click = 'a';
    const struct recommend_query query = query_of(&click, 1);
    struct recommend_partial partial;
    EXPECT_OK(
        recommend_search(fixture->world.shards[0], &query, &fixture->arena, &partial));
    for (uint32_t i = 0; i < partial.item_count; i++) {
        if (partial.items[i] == (uint8_t)item) {
            EXPECT_EQ(partial.evidence[i], evidence);
            return partial.parts[i];
        }
    }
    return 0;
}

TEST(votes, fall_with_distance_and_with_the_length_of_the_neighbour)
{
    const int64_t newest = INT64_C(40) * 16; /* the query item's weight, and lambda */
    struct fixture fixture;
    fixture_open(&fixture);
    put(&fixture, 1, "pabcdefghijklmno"); /* 64 / 16^(1/4) = 32 */
    put(&fixture, 2, "az");               /* 64 / 2^(1/4) = 53.8 */
    EXPECT_EQ(vote(&fixture, 'b', 1), newest * 32 * 64);
    EXPECT_EQ(vote(&fixture, 'j', 1), newest * 32 * 27); /* 9 clicks later */
    EXPECT_EQ(vote(&fixture, 'p', 1), newest * 32 * 48);
    EXPECT_EQ(vote(&fixture, 'z', 1), newest * 53 * 64);
    EXPECT_EQ(vote(&fixture, 'a', 2), newest * (32 + 53) * 19);
    fixture_close(&fixture);
}

TEST(votes, of_one_actor_count_once_for_each_item)
{
    struct fixture fixture;
    fixture_open(&fixture);
    put(&fixture, 1, "ay");
    for (unsigned i = 0; i < 48; i++) {
        put(&fixture, 1, "ax");
        if (i % 4 == 0) {
            put(&fixture, 100 + i, "ab");
        }
    }
    EXPECT(vote(&fixture, 'x', 48) > 0);
    EXPECT_EQ(vote(&fixture, 'y', 1), vote(&fixture, 'x', 48));
    EXPECT_EQ(vote(&fixture, 'b', 12), 12 * vote(&fixture, 'x', 48));
    fixture_close(&fixture);
}

TEST(votes, of_a_popular_query_item_do_not_drown_those_of_a_rare_one)
{
    const uint64_t clicks[] = {'p', 'r'};
    const struct recommend_query query = query_of(clicks, 2);
    const struct recommend_rank_options options = {.count = 1, .exclude_seen = true};
    struct recommend_ranked ranked;
    struct fixture fixture;
    fixture_open(&fixture);
    put(&fixture, 1, "rs");
    for (unsigned i = 0; i < 50; i++) {
        put(&fixture, 100 + i, i < 5 ? "pq" : "p");
    }
    world_ask(&fixture.world, &query, &options, &fixture.arena, &ranked);
    EXPECT(ranked.items[0].sku_hash == 's');
    fixture_close(&fixture);
}

TEST(votes, an_earlier_item_of_the_session_gains_the_boost_and_says_so)
{
    const uint64_t clicks[] = {'q', 'q', 'a'};
    const struct recommend_query query = query_of(clicks, 3);
    struct recommend_rank_options options = {.count = 10};
    struct recommend_ranked ranked;
    struct fixture fixture;
    fixture_open(&fixture);
    put(&fixture, 1, "ab");
    world_ask(&fixture.world, &query, &options, &fixture.arena, &ranked);
    EXPECT_EQ(ranked.item_count, 2);
    options.revisit_boost = 0.5;
    world_ask(&fixture.world, &query, &options, &fixture.arena, &ranked);
    EXPECT_EQ(ranked.item_count, 3);
    EXPECT(ranked.items[0].sku_hash == 'b' && ranked.items[1].sku_hash == 'q');
    EXPECT(fabs(ranked.items[1].score / ranked.items[0].score - 0.5 * 0.95) < 1e-12);
    EXPECT_EQ(ranked.items[1].reason_count, 1);
    EXPECT_EQ(ranked.items[1].reasons[0].kind, RECOMMEND_REASON_RECENTLY_VIEWED);
    EXPECT_EQ(ranked.items[1].reasons[0].evidence_count, 2);
    options.exclude_seen = true;
    world_ask(&fixture.world, &query, &options, &fixture.arena, &ranked);
    EXPECT_EQ(ranked.item_count, 1);
    fixture_close(&fixture);
}

TEST(votes, a_blend_keeps_the_finest_tie_break_of_a_source)
{
    struct recommend_ranked_item items[] = {{.sku_hash = 9, .score = 100 + ldexp(1, -36)},
                                            {.sku_hash = 1, .score = 100}};
    const struct recommend_ranked ranked = {items, 2}, none = {0};
    const struct blend_list lists[] = {{&ranked, 7, 0}, {&none, 1, 0}};
    struct recommend_ranked out;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t count = 1; count <= 2; count++) {
        EXPECT_OK(recommend_blend(
            lists, count, &(struct recommend_rank_options){.count = 2}, &arena, &out));
        EXPECT(out.items[0].sku_hash == 9);
    }
    arena_close(&arena);
}

static bool factor_is(enum recommend_source source, struct adapt_facts facts,
                      double wanted)
{
    return fabs(adapt_factor(source, &facts) - wanted) < 1e-9;
}

TEST(votes, weights_adapt_to_repeats_to_the_session_and_to_order)
{
    EXPECT(factor_is(RECOMMEND_SOURCE_BUY_AGAIN, (struct adapt_facts){0}, 1));
    EXPECT(factor_is(RECOMMEND_SOURCE_BUY_AGAIN, (struct adapt_facts){.repeat_share = .1},
                     51));
    EXPECT(factor_is(RECOMMEND_SOURCE_BUY_AGAIN, (struct adapt_facts){.repeat_share = 1},
                     60));
    EXPECT(factor_is(RECOMMEND_SOURCE_NEIGHBOURS, (struct adapt_facts){.clicks = 1}, 1));
    EXPECT(factor_is(RECOMMEND_SOURCE_NEIGHBOURS,
                     (struct adapt_facts){.clicks = 1, .history_seeds = 19}, 0.25));
    EXPECT(factor_is(RECOMMEND_SOURCE_WALK_THEN,
                     (struct adapt_facts){.walk_best = 4, .walk_then_best = 1}, 0.5));
    EXPECT(factor_is(RECOMMEND_SOURCE_WALK, (struct adapt_facts){.repeat_share = 1}, 1));
    EXPECT(fabs(adapt_walk_budget(0) - 1) + fabs(adapt_walk_budget(1) - 0.5) < 1e-9);
}

TEST(votes, an_override_adapts_only_if_it_says_so)
{
    struct placement_table table;
    struct problem problem;
    placement_table_init(&table);
    EXPECT(table.placements[PLACEMENT_FOR_YOU].adaptive);
    EXPECT_OK(placement_parse(slice_from_string("for-you=walk;session=adaptive,walk"),
                              &table, &problem));
    EXPECT(!table.placements[PLACEMENT_FOR_YOU].adaptive);
    EXPECT(table.placements[PLACEMENT_SESSION].adaptive);
    EXPECT_EQ(table.placements[PLACEMENT_SESSION].source_count, 2);
}

TEST(votes, a_bounded_content_query_keeps_the_rarest_tokens)
{
    struct degree_change changes[] = {{0, 1, 0, 40}, {0, 2, 0, 40}, {0, 3, 0, 90}};
    const uint64_t tokens[] = {1, 2, 3};
    const uint32_t reaches[][2] = {{170, 170}, {169, 89}, {50, 40}, {10, 10}};
    struct degree_table *degrees = degree_table_new();
    EXPECT_OK(degree_table_apply(
        degrees, 1,
        &(struct degree_delta){.whole = true, .changes = changes, .change_count = 3}));
    for (size_t i = 0; i < sizeof reaches / sizeof *reaches; i++) {
        struct content_query query = {.seeds = {{7, tokens, 3, 1}, {8, tokens, 2, 1}},
                                      .seed_count = 2,
                                      .reach = reaches[i][0]};
        content_query_bound(&query, degrees);
        EXPECT_EQ(query.reach, reaches[i][1]);
    }
    degree_table_free(degrees);
}

TEST(votes, integer_roots_are_exact_beside_every_square)
{
    struct rng rng;
    rng_init(&rng, 1);
    EXPECT(shared_root(0) == 0 && shared_root(~(shared_wide)0) == UINT64_MAX);
    for (unsigned i = 0; i < 10000; i++) {
        uint64_t root = rng_next(&rng) >> i % 64 | 1;
        shared_wide square = (shared_wide)root * root;
        EXPECT(shared_root(square) == root && shared_root(square - 1) == root - 1);
        EXPECT(shared_root(square + 2 * (shared_wide)root) == root);
    }
}
