/* SPDX-License-Identifier: Apache-2.0 */
/* The replicas of a runtime come and go: at its start, and while it runs. */
#include <stdlib.h>

#include "server/host/size_report.h"
#include "server/runtime/failure.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/replica/archive_log.h"

struct replica_options runtime_replica_options(const struct runtime *runtime,
                                               const struct runtime_shard *shard)
{
    const struct runtime_options *options = &runtime->options;
    return (struct replica_options){
        .store = options->store,
        .log = options->log,
        .settings = options->settings,
        .products = runtime->products,
        .kind = shard->kind,
        .shard_id = shard->shard_id,
        .replica_id = shard->replica_id,
        .range = shard->range,
        .range_epoch = shard->range_epoch,
        .hash_seed = options->hash_seed,
        .cluster_id = options->cluster_id,
        .first_feature_level = options->first_feature_level,
        .node_id = options->node_id,
        .seed = options->seed,
        .joins = shard->joins,
        .loads_elsewhere = true,
    };
}

/* What it has stored would outlive every later erasure. */
static enum status runtime_discard(const struct runtime *runtime,
                                   const struct runtime_shard *shard,
                                   struct problem *problem)
{
    struct replica_options options = runtime_replica_options(runtime, shard);
    options.replica_id = shard->gone_replica_id;
    if (options.replica_id == 0) {
        return STATUS_OK;
    }
    enum status status = replica_discard(&options);
    if (status != STATUS_OK) {
        return problem_set(problem, status, "dir",
                           "what shard %llu has left here cannot be deleted: %s",
                           (unsigned long long)shard->shard_id, status_text(status));
    }
    if (shard->kind == REPLICA_CUSTOMER && runtime->purger != NULL) {
        purger_note(runtime->purger);
    }
    log_event(LOG_INFO, "a replica was discarded", LOG_U64("shard", shard->shard_id),
              LOG_U64("replica", options.replica_id));
    return STATUS_OK;
}

/* --- How they stand ------------------------------------------------------------------- */

uint64_t runtime_trust_us(const struct runtime_place *place)
{
    return RUNTIME_ORPHANED_TICKS_MAX * (uint64_t)place->loop->settings->raft_tick_ms *
           1000;
}

uint64_t runtime_known_index(const struct runtime_place *place)
{
    if (place->subscription.active) {
        return place->subscription.index;
    }
    const struct replica *replica = host_replica(place->loop->host, place->shard_id);
    return replica != NULL ? replica_applied_index(replica) : 0;
}

void runtime_note_standing(struct runtime_place *place, struct moment now)
{
    const struct replica *replica = host_replica(place->loop->host, place->shard_id);
    enum replica_standing standing =
        replica != NULL ? replica_standing(replica) : REPLICA_OUTSIDE;
    atomic_store_explicit(&place->follows, standing == REPLICA_IN_TOUCH,
                          memory_order_relaxed);
    if (place->subscription.active) {
        standing = place->subscription.index != 0 ? REPLICA_IN_TOUCH : REPLICA_OUTSIDE;
    }
    if (standing == REPLICA_IN_TOUCH) {
        place->trusted_until_us = now.monotonic_us + runtime_trust_us(place);
    } else if (now.monotonic_us > place->trusted_until_us) {
        standing = REPLICA_OUTSIDE;
    }
    atomic_store_explicit(&place->standing, standing, memory_order_relaxed);
}

static void runtime_note_size(struct runtime_place *place, const struct replica *replica)
{
    struct replica_status status = {0};
    if (replica != NULL) {
        replica_status(replica, &status);
    }
    const struct shard_size size = size_report_memory(&status);
    atomic_store_explicit(&place->memory_bytes, size.memory_bytes, memory_order_relaxed);
    atomic_store_explicit(&place->fixed_bytes, size.fixed_bytes, memory_order_relaxed);
}

void runtime_add_sizes(const struct runtime *runtime, struct sizes *sizes)
{
    for (size_t i = 0; i < runtime->place_count; i++) {
        const struct runtime_place *place = &runtime->places[i];
        const struct shard_size size = {.shard_id = place->shard_id,
                                        .memory_bytes = place->memory_bytes,
                                        .fixed_bytes = place->fixed_bytes};
        if (size.memory_bytes != 0 && sizes_find(sizes, size.shard_id) == NULL) {
            sizes_set(sizes, &size);
        }
    }
}

void runtime_survey(struct runtime *runtime, unsigned loop, struct moment now)
{
    ASSERT(runtime_on_loop(runtime, loop));
    for (size_t i = 0; i < runtime->place_count; i++) {
        if (runtime->places[i].loop == &runtime->loops[loop]) {
            subscription_tend(&runtime->places[i], now);
            runtime_note_standing(&runtime->places[i], now);
            outage_probe_tend(&runtime->places[i], now.monotonic_us);
            const struct replica *replica =
                host_replica(runtime->loops[loop].host, runtime->places[i].shard_id);
            runtime_note_size(&runtime->places[i], replica);
            atomic_store_explicit(&runtime->places[i].leads,
                                  replica != NULL &&
                                      replica_leader(replica) == replica_id(replica),
                                  memory_order_relaxed);
        }
    }
    runtime->loops[loop].subscription_news = true; /* waiting polls look at the time */
}

bool runtime_idle_since(const struct runtime *runtime, uint64_t last_us, uint64_t most_us,
                        struct moment now)
{
    bool idle = now.monotonic_us < last_us + most_us;
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        idle = idle && atomic_load_explicit(&runtime->loops[i].active_us,
                                            memory_order_relaxed) < last_us;
    }
    return idle;
}

bool runtime_leads(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL && atomic_load_explicit(&place->leads, memory_order_relaxed);
}

void runtime_note_level(struct runtime *runtime, const struct loop *loop)
{
    const struct replica *directory = host_replica(loop->host, DIRECTORY_SHARD_ID);
    if (directory != NULL &&
        replica_feature_level(directory) > runtime_cluster_level(runtime)) {
        atomic_store(&runtime->cluster_level, replica_feature_level(directory));
    }
}

uint32_t runtime_cluster_level(const struct runtime *runtime)
{
    return atomic_load(&runtime->cluster_level);
}

bool runtime_is_subscribed(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    ASSERT(loop_is_current(place->loop));
    return place->subscription.index != 0;
}

enum replica_erased runtime_take_erased(struct runtime *runtime, uint64_t shard_id,
                                        struct hash128 *out_actor)
{
    struct runtime_place *place = runtime_find(runtime, shard_id);
    ASSERT(loop_is_current(place->loop));
    struct replica *replica = host_replica(place->loop->host, shard_id);
    enum replica_erased erased =
        subscription_take_erased(&place->subscription, out_actor);
    if (erased == REPLICA_ERASED_NOBODY && replica != NULL &&
        !place->subscription.active) {
        erased = replica_take_erased(replica, out_actor);
        if (erased != REPLICA_ERASED_NOBODY) {
            purger_note(runtime->purger);
        }
    }
    if (erased != REPLICA_ERASED_NOBODY) {
        change_feed_add_erased(&place->publisher.feed,
                               erased == REPLICA_ERASED_ONE ? out_actor : NULL);
    }
    return erased;
}

enum replica_standing runtime_standing(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL ? atomic_load_explicit(&place->standing, memory_order_relaxed)
                         : REPLICA_OUTSIDE;
}

/* --- At the start --------------------------------------------------------------------- */

/* Is a damaged log all that keeps a replica from opening, and do others have what it had? */
static bool runtime_may_miss(const struct runtime *runtime,
                             const struct runtime_shard *shard, enum status status)
{
    struct log_bounds bounds;
    return status == STATUS_CHECKSUM && shard->dispensable &&
           log_store_bounds(runtime->options.log, shard->replica_id, &bounds) ==
               STATUS_OK &&
           bounds.damaged;
}

/* Returns OK if the node can start without the replica. */
static enum status runtime_judge_opening(const struct runtime *runtime,
                                         const struct runtime_shard *shard,
                                         struct runtime_place *place, enum status status,
                                         struct problem *problem)
{
    if (runtime_may_miss(runtime, shard, status)) {
        log_event(LOG_ERROR, "a replica is damaged; it is made anew from the others",
                  LOG_U64("shard", shard->shard_id),
                  LOG_U64("replica", shard->replica_id));
        place->damaged_replica_id = shard->replica_id;
        return STATUS_OK;
    }
    if (status == STATUS_CHECKSUM && shard->dispensable) {
        return problem_set(problem, status, "dir",
                           "shard %llu is damaged on this disk. If the cluster is up: "
                           "move the directory aside, start with --join, then souk "
                           "cluster remove-node %llu. If it is lost: soukd --recover",
                           (unsigned long long)shard->shard_id,
                           (unsigned long long)runtime->options.node_id);
    }
    return status;
}

void runtime_place_init(struct runtime_place *place, const struct runtime_shard *shard,
                        struct loop *loop)
{
    place->shard_id = shard->shard_id;
    place->kind = shard->kind;
    place->range = shard->range;
    place->loop = loop;
    list_init(&place->subscription.waiting);
    list_init(&place->publisher.polls);
}

static enum status runtime_check_crashes(const struct runtime *runtime,
                                         const struct runtime_shard *shard,
                                         struct runtime_place *place,
                                         struct problem *problem)
{
    for (size_t i = 0; i < runtime->options.crash_count && place->stopped_index == 0;
         i++) {
        const struct applying *crash = &runtime->options.crashes[i];
        if (crash->shard_id != shard->shard_id ||
            crash->replica_id != shard->replica_id) {
            continue;
        }
        if (shard->shard_id == DIRECTORY_SHARD_ID) {
            return problem_set(
                problem, STATUS_INTERNAL, "dir",
                "an entry of the metadata group crashes this build; use a build with a "
                "fix, or soukd --recover --stop-before %llu:%llu",
                (unsigned long long)crash->shard_id, (unsigned long long)crash->index);
        }
        place->stopped_replica_id = crash->replica_id;
        place->stopped_index = crash->index;
        metric_gauge_add(METRIC_REPLICAS_STOPPED, 1);
        log_event(LOG_ERROR, "a replica is stopped, because a log entry crashes it",
                  LOG_U64("shard", crash->shard_id), LOG_U64("index", crash->index),
                  LOG_STRING("see", "docs/operations.md#a-crash-in-apply"));
    }
    return STATUS_OK;
}

struct applying runtime_stopped_at(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL && place->stopped_index != 0
               ? (struct applying){shard_id, place->stopped_replica_id,
                                   place->stopped_index}
               : (struct applying){0};
}

/* `*out` stays NULL if there is none here, or it has to wait for what the others say (runtime_open). */
static enum status runtime_begin_shard(struct runtime *runtime,
                                       const struct runtime_shard *shard,
                                       struct problem *problem, struct replica **out)
{
    const struct replica_options options = runtime_replica_options(runtime, shard);
    struct loop *loop = &runtime->loops[runtime->place_count % runtime->loop_count];
    struct runtime_place *place = &runtime->places[runtime->place_count];
    enum status status = STATUS_OK;
    uint64_t stored = 0;
    if (runtime_find(runtime, shard->shard_id) != NULL) {
        return problem_set(problem, STATUS_ALREADY_EXISTS, "",
                           "shard %llu is named twice",
                           (unsigned long long)shard->shard_id);
    }
    TRY(runtime_discard(runtime, shard, problem));
    runtime->place_count++;
    runtime_place_init(place, shard, loop);
    map_insert(&runtime->by_shard, &place->node, hash_mix(shard->shard_id));
    if (shard->replica_id != 0 && shard->joins) {
        status = replica_stored_id(options.store, shard->shard_id, &stored);
    }
    TRY(runtime_check_crashes(runtime, shard, place, problem));
    if (shard->replica_id == 0 || place->stopped_index != 0 ||
        (stored != 0 && stored != shard->replica_id)) {
        return STATUS_OK;
    }
    if (status == STATUS_OK) {
        status = replica_open_begin(&options, system_clock_now(), problem, out);
    }
    return runtime_judge_opening(runtime, shard, place, status, problem);
}

/* Takes the replica, which may be NULL. */
static enum status runtime_end_shard(struct runtime *runtime,
                                     const struct runtime_shard *shard,
                                     struct replica *replica, struct problem *problem)
{
    struct runtime_place *place = runtime_find(runtime, shard->shard_id);
    enum status status = STATUS_OK;
    if (replica != NULL) {
        status = replica_open_end(replica, system_clock_now(), problem);
    }
    if (replica != NULL && status == STATUS_OK) {
        status = host_add(place->loop->host, &replica);
        ASSERT(status == STATUS_OK); /* the first of its shard */
    }
    runtime_note_standing(place, system_clock_now());
    runtime_note_level(runtime, place->loop);
    return runtime_judge_opening(runtime, shard, place, status, problem);
}

struct loading {
    struct replica **replicas; /* some are NULL */
    size_t count;
    _Atomic size_t next;
};

static void *runtime_load_some(void *context)
{
    struct loading *loading = context;
    for (size_t i; (i = atomic_fetch_add(&loading->next, 1)) < loading->count;) {
        if (loading->replicas[i] != NULL) {
            replica_open_load(loading->replicas[i]);
        }
    }
    return NULL;
}

static void runtime_load_all(struct loading *loading, size_t threads_max)
{
    size_t count = threads_max < loading->count ? threads_max : loading->count;
    pthread_t *threads = memory_alloc((count + 1) * sizeof *threads);
    for (size_t i = 1; i < count; i++) {
        thread_start(&threads[i], "souk-load", runtime_load_some, loading);
    }
    (void)runtime_load_some(loading);
    for (size_t i = 1; i < count; i++) {
        pthread_join(threads[i], NULL);
    }
    free(threads);
}

/* Replicas that were removed from this node would hold back the log for ever. */
static enum status runtime_keep_log(const struct runtime_options *options,
                                    struct problem *problem)
{
    uint64_t *replica_ids = memory_alloc(options->shard_count * sizeof *replica_ids);
    for (size_t i = 0; i < options->shard_count; i++) {
        replica_ids[i] = options->shards[i].replica_id;
    }
    enum status status =
        archive_log_keep(options->store, options->log, replica_ids, options->shard_count);
    free(replica_ids);
    return status == STATUS_OK || status == STATUS_DISK_FULL
               ? STATUS_OK /* or at the next start */
               : problem_set(problem, status, "dir", "the log cannot be written");
}

enum status runtime_open_all(struct runtime *runtime,
                             const struct runtime_options *options,
                             struct problem *problem)
{
    atomic_init(&runtime->cluster_level, options->first_feature_level != 0
                                             ? options->first_feature_level
                                             : FEATURE_LEVEL_NEWEST);
    struct loading loading = {
        .replicas = memory_zalloc((options->shard_count + 1) * sizeof(struct replica *)),
        .count = options->shard_count};
    enum status status = STATUS_OK;
    for (size_t i = 0; status == STATUS_OK && i < loading.count; i++) {
        status = runtime_begin_shard(runtime, &options->shards[i], problem,
                                     &loading.replicas[i]);
    }
    if (status == STATUS_OK) {
        runtime_load_all(&loading, options->load_threads);
    }
    for (size_t i = 0; i < loading.count; i++) {
        if (status == STATUS_OK) {
            status = runtime_end_shard(runtime, &options->shards[i], loading.replicas[i],
                                       problem);
        } else {
            replica_close(loading.replicas[i]);
        }
    }
    free(loading.replicas);
    TRY(status);
    return runtime_keep_log(options, problem);
}

/* --- Replicas that come later --------------------------------------------------------- */

/* On the loop of the shard. */
static void runtime_opened(struct runtime_task *task, struct moment now)
{
    struct runtime_opening *opening = CONTAINER_OF(task, struct runtime_opening, task);
    const struct runtime_place *place =
        runtime_find(opening->runtime, opening->shard.shard_id);
    struct loop *loop = place->loop;
    (void)now;
    if (opening->replica != NULL) {
        opening->status = loop_take_replica(loop, &opening->replica);
        host_hold_degrees(loop->host, place->shard_id, place->subscription.active);
    }
    replica_close(opening->replica); /* not taken */
    opening->opened(opening, opening->status, &opening->problem);
}

/* On the apply writer's thread. */
static void runtime_run_opening(struct apply_writer_job *job)
{
    struct runtime_opening *opening = CONTAINER_OF(job, struct runtime_opening, job);
    struct runtime *runtime = opening->runtime;
    const struct runtime_shard *shard = &opening->shard;
    uint64_t stored = 0;
    struct loop *loop = runtime_find(runtime, shard->shard_id)->loop;
    struct replica_options options = runtime_replica_options(runtime, shard);
    if (replica_stored_id(options.store, shard->shard_id, &stored) == STATUS_OK &&
        stored != shard->replica_id) {
        options.replaces_replica_id = stored;
    }
    while ((opening->status = runtime_discard(runtime, shard, &opening->problem)) ==
           STATUS_OVERLOADED) {
        (void)thread_wait(&runtime->apply_writer.wake, APPLY_WRITER_RETRY_MS);
    }
    if (opening->status != STATUS_OK) {
        runtime_fail("state", opening->problem.message, opening->status);
    }
    if (shard->replica_id != 0) {
        opening->status = replica_open(&options, system_clock_now(), &opening->problem,
                                       &opening->replica);
    }
    apply_writer_restart(&runtime->apply_writer, shard->shard_id);
    opening->task.run = runtime_opened;
    loop_post_task(loop, &opening->task);
    atomic_fetch_sub(&runtime->tasks_pending, 1);
}

void runtime_forget_degrees(const struct runtime_place *place)
{
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        struct host_news nothing = {.kind = (enum recommend_degrees)kind,
                                    .shard_id = place->shard_id,
                                    .delta = {.whole = true}};
        runtime_publish_degrees(place->loop->runtime, place->loop, &nothing);
    }
}

void runtime_open(struct runtime *runtime, struct runtime_opening *opening)
{
    struct runtime_place *place = runtime_find(runtime, opening->shard.shard_id);
    ASSERT(place != NULL && loop_is_current(place->loop));
    ASSERT(host_replica(place->loop->host, place->shard_id) == NULL);
    subscription_tend(place, system_clock_now());
    if (!place->subscription.active) {
        runtime_forget_degrees(place); /* nothing would keep them current */
    }
    if (atomic_exchange(&place->stopped_index, 0) !=
        0) { /* it is replaced or discarded */
        metric_gauge_add(METRIC_REPLICAS_STOPPED, -1);
    }
    opening->runtime = runtime;
    opening->replica = NULL;
    opening->shard.kind = place->kind;
    opening->shard.range = place->range;
    opening->job.run = runtime_run_opening;
    atomic_fetch_add(&runtime->tasks_pending, 1); /* until its task is posted */
    apply_writer_post(&runtime->apply_writer, &opening->job);
}

uint64_t runtime_damaged(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL ? place->damaged_replica_id : 0;
}
