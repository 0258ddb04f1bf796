/* SPDX-License-Identifier: Apache-2.0 */
/* A learner never campaigns, so it remembers its last leader for ever. Its node must still reach the shard. */
#include "shard/raft/message.h"
#include "shard/replica/peer.h"
#include "tests/lib/test.h"
#include "tests/unit/runtime/runtime_world.h"

enum {
    SHARD_ID = 1,
    LEADER_ID = 7,
    LEARNER_ID = 20,
    OTHER_NODE = 9,
};

static struct runtime_world world;
static sem_t finished;
static enum status opened;
static _Atomic(bool) replied;
static bool removed; /* the directory no longer lists the learner */

static void on_send(void *context, const struct host_message *message)
{
    (void)context;
    if (message->to_replica_id == LEADER_ID && !atomic_exchange(&replied, true)) {
        sem_post(&finished);
    }
}

static void on_flush(void *context)
{
    (void)context;
}

static bool is_connected(void *context, uint64_t node_id)
{
    (void)context;
    return node_id == OTHER_NODE;
}

/* The status is final, so the test sees that the call got here. */
static enum status on_forward(void *context, uint64_t node_id, struct shard_call *call)
{
    (void)context;
    (void)call;
    return node_id == OTHER_NODE ? STATUS_OVERLOADED : STATUS_UNREACHABLE;
}

static uint64_t find_holder(void *context, uint64_t shard_id, uint64_t replica_id,
                            uint32_t attempt)
{
    (void)context;
    (void)shard_id;
    (void)attempt;
    return replica_id == LEARNER_ID && !removed ? 0 : OTHER_NODE;
}

static void on_opened(struct runtime_opening *opening, enum status status,
                      const struct problem *problem)
{
    (void)opening;
    (void)problem;
    opened = status;
    sem_post(&finished);
}

static void open_learner(struct runtime_task *task, struct moment now)
{
    static struct runtime_opening opening = {.shard = {.shard_id = SHARD_ID,
                                                       .replica_id = LEARNER_ID,
                                                       .range_epoch = 1,
                                                       .joins = true},
                                             .opened = on_opened};
    (void)task;
    (void)now;
    runtime_open(world.runtime, &opening);
}

static void on_taken(struct runtime_letters *letters)
{
    (void)letters;
    sem_post(&finished);
}

/* Returns when the learner has replied. */
static void deliver_heartbeat(void)
{
    struct buffer raft, peer;
    buffer_init(&raft);
    buffer_init(&peer);
    raft_message_encode(&(struct raft_message){.kind = RAFT_HEARTBEAT,
                                               .group_id = SHARD_ID,
                                               .from = LEADER_ID,
                                               .to = LEARNER_ID,
                                               .term = 2,
                                               .members_version = 2},
                        &raft);
    peer_encode(&peer, &(struct peer_message){.kind = PEER_RAFT,
                                              .shard_id = SHARD_ID,
                                              .from_replica_id = LEADER_ID,
                                              .to_replica_id = LEARNER_ID,
                                              .level = 1,
                                              .bytes = buffer_slice(&raft)});
    const struct host_message message = {.shard_id = SHARD_ID,
                                         .from_replica_id = LEADER_ID,
                                         .to_replica_id = LEARNER_ID,
                                         .bytes = buffer_slice(&peer)};
    struct runtime_letters_part part;
    struct runtime_letters letters = {
        .messages = &message, .message_count = 1, .parts = &part, .taken = on_taken};
    runtime_deliver(world.runtime, &letters);
    EXPECT(sem_wait(&finished) == 0);
    EXPECT(sem_wait(&finished) == 0);
    buffer_close(&raft);
    buffer_close(&peer);
}

static void expect_forwarding(void)
{
    static const struct runtime_network network = {on_send,    on_flush,    is_connected,
                                                   on_forward, find_holder, NULL};
    static struct runtime_task task = {.run = open_learner};
    struct runtime_call call;
    replied = false;
    EXPECT(sem_init(&finished, 0, 0) == 0);
    runtime_world_open(&world, 1, 1, 0);
    world.shards[0].replica_id = 0;
    world.network = &network;
    runtime_world_start(&world);
    runtime_post(world.runtime, 0, &task);
    EXPECT(sem_wait(&finished) == 0);
    EXPECT_OK(opened);
    deliver_heartbeat();

    runtime_call_init(&world, &call);
    call.query.kind = REPLICA_QUERY_MEMBERS;
    runtime_call_query(&call, SHARD_ID);
    EXPECT_OK(runtime_submit(world.runtime, &call.call));
    runtime_call_wait(&call);
    EXPECT_STATUS(call.call.status, STATUS_OVERLOADED);
    runtime_call_close(&call);
    runtime_world_stop(&world);
    runtime_world_close(&world);
}

TEST(forwarding, passes_a_learner_that_was_removed_before_its_snapshot)
{
    removed = true;
    expect_forwarding();
}

TEST(forwarding, passes_a_learner_that_waits_for_its_snapshot)
{
    removed = false;
    expect_forwarding();
}
