/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/system_clock.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#include "shard/base/assert.h"

enum {
    CLOCK_UNCHANGED_MS = 20,
};

static pthread_mutex_t steady_lock = PTHREAD_MUTEX_INITIALIZER;
static struct steady_clock steady;
static int64_t steady_wait_ms;
/* While the wall clock less the monotonic one stays near this, a reading needs no lock. */
static _Atomic int64_t usual_offset_ms = INT64_MIN / 2;
static _Atomic int64_t cluster_error_ms;

static struct timespec clock_read(clockid_t clock)
{
    struct timespec time;
    int failed = clock_gettime(clock, &time);
    ASSERT(failed == 0);
    return time;
}

uint64_t system_clock_monotonic_us(void)
{
    struct timespec time = clock_read(CLOCK_MONOTONIC);
    return (uint64_t)time.tv_sec * 1000000u + (uint64_t)time.tv_nsec / 1000u;
}

int64_t system_clock_wall_ms(void)
{
    struct timespec time = clock_read(CLOCK_REALTIME);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Uptime includes the time for which the machine was suspended, which is no step. */
static struct clock_reading clock_read_both(void)
{
    struct timespec uptime = clock_read(CLOCK_BOOTTIME);
    return (struct clock_reading){
        (int64_t)uptime.tv_sec * 1000 + uptime.tv_nsec / 1000000, system_clock_wall_ms()};
}

/* With the lock held. */
static int64_t clock_read_steadily(void)
{
    struct clock_reading reading = clock_read_both();
    int64_t wall_ms = steady_clock_read(&steady, reading, steady_wait_ms);
    atomic_store(&usual_offset_ms,
                 wall_ms - (int64_t)(system_clock_monotonic_us() / 1000));
    return wall_ms;
}

struct moment system_clock_now(void)
{
    struct moment now = {.monotonic_us = system_clock_monotonic_us(),
                         .wall_ms = system_clock_wall_ms()};
    int64_t offset_ms = now.wall_ms - (int64_t)(now.monotonic_us / 1000);
    if (llabs(offset_ms - atomic_load_explicit(&usual_offset_ms, memory_order_relaxed)) >
        CLOCK_UNCHANGED_MS) {
        pthread_mutex_lock(&steady_lock);
        now.wall_ms = clock_read_steadily();
        pthread_mutex_unlock(&steady_lock);
    }
    return now;
}

struct moment system_clock_cluster_now(void)
{
    struct moment now = system_clock_now();
    now.wall_ms -= atomic_load_explicit(&cluster_error_ms, memory_order_relaxed);
    return now;
}

void system_clock_set_error(int64_t error_ms)
{
    atomic_store_explicit(&cluster_error_ms, error_ms, memory_order_relaxed);
}

void system_clock_steady(int64_t wait_ms, struct steady_clock earlier)
{
    pthread_mutex_lock(&steady_lock);
    struct clock_reading reading = clock_read_both();
    earlier.started = earlier.started && earlier.agreed_ms <= reading.uptime_ms &&
                      earlier.offset_ms < reading.wall_ms - reading.uptime_ms;
    steady = earlier;
    steady_wait_ms = wait_ms;
    (void)clock_read_steadily();
    pthread_mutex_unlock(&steady_lock);
}

struct steady_clock system_clock_state(void)
{
    pthread_mutex_lock(&steady_lock);
    (void)clock_read_steadily();
    struct steady_clock state = steady;
    pthread_mutex_unlock(&steady_lock);
    return state;
}

uint64_t system_clock_thread_cpu_us(void)
{
    struct timespec used;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000;
}
