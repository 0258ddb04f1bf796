/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/clock_monitor.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "server/node/cluster.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    MONITOR_INTERVAL_MS = 1000,
    MONITOR_SAVE_EVERY = 10, /* intervals */
    BOOT_ID_BYTES = 36,
    CLOCK_FILE_BYTES = BOOT_ID_BYTES + 16, /* then le64 offset_ms, le64 agreed_ms */
};

struct clock_monitor {
    struct cluster *cluster;
    int64_t error_s;
    int file; /* -1: the state is not kept */
    uint8_t bytes[CLOCK_FILE_BYTES];
    int64_t wait_s;
    int64_t step_s;
    struct steady_clock last;
    sem_t stop;
    pthread_t thread;
};

static bool monitor_read_boot_id(uint8_t *out_id)
{
    int file = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    bool known = file >= 0 && read(file, out_id, BOOT_ID_BYTES) == BOOT_ID_BYTES;
    if (file >= 0) {
        close(file);
    }
    return known;
}

/* Uptime outlasts a process but not a boot, so the file needs no sync. */
static struct steady_clock monitor_load(struct clock_monitor *monitor, const char *dir)
{
    char path[SETTING_STRING_BYTES_MAX + sizeof "/" CLOCK_FILE_NAME];
    uint8_t stored[CLOCK_FILE_BYTES];
    snprintf(path, sizeof path, "%s/" CLOCK_FILE_NAME, dir);
    monitor->file = monitor_read_boot_id(monitor->bytes)
                        ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640)
                        : -1;
    if (monitor->file < 0 ||
        pread(monitor->file, stored, sizeof stored, 0) != (ssize_t)sizeof stored ||
        memcmp(stored, monitor->bytes, BOOT_ID_BYTES) != 0) {
        return (struct steady_clock){0};
    }
    return (struct steady_clock){true, (int64_t)load_le64(stored + BOOT_ID_BYTES),
                                 (int64_t)load_le64(stored + BOOT_ID_BYTES + 8)};
}

static void monitor_save(struct clock_monitor *monitor)
{
    store_le64(monitor->bytes + BOOT_ID_BYTES, (uint64_t)monitor->last.offset_ms);
    store_le64(monitor->bytes + BOOT_ID_BYTES + 8, (uint64_t)monitor->last.agreed_ms);
    if (monitor->file >= 0) { /* without it, a restart trusts the system clock */
        (void)!pwrite(monitor->file, monitor->bytes, sizeof monitor->bytes, 0);
    }
}

static void monitor_look(struct clock_monitor *monitor)
{
    struct steady_clock state = system_clock_state();
    int64_t followed_s = (state.offset_ms - monitor->last.offset_ms) / 1000;
    int64_t step_ms = system_clock_wall_ms() - system_clock_now().wall_ms;
    int64_t step_s = (step_ms + (step_ms < 0 ? -500 : 500)) / 1000;
    if (followed_s != 0) {
        log_event(LOG_WARN, "following a step of the system clock",
                  LOG_I64("step_s", followed_s));
    } else if (step_s != 0 && monitor->step_s == 0) {
        log_event(
            LOG_WARN, "the system clock has stepped; following it only if that lasts",
            LOG_I64("step_s", step_s), LOG_I64("clock_step_wait_s", monitor->wait_s));
    } else if (step_s == 0 && monitor->step_s != 0) {
        log_event(LOG_INFO, "the system clock has stepped back; nothing followed it",
                  LOG_I64("step_s", monitor->step_s));
    }
    metric_gauge_set(METRIC_CLOCK_STEP, step_s);
    monitor->step_s = step_s;
    monitor->last = state;
}

static void monitor_compare(struct clock_monitor *monitor)
{
    int64_t error_ms = cluster_clock_error_ms(monitor->cluster);
    if (error_ms != 0 && monitor->error_s == 0) {
        log_event(LOG_WARN, "this node's clock differs from most others'; using theirs",
                  LOG_I64("ahead_s", error_ms / 1000),
                  LOG_STRING("next", "correct this machine's clock"));
    }
    monitor->error_s = error_ms / 1000;
    system_clock_set_error(error_ms);
    metric_gauge_set(METRIC_CLOCK_ERROR, monitor->error_s);
}

static void *monitor_run(void *context)
{
    struct clock_monitor *monitor = context;
    for (unsigned round = 1; !thread_wait(&monitor->stop, MONITOR_INTERVAL_MS); round++) {
        monitor_look(monitor);
        monitor_compare(monitor);
        if (round % MONITOR_SAVE_EVERY == 0) {
            monitor_save(monitor);
        }
    }
    return NULL;
}

struct clock_monitor *clock_monitor_start(const struct settings *settings,
                                          struct cluster *cluster)
{
    struct clock_monitor *monitor = memory_zalloc(sizeof *monitor);
    monitor->cluster = cluster;
    monitor->wait_s = settings->clock_step_wait_s;
    system_clock_steady(monitor->wait_s * 1000, monitor_load(monitor, settings->dir));
    monitor->last = system_clock_state();
    monitor_look(monitor);
    monitor_save(monitor);
    sem_init(&monitor->stop, 0, 0);
    thread_start(&monitor->thread, "souk-clock", monitor_run, monitor);
    return monitor;
}

void clock_monitor_stop(struct clock_monitor *monitor)
{
    if (monitor == NULL) {
        return;
    }
    sem_post(&monitor->stop);
    pthread_join(monitor->thread, NULL);
    monitor_save(monitor);
    if (monitor->file >= 0) {
        close(monitor->file);
    }
    sem_destroy(&monitor->stop);
    free(monitor);
}

/* --- Skew ------------------------------------------------------------------------------ */

void clock_skew_add(struct clock_skew *skew, const struct replica_status *status)
{
    struct moment now = system_clock_now();
    int64_t own_offset_ms = now.wall_ms - (int64_t)(now.monotonic_us / 1000);
    int64_t ahead_ms = status->log_time_ms - system_clock_cluster_now().wall_ms;
    skew->log_ahead_ms = ahead_ms > skew->log_ahead_ms ? ahead_ms : skew->log_ahead_ms;
    for (uint32_t i = 0; i < status->follower_count; i++) {
        const struct raft_follower *follower = &status->followers[i];
        int64_t apart_ms = llabs(follower->clock_offset_ms - own_offset_ms);
        if (follower->active && follower->clock_offset_ms != 0 &&
            apart_ms > skew->follower_ms) {
            skew->follower_ms = apart_ms;
        }
    }
}

void clock_skew_publish(struct clock_skew *skew)
{
    bool follower = skew->follower_ms > CLOCK_SKEW_HARMFUL_MS;
    bool log = skew->log_ahead_ms > CLOCK_SKEW_HARMFUL_MS;
    metric_gauge_set(METRIC_CLOCK_SKEW, skew->follower_ms / 1000);
    metric_gauge_set(METRIC_LOG_TIME_AHEAD, skew->log_ahead_ms / 1000);
    if (follower && !skew->warned_of_follower) {
        log_event(LOG_WARN, "another node's clock differs from this one's",
                  LOG_I64("skew_s", skew->follower_ms / 1000),
                  LOG_STRING("next", "synchronize the clocks of all nodes"));
    }
    if (log && !skew->warned_of_log) {
        log_event(LOG_WARN, "log time is ahead of this node's clock",
                  LOG_I64("ahead_s", skew->log_ahead_ms / 1000),
                  LOG_STRING("next", "check the clock; if it is right, repair the store "
                                     "with soukd --recover --rewind-time"));
    }
    *skew = (struct clock_skew){.warned_of_follower = follower, .warned_of_log = log};
}
