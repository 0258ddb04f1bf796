/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "server/pipeline/rerank.h"
#include "shard/base/memory.h"
#include "tests/unit/pipeline/flow_world.h"

struct shop {
    struct world world;
    struct recommend_plan plan;
    struct recommend_flow flow;
    struct forest forest;
    struct ranker ranker;
};

/* Its model reverses the hand-set ranking among the first eight, as far as it can. */
static struct shop *shop_open(unsigned shards, enum placement_name placement)
{
    struct shop *shop = memory_zalloc(sizeof *shop);
    world_init(&shop->world,
               &(struct world_options){.customer_shards = shards, .sku_shards = shards});
    shop->plan = world_plan_of(&shop->world, placement);
    world_actor(&shop->world, world_person_of(&shop->world, true), &shop->plan);
    for (uint32_t rank = 1; rank < 8; rank++) {
        struct tree *tree = &shop->forest.trees[shop->forest.tree_count++];
        memset(tree->thresholds, UINT8_MAX, sizeof tree->thresholds);
        tree->features[0] = FEATURE_BLEND_RANK;
        tree->thresholds[0] = feature_bin(rank);
        tree->features[1] = FEATURE_BLEND_RANK;
        tree->thresholds[1] = feature_bin(8);
        tree->leaves[1] = 2 * FOREST_UNIT;
    }
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        shop->ranker.forests[task] = &shop->forest;
    }
    for (unsigned i = 0; i < shop->world.sku_count; i++) {
        shop->world.stock[i] = 5;
    }
    return shop;
}

static void shop_close(struct shop *shop)
{
    world_close(&shop->world);
    free(shop);
}

static void shop_ask(struct shop *shop, bool learned, uint64_t out[static 10])
{
    shop->plan.ranker = learned ? &shop->ranker : NULL;
    world_ask(&shop->world, &shop->plan, &shop->flow);
    EXPECT_OK(shop->flow.status);
    expect_whole_coverage(&shop->flow);
    for (uint32_t i = 0; i < 10 && i < shop->flow.answer.count; i++) {
        const struct recommend_shown *shown = &shop->flow.answer.items[i];
        EXPECT(shown->score <= (i > 0 ? shown[-1].score : 1));
        out[i] = shown->item->sku_hash;
    }
}

TEST(ranker, it_reorders_session_and_for_you_alike_on_any_shards)
{
    const enum placement_name names[] = {PLACEMENT_SESSION, PLACEMENT_FOR_YOU};
    for (unsigned run = 0; run < 4; run++) {
        struct shop *shop = shop_open(run < 2 ? 1 : 8, names[run % 2]);
        uint64_t hand_set[10] = {0}, learned[10] = {0};
        shop_ask(shop, false, hand_set);
        shop_ask(shop, true, learned);
        for (unsigned i = 0; i < 10; i++) {
            EXPECT_EQ(learned[i], hand_set[i < 8 ? 7 - i : i]);
        }
        shop_close(shop);
    }
}

TEST(ranker, explicit_weights_and_other_placements_keep_their_order)
{
    struct placement own = *placement_at(PLACEMENT_SESSION);
    EXPECT_OK(placement_parse_sources(slice_from_string("neighbours"), &own,
                                      &(struct problem){0}));
    for (unsigned run = 0; run < 2; run++) {
        struct shop *shop = shop_open(2, PLACEMENT_ALSO_BOUGHT);
        uint64_t hand_set[10] = {0}, learned[10] = {0};
        shop->plan.placement = run == 0 ? &own : shop->plan.placement;
        shop_ask(shop, false, hand_set);
        shop_ask(shop, true, learned);
        EXPECT(memcmp(hand_set, learned, sizeof learned) == 0);
        EXPECT(shop->flow.candidates.sources.pool == NULL);
        shop_close(shop);
    }
}

TEST(ranker, its_further_candidates_obey_exclusions_and_stock)
{
    struct shop *shop = shop_open(2, PLACEMENT_FOR_YOU);
    uint64_t first[10] = {0}, second[10] = {0};
    shop_ask(shop, true, first);
    shop->world.stock[world_sku_of(&shop->world, first[0])] = 0;
    shop->plan.excluded = &first[1];
    shop->plan.excluded_count = 1;
    shop->plan.exclude_seen = true;
    shop->plan.count = 200;
    shop_ask(shop, true, second);
    EXPECT(!flow_shows(&shop->flow, first[0]) && !flow_shows(&shop->flow, first[1]));
    for (uint32_t i = 0; i < shop->world.context.click_count; i++) {
        EXPECT(!flow_shows(&shop->flow, shop->world.context.clicks[i]));
    }
    EXPECT_EQ(shop->flow.candidates.sources.pool->task, RANKER_DISCOVERY);
    shop_close(shop);
}

TEST(ranker, given_items_come_in_the_order_of_a_recommendation)
{
    struct shop *shop = shop_open(2, PLACEMENT_FOR_YOU);
    uint64_t shown[10] = {0}, ranked[10] = {0};
    shop_ask(shop, true, shown);
    const uint64_t given[] = {shown[6], shown[0], shown[3]};
    shop->plan.given = given;
    shop->plan.given_count = 3;
    shop_ask(shop, true, ranked);
    EXPECT(ranked[0] == shown[0] && ranked[1] == shown[3] && ranked[2] == shown[6]);
    shop_close(shop);
}
