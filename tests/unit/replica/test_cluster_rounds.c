/* SPDX-License-Identifier: Apache-2.0 */
/* Which proposals wait for a commit round that they can share, and for how long. */
#include "shard/base/feature_level.h"
#include "shard/base/sale.h"
#include "tests/lib/cluster_world.h"
#include "tests/lib/test.h"

static void lead_at(struct cluster_world *cluster, uint64_t shard_id, unsigned node)
{
    const unsigned leader = cluster_await_leader(cluster, shard_id);
    EXPECT(cluster_settle(cluster, shard_id));
    if (leader != node) {
        EXPECT_OK(host_transfer(cluster->nodes[leader].world.host, cluster->now, shard_id,
                                cluster_replica_id(cluster, node, shard_id)));
    }
    cluster_run_ms(cluster, 300);
    EXPECT_EQ(cluster_leader(cluster, shard_id), node);
}

/* Returns node 1, which leads both shards. */
static struct shard_world *open_led(struct cluster_world *cluster)
{
    struct shard_world *world = &cluster->nodes[1].world;
    cluster_open_at_level(cluster, 3, FEATURE_LEVEL_NEWEST);
    lead_at(cluster, WORLD_SKU_SHARD, 1);
    lead_at(cluster, WORLD_CUSTOMER_SHARD, 1);
    const struct inventory_command commands[] = {world_location_upsert(world, "L", 1),
                                                 world_sku_upsert(world, "A", 2),
                                                 world_adjust(world, "A", 9, 3)};
    for (size_t i = 0; i < 3; i++) {
        EXPECT_OK(cluster_apply(cluster, &commands[i], NULL));
    }
    return world;
}

/* No other node hears of it before the cluster's next step. */
static void submit(struct shard_world *world, struct world_call *call,
                   struct inventory_command command)
{
    world_call_init(call);
    world_call_add_sku(call, &command);
    world_propose(world, call, WORLD_SKU_SHARD);
    world_run(world);
}

static uint64_t sku_last_index(struct cluster_world *cluster)
{
    return cluster_status(cluster, 1, WORLD_SKU_SHARD).last_index;
}

TEST(cluster_rounds, an_entry_waits_for_another_shards_but_only_so_long)
{
    for (unsigned retires = 0; retires < 2; retires++) {
        struct cluster_world cluster;
        struct world_call tick, write;
        struct shard_world *world = open_led(&cluster);
        const uint64_t before = sku_last_index(&cluster);
        world_call_init(&tick);
        world_call_add_customer(&tick, &(struct customer_command){.kind = CUSTOMER_TICK});
        world_propose(world, &tick, WORLD_CUSTOMER_SHARD);
        world_run(world);
        submit(world, &write, world_adjust(world, "A", 1, 4));
        EXPECT_EQ(sku_last_index(&cluster), before);
        if (retires) {
            host_retire(world->host, WORLD_CUSTOMER_SHARD);
        } else {
            world_pass_ms(world, REPLICA_GATHER_US / 1000);
        }
        world_run(world);
        EXPECT_EQ(sku_last_index(&cluster), before + 1);
        cluster_run_ms(&cluster, 100);
        EXPECT(tick.done && write.done);
        world_call_close(&tick);
        world_call_close(&write);
        cluster_close(&cluster);
    }
}

/* Commits a hold for a buyer, and returns the acknowledgement that the buyer's shard would send. */
static struct inventory_command sell(struct cluster_world *cluster,
                                     struct shard_world *world)
{
    const struct inventory_hold_line line = {.sku_id = slice_from_string("A"),
                                             .location_id = slice_from_string("L"),
                                             .quantity = 1};
    struct inventory_command command = world_hold(world, &line, 60000, 5);
    struct world_call hold;
    struct buffer buyer = {0};
    sale_buyer_encode(&buyer, &(struct sale_buyer){.actor = {1, 1}});
    command.hold_create.buyer = buffer_slice(&buyer);
    submit(world, &hold, command);
    cluster_run_ms(cluster, 100);
    EXPECT_OK(hold.outcomes[0].status);
    const struct inventory_hold_id id = hold.outcomes[0].inventory.hold.hold_id;
    command = world_hold_change(world, INVENTORY_HOLD_COMMIT, id, 6);
    EXPECT_OK(cluster_apply(cluster, &command, NULL));
    world_call_close(&hold);
    buffer_close(&buyer);
    return (struct inventory_command){
        .kind = INVENTORY_SALE_ACK,
        .identity.anchor = id.anchor,
        .hold_message = {.hold_id = id, .version = UINT32_MAX}};
}

TEST(cluster_rounds, a_sales_acknowledgement_joins_the_next_entry_or_goes_alone_later)
{
    for (unsigned alone = 0; alone < 2; alone++) {
        struct cluster_world cluster;
        struct world_call ack, write;
        struct shard_world *world = open_led(&cluster);
        const struct inventory_command command = sell(&cluster, world);
        const uint64_t before = sku_last_index(&cluster);
        submit(world, &ack, command);
        cluster_run_ms(&cluster, REPLICA_DEFER_US / 1000 - CLUSTER_STEP_MS);
        EXPECT_EQ(sku_last_index(&cluster), before);
        if (alone) {
            world_call_init(&write);
            cluster_step(&cluster);
        } else {
            submit(world, &write, world_adjust(world, "A", 1, 7));
        }
        EXPECT_EQ(sku_last_index(&cluster), before + 1);
        cluster_run_ms(&cluster, 200);
        EXPECT_EQ(sku_last_index(&cluster), before + 1);
        EXPECT(ack.done);
        EXPECT_OK(ack.outcomes[0].status);
        world_call_close(&ack);
        world_call_close(&write);
        cluster_close(&cluster);
    }
}
