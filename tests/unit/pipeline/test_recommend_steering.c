/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "shard/base/rng.h"
#include "shard/merchandising/placements.h"
#include "shard/recommend/blend.h"
#include "tests/unit/merchandising/document_json.h"
#include "tests/unit/pipeline/flow_world.h"

/* Most SKUs sell one a day, so their stock is their cover. */
static int64_t daily(struct demand_source *source, uint64_t sku_hash,
                     struct demand_places at)
{
    (void)source;
    (void)at;
    return sku_hash % 7 == 0 ? ITEM_DEMAND_UNKNOWN : ITEM_DEMAND_ONE;
}

static int64_t stock_shown(const struct recommend_flow *flow)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < flow->answer.count; i++) {
        sum += flow->answer.items[i].stock->available;
    }
    return sum;
}

static void expect_within_bound(const struct recommend_flow *plain,
                                const struct recommend_flow *steered, double loss)
{
    double before = 0, after = 0;
    EXPECT_EQ(steered->answer.count, plain->answer.count);
    for (uint32_t i = 0; i < plain->answer.count; i++) {
        const struct recommend_shown *was = &plain->answer.items[i],
                                     *is = &steered->answer.items[i];
        EXPECT(is->item->tier == was->item->tier);
        EXPECT(blend_relevance(is->item) >=
               (1 - loss) * blend_relevance(was->item) - 1e-12);
        EXPECT(i == 0 || is->score <= is[-1].score);
        EXPECT(is->verdict.steered * (is->stock->available - 20) >= 0);
        before += blend_relevance(was->item);
        after += blend_relevance(is->item);
    }
    double reported = steered_loss(steered->verdicts.steered);
    EXPECT(reported <= loss && (before <= 0 || reported >= 1 - after / before - 1e-9));
}

TEST(recommend_steering, every_position_keeps_its_share_of_the_relevance)
{
    static const char *const bases[] = {"for-you", "trending", "also-bought", "session"};
    static struct recommend_flow plain, steered;
    struct world world;
    struct rng rng;
    int64_t stock_before = 0, stock_after = 0;
    rng_init(&rng, 36);
    world_init(&world, &(struct world_options){.customer_shards = 2, .sku_shards = 3});
    struct demand_source demand = {.daily = daily, .hash_seed = world.map.hash_seed};
    for (unsigned round = 0; round < 200; round++) {
        double loss = (double)(1 + rng_below(&rng, 9)) / 10;
        struct problem problem;
        char json[256];
        (void)snprintf(json, sizeof json,
                       "{'placements': [{'name': 's', 'extends': '%s', 'steering': "
                       "{'maxRelevanceLoss': %.1f}}]}",
                       bases[round % 4], loss);
        for (unsigned i = 0; i < world.sku_count; i++) {
            world.stock[i] =
                1 + (int64_t)rng_below(&rng, rng_below(&rng, 2) == 0 ? 9 : 99);
        }
        struct recommend_plan plan = world_plan_of(&world, PLACEMENT_SESSION);
        world_actor(&world, round, &plan);
        plan.merchandising = document_with_demand(json, &demand, &problem);
        plan.feature_level = FEATURE_LEVEL_3;
        plan.placement =
            &merchandising_placement(plan.merchandising, bases[round % 4])->placement;
        world_ask(&world, &plan, &plain);
        plan.placement = &merchandising_placement(plan.merchandising, "s")->placement;
        world_ask(&world, &plan, &steered);
        expect_within_bound(&plain, &steered, loss);
        stock_before += stock_shown(&plain);
        stock_after += stock_shown(&steered);
        merchandising_unpin(plan.merchandising);
    }
    EXPECT(stock_after > stock_before * 5 / 4);
    world_close(&world);
}
