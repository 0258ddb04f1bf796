/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ReadIndex in one round trip from any node. The node asks all replicas of a shard where their
 * logs stand. Take the most up-to-date log among the responses, in the sense of Raft's election
 * restriction. If a majority of that log's voters has responded, it could win an election, so it
 * holds every entry that was committed before the round began. All those entries are at or below
 *
 *   - the commit index of the leader of that log's last term, if it has responded, and
 *   - any commit index that has reached the end of that log.
 *
 * A replica that has applied so much is as current as the leader was when the round began. No
 * clock enters this argument. The second case needs no leader, so a shard without writes in
 * flight is confirmed by the fastest majority.
 *
 * Pure; any thread.
 */
#ifndef SOUK_SERVER_HOST_READ_INDEX_H
#define SOUK_SERVER_HOST_READ_INDEX_H

#include "shard/base/buffer.h"
#include "shard/replica/replica_position.h"

/* False: these responses prove nothing yet. The clock is the leader's; without it,
 * the others must agree within REPLICA_CLOCK_AHEAD_MS. */
MUST_USE bool read_index_of(const struct replica_position *const *heard, uint32_t count,
                            struct read_index *out_index);

/*
 * Between nodes, from feature level 2 on, as a host_message to replica 0:
 *
 *     kind u8 | asking node, asked node, round: varints | of a response, the position
 */
enum read_message_kind {
    READ_REQUEST = 1,
    READ_RESPONSE = 2,
};
enum {
    READ_MESSAGE_KINDS_END = 64, /* other messages between nodes start here */
};

struct read_message {
    enum read_message_kind kind;
    uint64_t asking_node_id;
    uint64_t asked_node_id;
    uint64_t round;
    struct replica_position position; /* READ_RESPONSE */
};

/* Appends. */
void read_message_encode(const struct read_message *message, struct buffer *out);
/* CHECKSUM: malformed, or of an unknown kind. */
MUST_USE enum status read_message_decode(struct slice bytes,
                                         struct read_message *out_message);

/* The nodes that have a replica of a shard, in the order in which reads prefer them. */
struct read_holders {
    uint64_t shard_id;
    uint32_t count;
    uint32_t reader_count; /* the first ones; they are no part of any majority */
    uint64_t node_ids[DIRECTORY_NODES_MAX];
};

/* As node `node_id` reads. Of the readers it uses only itself and the others of its group. */
void read_holders_of(const struct directory *directory, uint64_t shard_id,
                     uint64_t node_id, struct read_holders *out_holders);
/* Orders the holders of shards that are read together: `node_id` first, then as few other nodes as
 * a greedy set cover finds. Ties go to the next higher id, so that nodes spread their reads.
 * Readers stay in front. */
void read_holders_order(struct read_holders *shards, size_t count, uint64_t node_id);

#endif
