/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One round, a call at a time per shard:
 *
 *     the limits, from the local metadata replica; from its leader if they set a retention
 *     the usage of every local replica
 *     its allowance to every local replica, and to the leader unless usage is far below it
 *     or the replica is a reader's
 *
 * Between rounds it watches the process's memory, the more often the less room is left, and
 * begins a round at once when the budget is used up.
 */
#include "server/node/governor.h"

#include <limits.h>
#include <malloc.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "server/coordinator/shard_map.h"
#include "server/node/memory_budget.h"
#include "server/runtime/runtime.h"
#include "server/runtime/system_clock.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/base/working_memory.h"
#include "shard/recommend/list_cache.h"

enum {
    GOVERNOR_INTERVAL_US = 1000 * 1000,
    GOVERNOR_IDLE_US = 2500 * 1000,
    GOVERNOR_CALL_US = 900 * 1000,
    GOVERNOR_LOOP = 0,
    GOVERNOR_RELEASE_ROUNDS = 10, /* between two returns of free pages */
    GOVERNOR_WARN_ROUNDS = 3600,  /* between two warnings of one kind */
    GOVERNOR_CAP_WARN_PERCENT = 80,
    DAY_S = 24 * 60 * 60,
};

struct governor_call {
    struct governor *governor;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
};

struct governor_shard {
    struct governor_call ask;
    uint64_t shard_id;
    bool measured;
    bool tells_leader;
    struct replica_status status;
};

_Static_assert(GOVERNOR_IDLE_US + GOVERNOR_INTERVAL_US + GOVERNOR_CALL_US <
                   ALLOWANCE_LEASE_US,
               "an idle node renews its allowances in time");

/* A round belongs to whichever loop ends the last call of a phase. */
struct governor {
    struct governor_options options;
    struct memory_share share;
    _Atomic bool stopped;
    _Atomic bool busy;
    _Atomic unsigned alarm_percent; /* the use at which more kinds of write are refused */
    bool in_burst; /* requests have passed their memory limit; only the watch uses it */
    uint64_t round_us;        /* when the last round began */
    _Atomic unsigned pending; /* calls of this phase */
    struct runtime_task start;
    struct runtime_timer timer;
    struct runtime_timer watch;
    struct governor_call limits;
    struct governor_shard *shards;
    unsigned shard_count;
    uint64_t round;
    uint64_t warned_round[3]; /* of short windows, of caps, of request ids; 0: never */
};

/* `at_node` 0 asks the leader. `done` runs also when the call cannot be submitted. */
static void governor_ask(struct governor_call *ask, uint64_t shard_id, uint64_t at_node,
                         shard_call_done *done)
{
    ask->query.at_index = at_node != 0 && ask->query.kind == REPLICA_QUERY_MESSAGE;
    shard_call_init_read(&ask->call, shard_id, &ask->query, &ask->answer);
    ask->call.at_node = at_node;
    ask->call.arena = &ask->arena;
    ask->call.deadline_us = system_clock_monotonic_us() + GOVERNOR_CALL_US;
    ask->call.done = done;
    enum status status = runtime_submit(ask->governor->options.runtime, &ask->call);
    if (status != STATUS_OK) {
        ask->call.status = status;
        done(&ask->call);
    }
}

static struct governor_shard *governor_shard_of(struct shard_call *call)
{
    return CONTAINER_OF(call, struct governor_shard, ask.call);
}

/* --- Gauges ---------------------------------------------------------------------------- */

static void window_lower(int64_t *window_s, int64_t log_ms, int64_t from_ms)
{
    int64_t seconds = (log_ms - from_ms) / 1000 + 1;
    if (from_ms != 0 && seconds < *window_s) {
        *window_s = seconds;
    }
}

static void percent_raise(int64_t *percent, uint64_t count, int64_t limit)
{
    int64_t used = (int64_t)count * 100 / limit;
    *percent = used > *percent ? used : *percent;
}

static bool governor_may_warn(struct governor *governor, unsigned kind)
{
    uint64_t *last = &governor->warned_round[kind];
    bool may = *last == 0 || governor->round >= *last + GOVERNOR_WARN_ROUNDS;
    *last = may ? governor->round : *last;
    return may;
}

static void governor_show_windows(struct governor *governor)
{
    const int64_t week_s = CUSTOMER_EVENT_ID_KEEP_MS / 1000;
    int64_t evidence = INT64_MAX, event_ids = week_s, requests = DAY_S, expired = DAY_S;
    for (unsigned i = 0; i < governor->shard_count; i++) {
        const struct replica_status *status = &governor->shards[i].status;
        window_lower(&evidence, status->log_time_ms, status->usage.evidence_from_ms);
        window_lower(&event_ids, status->log_time_ms, status->usage.event_ids_from_ms);
        window_lower(&requests, status->log_time_ms, status->usage.requests_from_ms);
        window_lower(&expired, status->log_time_ms, status->usage.expired_from_ms);
    }
    metric_gauge_set(METRIC_EVIDENCE_WINDOW, evidence == INT64_MAX ? 0 : evidence);
    metric_gauge_set(METRIC_EVENT_ID_WINDOW, event_ids);
    metric_gauge_set(METRIC_REQUEST_WINDOW, requests);
    metric_gauge_set(METRIC_EXPIRED_WINDOW, expired);
    if ((event_ids < week_s || requests < DAY_S || expired < DAY_S) &&
        governor_may_warn(governor, 0)) {
        log_event(LOG_WARN, "memory or retention limits have shortened a window",
                  LOG_U64("event_ids_s", (uint64_t)event_ids),
                  LOG_U64("request_ids_s", (uint64_t)requests),
                  LOG_U64("expired_holds_s", (uint64_t)expired));
    }
}

static void governor_show_caps(struct governor *governor)
{
    const struct settings *settings = governor->options.settings;
    int64_t imports = 0, refused = 0, sources = 0, unowned = 0, level_1 = 0,
            request_ids = 0, waiting = 0;
    int64_t indexed = 0;
    for (unsigned i = 0; i < governor->shard_count; i++) {
        const struct shard_usage *usage = &governor->shards[i].status.usage;
        percent_raise(&imports, usage->imports, settings->imports_max);
        percent_raise(&refused, usage->imports_refused, settings->imports_refused_max);
        percent_raise(&sources, usage->sources, settings->sources_max);
        percent_raise(&unowned, usage->unowned_holds, settings->unowned_holds_max);
        percent_raise(&level_1, usage->level_1_caps_percent, 100);
        percent_raise(&request_ids, usage->request_room_percent, 100);
        indexed += (int64_t)governor->shards[i].status.evidence.sessions;
        waiting += (int64_t)governor->shards[i].status.evidence.waiting;
    }
    metric_gauge_set(METRIC_CAP_IMPORTS, imports);
    metric_gauge_set(METRIC_CAP_REFUSED, refused);
    metric_gauge_set(METRIC_CAP_SOURCES, sources);
    metric_gauge_set(METRIC_CAP_UNOWNED, unowned);
    metric_gauge_set(METRIC_CAP_LEVEL_1, level_1);
    metric_gauge_set(METRIC_BACKUP_MAX_AGE,
                     runtime_cluster_level(governor->options.runtime) >= FEATURE_LEVEL_3
                         ? settings->backup_max_age_s
                         : 0);
    metric_gauge_set(METRIC_SESSIONS_INDEXED, indexed);
    metric_gauge_set(METRIC_SESSIONS_WAITING, waiting);
    metric_gauge_set(METRIC_REQUEST_ROOM, request_ids);
    if (request_ids >= GOVERNOR_CAP_WARN_PERCENT && governor_may_warn(governor, 2)) {
        log_event(LOG_WARN,
                  "request ids are filling their memory, and from 100% on stock feeds "
                  "are slowed; "
                  "use a stock stream, or raise memory_budget_bytes",
                  LOG_U64("percent", (uint64_t)request_ids));
    }
    if (level_1 >= GOVERNOR_CAP_WARN_PERCENT && governor_may_warn(governor, 1)) {
        log_event(LOG_WARN,
                  "events or profile writes are near a cap of feature level 1; run souk "
                  "cluster finalize to lift it",
                  LOG_U64("percent", (uint64_t)level_1));
    }
}

/* --- Allowances ------------------------------------------------------------------------ */

static void governor_end_one(struct governor *governor)
{
    if (atomic_fetch_sub(&governor->pending, 1) == 1) {
        atomic_store(&governor->busy, false);
    }
}

static void governor_told(struct shard_call *call)
{
    struct governor_shard *shard = governor_shard_of(call);
    if (shard->tells_leader) {
        shard->tells_leader = false;
        governor_ask(&shard->ask, shard->shard_id, 0, governor_told);
    } else {
        governor_end_one(shard->ask.governor);
    }
}

static bool governor_is_near(const struct shard_usage *usage,
                             const struct shard_allowance *allowance)
{
    return allowance->full || usage->evicted ||
           usage->evidence_bytes > allowance->evidence_bytes / 2 ||
           usage->request_bytes > allowance->request_bytes / 4 ||
           usage->ended_bytes > allowance->ended_bytes / 2;
}

static void governor_tell(struct governor *governor, struct governor_shard *shard)
{
    const struct replica_status *status = &shard->status;
    const struct shard_allowance allowance = memory_share_of(
        &governor->share, status->kind == REPLICA_CUSTOMER, &status->usage);
    struct governor_call *ask = &shard->ask;
    ask->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                        .message.method = REPLICA_METHOD_ALLOWANCE};
    if (shard->measured &&
        allowance_pack(governor->options.node_id, &allowance, &ask->arena,
                       &ask->query.message.request) == STATUS_OK) {
        shard->tells_leader =
            status->role != RAFT_LEADER && status->feature_level >= FEATURE_LEVEL_2 &&
            runtime_may_vote(governor->options.runtime, shard->shard_id) &&
            governor_is_near(&status->usage, &allowance);
        atomic_fetch_add(&governor->pending, 1);
        governor_ask(ask, shard->shard_id, governor->options.node_id, governor_told);
    }
}

static void governor_limit_requests(uint64_t budget_bytes, unsigned percent)
{
    size_t working = working_memory_used();
    working_memory_set_limit_within(memory_working_limit(budget_bytes, percent, working),
                                    memory_working_room(budget_bytes, percent, working));
}

/* Without working memory: a burst of reads passes, so it neither stops writes nor evicts. */
static unsigned governor_lasting_percent(uint64_t budget_bytes, unsigned percent)
{
    uint64_t working = working_memory_used() * 100 / budget_bytes;
    return percent > working ? percent - (unsigned)working : 0;
}

static void governor_watch_process(struct governor *governor)
{
    struct memory_share *share = &governor->share;
    unsigned percent = memory_use_read(share->budget_bytes);
    bool was_full = share->full;
    bool turns_full = !was_full && percent >= MEMORY_FULL_PERCENT;
    if (turns_full || (percent >= MEMORY_TIGHT_PERCENT &&
                       governor->round % GOVERNOR_RELEASE_ROUNDS == 0)) {
        (void)malloc_trim(0);
        percent = memory_use_read(share->budget_bytes);
    }
    memory_share_observe(share, governor_lasting_percent(share->budget_bytes, percent));
    governor_limit_requests(share->budget_bytes, percent);
    runtime_note_free_memory(governor->options.runtime,
                             percent < MEMORY_TIGHT_PERCENT
                                 ? share->budget_bytes / 100 *
                                       (MEMORY_TIGHT_PERCENT - percent)
                                 : 0);
    const unsigned holds_percent =
        share->used_percent < MEMORY_HOLDS_PERCENT ? MEMORY_HOLDS_PERCENT : UINT_MAX;
    atomic_store(&governor->alarm_percent,
                 share->full ? holds_percent : MEMORY_FULL_PERCENT);
    metric_gauge_set(METRIC_MEMORY_FULL, share->full);
    if (share->full != was_full) {
        log_event(
            share->full ? LOG_ERROR : LOG_INFO,
            share->full ? "the memory budget is used up, so writes that need more memory "
                          "fail; raise memory_budget_bytes or add nodes"
                        : "memory is within the budget again",
            LOG_U64("budget_bytes", share->budget_bytes), LOG_U64("percent", percent));
    }
}

/* Only a voter's share makes a shard evict. */
static void governor_show_evidence_share(const struct governor *governor)
{
    uint64_t fullest = 0;
    for (unsigned i = 0; i < governor->shard_count; i++) {
        const struct governor_shard *shard = &governor->shards[i];
        const struct shard_usage *usage = &shard->status.usage;
        if (shard->measured && shard->status.kind == REPLICA_CUSTOMER &&
            (shard->status.role == RAFT_LEADER ||
             runtime_may_vote(governor->options.runtime, shard->shard_id))) {
            uint64_t percent =
                1 +
                usage->evidence_bytes * 100 /
                    (memory_share_of(&governor->share, true, usage).evidence_bytes + 1);
            fullest = percent > fullest ? percent : fullest;
        }
    }
    metric_gauge_set(METRIC_MEMORY_EVIDENCE_SHARE, (int64_t)fullest);
}

static void governor_divide(struct governor *governor)
{
    struct memory_share *share = &governor->share;
    struct shard_usage *total = &share->total;
    *total = (struct shard_usage){0};
    share->sku_replicas = share->customer_replicas = 0;
    share->customer_request_bytes = 0;
    for (unsigned i = 0; i < governor->shard_count; i++) {
        const struct replica_status *status = &governor->shards[i].status;
        share->sku_replicas += status->kind == REPLICA_SKU;
        share->customer_replicas += status->kind == REPLICA_CUSTOMER;
        total->fixed_bytes += status->usage.fixed_bytes;
        total->evidence_bytes += status->usage.evidence_bytes;
        total->request_bytes += status->usage.request_bytes;
        share->customer_request_bytes +=
            status->kind == REPLICA_CUSTOMER ? status->usage.request_bytes : 0;
        total->ended_bytes += status->usage.ended_bytes;
    }
    uint64_t count_bytes = runtime_degrees_bytes(governor->options.runtime);
    metric_gauge_set(METRIC_MEMORY_ITEM_COUNTS, (int64_t)count_bytes);
    uint64_t list_bytes = list_cache_bytes(runtime_lists(governor->options.runtime));
    metric_gauge_set(METRIC_MEMORY_LISTS, (int64_t)list_bytes);
    total->fixed_bytes +=
        count_bytes + list_bytes + runtime_copies_bytes(governor->options.runtime);
    metric_gauge_set(METRIC_MEMORY_FIXED, (int64_t)total->fixed_bytes);
    metric_gauge_set(METRIC_MEMORY_EVIDENCE, (int64_t)total->evidence_bytes);
    metric_gauge_set(METRIC_MEMORY_REQUESTS, (int64_t)total->request_bytes);
    metric_gauge_set(METRIC_MEMORY_ENDED, (int64_t)total->ended_bytes);
    governor_show_windows(governor);
    governor_show_caps(governor);
    governor_watch_process(governor);
    governor_show_evidence_share(governor);
    atomic_store(&governor->pending, 1);
    for (unsigned i = 0; i < governor->shard_count; i++) {
        governor_tell(governor, &governor->shards[i]);
    }
    governor_end_one(governor);
}

/* --- Usage and limits ------------------------------------------------------------------ */

static void governor_measured(struct shard_call *call)
{
    struct governor_shard *shard = governor_shard_of(call);
    struct governor *governor = shard->ask.governor;
    if (call->status == STATUS_OK) {
        shard->status = *shard->ask.answer.replica;
        shard->measured = true;
    } else if (call->status != STATUS_OVERLOADED) { /* else the last measure stands */
        shard->status = (struct replica_status){0};
        shard->measured = false;
    }
    if (atomic_fetch_sub(&governor->pending, 1) == 1) {
        governor_divide(governor);
    }
}

static void governor_limits_read(struct shard_call *call)
{
    struct governor *governor = CONTAINER_OF(call, struct governor, limits.call);
    int64_t *values = governor->share.limits.values;
    unsigned count = governor->shard_count;
    bool known = call->status == STATUS_OK &&
                 cluster_limits_decode(governor->limits.answer.response,
                                       &governor->share.limits) == STATUS_OK;
    if (known) {
        const struct settings *settings = governor->options.settings;
        int64_t now_ms = system_clock_cluster_now().wall_ms;
        for (enum cluster_limit i = 0; i < CLUSTER_LIMIT_COUNT; i++) {
            values[i] = cluster_limit_at(&governor->share.limits, i, now_ms);
        }
        list_cache_set_max_age(runtime_lists(governor->options.runtime),
                               values[CLUSTER_LIMIT_LIST_MAX_AGE] * 1000 * 1000);
        governor->share.sessions = (struct customer_limits){
            .gap_ms = (uint32_t)settings->session_gap_s * 1000,
            .items_max = (uint32_t)settings->session_items_max,
            .sessions_max = (uint32_t)settings->bucket_sessions_max};
    }
    /* Nothing is deleted on the word of a replica that may lag. */
    if (!known) {
        values[CLUSTER_LIMIT_EVENT_RETENTION] = values[CLUSTER_LIMIT_LEDGER_RETENTION] =
            0;
    } else if (governor->limits.query.at_index != 0 &&
               (values[CLUSTER_LIMIT_EVENT_RETENTION] != 0 ||
                values[CLUSTER_LIMIT_LEDGER_RETENTION] != 0)) {
        governor_ask(&governor->limits, DIRECTORY_SHARD_ID, 0, governor_limits_read);
        return;
    }
    atomic_store(&governor->pending, count);
    for (unsigned i = 0; i < count; i++) {
        struct governor_shard *shard = &governor->shards[i];
        arena_reset(&shard->ask.arena);
        shard->ask.query = (struct replica_query){.kind = REPLICA_QUERY_STATUS};
        governor_ask(&shard->ask, shard->shard_id, governor->options.node_id,
                     governor_measured);
    }
}

/* The map may have other shards than in the last round. */
static void governor_list_shards(struct governor *governor, const struct shard_map *map,
                                 unsigned count)
{
    if (count != governor->shard_count) {
        for (unsigned i = 0; i < governor->shard_count; i++) {
            arena_close(&governor->shards[i].ask.arena);
        }
        free(governor->shards);
        governor->shards =
            count > 0 ? memory_zalloc(count * sizeof *governor->shards) : NULL;
        governor->shard_count = count;
    }
    for (unsigned i = 0; i < count; i++) {
        struct governor_shard *shard = &governor->shards[i];
        unsigned skus = shard_map_count(map, SHARD_MAP_SKU);
        if (shard->ask.governor == NULL) {
            shard->ask.governor = governor;
            arena_init(&shard->ask.arena, NULL, 0, 0);
        }
        shard->shard_id =
            i < skus ? shard_map_range(map, SHARD_MAP_SKU, i)->shard_id
                     : shard_map_range(map, SHARD_MAP_CUSTOMER, i - skus)->shard_id;
    }
}

/* Unless one is running. */
static void governor_begin_round(struct governor *governor, struct moment now)
{
    const struct shard_map *map = shard_map_newest(governor->options.map);
    if (atomic_exchange(&governor->busy, true)) {
        return;
    }
    governor->round_us = now.monotonic_us;
    governor->round++;
    governor_list_shards(governor, map,
                         shard_map_count(map, SHARD_MAP_SKU) +
                             shard_map_count(map, SHARD_MAP_CUSTOMER));
    arena_reset(&governor->limits.arena);
    governor->limits.query = (struct replica_query){
        .kind = REPLICA_QUERY_MESSAGE, .message.method = REPLICA_METHOD_LIMITS};
    governor_ask(&governor->limits, DIRECTORY_SHARD_ID, governor->options.node_id,
                 governor_limits_read);
}

/* The allocator keeps what a burst of requests has freed, which would count against the next request. */
static void governor_release_after_burst(struct governor *governor)
{
    if (working_memory_level() != WORKING_MEMORY_AMPLE) {
        governor->in_burst = true;
    } else if (governor->in_burst &&
               working_memory_used() < governor->options.budget_bytes / 100) {
        governor->in_burst = false;
        (void)malloc_trim(0);
    }
}

/* Sets the next measurement, if it is due before the next tick. */
static void governor_watch(struct runtime_timer *timer, struct moment now)
{
    struct governor *governor = CONTAINER_OF(timer, struct governor, watch);
    uint64_t budget_bytes = governor->options.budget_bytes;
    if (atomic_load(&governor->stopped)) {
        return;
    }
    governor_release_after_burst(governor);
    unsigned percent = memory_use_read(budget_bytes);
    uint64_t interval_us = memory_watch_interval_us(budget_bytes, percent);
    governor_limit_requests(budget_bytes, percent);
    if (governor_lasting_percent(budget_bytes, percent) >=
        atomic_load(&governor->alarm_percent)) {
        governor_begin_round(governor, now);
    }
    if (interval_us < GOVERNOR_INTERVAL_US) {
        runtime_timer_set(governor->options.runtime, GOVERNOR_LOOP, timer,
                          now.monotonic_us + interval_us);
    }
}

static void governor_tick(struct governor *governor, struct moment now)
{
    if (atomic_load(&governor->stopped)) {
        return;
    }
    if (!runtime_idle_since(governor->options.runtime, governor->round_us,
                            GOVERNOR_IDLE_US, now)) {
        governor_begin_round(governor, now);
    }
    governor_watch(&governor->watch, now);
    runtime_timer_set(governor->options.runtime, GOVERNOR_LOOP, &governor->timer,
                      now.monotonic_us + GOVERNOR_INTERVAL_US);
}

static void governor_fire(struct runtime_timer *timer, struct moment now)
{
    governor_tick(CONTAINER_OF(timer, struct governor, timer), now);
}

static void governor_begin(struct runtime_task *task, struct moment now)
{
    governor_tick(CONTAINER_OF(task, struct governor, start), now);
}

struct governor *governor_start(const struct governor_options *options)
{
    struct governor *governor = memory_zalloc(sizeof *governor);
    governor->options = *options;
    governor->share.budget_bytes = options->budget_bytes;
    governor->share.request_max_bytes = settings_request_id_bytes(options->settings);
    governor->start.run = governor_begin;
    governor->timer.fire = governor_fire;
    governor->timer.lazy = true;
    governor->watch.fire = governor_watch;
    governor->limits.governor = governor;
    arena_init(&governor->limits.arena, NULL, 0, 0);
    memory_allocator_fit(options->budget_bytes);
    metric_gauge_set(METRIC_MEMORY_BUDGET, (int64_t)options->budget_bytes);
    working_memory_set_limit(memory_working_limit(options->budget_bytes, 0, 0));
    runtime_post(options->runtime, GOVERNOR_LOOP, &governor->start);
    return governor;
}

void governor_stop(struct governor *governor)
{
    if (governor != NULL) {
        atomic_store(&governor->stopped, true);
    }
}

void governor_free(struct governor *governor)
{
    if (governor != NULL) {
        governor_list_shards(governor, NULL, 0);
        arena_close(&governor->limits.arena);
        free(governor);
    }
}
