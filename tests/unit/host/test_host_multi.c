/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/host_multi.h"

#include "server/host/host_reads.h"
#include "tests/lib/cluster_world.h"
#include "tests/lib/test.h"

enum {
    SKIPPED = -1,
    UNKNOWN_SHARD = 99,
};

struct fixture {
    struct cluster_world cluster;
    unsigned follower;
    uint64_t requests;
};

static void apply(struct fixture *fixture, struct inventory_command command)
{
    EXPECT_OK(cluster_apply(&fixture->cluster, &command, NULL));
}

/* Three nodes with 10 units of SKU A. */
static struct shard_world *fixture_open(struct fixture *fixture)
{
    struct cluster_world *cluster = &fixture->cluster;
    struct shard_world *world = &cluster->nodes[1].world;
    cluster_open(cluster, 3);
    apply(fixture, world_location_upsert(world, "L", 1));
    apply(fixture, world_sku_upsert(world, "A", 2));
    apply(fixture, world_adjust(world, "A", 10, 3));
    fixture->requests = 3;
    EXPECT(cluster_settle(cluster, WORLD_SKU_SHARD));
    fixture->follower = cluster_leader(cluster, WORLD_SKU_SHARD) % 3 + 1;
    for (unsigned node = 1; node <= 3; node++) {
        struct read_holders holders = {
            .shard_id = WORLD_SKU_SHARD, .count = 3, .node_ids = {1, 2, 3}};
        host_start_reads(cluster->nodes[node].world.host, node, node);
        read_holders_order(&holders, 1, node);
        host_set_holders(cluster->nodes[node].world.host, &holders);
    }
    cluster_run_ms(cluster, 50);
    return world;
}

/* The available units of A, read at the follower beside a shard that it lacks; or SKIPPED. */
static int64_t follower_reads(struct fixture *fixture, bool routed)
{
    struct cluster_world *cluster = &fixture->cluster;
    struct shard_host *host = cluster->nodes[fixture->follower].world.host;
    const uint64_t hash = hash64(slice_from_string("A"), WORLD_HASH_SEED);
    const struct replica_query query = {.kind = REPLICA_QUERY_INVENTORY,
                                        .inventory.kind = INVENTORY_QUERY_AVAILABILITY};
    struct multi_part parts[] = {
        {.shard_id = UNKNOWN_SHARD},
        {.shard_id = WORLD_SKU_SHARD, .sku_hashes = &hash, .sku_hash_count = 1}};
    struct multi_part *pointers[] = {&parts[0], &parts[1]};
    struct multi_read multi = {
        .parts = pointers, .part_count = 2, .answer_bytes_max = MULTI_ANSWER_BYTES_MAX};
    struct shard_call call;
    struct arena arena;
    bool applied = false;
    arena_init(&arena, NULL, 0, 0);
    multi_read_init_call(&call, fixture->follower, &query, &multi);
    call.arena = &arena;
    call.fresh.since_us = cluster->now.monotonic_us;
    if (routed) {
        host_prepare_reads(host, call.fresh.since_us);
        cluster_run_ms(cluster, 20);
    }
    while (routed && !host_multi_route(host, cluster->now, &call)) {
        cluster_step(cluster);
    }
    while (!host_multi_catch_up(host, cluster->now, &call, &applied)) {
        cluster_step(cluster);
    }
    for (unsigned steps = 1; !host_multi_serve(host, cluster->now, &call); steps++) {
        EXPECT(steps < 2);
    }
    host_multi_finish(&call);
    EXPECT_OK(call.status);
    EXPECT(parts[0].node_id == 0 && parts[0].outcome == MULTI_SKIPPED);
    int64_t units =
        parts[1].outcome == MULTI_SERVED ? parts[1].stock.items[0].available : SKIPPED;
    EXPECT(units == SKIPPED ||
           (parts[1].stamp.by_follower && parts[1].node_id == fixture->follower));
    arena_close(&arena);
    return units;
}

TEST(host_multi, a_follower_serves_every_acknowledged_write)
{
    struct fixture fixture;
    struct shard_world *world = fixture_open(&fixture);
    for (int64_t units = 11; units < 20; units++) {
        apply(&fixture, world_adjust(world, "A", 1, ++fixture.requests));
        EXPECT_EQ(follower_reads(&fixture, true), units);
    }
    cluster_close(&fixture.cluster);
}

TEST(host_multi, a_replica_that_cannot_prove_that_it_is_current_is_skipped)
{
    struct fixture fixture;
    struct shard_world *world = fixture_open(&fixture);
    EXPECT_EQ(follower_reads(&fixture, false), SKIPPED);
    EXPECT_EQ(follower_reads(&fixture, true), 10);
    cluster_isolate(&fixture.cluster, fixture.follower, true);
    apply(&fixture, world_adjust(world, "A", 1, ++fixture.requests));
    EXPECT_EQ(follower_reads(&fixture, true), SKIPPED);
    cluster_close(&fixture.cluster);
}
