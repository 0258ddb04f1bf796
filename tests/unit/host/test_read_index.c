/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/read_index.h"

#include "tests/lib/test.h"

/* Replicas 1 to `voters` vote. */
static struct replica_position position_of(uint64_t replica_id, uint32_t voters,
                                           uint64_t last_term, uint64_t last_index,
                                           uint64_t commit_index)
{
    struct replica_position position = {.replica_id = replica_id,
                                        .last_index = last_index,
                                        .last_term = last_term,
                                        .commit_index = commit_index,
                                        .commit_term = last_term,
                                        .voter_count = voters};
    for (uint32_t i = 0; i < voters; i++) {
        position.voters[i] = i + 1;
    }
    return position;
}

/* 0: nothing is proved. */
static uint64_t index_of(struct replica_position first, struct replica_position second)
{
    const struct replica_position *heard[] = {&first, &second};
    struct read_index at = {0};
    return read_index_of(heard, 2, &at) ? at.index : 0;
}

static struct replica_position leading(struct replica_position position)
{
    position.leads = true;
    return position;
}

TEST(read_index, is_the_commit_index_of_a_leader_with_a_majority)
{
    const struct replica_position leader = leading(position_of(1, 3, 2, 50, 45));
    EXPECT_EQ(index_of(position_of(2, 3, 2, 52, 40), leader), 45);
    EXPECT_EQ(index_of(position_of(4, 3, 2, 50, 40), leader), 0); /* a learner */
    EXPECT_EQ(
        index_of(position_of(2, 5, 2, 50, 40), leading(position_of(1, 5, 2, 50, 45))), 0);
}

/* As when a node has rejoined under a new id, at its old address. */
TEST(read_index, counts_a_replica_that_responds_twice_once)
{
    EXPECT_EQ(index_of(position_of(2, 3, 2, 50, 50), position_of(2, 3, 2, 50, 50)), 0);
}

TEST(read_index, is_not_that_of_a_deposed_leader)
{
    const struct replica_position deposed = leading(position_of(1, 3, 2, 60, 45));
    EXPECT_EQ(index_of(deposed, position_of(2, 3, 3, 50, 46)), 0);
    EXPECT_EQ(index_of(deposed, position_of(2, 3, 3, 50, 50)), 50);
}

TEST(read_index, needs_no_leader_while_nothing_is_in_flight_and_clocks_agree)
{
    struct replica_position idle = position_of(2, 3, 2, 50, 50);
    EXPECT_EQ(index_of(idle, position_of(3, 3, 2, 50, 49)), 50);
    EXPECT_EQ(index_of(idle, position_of(3, 3, 2, 51, 50)), 0);
    idle.clock_ms = REPLICA_CLOCK_AHEAD_MS + 1;
    EXPECT_EQ(index_of(idle, position_of(3, 3, 2, 50, 49)), 0);
}

/* Replica 1 logged a smaller configuration that the next leader overwrote. */
TEST(read_index, counts_by_the_configuration_of_the_most_up_to_date_log)
{
    EXPECT_EQ(index_of(position_of(1, 3, 2, 41, 40), position_of(2, 4, 3, 41, 41)), 0);
}

TEST(read_message, has_fixed_bytes_and_refuses_every_prefix)
{
    static const uint8_t golden[] = {2, 7,  8, 0xac, 2, 1, 50, 2, 45,
                                     2, 44, 1, 1,    3, 1, 2,  3};
    struct read_message message = {.kind = READ_RESPONSE,
                                   .asking_node_id = 7,
                                   .asked_node_id = 8,
                                   .round = 300,
                                   .position = leading(position_of(1, 3, 2, 50, 45))};
    struct buffer bytes = {0};
    message.position.applied_index = 44;
    message.position.clock_ms = -1;
    read_message_encode(&message, &bytes);
    EXPECT_SLICE(buffer_slice(&bytes), slice_of(golden, sizeof golden));
    for (size_t size = 0; size < sizeof golden; size++) {
        EXPECT_STATUS(read_message_decode(slice_of(golden, size), &message),
                      STATUS_CHECKSUM);
    }
    message = (struct read_message){0};
    EXPECT_OK(read_message_decode(slice_of(golden, sizeof golden), &message));
    buffer_clear(&bytes);
    read_message_encode(&message, &bytes);
    EXPECT_SLICE(buffer_slice(&bytes), slice_of(golden, sizeof golden));
    bytes.data[13] = RAFT_VOTERS_MAX + 1;
    EXPECT_STATUS(read_message_decode(buffer_slice(&bytes), &message), STATUS_CHECKSUM);
    buffer_close(&bytes);
}

TEST(read_holders, prefer_this_node_and_then_the_fewest_others)
{
    struct read_holders shards[] = {{1, 3, 0, {2, 3, 1}},
                                    {2, 3, 0, {2, 3, 6}},
                                    {3, 3, 0, {4, 5, 6}},
                                    {4, 3, 0, {3, 6, 4}},
                                    {5, 0, 0, {0}}};
    read_holders_order(shards, 5, 1);
    EXPECT_EQ(shards[0].node_ids[0], 1);
    for (size_t i = 1; i < 4; i++) {
        EXPECT_EQ(shards[i].node_ids[0], 6);
    }
    EXPECT_EQ(shards[1].node_ids[1] + shards[1].node_ids[2], 2 + 3);
}

TEST(read_holders, of_equal_nodes_each_asks_its_successor)
{
    for (uint64_t node_id = 1; node_id <= 5; node_id += 2) {
        struct read_holders shard = {1, 3, 0, {2, 4, 6}};
        read_holders_order(&shard, 1, node_id);
        EXPECT_EQ(shard.node_ids[0], node_id + 1);
    }
}
