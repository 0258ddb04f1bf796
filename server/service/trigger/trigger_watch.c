/* SPDX-License-Identifier: Apache-2.0 */
/*
 * WatchTriggers. A watch has a part for each range of customers, and polls the leader of each.
 * A page that the stream has no room for is dropped and read again later, so nothing waits here
 * that an erasure would have to find.
 *
 * A token names ranges by their first hash. When a shard splits, so does its part, and both go on
 * from the same position (shard/customer/outbox.h). A token from a node that knows of a split
 * before this one does no harm: by then the parent refuses reads.
 */
#include <pthread.h>
#include <stdlib.h>

#include "proto/souk/v1/trigger.grpc-c.h"
#include "server/coordinator/watch_token.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply_trigger.h"
#include "server/service/token.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

#define TOKEN_SALT UINT64_C(0x7472696767657273)
#define FROM_END   (UINT64_MAX - 1) /* until the shard has said where its feed ends */

enum {
    PARTS_MAX = SHARD_MAP_VIRTUAL_BUCKETS,
    PART_SHIFT = 58,
    POLL_US = 200 * 1000,
    CALL_DEADLINE_US = 2 * 1000 * 1000,
    FAILING_MAX_US = 15 * 1000 * 1000, /* outlasts an election or a split */
};

struct trigger_watch;

struct watch_range {
    struct trigger_watch *watch;
    /* shard_id: the range's first hash >> PART_SHIFT. index: the next position. sub: the Unix
     * second up to which all was delivered, or 0. */
    struct ledger_position place;
    bool resumed; /* the place comes from a token, and is not checked yet */
    bool busy;
    uint64_t failing_us; /* since when; 0: the last read succeeded */
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
};

struct trigger_watch {
    const struct service *service;
    struct rpc_stream *stream;
    unsigned loop;
    struct runtime_task start;
    struct runtime_task stop;
    struct runtime_timer timer;
    pthread_mutex_t mutex; /* of what follows, and of the order of sending */
    unsigned references;   /* the stream's, and one per call */
    bool finished;
    uint64_t sent_us; /* 0: nothing yet */
    uint64_t blocked_us;
    struct watch_range *parts[PARTS_MAX];
};

/* Unlocks. */
static void watch_leave(struct trigger_watch *watch)
{
    bool last = --watch->references == 0;
    pthread_mutex_unlock(&watch->mutex);
    if (!last) {
        return;
    }
    for (unsigned i = 0; i < PARTS_MAX; i++) {
        if (watch->parts[i] != NULL) {
            arena_close(&watch->parts[i]->arena);
            free(watch->parts[i]);
        }
    }
    pthread_mutex_destroy(&watch->mutex);
    rpc_stream_unref(watch->stream);
    metric_gauge_add(METRIC_WATCHES_OPEN, -1);
    free(watch);
}

static void watch_add_part(struct trigger_watch *watch, struct ledger_position place,
                           bool resumed)
{
    struct watch_range *part = memory_zalloc(sizeof *part);
    *part = (struct watch_range){.watch = watch, .place = place, .resumed = resumed};
    arena_init(&part->arena, NULL, 0, 0);
    watch->parts[place.shard_id] = part;
}

/* --- Sending, under the mutex ---------------------------------------------------------- */

static void watch_finish(struct trigger_watch *watch, enum status status,
                         const char *field, const char *message)
{
    struct problem problem;
    problem_set(&problem, status, field, "%s", message ? message : status_text(status));
    watch->finished = true;
    rpc_stream_finish(watch->stream, &problem);
}

/* OVERLOADED: there is no room, or no token yet. */
static enum status watch_send(struct trigger_watch *watch,
                              const struct trigger_feed_page *page, struct arena *arena)
{
    Souk__V1__WatchTriggersResponse response = SOUK__V1__WATCH_TRIGGERS_RESPONSE__INIT;
    struct reply reply = {.arena = arena};
    struct ledger_position places[PARTS_MAX];
    unsigned count = 0;
    for (unsigned i = 0; i < PARTS_MAX; i++) {
        if (watch->parts[i] != NULL) {
            places[count++] = watch->parts[i]->place;
            TRY(watch->parts[i]->place.index == FROM_END ? STATUS_OVERLOADED : STATUS_OK);
        }
    }
    response.triggers = reply_triggers(&reply, page);
    response.n_triggers = page->count;
    response.resume_token = token_sign_text(
        watch->service, TOKEN_RESUME,
        watch_token_make(watch->service->incarnation ^ TOKEN_SALT, places, count, arena),
        arena);
    enum status status = rpc_stream_send(watch->stream, &response.base);
    if (status == STATUS_OK) {
        watch->sent_us = service_now().monotonic_us;
        watch->blocked_us = 0;
    } else if (watch->blocked_us == 0) {
        watch->blocked_us = service_now().monotonic_us;
    }
    return status;
}

static void watch_heartbeat(struct trigger_watch *watch)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    (void)watch_send(watch, &(const struct trigger_feed_page){0}, &arena);
    arena_close(&arena);
}

/* --- Reading, under the mutex ---------------------------------------------------------- */

static bool watch_check_token(struct watch_range *part, uint64_t end)
{
    int64_t through_ms = (int64_t)part->place.sub * 1000;
    part->resumed = false;
    if (part->place.index > end) {
        watch_finish(part->watch, STATUS_BAD_TOKEN, "resume_token",
                     "the token is ahead of this cluster; start without one");
    } else if (through_ms > 0 &&
               through_ms <= part->call.stamp.log_time_ms - TRIGGER_KEEP_MS) {
        watch_finish(part->watch, STATUS_RESUME_POINT_COMPACTED, "resume_token",
                     "triggers are kept for 30 days; start without a token to get those");
    }
    return !part->watch->finished;
}

/* Returns whether there is more to read at once. */
static bool watch_take(struct watch_range *part, const struct trigger_feed_page *page)
{
    struct trigger_watch *watch = part->watch;
    const struct ledger_position before = part->place;
    uint64_t end = (part->call.stamp.log_index + 1) << TRIGGER_POSITION_SHIFT;
    if (part->resumed && !watch_check_token(part, end)) {
        return false;
    }
    part->place.index = page->next != 0 ? page->next : end;
    part->place.sub =
        (uint32_t)((page->next != 0 ? page->next_ms : service_now().wall_ms) / 1000);
    if (page->count > 0 && watch_send(watch, page, &part->arena) != STATUS_OK) {
        part->place = before;
        return false;
    }
    if (watch->sent_us == 0) {
        watch_heartbeat(watch);
    }
    return page->next != 0;
}

static void watch_failed(struct watch_range *part, enum status status)
{
    uint64_t now_us = service_now().monotonic_us;
    part->failing_us = part->failing_us != 0 ? part->failing_us : now_us;
    if (status == STATUS_DRAINING || now_us - part->failing_us >= FAILING_MAX_US) {
        watch_finish(part->watch, status, "", NULL);
    }
}

static void watch_read(struct watch_range *part);

static void watch_answered(struct shard_call *call)
{
    struct watch_range *part = CONTAINER_OF(call, struct watch_range, call);
    struct trigger_watch *watch = part->watch;
    struct trigger_feed_page page;
    enum status status = call->status;
    if (status == STATUS_OK) {
        status = trigger_feed_unpack(part->answer.response, &part->arena, &page);
    }
    pthread_mutex_lock(&watch->mutex);
    bool more = false;
    if (!watch->finished && status != STATUS_OK) {
        watch_failed(part, status);
    } else if (!watch->finished) {
        part->failing_us = 0;
        more = watch_take(part, &page);
    }
    part->busy = false;
    arena_reset(&part->arena);
    if (more) {
        watch_read(part);
    }
    watch_leave(watch);
}

static void watch_read(struct watch_range *part)
{
    struct trigger_watch *watch = part->watch;
    const struct shard_map *map = shard_map_newest(watch->service->map);
    const struct shard_range *range = shard_map_range(
        map, SHARD_MAP_CUSTOMER,
        shard_map_find(map, SHARD_MAP_CUSTOMER, part->place.shard_id << PART_SHIFT));
    struct ledger_position rest = part->place;
    rest.shard_id = range->end >> PART_SHIFT;
    if (watch->parts[rest.shard_id] == NULL) {
        watch_add_part(watch, rest, part->resumed);
    }
    enum status status = trigger_feed_pack(part->place.index, &part->arena, &part->query);
    shard_call_init_read(&part->call, range->shard_id, &part->query, &part->answer);
    part->call.deadline_us = service_now().monotonic_us + CALL_DEADLINE_US;
    part->call.arena = &part->arena;
    part->call.done = watch_answered;
    status = status == STATUS_OK ? runtime_submit(watch->service->runtime, &part->call)
                                 : status;
    if (status == STATUS_OK) {
        part->busy = true;
        watch->references++;
    } else {
        arena_reset(&part->arena);
        watch_failed(part, status);
    }
}

/* --- The timer ------------------------------------------------------------------------- */

static void watch_fire(struct runtime_timer *timer, struct moment now)
{
    struct trigger_watch *watch = CONTAINER_OF(timer, struct trigger_watch, timer);
    const struct settings *settings = watch->service->settings;
    pthread_mutex_lock(&watch->mutex);
    if (!watch->finished && watch->sent_us != 0 &&
        now.monotonic_us >=
            watch->sent_us + (uint64_t)settings->watch_heartbeat_ms * 1000) {
        watch_heartbeat(watch);
    }
    if (!watch->finished && watch->blocked_us != 0 &&
        now.monotonic_us >
            watch->blocked_us + (uint64_t)settings->watch_slow_max_ms * 1000) {
        metric_add(METRIC_WATCHES_SLOW, 1);
        watch_finish(watch, STATUS_WATCH_TOO_SLOW, "", NULL);
    }
    for (unsigned i = 0; i < PARTS_MAX && !watch->finished; i++) {
        if (watch->parts[i] != NULL && !watch->parts[i]->busy) {
            watch_read(watch->parts[i]);
        }
    }
    if (!watch->finished) {
        runtime_timer_set(watch->service->runtime, watch->loop, timer,
                          now.monotonic_us + POLL_US);
    }
    pthread_mutex_unlock(&watch->mutex);
}

static void watch_start(struct runtime_task *task, struct moment now)
{
    watch_fire(&CONTAINER_OF(task, struct trigger_watch, start)->timer, now);
}

static void watch_stop(struct runtime_task *task, struct moment now)
{
    struct trigger_watch *watch = CONTAINER_OF(task, struct trigger_watch, stop);
    (void)now;
    runtime_timer_clear(watch->service->runtime, watch->loop, &watch->timer);
    pthread_mutex_lock(&watch->mutex);
    watch->finished = true;
    watch_leave(watch);
}

/* --- The stream ------------------------------------------------------------------------ */

static enum status watch_take_request(struct trigger_watch *watch,
                                      const Souk__V1__WatchTriggersRequest *request,
                                      struct problem *problem)
{
    const struct ledger_position *places = NULL;
    unsigned count = 0;
    TRY(service_require_level(watch->service, FEATURE_LEVEL_2, "WatchTriggers", problem));
    if (request->resume_token[0] == '\0') {
        watch_add_part(
            watch,
            (struct ledger_position){.index = request->changes_only ? FROM_END : 1},
            false);
        return STATUS_OK;
    }
    struct arena *arena = rpc_call_arena(rpc_stream_call(watch->stream));
    const char *token = request->resume_token;
    TRY(token_open_text(watch->service, TOKEN_RESUME, &token, arena, problem));
    bool valid = watch_token_read(token, watch->service->incarnation ^ TOKEN_SALT, arena,
                                  &places, &count, problem) == STATUS_OK;
    for (unsigned i = 0; valid && i < count; i++) {
        valid = places[i].shard_id < PARTS_MAX &&
                (i == 0 ? places[i].shard_id == 0
                        : places[i].shard_id > places[i - 1].shard_id);
        if (valid) {
            watch_add_part(watch, places[i], true);
        }
    }
    return valid ? STATUS_OK
                 : problem_set(
                       problem, STATUS_BAD_TOKEN, "resume_token",
                       "use a resume_token that WatchTriggers gave on this cluster, "
                       "or leave it empty");
}

static void watch_open(struct rpc_stream *stream,
                       const Souk__V1__WatchTriggersRequest *request, void *context)
{
    struct service *service = context;
    struct trigger_watch *watch = memory_zalloc(sizeof *watch);
    struct problem problem;
    watch->service = service;
    watch->stream = rpc_stream_ref(stream);
    watch->loop =
        atomic_fetch_add(&service->next_loop, 1) % runtime_loop_count(service->runtime);
    watch->start.run = watch_start;
    watch->stop.run = watch_stop;
    watch->timer.fire = watch_fire;
    watch->references = 1;
    pthread_mutex_init(&watch->mutex, NULL);
    metric_gauge_add(METRIC_WATCHES_OPEN, 1);
    rpc_stream_set_user(stream, watch);
    if (watch_take_request(watch, request, &problem) != STATUS_OK) {
        rpc_stream_finish(stream, &problem);
    } else {
        runtime_post(service->runtime, watch->loop, &watch->start);
    }
}

static void watch_draining(struct rpc_stream *stream, void *user)
{
    struct trigger_watch *watch = user;
    (void)stream;
    pthread_mutex_lock(&watch->mutex);
    watch_finish(watch, STATUS_DRAINING, "", NULL);
    pthread_mutex_unlock(&watch->mutex);
}

static void watch_writable(struct rpc_stream *stream, void *user)
{
    struct trigger_watch *watch = user;
    (void)stream;
    pthread_mutex_lock(&watch->mutex);
    watch->blocked_us = 0;
    pthread_mutex_unlock(&watch->mutex);
}

static void watch_done(struct rpc_stream *stream, const struct rpc_status *status,
                       void *user)
{
    struct trigger_watch *watch = user;
    (void)stream;
    (void)status;
    runtime_post(watch->service->runtime, watch->loop, &watch->stop);
}

void trigger_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__trigger_service__handlers handlers = {
        .watch_triggers = {.open = watch_open,
                           .events = {.writable = watch_writable,
                                      .draining = watch_draining,
                                      .done = watch_done}}};
    souk__v1__trigger_service__register(server, &handlers, service);
}
