/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/watch/watch_run.h"

#include <stdlib.h>
#include <string.h>

#include "server/coordinator/watch_token.h"
#include "server/service/token.h"
#include "server/service/watch/watch_private.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    WATCH_DETAIL_BYTES_MAX = 2048, /* a longer token does not fit into a status */
};

static void watch_pump(struct watch_part *part);

/* --- Ending ---------------------------------------------------------------------------- */

static void watch_free(struct watch *watch)
{
    for (unsigned p = 0; p < watch->part_count; p++) {
        arena_close(&watch->parts[p]->arena);
        buffer_close(&watch->parts[p]->list_next);
        free(watch->parts[p]);
    }
    pthread_mutex_destroy(&watch->mutex);
    rpc_stream_unref(watch->stream);
    metric_gauge_add(METRIC_WATCHES_OPEN, -1);
    free(watch->places);
    free((void *)watch->parts);
    free(watch);
}

static void watch_leave(struct watch *watch)
{
    bool last;
    pthread_mutex_lock(&watch->mutex);
    last = --watch->refs == 0;
    pthread_mutex_unlock(&watch->mutex);
    if (last) {
        watch_free(watch);
    }
}

static uint64_t watch_token_cluster(const struct watch *watch)
{
    return watch->service->incarnation ^ watch->kind->token_salt;
}

char *watch_token(struct watch *watch, struct arena *arena)
{
    static char none[] = "";
    char *token = watch->parts_unready == 0
                      ? watch_token_make(watch_token_cluster(watch), watch->places,
                                         watch->part_count, arena)
                      : NULL;
    token = token_sign_text(watch->service, TOKEN_RESUME, token, arena);
    return token != NULL ? token : none;
}

enum status watch_read_token(struct watch *watch, const char *token,
                             const struct ledger_position **out_places,
                             unsigned *out_count, struct problem *problem)
{
    struct arena *arena = rpc_call_arena(rpc_stream_call(watch->stream));
    TRY(token_open_text(watch->service, TOKEN_RESUME, &token, arena, problem));
    return watch_token_read(token, watch_token_cluster(watch), arena, out_places,
                            out_count, problem);
}

/* Ends the stream; with the token, once there is one. */
static void watch_finish(struct watch *watch, const struct problem *problem)
{
    struct rpc_status status;
    struct rpc_violation violation;
    bool compacted = problem->status == STATUS_RESUME_POINT_COMPACTED;
    struct rpc_detail detail = {.key = compacted ? "oldest_token" : "resume_token"};
    struct arena arena;
    if (watch->finished) {
        return;
    }
    watch->finished = true;
    log_event(LOG_INFO, "watch ended", LOG_STATUS(problem->status),
              LOG_STRING("why", problem->message));
    arena_init(&arena, NULL, 0, 0);
    rpc_status_from_problem(problem, &status, &violation);
    detail.value = watch_token(watch, &arena);
    if (detail.value[0] != '\0' && strlen(detail.value) <= WATCH_DETAIL_BYTES_MAX) {
        status.details = &detail;
        status.detail_count = 1;
    }
    rpc_stream_finish_status(watch->stream, &status);
    arena_close(&arena);
}

static void watch_fail(struct watch *watch, enum status status)
{
    struct problem problem;
    check_failed(&problem, "", status);
    pthread_mutex_lock(&watch->mutex);
    watch_finish(watch, &problem);
    pthread_mutex_unlock(&watch->mutex);
}

static enum status watch_without_quorum(const struct watch_part *part,
                                        struct problem *problem)
{
    return problem_set(problem, STATUS_QUORUM_LOST, "",
                       "shard %llu has no quorum; the watch can resume once a majority "
                       "of its replicas is back",
                       (unsigned long long)part->shard_id);
}

static bool watch_is_over(struct watch *watch)
{
    bool over;
    pthread_mutex_lock(&watch->mutex);
    over = watch->finished;
    pthread_mutex_unlock(&watch->mutex);
    return over;
}

static void watch_post(struct watch_part *part, struct runtime_task *task,
                       void (*run)(struct runtime_task *task, struct moment now))
{
    task->run = run;
    runtime_post(part->watch->service->runtime, part->loop, task);
}

/* --- Going on, from elsewhere ---------------------------------------------------------- */

/* A replica that is cut off, or was removed, stands still while its shard moves. */
static bool watch_hears_shard(const struct watch_part *part)
{
    const struct replica *replica = host_replica(
        runtime_host(part->watch->service->runtime, part->loop), part->shard_id);
    return replica != NULL && replica_leader(replica) != 0 &&
           replica_node_of(replica, replica_id(replica)) != 0;
}

static void watch_going(struct runtime_task *task, struct moment now)
{
    struct watch_part *part = CONTAINER_OF(task, struct watch_part, going);
    (void)now;
    atomic_store_explicit(&part->going_posted, false, memory_order_release);
    part->moved =
        part->moved || part->watch->kind->poll_us != 0 || !watch_hears_shard(part);
    watch_pump(part);
    watch_leave(part->watch);
}

static void watch_wake_all(struct watch *watch)
{
    pthread_mutex_lock(&watch->mutex);
    for (unsigned p = 0; p < watch->part_count; p++) {
        struct watch_part *part = watch->parts[p];
        if (!atomic_exchange_explicit(&part->going_posted, true, memory_order_acq_rel)) {
            watch->refs++; /* the task may come after the part's end */
            watch_post(part, &part->going, watch_going);
        }
    }
    pthread_mutex_unlock(&watch->mutex);
}

/* --- Sending --------------------------------------------------------------------------- */

/* Records what became of a message, and returns that status. */
static enum status watch_sent(struct watch *watch, enum status status)
{
    if (status == STATUS_OK) {
        watch->sent = true;
        watch->sent_us = service_now().monotonic_us;
        watch->blocked_us = 0;
    } else if (status == STATUS_OVERLOADED && watch->blocked_us == 0) {
        watch->blocked_us = service_now().monotonic_us;
    }
    return status;
}

enum status watch_send(struct watch *watch, const ProtobufCMessage *message,
                       char **resume_token, const struct reply *reply)
{
    if (watch->finished || (reply != NULL && reply->failed)) {
        return STATUS_CANCELLED;
    }
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    *resume_token = watch_token(watch, reply != NULL ? reply->arena : &arena);
    enum status status = watch_sent(watch, rpc_stream_send(watch->stream, message));
    arena_close(&arena);
    return status;
}

/* All parts are ready: from here on there is a token. */
static enum status watch_send_ready(struct watch *watch)
{
    return watch->changes_only ? watch->kind->send_heartbeat(watch)
                               : watch->kind->send_complete(watch);
}

/* The token that goes with them is that of the place behind them. */
static enum status watch_send_changes(struct watch *watch, struct watch_part *part,
                                      struct ledger_position next)
{
    struct ledger_position before = watch->places[part->place];
    enum status status;
    watch->places[part->place] = next;
    status = watch->kind->send_changes(watch, part);
    if (status != STATUS_OK) {
        watch->places[part->place] = before;
    }
    return status;
}

/* --- What the shard said --------------------------------------------------------------- */

/* Of a part that has its place: the last one makes the watch go on. */
static void watch_ready(struct watch_part *part, struct ledger_position next)
{
    struct watch *watch = part->watch;
    part->phase = WATCH_CHANGES;
    part->next = next;
    part->moved = true;
    watch->places[part->place] = next;
    watch->parts_unready--;
    part->owes_ready = watch->parts_unready == 0;
}

static enum status watch_take_snapshot(struct watch_part *part,
                                       struct ledger_position end)
{
    TRY(part->watch->kind->send_snapshot(part->watch, part));
    part->first_index = part->first_index != 0 ? part->first_index : end.index;
    if (part->watch->kind->snapshot_over(part)) {
        watch_ready(part, (struct ledger_position){end.shard_id, part->first_index, 0});
    }
    return STATUS_OK;
}

/* Under the mutex. False: it has to wait for room. */
static bool watch_take(struct watch_part *part, struct watch_step step)
{
    enum status status = STATUS_OK;
    if (part->phase == WATCH_SNAPSHOT) {
        status = watch_take_snapshot(part, step.next);
    } else if (part->phase == WATCH_TAIL) {
        watch_ready(part, step.next);
    } else {
        status = watch_send_changes(part->watch, part, step.next);
        part->next = status == STATUS_OK ? step.next : part->next;
    }
    part->moved = part->moved || step.more || status == STATUS_OVERLOADED;
    return status == STATUS_OK;
}

static void watch_answering(struct runtime_task *task, struct moment now)
{
    struct watch_part *part = CONTAINER_OF(task, struct watch_part, answering);
    struct watch *watch = part->watch;
    struct problem problem = {.status = STATUS_OK};
    struct watch_step step;
    bool go_on = false;
    (void)now;
    part->busy = false;
    if (part->stopped) {
        watch_leave(watch);
        return;
    }
    pthread_mutex_lock(&watch->mutex);
    if (watch->kind->read(part, &step, &problem)) {
        go_on = watch_take(part, step);
    } else if (part->request.status == STATUS_QUORUM_LOST) {
        (void)watch_without_quorum(part, &problem);
        watch_finish(watch, &problem);
    } else if (problem.status != STATUS_OK) {
        watch_finish(watch, &problem);
    } else {
        part->moved = true; /* the timer asks again */
    }
    pthread_mutex_unlock(&watch->mutex);
    arena_reset(&part->arena);
    if (go_on) {
        watch_pump(part);
    }
}

static void watch_answered(struct shard_request *request)
{
    struct watch_part *part = CONTAINER_OF(request, struct watch_part, request);
    if (runtime_on_loop(part->watch->service->runtime, part->loop)) {
        watch_answering(&part->answering, (struct moment){0});
    } else {
        watch_post(part, &part->answering, watch_answering);
    }
}

/* --- Asking ---------------------------------------------------------------------------- */

/* False: not yet. Tells the watcher that all parts are ready, if that is this one's turn. */
static bool watch_may_ask(struct watch_part *part)
{
    struct watch *watch = part->watch;
    bool may, told = false;
    pthread_mutex_lock(&watch->mutex);
    if (part->owes_ready && watch_send_ready(watch) == STATUS_OK) {
        part->owes_ready = false;
        told = true;
    }
    may = !watch->finished && !part->owes_ready && watch->blocked_us == 0 &&
          (part->phase != WATCH_CHANGES || (watch->parts_unready == 0 && part->moved));
    pthread_mutex_unlock(&watch->mutex);
    if (told) {
        watch_wake_all(watch);
    }
    return may;
}

static void watch_pump(struct watch_part *part)
{
    if (part->busy || part->stopped || !watch_may_ask(part)) {
        return;
    }
    part->busy = true;
    part->moved = false;
    shard_request_init(&part->request, &part->watch->edge, to_shard(part->shard_id));
    part->request.arena = &part->arena;
    part->watch->kind->ask(part);
    shard_request_send(&part->request, watch_answered);
}

static void watch_moved(struct runtime_watcher *watcher, struct moment now)
{
    struct watch_part *part = CONTAINER_OF(watcher, struct watch_part, watcher);
    (void)now;
    part->moved = true;
    if (part->phase == WATCH_CHANGES) {
        watch_pump(part);
    }
}

/* --- Time ------------------------------------------------------------------------------ */

static void watch_set_timer(struct watch *watch, struct moment now);

static void watch_fire(struct runtime_timer *timer, struct moment now)
{
    struct watch *watch = CONTAINER_OF(timer, struct watch, timer);
    const struct settings *settings = watch->service->settings;
    bool slow;
    pthread_mutex_lock(&watch->mutex);
    slow = watch->blocked_us != 0 &&
           now.monotonic_us - watch->blocked_us >
               (uint64_t)settings->watch_slow_max_ms * UINT64_C(1000);
    if (slow && !watch->finished) {
        struct problem problem;
        check_failed(&problem, "", STATUS_WATCH_TOO_SLOW);
        metric_add(METRIC_WATCHES_SLOW, 1);
        watch_finish(watch, &problem);
    } else if (watch->parts_unready == 0 && watch->blocked_us == 0 &&
               now.monotonic_us - watch->sent_us >=
                   (uint64_t)settings->watch_heartbeat_ms * UINT64_C(1000)) {
        (void)watch->kind->send_heartbeat(watch); /* without room, another time */
    }
    pthread_mutex_unlock(&watch->mutex);
    watch_wake_all(watch); /* those that do not hear their shard ask for it */
    watch_set_timer(watch, now);
}

static void watch_set_timer(struct watch *watch, struct moment now)
{
    const struct settings *settings = watch->service->settings;
    int64_t pause_ms = settings->watch_heartbeat_ms;
    if (pause_ms > settings->watch_slow_max_ms) {
        pause_ms = settings->watch_slow_max_ms;
    }
    uint64_t pause_us = (uint64_t)pause_ms * UINT64_C(1000) / 2;
    if (watch->kind->poll_us != 0 && watch->kind->poll_us < pause_us) {
        pause_us = watch->kind->poll_us;
    }
    if (!watch_is_over(watch)) {
        watch->timer.fire = watch_fire;
        runtime_timer_set(watch->service->runtime, watch->parts[0]->loop, &watch->timer,
                          now.monotonic_us + pause_us);
    }
}

/* --- Opening --------------------------------------------------------------------------- */

static void watch_starting(struct runtime_task *task, struct moment now)
{
    struct watch_part *part = CONTAINER_OF(task, struct watch_part, starting);
    struct watch *watch = part->watch;
    part->watcher.shard_id = part->shard_id;
    part->watcher.moved = watch_moved;
    part->moved = true;
    if (watch->kind->poll_us == 0) {
        runtime_watch(watch->service->runtime, part->loop, &part->watcher);
    }
    if (part->place == 0) {
        watch_set_timer(watch, now);
    }
    watch_pump(part);
}

struct watch *watch_new(const struct watch_kind *kind, struct service *service,
                        struct rpc_stream *stream)
{
    struct watch *watch = memory_zalloc(sizeof *watch);
    watch->kind = kind;
    watch->service = service;
    watch->edge.service = service;
    watch->stream = rpc_stream_ref(stream);
    watch->refs = 1;
    watch->sent_us = service_now().monotonic_us;
    pthread_mutex_init(&watch->mutex, NULL);
    metric_gauge_add(METRIC_WATCHES_OPEN, 1);
    rpc_stream_set_user(stream, watch);
    return watch;
}

void watch_parts_init(struct watch *watch, unsigned count)
{
    watch->parts = (struct watch_part **)memory_zalloc(count * sizeof(void *));
    watch->places = memory_zalloc(count * sizeof *watch->places);
}

struct watch_part *watch_part_add(struct watch *watch, uint64_t shard_id)
{
    struct watch_part *part = memory_zalloc(sizeof *part);
    part->watch = watch;
    part->place = watch->part_count;
    part->shard_id = shard_id;
    arena_init(&part->arena, NULL, 0, 0);
    buffer_init(&part->list_next);
    watch->parts[watch->part_count++] = part;
    return part;
}

void watch_part_fork(struct watch_part *part, struct ledger_position next)
{
    struct watch *watch = part->watch;
    pthread_mutex_lock(&watch->mutex);
    if (!watch->finished) {
        struct watch_part *added = watch_part_add(watch, 0);
        added->loop = part->loop;
        added->phase = part->phase;
        added->resumed = part->resumed;
        added->next = next;
        /* A token lists its ranges in order. */
        added->place = part->place + 1;
        memmove(&watch->places[added->place + 1], &watch->places[added->place],
                (watch->part_count - 1 - added->place) * sizeof *watch->places);
        watch->places[added->place] = next;
        for (unsigned p = 0; p + 1 < watch->part_count; p++) {
            watch->parts[p]->place += watch->parts[p]->place >= added->place;
        }
        watch->parts_unready += part->phase != WATCH_CHANGES;
        watch->refs++;
        watch_post(added, &added->starting, watch_starting);
    }
    pthread_mutex_unlock(&watch->mutex);
}

static bool watch_find_loops(struct watch *watch)
{
    unsigned any = atomic_fetch_add(&watch->service->next_loop, 1) %
                   runtime_loop_count(watch->service->runtime);
    for (unsigned p = 0; p < watch->part_count; p++) {
        struct watch_part *part = watch->parts[p];
        part->loop = any;
        if (watch->kind->poll_us == 0 &&
            !runtime_loop_of(watch->service->runtime, part->shard_id, &part->loop)) {
            return false;
        }
    }
    return true;
}

/* A snapshot that cannot be completed is not begun, or every retry would repeat the rest of it. */
static enum status watch_check_quorums(const struct watch *watch, struct problem *problem)
{
    for (unsigned p = 0; p < watch->part_count; p++) {
        const struct watch_part *part = watch->parts[p];
        if (part->phase == WATCH_SNAPSHOT &&
            runtime_shard_is_down(watch->service->runtime, part->shard_id)) {
            return watch_without_quorum(part, problem);
        }
    }
    return STATUS_OK;
}

void watch_start(struct watch *watch, enum status status, const struct problem *problem)
{
    struct problem outage;
    if (status == STATUS_OK) {
        status = watch_check_quorums(watch, &outage);
        problem = &outage;
    }
    if (status != STATUS_OK) {
        watch->parts_unready = 1; /* there is no token to tell */
        watch->finished = true;
        rpc_stream_finish(watch->stream, problem);
        return;
    }
    if (!watch_find_loops(watch)) {
        watch_fail(watch, STATUS_NOT_LEADER);
        return;
    }
    unsigned count = watch->part_count; /* a part that has started may add others */
    watch->refs += count;
    for (unsigned p = 0; p < count; p++) {
        watch_post(watch->parts[p], &watch->parts[p]->starting, watch_starting);
    }
}

/* --- What happens to the stream -------------------------------------------------------- */

void watch_run_writable(struct rpc_stream *stream, void *user)
{
    struct watch *watch = user;
    bool started;
    (void)stream;
    pthread_mutex_lock(&watch->mutex);
    watch->blocked_us = 0;
    started = watch->refs > 1;
    pthread_mutex_unlock(&watch->mutex);
    if (started) {
        watch_wake_all(watch);
    }
}

void watch_run_draining(struct rpc_stream *stream, void *user)
{
    (void)stream;
    watch_fail(user, STATUS_DRAINING);
}

static void watch_stopping(struct runtime_task *task, struct moment now)
{
    struct watch_part *part = CONTAINER_OF(task, struct watch_part, stopping);
    struct watch *watch = part->watch;
    (void)now;
    part->stopped = true;
    runtime_unwatch(&part->watcher);
    if (part->place == 0) {
        runtime_timer_clear(watch->service->runtime, part->loop, &watch->timer);
    }
    if (!part->busy) {
        watch_leave(watch);
    }
}

void watch_run_done(struct rpc_stream *stream, const struct rpc_status *status,
                    void *user)
{
    struct watch *watch = user;
    bool started;
    (void)stream;
    (void)status;
    pthread_mutex_lock(&watch->mutex);
    watch->finished = true;
    started = watch->refs > 1;
    pthread_mutex_unlock(&watch->mutex);
    for (unsigned p = 0; started && p < watch->part_count; p++) {
        watch_post(watch->parts[p], &watch->parts[p]->stopping, watch_stopping);
    }
    watch_leave(watch);
}
