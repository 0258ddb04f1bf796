/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/explain/answer_desk.h"

#include <stdio.h>
#include <stdlib.h>

#include "server/service/call/service_private.h"
#include "server/service/explain/answer_memory.h"
#include "server/service/explain/answer_record.h"
#include "server/service/ranker/ranker_holder.h"
#include "shard/base/memory.h"
#include "shard/base/working_memory.h"

struct desk;
typedef void desk_step(struct desk *desk, const struct answer_head *head);

/* One question. Its steps run on the answer's loop, with one call to a shard between two. */
struct desk {
    struct service *service;
    struct shard_call *asked;
    struct answer_id id;
    unsigned loop;
    struct runtime_task task;
    desk_step *next;
    struct edge edge;
    struct replica_query query;
    struct shard_request request;
    struct together_query together;
    uint64_t *totals; /* NULL: none are asked for, or a shard did not answer */
    bool subscribed;  /* to the actor's shard, when it was asked last */
    unsigned counted; /* customer shards */
};

static void desk_end(struct desk *desk, enum status status)
{
    struct shard_call *asked = desk->asked;
    free(desk);
    asked->status = status;
    asked->done(asked);
}

/* How long answers are kept is a matter of how many there are. */
static void desk_forgotten(struct desk *desk, const struct answer_ring *ring,
                           struct moment now)
{
    const struct settings *settings = desk->service->settings;
    const struct answer_head *oldest = answer_ring_oldest(ring);
    char since[64] = "", text[256];
    if (oldest != NULL) {
        snprintf(since, sizeof since, "; the oldest it has is of %lld s ago",
                 (long long)(now.monotonic_us - oldest->end_us) / 1000000);
    }
    snprintf(text, sizeof text,
             "never given, or forgotten: a node keeps its last %lld answers "
             "(setting answers_kept) in %lld MiB (answers_kept_max_bytes) until it "
             "restarts%s",
             (long long)settings->answers_kept,
             (long long)(settings->answers_kept_max_bytes >> 20), since);
    desk->asked->reply = arena_slice(desk->asked->arena, slice_from_string(text));
    desk_end(desk, STATUS_NOT_FOUND);
}

/* The answer is looked up anew for each step: it may have gone meanwhile. */
static void desk_run(struct runtime_task *task, struct moment now)
{
    struct desk *desk = CONTAINER_OF(task, struct desk, task);
    const struct answer_ring *ring =
        answer_memory_ring(desk->service->answers, desk->loop);
    const struct answer_head *head = answer_ring_find(ring, &desk->id);
    if (head == NULL) {
        desk_forgotten(desk, ring, now);
    } else {
        desk->next(desk, head);
    }
}

static void desk_call_done(struct shard_request *request)
{
    struct desk *desk = CONTAINER_OF(request, struct desk, request);
    desk->subscribed =
        request->status == STATUS_OK &&
        runtime_is_subscribed(desk->service->runtime, request->call.shard_id);
    runtime_post_paced(desk->service->runtime, desk->loop, &desk->task);
}

/* Asks desk->query of a customer shard: of the replica here, if it names an index. */
static void desk_ask(struct desk *desk, unsigned shard, desk_step *next)
{
    const struct service *service = desk->service;
    shard_request_init(
        &desk->request, &desk->edge,
        to_replica(shard_map_range(service->map, SHARD_MAP_CUSTOMER, shard)->shard_id,
                   desk->query.at_index != 0 ? service->options.node_id : 0));
    desk->request.query = desk->query;
    desk->next = next;
    shard_request_send(&desk->request, desk_call_done);
}

/* --- The steps, last one first --------------------------------------------------------- */

static void desk_tell(struct desk *desk, const struct answer_head *head)
{
    struct reply reply = {.arena = desk->asked->arena};
    Souk__V1__ExplainAnswerResponse response = SOUK__V1__EXPLAIN_ANSWER_RESPONSE__INIT;
    uint8_t *bytes = NULL;
    if (!working_memory_keeps(reply.arena->request, head->bytes)) {
        desk_end(desk, STATUS_OVERLOADED);
        return;
    }
    const struct ranker *ranker =
        ranker_pin(desk->service->ranker, service_now().wall_ms);
    answer_record_explain(head, desk->totals, ranker, &reply, &response);
    ranker_unpin(ranker);
    if (!reply.failed) {
        bytes = reply_alloc(&reply, protobuf_c_message_get_packed_size(&response.base));
    }
    if (bytes == NULL) {
        desk_end(desk, STATUS_TOO_LARGE);
        return;
    }
    desk->asked->reply = slice_of(bytes, protobuf_c_message_pack(&response.base, bytes));
    desk_end(desk, STATUS_OK);
}

static void desk_add(struct desk *desk, const struct answer_head *head)
{
    const struct replica_answer *answer = &desk->request.answer;
    if (desk->request.status != STATUS_OK ||
        answer->count_count != desk->together.pair_count) {
        desk->totals = NULL;
        desk_tell(desk, head);
        return;
    }
    for (uint32_t i = 0; i < answer->count_count; i++) {
        bool too_many = desk->totals[i] == TOGETHER_TOO_MANY ||
                        answer->counts[i] == TOGETHER_TOO_MANY;
        desk->totals[i] =
            too_many ? TOGETHER_TOO_MANY : desk->totals[i] + answer->counts[i];
    }
    if (++desk->counted < shard_map_count(desk->service->map, SHARD_MAP_CUSTOMER)) {
        desk_ask(desk, desk->counted, desk_add);
    } else {
        desk_tell(desk, head);
    }
}

static void desk_count(struct desk *desk, const struct answer_head *head)
{
    struct arena *arena = desk->asked->arena;
    struct together_query *together = &desk->together;
    if (answer_record_together(head, desk->service->map->hash_seed, arena, together) &&
        together->pair_count > 0) {
        desk->totals = arena_zalloc(arena, together->pair_count * sizeof *desk->totals);
    }
    if (desk->totals == NULL) {
        desk_tell(desk, head);
        return;
    }
    desk->query =
        (struct replica_query){.kind = REPLICA_QUERY_TOGETHER, .together = together};
    desk_ask(desk, 0, desk_add);
}

static unsigned desk_actor_shard(const struct desk *desk, const struct answer_head *head)
{
    return shard_map_find(desk->service->map, SHARD_MAP_CUSTOMER,
                          customer_hash(head->actor));
}

static void desk_caught_up(struct desk *desk, const struct answer_head *head)
{
    if (desk->request.status != STATUS_OK) {
        desk_end(desk, desk->request.status);
        return;
    }
    desk_count(desk, head);
}

static bool desk_is_member(const struct desk *desk, const struct raft_members *members)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->member[i].node_id == desk->service->options.node_id) {
            return true;
        }
    }
    return false;
}

static void desk_catch_up(struct desk *desk, const struct answer_head *head)
{
    if (desk->request.status != STATUS_OK) {
        desk_end(desk, desk->request.status);
        return;
    }
    if (!desk_is_member(desk, &desk->request.answer.replica->members) &&
        !desk->subscribed) {
        /* A replica that was removed hears of no erasure any more. */
        answer_memory_forget(desk->service->answers, head->actor, NULL, NULL);
        desk->asked->reply =
            slice_from_string("not kept: its node has no replica of the customer's "
                              "shard, and would not hear "
                              "of an erasure; ask another node for a new one");
        desk_end(desk, STATUS_NOT_FOUND);
        return;
    }
    desk->query.at_index = desk->request.call.stamp.log_index;
    desk_ask(desk, desk_actor_shard(desk, head), desk_caught_up);
}

static void desk_begin(struct desk *desk, const struct answer_head *head)
{
    if (!head->has_actor) {
        desk_count(desk, head);
        return;
    }
    desk->query = (struct replica_query){.kind = REPLICA_QUERY_MEMBERS};
    desk_ask(desk, desk_actor_shard(desk, head), desk_catch_up);
}

void answer_desk_serve(void *context, struct shard_call *call)
{
    struct desk *desk = memory_zalloc(sizeof *desk);
    desk->service = service_newest(context);
    desk->asked = call;
    desk->edge = (struct edge){
        .service = desk->service, .arena = call->arena, .deadline_us = call->deadline_us};
    desk->task.run = desk_run;
    desk->next = desk_begin;
    if (!answer_id_parse(call->question, &desk->id) ||
        !answer_memory_loop(desk->service->answers, &desk->id, &desk->loop)) {
        desk->loop = 0; /* any of them knows nothing of it */
    }
    runtime_post_paced(desk->service->runtime, desk->loop, &desk->task);
}
