/* SPDX-License-Identifier: Apache-2.0 */
/* The streams of a link: opening them, their callbacks, and the pings that test them. */
#include <stdio.h>
#include <string.h>

#include "proto/souk/internal/v1/peer.grpc-c.h"
#include "server/peer/link_private.h"
#include "server/peer/presence.h"
#include "server/peer/window_updates.h"
#include "server/runtime/system_clock.h"
#include "shard/base/log.h"
#include "shard/base/metric.h"

enum {
    LINK_PING_ID = 0, /* no call has it */
};

static void link_tell_connected(struct peer_link *link)
{
    bool connected = true;
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        connected = connected && link->lanes[i].welcome;
    }
    if (connected == link->told_connected) {
        return;
    }
    link->told_connected = connected;
    link->told_refused = false;
    if (link->options.detour) {
        return;
    }
    metric_gauge_add(METRIC_PEERS_CONNECTED, connected ? 1 : -1);
    log_event(LOG_INFO, connected ? "connected to a node" : "lost a node",
              LOG_U64("node", link->options.node_id), LOG_STRING("name", link->name),
              LOG_STRING("address", link->address));
}

static void link_take_answers(struct peer_link *link, struct slice frame)
{
    struct reader reader;
    enum frame_kind kind;
    struct slice bytes;
    uint64_t id;
    if (frame_open(frame, &reader, &kind) != STATUS_OK || kind != FRAME_ANSWERS) {
        return;
    }
    link->pinged_us = 0;
    while (frame_next_call(&reader, &id, &bytes)) {
        link->answered = link->answered || id != LINK_PING_ID;
        struct shard_call *call = peer_pending_take(&link->pending, id);
        if (call != NULL) {
            runtime_return(link->options.runtime, call, STATUS_OK, bytes);
        }
    }
}

/* Releases 0.1 and 0.2 name no version, but only 0.2 names its process. */
static struct build_info link_build_in(const PB(Welcome) * welcome)
{
    struct build_info build;
    const char *earlier = welcome->instance != 0 ? "0.2" : "0.1";
    snprintf(build.version, sizeof build.version, "%s",
             welcome->build_version[0] != '\0' ? welcome->build_version : earlier);
    snprintf(build.commit, sizeof build.commit, "%s", welcome->build_commit);
    return build;
}

static void lane_on_message(struct rpc_stream *stream, const PB(TalkResponse) * message,
                            void *user)
{
    struct link_lane *lane = user;
    struct peer_link *link = lane->link;
    link_lock(link);
    if (stream != lane->stream) {
        link_unlock(link);
        return;
    }
    if (lane == &link->greeter) {
        rpc_stream_cancel(stream);
    } else if (message->content_case ==
               SOUK__INTERNAL__V1__TALK_RESPONSE__CONTENT_WELCOME) {
        link->relays = message->welcome->relays;
        link->build = link_build_in(message->welcome);
        lane->welcome = true;
        lane->failures = 0;
        if (link->instance != message->welcome->instance) {
            link->clock = (struct peer_clock){0};
        }
        link->instance = message->welcome->instance;
        link_tell_connected(link);
    } else if (message->content_case ==
               SOUK__INTERNAL__V1__TALK_RESPONSE__CONTENT_FRAME) {
        if (message->clock_ms > 0) {
            peer_clock_add(&link->clock,
                           message->clock_ms -
                               (int64_t)(system_clock_monotonic_us() / 1000));
        }
        link_take_answers(link, slice_of(message->frame.data, message->frame.len));
    }
    link_unlock(link);
}

static void lane_on_writable(struct rpc_stream *stream, void *user)
{
    struct link_lane *lane = user;
    link_lock(lane->link);
    if (stream == lane->stream) {
        lane->stuck = false;
        lane_flush(lane);
    }
    link_unlock(lane->link);
}

/* Once, not at every attempt: somebody has to mend it. */
static void link_tell_refused(struct peer_link *link, const struct rpc_status *status)
{
    bool refused = status->status != STATUS_OK && status->status != STATUS_UNREACHABLE &&
                   status->status != STATUS_CANCELLED &&
                   status->status != STATUS_DRAINING;
    if (refused && !link->told_refused && !link->closing) {
        link->told_refused = true;
        log_event(LOG_WARN, "a node refuses this one",
                  LOG_U64("node", link->options.node_id), LOG_STRING("name", link->name),
                  LOG_STRING("address", link->address), LOG_STATUS(status->status),
                  LOG_STRING("why", status->message != NULL ? status->message : ""));
    }
}

static uint64_t lane_pause_us(const struct link_lane *lane)
{
    uint64_t pause_us = LINK_RETRY_FIRST_US;
    for (uint32_t i = 1; i < lane->failures && pause_us < LINK_RETRY_MAX_US; i++) {
        pause_us *= 2;
    }
    return pause_us < LINK_RETRY_MAX_US ? pause_us : LINK_RETRY_MAX_US;
}

static void lane_on_done(struct rpc_stream *stream, const struct rpc_status *status,
                         void *user)
{
    struct link_lane *lane = user;
    struct peer_link *link = lane->link;
    link_lock(link);
    ASSERT(stream == lane->stream); /* one at a time */
    lane->stream = NULL;
    lane->welcome = false;
    lane->stuck = false;
    if (!link->stale) { /* else it was cut on purpose */
        lane->failures++;
        lane->retry_us = UINT64_MAX; /* the next tick knows the time */
    }
    link_want_ticks(link);
    /* A channel looks a name up again only every 30 s; a new one does so at once. */
    link->stale |= link_all_closed(link);
    peer_queue_clear(&lane->queue);
    if (lane->number == PEER_LANE_CALLS) {
        link->pinged_us = 0;
        link_give_back(link, UINT64_MAX);
    }
    link_tell_refused(link, status);
    link_tell_connected(link);
    pthread_cond_broadcast(&link->ended);
    link_unlock(link);
    rpc_stream_unref(stream);
}

static void lane_open(struct link_lane *lane)
{
    static const struct souk__internal__v1__peer_service__talk__callbacks callbacks = {
        .message = lane_on_message,
        .events = {.writable = lane_on_writable, .done = lane_on_done},
    };
    struct peer_link *link = lane->link;
    const struct peers_identity *identity = link->options.identity;
    PB(Hello) hello = SOUK__INTERNAL__V1__HELLO__INIT;
    PB(TalkRequest) request = SOUK__INTERNAL__V1__TALK_REQUEST__INIT;
    char address[sizeof identity->peer_address];
    uint8_t cluster_id[PEERS_CLUSTER_ID_BYTES];
    memcpy(address, identity->peer_address, sizeof address);
    memcpy(cluster_id, identity->cluster_id, sizeof cluster_id);
    hello.version = PEERS_VERSION;
    hello.cluster_id = (ProtobufCBinaryData){sizeof cluster_id, cluster_id};
    hello.from_node_id = identity->node_id;
    hello.to_node_id = link->options.node_id;
    hello.instance = link->options.instance;
    hello.lane = lane->number;
    hello.peer_address = address;
    hello.relays = true;
    hello.relay_node_id = link->relay_node_id;
    hello.settings_digest = identity->settings_digest;
    request.content_case = SOUK__INTERNAL__V1__TALK_REQUEST__CONTENT_HELLO;
    request.hello = &hello;
    /* Its callbacks wait for the lock, which is held. */
    lane->stream = souk__internal__v1__peer_service__talk__open(link->channel, NULL,
                                                                &callbacks, lane);
    window_updates_delay(lane->stream);
    enum status status =
        souk__internal__v1__peer_service__talk__send_request(lane->stream, &request);
    if (status != STATUS_OK) {
        rpc_stream_cancel(lane->stream);
    }
}

/* Opens the channel to where the node is now; false while the old one has streams. */
static bool link_open_channel(struct peer_link *link)
{
    struct rpc_channel_options options;
    if (link->stale && !link_all_closed(link)) {
        return false;
    }
    if (link->stale) {
        rpc_channel_close(link->channel);
        link->channel = NULL;
        link->stale = false;
    }
    if (link->channel == NULL && link->address[0] != '\0') {
        rpc_channel_options_init(&options);
        options.queue_max_bytes = PEERS_STREAM_BYTES_MAX;
        options.message_max_bytes = PEERS_MESSAGE_BYTES_MAX;
        options.arena_max_bytes = PEERS_ARENA_BYTES_MAX;
        options.tls = link->options.tls;
        link->channel = rpc_channel_open(link->options.client, link->address, &options);
    }
    return link->channel != NULL;
}

/* The ping also tells the other node that this one lives: followers say nothing to each other. */
static void link_ping(struct peer_link *link, uint64_t now_us)
{
    struct link_lane *lane = &link->lanes[PEER_LANE_CALLS];
    if (!lane->welcome || now_us < link->ping_due_us) {
        return;
    }
    link->ping_due_us = now_us + PRESENCE_HEARTBEAT_US;
    if (!link->spoke || !link->answered) {
        /* A full queue has calls whose responses count as well. */
        enum status status =
            peer_queue_put_call(&lane->queue, LINK_PING_ID, slice_from_string(""));
        (void)status;
        link->pinged_us = link->pinged_us != 0 ? link->pinged_us : now_us;
        lane_flush(lane);
    }
    link->spoke = false;
    link->answered = false;
}

static bool link_works(const struct peer_link *link, uint64_t now_us)
{
    uint64_t ticks_us =
        LINK_SILENCE_TICKS * (uint64_t)link->options.settings->raft_tick_ms * 1000;
    uint64_t silence_us = ticks_us > LINK_SILENCE_US ? ticks_us : LINK_SILENCE_US;
    return link->told_connected && !link->stale &&
           (link->pinged_us == 0 || now_us < link->pinged_us + silence_us);
}

struct link_state link_state(struct peer_link *link, uint64_t now_us)
{
    link_lock(link);
    const struct link_lane *lane = &link->lanes[PEER_LANE_CALLS];
    struct link_state state = {.works = link_works(link, now_us),
                               .failed = lane->stream == NULL && lane->failures > 0,
                               .relays = link->relays,
                               .clock = link->clock,
                               .heartbeats = link->instance != 0};
    link_unlock(link);
    return state;
}

struct build_info link_build(struct peer_link *link)
{
    link_lock(link);
    struct build_info build = link->build;
    link_unlock(link);
    return build;
}

void link_greet(struct peer_link *link)
{
    link_lock(link);
    if (link->told_connected && !link->stale && !link->closing &&
        link->greeter.stream == NULL) {
        lane_open(&link->greeter);
    }
    link_unlock(link);
}

bool link_guest_open(
    struct peer_link *link, struct link_guest *guest, uint64_t now_us,
    const struct souk__internal__v1__peer_service__talk__callbacks *callbacks, void *user)
{
    link_lock(link);
    bool open = link_works(link, now_us) && !link->closing;
    if (open) {
        guest->stream = souk__internal__v1__peer_service__talk__open(link->channel, NULL,
                                                                     callbacks, user);
        list_append(&link->guests, &guest->node);
    }
    link_unlock(link);
    return open;
}

void link_guest_done(struct peer_link *link, struct link_guest *guest)
{
    link_lock(link);
    list_remove(&guest->node);
    link->stale |= link_all_closed(link);
    pthread_cond_broadcast(&link->ended);
    link_unlock(link);
}

bool link_tick(struct peer_link *link, uint64_t now_us)
{
    link_lock(link);
    link_give_back(link, now_us);
    link_ping(link, now_us);
    if (!link->closing && link_open_channel(link)) {
        for (uint32_t i = 0; i < PEER_LANES; i++) {
            struct link_lane *lane = &link->lanes[i];
            if (lane->stream != NULL) {
                continue;
            }
            if (lane->retry_us == UINT64_MAX) {
                lane->retry_us = now_us + lane_pause_us(lane);
            }
            if (lane->retry_us <= now_us) {
                lane_open(lane);
            }
        }
    }
    bool waits = link->pinged_us != 0 && link->pinged_us != now_us;
    bool resting = link->options.detour && link->address[0] == '\0'
                       ? link->channel == NULL
                       : link->told_connected && !link->forwarded &&
                             link->pending.count == 0 && !waits;
    link->resting = resting;
    link->forwarded = false;
    link_unlock(link);
    return resting;
}
