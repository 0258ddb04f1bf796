/* SPDX-License-Identifier: Apache-2.0 */
/* Idle groups: fewer heartbeats, and failover as fast as without that. */
#include "shard/base/rng.h"
#include "tests/lib/cluster_world.h"
#include "tests/lib/test.h"

static unsigned quiet_replicas(struct cluster_world *cluster)
{
    unsigned count = 0;
    for (unsigned node = 1; node <= 3; node++) {
        for (uint64_t shard = 1; shard <= CLUSTER_SHARDS && cluster->nodes[node].up;
             shard++) {
            count += replica_is_quiet(cluster_replica(cluster, node, shard));
        }
    }
    return count;
}

/* One node leads both shards, so that one of them is the sentry. Returns that node. */
static unsigned open_idle(struct cluster_world *cluster, uint32_t feature_level)
{
    cluster_open_at_level(cluster, 3, feature_level);
    unsigned leader = cluster_await_leader(cluster, WORLD_SKU_SHARD);
    unsigned other = cluster_await_leader(cluster, WORLD_CUSTOMER_SHARD);
    EXPECT_OK(host_transfer(cluster->nodes[other].world.host, cluster->now,
                            WORLD_CUSTOMER_SHARD,
                            cluster_replica_id(cluster, leader, WORLD_CUSTOMER_SHARD)));
    cluster_run_ms(cluster, 4000);
    return leader;
}

static uint64_t terms(struct cluster_world *cluster, unsigned node)
{
    return cluster_status(cluster, node, WORLD_SKU_SHARD).term +
           cluster_status(cluster, node, WORLD_CUSTOMER_SHARD).term;
}

TEST(quiet, an_idle_group_sends_fewer_messages_from_feature_level_2_on)
{
    uint64_t messages[2];
    for (uint32_t level = 1; level <= 2; level++) {
        struct cluster_world cluster;
        unsigned leader = open_idle(&cluster, level);
        uint64_t delivered = cluster.delivered, before = terms(&cluster, leader);
        cluster_run_ms(&cluster, 60000);
        messages[level - 1] = cluster.delivered - delivered;
        EXPECT_EQ(quiet_replicas(&cluster), level == 1 ? 0 : 3);
        EXPECT_EQ(terms(&cluster, leader), before);
        cluster_close(&cluster);
    }
    EXPECT(messages[1] * 100 < messages[0] * 54);
}

TEST(quiet, a_dead_or_isolated_leader_is_replaced_within_two_seconds)
{
    for (unsigned round = 0; round < 12; round++) {
        struct cluster_world cluster;
        unsigned leader = open_idle(&cluster, FEATURE_LEVEL_2);
        cluster_run_ms(&cluster, (uint64_t)round * 50);
        EXPECT_EQ(quiet_replicas(&cluster), 3);
        if (round % 2 == 0) {
            cluster_kill(&cluster, leader);
        } else {
            cluster_isolate(&cluster, leader, true);
        }
        cluster_run_ms(&cluster, 2000);
        for (uint64_t shard = 1; shard <= CLUSTER_SHARDS; shard++) {
            unsigned next = cluster_leader(&cluster, shard);
            EXPECT(next != 0 && next != leader);
        }
        cluster_run_ms(&cluster, 500);
        for (uint64_t shard = 1; shard <= CLUSTER_SHARDS && round % 2 == 1; shard++) {
            EXPECT(cluster_status(&cluster, leader, shard).role != RAFT_LEADER);
        }
        cluster_close(&cluster);
    }
}

TEST(quiet, a_leader_that_restarts_at_once_is_replaced_as_fast)
{
    struct cluster_world cluster;
    unsigned leader = open_idle(&cluster, FEATURE_LEVEL_2);
    cluster_kill(&cluster, leader);
    EXPECT_OK(cluster_boot(&cluster, leader));
    cluster_run_ms(&cluster, 2000);
    EXPECT(cluster_leader(&cluster, WORLD_SKU_SHARD) != 0 &&
           cluster_leader(&cluster, WORLD_CUSTOMER_SHARD) != 0);
    cluster_close(&cluster);
}

TEST(quiet, lost_messages_start_no_election_and_writes_go_through)
{
    struct cluster_world cluster;
    struct rng rng;
    rng_init(&rng, 1);
    unsigned leader = open_idle(&cluster, FEATURE_LEVEL_2);
    uint64_t before = terms(&cluster, leader);
    cluster.chance = &rng;
    cluster.unlucky_percent = 15;
    for (uint64_t request = 1; request <= 20; request++) {
        struct inventory_command write =
            world_location_upsert(&cluster.nodes[1].world, "L", request);
        cluster_run_ms(&cluster, 5000);
        EXPECT_OK(cluster_apply(&cluster, &write, NULL));
    }
    cluster_expect_same(&cluster, WORLD_SKU_SHARD);
    EXPECT_EQ(terms(&cluster, leader), before);
    cluster_close(&cluster);
}

/* A learner is promoted only while its replies are fresh. */
TEST(quiet, a_group_with_a_learner_stays_awake)
{
    struct cluster_world cluster;
    unsigned leader = open_idle(&cluster, FEATURE_LEVEL_2);
    EXPECT_EQ(quiet_replicas(&cluster), 3);
    for (uint64_t shard = 1; shard <= CLUSTER_SHARDS; shard++) {
        EXPECT_OK(cluster_change(&cluster, shard, RAFT_DEMOTE, leader % 3 + 1));
    }
    cluster_run_ms(&cluster, 10000);
    for (uint64_t shard = 1; shard <= CLUSTER_SHARDS; shard++) {
        EXPECT(!replica_is_quiet(cluster_replica(&cluster, leader, shard)));
    }
    cluster_close(&cluster);
}
