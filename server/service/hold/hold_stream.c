/* SPDX-License-Identifier: Apache-2.0 */
/*
 * StreamHolds: each hold runs by itself, and whoever ends lays its answer down; all that lie
 * there leave in one message.
 *
 *     message (rpc worker): checked, begun --> shards --> answered (any loop)
 *       --> sending (the home loop): sent, its memory given back, reading goes on
 *
 * Reading stops while stream_holds_max holds have no answer on its way; a message may
 * exceed that by its own size. What was taken of a stream that has ended runs on, and its
 * answers are dropped: the caller learns them under the same request ids.
 */
#include <pthread.h>
#include <stdlib.h>

#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/hold/hold_many.h"
#include "server/service/hold/hold_run.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

enum {
    HOLD_STREAM_ANSWERS_MAX = 1000,        /* in one message */
    HOLD_STREAM_ARENA_BYTES_MAX = 4 << 20, /* of one hold on its way */
    HOLD_STREAM_INLINE_BYTES = 512,        /* of them, what most need */
    HOLD_STREAM_REPLY_BYTES = 16 << 10,    /* of a message of answers, before it grows */
};

struct hold_stream {
    struct service *service;
    struct rpc_stream *rpc;
    uint64_t deadline_us;
    unsigned home; /* the loop of `sending` and of the timer */
    struct runtime_task starting;
    struct runtime_task sending;
    struct runtime_task leaving;
    struct runtime_timer idle;

    pthread_mutex_t lock; /* of all below */
    struct list answered; /* hold_item: its answer is due; oldest first */
    unsigned open;        /* taken, and their answers not on their way */
    unsigned refs;        /* the stream's own, one per open hold, one while `posted` */
    bool posted;          /* `sending` */
    bool half_closed;     /* the peer sends no more */
    bool draining;        /* the server stops; nothing is taken any more */
    bool away_told;
    bool failing;  /* likewise, and it ends with `failure` behind what is open */
    bool finished; /* the status has been given */
    uint64_t heard_us;
    struct problem failure;
};

struct hold_item {
    struct list link;
    struct hold_message *message;
    const Souk__V1__CreateHoldRequest *request;
    uint64_t sequence;
    struct batch_item end;
    struct hold_run run;
    struct arena arena; /* runs lie on several threads */
    uint8_t memory[HOLD_STREAM_INLINE_BYTES];
};

struct hold_message {
    struct hold_stream *stream;
    struct rpc_taken *taken; /* the requests lie in its arena, and so does this */
    unsigned open;           /* under the stream's lock */
    struct hold_item items[];
};

/* --- Life -------------------------------------------------------------------------- */

/* Gives one reference back, and the lock. */
static void hold_stream_leave(struct hold_stream *stream)
{
    bool last = --stream->refs == 0;
    pthread_mutex_unlock(&stream->lock);
    if (last) {
        pthread_mutex_destroy(&stream->lock);
        rpc_stream_unref(stream->rpc);
        free(stream);
    }
}

/* The answer has left, or nobody waits for it. Under the lock, with another reference. */
static void hold_item_free(struct hold_item *item)
{
    struct hold_message *message = item->message;
    struct hold_stream *stream = message->stream;
    arena_close(&item->arena);
    stream->open--;
    stream->refs--;
    rpc_stream_resume(stream->rpc);
    if (--message->open == 0) {
        rpc_taken_free(message->taken);
    }
}

static void hold_stream_finish(struct hold_stream *stream, const struct problem *problem)
{
    if (problem != NULL) {
        log_event(LOG_INFO, "hold stream refused", LOG_STATUS(problem->status),
                  LOG_STRING("field", problem->field),
                  LOG_STRING("why", problem->message));
    }
    stream->finished = true;
    rpc_stream_finish(stream->rpc, problem);
}

/* --- Answers, on the home loop --------------------------------------------------------- */

/* One message of what is due, oldest first. */
static enum status hold_stream_answer(struct hold_stream *stream)
{
    uint8_t memory[HOLD_STREAM_REPLY_BYTES];
    Souk__V1__StreamHoldsResponse response = SOUK__V1__STREAM_HOLDS_RESPONSE__INIT;
    Souk__V1__HoldStreamAnswers answers = SOUK__V1__HOLD_STREAM_ANSWERS__INIT;
    Souk__V1__HoldStreamAnswer *pointers[HOLD_STREAM_ANSWERS_MAX];
    struct arena arena;
    struct reply reply = {.arena = &arena};
    struct list *node = stream->answered.next;
    enum status status;
    arena_init(&arena, memory, sizeof memory, 0);
    while (node != &stream->answered && answers.n_answers < HOLD_STREAM_ANSWERS_MAX) {
        const struct hold_item *item = LIST_ENTRY(node, const struct hold_item, link);
        Souk__V1__HoldStreamAnswer *answer = reply_alloc(&reply, sizeof *answer);
        souk__v1__hold_stream_answer__init(answer);
        answer->sequence = item->sequence;
        answer->result = reply_alloc(&reply, sizeof *answer->result);
        hold_result(&reply, item->request, &item->end, answer->result);
        pointers[answers.n_answers++] = answer;
        node = node->next;
    }
    ASSERT(!reply.failed); /* the arena has no limit */
    answers.answers = pointers;
    response.message_case = SOUK__V1__STREAM_HOLDS_RESPONSE__MESSAGE_ANSWERS;
    response.answers = &answers;
    status = souk__v1__hold_service__stream_holds__send(stream->rpc, &response);
    arena_close(&arena);
    for (size_t i = 0; status == STATUS_OK && i < answers.n_answers; i++) {
        struct hold_item *item =
            LIST_ENTRY(stream->answered.next, struct hold_item, link);
        list_remove(&item->link);
        hold_item_count(&item->end, rpc_stream_call(stream->rpc));
        hold_item_free(item);
    }
    return status;
}

static enum status hold_stream_tell_away(struct hold_stream *stream)
{
    Souk__V1__StreamHoldsResponse response = SOUK__V1__STREAM_HOLDS_RESPONSE__INIT;
    Souk__V1__HoldStreamGoAway away = SOUK__V1__HOLD_STREAM_GO_AWAY__INIT;
    response.message_case = SOUK__V1__STREAM_HOLDS_RESPONSE__MESSAGE_GO_AWAY;
    response.go_away = &away;
    return souk__v1__hold_service__stream_holds__send(stream->rpc, &response);
}

/* Ends the stream, if something wants it to and nothing is open. */
static void hold_stream_settle(struct hold_stream *stream)
{
    struct problem problem;
    if (stream->open > 0 || stream->finished) {
        return;
    }
    if (stream->failing) {
        hold_stream_finish(stream, &stream->failure);
    } else if (stream->half_closed) {
        hold_stream_finish(stream, NULL);
    } else if (stream->draining) {
        check_failed(&problem, "", STATUS_DRAINING);
        hold_stream_finish(stream, &problem);
    }
}

static void hold_stream_send(struct runtime_task *task, struct moment now)
{
    struct hold_stream *stream = CONTAINER_OF(task, struct hold_stream, sending);
    enum status status = STATUS_OK;
    pthread_mutex_lock(&stream->lock);
    stream->posted = false;
    stream->heard_us = now.monotonic_us;
    if (stream->draining && !stream->away_told && !stream->finished) {
        status = hold_stream_tell_away(stream);
        stream->away_told = status == STATUS_OK;
    }
    while (status == STATUS_OK && !stream->finished && !list_empty(&stream->answered)) {
        status = hold_stream_answer(stream);
    }
    if (status == STATUS_CANCELLED) {
        stream->finished = true;
    }
    while (stream->finished && !list_empty(&stream->answered)) {
        hold_item_free(LIST_ENTRY(list_pop(&stream->answered), struct hold_item, link));
    }
    if (status == STATUS_OK) { /* else `writable` comes, or the end */
        hold_stream_settle(stream);
    }
    hold_stream_leave(stream);
}

/* Has everything sent that is due, soon. Under the lock. */
static void hold_stream_wake(struct hold_stream *stream)
{
    if (!stream->posted) {
        stream->posted = true;
        stream->refs++;
        stream->sending.run = hold_stream_send;
        runtime_post(stream->service->runtime, stream->home, &stream->sending);
    }
}

static void hold_item_answered(struct hold_item *item)
{
    struct hold_stream *stream = item->message->stream;
    pthread_mutex_lock(&stream->lock);
    list_append(&stream->answered, &item->link);
    hold_stream_wake(stream);
    pthread_mutex_unlock(&stream->lock);
}

/* --- Holds ------------------------------------------------------------------------- */

static void hold_item_ended(struct hold_run *run)
{
    struct hold_item *item = run->user;
    hold_item_end(&item->end, run);
    hold_item_answered(item);
}

/* Its item may be gone when this returns, and with the last of them the message. */
static void hold_item_begin(struct hold_item *item, uint64_t deadline_us)
{
    const struct hold_stream *stream = item->message->stream;
    struct edge edge = {.service = service_newest(stream->service),
                        .arena = &item->arena};
    struct inventory_command command;
    struct problem problem;
    unsigned shard;
    if (hold_intake(&edge, item->request, &command, &problem) != STATUS_OK ||
        edge_address_sku(&edge, &command, &shard, &problem) != STATUS_OK) {
        item->end.status = problem.status;
        item->end.problem = arena_copy(&item->arena, &problem, sizeof problem);
        hold_item_answered(item);
        return;
    }
    hold_run_init(&item->run, edge.service, &item->arena, deadline_us,
                  shard_map_range(edge.service->map, SHARD_MAP_SKU, shard)->shard_id,
                  &command);
    item->run.finish = hold_item_ended;
    item->run.user = item;
    hold_run_start(&item->run);
}

/* --- What happens to the stream, on its rpc worker ---------------------------------------- */

static void hold_stream_fail(struct hold_stream *stream, const struct problem *problem)
{
    pthread_mutex_lock(&stream->lock);
    if (!stream->failing) {
        stream->failing = true;
        stream->failure = *problem;
    }
    hold_stream_wake(stream);
    pthread_mutex_unlock(&stream->lock);
}

static struct hold_message *hold_message_new(struct hold_stream *stream,
                                             struct rpc_taken *taken,
                                             const Souk__V1__StreamHoldsRequest *request,
                                             struct problem *problem)
{
    size_t count = request->n_requests;
    struct hold_message *message;
    if (check_count("requests", count, 1,
                    (size_t)stream->service->settings->batch_max_items,
                    problem) != STATUS_OK) {
        return NULL;
    }
    message = arena_alloc(rpc_taken_arena(taken),
                          sizeof *message + count * sizeof *message->items);
    if (message == NULL) {
        problem_set(problem, STATUS_TOO_LARGE, "requests",
                    "the holds need more memory than one message may take; send fewer "
                    "in one");
        return NULL;
    }
    message->stream = stream;
    message->taken = taken;
    message->open = (unsigned)count;
    for (size_t i = 0; i < count; i++) {
        struct hold_item *item = &message->items[i];
        list_init(&item->link);
        item->message = message;
        item->request = request->requests[i];
        item->sequence = request->first_sequence + i;
        item->end = (struct batch_item){.problem = NULL};
        arena_init(&item->arena, item->memory, sizeof item->memory,
                   HOLD_STREAM_ARENA_BYTES_MAX);
    }
    return message;
}

/* False when the stream takes no more. */
static bool hold_stream_take(struct hold_stream *stream, unsigned count, uint64_t now_us)
{
    bool takes;
    pthread_mutex_lock(&stream->lock);
    takes = !stream->finished && !stream->failing && !stream->draining;
    if (takes) {
        stream->heard_us = now_us;
        stream->open += count;
        stream->refs += count;
        for (unsigned i = 0; i < count; i++) {
            rpc_stream_pause(stream->rpc);
        }
    }
    pthread_mutex_unlock(&stream->lock);
    return takes;
}

static void hold_stream_message(struct rpc_stream *rpc,
                                const Souk__V1__StreamHoldsRequest *request, void *user)
{
    struct hold_stream *stream = user;
    struct rpc_taken *taken = rpc_stream_take(rpc);
    uint64_t now_us = service_now().monotonic_us;
    uint64_t most_us =
        now_us + (uint64_t)stream->service->settings->deadline_max_ms * 1000;
    size_t count = request->n_requests;
    struct problem problem;
    struct hold_message *message = hold_message_new(stream, taken, request, &problem);
    if (message == NULL) {
        rpc_taken_free(taken);
        hold_stream_fail(stream, &problem);
        return;
    }
    if (!hold_stream_take(stream, (unsigned)count, now_us)) {
        rpc_taken_free(taken);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        hold_item_begin(&message->items[i],
                        most_us < stream->deadline_us ? most_us : stream->deadline_us);
    }
}

static void hold_stream_half_close(struct rpc_stream *rpc, void *user)
{
    struct hold_stream *stream = user;
    (void)rpc;
    pthread_mutex_lock(&stream->lock);
    stream->half_closed = true;
    hold_stream_wake(stream);
    pthread_mutex_unlock(&stream->lock);
}

static void hold_stream_writable(struct rpc_stream *rpc, void *user)
{
    struct hold_stream *stream = user;
    (void)rpc;
    pthread_mutex_lock(&stream->lock);
    hold_stream_wake(stream);
    pthread_mutex_unlock(&stream->lock);
}

static void hold_stream_draining(struct rpc_stream *rpc, void *user)
{
    struct hold_stream *stream = user;
    (void)rpc;
    pthread_mutex_lock(&stream->lock);
    stream->draining = true;
    hold_stream_wake(stream);
    pthread_mutex_unlock(&stream->lock);
}

static void hold_stream_malformed(struct rpc_stream *rpc, const struct problem *problem,
                                  void *user)
{
    (void)rpc;
    hold_stream_fail(user, problem);
}

/* --- Silence, and both ends of the stream's life ------------------------------------------- */

static void hold_stream_idle(struct runtime_timer *timer, struct moment now);

static void hold_stream_watch(struct hold_stream *stream, uint64_t since_us)
{
    stream->idle.fire = hold_stream_idle;
    runtime_timer_set(stream->service->runtime, stream->home, &stream->idle,
                      since_us + (uint64_t)stream->service->settings->stream_idle_max_s *
                                     UINT64_C(1000000));
}

/* A peer that says nothing and is owed nothing may be gone for good. */
static void hold_stream_idle(struct runtime_timer *timer, struct moment now)
{
    struct hold_stream *stream = CONTAINER_OF(timer, struct hold_stream, idle);
    uint64_t most_us =
        (uint64_t)stream->service->settings->stream_idle_max_s * UINT64_C(1000000);
    uint64_t heard_us;
    bool silent;
    pthread_mutex_lock(&stream->lock);
    heard_us = stream->open > 0 ? now.monotonic_us : stream->heard_us;
    silent = now.monotonic_us - heard_us >= most_us;
    pthread_mutex_unlock(&stream->lock);
    if (silent) {
        struct problem problem;
        check_failed(&problem, "", STATUS_STREAM_IDLE);
        hold_stream_fail(stream, &problem);
    } else {
        hold_stream_watch(stream, heard_us);
    }
}

static void hold_stream_start(struct runtime_task *task, struct moment now)
{
    hold_stream_watch(CONTAINER_OF(task, struct hold_stream, starting), now.monotonic_us);
}

static void hold_stream_end(struct runtime_task *task, struct moment now)
{
    struct hold_stream *stream = CONTAINER_OF(task, struct hold_stream, leaving);
    (void)now;
    runtime_timer_clear(stream->service->runtime, stream->home, &stream->idle);
    pthread_mutex_lock(&stream->lock);
    stream->finished = true;
    hold_stream_wake(stream);
    hold_stream_leave(stream);
}

static void hold_stream_open(struct rpc_stream *rpc, void *context)
{
    struct service *service = context;
    struct hold_stream *stream = memory_zalloc(sizeof *stream);
    unsigned turn =
        atomic_fetch_add_explicit(&service->next_loop, 1, memory_order_relaxed);
    stream->service = service;
    stream->rpc = rpc_stream_ref(rpc);
    stream->deadline_us = (uint64_t)rpc_call_deadline_us(rpc_stream_call(rpc));
    stream->home = turn % runtime_loop_count(service->runtime);
    stream->refs = 1;
    list_init(&stream->answered);
    ASSERT(pthread_mutex_init(&stream->lock, NULL) == 0);
    rpc_stream_set_window(rpc, (unsigned)service->settings->stream_holds_max);
    rpc_stream_set_user(rpc, stream);
    stream->starting.run = hold_stream_start;
    runtime_post(service->runtime, stream->home, &stream->starting);
}

static void hold_stream_done(struct rpc_stream *rpc, const struct rpc_status *status,
                             void *user)
{
    struct hold_stream *stream = user;
    (void)rpc;
    (void)status;
    stream->leaving.run = hold_stream_end;
    runtime_post(stream->service->runtime, stream->home, &stream->leaving);
}

RPC_STREAM(hold, stream_holds) = {.open = hold_stream_open,
                                  .message = hold_stream_message,
                                  .events = {.half_close = hold_stream_half_close,
                                             .writable = hold_stream_writable,
                                             .draining = hold_stream_draining,
                                             .malformed = hold_stream_malformed,
                                             .done = hold_stream_done}};
