/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces a retired shard by its children while the node runs, one shard at a time:
 *
 *     the parent's loop    stops the parent; its calls are retried meanwhile
 *     two threads          convert its rows through the two writers and divide its memory, then open a child each
 *     the emptiest loop    adds the upper child
 *     the parent's loop    adds the lower child, publishes the map, then ends the parent's calls
 *
 * Children that cannot inherit memory (replica_halves.h) load from the store. Freeing their parent takes
 * about as long, so it comes last if the memory budget has room for both.
 */
#include <errno.h>
#include <malloc.h>
#include <stdlib.h>

#include "server/host/split_follow.h"
#include "server/runtime/failure.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/replica_halves.h"

enum {
    SPLIT_CLOSE_POLL_US = 2 * 1000,
    SPLIT_ROOM_FACTOR = 2, /* usage is an estimate, and other shards grow meanwhile */
    SPLIT_ELSEWHERE_US = 30 * 1000 * 1000, /* what other nodes may still need to load */
};

struct runtime_split {
    struct runtime *runtime;
    struct runtime_place *parent;
    struct directory directory;
    struct runtime_shard shards[2];
    struct replica *retired; /* the parent's, once its loop has let go of it */
    struct replica *replicas[2];
    struct replica_split rows;
    struct replica_halves halves;
    struct loop *loops[2]; /* of the children */
    uint64_t started_us;
    struct runtime_timer timer;
    struct runtime_task upper_loaded;
    struct runtime_task loaded;
    struct runtime_task ended;
    pthread_t thread;
    sem_t written;
    struct log_writer_job log_job;
    struct apply_writer_job state_job;
};

/* --- On the split's thread ------------------------------------------------------------- */

static void split_wait(struct runtime_split *split)
{
    while (sem_wait(&split->written) != 0) {
        ASSERT(errno == EINTR);
    }
}

static void split_log_written(struct log_writer_job *job)
{
    sem_post(&CONTAINER_OF(job, struct runtime_split, log_job)->written);
}

static void split_state_written(struct apply_writer_job *job)
{
    sem_post(&CONTAINER_OF(job, struct runtime_split, state_job)->written);
}

static void split_write_log(struct runtime_split *split, struct log_batch *batch)
{
    log_batch_merge(&split->log_job.batch, batch);
    split->log_job.written = split_log_written;
    log_writer_post(&split->runtime->log_writer, &split->log_job);
    split_wait(split);
    log_batch_clear(&split->log_job.batch);
}

static void split_write_state(struct runtime_split *split, struct store_batch *batch)
{
    split->state_job.batch = *batch;
    split->state_job.written = split_state_written;
    apply_writer_post(&split->runtime->apply_writer, &split->state_job);
    split_wait(split);
    *batch = split->state_job.batch;
}

static enum status split_write_stage(void *context, struct store_batch *batch)
{
    split_write_state(context, batch);
    return STATUS_OK;
}

static void split_convert(struct runtime_split *split, struct store_batch *activity)
{
    struct replica_split *rows = &split->rows;
    struct runtime *runtime = split->runtime;
    enum split_write write = SPLIT_WRITE_NOTHING;
    enum status status = replica_split_prepare(
        runtime->options.store, &split->directory,
        (struct replica_split_node){runtime->options.node_id, runtime->options.hash_seed,
                                    split_write_stage, split, activity,
                                    runtime->options.log},
        split->parent->shard_id, rows);
    if (status != STATUS_OK) {
        runtime_fail("split", "the rows of a retired shard cannot be read", status);
    }
    while ((write = split_follow_write(rows, write)) != SPLIT_WRITE_NOTHING) {
        if (write == SPLIT_WRITE_STATE) {
            split_write_state(split, &rows->state);
        } else {
            split_write_log(split, &rows->log);
        }
    }
}

static void *split_free_parent(void *context)
{
    struct runtime_split *split = context;
    replica_close(split->retired);
    split->retired = NULL;
    (void)malloc_trim(0); /* the children allocate in other arenas */
    return NULL;
}

static void *split_divide(void *context)
{
    struct runtime_split *split = context;
    replica_halves_divide(&split->halves, split->retired);
    return NULL;
}

static bool split_has_room(const struct runtime_split *split)
{
    struct replica_status status = {0};
    if (split->retired != NULL) {
        replica_status(split->retired, &status);
    }
    const struct shard_usage *usage = &status.usage;
    return SPLIT_ROOM_FACTOR * (usage->fixed_bytes + usage->evidence_bytes +
                                usage->request_bytes + usage->ended_bytes) <=
           atomic_load(&split->runtime->free_bytes);
}

static void split_open_child(struct runtime_split *split, unsigned side)
{
    const struct layout_shard *child =
        layout_children(&split->directory.layout, split->parent->shard_id) + side;
    struct problem problem;
    split->shards[side] =
        (struct runtime_shard){.shard_id = child->shard_id,
                               .kind = split->parent->kind,
                               .replica_id = split->rows.children[side].replica_id,
                               .range = {.start = child->start, .end = child->end},
                               .range_epoch = 1};
    struct replica_options options =
        runtime_replica_options(split->runtime, &split->shards[side]);
    options.campaigns = split->rows.children[side].campaigns;
    /* A child has no log to replay, so opening it writes nothing. */
    if (options.replica_id != 0 &&
        replica_halves_open(&split->halves, &options, system_clock_now(), &problem,
                            &split->replicas[side]) != STATUS_OK) {
        runtime_fail("split", problem.message, problem.status);
    }
}

static void *split_open_upper(void *context)
{
    split_open_child(context, 1);
    return NULL;
}

static void *split_run(void *context)
{
    struct runtime_split *split = context;
    pthread_t helper;
    struct store_batch *activity =
        replica_halves_begin(&split->halves, split->retired, &split->directory.layout);
    const bool helped = activity != NULL || !split_has_room(split);
    if (helped) {
        thread_start(&helper, "souk-split",
                     activity != NULL ? split_divide : split_free_parent, split);
    }
    split_convert(split, activity);
    if (helped) {
        pthread_join(helper, NULL);
    }
    thread_start(&helper, "souk-split", split_open_upper, split);
    split_open_child(split, 0);
    pthread_join(helper, NULL);
    if (split->loops[1] != split->parent->loop) {
        loop_post_task(split->loops[1], &split->upper_loaded);
        split_wait(split);
    }
    loop_post_task(split->parent->loop, &split->loaded);
    replica_split_close(&split->rows);
    replica_halves_close(&split->halves);
    (void)split_free_parent(split);
    loop_post_task(split->parent->loop, &split->ended);
    return NULL;
}

/* --- On the loops ---------------------------------------------------------------------- */

static void split_add_child(struct runtime_split *split, unsigned side, struct moment now)
{
    struct runtime *runtime = split->runtime;
    struct loop *loop = split->loops[side];
    ASSERT(runtime->place_count < runtime->first_place_count + LAYOUT_CHILDREN_MAX);
    struct runtime_place *place = &runtime->places[runtime->place_count];
    runtime_place_init(place, &split->shards[side], loop);
    outage_probe_note_split(place, now.monotonic_us);
    atomic_fetch_add(&runtime->place_count, 1);
    apply_writer_add_shard(&runtime->apply_writer, place->shard_id);
    if (split->replicas[side] != NULL &&
        loop_take_replica(loop, &split->replicas[side]) == STATUS_OK) {
        place->trusted_until_us = now.monotonic_us + runtime_trust_us(place);
    }
    replica_close(split->replicas[side]); /* not taken: the node stops */
    runtime_note_standing(place, now);
    if (!atomic_load(&loop->stopping)) {
        subscription_tend(place, now);
    }
}

static void split_add_upper(struct runtime_task *task, struct moment now)
{
    struct runtime_split *split = CONTAINER_OF(task, struct runtime_split, upper_loaded);
    split_add_child(split, 1, now);
    sem_post(&split->written);
}

static void split_finish(struct runtime_task *task, struct moment now)
{
    struct runtime_split *split = CONTAINER_OF(task, struct runtime_split, loaded);
    struct runtime *runtime = split->runtime;
    struct runtime_place *parent = split->parent;
    split_add_child(split, 0, now);
    if (split->loops[1] == parent->loop) {
        split_add_child(split, 1, now);
    }
    struct runtime_split_listener *listener = atomic_load(&runtime->split_listener);
    listener->split(listener, split->shards);
    atomic_store(&parent->retired, true);
    runtime_forget_degrees(parent); /* the children's follow in this turn */
    runtime_note_standing(parent, now);
    parent->loop->subscription_news = true;
    log_event(LOG_INFO, "shard split", LOG_U64("shard", parent->shard_id),
              LOG_U64("lower", split->shards[0].shard_id),
              LOG_U64("upper", split->shards[1].shard_id),
              LOG_U64("took_ms", (now.monotonic_us - split->started_us) / 1000),
              LOG_U64("lower_loop", split->loops[0]->index),
              LOG_U64("upper_loop", split->loops[1]->index));
}

static void split_end(struct runtime_task *task, struct moment now)
{
    struct runtime_split *split = CONTAINER_OF(task, struct runtime_split, ended);
    struct runtime *runtime = split->runtime;
    pthread_join(split->thread, NULL);
    atomic_fetch_sub(&runtime->tasks_pending, 1);
    runtime_split_free(runtime);
    atomic_store(&runtime->split_us, now.monotonic_us);
    atomic_store(&runtime->splitting, false);
}

static void split_await_close(struct runtime_timer *timer, struct moment now)
{
    struct runtime_split *split = CONTAINER_OF(timer, struct runtime_split, timer);
    struct loop *loop = split->parent->loop;
    if (host_retiring(loop->host, split->parent->shard_id)) {
        loop_timer_set(loop, timer, now.monotonic_us + SPLIT_CLOSE_POLL_US);
        return;
    }
    atomic_fetch_add(&split->runtime->tasks_pending, 1); /* the runtime waits for it */
    thread_start(&split->thread, "souk-split", split_run, split);
}

/* Of the other loops, the one with the fewest shards of this kind, and then of any kind. */
static struct loop *split_choose_loop(struct runtime *runtime,
                                      const struct runtime_place *parent)
{
    struct loop *best = parent->loop;
    size_t least = SIZE_MAX;
    for (struct loop *loop = runtime->loops; loop < runtime->loops + runtime->loop_count;
         loop++) {
        size_t weight = 0;
        for (size_t i = 0; i < runtime->place_count; i++) {
            const struct runtime_place *place = &runtime->places[i];
            if (place->loop == loop && !place->retired &&
                place->kind != REPLICA_DIRECTORY) {
                weight += place->kind == parent->kind ? runtime->place_count : 1;
            }
        }
        if (loop != parent->loop && weight < least) {
            best = loop;
            least = weight;
        }
    }
    return best;
}

static void split_begin(struct runtime *runtime, struct runtime_place *parent,
                        const struct directory *directory)
{
    struct runtime_split *split = memory_zalloc(sizeof *split);
    runtime->split = split;
    split->runtime = runtime;
    split->parent = parent;
    split->started_us = system_clock_monotonic_us();
    split->timer.fire = split_await_close;
    split->loops[0] = parent->loop;
    split->loops[1] = split_choose_loop(runtime, parent);
    split->upper_loaded.run = split_add_upper;
    split->loaded.run = split_finish;
    split->ended.run = split_end;
    directory_init(&split->directory);
    directory_copy(&split->directory, directory);
    log_batch_init(&split->log_job.batch);
    int failed = sem_init(&split->written, 0, 0);
    ASSERT(failed == 0);
    parent->closed = true;
    subscription_stop(parent);
    host_retire_into(parent->loop->host, parent->shard_id, &split->retired);
    loop_timer_set(parent->loop, &split->timer, 0);
}

void runtime_split_free(struct runtime *runtime)
{
    struct runtime_split *split = runtime->split;
    if (split != NULL) {
        replica_close(split->retired);
        directory_close(&split->directory);
        log_batch_close(&split->log_job.batch);
        sem_destroy(&split->written);
        free(split);
        runtime->split = NULL;
    }
}

void runtime_listen_to_splits(struct runtime *runtime,
                              struct runtime_split_listener *listener)
{
    atomic_store(&runtime->split_listener, listener);
}

static bool split_serves_here(void *context, uint64_t shard_id)
{
    const struct loop *loop = context;
    const struct runtime_place *place = runtime_find(loop->runtime, shard_id);
    return place != NULL && place->loop == loop && !atomic_load(&place->retired);
}

void runtime_note_free_memory(struct runtime *runtime, uint64_t bytes)
{
    atomic_store(&runtime->free_bytes, bytes);
}

uint64_t runtime_free_memory(const struct runtime *runtime)
{
    return atomic_load(&runtime->free_bytes);
}

bool runtime_near_split(struct runtime *runtime)
{
    if (atomic_load(&runtime->splitting)) {
        return true;
    }
    uint64_t ended_us = atomic_load(&runtime->split_us);
    return ended_us != 0 && system_clock_monotonic_us() < ended_us + SPLIT_ELSEWHERE_US;
}

bool runtime_shard_is_splitting(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL && !place->retired && !place->probe.down &&
           (place->in_split ||
            outage_probe_awaits_split(place, system_clock_monotonic_us()));
}

static void split_mark_places(struct loop *loop, const struct layout *layout)
{
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        struct runtime_place *place = runtime_find(loop->runtime, shard->shard_id);
        if (place != NULL && place->loop == loop) {
            atomic_store(&place->in_split, shard->retired_by != 0 ||
                                               shard->shard_id == layout->splitting_id);
        }
    }
}

bool runtime_follow_layout(struct runtime *runtime, unsigned loop,
                           const struct directory *directory)
{
    ASSERT(runtime_on_loop(runtime, loop));
    split_mark_places(&runtime->loops[loop], &directory->layout);
    uint64_t parent_id =
        split_follow_next(&directory->layout, split_serves_here, &runtime->loops[loop]);
    if (parent_id != 0 && atomic_load(&runtime->split_listener) != NULL &&
        !atomic_exchange(&runtime->splitting, true)) {
        split_begin(runtime, runtime_find(runtime, parent_id), directory);
    }
    return parent_id != 0;
}
