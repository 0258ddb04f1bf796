/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shard subscriptions: a node long-polls the leader of each data shard that it has no replica
 * of (shard/replica/change_feed.h). So every node has the degree vectors of all shards, hears
 * of every erasure, and can wake its watches. publisher.c is the leader's side.
 *
 * A subscription lasts until a new local replica has caught up with it. One that hears nothing
 * for RUNTIME_ORPHANED_TICKS_MAX expires, like a replica that is cut off: the shard then counts
 * against coverage. Needs feature level 2.
 *
 * Inside server/runtime only; everything here runs on the shard's loop.
 */
#ifndef SOUK_SERVER_RUNTIME_SUBSCRIPTION_H
#define SOUK_SERVER_RUNTIME_SUBSCRIPTION_H

#include "server/runtime/loop.h"
#include "shard/replica/change_feed.h"

enum {
    SUBSCRIPTION_WAIT_US = 500 * 1000, /* a leader without news responds after this */
    SUBSCRIPTION_PAUSE_US =
        10 * 1000, /* between polls, so that changes come in batches */
    SUBSCRIPTION_RETRY_US = 100 * 1000, /* after a poll has failed */
    SUBSCRIPTION_DEADLINE_US = 1500 * 1000,
    PUBLISHER_IDLE_US = 10 * 1000 * 1000, /* then a feed, or its snapshot, is freed */
};

struct runtime_place;
struct subscription_poll;

struct subscription {
    bool active; /* it, and no local replica, feeds this node's tables */
    struct change_cursor cursor;
    uint64_t index; /* of the shard, as far as it is known here; 0: not up to date */
    uint64_t expires_us;
    struct subscription_poll *poll; /* in flight; NULL: none, or it is ignored */
    struct runtime_timer timer;     /* of the next poll */
    struct list waiting;            /* local calls that wait for an index */
    struct hash128 *erased;         /* not yet taken; at most REPLICA_ERASED_MAX */
    size_t erased_count;
    size_t erased_capacity;
    bool erased_unknown;
};

struct publisher {
    struct change_feed feed;
    struct list polls; /* calls that wait for news */
    uint64_t polled_us;
    uint64_t snapshot_used_us;
};

/* Starts, expires or hands over the subscription as the shard's state requires. */
void subscription_tend(struct runtime_place *place, struct moment now);
void subscription_stop(struct runtime_place *place);
/* Ends the subscription if the local replica has caught up with it. */
void subscription_hand_over(struct runtime_place *place);
/* A watcher was added, so the next poll has to ask for every new index. */
void subscription_watched(struct runtime_place *place);
/* True: the call waits for this node to reach an index of the shard, and was taken. */
bool subscription_takes(struct runtime_place *place, struct shard_call *call);
/* Ends the calls whose index has come, or whose time is up. */
void subscription_serve(struct runtime_place *place, struct moment now);
enum replica_erased subscription_take_erased(struct subscription *subscription,
                                             struct hash128 *out_actor);
void subscription_close(struct subscription *subscription);

/* True: the call is a poll that this node can serve, and was taken. */
bool publisher_takes(struct runtime_place *place, struct moment now,
                     struct shard_call *call);
/* Ends the polls that have news or have waited long enough. At the end of a turn, once all
 * that was applied is in the feed. */
void publisher_serve(struct runtime_place *place, struct moment now);

#endif
