/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/host_reads.h"

#include "tests/lib/cluster_world.h"
#include "tests/lib/test.h"

enum {
    SECOND_US = 1000 * 1000,
    TO_LEADER = -1,
};

struct fixture {
    struct cluster_world cluster;
    unsigned leader, follower;
    uint64_t requests;
};

static void add_stock(struct fixture *fixture, int64_t units)
{
    struct inventory_command command =
        world_adjust(&fixture->cluster.nodes[1].world, "A", units, ++fixture->requests);
    EXPECT_OK(cluster_apply(&fixture->cluster, &command, NULL));
}

static void set_holders(struct fixture *fixture, unsigned node,
                        struct read_holders holders)
{
    struct shard_host *host = fixture->cluster.nodes[node].world.host;
    host_start_reads(host, node, node);
    read_holders_order(&holders, 1, node);
    host_set_holders(host, &holders);
}

/* Three nodes with 10 units of SKU A. */
static void fixture_open(struct fixture *fixture)
{
    struct cluster_world *cluster = &fixture->cluster;
    cluster_open(cluster, 3);
    const struct inventory_command commands[] = {
        world_location_upsert(&cluster->nodes[1].world, "L", 1),
        world_sku_upsert(&cluster->nodes[1].world, "A", 2)};
    EXPECT_OK(cluster_apply(cluster, &commands[0], NULL));
    EXPECT_OK(cluster_apply(cluster, &commands[1], NULL));
    fixture->requests = 2;
    add_stock(fixture, 10);
    EXPECT(cluster_settle(cluster, WORLD_SKU_SHARD));
    fixture->leader = cluster_leader(cluster, WORLD_SKU_SHARD);
    fixture->follower = fixture->leader % 3 + 1;
    for (unsigned node = 1; node <= 3; node++) {
        set_holders(fixture, node,
                    (struct read_holders){WORLD_SKU_SHARD, 3, 0, {1, 2, 3}});
    }
    cluster_run_ms(cluster, 50);
}

static void read_begin(struct fixture *fixture, unsigned node,
                       struct call_freshness fresh, struct world_call *call)
{
    static const struct slice sku = {(const uint8_t *)"A", 1},
                              location = {(const uint8_t *)"L", 1};
    world_call_init(call);
    call->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                         .inventory = {.kind = INVENTORY_QUERY_LEVEL,
                                                       .sku_ids = &sku,
                                                       .sku_count = 1,
                                                       .location_ids = &location,
                                                       .location_count = 1}};
    call->call.fresh = fresh;
    call->call.fresh.since_us =
        fresh.since_us != 0 ? fresh.since_us : fixture->cluster.now.monotonic_us;
    world_read(&fixture->cluster.nodes[node].world, call, WORLD_SKU_SHARD);
}

static void read_await(struct fixture *fixture, const struct world_call *call,
                       unsigned ms)
{
    for (unsigned passed = 0; !call->done && passed < ms; passed += CLUSTER_STEP_MS) {
        cluster_step(&fixture->cluster);
    }
    EXPECT(call->done);
}

/* The available units as the follower serves them within `ms`, or TO_LEADER. */
static int64_t follower_reads(struct fixture *fixture, struct call_freshness fresh,
                              unsigned ms)
{
    struct world_call call;
    int64_t units = TO_LEADER;
    read_begin(fixture, fixture->follower, fresh, &call);
    read_await(fixture, &call, ms);
    if (call.call.status == STATUS_OK) {
        EXPECT(call.call.stamp.by_follower);
        units = call.answer.inventory.levels[0].available;
    } else {
        EXPECT_STATUS(call.call.status, STATUS_NOT_LEADER);
        EXPECT_EQ(call.call.travel.read_index.index, 0);
    }
    world_call_close(&call);
    return units;
}

static const struct call_freshness strong = {0};

TEST(host_reads, a_follower_serves_an_acknowledged_write_without_waiting_for_a_heartbeat)
{
    struct fixture fixture;
    fixture_open(&fixture);
    for (int64_t units = 11; units < 25; units++) {
        add_stock(&fixture, 1);
        EXPECT_EQ(follower_reads(&fixture, strong, 40), units);
    }
    cluster_close(&fixture.cluster);
}

TEST(host_reads, a_later_stage_of_a_request_needs_no_other_node)
{
    struct fixture fixture;
    fixture_open(&fixture);
    struct call_freshness request = {.since_us = fixture.cluster.now.monotonic_us};
    host_prepare_reads(fixture.cluster.nodes[fixture.follower].world.host,
                       request.since_us);
    cluster_run_ms(&fixture.cluster, 40);
    cluster_isolate(&fixture.cluster, fixture.follower, true);
    EXPECT_EQ(follower_reads(&fixture, request, 10), 10);
    EXPECT_EQ(follower_reads(&fixture, strong, 300), TO_LEADER);
    EXPECT_EQ(follower_reads(&fixture, strong, 10), TO_LEADER); /* it waits only once */
    cluster_isolate(&fixture.cluster, fixture.follower, false);
    cluster_run_ms(&fixture.cluster, 2500);
    EXPECT_EQ(follower_reads(&fixture, strong, 40), 10);
    cluster_close(&fixture.cluster);
}

TEST(host_reads, followers_serve_an_idle_shard_while_its_leader_is_silent)
{
    struct fixture fixture;
    fixture_open(&fixture);
    cluster_isolate(&fixture.cluster, fixture.leader, true);
    EXPECT_EQ(follower_reads(&fixture, strong, 40), 10);
    cluster_close(&fixture.cluster);
}

/* How many more messages the nodes exchange during twenty reads than without them. */
static uint64_t messages_of_twenty_reads(struct fixture *fixture)
{
    struct cluster_world *cluster = &fixture->cluster;
    uint64_t before = cluster->delivered;
    cluster_run_ms(cluster, 1000);
    uint64_t idle = cluster->delivered - before;
    for (unsigned i = 0; i < 20; i++) {
        struct world_call call;
        read_begin(fixture, fixture->follower, strong, &call);
        cluster_run_ms(cluster, 50);
        EXPECT(call.done && call.call.status == STATUS_OK);
        world_call_close(&call);
    }
    return cluster->delivered - before - 2 * idle;
}

TEST(host_reads, an_idle_shard_asks_only_a_majority)
{
    struct fixture fixture;
    fixture_open(&fixture);
    cluster_run_ms(&fixture.cluster, 3000);
    /* A request and a response each; asking both other nodes would take 80. */
    uint64_t messages = messages_of_twenty_reads(&fixture);
    EXPECT(messages >= 30 && messages <= 56);
    cluster_close(&fixture.cluster);
}

TEST(host_reads, a_round_asks_the_other_node_when_the_chosen_one_is_silent)
{
    for (unsigned step = 1; step <= 2; step++) {
        struct fixture fixture;
        fixture_open(&fixture);
        cluster_run_ms(&fixture.cluster, 500);
        EXPECT_EQ(follower_reads(&fixture, strong, 40), 10);
        cluster_run_ms(&fixture.cluster, 150);
        cluster_isolate(&fixture.cluster, (fixture.follower + step - 1) % 3 + 1, true);
        EXPECT_EQ(follower_reads(&fixture, strong, 70), 10);
        cluster_close(&fixture.cluster);
    }
}

TEST(host_reads, a_write_that_only_the_other_nodes_have_is_never_missed)
{
    for (unsigned step = 1; step <= 2; step++) {
        struct fixture fixture;
        fixture_open(&fixture);
        unsigned lagging = (fixture.follower + step - 1) % 3 + 1;
        cluster_run_ms(&fixture.cluster, 500);
        EXPECT_EQ(follower_reads(&fixture, strong, 40), 10);
        fixture.cluster.nodes[lagging == fixture.leader ? fixture.follower : lagging]
            .hung = true;
        add_stock(&fixture, 1);
        EXPECT_EQ(follower_reads(&fixture, strong, 100),
                  lagging == fixture.leader ? TO_LEADER : 11);
        cluster_close(&fixture.cluster);
    }
}

TEST(host_reads, a_lagging_replica_yields_to_the_leader_and_then_to_another_replica)
{
    struct fixture fixture;
    struct world_call call;
    fixture_open(&fixture);
    fixture.cluster.nodes[fixture.follower].hung = true;
    add_stock(&fixture, 1);
    EXPECT_EQ(follower_reads(&fixture, strong, 70), TO_LEADER);
    read_begin(&fixture, fixture.follower, strong, &call);
    read_await(&fixture, &call, 40);
    EXPECT_STATUS(call.call.status, STATUS_NOT_LEADER);
    EXPECT(call.call.leader_node_id != 0 && call.call.leader_node_id != fixture.follower);
    EXPECT_EQ(
        call.call.travel.read_index.index,
        cluster_status(&fixture.cluster, fixture.leader, WORLD_SKU_SHARD).commit_index);
    world_call_close(&call);
    /* A stale read does not wait for the index that the replica lacks. */
    EXPECT_EQ(
        follower_reads(&fixture, (struct call_freshness){.staleness_us = SECOND_US}, 10),
        10);
    cluster_close(&fixture.cluster);
}

TEST(host_reads, a_hedge_goes_to_another_replica)
{
    struct fixture fixture;
    struct world_call call;
    fixture_open(&fixture);
    read_begin(&fixture, fixture.follower, (struct call_freshness){.second_choice = true},
               &call);
    read_await(&fixture, &call, 40);
    EXPECT_STATUS(call.call.status, STATUS_NOT_LEADER);
    EXPECT(call.call.travel.read_index.index != 0 &&
           call.call.leader_node_id != fixture.follower);
    world_call_close(&call);
    cluster_close(&fixture.cluster);
}

TEST(host_reads, a_cut_off_replica_serves_stale_reads_only_within_their_bound)
{
    const struct call_freshness stale = {.staleness_us = UINT64_C(5) * SECOND_US};
    struct fixture fixture;
    fixture_open(&fixture);
    cluster_run_ms(&fixture.cluster, 10000); /* without any read */
    cluster_isolate(&fixture.cluster, fixture.follower, true);
    add_stock(&fixture, 1);
    cluster_run_ms(&fixture.cluster, 2000);
    EXPECT_EQ(follower_reads(&fixture, stale, 10), 10);
    cluster_run_ms(&fixture.cluster, 3000);
    EXPECT_EQ(follower_reads(&fixture, stale, 10), TO_LEADER);
    cluster_close(&fixture.cluster);
}

TEST(host_reads, time_that_a_suspended_machine_missed_counts_as_staleness)
{
    const struct call_freshness stale = {.staleness_us = UINT64_C(60) * SECOND_US};
    struct fixture fixture;
    fixture_open(&fixture);
    cluster_isolate(&fixture.cluster, fixture.follower, true);
    EXPECT_EQ(follower_reads(&fixture, stale, 10), 10);
    fixture.cluster.now.wall_ms += 60000;
    cluster_step(&fixture.cluster);
    EXPECT_EQ(follower_reads(&fixture, stale, 300), TO_LEADER);
    cluster_close(&fixture.cluster);
}

TEST(host_reads, a_hold_that_is_overdue_is_left_to_the_leader)
{
    const struct inventory_hold_line line = {.sku_id = slice_from_string("A"),
                                             .location_id = slice_from_string("L"),
                                             .quantity = 1};
    struct fixture fixture;
    fixture_open(&fixture);
    struct inventory_command hold =
        world_hold(&fixture.cluster.nodes[1].world, &line, 1000, 100);
    EXPECT_OK(cluster_apply(&fixture.cluster, &hold, NULL));
    cluster_run_ms(&fixture.cluster, 700);
    EXPECT_EQ(follower_reads(&fixture, strong, 40), 9);
    cluster_isolate(&fixture.cluster, fixture.leader, true);
    cluster_run_ms(&fixture.cluster, 400);
    EXPECT_EQ(follower_reads(&fixture, strong, 40), TO_LEADER);
    cluster_close(&fixture.cluster);
}
