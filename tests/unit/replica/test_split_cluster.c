/* SPDX-License-Identifier: Apache-2.0 */
/* A freeze outlives elections and snapshots. */
#include "shard/replica/replica_split.h"
#include "tests/lib/cluster_world.h"
#include "tests/lib/test.h"

enum {
    SHARD = WORLD_CUSTOMER_SHARD,
    CALL_MS = 5000,
};

static enum status record(struct cluster_world *cluster, unsigned node, uint64_t number)
{
    char id[32];
    struct world_call call;
    (void)snprintf(id, sizeof id, "e%u", (unsigned)number);
    const struct customer_event event =
        world_event(id, number, "A", cluster->now.wall_ms);
    world_call_init(&call);
    world_call_add_customer(&call, &(struct customer_command){
                                       .kind = CUSTOMER_RECORD,
                                       .record = {.events = &event, .event_count = 1}});
    EXPECT(cluster_call(cluster, node, &call, SHARD, CALL_MS));
    enum status status = call.call.status;
    world_call_close(&call);
    return status;
}

/* Operation 0 asks the node's replica for its state alone. */
static struct freeze_state ask(struct cluster_world *cluster, unsigned node,
                               uint64_t operation, bool thaw)
{
    struct freeze_state state = {0};
    struct world_call call;
    world_call_init(&call);
    EXPECT_OK(replica_freeze_request(operation, thaw, &call.arena, &call.query));
    if (operation == 0) {
        call.query.message.method = REPLICA_METHOD_FREEZE_STATE;
    }
    EXPECT(cluster_call(cluster, node, &call, SHARD, CALL_MS));
    EXPECT_OK(call.call.status);
    EXPECT_OK(replica_freeze_response(call.answer.response, &call.arena, &state));
    world_call_close(&call);
    return state;
}

TEST(split_cluster, a_snapshot_carries_the_freeze)
{
    struct cluster_world cluster;
    bool installed = false;
    cluster_open(&cluster, 3);
    unsigned leader = cluster_await_leader(&cluster, SHARD);
    for (uint64_t number = 1; number <= 20; number++) {
        EXPECT_OK(record(&cluster, leader, number));
    }
    (void)ask(&cluster, leader, 1, false);
    for (unsigned i = 0; i < 6; i++) {
        cluster_run_ms(&cluster, 100);
        cluster_flush(&cluster, i % 3 + 1);
    }
    unsigned added = cluster_add(&cluster);
    EXPECT_OK(cluster_change(&cluster, SHARD, RAFT_ADD_LEARNER, added));
    for (unsigned i = 0; i < 300; i++) {
        cluster_step(&cluster);
        installed = installed || cluster_status(&cluster, added, SHARD).installing;
    }
    EXPECT(installed);
    EXPECT(ask(&cluster, added, 0, false).durable);
    cluster_expect_same(&cluster, SHARD);
    (void)ask(&cluster, leader, 1, true);
    cluster_run_ms(&cluster, 300);
    EXPECT_OK(record(&cluster, leader, 21));
    cluster_expect_same(&cluster, SHARD);
    EXPECT_EQ(cluster_status(&cluster, added, SHARD).customer.events, 21);
    cluster_close(&cluster);
}

/* The next leader gets a write as soon as it leads, with the freeze absent from its log,
 * uncommitted there, or applied. */
TEST(split_cluster, no_write_passes_a_freeze_whenever_its_leader_dies)
{
    unsigned frozen_trials = 0;
    for (unsigned steps = 0; steps < 8; steps++) {
        struct cluster_world cluster;
        unsigned next = 0;
        cluster_open(&cluster, 3);
        unsigned leader = cluster_await_leader(&cluster, SHARD);
        EXPECT_OK(record(&cluster, leader, 1));
        (void)ask(&cluster, leader, 1, false);
        for (unsigned i = 0; i < steps; i++) {
            cluster_step(&cluster);
        }
        cluster_kill(&cluster, leader);
        for (unsigned i = 0; i < 2000 && next == 0; i++) {
            cluster_step(&cluster);
            next = cluster_leader(&cluster, SHARD);
        }
        enum status status = record(&cluster, next, 2);
        EXPECT_OK(cluster_boot(&cluster, leader));
        cluster_expect_same(&cluster, SHARD);
        bool frozen = ask(&cluster, next, 0, false).frozen;
        frozen_trials += frozen;
        EXPECT(!frozen || status != STATUS_OK);
        for (unsigned node = 1; node <= 3; node++) {
            EXPECT_EQ(ask(&cluster, node, 0, false).frozen, frozen);
            EXPECT_EQ(cluster_status(&cluster, node, SHARD).customer.events,
                      1 + (status == STATUS_OK));
        }
        cluster_close(&cluster);
    }
    EXPECT(frozen_trials > 0);
}
