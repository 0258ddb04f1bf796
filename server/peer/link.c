/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/link.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/souk/internal/v1/peer.grpc-c.h"
#include "server/host/call_bytes.h"
#include "server/peer/link_private.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    LINK_ANSWER_SHARE = 4, /* of a long wait: kept for telling that it was in vain */
};

/* --- Life ---------------------------------------------------------------------------- */

struct peer_link *link_new(const struct link_options *options)
{
    struct peer_link *link = memory_zalloc(sizeof *link);
    link->options = *options;
    ASSERT(pthread_mutex_init(&link->lock, NULL) == 0);
    ASSERT(pthread_cond_init(&link->ended, NULL) == 0);
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        struct link_lane *lane = &link->lanes[i];
        bool calls = i == PEER_LANE_CALLS;
        lane->link = link;
        lane->number = i;
        peer_queue_init(&lane->queue, calls ? FRAME_CALLS : FRAME_LETTERS,
                        (size_t)(calls ? options->settings->peer_requests_max_bytes
                                       : options->settings->peer_queue_max_bytes));
        buffer_init(&lane->frame);
    }
    link->greeter = (struct link_lane){.link = link, .number = PEER_LANE_CONTROL};
    list_init(&link->guests);
    peer_pending_init(&link->pending);
    buffer_init(&link->request);
    return link;
}

void link_free(struct peer_link *link)
{
    if (link == NULL) {
        return;
    }
    ASSERT(link->closing);
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        ASSERT(link->lanes[i].stream == NULL);
        peer_queue_close(&link->lanes[i].queue);
        buffer_close(&link->lanes[i].frame);
    }
    peer_pending_close(&link->pending);
    buffer_close(&link->request);
    pthread_cond_destroy(&link->ended);
    pthread_mutex_destroy(&link->lock);
    free(link);
}

uint64_t link_node_id(const struct peer_link *link)
{
    return link->options.node_id;
}

bool link_all_closed(const struct peer_link *link)
{
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        if (link->lanes[i].stream != NULL) {
            return false;
        }
    }
    return link->greeter.stream == NULL && list_empty(&link->guests);
}

/* All that are late at this time, UINT64_MAX: all. What became of them is not known. */
void link_give_back(struct peer_link *link, uint64_t now_us)
{
    struct shard_call *call;
    while ((call = peer_pending_take_late(&link->pending, now_us)) != NULL) {
        runtime_return(link->options.runtime, call, STATUS_UNREACHABLE,
                       slice_of(NULL, 0));
    }
}

void link_want_ticks(struct peer_link *link)
{
    if (link->resting) {
        link->resting = false;
        sem_post(link->options.wake);
    }
}

static void link_cut(struct peer_link *link)
{
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        if (link->lanes[i].stream != NULL) {
            rpc_stream_cancel(link->lanes[i].stream);
        }
    }
    if (link->greeter.stream != NULL) {
        rpc_stream_cancel(link->greeter.stream);
    }
    for (struct list *at = link->guests.next; at != &link->guests; at = at->next) {
        rpc_stream_cancel(CONTAINER_OF(at, struct link_guest, node)->stream);
    }
}

void link_close(struct peer_link *link)
{
    link_lock(link);
    link->closing = true;
    link_cut(link);
    while (!link_all_closed(link)) {
        pthread_cond_wait(&link->ended, &link->lock);
    }
    link_give_back(link, UINT64_MAX);
    if (link->told_connected && !link->options.detour) {
        metric_gauge_add(METRIC_PEERS_CONNECTED, -1);
    }
    link->told_connected = false;
    rpc_channel_close(link->channel);
    link->channel = NULL;
    link_unlock(link);
}

static void link_forget_failures(struct peer_link *link)
{
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        link->lanes[i].retry_us = 0;
        link->lanes[i].failures = 0;
    }
}

static void link_restart(struct peer_link *link)
{
    link->stale = true;
    link_cut(link);
    link_forget_failures(link);
}

void link_reconnect(struct peer_link *link)
{
    link_lock(link);
    link_restart(link);
    link_unlock(link);
}

void link_redirect(struct peer_link *link, uint64_t relay_node_id, const char *address)
{
    link_lock(link);
    link->relay_node_id = relay_node_id;
    snprintf(link->address, sizeof link->address, "%s", address);
    link_restart(link);
    link_unlock(link);
}

void link_divert(struct peer_link *link, struct peer_link *detour)
{
    atomic_store(&link->diverted_to, detour);
}

struct peer_link *link_current(struct peer_link *link)
{
    struct peer_link *detour = atomic_load(&link->diverted_to);
    return detour != NULL ? detour : link;
}

void link_set_name(struct peer_link *link, const char *name)
{
    link_lock(link);
    (void)snprintf(link->name, sizeof link->name, "%s", name);
    link_unlock(link);
}

void link_name(struct peer_link *link, char out[static SPEC_LABEL_BYTES_MAX + 1])
{
    link_lock(link);
    memcpy(out, link->name, sizeof link->name);
    link_unlock(link);
}

void link_set_address(struct peer_link *link, const char *address)
{
    link_lock(link);
    if (strcmp(link->address, address) != 0) {
        snprintf(link->address, sizeof link->address, "%s", address);
        link_restart(link);
    }
    link_unlock(link);
}

void link_address(struct peer_link *link,
                  char out[static DIRECTORY_ADDRESS_BYTES_MAX + 1])
{
    link_lock(link);
    memcpy(out, link->address, sizeof link->address);
    link_unlock(link);
}

void link_set_instance(struct peer_link *link, uint64_t instance)
{
    link_lock(link);
    if (link->instance != 0 && link->instance != instance) {
        link->instance = 0;
        link->stale = true;
        link_cut(link);
    }
    link_unlock(link);
}

void link_hurry(struct peer_link *link)
{
    link_lock(link);
    link->stale |= link_all_closed(link); /* a channel has pauses of its own */
    link_forget_failures(link);
    link_unlock(link);
}

bool link_is_at(struct peer_link *link, const char *address)
{
    link_lock(link);
    bool is = strcmp(link->address, address) == 0;
    link_unlock(link);
    return is;
}

/* --- Sending ------------------------------------------------------------------------- */

void lane_flush(struct link_lane *lane)
{
    size_t items;
    while (lane->stream != NULL && !lane->stuck &&
           peer_queue_take(&lane->queue, &lane->frame, &items)) {
        PB(TalkRequest) request = SOUK__INTERNAL__V1__TALK_REQUEST__INIT;
        request.content_case = SOUK__INTERNAL__V1__TALK_REQUEST__CONTENT_FRAME;
        request.frame = (ProtobufCBinaryData){lane->frame.size, lane->frame.data};
        enum status status =
            souk__internal__v1__peer_service__talk__send_request(lane->stream, &request);
        if (status != STATUS_OK) {
            lane->stuck = true; /* until it is writable, or ends */
            return;
        }
        lane->link->spoke = true;
        metric_add(METRIC_PEER_FRAMES, 1);
        metric_add(METRIC_PEER_BYTES, lane->frame.size);
        peer_queue_taken(&lane->queue, items);
    }
}

/* A frame costs far more than its bytes, so control messages join entries that leave now, unless
 * they would wait behind much. */
static void link_share_frame(struct peer_link *link)
{
    struct link_lane *entries = &link->lanes[PEER_LANE_ENTRIES];
    struct peer_queue *control = &link->lanes[PEER_LANE_CONTROL].queue;
    size_t bytes = peer_queue_bytes(&entries->queue);
    if (bytes > 0 && control->count > 0 && entries->stream != NULL && !entries->stuck &&
        bytes + peer_queue_bytes(control) + rpc_stream_queued_bytes(entries->stream) <=
            LINK_SHARED_BYTES_MAX) {
        peer_queue_move(&entries->queue, control);
    }
}

void link_flush(struct peer_link *link)
{
    link_lock(link);
    link_share_frame(link);
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        lane_flush(&link->lanes[i]);
    }
    link_unlock(link);
}

static enum peer_lane link_lane_of(enum replica_mail mail)
{
    switch (mail) {
    case REPLICA_MAIL_CONTROL:
        return PEER_LANE_CONTROL;
    case REPLICA_MAIL_ENTRIES:
        return PEER_LANE_ENTRIES;
    case REPLICA_MAIL_SNAPSHOT:
        return PEER_LANE_SNAPSHOT;
    }
    UNREACHABLE();
}

void link_send(struct peer_link *link, const struct host_message *message)
{
    link_lock(link);
    struct link_lane *lane = &link->lanes[link_lane_of(message->mail)];
    if (!lane->welcome || peer_queue_put_letter(&lane->queue, message) != STATUS_OK) {
        metric_add(METRIC_PEER_MESSAGES_SHED, 1);
    }
    link_unlock(link);
}

/* A leader that is silent is looked for anew. A digest takes as long as the state is large,
 * and nobody else has it: it gets all but the time to tell that it did not come. */
static uint64_t link_due_us(const struct peer_link *link, const struct shard_call *call,
                            uint64_t now_us)
{
    uint64_t wait_us = (uint64_t)link->options.settings->forward_timeout_ms * 1000;
    uint64_t due_us = now_us + wait_us;
    if (call->kind == SHARD_CALL_READ && call->query->kind == REPLICA_QUERY_DIGEST &&
        call->deadline_us > due_us) {
        return call->deadline_us - (call->deadline_us - due_us) / LINK_ANSWER_SHARE;
    }
    return call->deadline_us != 0 && call->deadline_us < due_us ? call->deadline_us
                                                                : due_us;
}

enum status link_forward(struct peer_link *link, struct shard_call *call, uint64_t now_us)
{
    uint64_t due_us = link_due_us(link, call, now_us);
    enum status status = STATUS_UNREACHABLE;
    link_lock(link);
    struct link_lane *lane = &link->lanes[PEER_LANE_CALLS];
    if (lane->welcome) {
        uint64_t id = peer_pending_add(&link->pending, call, due_us);
        link->forwarded = true;
        link_want_ticks(link);
        buffer_clear(&link->request);
        call_encode_request(call, now_us, &link->request);
        status = peer_queue_put_call(&lane->queue, id, buffer_slice(&link->request));
        if (status != STATUS_OK) {
            (void)peer_pending_take(&link->pending, id);
        }
    }
    link_unlock(link);
    return status;
}

bool link_connected(struct peer_link *link)
{
    bool connected = true;
    link_lock(link);
    for (uint32_t i = 0; i < PEER_LANES; i++) {
        connected = connected && link->lanes[i].welcome;
    }
    link_unlock(link);
    return connected;
}
