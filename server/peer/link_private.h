/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of a link, shared by link.c and link_streams.c. */
#ifndef SOUK_SERVER_PEER_LINK_PRIVATE_H
#define SOUK_SERVER_PEER_LINK_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "server/peer/link.h"
#include "server/peer/peer_pending.h"
#include "server/peer/peer_queue.h"
#include "shard/base/assert.h"

#define PB(name) Souk__Internal__V1__##name

struct link_lane {
    struct peer_link *link;
    uint32_t number;
    struct peer_queue queue;
    struct buffer frame;
    struct rpc_stream *stream; /* NULL: closed */
    bool welcome;              /* the other side has said so */
    bool stuck;                /* the transport is full; `writable` follows */
    uint64_t retry_us;
    uint32_t failures; /* in a row */
};

struct peer_link {
    struct link_options options;
    pthread_mutex_t lock;
    pthread_cond_t ended;
    char address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    char name[SPEC_LABEL_BYTES_MAX + 1]; /* for the log; may be empty */
    bool stale; /* the channel is to be replaced, once it has no streams */
    bool closing;
    bool told_connected;
    bool told_refused;
    bool forwarded;          /* a call, since the last tick */
    bool spoke;              /* any frame, since a ping was last due */
    bool answered;           /* any call, since then */
    bool relays;             /* the process that welcomed a lane last can */
    struct build_info build; /* likewise */
    bool resting;            /* the last tick returned true */
    uint64_t instance;       /* of the process that welcomed a lane last; 0: not known */
    struct peer_clock clock; /* of that process */
    uint64_t ping_due_us;
    uint64_t pinged_us;     /* of the oldest ping that nothing has followed; 0: none */
    uint64_t relay_node_id; /* of a detour */
    _Atomic(struct peer_link *) diverted_to;
    struct rpc_channel *channel; /* NULL: none */
    struct link_lane lanes[PEER_LANES];
    struct link_lane greeter; /* link_greet's stream, which carries no frames */
    struct list guests;
    struct peer_pending pending;
    struct buffer request;
};

static inline void link_lock(struct peer_link *link)
{
    ASSERT(pthread_mutex_lock(&link->lock) == 0);
}

static inline void link_unlock(struct peer_link *link)
{
    pthread_mutex_unlock(&link->lock);
}

/* With the lock held. */
bool link_all_closed(const struct peer_link *link);
void link_give_back(struct peer_link *link, uint64_t now_us);
void link_want_ticks(struct peer_link *link);
void lane_flush(struct link_lane *lane);

#endif
