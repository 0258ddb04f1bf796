/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/relay.h"

#include <stdlib.h>
#include <string.h>

#include "proto/souk/internal/v1/peer.grpc-c.h"
#include "server/peer/peers_private.h"
#include "server/peer/window_updates.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

#define PB(name) Souk__Internal__V1__##name

struct relay_direction {
    struct rpc_stream *from;
    struct rpc_stream *to;
    unsigned window;        /* of `from` */
    struct rpc_taken *held; /* did not fit into `to`; `from` is paused meanwhile */
};

struct relay {
    pthread_mutex_t lock;
    unsigned open_streams;
    struct peer_link *link;
    struct link_guest guest;
    struct relay_direction requests;
    struct relay_direction responses;
};

static void relay_pass(struct relay *relay, struct relay_direction *direction,
                       const ProtobufCMessage *message)
{
    pthread_mutex_lock(&relay->lock);
    ASSERT(direction->held == NULL);
    if (rpc_stream_send(direction->to, message) == STATUS_OVERLOADED) {
        direction->held = rpc_stream_take(direction->from);
        for (unsigned i = 0; i < direction->window; i++) {
            rpc_stream_pause(direction->from);
        }
    }
    pthread_mutex_unlock(&relay->lock);
}

/* With the lock held. */
static void relay_release(struct relay_direction *direction)
{
    if (direction->held == NULL) {
        return;
    }
    rpc_taken_free(direction->held);
    direction->held = NULL;
    for (unsigned i = 0; i < direction->window; i++) {
        rpc_stream_resume(direction->from);
    }
}

static void relay_retry(struct relay *relay, struct relay_direction *direction)
{
    pthread_mutex_lock(&relay->lock);
    if (direction->held != NULL &&
        rpc_stream_send(direction->to, rpc_taken_message(direction->held)) !=
            STATUS_OVERLOADED) {
        relay_release(direction);
    }
    pthread_mutex_unlock(&relay->lock);
}

/* One of the two streams has ended, and the other has been told to. */
static void relay_unref(struct relay *relay)
{
    pthread_mutex_lock(&relay->lock);
    relay_release(&relay->requests);
    relay_release(&relay->responses);
    bool last = --relay->open_streams == 0;
    pthread_mutex_unlock(&relay->lock);
    if (last) {
        rpc_stream_unref(relay->requests.from);
        rpc_stream_unref(relay->requests.to);
        pthread_mutex_destroy(&relay->lock);
        free(relay);
    }
}

void relay_message(struct relay *relay, const ProtobufCMessage *message)
{
    relay_pass(relay, &relay->requests, message);
}

void relay_writable(struct relay *relay)
{
    relay_retry(relay, &relay->responses);
}

void relay_close(struct relay *relay)
{
    if (relay != NULL) {
        rpc_stream_cancel(relay->requests.to);
        relay_unref(relay);
    }
}

static void relay_on_response(struct rpc_stream *stream, const PB(TalkResponse) * message,
                              void *user)
{
    struct relay *relay = user;
    (void)stream;
    relay_pass(relay, &relay->responses, &message->base);
}

static void relay_on_writable(struct rpc_stream *stream, void *user)
{
    struct relay *relay = user;
    (void)stream;
    relay_retry(relay, &relay->requests);
}

static void relay_on_done(struct rpc_stream *stream, const struct rpc_status *status,
                          void *user)
{
    struct relay *relay = user;
    (void)stream;
    pthread_mutex_lock(&relay->lock); /* relay_open has finished */
    rpc_stream_finish_status(relay->requests.from, status);
    pthread_mutex_unlock(&relay->lock);
    link_guest_done(relay->link, &relay->guest);
    relay_unref(relay);
}

/* A node of an earlier release asks for it by connecting here, as a relayed handshake told it to. */
static bool relay_is_wanted(struct peers *peers, const PB(Hello) * hello)
{
    const struct peers_identity *identity = &peers->identity;
    return atomic_load(&peers->open) && hello->version == PEERS_VERSION &&
           peers_same_cluster(identity,
                              slice_of(hello->cluster_id.data, hello->cluster_id.len)) &&
           hello->to_node_id != identity->node_id &&
           (hello->relay_node_id == identity->node_id ||
            (hello->relay_node_id == 0 && !hello->relays));
}

static void relay_greet(struct peers *peers, struct relay *relay, PB(Hello) hello,
                        uint64_t now_us)
{
    PB(TalkRequest) request = SOUK__INTERNAL__V1__TALK_REQUEST__INIT;
    char address[sizeof peers->identity.peer_address];
    if (hello.relays && !link_state(relay->link, now_us).relays) {
        /* See detour_step.greet. */
        memcpy(address, peers->identity.peer_address, sizeof address);
        hello.peer_address = address;
    }
    hello.relay_node_id = peers->identity.node_id;
    request.content_case = SOUK__INTERNAL__V1__TALK_REQUEST__CONTENT_HELLO;
    request.hello = &hello;
    if (rpc_stream_send(relay->requests.to, &request.base) != STATUS_OK) {
        rpc_stream_cancel(relay->requests.to);
    }
}

struct relay *relay_open(struct peers *peers, struct rpc_stream *stream, unsigned window,
                         const PB(Hello) * hello)
{
    static const struct souk__internal__v1__peer_service__talk__callbacks callbacks = {
        .message = relay_on_response,
        .events = {.writable = relay_on_writable, .done = relay_on_done},
    };
    if (!relay_is_wanted(peers, hello)) {
        return NULL;
    }
    pthread_rwlock_rdlock(&peers->lock);
    struct peer_link *link = peers_link_of_node(peers, hello->to_node_id);
    pthread_rwlock_unlock(&peers->lock);
    uint64_t now_us = system_clock_monotonic_us();
    struct relay *relay = memory_zalloc(sizeof *relay);
    int failed = pthread_mutex_init(&relay->lock, NULL);
    ASSERT(failed == 0);
    pthread_mutex_lock(&relay->lock);
    bool open =
        link != NULL && link_guest_open(link, &relay->guest, now_us, &callbacks, relay);
    if (open) {
        struct rpc_stream *onward = relay->guest.stream;
        relay->link = link;
        relay->open_streams = 2;
        relay->requests = (struct relay_direction){
            .from = rpc_stream_ref(stream), .to = onward, .window = window};
        relay->responses =
            (struct relay_direction){.from = onward, .to = stream, .window = 1};
        window_updates_delay(onward);
        relay_greet(peers, relay, *hello, now_us);
    }
    pthread_mutex_unlock(&relay->lock);
    if (!open) {
        pthread_mutex_destroy(&relay->lock);
        free(relay);
        return NULL;
    }
    return relay;
}
