/* SPDX-License-Identifier: Apache-2.0 */
/* The flow at feature level 2: eligibility pushed down, and variants. */
#include "shard/base/feature_level.h"
#include "shard/base/rng.h"
#include "tests/unit/pipeline/flow_world.h"

enum {
    VARIANTS = 4, /* per product */
    LONG_US = 60000000,
};

static struct world worlds[2];
static struct recommend_flow flows[2];

static bool one_in(const void *context, const struct inventory_sku *sku)
{
    return hash64(sku->sku_id, 5) % *(const uint64_t *)context == 0;
}

static void shop_open(struct world *world, unsigned shards)
{
    world_init(world, &(struct world_options){.customer_shards = 1,
                                              .sku_shards = shards,
                                              .skus = WORLD_SKUS_MAX});
    for (unsigned i = 0; i < world->sku_count; i++) {
        world->sku[i].product_id = slice_from_string(world->ids[i - i % VARIANTS]);
        world->stock[i] = i % 3;
    }
}

static struct recommend_plan
narrow_plan(struct world *world, enum placement_name placement, const uint64_t *share)
{
    struct recommend_plan plan = world_plan_of(world, placement);
    plan.feature_level = FEATURE_LEVEL_2;
    plan.filter = one_in;
    plan.filter_context = share;
    plan.soft_us = plan.grace_us = world->now.monotonic_us + LONG_US;
    return plan;
}

/* The longest answer that the plan allows, and how many products can be in it. */
static uint32_t count_possible(const struct world *world,
                               const struct recommend_flow *flow, uint32_t *out_products)
{
    const struct recommend_plan *plan = &flow->plan;
    uint32_t of_brand[5] = {0};
    uint32_t count = 0;
    *out_products = 0;
    for (unsigned first = 0; first < world->sku_count; first += VARIANTS) {
        bool excluded = false;
        uint32_t before = count;
        for (uint32_t n = 0; n < flow->exclusions.skus.count; n++) {
            excluded =
                excluded ||
                world_sku_of(world, flow->exclusions.skus.hashes[n]) - first < VARIANTS;
        }
        for (unsigned i = first; i < first + VARIANTS && !excluded; i++) {
            count += world->stock[i] > 0 &&
                     one_in(plan->filter_context, &world->sku[i]) &&
                     (plan->diversity_group_items_max == 0 ||
                      of_brand[i % 5]++ < plan->diversity_group_items_max);
        }
        *out_products += count > before;
    }
    return count < plan->count ? count : plan->count;
}

static void expect_full(const struct world *world, const struct recommend_flow *flow)
{
    uint32_t products = 0;
    uint32_t possible = count_possible(world, flow, &products);
    EXPECT_OK(flow->status);
    EXPECT(coverage_fraction(&flow->coverage) >= 1.0);
    EXPECT(flow->answer.count == possible || (possible == 0 && flow->exclusions_relaxed));
    for (uint32_t i = 0; i < flow->answer.count; i++) {
        EXPECT(flow->answer.items[i].sellable);
        EXPECT(one_in(flow->plan.filter_context, flow->answer.items[i].stock->sku));
        for (uint32_t n = 0;
             n < i && i < products && flow->plan.diversity_group_items_max == 0; n++) {
            EXPECT(flow->answer.items[n].product != flow->answer.items[i].product);
        }
    }
}

TEST(recommend_eligible,
     answers_are_full_with_distinct_products_first_on_any_number_of_shards)
{
    static const uint64_t shares[] = {1, 3, 10, 40, 200, 100000};
    struct rng rng;
    rng_init(&rng, 21);
    shop_open(&worlds[0], 1);
    shop_open(&worlds[1], 5);
    for (unsigned round = 0; round < 150; round++) {
        struct buffer texts[2];
        struct rng same = rng;
        for (unsigned w = 0; w < 2; w++) {
            struct world *world = &worlds[w];
            rng = same;
            struct recommend_plan plan =
                narrow_plan(world, (enum placement_name)rng_below(&rng, WORLD_PLACEMENTS),
                            &shares[rng_below(&rng, sizeof shares / sizeof *shares)]);
            world_actor(world, (unsigned)rng_below(&rng, world->people_count), &plan);
            plan.count = 1 + (uint32_t)rng_below(&rng, round % 4 == 0 ? 200 : 20);
            plan.filter_narrows = rng_below(&rng, 2) == 0;
            plan.diversity = RECOMMEND_DIVERSITY_BRAND;
            plan.diversity_group_items_max = rng_below(&rng, 3) == 0 ? 2 : 0;
            world->candidates_per_shard =
                rng_below(&rng, 2) * (RECOMMEND_ELIGIBLE_MAX + 1);
            world_ask(world, &plan, &flows[w]);
            expect_full(world, &flows[w]);
            buffer_init(&texts[w]);
            world_canonical(flows[w].answer.items, flows[w].answer.count, &texts[w]);
            arena_reset(&world->arena);
        }
        EXPECT(slice_equal(slice_of(texts[0].data, texts[0].size),
                           slice_of(texts[1].data, texts[1].size)));
        buffer_close(&texts[0]);
        buffer_close(&texts[1]);
    }
    EXPECT(worlds[1].asks[RECOMMEND_ELIGIBLE] > 0 &&
           worlds[1].asks[RECOMMEND_LOOKUP] > 0);
    world_close(&worlds[0]);
    world_close(&worlds[1]);
}

TEST(recommend_eligible, an_answer_is_full_or_its_coverage_says_why_not_at_any_budget)
{
    static const uint64_t share = 20;
    struct world *world = &worlds[0];
    unsigned cut_short = 0;
    shop_open(world, 1);
    for (uint64_t soft_us = 500; soft_us < 40 * (uint64_t)WORLD_ANSWER_US;
         soft_us += 500) {
        for (uint32_t variant = 0; variant < 4; variant++) {
            uint32_t products = 0;
            struct recommend_plan plan = narrow_plan(world, PLACEMENT_TRENDING, &share);
            plan.feature_level = variant == 0 ? FEATURE_LEVEL_1 : FEATURE_LEVEL_2;
            plan.filter_narrows = variant == 2;
            world->candidates_per_shard = variant == 3 ? RECOMMEND_ELIGIBLE_MAX + 1 : 0;
            plan.soft_us = plan.grace_us = world->now.monotonic_us + soft_us;
            world_ask(world, &plan, &flows[0]);
            bool full =
                flows[0].answer.count == count_possible(world, &flows[0], &products);
            EXPECT_OK(flows[0].status);
            EXPECT(full || coverage_fraction(&flows[0].coverage) < 1.0);
            cut_short += !full;
            arena_reset(&world->arena);
        }
    }
    EXPECT(cut_short > 10 && flows[0].answer.count == flows[0].plan.count);
    world_close(world);
}

TEST(recommend_eligible, a_failed_shard_costs_its_own_items_and_coverage)
{
    static const enum behaviour faults[] = {DEAD, LATE, SHEDS};
    static const uint64_t share = 10;
    struct world *world = &worlds[0];
    shop_open(world, 4);
    for (unsigned round = 0; round < 6; round++) {
        struct recommend_plan plan = narrow_plan(world, PLACEMENT_FOR_YOU, &share);
        world_actor(world, world_person_of(world, true), &plan);
        plan.filter_narrows = round >= 3;
        world->skus[1] = faults[round % 3];
        world_ask(world, &plan, &flows[0]);
        EXPECT_EQ(flows[0].answer.count, plan.count);
        EXPECT_EQ((int)(coverage_fraction(&flows[0].coverage) * 100 + 0.5), 75);
    }
    world_close(world);
}

TEST(recommend_eligible, nothing_is_searched_when_an_indexed_filter_matches_nothing)
{
    static const uint64_t share = 100000;
    struct world *world = &worlds[0];
    shop_open(world, 4);
    struct recommend_plan plan = narrow_plan(world, PLACEMENT_TRENDING, &share);
    plan.filter_narrows = true;
    world_ask(world, &plan, &flows[0]);
    EXPECT_EQ(flows[0].answer.count, 0);
    EXPECT_EQ(world->asks[RECOMMEND_RANK] + world->asks[RECOMMEND_CATALOGUE], 0);
    EXPECT(!flow_asked(&flows[0], RECOMMEND_SOURCE_TRENDING));
    world_close(world);
}

TEST(recommend_eligible, level_1_does_not_spend_its_rounds_on_a_few_candidates_each)
{
    static const uint64_t share = 100000;
    struct world *world = &worlds[0];
    shop_open(world, 1);
    struct recommend_plan plan = narrow_plan(world, PLACEMENT_TRENDING, &share);
    plan.feature_level = FEATURE_LEVEL_1;
    plan.count = 1;
    world_ask(world, &plan, &flows[0]);
    EXPECT(flows[0].answer.dropped[DROP_FILTERED] > 200 &&
           flows[0].budget.phases[RECOMMEND_CATALOGUE].rounds > 0);
    EXPECT(coverage_fraction(&flows[0].coverage) >= 1.0);
    world_close(world);
}

TEST(recommend_eligible, level_1_sends_no_query_that_the_release_does_not_know)
{
    static const uint64_t share = 40;
    struct world *world = &worlds[0];
    shop_open(world, 4);
    const struct slice id = world->sku[0].sku_id;
    struct recommend_plan plan = narrow_plan(world, PLACEMENT_SIMILAR, &share);
    plan.feature_level = FEATURE_LEVEL_1;
    plan.filter_narrows = true;
    plan.seeds = world->hashes;
    plan.seed_ids = &id;
    plan.seed_count = 1;
    world_ask(world, &plan, &flows[0]);
    EXPECT(flows[0].answer.count > 0 && world->asks[RECOMMEND_CATALOGUE] > 0);
    EXPECT_EQ(flows[0].budget.slices + world->asks[RECOMMEND_LOOKUP], 0);
    world_close(world);
}
