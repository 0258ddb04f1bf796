/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/runtime.h"

#include <stdlib.h>

#include "server/runtime/failure.h"
#include "server/runtime/runtime_private.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

static bool runtime_place_equal(const struct map_node *node, const void *key)
{
    const uint64_t *shard_id = key;
    return CONTAINER_OF(node, struct runtime_place, node)->shard_id == *shard_id;
}

struct runtime_place *runtime_find(const struct runtime *runtime, uint64_t shard_id)
{
    struct map_node *node =
        map_find(&runtime->by_shard, hash_mix(shard_id), runtime_place_equal, &shard_id);
    if (node != NULL) {
        return CONTAINER_OF(node, struct runtime_place, node);
    }
    /* Children of splits are appended while other threads look, so they are not in the map. */
    _Atomic(uint32_t) *hint = &runtime->child_hints[shard_id % LAYOUT_CHILDREN_MAX];
    uint32_t last = atomic_load_explicit(hint, memory_order_acquire);
    if (runtime->places[last].shard_id == shard_id) {
        return &runtime->places[last];
    }
    for (size_t i = runtime->place_count; i-- > runtime->first_place_count;) {
        if (runtime->places[i].shard_id == shard_id) {
            atomic_store_explicit(hint, (uint32_t)i, memory_order_release);
            return &runtime->places[i];
        }
    }
    return NULL;
}

/* --- Start ------------------------------------------------------------------------- */

/* On the apply writer's thread. */
static void runtime_on_persisted(void *context, uint64_t shard_id, uint64_t index)
{
    struct runtime *runtime = context;
    struct runtime_place *place = runtime_find(runtime, shard_id);
    ASSERT(place != NULL);
    struct loop_persisted *persisted = memory_alloc(sizeof *persisted);
    persisted->shard_id = shard_id;
    persisted->index = index;
    loop_post_persisted(place->loop, persisted);
}

/* On the apply writer's thread, or in runtime_start. */
static void runtime_on_disk_full(void *context, bool full)
{
    struct runtime *runtime = context;
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        atomic_store_explicit(&runtime->loops[i].disk_full, full, memory_order_relaxed);
    }
}

bool runtime_disk_full(const struct runtime *runtime)
{
    return atomic_load_explicit(&runtime->loops[0].disk_full, memory_order_relaxed);
}

uint64_t runtime_disk_capacity(const struct runtime *runtime)
{
    const struct apply_writer_options *options = &runtime->apply_writer.options;
    struct file_space space;
    struct store_usage usage;
    if (options->disk_dir == NULL ||
        file_system_space(options->files, options->disk_dir, &space) != STATUS_OK) {
        return 0;
    }
    store_usage(runtime->options.store, &usage);
    uint64_t usable =
        space.total_bytes / 100 * options->disk_full_percent + usage.disk_bytes;
    uint64_t used = space.total_bytes - space.free_bytes;
    return usable > used ? usable - used : 1;
}

static void runtime_start_threads(struct runtime *runtime,
                                  const struct runtime_options *options)
{
    uint64_t *shard_ids = memory_alloc(options->shard_count * sizeof *shard_ids);
    for (size_t i = 0; i < options->shard_count; i++) {
        shard_ids[i] = options->shards[i].shard_id;
    }
    struct apply_writer_options apply = {
        .store = options->store,
        .log = options->log,
        .shard_ids = shard_ids,
        .shard_count = options->shard_count,
        .disk_dir = options->disk_dir,
        .files = options->files != NULL ? options->files : file_system_posix(),
        .disk_full_percent = (unsigned)options->settings->disk_full_percent,
        .archive_log_max_bytes = (uint64_t)options->settings->archive_log_max_bytes,
        .persist_interval_us = (uint64_t)options->settings->persist_interval_ms * 1000,
        .persisted = runtime_on_persisted,
        .disk_full = runtime_on_disk_full,
        .context = runtime,
    };
    log_writer_start(&runtime->log_writer, options->log);
    apply_writer_start(&runtime->apply_writer, &apply);
    int64_t workers = options->settings->search_workers; /* a node has derived it */
    search_pool_start(&runtime->search_pool, workers >= 0 ? (unsigned)workers : 1,
                      (uint64_t)options->settings->search_hand_over_postings,
                      loop_post_searched);
    job_pool_start(&runtime->job_pool, workers > 0 ? (unsigned)workers : 1,
                   &runtime->tasks_pending);
    free(shard_ids);
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        runtime->loops[i].log_writer = &runtime->log_writer;
        runtime->loops[i].apply_writer = &runtime->apply_writer;
        runtime->loops[i].search_pool = &runtime->search_pool;
        loop_start(&runtime->loops[i]);
    }
}

static void runtime_free(struct runtime *runtime)
{
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        loop_close(&runtime->loops[i]);
    }
    for (size_t i = 0; i < runtime->place_count; i++) {
        subscription_close(&runtime->places[i].subscription);
        change_feed_close(&runtime->places[i].publisher.feed);
    }
    runtime_split_free(runtime);
    runtime_degrees_close(runtime);
    map_close(&runtime->by_shard);
    free(runtime->places);
    free((void *)(uintptr_t)runtime->child_hints);
    free(runtime->loops);
    free(runtime);
}

enum status runtime_start(const struct runtime_options *options, struct problem *problem,
                          struct runtime **out_runtime)
{
    ASSERT(options->shard_count > 0 && options->shard_count <= RUNTIME_SHARDS_MAX);
    struct runtime *runtime = memory_zalloc(sizeof *runtime);
    runtime->settings = options->settings;
    runtime->options = *options;
    runtime->options.shards = NULL; /* the caller's */
    runtime->network = options->network;
    runtime->loop_count = settings_loop_count(options->settings);
    runtime->queue_share_bytes = (size_t)options->settings->proposal_queue_max_bytes;
    runtime->loops = memory_zalloc(runtime->loop_count * sizeof *runtime->loops);
    runtime->places = memory_zalloc((options->shard_count + LAYOUT_CHILDREN_MAX) *
                                    sizeof *runtime->places);
    runtime->child_hints =
        memory_zalloc(LAYOUT_CHILDREN_MAX * sizeof *runtime->child_hints);
    runtime->first_place_count = options->shard_count;
    map_init(&runtime->by_shard);
    atomic_init(&runtime->draining, false);
    atomic_init(&runtime->tasks_pending, 0);
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        loop_init(&runtime->loops[i], runtime, i, options->settings);
        runtime->loops[i].tasks_pending = &runtime->tasks_pending;
        runtime->loops[i].network = options->network;
        runtime->loops[i].node_id = options->node_id;
    }
    runtime_degrees_init(runtime, options->settings);
    enum status status = runtime_open_all(runtime, options, problem);
    if (status != STATUS_OK) {
        runtime_free(runtime);
        return status;
    }
    runtime_degrees_start(runtime);
    runtime->purger = purger_new(runtime);
    runtime_start_threads(runtime, options);
    purger_start(runtime->purger);
    *out_runtime = runtime;
    return STATUS_OK;
}

void runtime_stop(struct runtime *runtime)
{
    if (runtime == NULL) {
        return;
    }
    purger_stop(runtime->purger);
    atomic_store(&runtime->draining, true);
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        loop_stop(&runtime->loops[i]);
    }
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        loop_join(&runtime->loops[i]);
    }
    search_pool_stop(&runtime->search_pool);
    job_pool_stop(&runtime->job_pool);
    log_writer_stop(&runtime->log_writer);
    apply_writer_stop(&runtime->apply_writer);
    purger_free(runtime->purger);
    runtime_free(runtime);
}

/* --- Hand-over --------------------------------------------------------------------- */

bool runtime_call_fits(const struct runtime *runtime, const struct shard_call *call,
                       size_t queued, size_t size)
{
    const struct runtime_place *place = runtime_find(runtime, call->shard_id);
    return place != NULL ? shard_call_fits(call, place->kind, queued, size)
                         : queued < size;
}

enum status runtime_submit(struct runtime *runtime, struct shard_call *call)
{
    const struct runtime_place *place = runtime_find(runtime, call->shard_id);
    if (place == NULL) {
        return STATUS_EPOCH_CHANGED;
    }
    struct loop *loop = place->loop;
    size_t bytes = shard_call_bytes(call);
    /* Counted first and looked at second, in one order with runtime_stop: once `draining`
     * is set and nothing is queued, no call will ever come again. */
    size_t before = atomic_fetch_add(&loop->queued_bytes, bytes);
    enum status status = STATUS_OK;
    if (atomic_load(&runtime->draining)) {
        status = STATUS_DRAINING;
    } else if (before > 0 && !shard_call_fits(call, place->kind, before + bytes,
                                              runtime->queue_share_bytes)) {
        metric_add(METRIC_PROPOSALS_OVERLOADED, 1);
        status = STATUS_OVERLOADED;
    }
    if (status != STATUS_OK) {
        atomic_fetch_sub(&loop->queued_bytes, bytes);
        return status;
    }
    call->queued_bytes = bytes;
    if (call->arena != NULL && !call->arena->charged) {
        arena_charge(call->arena, NULL);
    }
    if (runtime->network != NULL && !call->travel.from_elsewhere) {
        call->travel = (struct call_travel){.done = call->done, .home = loop};
        call->done = loop_call_ended;
    }
    loop_post_call(loop, call);
    return STATUS_OK;
}

void runtime_return(struct runtime *runtime, struct shard_call *call, enum status status,
                    struct slice answer)
{
    struct loop_return *back = memory_zalloc(sizeof *back);
    (void)runtime;
    back->call = call;
    back->status = status;
    buffer_init(&back->answer);
    buffer_append_slice(&back->answer, answer);
    loop_post_return(call->travel.home, back);
}

void runtime_deliver(struct runtime *runtime, struct runtime_letters *letters)
{
    atomic_init(&letters->references, 1 + runtime->loop_count);
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        struct loop *loop = &runtime->loops[i];
        bool wanted = false;
        for (size_t k = 0; k < letters->message_count && !wanted; k++) {
            const struct runtime_place *place =
                runtime_find(runtime, letters->messages[k].shard_id);
            wanted = place != NULL ? place->loop == loop : i == 0;
        }
        letters->parts[i].letters = letters;
        if (wanted) {
            loop_post_letters(loop, &letters->parts[i]);
        } else {
            atomic_fetch_sub(&letters->references, 1);
        }
    }
    if (atomic_fetch_sub_explicit(&letters->references, 1, memory_order_acq_rel) == 1) {
        letters->taken(letters);
    }
}

bool runtime_owns(const struct runtime *runtime, const struct loop *loop,
                  uint64_t shard_id)
{
    const struct runtime_place *place =
        runtime->loop_count > 1 ? runtime_find(runtime, shard_id) : NULL;
    return place != NULL ? place->loop == loop : loop->index == 0;
}

void runtime_give_up(const char *where, const char *what, enum status status)
{
    runtime_fail(where, what, status);
}

struct shard_host *runtime_host(struct runtime *runtime, unsigned loop)
{
    ASSERT(runtime_on_loop(runtime, loop));
    return runtime->loops[loop].host;
}

/* Calls first: a `done` may post a task before its call counts as finished, a task cannot
 * submit while the runtime drains. */
bool runtime_is_quiet(const struct runtime *runtime)
{
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        if (atomic_load(&runtime->loops[i].queued_bytes) != 0) {
            return false;
        }
    }
    return atomic_load(&runtime->tasks_pending) == 0;
}

bool runtime_owner(const struct runtime *runtime, enum replica_kind kind, uint64_t hash,
                   uint64_t *out_shard_id)
{
    for (size_t i = 0; i < runtime->place_count; i++) {
        const struct runtime_place *place = &runtime->places[i];
        if (place->kind == kind && key_range_contains(place->range, hash) &&
            !atomic_load(&place->retired)) {
            *out_shard_id = place->shard_id;
            return true;
        }
    }
    return false;
}

unsigned runtime_loop_count(const struct runtime *runtime)
{
    return runtime->loop_count;
}

bool runtime_loop_of(const struct runtime *runtime, uint64_t shard_id, unsigned *out_loop)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    if (place == NULL) {
        return false;
    }
    *out_loop = place->loop->index;
    return true;
}

bool runtime_on_loop(const struct runtime *runtime, unsigned loop)
{
    ASSERT(loop < runtime->loop_count);
    return loop_is_current(&runtime->loops[loop]);
}

void runtime_post(struct runtime *runtime, unsigned loop, struct runtime_task *task)
{
    ASSERT(loop < runtime->loop_count);
    loop_post_task(&runtime->loops[loop], task);
}

void runtime_timer_set(struct runtime *runtime, unsigned loop,
                       struct runtime_timer *timer, uint64_t due_us)
{
    ASSERT(loop < runtime->loop_count);
    loop_timer_set(&runtime->loops[loop], timer, due_us);
}

void runtime_timer_clear(struct runtime *runtime, unsigned loop,
                         struct runtime_timer *timer)
{
    ASSERT(loop < runtime->loop_count);
    loop_timer_clear(&runtime->loops[loop], timer);
}

void runtime_watch(struct runtime *runtime, unsigned loop,
                   struct runtime_watcher *watcher)
{
    ASSERT(loop < runtime->loop_count);
    loop_watch(&runtime->loops[loop], watcher);
    subscription_watched(runtime_find(runtime, watcher->shard_id));
}

void runtime_unwatch(struct runtime_watcher *watcher)
{
    if (watcher->link.next != NULL) {
        list_remove(&watcher->link);
    }
}

void runtime_charge_copy(struct runtime *runtime, uint64_t *charged, uint64_t bytes)
{
    atomic_fetch_add(&runtime->copies_bytes, bytes - *charged);
    *charged = bytes;
}

uint64_t runtime_copies_bytes(const struct runtime *runtime)
{
    return atomic_load(&runtime->copies_bytes);
}
