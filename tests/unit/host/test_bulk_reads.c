/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/working_memory.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/test.h"

static void list_levels(struct shard_world *world, struct world_call *call)
{
    world_call_init(call);
    call->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                         .inventory.kind = INVENTORY_QUERY_LEVEL_LIST};
    world_read(world, call, WORLD_SKU_SHARD);
}

TEST(bulk_reads, wait_for_their_turn_while_writes_and_point_reads_go_on)
{
    struct shard_world world;
    struct world_call first, second;
    struct inventory_outcome outcome;
    world_open(&world);
    world_stock(&world, "A", 5);
    host_pace_reads(world.host);
    list_levels(&world, &first);
    list_levels(&world, &second);
    struct inventory_command adjust = world_adjust(&world, "A", 1, 100);
    EXPECT_OK(world_apply(&world, &adjust, &outcome));
    EXPECT_EQ(world_level(&world, "A").available, 6);
    EXPECT(!first.done);

    EXPECT(host_serve_paced(world.host, world.now));
    EXPECT(world_finish(&world));
    EXPECT(first.done && !second.done);
    EXPECT_EQ(first.answer.inventory.levels[0].available, 6);

    host_retire(world.host, WORLD_SKU_SHARD);
    EXPECT(!host_serve_paced(world.host, world.now));
    EXPECT(world_finish(&world));
    EXPECT_EQ(second.call.status, STATUS_NOT_LEADER);
    world_call_close(&first);
    world_call_close(&second);
    world_close(&world);
}

TEST(bulk_reads, a_large_answer_is_shed_while_memory_is_short)
{
    static struct slice ids[INVENTORY_QUERY_IDS_MAX];
    static const uint32_t counts[] = {1, INVENTORY_QUERY_IDS_MAX};
    struct shard_world world;
    world_open(&world);
    world_stock(&world, "A", 5);
    for (size_t i = 0; i < INVENTORY_QUERY_IDS_MAX; i++) {
        ids[i] = slice_from_string("A");
    }
    working_memory_set_limit(1);
    for (size_t i = 0; i < 2; i++) {
        struct world_call call;
        world_call_init(&call);
        arena_charge(&call.arena, NULL);
        call.query =
            (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                   .inventory = {.kind = INVENTORY_QUERY_SKU_BATCH,
                                                 .sku_ids = ids,
                                                 .sku_count = counts[i]}};
        world_read(&world, &call, WORLD_SKU_SHARD);
        world_run(&world);
        EXPECT_EQ(call.call.status, i == 0 ? STATUS_OK : STATUS_OVERLOADED);
        EXPECT_EQ(working_memory_used() == 0, i == 1);
        world_call_close(&call);
    }
    working_memory_set_limit(0);
    world_close(&world);
}
