/* SPDX-License-Identifier: Apache-2.0 */
/* What host_reads.c and host_rounds.c share; stays in this directory. */
#ifndef SOUK_SERVER_HOST_HOST_READS_PRIVATE_H
#define SOUK_SERVER_HOST_HOST_READS_PRIVATE_H

#include "server/host/host_reads.h"
#include "server/host/shard_host_private.h"

/* What a round has proved. */
struct read_proof {
    uint64_t round;
    uint64_t covers_us;   /* it began after every request that arrived by then */
    int64_t wall_ms;      /* when it began */
    struct read_index at; /* index 0: nothing yet */
};

struct read_holder {
    uint64_t node_id;
    bool reader;
    bool chosen;    /* by reads_choose_majority */
    uint64_t asked; /* the newest round that it was asked for */
    uint64_t round; /* the newest that it has responded to, with this position */
    struct replica_position position;
    /* One request at a time is timed. */
    uint64_t probe_round; /* 0: none is in flight */
    uint64_t probe_us;
    bool slow;
};

struct read_shard {
    struct map_node node; /* by shard id */
    struct list all;
    struct list
        busy; /* in host_reads.busy while it has a round or calls, or wants a round */
    uint64_t shard_id;
    struct read_holder *holders;
    uint32_t holder_count;
    uint64_t leader_node_id; /* as last heard; 0: not known */

    uint64_t wanted_us; /* the next round has to cover it; 0: none is wanted */
    bool asking;        /* `newest` is in flight */
    bool failing; /* the last round proved nothing, so calls do not wait for the next */
    uint64_t begun_us; /* of `newest` */
    uint64_t widen_us; /* when `newest` asks the other holders; 0: it has asked all */
    uint64_t ask_all_until_us;
    uint64_t survey_us;
    struct read_proof newest;
    struct read_proof confirmed;
    struct read_proof applied; /* an earlier one, which the local replica has reached */
    uint64_t lagging_until_us;

    struct list unconfirmed; /* calls that wait for a round */
    struct list unapplied;   /* calls that wait for the local replica */
};

/* NULL: its holders were never set. */
struct read_shard *reads_find(const struct shard_host *host, uint64_t shard_id);
/* NULL: the node has no replica of the shard. */
struct read_holder *reads_holder(const struct read_shard *shard, uint64_t node_id);
/* Whether it usually responds within READS_PATIENCE_US, and is not overdue now. */
bool reads_holder_is_prompt(const struct read_holder *holder, struct moment now);
/* Sets `chosen` of all holders. */
void reads_choose_majority(struct host_reads *reads);
void reads_wake(struct shard_host *host, struct read_shard *shard);
/* Unless a round that began at most `slack_us` before `since_us` is confirmed or in flight. */
void reads_want_round(struct shard_host *host, struct read_shard *shard,
                      uint64_t since_us, uint64_t slack_us);
/* Moves on the calls in `unconfirmed` that need not or cannot wait any longer. */
void reads_route_confirmed(struct shard_host *host, struct read_shard *shard,
                           struct moment now);
/* Where host_take_read would have the call served, without taking it. Sets the call's read index,
 * and the node unless the call is for the leader. False: a round has to end first. */
bool reads_locate(struct shard_host *host, struct moment now, struct shard_call *call,
                  uint64_t *out_node_id);
uint64_t reads_calls_due_us(const struct shard_host *host,
                            const struct read_shard *shard);

#endif
