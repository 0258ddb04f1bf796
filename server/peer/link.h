/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The way to one other node: a channel and its lanes, each a stream with a bounded queue
 * of its own, opened again by itself (with a growing pause) whenever it ends. The wire part
 * is here; what waits and in which portions is peer_queue's and peer_pending's.
 *
 * While a lane is closed its messages are dropped (replicas say them again) and calls are
 * UNREACHABLE (they are asked again); nothing ever waits for a node that is gone.
 *
 * A connection that drops packets stays open for a long time, so a link that has had no response
 * for a while sends a ping: an empty call, which every release answers with an error.
 *
 * Threads: any; a lock for each link. Callbacks of streams come on the client's thread.
 */
#ifndef SOUK_SERVER_PEER_LINK_H
#define SOUK_SERVER_PEER_LINK_H

#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>

#include "proto/rpc/rpc_channel.h"
#include "server/peer/peers.h"
#include "server/runtime/runtime.h"
#include "shard/base/list.h"
#include "shard/base/peer_clock.h"

/* On the wire: a number, once landed, never changes. */
enum peer_lane {
    PEER_LANE_CONTROL = 0,  /* votes, heartbeats, replies, ReadIndex */
    PEER_LANE_ENTRIES = 1,  /* appends */
    PEER_LANE_SNAPSHOT = 2, /* parts of snapshots, as fast as their receiver asks */
    PEER_LANE_CALLS = 3,    /* calls there, answers back */
    PEER_LANES = 4,
};

enum {
    LINK_RETRY_FIRST_US = 100 * 1000,
    LINK_RETRY_MAX_US = 2000 * 1000,
    /* Silence after a ping from which the link no longer works: the longer of the two. */
    LINK_SILENCE_US = 900 * 1000,
    LINK_SILENCE_TICKS = 9,
    LINK_SHARED_BYTES_MAX = 64 << 10,
};

struct link_options {
    const struct settings *settings;
    const struct peers_identity *identity; /* of this node; outlives the link */
    struct rpc_client *client;
    const struct rpc_tls *tls; /* NULL: plain text */
    struct runtime *runtime;
    sem_t *wake;       /* of the thread that ticks it */
    uint64_t instance; /* of this process */
    uint64_t node_id;  /* the other one */
    bool detour;       /* it goes through a relay; see link_redirect */
};

struct peer_link;

struct peer_link *link_new(const struct link_options *options);
/* After link_close. */
void link_free(struct peer_link *link);
/* Cuts the streams and waits for their end, gives pending calls back UNREACHABLE, and
 * opens nothing any more. Not on the client's thread. */
void link_close(struct peer_link *link);
uint64_t link_node_id(const struct peer_link *link);
/* What the log calls the node. */
void link_set_name(struct peer_link *link, const char *name);
void link_name(struct peer_link *link, char out[static SPEC_LABEL_BYTES_MAX + 1]);
/* Where the node is reached from now on. */
void link_set_address(struct peer_link *link, const char *address);
void link_address(struct peer_link *link,
                  char out[static DIRECTORY_ADDRESS_BYTES_MAX + 1]);
/* This process speaks for the node now. Streams to an earlier one are cut: if its host died,
 * nothing else would end them soon. */
void link_set_instance(struct peer_link *link, uint64_t instance);
bool link_is_at(struct peer_link *link, const char *address);
/* The node has shown that it is there: the next tick opens what is closed, without a pause. */
void link_hurry(struct peer_link *link);

/* Opens what is closed and due, gives late calls back, sends pings; about every 50 ms.
 * True: it is connected and unused, and needs a tick only for pings until it posts `wake`. */
bool link_tick(struct peer_link *link, uint64_t now_us);
/* Both only queue; link_flush sends. */
void link_send(struct peer_link *link, const struct host_message *message);
/* UNREACHABLE, OVERLOADED. */
MUST_USE enum status link_forward(struct peer_link *link, struct shard_call *call,
                                  uint64_t now_us);
void link_flush(struct peer_link *link);
/* All lanes are open, and were welcomed. */
bool link_connected(struct peer_link *link);

struct link_state {
    bool works;  /* it is connected, and the node responds */
    bool failed; /* its last attempt to connect has ended */
    bool relays; /* the node can be a relay, and chooses its own */
    struct peer_clock clock;
    bool heartbeats; /* the node keeps its own link to this one busy; 0.1 does not */
};
struct link_state link_state(struct peer_link *link, uint64_t now_us);
/* Of the process that welcomed it last. */
struct build_info link_build(struct peer_link *link);

/* Ends the streams, and with them the pending calls, and connects again. */
void link_reconnect(struct peer_link *link);
/* Reconnects a detour through the relay at this address; with "" it stays closed. */
void link_redirect(struct peer_link *link, uint64_t relay_node_id, const char *address);
/* From now on link_current returns `detour`; NULL: the link itself again. */
void link_divert(struct peer_link *link, struct peer_link *detour);
struct peer_link *link_current(struct peer_link *link);
/* Sends the handshake once more, on a stream that then ends. */
void link_greet(struct peer_link *link);

/* A relayed stream on a link's connection. It is cancelled when the link's own streams are. */
struct link_guest {
    struct list node;
    struct rpc_stream *stream;
};
struct souk__internal__v1__peer_service__talk__callbacks;
/* False unless the link works. link_guest_done is to be called from the stream's `done`. */
MUST_USE bool
link_guest_open(struct peer_link *link, struct link_guest *guest, uint64_t now_us,
                const struct souk__internal__v1__peer_service__talk__callbacks *callbacks,
                void *user);
void link_guest_done(struct peer_link *link, struct link_guest *guest);

#endif
