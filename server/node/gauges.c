/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/gauges.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "server/coordinator/shard_map.h"
#include "server/node/clock_monitor.h"
#include "server/node/gauges_shards.h"
#include "server/runtime/runtime.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/base/working_memory.h"
#include "shard/placement/directory.h"

enum {
    GAUGES_INTERVAL_US = 1000000,
    GAUGES_IDLE_US = 10000000,
    GAUGES_TURN_WINDOW_US = 60000000,
    GAUGES_LOOP = 0, /* where the timer lives */
};

/* A round belongs to whichever loop it is on: it is handed over with its call. */
struct gauges {
    struct runtime *runtime;
    const struct shard_map *map;
    uint64_t node_id;
    _Atomic bool stopped;
    _Atomic bool asking;
    uint64_t asked_us;
    struct runtime_task start;
    struct runtime_timer timer;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
    unsigned shard;
    uint64_t holds_open;
    int64_t shards_led;
    int64_t shards_leaderless;
    uint64_t lag;
    struct clock_skew skew;
    struct gauges_shards shards;
    uint64_t turn_us[2]; /* the longest of this window, and of the one before */
    uint64_t turn_window;
};

static void gauges_ask(struct gauges *gauges);

static void gauges_add(struct gauges *gauges, const struct replica_status *status)
{
    gauges_shards_add(&gauges->shards, status);
    clock_skew_add(&gauges->skew, status);
    if (status->kind == REPLICA_DIRECTORY) {
        return;
    }
    if (status->kind == REPLICA_SKU) {
        gauges->holds_open += status->inventory.holds_open;
    }
    gauges->shards_leaderless += status->leader_replica_id == 0;
    if (status->role != RAFT_LEADER) {
        return;
    }
    gauges->shards_led++;
    for (uint32_t i = 0; i < status->follower_count; i++) {
        uint64_t stored = status->followers[i].match;
        uint64_t lag = status->last_index > stored ? status->last_index - stored : 0;
        gauges->lag = lag > gauges->lag ? lag : gauges->lag;
    }
}

static void gauges_answered(struct shard_call *call)
{
    struct gauges *gauges = CONTAINER_OF(call, struct gauges, call);
    if (call->status == STATUS_OK && gauges->answer.status == STATUS_OK) {
        gauges_add(gauges, gauges->answer.replica);
    }
    gauges->shard++;
    gauges_ask(gauges);
}

/* The SKU shards, the customer shards, then the metadata group; 0 after that. */
static uint64_t gauges_shard_id(const struct shard_map *map, unsigned index)
{
    unsigned skus = shard_map_count(map, SHARD_MAP_SKU);
    unsigned all = skus + shard_map_count(map, SHARD_MAP_CUSTOMER);
    if (index < skus) {
        return shard_map_range(map, SHARD_MAP_SKU, index)->shard_id;
    }
    if (index < all) {
        return shard_map_range(map, SHARD_MAP_CUSTOMER, index - skus)->shard_id;
    }
    return index == all ? DIRECTORY_SHARD_ID : 0;
}

/* Asks the next shard, or shows the sum when all have answered. */
static void gauges_ask(struct gauges *gauges)
{
    uint64_t shard_id = gauges_shard_id(gauges->map, gauges->shard);
    arena_reset(&gauges->arena);
    if (gauges->shard == 0) {
        gauges_shards_begin(&gauges->shards);
    }
    if (shard_id == 0) {
        gauges_shards_publish(&gauges->shards);
        clock_skew_publish(&gauges->skew);
        metric_gauge_set(METRIC_HOLDS_OPEN, (int64_t)gauges->holds_open);
        metric_gauge_set(METRIC_SHARDS_LED, gauges->shards_led);
        metric_gauge_set(METRIC_SHARDS_LEADERLESS, gauges->shards_leaderless);
        metric_gauge_set(METRIC_REPLICA_LAG, (int64_t)gauges->lag);
        atomic_store(&gauges->asking, false);
        return;
    }
    gauges->query = (struct replica_query){.kind = REPLICA_QUERY_STATUS};
    shard_call_init_read(&gauges->call, shard_id, &gauges->query, &gauges->answer);
    gauges->call.at_node =
        gauges->node_id; /* a shard without a replica here adds nothing */
    gauges->call.arena = &gauges->arena;
    gauges->call.done = gauges_answered;
    if (runtime_submit(gauges->runtime, &gauges->call) != STATUS_OK) {
        /* Overloaded or stopping: the gauge keeps what it showed. */
        atomic_store(&gauges->asking, false);
    }
}

/* Resident pages are the second number there. */
static void gauges_show_memory(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    long long pages;
    if (file != NULL && fscanf(file, "%*s %lld", &pages) == 1) {
        metric_gauge_set(METRIC_MEMORY, pages * sysconf(_SC_PAGESIZE));
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}

static void gauges_show_turns(struct gauges *gauges, struct moment now)
{
    uint64_t *longest_us = gauges->turn_us;
    uint64_t took_us = runtime_take_longest_turn_us(gauges->runtime);
    uint64_t window = now.monotonic_us / GAUGES_TURN_WINDOW_US;
    if (window != gauges->turn_window) {
        gauges->turn_window = window;
        longest_us[1] = longest_us[0];
        longest_us[0] = 0;
    }
    longest_us[0] = took_us > longest_us[0] ? took_us : longest_us[0];
    metric_gauge_set(METRIC_LOOP_TURN_MAX,
                     (int64_t)longest_us[longest_us[1] > longest_us[0]]);
}

static void gauges_tick(struct gauges *gauges, struct moment now)
{
    if (atomic_load(&gauges->stopped)) {
        return;
    }
    gauges_show_memory();
    gauges_show_turns(gauges, now);
    metric_gauge_set(METRIC_MEMORY_WORKING, (int64_t)working_memory_used());
    if (!runtime_idle_since(gauges->runtime, gauges->asked_us, GAUGES_IDLE_US, now) &&
        !atomic_exchange(&gauges->asking, true)) {
        gauges->asked_us = now.monotonic_us;
        gauges->map = shard_map_newest(gauges->map);
        gauges->shard = 0;
        gauges->holds_open = 0;
        gauges->shards_led = 0;
        gauges->shards_leaderless = 0;
        gauges->lag = 0;
        gauges_ask(gauges);
    }
    runtime_timer_set(gauges->runtime, GAUGES_LOOP, &gauges->timer,
                      now.monotonic_us + GAUGES_INTERVAL_US);
}

static void gauges_fire(struct runtime_timer *timer, struct moment now)
{
    gauges_tick(CONTAINER_OF(timer, struct gauges, timer), now);
}

static void gauges_begin(struct runtime_task *task, struct moment now)
{
    gauges_tick(CONTAINER_OF(task, struct gauges, start), now);
}

struct gauges *gauges_start(struct runtime *runtime, const struct shard_map *map,
                            uint64_t node_id)
{
    struct gauges *gauges = memory_zalloc(sizeof *gauges);
    gauges->runtime = runtime;
    gauges->map = map;
    gauges->node_id = node_id;
    gauges->start.run = gauges_begin;
    gauges->timer.fire = gauges_fire;
    gauges->timer.lazy = true;
    arena_init(&gauges->arena, NULL, 0, 0);
    gauges_shards_init(&gauges->shards);
    runtime_post(runtime, GAUGES_LOOP, &gauges->start);
    return gauges;
}

void gauges_render(struct gauges *gauges, struct buffer *out)
{
    gauges_shards_render(&gauges->shards, out);
}

void gauges_stop(struct gauges *gauges)
{
    if (gauges != NULL) {
        atomic_store(&gauges->stopped, true);
    }
}

void gauges_free(struct gauges *gauges)
{
    if (gauges != NULL) {
        gauges_shards_close(&gauges->shards);
        arena_close(&gauges->arena);
        free(gauges);
    }
}
