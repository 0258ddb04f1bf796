/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/subscription.h"

#include <stdlib.h>

#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/memory.h"

struct subscription_poll {
    struct runtime_place *place;
    bool wants_index;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
};

static enum status subscription_take_degrees(void *context, enum recommend_degrees kind,
                                             struct degree_delta *delta)
{
    struct runtime_place *place = context;
    struct host_news news = {.kind = kind, .shard_id = place->shard_id, .delta = *delta};
    const struct degree_table *table = host_degrees(place->loop->host, kind);
    if (!delta->whole &&
        delta->from_version != degree_table_version(table, place->shard_id)) {
        degree_delta_close(delta);
        return STATUS_SEQUENCE_GAP;
    }
    runtime_publish_degrees(place->loop->runtime, place->loop, &news);
    return STATUS_OK;
}

static void subscription_take_products(void *context, struct product_records records)
{
    const struct runtime_place *place = context;
    runtime_publish_products(place->loop->runtime, place->shard_id, records);
}

static void subscription_note_erased(void *context, const struct hash128 *actor)
{
    struct runtime_place *place = context;
    struct subscription *subscription = &place->subscription;
    loop_rouse_watchers(place->loop, place->shard_id);
    if (actor == NULL || subscription->erased_count == REPLICA_ERASED_MAX) {
        subscription->erased_unknown = true;
        return;
    }
    MEMORY_APPEND(subscription->erased, subscription->erased_count,
                  subscription->erased_capacity, *actor);
}

enum replica_erased subscription_take_erased(struct subscription *subscription,
                                             struct hash128 *out_actor)
{
    if (subscription->erased_unknown) {
        subscription->erased_unknown = false;
        subscription->erased_count = 0;
        return REPLICA_ERASED_ANYBODY;
    }
    if (subscription->erased_count == 0) {
        return REPLICA_ERASED_NOBODY;
    }
    *out_actor = subscription->erased[--subscription->erased_count];
    return REPLICA_ERASED_ONE;
}

static void subscription_poll_free(struct subscription_poll *poll)
{
    if (poll->place->subscription.poll == poll) {
        poll->place->subscription.poll = NULL;
    }
    arena_close(&poll->arena);
    free(poll);
}

static void subscription_polled(struct shard_call *call)
{
    struct subscription_poll *poll = CONTAINER_OF(call, struct subscription_poll, call);
    struct runtime_place *place = poll->place;
    struct subscription *subscription = &place->subscription;
    const struct change_sink sink = {subscription_take_degrees, subscription_note_erased,
                                     subscription_take_products, place};
    struct moment now = system_clock_now();
    if (subscription->poll != poll || atomic_load(&place->loop->stopping)) {
        subscription_poll_free(poll);
        return;
    }
    subscription->poll = NULL;
    uint64_t pause_us = SUBSCRIPTION_RETRY_US;
    if (call->status == STATUS_OK &&
        change_cursor_take(&subscription->cursor, poll->answer.response, &poll->arena,
                           &sink) == STATUS_OK) {
        uint64_t index = subscription->cursor.next.applied_index;
        pause_us = index != 0 ? SUBSCRIPTION_PAUSE_US : 0;
        if (index != 0) {
            subscription->index = index;
            subscription->expires_us = now.monotonic_us + runtime_trust_us(place);
            runtime_note_standing(place, now);
        }
    }
    subscription_poll_free(poll);
    place->loop->subscription_news = true;
    place->loop->again = true;
    loop_timer_set(place->loop, &subscription->timer, now.monotonic_us + pause_us);
}

static void subscription_poll(struct runtime_timer *timer, struct moment now)
{
    struct runtime_place *place =
        CONTAINER_OF(timer, struct runtime_place, subscription.timer);
    struct subscription *subscription = &place->subscription;
    struct subscription_poll *poll = memory_zalloc(sizeof *poll);
    struct change_request request = subscription->cursor.next;
    request.wants_index = loop_is_watched(place->loop, place->shard_id);
    poll->place = place;
    poll->wants_index = request.wants_index;
    poll->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                         .message.method = REPLICA_METHOD_SUBSCRIBE};
    arena_init(&poll->arena, NULL, 0, 0);
    shard_call_init_read(&poll->call, place->shard_id, &poll->query, &poll->answer);
    poll->call.arena = &poll->arena;
    poll->call.deadline_us = now.monotonic_us + SUBSCRIPTION_DEADLINE_US;
    poll->call.done = subscription_polled;
    if (change_request_encode(&request, &poll->arena, &poll->query.message.request) ==
            STATUS_OK &&
        runtime_submit(place->loop->runtime, &poll->call) == STATUS_OK) {
        subscription->poll = poll;
        return;
    }
    subscription_poll_free(poll);
    loop_timer_set(place->loop, timer, now.monotonic_us + SUBSCRIPTION_RETRY_US);
}

/* The response to a poll in flight is ignored. */
static void subscription_poll_now(struct runtime_place *place)
{
    place->subscription.poll = NULL;
    place->subscription.timer.fire = subscription_poll;
    loop_timer_set(place->loop, &place->subscription.timer, 0);
}

void subscription_watched(struct runtime_place *place)
{
    if (place->subscription.poll != NULL && !place->subscription.poll->wants_index) {
        subscription_poll_now(place);
    }
}

void subscription_stop(struct runtime_place *place)
{
    struct subscription *subscription = &place->subscription;
    subscription->active = false;
    subscription->index = 0;
    subscription->poll = NULL;
    change_cursor_reset(&subscription->cursor);
    loop_timer_clear(place->loop, &subscription->timer);
    loop_rouse_watchers(place->loop, place->shard_id);
}

void subscription_hand_over(struct runtime_place *place)
{
    struct subscription *subscription = &place->subscription;
    const struct replica *replica =
        subscription->active ? host_replica(place->loop->host, place->shard_id) : NULL;
    if (replica == NULL || replica_standing(replica) == REPLICA_OUTSIDE ||
        replica_applied_index(replica) < subscription->index) {
        return;
    }
    subscription_stop(place);
    runtime_forget_degrees(place); /* the replica's first deltas are whole */
    host_hold_degrees(place->loop->host, place->shard_id, false);
    place->loop->subscription_news = true;
}

void subscription_tend(struct runtime_place *place, struct moment now)
{
    struct subscription *subscription = &place->subscription;
    struct loop *loop = place->loop;
    if (!subscription->active && !place->closed && place->kind != REPLICA_DIRECTORY &&
        loop->network != NULL && host_replica(loop->host, place->shard_id) == NULL &&
        runtime_cluster_level(loop->runtime) >= FEATURE_LEVEL_2) {
        subscription->active = true;
        subscription_poll_now(place);
    }
    if (now.monotonic_us > subscription->expires_us) {
        subscription->index = 0;
    }
}

/* Also with a local replica: it may have been removed, and a subscription will follow it. */
bool subscription_takes(struct runtime_place *place, struct shard_call *call)
{
    if (call->kind != SHARD_CALL_READ || call->query->kind != REPLICA_QUERY_MEMBERS ||
        call->query->at_index == 0 || call->deadline_us == 0 ||
        runtime_cluster_level(place->loop->runtime) < FEATURE_LEVEL_2) {
        return false;
    }
    list_append(&place->subscription.waiting, &call->link);
    place->loop->subscription_news = true;
    return true;
}

void subscription_serve(struct runtime_place *place, struct moment now)
{
    struct loop *loop = place->loop;
    struct list *waiting = &place->subscription.waiting;
    for (struct list *link = waiting->next, *next; link != waiting; link = next) {
        struct shard_call *call = LIST_ENTRY(link, struct shard_call, link);
        uint64_t index = runtime_known_index(place);
        bool reached = index >= call->query->at_index;
        next = link->next;
        if (!reached && now.monotonic_us <= call->deadline_us &&
            !atomic_load(&loop->stopping)) {
            continue;
        }
        list_remove(link);
        if (reached && host_replica(loop->host, place->shard_id) != NULL) {
            host_submit(loop->host, now, call);
            continue;
        }
        call->status = reached ? STATUS_OK : STATUS_OUTCOME_UNKNOWN;
        *call->answer = (struct replica_answer){.status = call->status};
        call->stamp =
            (struct replica_stamp){.shard_id = place->shard_id, .log_index = index};
        loop_end_call(loop, call);
    }
}

void subscription_close(struct subscription *subscription)
{
    change_cursor_reset(&subscription->cursor);
    free(subscription->erased);
}
