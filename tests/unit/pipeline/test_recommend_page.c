/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/page_reads.h"
#include "tests/unit/pipeline/flow_world.h"

TEST(page_reads, spare_a_later_part_the_context_and_the_session_search)
{
    static struct world world;
    static struct recommend_flow flow;
    static const struct ranker untrained;
    static const struct placement by_sessions = {
        .sources = {{RECOMMEND_SOURCE_NEIGHBOURS, 1, 0}}, .source_count = 1};
    struct recommend_page_part part = {0};
    struct buffer alone = {0}, shared = {0};
    world_init(&world, &(struct world_options){.customer_shards = 2, .sku_shards = 2});
    struct recommend_plan plan = world_plan_of(&world, PLACEMENT_SIMILAR);
    world_actor(&world, world_person_of(&world, true), &plan);
    plan.placement = &by_sessions;
    plan.count = 3;
    plan.ranker = &untrained;
    plan.seeds = world.hashes;
    plan.seed_count = 1;
    world_ask(&world, &plan, &flow);
    EXPECT(flow_reasons(&flow, RECOMMEND_REASON_NEIGHBOURS) > 0);
    world_canonical(flow.answer.items, flow.answer.count, &alone);

    plan.page = &part;
    plan.placement = placement_at(PLACEMENT_FOR_YOU);
    world_ask(&world, &plan, &flow);
    page_reads_keep(&part.reads, &flow, true, &world.arena);
    world.customers[0] = world.customers[1] = SHEDS;
    plan.placement = &by_sessions;
    world_ask(&world, &plan, &flow);
    world_canonical(flow.answer.items, flow.answer.count, &shared);
    EXPECT(slice_equal(buffer_slice(&shared), buffer_slice(&alone)));
    buffer_close(&alone);
    buffer_close(&shared);
    world_close(&world);
}
