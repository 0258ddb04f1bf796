/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/loop_travel.h"

#include <stdlib.h>

#include "server/host/call_bytes.h"
#include "server/host/call_route.h"
#include "server/runtime/carry.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

static struct shard_call *travel_call(const struct heap_node *node)
{
    return CONTAINER_OF(node, struct shard_call, travel.waits);
}

static bool travel_less(const struct heap_node *a, const struct heap_node *b)
{
    return travel_call(a)->travel.due_us < travel_call(b)->travel.due_us;
}

void loop_travel_init(struct loop *loop)
{
    heap_init(&loop->waiting, travel_less);
}

static bool travel_is_over(struct loop *loop)
{
    return atomic_load_explicit(&loop->stopping, memory_order_acquire);
}

/* --- Messages ------------------------------------------------------------------------ */

static void travel_take_part(struct loop *loop, struct moment now,
                             struct runtime_letters *letters)
{
    for (size_t i = 0; i < letters->message_count; i++) {
        const struct host_message *message = &letters->messages[i];
        if (runtime_owns(loop->runtime, loop, message->shard_id) &&
            !travel_is_over(loop) && !carry_receive(loop, now, message)) {
            host_receive(loop->host, now, message);
        }
    }
    if (atomic_fetch_sub_explicit(&letters->references, 1, memory_order_acq_rel) == 1) {
        letters->taken(letters);
    }
}

void loop_take_letters(struct loop *loop, struct moment now)
{
    struct mailbox_node *node = mailbox_take(&loop->letters);
    while (node != NULL) {
        struct runtime_letters_part *part =
            CONTAINER_OF(node, struct runtime_letters_part, node);
        node = node->next; /* the part may be gone in a moment */
        travel_take_part(loop, now, part->letters);
    }
}

void loop_send_letters(struct loop *loop)
{
    const struct runtime_network *network = loop->network;
    struct host_message message;
    if (network == NULL) {
        return;
    }
    while (host_take_message(loop->host, &message)) {
        network->send(network->context, &message);
    }
}

void loop_flush(struct loop *loop)
{
    loop->unflushed_us = 0;
    if (loop->network != NULL) {
        loop->network->flush(loop->network->context);
    }
}

/* --- Calls --------------------------------------------------------------------------- */

static void travel_end(struct loop *loop, struct shard_call *call)
{
    size_t bytes = call->queued_bytes;
    call_route_end(call);
    call->done = call->travel.done;
    call->done(call); /* the memory is the submitter's from here on */
    atomic_fetch_sub(&loop->queued_bytes, bytes);
}

static void travel_pause(struct loop *loop, struct shard_call *call, uint64_t at_us)
{
    if (travel_is_over(loop)) {
        call->status = STATUS_DRAINING;
        travel_end(loop, call);
        return;
    }
    call->travel.due_us = at_us;
    heap_push(&loop->waiting, &call->travel.waits);
}

/* An attempt at `node_id` has ended; `answered` if that node itself gave the status. */
static void travel_learn(struct loop *loop, const struct shard_call *call,
                         uint64_t node_id, bool answered, uint64_t now_us)
{
    struct runtime_place *place = runtime_find(loop->runtime, call->shard_id);
    if (call->at_node != 0 || call->travel.read_index.index != 0) {
        return;
    }
    call_silence_note(&place->silence, node_id, answered, now_us);
    if (answered && call->status == STATUS_OK) {
        place->leader_node_id = node_id;
    } else if (place->leader_node_id == node_id &&
               (!answered || call->status == STATUS_NOT_LEADER ||
                call->status == STATUS_EPOCH_CHANGED ||
                call->status == STATUS_DRAINING)) {
        place->leader_node_id = 0;
    }
}

/* A call that found no leader reports the split that is the cause. A probe must see the bare result. */
static void travel_name_split(const struct loop *loop, struct shard_call *call)
{
    const bool unled = call->status == STATUS_QUORUM_LOST ||
                       (call->status == STATUS_EPOCH_CHANGED && call->at_node == 0);
    if (unled && runtime_shard_is_splitting(loop->runtime, call->shard_id) &&
        call != runtime_find(loop->runtime, call->shard_id)->probe.call) {
        call->status = STATUS_SHARD_MOVING;
    }
}

/* An attempt has ended. */
static void travel_go_on(struct loop *loop, uint64_t now_us, struct shard_call *call)
{
    if (call->status != STATUS_OK) {
        const struct outage_probe *probe =
            &runtime_find(loop->runtime, call->shard_id)->probe;
        call->travel.in_outage = probe->outage.known && call != probe->call;
    }
    for (;;) {
        struct call_step step = call_route_next(call, loop->node_id, now_us);
        if (step.next == CALL_NEXT_FORWARD && !call_bytes_can_go(call)) {
            step.next = CALL_NEXT_DONE;
        }
        switch (step.next) {
        case CALL_NEXT_DONE:
            travel_name_split(loop, call);
            travel_end(loop, call);
            return;
        case CALL_NEXT_PAUSE:
            runtime_find(loop->runtime, call->shard_id)->probe.suspected = true;
            travel_pause(loop, call, step.at_us);
            return;
        case CALL_NEXT_FORWARD:
            break;
        }
        call->travel.sent_to = step.node_id;
        timeline_mark_elsewhere(call->timeline, step.node_id, now_us);
        call->appended_count = 0;
        call->decided_count = 0;
        call->leader_node_id = 0;
        call->status = loop->network->forward(loop->network->context, step.node_id, call);
        if (call->status == STATUS_OK) {
            metric_add(METRIC_CALLS_FORWARDED, 1);
            return;
        }
        travel_learn(loop, call, step.node_id, false, now_us);
        call->travel.sent_to = 0; /* nothing left this node */
    }
}

void loop_call_ended(struct shard_call *call)
{
    struct loop *loop = call->travel.home;
    ASSERT(loop_is_current(loop));
    call->travel.sent_to = 0;
    /* Whoever called this takes its weight off the queue. */
    atomic_fetch_add(&loop->queued_bytes, call->queued_bytes);
    travel_go_on(loop, system_clock_monotonic_us(), call);
}

/* False: the call is for the replica here, or for whichever leads. */
bool loop_travel_sends(struct loop *loop, struct shard_call *call)
{
    if (call->at_node == 0 || call->at_node == loop->node_id ||
        call->travel.from_elsewhere || loop->network == NULL) {
        return false;
    }
    call->travel.sent_to = call->at_node;
    call->status = loop->network->forward(loop->network->context, call->at_node, call);
    if (call->status != STATUS_OK) {
        travel_end(loop, call);
    }
    return true;
}

/* Where to ask for a shard that has no leader here: the node that answered last, else each
 * holder in turn. */
static uint64_t travel_holder(struct loop *loop, uint64_t shard_id, uint64_t replica_id,
                              uint64_t now_us)
{
    const struct runtime_network *network = loop->network;
    struct runtime_place *place = runtime_find(loop->runtime, shard_id);
    if (replica_id == 0 && place->leader_node_id != 0) {
        return place->leader_node_id;
    }
    uint64_t holder =
        network->holder(network->context, shard_id, replica_id, place->holders_tried++);
    if (call_silence_skips(&place->silence, holder, now_us)) {
        holder = network->holder(network->context, shard_id, replica_id,
                                 place->holders_tried++);
    }
    return holder;
}

bool loop_travel_lacks(struct loop *loop, uint64_t now_us, struct shard_call *call)
{
    const struct replica *replica = host_replica(loop->host, call->shard_id);
    /* Knowing a leader is not enough: a learner never forgets its last one. */
    const enum replica_standing standing =
        replica != NULL ? replica_standing(replica) : REPLICA_OUTSIDE;
    if (loop->network == NULL || standing == REPLICA_IN_TOUCH ||
        (replica != NULL && call->at_node != 0)) {
        return false;
    }
    /* Whoever asks from elsewhere looks for another one by itself. */
    uint64_t holder = 0;
    if (!call->travel.from_elsewhere) {
        /* Until a half has had a leader, its probes ask whether the other nodes are still loading. */
        const struct outage_probe *probe =
            &runtime_find(loop->runtime, call->shard_id)->probe;
        const bool asks_others = standing == REPLICA_OUTSIDE ||
                                 (call == probe->call && probe->split_until_us != 0);
        holder = travel_holder(loop, call->shard_id,
                               asks_others ? 0 : replica_id(replica), now_us);
    }
    if (replica != NULL && holder == 0) {
        return false;
    }
    call->status = STATUS_NOT_LEADER;
    call->appended_count = 0;
    call->decided_count = 0;
    call->leader_replica_id = 0;
    call->leader_node_id = holder;
    return true;
}

static void travel_take_back(struct loop *loop, struct moment now,
                             struct loop_return *back)
{
    struct shard_call *call = back->call;
    if (back->status != STATUS_OK) {
        call->status = back->status;
    } else {
        enum status status = call_decode_answer(buffer_slice(&back->answer), call);
        if (status != STATUS_OK) {
            call_route_unread(call, status);
        }
    }
    travel_learn(loop, call, call->travel.sent_to, back->status == STATUS_OK,
                 now.monotonic_us);
    if (call->at_node == 0) {
        outage_probe_learn(runtime_find(loop->runtime, call->shard_id), call,
                           back->status == STATUS_OK, now.monotonic_us);
    }
    buffer_close(&back->answer);
    free(back);
    travel_go_on(loop, now.monotonic_us, call);
}

void loop_take_travellers(struct loop *loop, struct moment now)
{
    struct mailbox_node *node = mailbox_take(&loop->returned);
    while (node != NULL) {
        struct loop_return *back = CONTAINER_OF(node, struct loop_return, node);
        node = node->next;
        travel_take_back(loop, now, back);
    }
    struct heap_node *waits;
    while ((waits = heap_peek(&loop->waiting)) != NULL) {
        struct shard_call *call = travel_call(waits);
        if (travel_is_over(loop)) {
            heap_remove(&loop->waiting, waits);
            call->status = STATUS_DRAINING;
            travel_end(loop, call);
            continue;
        }
        if (call->travel.due_us > now.monotonic_us) {
            break;
        }
        heap_remove(&loop->waiting, waits);
        /* The attempt's own weight: taken off when it ends. */
        loop_take_call(loop, now, call);
    }
    if (travel_is_over(loop) && !loop->abandoned) {
        loop->abandoned = true;
        host_abandon(loop->host);
    }
}

uint64_t loop_travel_due_us(const struct loop *loop)
{
    const struct heap_node *node = heap_peek(&loop->waiting);
    return node != NULL ? travel_call(node)->travel.due_us : UINT64_MAX;
}
