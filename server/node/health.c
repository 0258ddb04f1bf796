/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/health.h"

#include <stdlib.h>

#include "proto/rpc/rpc_server.h"
#include "server/node/blocking_call.h"
#include "server/node/cluster.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    HEALTH_TICK_MS = 100,
    HEALTH_READY_TICK_MS = 300,
    HEALTH_QUERY_MS = 500,
    /* Shards have this long to elect a leader once the directory has one. */
    HEALTH_ELECTIONS_US = 10 * 1000 * 1000,
};

/* How far catching up has come. Shards are checked once each, by ascending id. */
struct health_progress {
    uint64_t directory_us; /* when the directory had caught up; 0: not yet */
    uint64_t directory_version;
    uint64_t passed_shard_id;
    uint64_t target_shard_id; /* whose leader named target_index; 0: none */
    uint64_t target_index;
    bool done;
};

struct health {
    struct health_options options;
    _Atomic(enum health_state) state;
    pthread_mutex_t lock; /* orders changes of the state with their announcement */
    pthread_t thread;
    sem_t stop;
    bool started;
    /* The thread's. */
    struct health_progress progress;
    struct directory directory;
};

enum health_lag {
    HEALTH_LAG_NONE,
    HEALTH_LAG_BEHIND,
    HEALTH_LAG_NO_LEADER,
};

const char *health_text(enum health_state state)
{
    static const char *const texts[] = {
        [HEALTH_STARTING] = "starting: joining a cluster or replaying the log",
        [HEALTH_NO_QUORUM] = "no quorum: this node reaches no majority of its cluster",
        [HEALTH_CATCHING_UP] = "catching up with the other nodes",
        [HEALTH_READY] = "ready",
        [HEALTH_REMOVED] = "removed from its cluster",
        [HEALTH_STOPPING] = "stopping",
    };
    return texts[state];
}

enum health_state health_state(const struct health *health)
{
    return atomic_load(&health->state);
}

static void health_set(struct health *health, enum health_state state)
{
    pthread_mutex_lock(&health->lock);
    enum health_state before = health_state(health);
    if (before != state && before != HEALTH_STOPPING) {
        atomic_store(&health->state, state);
        metric_gauge_set(METRIC_READY, state == HEALTH_READY);
        if (health->options.server != NULL) {
            rpc_server_set_ready(health->options.server, state == HEALTH_READY);
        }
        if (before != HEALTH_STARTING && state != HEALTH_STOPPING) {
            log_event(before == HEALTH_READY ? LOG_WARN : LOG_INFO, "readiness changed",
                      LOG_STRING("state", health_text(state)));
        }
    }
    pthread_mutex_unlock(&health->lock);
}

/* --- Catching up ----------------------------------------------------------------------- */

static bool health_query(const struct health *health, uint64_t shard_id,
                         enum replica_query_kind kind, struct replica_status *out_status)
{
    const struct replica_query query = {.kind = kind};
    struct replica_answer answer;
    struct shard_call call;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    shard_call_init_read(&call, shard_id, &query, &answer);
    call.arena = &arena;
    bool answered =
        blocking_call(health->options.runtime, &call, HEALTH_QUERY_MS) == STATUS_OK &&
        answer.status == STATUS_OK;
    if (answered) {
        *out_status = answer.replica;
    }
    arena_close(&arena);
    return answered;
}

/* The target stays fixed once the leader has named it, so steady writes cannot outrun it. */
static enum health_lag health_lag(struct health *health,
                                  const struct directory_place *place,
                                  struct replica_status *out_local)
{
    struct health_progress *progress = &health->progress;
    if (progress->target_shard_id != place->shard_id) {
        struct replica_status leader;
        if (!health_query(health, place->shard_id, REPLICA_QUERY_MEMBERS, &leader)) {
            return HEALTH_LAG_NO_LEADER;
        }
        progress->target_shard_id = place->shard_id;
        progress->target_index = leader.commit_index;
    }
    if (runtime_standing(health->options.runtime, place->shard_id) != REPLICA_OUTSIDE &&
        health_query(health, place->shard_id, REPLICA_QUERY_STATUS, out_local) &&
        out_local->replica_id == place->replica_id && !out_local->installing &&
        out_local->applied_index >= progress->target_index) {
        return HEALTH_LAG_NONE;
    }
    return HEALTH_LAG_BEHIND;
}

static bool health_directory_current(struct health *health)
{
    struct health_progress *progress = &health->progress;
    const struct directory_place *place = directory_own_place(
        &health->directory, DIRECTORY_SHARD_ID, health->options.node_id);
    struct replica_status local;
    if (progress->directory_us == 0 && place != NULL &&
        health_lag(health, place, &local) == HEALTH_LAG_NONE) {
        progress->directory_us = system_clock_monotonic_us();
        progress->directory_version = local.directory_version;
    }
    return progress->directory_us != 0 &&
           health->directory.version >= progress->directory_version;
}

/* Is the planner about to add a replica of this shard, here if no other node can take it? A node
 * that replaces a wiped one must wait for that, or an orchestrator would stop the next node while
 * shards have only two replicas. */
static bool health_awaits_repair(const struct health *health, uint64_t shard_id)
{
    const struct directory *directory = &health->directory;
    const struct directory_node *node =
        directory_find_node(directory, health->options.node_id);
    const struct spec_node *listed =
        node != NULL ? directory_listed(directory, node) : NULL;
    size_t first = 0;
    size_t count = directory_shard_places(directory, shard_id, &first);
    uint32_t staying = 0;
    for (size_t i = first; i < first + count; i++) {
        staying += !directory->places[i].leaving;
    }
    return listed != NULL && !listed->drain && !directory->spec.paused &&
           staying < directory->spec.replication_factor;
}

/* Of a shard without a replica here, the node follows what recommendations and watches need;
 * below feature level 2 it cannot. */
static enum health_lag health_shard_lag(struct health *health, uint64_t shard_id)
{
    struct runtime *runtime = health->options.runtime;
    const struct directory_place *own =
        directory_own_place(&health->directory, shard_id, health->options.node_id);
    struct replica_status local;
    if (own != NULL) {
        return health_lag(health, own, &local);
    }
    if (health_awaits_repair(health, shard_id)) {
        return health_query(health, shard_id, REPLICA_QUERY_MEMBERS, &local)
                   ? HEALTH_LAG_BEHIND
                   : HEALTH_LAG_NO_LEADER;
    }
    return runtime_cluster_level(runtime) < FEATURE_LEVEL_2 ||
                   runtime_standing(runtime, shard_id) != REPLICA_OUTSIDE
               ? HEALTH_LAG_NONE
               : HEALTH_LAG_NO_LEADER;
}

static bool health_shards_current(struct health *health)
{
    struct health_progress *progress = &health->progress;
    for (size_t i = 0; i < health->directory.place_count; i++) {
        uint64_t shard_id = health->directory.places[i].shard_id;
        if (shard_id <= progress->passed_shard_id || shard_id == DIRECTORY_SHARD_ID) {
            continue;
        }
        enum health_lag lag = health_shard_lag(health, shard_id);
        bool electing =
            system_clock_monotonic_us() < progress->directory_us + HEALTH_ELECTIONS_US;
        if (lag == HEALTH_LAG_BEHIND || (lag == HEALTH_LAG_NO_LEADER && electing) ||
            health_state(health) == HEALTH_STOPPING) {
            return false;
        }
        progress->passed_shard_id = shard_id;
    }
    return true;
}

/* Every node has a replica of the directory, so one that hears no leader there is cut off
 * from the majority. It may miss writes meanwhile, and catches up again afterwards. */
static enum health_state health_check(struct health *health)
{
    struct health_progress *progress = &health->progress;
    if (cluster_is_removed(health->options.cluster)) {
        return HEALTH_REMOVED;
    }
    if (runtime_standing(health->options.runtime, DIRECTORY_SHARD_ID) ==
        REPLICA_OUTSIDE) {
        *progress = (struct health_progress){0};
        return HEALTH_NO_QUORUM;
    }
    if (!progress->done) {
        cluster_directory(health->options.cluster, &health->directory);
        /* A new cluster invites no writes while they would have a single copy. */
        bool alone = cluster_is_creating(health->options.cluster) &&
                     health->directory.next_node_id <= 2;
        progress->done =
            !alone && health_directory_current(health) && health_shards_current(health);
    }
    return progress->done ? HEALTH_READY : HEALTH_CATCHING_UP;
}

static void *health_run(void *context)
{
    struct health *health = context;
    do {
        health_set(health, health_check(health));
    } while (!thread_wait(&health->stop, health_state(health) == HEALTH_READY
                                             ? HEALTH_READY_TICK_MS
                                             : HEALTH_TICK_MS));
    return NULL;
}

/* --- Life ------------------------------------------------------------------------------ */

struct health *health_new(void)
{
    struct health *health = memory_zalloc(sizeof *health);
    int failed = pthread_mutex_init(&health->lock, NULL) | sem_init(&health->stop, 0, 0);
    ASSERT(failed == 0);
    atomic_init(&health->state, HEALTH_STARTING);
    directory_init(&health->directory);
    return health;
}

void health_start(struct health *health, const struct health_options *options)
{
    health->options = *options;
    if (!cluster_is_formed(options->cluster)) {
        /* The log was replayed before the runtime started. */
        health->progress.done = true;
        health_set(health, HEALTH_READY);
    }
    health->started = true;
    thread_start(&health->thread, "souk-health", health_run, health);
}

void health_stop(struct health *health)
{
    health_set(health, HEALTH_STOPPING);
    if (health->started) {
        health->started = false;
        sem_post(&health->stop);
        pthread_join(health->thread, NULL);
    }
}

void health_free(struct health *health)
{
    if (health != NULL) {
        directory_close(&health->directory);
        sem_destroy(&health->stop);
        pthread_mutex_destroy(&health->lock);
        free(health);
    }
}
