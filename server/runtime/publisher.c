/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's side of shard subscriptions (subscription.h). */
#include "server/runtime/runtime_private.h"
#include "server/runtime/subscription.h"

/* In the arena of its call. */
struct publisher_poll {
    struct list link;
    struct shard_call *call;
    struct change_request request;
    uint64_t until_us;
};

/* NULL unless the replica here leads, and feeds this node's tables. */
static const struct replica *publisher_leader(const struct runtime_place *place)
{
    const struct replica *replica = host_replica(place->loop->host, place->shard_id);
    return replica != NULL && !place->subscription.active &&
                   replica_leader(replica) == replica_id(replica) &&
                   !atomic_load(&place->loop->stopping)
               ? replica
               : NULL;
}

bool publisher_takes(struct runtime_place *place, struct moment now,
                     struct shard_call *call)
{
    struct publisher *publisher = &place->publisher;
    if (call->kind != SHARD_CALL_READ || call->query->kind != REPLICA_QUERY_MESSAGE ||
        call->query->message.method != REPLICA_METHOD_SUBSCRIBE ||
        publisher_leader(place) == NULL) {
        return false;
    }
    struct publisher_poll *poll = arena_zalloc(call->arena, sizeof *poll);
    if (poll == NULL || change_request_decode(call->query->message.request, call->arena,
                                              &poll->request) != STATUS_OK) {
        call->status = call->answer->status = STATUS_INVALID;
        loop_end_call(place->loop, call);
        return true;
    }
    if (publisher->feed.id == 0) {
        uint64_t seed = place->loop->runtime->options.seed;
        change_feed_open(&publisher->feed, hash_mix(seed + now.monotonic_us) | 1);
    }
    poll->call = call;
    poll->until_us = now.monotonic_us + SUBSCRIPTION_WAIT_US;
    publisher->polled_us = now.monotonic_us;
    list_append(&publisher->polls, &poll->link);
    place->loop->subscription_news = true;
    return true;
}

static enum status publisher_respond(struct runtime_place *place, struct moment now,
                                     const struct publisher_poll *poll,
                                     uint64_t applied_index)
{
    struct publisher *publisher = &place->publisher;
    struct change_source source = {
        .shard_id = place->shard_id,
        .applied_index = applied_index,
        .products = place->kind == REPLICA_SKU ? place->loop->runtime->products : NULL,
        .first_hash = place->range.start,
        .last_hash = place->range.end - 1};
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        source.degrees[kind] =
            host_degrees(place->loop->host, (enum recommend_degrees)kind);
    }
    if (change_feed_needs_snapshot(&publisher->feed, &poll->request)) {
        publisher->snapshot_used_us = now.monotonic_us;
    }
    return change_feed_respond(&publisher->feed, &poll->request, &source,
                               poll->call->arena, &poll->call->answer->response);
}

void publisher_serve(struct runtime_place *place, struct moment now)
{
    struct publisher *publisher = &place->publisher;
    if (publisher->feed.id == 0) {
        return;
    }
    const struct replica *leader = publisher_leader(place);
    uint64_t index = leader != NULL ? replica_applied_index(leader) : 0;
    for (struct list *link = publisher->polls.next, *next; link != &publisher->polls;
         link = next) {
        const struct publisher_poll *poll = LIST_ENTRY(link, struct publisher_poll, link);
        struct shard_call *call = poll->call;
        next = link->next;
        if (leader != NULL && now.monotonic_us < poll->until_us &&
            !change_feed_has_news(&publisher->feed, &poll->request, index)) {
            continue;
        }
        list_remove(link);
        call->status = leader != NULL ? publisher_respond(place, now, poll, index)
                                      : STATUS_NOT_LEADER;
        call->answer->status = call->status;
        loop_end_call(place->loop, call);
    }
    if (leader == NULL || (list_empty(&publisher->polls) &&
                           now.monotonic_us > publisher->polled_us + PUBLISHER_IDLE_US)) {
        change_feed_close(&publisher->feed);
    } else if (publisher->feed.snapshot.size > 0 &&
               now.monotonic_us > publisher->snapshot_used_us + PUBLISHER_IDLE_US) {
        change_feed_drop_snapshot(&publisher->feed);
    }
}
