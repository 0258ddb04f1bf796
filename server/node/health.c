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
    /* Between two searches for a leader that is out of reach, and the most that one may take. */
    HEALTH_SEARCH_US = 500 * 1000,
    /* Followers forget a dead leader within an election timeout. This is two. */
    HEALTH_CUT_OFF_TICKS = 30,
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

struct health_reach {
    uint64_t search_us; /* when the next search is due */
    size_t place;       /* of the directory, at which it starts */
    uint64_t missed_us; /* since when every search has found such a leader; 0: none did */
};

struct health {
    _Atomic(bool) metadata_seen;
    struct health_options options;
    _Atomic(enum health_state) state;
    pthread_mutex_t lock; /* orders changes of the state with their announcement */
    pthread_t thread;
    sem_t stop;
    bool started;
    /* The thread's. */
    struct health_progress progress;
    struct health_reach reach;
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
        [HEALTH_CUT_OFF] = "cut off: this node cannot connect to the leader of a shard",
        [HEALTH_REMOVED] = "removed from its cluster",
        [HEALTH_STOPPING] = "stopping",
    };
    return texts[state];
}

enum health_state health_state(const struct health *health)
{
    return atomic_load(&health->state);
}

bool health_metadata_seen(const struct health *health)
{
    return atomic_load(&health->metadata_seen);
}

static void health_set(struct health *health, enum health_state state)
{
    if (state == HEALTH_READY) {
        atomic_store(&health->metadata_seen, true);
    }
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

/* `node_id` 0: as the kind of query decides. */
static bool health_query_at(const struct health *health, uint64_t shard_id,
                            uint64_t node_id, enum replica_query_kind kind,
                            struct replica_status *out_status)
{
    const struct replica_query query = {.kind = kind};
    struct replica_answer answer;
    struct shard_call call;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    shard_call_init_read(&call, shard_id, &query, &answer);
    call.arena = &arena;
    call.at_node = node_id;
    bool answered =
        blocking_call(health->options.runtime, &call, HEALTH_QUERY_MS) == STATUS_OK &&
        answer.status == STATUS_OK;
    if (answered) {
        *out_status = *answer.replica;
    }
    arena_close(&arena);
    return answered;
}

static bool health_query(const struct health *health, uint64_t shard_id,
                         enum replica_query_kind kind, struct replica_status *out_status)
{
    return health_query_at(health, shard_id, 0, kind, out_status);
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
        atomic_store(&health->metadata_seen, true);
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
    return listed != NULL && !listed->drain && !listed->reader &&
           !directory->spec.paused &&
           directory_voting_places(directory, shard_id) <
               directory->spec.replication_factor;
}

/* Of a shard without a replica here, the node follows what recommendations and watches need;
 * below feature level 2 it cannot. */
static enum health_lag health_shard_lag(struct health *health, uint64_t shard_id)
{
    struct runtime *runtime = health->options.runtime;
    const struct directory_place *own =
        directory_own_place(&health->directory, shard_id, health->options.node_id);
    struct replica_status local;
    if (runtime_stopped_at(runtime, shard_id).index != 0) {
        return HEALTH_LAG_NONE; /* the other shards are served */
    }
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

/* --- Reaching the leaders -------------------------------------------------------------- */

/* The node of the leader that this replica follows; 0: none. A replica that cannot campaign never
 * forgets a dead leader, so it counts only here, and only while it hears that leader. */
static uint64_t health_leader_node(const struct health *health,
                                   const struct directory_place *place)
{
    struct replica_status status;
    if (!health_query_at(health, place->shard_id, place->node_id, REPLICA_QUERY_STATUS,
                         &status)) {
        return 0;
    }
    const struct raft_member *leader =
        raft_members_find(&status.members, status.leader_replica_id);
    bool campaigns = raft_members_is_voter(&status.members, status.replica_id) &&
                     !status.installing && status.failed == STATUS_OK;
    bool hears =
        place->node_id == health->options.node_id &&
        runtime_standing(health->options.runtime, place->shard_id) == REPLICA_IN_TOUCH;
    return leader != NULL && (campaigns || hears) ? leader->node_id : 0;
}

/* Do the replicas of one shard that this node reaches follow only leaders that it does not? */
static bool health_misses_leader(const struct health *health,
                                 const struct directory_place *places, size_t count)
{
    struct cluster *cluster = health->options.cluster;
    bool reaches_all = true, misses = false;
    for (size_t i = 0; i < count; i++) {
        reaches_all &= places[i].let_go || cluster_reaches(cluster, places[i].node_id);
    }
    for (size_t i = 0; i < count && !reaches_all; i++) {
        uint64_t leader =
            !places[i].leaving && cluster_reaches(cluster, places[i].node_id)
                ? health_leader_node(health, &places[i])
                : 0;
        if (leader != 0 && cluster_reaches(cluster, leader)) {
            return false;
        }
        misses = misses || leader != 0;
    }
    return misses;
}

/* Starts at the shard where the last search stopped. */
static bool health_search(struct health *health, uint64_t until_us)
{
    const struct directory *directory = &health->directory;
    struct health_reach *reach = &health->reach;
    uint64_t unreachable[DIRECTORY_NODES_MAX];
    if (cluster_unreachable(health->options.cluster, unreachable) == 0) {
        return false;
    }
    cluster_directory(health->options.cluster, &health->directory);
    for (size_t seen = 0;
         seen < directory->place_count && system_clock_monotonic_us() < until_us;) {
        uint64_t shard_id =
            directory->places[reach->place % directory->place_count].shard_id;
        size_t count = directory_shard_places(directory, shard_id, &reach->place);
        if (health_misses_leader(health, &directory->places[reach->place], count)) {
            return true;
        }
        reach->place += count;
        seen += count;
    }
    return false;
}

static bool health_is_cut_off(struct health *health)
{
    struct health_reach *reach = &health->reach;
    uint64_t now_us = system_clock_monotonic_us();
    uint64_t patience_us =
        HEALTH_CUT_OFF_TICKS * (uint64_t)health->options.settings->raft_tick_ms * 1000;
    if (now_us >= reach->search_us) {
        reach->search_us = now_us + HEALTH_SEARCH_US;
        if (!health_search(health, reach->search_us)) {
            reach->missed_us = 0;
        } else if (reach->missed_us == 0) {
            reach->missed_us = now_us;
        }
    }
    return reach->missed_us != 0 && now_us >= reach->missed_us + patience_us;
}

/* --- The state ------------------------------------------------------------------------- */

/* Nothing commits in a group of two voters without both, so each has all of it in its log. */
static bool health_directory_complete(const struct health *health)
{
    struct replica_status local;
    unsigned voters = 0;
    if (!health_query_at(health, DIRECTORY_SHARD_ID, health->options.node_id,
                         REPLICA_QUERY_STATUS, &local)) {
        return false;
    }
    for (uint32_t i = 0; i < local.members.count; i++) {
        voters += local.members.member[i].role == RAFT_VOTER;
    }
    return voters == 2 && raft_members_is_voter(&local.members, local.replica_id) &&
           local.applied_index == local.last_index &&
           local.directory_version <= health->directory.version;
}

/* Under a manifest with one node. Release 0.2 gave its standby a vote in the directory's group,
 * which cannot be taken back until the standby returns. */
static bool health_holds_everything(struct health *health)
{
    const struct directory *directory = &health->directory;
    cluster_directory(health->options.cluster, &health->directory);
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->shard_id != DIRECTORY_SHARD_ID && !place->leaving &&
            (place->node_id != health->options.node_id ||
             !runtime_leads(health->options.runtime, place->shard_id))) {
            return false;
        }
    }
    return directory->generation > 0 && directory->spec.replication_factor == 1 &&
           health_directory_complete(health);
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
        health->reach = (struct health_reach){0};
        return health_holds_everything(health) ? HEALTH_READY : HEALTH_NO_QUORUM;
    }
    if (!progress->done) {
        cluster_directory(health->options.cluster, &health->directory);
        /* A new cluster invites no writes while they would have a single copy. */
        bool alone = cluster_is_creating(health->options.cluster) &&
                     health->directory.next_node_id <= 2;
        progress->done =
            !alone && health_directory_current(health) && health_shards_current(health);
    }
    if (!progress->done) {
        return health_holds_everything(health) ? HEALTH_READY : HEALTH_CATCHING_UP;
    }
    return health_is_cut_off(health) ? HEALTH_CUT_OFF : HEALTH_READY;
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
