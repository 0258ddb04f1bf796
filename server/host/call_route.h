/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a call goes next when an attempt has ended: to its submitter, to the node that
 * leads the shard, or, after a pause, to this node's own replica again, which will know
 * more by then. So a change of leaders within the deadline is not seen by who asked.
 *
 * An attempt may be repeated whatever became of it: reads change nothing, and every
 * command is decided once by its identity (the request id, the event id, a nonce). Calls
 * that came from another node are never sent on: their own node asks again.
 *
 * Pure: time is an argument.
 */
#ifndef SOUK_SERVER_HOST_CALL_ROUTE_H
#define SOUK_SERVER_HOST_CALL_ROUTE_H

#include "server/host/shard_call.h"

enum {
    CALL_PAUSE_FIRST_US = 5 * 1000, /* doubled with each attempt */
    CALL_PAUSE_MAX_US = 200 * 1000,
    /* A call that nobody waits for by a deadline gives up after so many. A try at a dead
     * leader counts twice, here and there: they have to outlast two elections, 4 s. */
    CALL_ATTEMPTS_WITHOUT_DEADLINE = 48,
    CALL_ATTEMPTS_DISK_FULL = 8, /* half a second */
    CALL_HOPS_TO_LEADER = 2, /* in a healthy cluster: to a replica, then to its leader */
    CALL_MARGIN_US = 2 * 1000, /* left of the deadline for the way back */
    /* Left of it when no leader is found, at most: who asked hears so before it has given up
     * by itself, and knows that nothing was done. */
    CALL_ANSWER_US = 50 * 1000,
    CALL_ANSWER_SHARE = 8, /* and of a short one such a part */
    /* A node that did not answer is passed over for so long, which outlasts an election. */
    CALL_SILENCE_US = 5 * 1000 * 1000,
    CALL_ATTEMPTS_IN_OUTAGE = 3,
};

enum call_next {
    CALL_NEXT_DONE,    /* to its submitter, behind call_route_end */
    CALL_NEXT_FORWARD, /* to node_id */
    CALL_NEXT_PAUSE,   /* ask this node's replica again at at_us */
};

struct call_step {
    enum call_next next;
    uint64_t node_id;
    uint64_t at_us;
};

/*
 * An attempt has ended as the call says: here, or at call->travel.sent_to. `node_id` is
 * this node. The call's status is changed when it is given up: QUORUM_LOST when no leader
 * was found in time, OUTCOME_UNKNOWN when an attempt may have been applied or the
 * deadline was too short to hear from the leader.
 */
struct call_step call_route_next(struct shard_call *call, uint64_t node_id,
                                 uint64_t now_us);

/*
 * A call goes back to its submitter, for whatever reason: a PROPOSE of which an earlier
 * attempt may have been applied is not refused for sure by what befell a later one. It is
 * OUTCOME_UNKNOWN, unless it is OK.
 */
void call_route_end(struct shard_call *call);

/* The answer of an attempt at another node came, and is not to be read (`status`): a
 * PROPOSE was taken there, OUTCOME_UNKNOWN. Another attempt may follow. */
void call_route_unread(struct shard_call *call, enum status status);

/* The node that last left a call to a shard unanswered. */
struct call_silence {
    uint64_t node_id; /* 0: none */
    uint64_t until_us;
};
void call_silence_note(struct call_silence *silence, uint64_t node_id, bool answered,
                       uint64_t now_us);
/* Whether to ask another holder of the shard instead. One call in each CALL_SILENCE_US still
 * goes to the node, because it may be back and the only one that leads. */
bool call_silence_skips(struct call_silence *silence, uint64_t node_id, uint64_t now_us);

/* Tells a shard that has lost its quorum from one that is electing a leader. */
struct call_outage {
    uint64_t since_us; /* when the first of the failed probes began; 0: none has failed */
    bool known;        /* they have failed for longer than elections take */
    bool silent;       /* one went unanswered, so calls would wait too */
};
/* A probe, which is a read that needs a quorum, has ended. */
void call_outage_note(struct call_outage *outage, enum status status, uint64_t begin_us,
                      uint64_t now_us, uint64_t elections_us);

#endif
