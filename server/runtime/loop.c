/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/loop.h"

#include <stdio.h>
#include <stdlib.h>

#include "server/host/host_reads.h"
#include "server/runtime/carry.h"
#include "server/runtime/failure.h"
#include "server/runtime/loop_travel.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/deferred.h"
#include "shard/base/memory.h"
#include "shard/base/wake.h"

enum {
    MILLISECOND_US = 1000,
    LOOP_NAME_BYTES = 16,
};

static _Thread_local const struct loop *loop_current;

bool loop_is_current(const struct loop *loop)
{
    return loop_current == loop;
}

static bool loop_is_stopping(struct loop *loop)
{
    return atomic_load_explicit(&loop->stopping, memory_order_acquire);
}

static void loop_wake_now(void *receiver)
{
    struct loop *loop = receiver;
    uv_async_send(&loop->wake);
}

void loop_wake(struct loop *loop)
{
    if (loop_is_current(loop)) {
        loop->again = true;
    } else {
        wake_send(loop_wake_now, loop);
    }
}

void loop_post_call(struct loop *loop, struct shard_call *call)
{
    if (mailbox_post(&loop->calls, &call->node)) {
        loop_wake(loop);
    }
}

void loop_post_task(struct loop *loop, struct runtime_task *task)
{
    atomic_fetch_add(loop->tasks_pending, 1);
    if (mailbox_post(&loop->tasks, &task->node)) {
        loop_wake(loop);
    }
}

void loop_post_return(struct loop *loop, struct loop_return *back)
{
    if (mailbox_post(&loop->returned, &back->node)) {
        loop_wake(loop);
    }
}

void loop_post_letters(struct loop *loop, struct runtime_letters_part *part)
{
    if (mailbox_post(&loop->letters, &part->node)) {
        loop_wake(loop);
    }
}

void loop_post_persisted(struct loop *loop, struct loop_persisted *persisted)
{
    (void)mailbox_post(&loop->persisted, &persisted->node);
}

void loop_post_searched(void *home, struct shard_call *call)
{
    struct loop *loop = home;
    if (mailbox_post(&loop->searched, &call->node)) {
        loop_wake(loop);
    }
}

/* On the log writer's thread. */
static void loop_log_synced(struct log_writer_job *job)
{
    struct loop *loop = CONTAINER_OF(job, struct loop_log_job, job)->loop;
    if (mailbox_post(&loop->synced, &job->node)) {
        loop_wake(loop);
    }
}

/* On the apply writer's thread. */
static void loop_state_written(struct apply_writer_job *job)
{
    struct loop *loop = CONTAINER_OF(job, struct loop_state_job, job)->loop;
    if (mailbox_post(&loop->written, &job->node)) {
        loop_wake(loop);
    }
}

/* --- One turn ---------------------------------------------------------------------- */

static void loop_run_tasks(struct loop *loop, struct moment now)
{
    struct mailbox_node *node = mailbox_take(&loop->tasks);
    while (node != NULL) {
        struct runtime_task *task = CONTAINER_OF(node, struct runtime_task, node);
        node = node->next;
        task->run(task, now);
        atomic_fetch_sub(loop->tasks_pending, 1);
    }
}

static void loop_fire_timers(struct loop *loop, struct moment now)
{
    struct heap_node *node;
    while ((node = heap_peek(&loop->timers)) != NULL) {
        struct runtime_timer *timer = CONTAINER_OF(node, struct runtime_timer, node);
        if (timer->due_us > now.monotonic_us) {
            return;
        }
        (void)heap_pop(&loop->timers);
        timer->fire(timer, now);
    }
}

void loop_end_call(struct loop *loop, struct shard_call *call)
{
    size_t bytes = call->queued_bytes;
    call->done(call); /* the memory is the submitter's from here on */
    atomic_fetch_sub(&loop->queued_bytes, bytes);
}

static void loop_take_searched(struct loop *loop)
{
    struct mailbox_node *node = mailbox_take(&loop->searched);
    while (node != NULL) {
        struct shard_call *call = CONTAINER_OF(node, struct shard_call, node);
        node = node->next;
        loop_end_call(loop, call);
    }
}

void loop_take_call(struct loop *loop, struct moment now, struct shard_call *call)
{
    if (call->kind == SHARD_CALL_MULTI) {
        loop_take_multi(loop, now, call);
        return;
    }
    struct runtime_place *place = runtime_find(loop->runtime, call->shard_id);
    bool retired = atomic_load_explicit(&place->retired, memory_order_relaxed);
    if (retired || outage_probe_refuses(place, call)) {
        call->status = retired ? STATUS_EPOCH_CHANGED : STATUS_QUORUM_LOST;
        call->appended_count = call->decided_count = 0;
        loop_end_call(loop, call);
        return;
    }
    if (carry_forward(loop, now, call) || loop_travel_sends(loop, call)) {
        return;
    }
    if (subscription_takes(place, call) || publisher_takes(place, now, call)) {
        return;
    }
    if (place->closed) { /* its halves are loading */
        call->status = STATUS_SHARD_MOVING;
        call->appended_count = call->decided_count = 0;
        loop_end_call(loop, call);
        return;
    }
    if (host_take_read(loop->host, now, call)) {
        return;
    }
    if (loop_travel_lacks(loop, now.monotonic_us, call)) {
        loop_end_call(loop, call);
        return;
    }
    switch (search_pool_offer(loop->search_pool, loop->host, loop, call,
                              loop->calls_behind)) {
    case SEARCH_OFFER_DECLINED:
        host_submit(loop->host, now, call);
        break;
    case SEARCH_OFFER_REFUSED:
        loop_end_call(loop, call);
        break;
    case SEARCH_OFFER_TAKEN:
        break;
    }
}

static void loop_take_calls(struct loop *loop, struct moment now)
{
    struct mailbox_node *node = mailbox_take(&loop->calls);
    for (const struct mailbox_node *each = node; each != NULL; each = each->next) {
        loop->calls_behind++;
    }
    while (node != NULL) {
        struct shard_call *call = CONTAINER_OF(node, struct shard_call, node);
        node = node->next;
        loop->calls_behind--;
        loop_take_call(loop, now, call);
    }
}

/* Batches that came back durable, in the order they were made: their jobs are free for the
 * next collect, before their entries are applied. */
static void loop_take_synced(struct loop *loop)
{
    struct mailbox_node *node = mailbox_take(&loop->synced);
    while (node != NULL) {
        struct log_writer_job *job = CONTAINER_OF(node, struct log_writer_job, node);
        node = node->next;
        CONTAINER_OF(job, struct loop_log_job, job)->at_writer = false;
        host_batch_written(loop->host);
    }
}

/* A free job when one more batch is worth its sync now; NULL else. */
static struct loop_log_job *loop_free_log_job(struct loop *loop)
{
    struct loop_log_job *unused = NULL;
    size_t busy_bytes = 0;
    bool busy = false;
    for (size_t i = 0; i < LOOP_LOG_JOBS; i++) {
        struct loop_log_job *job = &loop->log_jobs[i];
        if (job->at_writer) {
            busy = true;
            busy_bytes += job->bytes;
        } else {
            unused = job;
        }
    }
    return busy && host_ready_bytes(loop->host) < busy_bytes ? NULL : unused;
}

static void loop_collect(struct loop *loop, struct moment now)
{
    struct loop_log_job *job = loop_free_log_job(loop);
    size_t ready_bytes = host_ready_bytes(loop->host);
    if (job == NULL || !host_turn(loop->host, now, &job->job.batch)) {
        return;
    }
    job->at_writer = true;
    size_t left_bytes = host_ready_bytes(loop->host);
    job->bytes = left_bytes < ready_bytes ? ready_bytes - left_bytes : 0;
    log_writer_post(loop->log_writer, &job->job);
}

/* For a moment only: what is left waits until questions that came meanwhile had a turn. */
static bool loop_apply(struct loop *loop, struct moment now)
{
    uint64_t until_us = system_clock_monotonic_us() + LOOP_APPLY_US;
    if (!host_applies(loop->host)) {
        return false;
    }
    do {
        enum status status = host_apply(loop->host, now);
        if (status != STATUS_OK) {
            runtime_fail("log", "a durable entry cannot be applied here", status);
        }
    } while (host_applies(loop->host) && system_clock_monotonic_us() < until_us);
    loop->again = loop->again || host_applies(loop->host);
    if (host_failed(loop->host) != STATUS_OK) {
        runtime_fail("shard", "what is on the disk is damaged or cannot be read",
                     host_failed(loop->host));
    }
    return true;
}

static void loop_take_persisted(struct loop *loop)
{
    struct mailbox_node *node = mailbox_take(&loop->persisted);
    while (node != NULL) {
        struct loop_persisted *persisted =
            CONTAINER_OF(node, struct loop_persisted, node);
        node = node->next;
        host_state_persisted(loop->host, persisted->shard_id, persisted->index);
        free(persisted);
    }
}

enum status loop_take_replica(struct loop *loop, struct replica **replica)
{
    if (loop_is_stopping(loop)) {
        return STATUS_DRAINING;
    }
    loop_take_persisted(loop); /* of the one that was here before */
    replica_set_pressure(*replica, loop->pressure);
    return host_add(loop->host, replica);
}

/* True: a state batch came back, or a snapshot was loaded. */
static bool loop_write_state(struct loop *loop, struct moment now)
{
    bool written = mailbox_take(&loop->written) != NULL;
    if (written) {
        loop->state_job_bytes = 0;
        host_state_written(loop->host);
        loop_start_loads(loop);
    }
    written = written || loop->loaded;
    loop->loaded = false;
    struct apply_writer_job *job = &loop->state_job.job;
    if (host_state_turn(loop->host, now, loop_is_stopping(loop), &job->batch)) {
        loop->state_job_bytes = store_batch_bytes(&job->batch);
        apply_writer_post(loop->apply_writer, job);
    }
    loop_take_persisted(loop);
    return written;
}

static bool loop_store_exceeds(const struct loop *loop, uint64_t dirty_bytes,
                               enum priority priority)
{
    return loop->state_job_bytes + dirty_bytes >
               priority_limit(priority, loop->apply_share_bytes) ||
           dirty_bytes > priority_limit(priority, HOST_STATE_BATCH_BYTES_MAX);
}

static void loop_judge_pressure(struct loop *loop)
{
    /* What is not even in a job counts only behind one: else it is about to be. */
    uint64_t dirty_bytes = loop->state_job_bytes > 0 ? host_dirty_bytes(loop->host) : 0;
    struct replica_pressure pressure = {
        .disk_full = atomic_load_explicit(&loop->disk_full, memory_order_relaxed),
        .store_stall = loop_store_exceeds(loop, dirty_bytes, PRIORITY_FINISH),
        .store_behind = loop_store_exceeds(loop, dirty_bytes, PRIORITY_FEED),
    };
    if (pressure.disk_full == loop->pressure.disk_full &&
        pressure.store_stall == loop->pressure.store_stall &&
        pressure.store_behind == loop->pressure.store_behind) {
        return;
    }
    loop->pressure = pressure;
    host_set_pressure(loop->host, pressure);
}

/* The loop's place after `place`, or its first; NULL at the end. The first places go to the
 * loops in turn, and the children of a split to their parent's. */
static struct runtime_place *loop_next_place(const struct loop *loop,
                                             const struct runtime_place *place)
{
    const struct runtime *runtime = loop->runtime;
    size_t first = runtime->first_place_count;
    size_t at = place != NULL ? (size_t)(place - runtime->places) : 0;
    size_t next = place != NULL ? at + runtime->loop_count : loop->index;
    if (next < first) {
        return &runtime->places[next];
    }
    for (next = at < first ? first : at + 1; next < runtime->place_count; next++) {
        if (runtime->places[next].loop == loop) {
            return &runtime->places[next];
        }
    }
    return NULL;
}

static void loop_publish_catalogue(struct loop *loop)
{
    for (struct runtime_place *place = loop_next_place(loop, NULL); place != NULL;
         place = loop_next_place(loop, place)) {
        subscription_hand_over(place);
    }
    loop_publish_products(loop);
}

static void loop_publish_degrees(struct loop *loop)
{
    struct host_news news;
    while (host_take_degrees(loop->host, &news)) {
        runtime_publish_degrees(loop->runtime, loop, &news);
    }
}

/* A replica stops for good when it cannot read what all have decided. */
static void loop_check_replicas(struct loop *loop)
{
    enum status status = host_failed(loop->host);
    if (status != STATUS_OK) {
        runtime_fail("log", "what was decided cannot be applied here", status);
    }
}

/* After the watchers: they put erasures into the feeds, and take them from subscriptions. */
static void loop_serve_subscriptions(struct loop *loop, struct moment now)
{
    loop->subscription_news = false;
    for (struct runtime_place *place = loop_next_place(loop, NULL); place != NULL;
         place = loop_next_place(loop, place)) {
        subscription_serve(place, now);
        publisher_serve(place, now);
    }
}

static void loop_turn(struct loop *loop)
{
    struct moment now = system_clock_now();
    loop_judge_pressure(loop);
    loop_run_tasks(loop, now);
    loop_run_paced_tasks(loop, now);
    if (!loop_is_stopping(loop)) {
        loop_fire_timers(loop, now);
    }
    loop_take_searched(loop);
    loop_take_letters(loop, now);
    carry_submit(loop, now); /* for local shards, in time for this turn's entries */
    loop_take_calls(loop, now);
    loop_take_travellers(loop, now);
    loop_advance_reads(loop, now);
    loop_take_synced(loop);
    loop_collect(loop, now);
    loop_send_letters(loop);
    if (host_applies(loop->host) &&
        host_in_flight_bytes(loop->host) >= LOOP_LONG_APPLY_BYTES) {
        loop_flush(loop); /* entries travel while earlier ones are applied */
    }
    bool applied = loop_apply(loop, now);
    applied |= loop_serve_reads(loop, now);
    applied |= loop_advance_multi(loop, now);
    bool written = loop_write_state(loop, now);
    carry_submit(loop, now);
    bool moved = host_take_moved(loop->host) || applied || written;
    if (moved || !host_is_quiet(loop->host)) {
        atomic_store_explicit(&loop->active_us, now.monotonic_us, memory_order_relaxed);
    }
    moved = moved || loop->subscription_news || loop_is_stopping(loop);
    loop_check_replicas(loop);
    if (moved) {
        loop_publish_catalogue(loop);
    }
    moved |= loop_pool(loop, now);
    if (moved) {
        loop_publish_degrees(loop);
        runtime_note_level(loop->runtime, loop);
    }
    if (moved || loop->watcher_news) {
        loop_tell_watchers(loop, now);
    }
    if (moved) {
        loop_serve_subscriptions(loop, now);
    }
    loop_serve_paced_reads(loop, now); /* they need the degrees of what was applied */
    loop_start_jobs(loop);
    loop_send_letters(loop);
    if (host_ready(loop->host) && loop_free_log_job(loop) != NULL) {
        loop->again = true; /* what was applied has made more to write */
    }
    size_t finished_bytes = host_finish(loop->host);
    atomic_fetch_sub(&loop->queued_bytes, finished_bytes);
    uint64_t end_us = system_clock_monotonic_us();
    loop->unflushed_us += end_us - now.monotonic_us;
    if (!loop->again || loop->unflushed_us >= LOOP_FLUSH_US) {
        loop_flush(loop);
    }
    loop_note_turn(loop, now.monotonic_us, end_us);
}

/* --- libuv ------------------------------------------------------------------------- */

static bool loop_at_rest(struct loop *loop)
{
    return loop_is_stopping(loop) && runtime_is_quiet(loop->runtime) &&
           host_busy(loop->host) == 0;
}

static void loop_on_timer(uv_timer_t *timer);

static uint64_t loop_timer_latest_us(const struct heap_node *node)
{
    const struct runtime_timer *timer = (const void *)node; /* its first member */
    return timer->due_us + (timer->lazy ? RUNTIME_LAZY_US : 0);
}

static void loop_arm_timer(struct loop *loop)
{
    struct moment now = system_clock_now();
    uint64_t due_us = host_next_due_us(loop->host, now);
    if (loop_free_log_job(loop) == NULL && due_us < now.monotonic_us + MILLISECOND_US) {
        due_us = now.monotonic_us + MILLISECOND_US; /* a tick waits for the log as well */
    }
    struct heap_node *node = heap_peek(&loop->timers);
    if (node != NULL) {
        uint64_t timer_us = loop_timer_latest_us(node);
        due_us = timer_us < due_us ? timer_us : due_us;
    }
    uint64_t travel_us = loop_travel_due_us(loop);
    due_us = travel_us < due_us ? travel_us : due_us;
    uint64_t multi_us = loop_multi_due_us(loop);
    due_us = multi_us < due_us ? multi_us : due_us;
    due_us = loop->pool_due_us < due_us ? loop->pool_due_us : due_us;
    uint64_t wait_us = due_us > now.monotonic_us ? due_us - now.monotonic_us : 0;
    if (loop_is_stopping(loop)) {
        wait_us = MILLISECOND_US; /* others come to rest without telling */
    }
    uv_update_time(&loop->uv);
    int failed = uv_timer_start(&loop->timer, loop_on_timer,
                                (wait_us + MILLISECOND_US - 1) / MILLISECOND_US, 0);
    ASSERT(failed == 0);
}

static void loop_run_turns(struct loop *loop)
{
    if (loop->closing) {
        return;
    }
    for (unsigned turn = 0; turn < LOOP_TURNS_MAX; turn++) {
        loop->again = false;
        wake_hold();
        deferred_scope_begin();
        loop_turn(loop);
        deferred_scope_end();
        wake_release();
        if (!loop->again) {
            break;
        }
    }
    if (loop->again) {
        loop_flush(loop);
        uv_async_send(&loop->wake);
    }
    if (loop_at_rest(loop)) {
        loop->closing = true;
        uv_close((uv_handle_t *)&loop->timer, NULL);
        uv_close((uv_handle_t *)&loop->wake, NULL);
        return;
    }
    loop_arm_timer(loop);
}

static void loop_on_timer(uv_timer_t *timer)
{
    loop_run_turns(CONTAINER_OF(timer, struct loop, timer));
}

static void loop_on_wake(uv_async_t *wake)
{
    loop_run_turns(CONTAINER_OF(wake, struct loop, wake));
}

static void *loop_run(void *context)
{
    struct loop *loop = context;
    loop_current = loop;
    loop_run_turns(loop);
    (void)uv_run(&loop->uv, UV_RUN_DEFAULT);
    return NULL;
}

/* --- Life -------------------------------------------------------------------------- */

static bool loop_timer_less(const struct heap_node *a, const struct heap_node *b)
{
    return loop_timer_latest_us(a) < loop_timer_latest_us(b);
}

void loop_init(struct loop *loop, struct runtime *runtime, unsigned index,
               const struct settings *settings)
{
    memset(loop, 0, sizeof *loop);
    loop->runtime = runtime;
    loop->index = index;
    loop->settings = settings;
    loop->apply_share_bytes =
        (size_t)(settings->apply_queue_max_bytes / settings_loop_count(settings));
    mailbox_init(&loop->calls);
    mailbox_init(&loop->tasks);
    mailbox_init(&loop->paced_tasks);
    mailbox_init(&loop->synced);
    mailbox_init(&loop->written);
    mailbox_init(&loop->persisted);
    mailbox_init(&loop->searched);
    mailbox_init(&loop->letters);
    mailbox_init(&loop->returned);
    loop_travel_init(loop);
    atomic_init(&loop->queued_bytes, 0);
    atomic_init(&loop->disk_full, false);
    atomic_init(&loop->stopping, false);
    loop->host = host_new(settings);
    host_pace_reads(loop->host);
    host_free_elsewhere(loop->host, loop_free_machine, loop);
    heap_init(&loop->timers, loop_timer_less);
    list_init(&loop->watchers);
    list_init(&loop->multi_waiting);
    list_init(&loop->multi_ready);
    for (size_t i = 0; i < LOOP_LOG_JOBS; i++) {
        loop->log_jobs[i].loop = loop;
        loop->log_jobs[i].job.written = loop_log_synced;
        log_batch_init(&loop->log_jobs[i].job.batch);
    }
    loop->state_job.loop = loop;
    loop->state_job.job.written = loop_state_written;
    store_batch_init(&loop->state_job.job.batch);
    int failed = uv_loop_init(&loop->uv);
    ASSERT(failed == 0);
    failed = uv_async_init(&loop->uv, &loop->wake, loop_on_wake);
    ASSERT(failed == 0);
    failed = uv_timer_init(&loop->uv, &loop->timer);
    ASSERT(failed == 0);
}

void loop_start(struct loop *loop)
{
    char name[LOOP_NAME_BYTES];
    snprintf(name, sizeof name, "souk-loop-%u", loop->index % 100);
    thread_start(&loop->thread, name, loop_run, loop);
}

void loop_stop(struct loop *loop)
{
    atomic_store_explicit(&loop->stopping, true, memory_order_release);
    uv_async_send(&loop->wake);
}

void loop_join(struct loop *loop)
{
    pthread_join(loop->thread, NULL);
    loop->closing = true;
}

void loop_close(struct loop *loop)
{
    if (!loop->closing) { /* never started */
        uv_close((uv_handle_t *)&loop->timer, NULL);
        uv_close((uv_handle_t *)&loop->wake, NULL);
        (void)uv_run(&loop->uv, UV_RUN_DEFAULT);
    }
    int failed = uv_loop_close(&loop->uv);
    ASSERT(failed == 0);
    struct mailbox_node *node = mailbox_take(&loop->persisted);
    while (node != NULL) {
        struct loop_persisted *persisted =
            CONTAINER_OF(node, struct loop_persisted, node);
        node = node->next;
        free(persisted);
    }
    host_free(loop->host);
    heap_close(&loop->timers);
    heap_close(&loop->waiting);
    for (size_t i = 0; i < LOOP_LOG_JOBS; i++) {
        log_batch_close(&loop->log_jobs[i].job.batch);
    }
    store_batch_close(&loop->state_job.job.batch);
}

void loop_timer_set(struct loop *loop, struct runtime_timer *timer, uint64_t due_us)
{
    ASSERT(loop_is_current(loop));
    heap_remove(&loop->timers, &timer->node);
    timer->due_us = due_us;
    heap_push(&loop->timers, &timer->node);
}

void loop_timer_clear(struct loop *loop, struct runtime_timer *timer)
{
    ASSERT(loop_is_current(loop));
    heap_remove(&loop->timers, &timer->node);
}
