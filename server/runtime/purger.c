/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/purger.h"

#include <errno.h>
#include <stdlib.h>

#include "server/runtime/failure.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    PURGER_IDLE_MS = 1000,
    PURGER_POLL_MS = 100,
    PURGER_RETRY_MS = 10000, /* after a failed compaction */
    PURGER_FLUSH_POLLS =
        8, /* the store is flushed after so many, then twice as many, ... */
    PURGER_US_PER_S = 1000000,
};

/* Log indexes of one customer shard. */
struct purger_shard {
    uint64_t shard_id;
    uint64_t wanted;   /* by the last request */
    uint64_t purged;   /* by the last purge */
    uint64_t covering; /* by the running one; the thread's */
};

struct purger {
    struct runtime *runtime;
    pthread_t thread;
    sem_t wake;
    _Atomic(bool) stopping;
    _Atomic(const char *) waiting_for;

    pthread_mutex_t lock; /* of the next four */
    uint64_t noted_us;    /* the first note that no purge has taken; 0: none */
    bool asked;
    struct purger_shard *shards; /* only the thread adds to them */
    size_t shard_count;

    /* The thread's, and of the one step that it waits for on another thread. */
    uint64_t taken_us; /* the note that the running purge has taken; 0: none */
    bool overdue;      /* was logged */
    sem_t stepped;
    struct runtime_task task;
    struct apply_writer_job job;
    struct log_writer_errand errand;
    unsigned loop;
    uint64_t
        *applied; /* by shard: its applied index; UINT64_MAX: no replica and no rows */
    struct log_purge log;
    enum status log_status;
    bool flush;
    bool incoming; /* snapshot files exist */
};

/* --- Steps on other threads ------------------------------------------------------------ */

static void purger_await_step(struct purger *purger)
{
    while (sem_wait(&purger->stepped) != 0) {
        ASSERT(errno == EINTR);
    }
}

static uint64_t purger_applied(const struct runtime *runtime,
                               const struct runtime_place *place)
{
    const struct replica *replica = host_replica(place->loop->host, place->shard_id);
    uint64_t stored_id = 0;
    if (replica != NULL) {
        return replica_applied_index(replica);
    }
    if (atomic_load(&place->retired)) {
        return UINT64_MAX; /* its rows belong to the children of its split */
    }
    /* Rows without a replica are about to be discarded or rebuilt. */
    return replica_stored_id(runtime->options.store, place->shard_id, &stored_id) ==
                       STATUS_OK &&
                   stored_id == 0
               ? UINT64_MAX
               : 0;
}

static struct purger_shard *purger_find(const struct purger *purger, uint64_t shard_id)
{
    for (size_t i = 0; i < purger->shard_count; i++) {
        if (purger->shards[i].shard_id == shard_id) {
            return &purger->shards[i];
        }
    }
    return NULL;
}

/* Also makes idle replicas release entries that they kept for a follower or a snapshot. */
static void purger_visit_loop(struct runtime_task *task, struct moment now)
{
    struct purger *purger = CONTAINER_OF(task, struct purger, task);
    const struct runtime *runtime = purger->runtime;
    (void)now;
    for (size_t i = 0; i < runtime->place_count; i++) {
        const struct runtime_place *place = &runtime->places[i];
        const struct purger_shard *shard = purger_find(purger, place->shard_id);
        if (place->loop != &runtime->loops[purger->loop]) {
            continue;
        }
        host_state_persisted(place->loop->host, place->shard_id, 0);
        if (shard != NULL) {
            purger->applied[shard - purger->shards] = purger_applied(runtime, place);
        }
    }
    sem_post(&purger->stepped);
}

static void purger_visit_loops(struct purger *purger)
{
    struct runtime *runtime = purger->runtime;
    pthread_mutex_lock(&purger->lock);
    for (size_t i = 0; i < runtime->place_count; i++) {
        const struct runtime_place *place = &runtime->places[i];
        if (place->kind == REPLICA_CUSTOMER &&
            purger_find(purger, place->shard_id) == NULL) {
            purger->shards[purger->shard_count++].shard_id = place->shard_id;
        }
    }
    pthread_mutex_unlock(&purger->lock);
    for (purger->loop = 0; purger->loop < runtime->loop_count; purger->loop++) {
        runtime_post(runtime, purger->loop, &purger->task);
        purger_await_step(purger);
    }
}

static bool purger_see_file(void *context, struct slice name)
{
    (void)name;
    ((struct purger *)context)->incoming = true;
    return false;
}

static void purger_visit_store(struct apply_writer_job *job)
{
    struct purger *purger = CONTAINER_OF(job, struct purger, job);
    struct store *store = purger->runtime->options.store;
    errno = 0;
    enum status status = purger->flush ? store_flush(store) : STATUS_OK;
    if (status != STATUS_OK) {
        runtime_fail("state", "the store was not flushed", status);
    }
    purger->incoming = false;
    if (store_file_list(store, purger_see_file, purger) != STATUS_OK) {
        purger->incoming = true;
    }
    sem_post(&purger->stepped);
}

static void purger_ask_store(struct purger *purger, bool flush)
{
    purger->flush = flush;
    apply_writer_post(&purger->runtime->apply_writer, &purger->job);
    purger_await_step(purger);
}

static void purger_visit_log(struct log_writer_errand *errand)
{
    struct purger *purger = CONTAINER_OF(errand, struct purger, errand);
    errno = 0;
    enum status status = log_store_purge(purger->runtime->options.log, &purger->log);
    if (status != STATUS_OK && status != STATUS_DISK_FULL &&
        status != STATUS_UNIMPLEMENTED) {
        runtime_fail("log", "old segments were not purged", status);
    }
    purger->log_status = status;
    sem_post(&purger->stepped);
}

/* --- One purge ------------------------------------------------------------------------- */

/* Publishes and returns the age of the oldest note that no finished purge covers. */
static uint64_t purger_report(struct purger *purger)
{
    pthread_mutex_lock(&purger->lock);
    uint64_t since_us = purger->taken_us != 0 ? purger->taken_us : purger->noted_us;
    pthread_mutex_unlock(&purger->lock);
    uint64_t age_s =
        since_us != 0 ? (system_clock_monotonic_us() - since_us) / PURGER_US_PER_S : 0;
    metric_gauge_set(METRIC_PURGE_PENDING, (int64_t)age_s);
    if (age_s >= (uint64_t)purger->runtime->settings->erase_purge_s && !purger->overdue) {
        purger->overdue = true;
        log_event(LOG_WARN, "purge overdue", LOG_U64("pending_s", age_s),
                  LOG_STRING("waiting_for", atomic_load(&purger->waiting_for)));
    }
    return age_s;
}

/* False if the node is stopping. */
static bool purger_pause(struct purger *purger, const char *waiting_for,
                         unsigned pause_ms)
{
    atomic_store(&purger->waiting_for, waiting_for);
    (void)purger_report(purger);
    for (unsigned ms = 0; ms < pause_ms && !atomic_load(&purger->stopping);
         ms += PURGER_POLL_MS) {
        (void)thread_wait(&purger->wake, PURGER_POLL_MS);
    }
    return !atomic_load(&purger->stopping);
}

static bool purger_clean_log(struct purger *purger)
{
    uint64_t polls = 0, flush_at = PURGER_FLUSH_POLLS;
    const uint64_t since_us =
        purger->taken_us != 0 ? purger->taken_us : system_clock_monotonic_us();
    /* The last quarter of the time is for the compaction. */
    const uint64_t wait_us =
        (uint64_t)purger->runtime->settings->erase_purge_s * PURGER_US_PER_S / 4 * 3;
    purger->log = (struct log_purge){0};
    for (;;) {
        purger->log.breaks_hold = system_clock_monotonic_us() - since_us >= wait_us;
        log_writer_post_errand(&purger->runtime->log_writer, &purger->errand);
        purger_await_step(purger);
        if (purger->log.done) {
            return true;
        }
        bool failed = purger->log_status != STATUS_OK;
        if (!purger_pause(
                purger,
                failed ? "disk space for a new log segment"
                : purger->log.held
                    ? "souk backup archive to store the log"
                    : "log entries to be committed, stored and sent to followers",
                failed || purger->log.waiting ? PURGER_POLL_MS : 0)) {
            return false;
        }
        if (purger->log.waiting) {
            if (++polls == flush_at) {
                flush_at *= 2;
                purger_ask_store(purger, true);
            }
            purger_visit_loops(purger);
        }
    }
}

static bool purger_await_snapshots(struct purger *purger)
{
    for (purger_ask_store(purger, false); purger->incoming;
         purger_ask_store(purger, false)) {
        if (!purger_pause(purger, "an incoming snapshot", PURGER_POLL_MS)) {
            return false;
        }
    }
    return true;
}

static bool purger_clean_store(struct purger *purger)
{
    struct store_purge purge = {0};
    atomic_store(&purger->waiting_for, "compaction");
    for (;;) {
        enum status status =
            store_purge(purger->runtime->options.store, KEY_TABLE_CUSTOMER, &purge);
        if (purge.stage == STORE_PURGE_DONE) {
            return true;
        }
        bool failed = status != STATUS_OK;
        const char *waiting_for =
            failed ? "a failed compaction to be retried"
            : purge.stage == STORE_PURGE_SNAPSHOTS
                ? "a backup or an outgoing snapshot, then compaction"
                : "readers of old files";
        if (failed) {
            purge = (struct store_purge){0};
        }
        if (!purger_pause(purger, waiting_for,
                          failed ? PURGER_RETRY_MS : PURGER_POLL_MS)) {
            return false;
        }
    }
}

/* Notes what a purge would cover. If it was only asked for, it begins only once that is enough. */
static bool purger_begin(struct purger *purger, bool due)
{
    bool caught_up = true, wanted = false;
    purger_visit_loops(purger);
    pthread_mutex_lock(&purger->lock);
    for (size_t i = 0; i < purger->shard_count; i++) {
        struct purger_shard *shard = &purger->shards[i];
        shard->covering =
            purger->applied[i] == UINT64_MAX ? shard->wanted : purger->applied[i];
        caught_up = caught_up && shard->covering >= shard->wanted;
        wanted = wanted || shard->wanted > shard->purged;
    }
    bool begins = due || (wanted && caught_up);
    if (begins) {
        purger->taken_us = purger->noted_us;
        purger->noted_us = 0;
    }
    pthread_mutex_unlock(&purger->lock);
    if (!begins && wanted) {
        atomic_store(&purger->waiting_for, "a replica to catch up or be discarded");
    }
    return begins;
}

static void purger_purge(struct purger *purger)
{
    uint64_t started_us = system_clock_monotonic_us();
    if (!purger_clean_log(purger) || !purger_await_snapshots(purger) ||
        !purger_clean_store(purger)) {
        return;
    }
    pthread_mutex_lock(&purger->lock);
    for (size_t i = 0; i < purger->shard_count; i++) {
        purger->shards[i].purged = purger->shards[i].covering;
    }
    pthread_mutex_unlock(&purger->lock);
    purger->taken_us = 0;
    purger->overdue = false;
    atomic_store(&purger->waiting_for, "the purge to begin");
    metric_add(METRIC_PURGES, 1);
    log_event(LOG_INFO, "erased data purged",
              LOG_U64("took_ms", (system_clock_monotonic_us() - started_us) / 1000));
}

static void *purger_run(void *context)
{
    struct purger *purger = context;
    uint64_t delay_s = (uint64_t)purger->runtime->settings->erase_purge_s / 2;
    while (!atomic_load(&purger->stopping)) {
        bool due = purger_report(purger) >= delay_s;
        pthread_mutex_lock(&purger->lock);
        bool asked = purger->asked;
        purger->asked = false;
        pthread_mutex_unlock(&purger->lock);
        if ((due || asked) && purger_begin(purger, due)) {
            purger_purge(purger);
        } else {
            (void)thread_wait(&purger->wake, PURGER_IDLE_MS);
        }
    }
    return NULL;
}

/* --- For other threads ----------------------------------------------------------------- */

const char *runtime_purge(struct runtime *runtime, const struct purge_position *positions,
                          size_t count)
{
    struct purger *purger = runtime->purger;
    bool done = true;
    pthread_mutex_lock(&purger->lock);
    for (size_t i = 0; i < count; i++) {
        struct purger_shard *shard = purger_find(purger, positions[i].shard_id);
        /* The child of a split has rows before it has a log. */
        uint64_t index = positions[i].index > 0 ? positions[i].index : 1;
        done = done && shard != NULL && shard->purged >= index;
        if (shard != NULL && shard->wanted < index) {
            shard->wanted = index;
        }
    }
    if (!done && !purger->asked) {
        purger->asked = true;
        sem_post(&purger->wake);
    }
    pthread_mutex_unlock(&purger->lock);
    return done ? NULL : atomic_load(&purger->waiting_for);
}

void purger_note(struct purger *purger)
{
    pthread_mutex_lock(&purger->lock);
    if (purger->noted_us == 0) {
        purger->noted_us = system_clock_monotonic_us();
    }
    pthread_mutex_unlock(&purger->lock);
}

struct purger *purger_new(struct runtime *runtime)
{
    struct purger *purger = memory_zalloc(sizeof *purger);
    purger->runtime = runtime;
    purger->shards = memory_zalloc(RUNTIME_SHARDS_MAX * sizeof *purger->shards);
    purger->applied = memory_zalloc(RUNTIME_SHARDS_MAX * sizeof *purger->applied);
    purger->task.run = purger_visit_loop;
    purger->job.run = purger_visit_store;
    purger->errand.run = purger_visit_log;
    atomic_init(&purger->waiting_for, "the purge to begin");
    pthread_mutex_init(&purger->lock, NULL);
    ASSERT(sem_init(&purger->wake, 0, 0) == 0);
    ASSERT(sem_init(&purger->stepped, 0, 0) == 0);
    purger_note(purger);
    return purger;
}

void purger_start(struct purger *purger)
{
    thread_start(&purger->thread, "souk-purge", purger_run, purger);
}

void purger_stop(struct purger *purger)
{
    atomic_store(&purger->stopping, true);
    sem_post(&purger->wake);
    store_purge_abort(purger->runtime->options.store);
    pthread_join(purger->thread, NULL);
}

void purger_free(struct purger *purger)
{
    sem_destroy(&purger->stepped);
    sem_destroy(&purger->wake);
    pthread_mutex_destroy(&purger->lock);
    free(purger->applied);
    free(purger->shards);
    free(purger);
}
