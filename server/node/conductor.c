/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/conductor.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "server/node/newcomers.h"
#include "server/node/reconciler.h"
#include "server/node/reporter.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/replica/command.h"
#include "shard/replica/replica_split.h"

enum {
    MILLISECOND_US = 1000,
};

struct conductor_loop {
    uint64_t swept_version;  /* of the metadata */
    uint64_t brisk_until_us; /* since that changed */
    uint64_t sweep_us;
    uint64_t tended_us;
    struct conductor *conductor;
    unsigned loop;
    struct runtime_task task;
    struct runtime_timer timer;
    struct tend_counted counted; /* of this loop's groups; the lock's */
    struct newcomers *newcomers;
    struct reporter *reporter;
    uint64_t claim_us;         /* when leads are claimed next */
    uint64_t full_from_us;     /* when handing over for want of room began last */
    _Atomic(size_t) leads;     /* groups that others could lead, at the last tick */
    uint32_t under_replicated; /* shards led by this loop; the lock's */
    _Atomic(bool) retreated;   /* a tick has seen that the node stops */
};

struct conductor {
    struct conductor_options options;
    struct conductor_loop *loops;
    unsigned loop_count;
    struct reconciler *reconciler; /* on the directory's loop */
    _Atomic(bool) stopping;
    pthread_mutex_t lock; /* of what follows */
    struct directory directory;
    uint64_t learnt_us;          /* when the directory changed last */
    struct tend_counted counted; /* of all loops */
    char peer_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    char client_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];

    /* Reading the directory: the thread of its loop's. */
    struct shard_call read;
    struct replica_query query;
    struct replica_answer answer;
    struct arena read_arena;
    bool reading;
    /* Announcing: as well. */
    struct shard_call announce;
    struct slice command;
    struct replica_outcome outcome;
    struct arena announce_arena;
    bool announcing;
    bool name_taken; /* and logged */
};

/* --- The directory ------------------------------------------------------------------- */

static void conductor_read_done(struct shard_call *call)
{
    struct conductor *conductor = CONTAINER_OF(call, struct conductor, read);
    struct directory fresh;
    directory_init(&fresh);
    enum status status = call->status == STATUS_OK
                             ? directory_decode(conductor->answer.directory, &fresh)
                             : call->status;
    conductor->reading = false;
    if (status == STATUS_OK) {
        ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
        bool newer = fresh.version > conductor->directory.version;
        pthread_mutex_unlock(&conductor->lock);
        if (newer && conductor->options.changed(conductor->options.context, &fresh)) {
            ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
            directory_copy(&conductor->directory, &fresh);
            conductor->learnt_us = system_clock_monotonic_us();
            pthread_mutex_unlock(&conductor->lock);
        }
    }
    directory_close(&fresh);
    arena_reset(&conductor->read_arena);
}

static void conductor_read(struct conductor *conductor)
{
    conductor->reading = true;
    conductor->query = (struct replica_query){.kind = REPLICA_QUERY_DIRECTORY};
    shard_call_init_read(&conductor->read, DIRECTORY_SHARD_ID, &conductor->query,
                         &conductor->answer);
    conductor->read.arena = &conductor->read_arena;
    conductor->read.done = conductor_read_done;
    if (runtime_submit(conductor->options.runtime, &conductor->read) != STATUS_OK) {
        conductor->reading = false; /* the next tick asks again */
    }
}

static uint64_t conductor_version(struct conductor *conductor)
{
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    uint64_t version = conductor->directory.version;
    pthread_mutex_unlock(&conductor->lock);
    return version;
}

/* --- Where this node is -------------------------------------------------------------- */

static void conductor_announced(struct shard_call *call)
{
    struct conductor *conductor = CONTAINER_OF(call, struct conductor, announce);
    conductor->announcing = false; /* the directory will say, or the next tick again */
    arena_reset(&conductor->announce_arena);
}

/* What is to be announced; false when the directory says so already. */
static bool conductor_moved(struct conductor *conductor, struct directory_command *out)
{
    bool moved = false;
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    const struct directory_node *known =
        directory_find_node(&conductor->directory, conductor->options.node_id);
    if (known != NULL && conductor->peer_address[0] != '\0' &&
        conductor->client_address[0] != '\0') {
        moved = strcmp(known->peer_address, conductor->peer_address) != 0 ||
                strcmp(known->client_address, conductor->client_address) != 0;
    }
    if (moved) {
        *out = (struct directory_command){
            .kind = DIRECTORY_ANNOUNCE,
            .node_id = conductor->options.node_id,
            .peer_address = arena_slice(&conductor->announce_arena,
                                        slice_from_string(conductor->peer_address)),
            .client_address = arena_slice(&conductor->announce_arena,
                                          slice_from_string(conductor->client_address))};
    }
    pthread_mutex_unlock(&conductor->lock);
    return moved;
}

/* Fills the command that announces the node's name and zone; false when none is needed. */
static bool conductor_renamed(struct conductor *conductor, struct directory_command *out)
{
    const struct conductor_options *options = &conductor->options;
    bool renamed = false;
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    const struct directory_node *known =
        directory_find_node(&conductor->directory, options->node_id);
    if (known != NULL) {
        const char *name = options->name && *options->name ? options->name : known->name;
        const char *zone = options->zone && *options->zone ? options->zone : known->zone;
        const struct directory_node *other =
            directory_find_name(&conductor->directory, name);
        bool taken = other != NULL && other != known && other->name[0] != '\0';
        if (taken && !conductor->name_taken) {
            log_event(LOG_ERROR,
                      "another node has this name; restart with a different one",
                      LOG_STRING("name", name), LOG_U64("node", other->node_id));
        }
        conductor->name_taken = taken;
        renamed =
            !taken && (strcmp(known->name, name) != 0 || strcmp(known->zone, zone) != 0);
        if (renamed) {
            struct arena *arena = &conductor->announce_arena;
            *out = (struct directory_command){
                .kind = DIRECTORY_NAME,
                .node_id = options->node_id,
                .name = arena_slice(arena, slice_from_string(name)),
                .zone = arena_slice(arena, slice_from_string(zone))};
        }
    }
    pthread_mutex_unlock(&conductor->lock);
    return renamed;
}

static void conductor_announce(struct conductor *conductor, struct moment now,
                               uint32_t feature_level)
{
    struct directory_command command;
    if (conductor->announcing ||
        !(conductor_moved(conductor, &command) ||
          (feature_level >= FEATURE_LEVEL_2 && conductor_renamed(conductor, &command))) ||
        command_encode_directory(&command, &conductor->announce_arena,
                                 &conductor->command) != STATUS_OK) {
        return;
    }
    conductor->announcing = true;
    shard_call_init_propose(&conductor->announce, DIRECTORY_SHARD_ID, &conductor->command,
                            1, &conductor->outcome);
    conductor->announce.arena = &conductor->announce_arena;
    conductor->announce.deadline_us =
        now.monotonic_us + CONDUCTOR_ANNOUNCE_MS * MILLISECOND_US;
    conductor->announce.done = conductor_announced;
    if (runtime_submit(conductor->options.runtime, &conductor->announce) != STATUS_OK) {
        conductor_announced(&conductor->announce);
    }
}

/* --- Groups -------------------------------------------------------------------------- */

static void conductor_count_all(struct conductor_loop *self,
                                const struct shard_host *host)
{
    struct conductor *conductor = self->conductor;
    unsigned loops = runtime_loop_count(conductor->options.runtime);
    struct tend_counted all;
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    tend_count(host, &conductor->directory, &self->counted);
    all = (struct tend_counted){.version = conductor->directory.version};
    for (unsigned i = 0; i < loops; i++) {
        const struct tend_counted *one = &conductor->loops[i].counted;
        all.version = one->version < all.version ? one->version : all.version;
        for (size_t k = 0; k < one->count && all.count < TEND_COUNTED_MAX; k++) {
            if (!tend_counts(&all, one->node_ids[k])) {
                all.node_ids[all.count++] = one->node_ids[k];
            }
        }
    }
    if (memcmp(&all, &conductor->counted, sizeof all) != 0) {
        conductor->counted = all;
        conductor->options.counted(conductor->options.context, &all);
    }
    pthread_mutex_unlock(&conductor->lock);
}

/* Is somebody else to lead? */
static bool conductor_retreats(struct conductor_loop *self, struct moment now)
{
    const struct conductor *conductor = self->conductor;
    const uint64_t period_ms = CONDUCTOR_FULL_MS + CONDUCTOR_FULL_REST_MS;
    if (atomic_load(&conductor->stopping)) {
        return true;
    }
    if (!runtime_disk_full(conductor->options.runtime)) {
        self->full_from_us = 0; /* the rest is for a disk that stays full */
        return false;
    }
    if (self->full_from_us == 0 ||
        now.monotonic_us - self->full_from_us > period_ms * MILLISECOND_US) {
        self->full_from_us = now.monotonic_us;
    }
    return now.monotonic_us - self->full_from_us < CONDUCTOR_FULL_MS * MILLISECOND_US;
}

static void conductor_tend(struct conductor_loop *self, struct shard_host *host,
                           struct moment now, const struct replica *replica)
{
    struct conductor *conductor = self->conductor;
    static const char *const names[] = {"nothing", "add a learner",      "give a vote",
                                        "remove",  "hand over the lead", "take a vote"};
    uint64_t shard_id = replica_shard_id(replica);
    bool retreats = conductor_retreats(self, now);
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    struct placement_step step =
        tend_next(replica, &conductor->directory, conductor->learnt_us,
                  &conductor->counted, retreats);
    pthread_mutex_unlock(&conductor->lock);
    if (step.action != PLACEMENT_NOTHING &&
        tend_take(host, now, shard_id, &step) == STATUS_OK) {
        log_event(LOG_INFO, "members of a shard change", LOG_U64("shard", shard_id),
                  LOG_STRING("change", names[step.action]),
                  LOG_U64("replica", step.replica_id), LOG_U64("node", step.node_id));
    }
}

/* A follower's request for leadership. It is over before the next round, which asks again if
 * it was in vain. Its calls end on the shard's loop. */
struct conductor_claim {
    struct conductor_loop *loop;
    uint64_t replica_id;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
};

static void conductor_claimed(struct shard_call *call)
{
    struct conductor_claim *claim = CONTAINER_OF(call, struct conductor_claim, call);
    arena_close(&claim->arena);
    free(claim);
}

static void conductor_claim_send(struct conductor_claim *claim, shard_call_done *done)
{
    claim->call.arena = &claim->arena;
    claim->call.deadline_us = system_clock_monotonic_us() + TEND_CLAIM_US / 2;
    claim->call.done = done;
    if (runtime_submit(claim->loop->conductor->options.runtime, &claim->call) !=
        STATUS_OK) {
        conductor_claimed(&claim->call);
    }
}

/* The leader has said how far the preferred replica is. */
static void conductor_claim_checked(struct shard_call *call)
{
    struct conductor_claim *claim = CONTAINER_OF(call, struct conductor_claim, call);
    const struct conductor *conductor = claim->loop->conductor;
    const struct replica *replica = NULL;
    if (call->status == STATUS_OK && !atomic_load(&conductor->stopping)) {
        replica = host_replica(
            runtime_host(conductor->options.runtime, claim->loop->loop), call->shard_id);
    }
    if (replica == NULL || !tend_may_lead(claim->answer.replica, replica)) {
        conductor_claimed(call);
        return;
    }
    shard_call_init_transfer(call, call->shard_id, claim->replica_id);
    conductor_claim_send(claim, conductor_claimed);
}

static void conductor_claim(struct conductor_loop *self, const struct replica *replica)
{
    struct conductor *conductor = self->conductor;
    uint64_t shard_id = replica_shard_id(replica);
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    bool orphaned = tend_claims(replica, &conductor->directory);
    bool preferred = tend_preferred(replica, &conductor->directory);
    pthread_mutex_unlock(&conductor->lock);
    if (!orphaned && (!preferred || runtime_disk_full(conductor->options.runtime))) {
        return;
    }
    struct conductor_claim *claim = memory_zalloc(sizeof *claim);
    claim->loop = self;
    claim->replica_id = replica_id(replica);
    arena_init(&claim->arena, NULL, 0, 0);
    if (orphaned) {
        log_event(LOG_INFO, "a removed node is asked for the lead",
                  LOG_U64("shard", shard_id));
        shard_call_init_transfer(&claim->call, shard_id, claim->replica_id);
        conductor_claim_send(claim, conductor_claimed);
    } else {
        claim->query =
            (struct replica_query){.kind = REPLICA_QUERY_STATUS, .at_leader = true};
        shard_call_init_read(&claim->call, shard_id, &claim->query, &claim->answer);
        conductor_claim_send(claim, conductor_claim_checked);
    }
}

/* With the lock held. */
static void conductor_measure(struct conductor_loop *self, const struct shard_host *host)
{
    const struct conductor *conductor = self->conductor;
    int64_t total = 0;
    self->under_replicated = tend_under_replicated(host, &conductor->directory);
    for (unsigned i = 0; i < conductor->loop_count; i++) {
        total += conductor->loops[i].under_replicated;
    }
    metric_gauge_set(METRIC_SHARDS_UNDER_REPLICATED, total);
    /* Below feature level 3, joins are refused from half of the places on. */
    int64_t places_max =
        runtime_cluster_level(conductor->options.runtime) >= FEATURE_LEVEL_3
            ? DIRECTORY_PLACES_MAX - LAYOUT_SHARDS_MAX
            : DIRECTORY_PLACES_MAX / 2;
    metric_gauge_set(METRIC_CAP_PLACES,
                     (int64_t)conductor->directory.place_count * 100 / places_max);
}

/* With the lock held. A standalone node has no roster to write first. */
static void conductor_follow_standalone(struct conductor *conductor,
                                        const struct directory *applied)
{
    if (applied->version == 0 && conductor->directory.version == 0 &&
        applied->layout.revision > conductor->directory.layout.revision) {
        layout_copy(&conductor->directory.layout, &applied->layout);
    }
}

/* Idle groups need no tending, unless the metadata has changed or the node is to shed its leads. */
static bool conductor_sweeps(struct conductor_loop *self, const struct shard_host *host,
                             struct moment now, uint64_t version)
{
    if (version != self->swept_version) {
        self->swept_version = version;
        self->brisk_until_us =
            now.monotonic_us + (uint64_t)CONDUCTOR_BRISK_MS * MILLISECOND_US;
    }
    if (host_is_quiet(host) && now.monotonic_us >= self->brisk_until_us &&
        now.monotonic_us < self->sweep_us && !conductor_retreats(self, now)) {
        return false;
    }
    self->sweep_us = now.monotonic_us + (uint64_t)CONDUCTOR_QUIET_MS * MILLISECOND_US;
    return true;
}

static void conductor_sweep(struct conductor_loop *self, struct shard_host *host,
                            struct moment now, uint64_t version)
{
    struct conductor *conductor = self->conductor;
    size_t leads = 0;
    runtime_survey(conductor->options.runtime, self->loop, now);
    if (now.monotonic_us >= self->brisk_until_us && !conductor_retreats(self, now) &&
        newcomers_idle(self->newcomers) &&
        runtime_idle_since(conductor->options.runtime, self->tended_us,
                           (uint64_t)CONDUCTOR_IDLE_MS * MILLISECOND_US, now)) {
        return;
    }
    self->tended_us = now.monotonic_us;
    conductor_count_all(self, host);
    for (size_t i = 0; i < host_replica_count(host); i++) {
        const struct replica *replica = host_replica_at(host, i);
        if (version > 0 && replica_leader(replica) == replica_id(replica)) {
            conductor_tend(self, host, now, replica);
            leads += !replica_is_single(replica);
        }
    }
    if (now.monotonic_us >= self->claim_us && !atomic_load(&conductor->stopping)) {
        self->claim_us = now.monotonic_us + TEND_CLAIM_US;
        for (size_t i = 0; i < host_replica_count(host); i++) {
            conductor_claim(self, host_replica_at(host, i));
        }
    }
    atomic_store(&self->leads, leads);
    atomic_store(&self->retreated, atomic_load(&conductor->stopping));
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    conductor_measure(self, host);
    const struct replica *directory = host_replica(host, DIRECTORY_SHARD_ID);
    if (directory != NULL) {
        conductor_follow_standalone(conductor, replica_directory(directory));
    }
    reporter_tick(self->reporter, now, &conductor->directory);
    runtime_follow_holders(conductor->options.runtime, self->loop, &conductor->directory);
    if (!newcomers_idle(self->newcomers) ||
        !runtime_follow_layout(conductor->options.runtime, self->loop,
                               &conductor->directory)) {
        newcomers_tick(self->newcomers, now, &conductor->directory);
    }
    pthread_mutex_unlock(&conductor->lock);
}

static void conductor_tick(struct runtime_timer *timer, struct moment now)
{
    struct conductor_loop *self = CONTAINER_OF(timer, struct conductor_loop, timer);
    struct conductor *conductor = self->conductor;
    struct shard_host *host = runtime_host(conductor->options.runtime, self->loop);
    const struct replica *directory = host_replica(host, DIRECTORY_SHARD_ID);
    uint64_t version = conductor_version(conductor);
    if (directory != NULL) {
        struct replica_status status;
        replica_status(directory, &status);
        if (status.directory_version > version && !conductor->reading) {
            conductor_read(conductor);
        }
        conductor_announce(conductor, now, status.feature_level);
    }
    if (conductor_sweeps(self, host, now, version)) {
        conductor_sweep(self, host, now, version);
    }
    directory =
        host_replica(host, DIRECTORY_SHARD_ID); /* the sweep may have replaced it */
    if (directory != NULL) {
        ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
        reconciler_tick(conductor->reconciler, now, directory, &conductor->directory);
        pthread_mutex_unlock(&conductor->lock);
    }
    runtime_timer_set(conductor->options.runtime, self->loop, timer,
                      now.monotonic_us + CONDUCTOR_TICK_MS * MILLISECOND_US);
}

static void conductor_begin(struct runtime_task *task, struct moment now)
{
    struct conductor_loop *self = CONTAINER_OF(task, struct conductor_loop, task);
    runtime_timer_set(self->conductor->options.runtime, self->loop, &self->timer,
                      now.monotonic_us);
}

/* --- Life ---------------------------------------------------------------------------- */

struct conductor *conductor_start(const struct conductor_options *options)
{
    struct conductor *conductor = memory_zalloc(sizeof *conductor);
    unsigned count = runtime_loop_count(options->runtime);
    conductor->options = *options;
    ASSERT(pthread_mutex_init(&conductor->lock, NULL) == 0);
    directory_init(&conductor->directory);
    directory_copy(&conductor->directory, options->directory);
    arena_init(&conductor->read_arena, NULL, 0, 0);
    arena_init(&conductor->announce_arena, NULL, 0, 0);
    conductor->reconciler = reconciler_new(options->runtime);
    conductor->loop_count = count;
    conductor->loops = memory_zalloc(count * sizeof *conductor->loops);
    for (unsigned i = 0; i < count; i++) {
        struct conductor_loop *self = &conductor->loops[i];
        self->conductor = conductor;
        self->loop = i;
        self->task.run = conductor_begin;
        self->timer.fire = conductor_tick;
        self->timer.lazy = true;
        self->newcomers = newcomers_new(options->runtime, i, options->node_id);
        self->reporter = reporter_new(options->runtime, i, options->node_id,
                                      options->memory_capacity_bytes);
        runtime_post(options->runtime, i, &self->task);
    }
    return conductor;
}

void conductor_free(struct conductor *conductor)
{
    if (conductor == NULL) {
        return;
    }
    for (unsigned i = 0; i < conductor->loop_count; i++) {
        newcomers_free(conductor->loops[i].newcomers);
        reporter_free(conductor->loops[i].reporter);
    }
    reconciler_free(conductor->reconciler);
    directory_close(&conductor->directory);
    arena_close(&conductor->read_arena);
    arena_close(&conductor->announce_arena);
    pthread_mutex_destroy(&conductor->lock);
    free(conductor->loops);
    free(conductor);
}

static bool conductor_leads(const struct conductor *conductor)
{
    for (unsigned i = 0; i < conductor->loop_count; i++) {
        const struct conductor_loop *self = &conductor->loops[i];
        if (!atomic_load(&self->retreated) || atomic_load(&self->leads) > 0) {
            return true;
        }
    }
    return false;
}

void conductor_retreat(struct conductor *conductor)
{
    const struct timespec pause = {.tv_nsec = CONDUCTOR_TICK_MS * 1000000 / 4};
    uint64_t end_us = system_clock_monotonic_us() + CONDUCTOR_STOP_MS * MILLISECOND_US;
    if (conductor_version(conductor) == 0) {
        return;
    }
    atomic_store(&conductor->stopping, true);
    while (conductor_leads(conductor) && system_clock_monotonic_us() < end_us) {
        nanosleep(&pause, NULL);
    }
}

void conductor_set_addresses(struct conductor *conductor, const char *peer_address,
                             const char *client_address)
{
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    snprintf(conductor->peer_address, sizeof conductor->peer_address, "%s", peer_address);
    snprintf(conductor->client_address, sizeof conductor->client_address, "%s",
             client_address);
    pthread_mutex_unlock(&conductor->lock);
}

void conductor_directory(struct conductor *conductor, struct directory *out)
{
    ASSERT(pthread_mutex_lock(&conductor->lock) == 0);
    directory_copy(out, &conductor->directory);
    pthread_mutex_unlock(&conductor->lock);
}
