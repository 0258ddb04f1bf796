/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the leader rebuilds, and whom it brings back. A rebuild passes over the store once for each value
 * that has evicted actors, buyers first. Every step carries the position, so any leader can go on.
 *
 * If not all of a value fit, a pass takes the most recent: pseudonyms are uniform, so the first rows are
 * a sample from which to estimate a floor for the time of the last event. Further passes use up the rest.
 *
 * It does not flap. It stops short of the allowance, begins by itself only when much more is free, and
 * waits longer each time that it does so within a day.
 */
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/customer/rebuild_scan.h"

enum {
    MARGIN_PARTS = 20, /* this fraction of the allowance stays free */
    START_PARTS = 8,   /* it begins by itself once this fraction is */
    PAUSE_MS_MIN = 15 * 1000,
    PAUSE_MS_MAX = 6 * 60 * 60 * 1000,
    PAUSE_GROWTH = 4,
    PAUSE_RESET_MS = 24 * 60 * 60 * 1000,
    RETRY_MS = 1000,   /* after a failure of the store */
    ROUNDS_MAX = 3,    /* passes for one value; the last has no floor */
    SAMPLE_LEAST = 16, /* actors; of fewer nothing is estimated */
    SAMPLE_MAX = 1024,
    SAMPLE_ERROR_PARTS = 8, /* a floor errs on the side of leaving room */
    SHARE_BITS = 20,
};

/* The highest of these values, as a stage; 0: none. */
static uint32_t stage_of(uint32_t values)
{
    uint32_t stage = 0;
    while (values >> stage != 0) {
        stage++;
    }
    return stage;
}

static uint64_t plan_room(const struct customer_shard *shard,
                          const struct customer_allowance *allowance, uint32_t stage)
{
    uint64_t room = eviction_room(shard, allowance, (enum customer_value)(stage - 1));
    uint64_t margin = allowance->rebuild_bytes / MARGIN_PARTS;
    return room > margin ? room - margin : 0;
}

int64_t customer_rebuild_due_ms(const struct customer_shard *shard,
                                const struct customer_allowance *allowance)
{
    const struct customer_rebuild *rebuild = &shard->cache.rebuild;
    const struct eviction *eviction = &shard->eviction;
    const int64_t step_ms =
        eviction->step_ms > shard->log_ms ? eviction->step_ms : shard->log_ms;
    const uint32_t stage = stage_of(eviction_cold(shard));
    if (shard->feature_level < FEATURE_LEVEL_3 || allowance->rebuild_bytes == 0 ||
        eviction->unstored_index > eviction->flushed_index) {
        return INT64_MAX;
    }
    if (rebuild->stage != 0 || rebuild->requested) {
        return step_ms;
    }
    if (stage == 0 || !allowance->unanimous ||
        eviction_room(shard, allowance, (enum customer_value)(stage - 1)) <=
            allowance->rebuild_bytes / START_PARTS) {
        return INT64_MAX;
    }
    return rebuild->next_ms > step_ms ? rebuild->next_ms : step_ms;
}

/* How much of the shard's range lies above the position, in SHARE_BITS. */
static uint64_t share_passed(const struct customer_shard *shard, struct hash128 position)
{
    const struct customer_range range = shard->options.range;
    if (position.high > range.last) {
        return 0;
    }
    uint64_t passed =
        range.last - (position.high > range.first ? position.high : range.first);
    return passed / (((range.last - range.first) >> SHARE_BITS) + 1);
}

/* --- Beginning a pass -------------------------------------------------------------------- */

struct sampled {
    int64_t last_ms;
    uint64_t weight;
};

static int newest_first(const void *left, const void *right)
{
    const struct sampled *a = left, *b = right;
    return (a->last_ms < b->last_ms) - (a->last_ms > b->last_ms);
}

static int64_t plan_floor(const struct customer_shard *shard,
                          const struct customer_allowance *allowance,
                          const struct customer_rebuild *rebuild)
{
    struct sampled sample[SAMPLE_MAX];
    struct rebuild_scan scan;
    struct rebuild_found found;
    size_t count = 0, fitting = 0;
    rebuild_scan_open(&scan, shard, rebuild->position, allowance->step_bytes);
    while (count < SAMPLE_MAX && rebuild_scan_next(&scan, &found)) {
        if (found.value + 1u >= rebuild->stage) {
            sample[count++] = (struct sampled){found.last_ms, found.weight};
        }
        rebuild_scan_reject(&scan, &found);
    }
    rebuild_scan_close(&scan);
    if (count < (scan.ended ? 1 : SAMPLE_LEAST)) {
        return 0;
    }
    uint64_t quota = eviction_weight_of_bytes(
        shard, allowance, plan_room(shard, allowance, rebuild->stage));
    if (!scan.ended) {
        quota = (quota >> SHARE_BITS / 2) * share_passed(shard, scan.position) >>
                SHARE_BITS / 2;
        quota -= quota / SAMPLE_ERROR_PARTS;
    }
    qsort(sample, count, sizeof *sample, newest_first);
    for (; fitting < count && sample[fitting].weight <= quota; fitting++) {
        quota -= sample[fitting].weight;
    }
    return fitting == count ? 0 : sample[fitting > 0 ? fitting - 1 : 0].last_ms;
}

static void plan_end(struct customer_restore *restore)
{
    restore->rebuild = (struct customer_rebuild){.next_ms = restore->rebuild.next_ms,
                                                 .pause_ms = restore->rebuild.pause_ms};
}

/* Ends the rebuild instead if the stage is 0 or has no room. */
static void plan_pass(const struct customer_shard *shard,
                      const struct customer_allowance *allowance, uint32_t stage,
                      struct customer_restore *restore)
{
    struct customer_rebuild *rebuild = &restore->rebuild;
    if (stage == 0 || plan_room(shard, allowance, stage) == 0) {
        plan_end(restore);
        return;
    }
    rebuild->round = stage == rebuild->stage ? rebuild->round + 1 : 1;
    rebuild->stage = stage;
    rebuild->position = (struct hash128){UINT64_MAX, UINT64_MAX};
    rebuild->floor_ms =
        rebuild->round < ROUNDS_MAX ? plan_floor(shard, allowance, rebuild) : 0;
    restore->cold &= ~(1u << (stage - 1));
}

static void plan_pause(struct customer_rebuild *rebuild, int64_t now_ms)
{
    int64_t pause_ms = rebuild->pause_ms < PAUSE_MS_MAX / PAUSE_GROWTH
                           ? rebuild->pause_ms * PAUSE_GROWTH
                           : PAUSE_MS_MAX;
    rebuild->pause_ms = pause_ms <= 0 || now_ms - PAUSE_RESET_MS > rebuild->next_ms
                            ? PAUSE_MS_MIN
                            : pause_ms;
    rebuild->next_ms = now_ms + rebuild->pause_ms;
}

/* --- Steps ------------------------------------------------------------------------------- */

/* False when an actor found no room. */
static bool plan_scan(struct rebuild_scan *scan, uint64_t room,
                      struct customer_restore *restore)
{
    const struct customer_rebuild *rebuild = &restore->rebuild;
    struct rebuild_found found;
    while (rebuild_scan_next(scan, &found)) {
        bool wanted =
            found.value + 1u >= rebuild->stage && found.last_ms >= rebuild->floor_ms;
        if (wanted && found.weight <= room) {
            room -= found.weight;
            if (found.more) {
                break;
            }
            continue;
        }
        rebuild_scan_reject(scan, &found);
        restore->cold |= 1u << found.value;
        if (wanted) {
            return false;
        }
    }
    return true;
}

static enum status plan_step(const struct customer_shard *shard,
                             const struct customer_allowance *allowance,
                             struct arena *arena, struct customer_restore *restore)
{
    struct customer_rebuild *rebuild = &restore->rebuild;
    struct rebuild_scan scan;
    rebuild_scan_open(&scan, shard, rebuild->position, allowance->step_bytes);
    bool fits = plan_scan(&scan, plan_room(shard, allowance, rebuild->stage), restore);
    rebuild_scan_take(&scan, arena, restore);
    rebuild_scan_close(&scan);
    rebuild->position = scan.position;
    if (!fits) {
        restore->cold |= 1u << (rebuild->stage - 1);
        plan_end(restore);
    } else if (scan.ended) {
        rebuild->position = (struct hash128){0};
    }
    return scan.status;
}

bool customer_rebuild_plan(struct customer_shard *shard,
                           const struct customer_allowance *allowance, int64_t bounded_ms,
                           struct arena *arena, struct customer_restore *out_restore)
{
    struct customer_restore restore = {.version = shard->cache.version,
                                       .cold = eviction_cold(shard),
                                       .rebuild = shard->cache.rebuild};
    struct customer_rebuild *rebuild = &restore.rebuild;
    if (customer_rebuild_due_ms(shard, allowance) > bounded_ms) {
        return false;
    }
    if (rebuild->stage == 0) {
        if (!rebuild->requested) {
            plan_pause(rebuild, bounded_ms);
        }
        plan_pass(shard, allowance, stage_of(restore.cold), &restore);
    } else if (persona_same(rebuild->position, (struct hash128){0})) {
        uint32_t open = rebuild->stage - (rebuild->floor_ms == 0);
        plan_pass(shard, allowance, stage_of(restore.cold & ((1u << open) - 1)),
                  &restore);
    } else if (plan_step(shard, allowance, arena, &restore) != STATUS_OK) {
        shard->eviction.step_ms = bounded_ms + RETRY_MS;
        return false;
    }
    *out_restore = restore;
    return true;
}

struct customer_rebuild_status customer_rebuild_status(const struct customer_shard *shard)
{
    const struct customer_rebuild *rebuild = &shard->cache.rebuild;
    const uint32_t stage = rebuild->stage;
    return (struct customer_rebuild_status){
        .running = stage != 0 || rebuild->requested,
        .stage = stage,
        .percent = stage == 0
                       ? 0
                       : (uint32_t)((share_passed(shard, rebuild->position) + 1) * 100 >>
                                    SHARE_BITS),
        .evicted_stage = stage_of(eviction_cold(shard) | 1u << stage >> 1),
        .actors = shard->actors};
}
