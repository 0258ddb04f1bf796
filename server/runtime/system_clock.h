/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The only place where the server reads a clock. Everything that decides takes the
 * `struct moment` that comes from here. Any thread.
 */
#ifndef SOUK_SERVER_RUNTIME_SYSTEM_CLOCK_H
#define SOUK_SERVER_RUNTIME_SYSTEM_CLOCK_H

#include "shard/base/clock.h"
#include "shard/base/steady_clock.h"

/* CLOCK_MONOTONIC in microseconds, and CLOCK_REALTIME in milliseconds as a steady clock. */
struct moment system_clock_now(void);
/* The same, corrected by the clocks of the other nodes: the time for requests and responses. Log time
 * has a correction of its own. */
struct moment system_clock_cluster_now(void);
void system_clock_set_error(int64_t error_ms);
/* The monotonic half alone, for measuring. */
uint64_t system_clock_monotonic_us(void);
uint64_t system_clock_thread_cpu_us(void);
/* CLOCK_REALTIME with its steps, for `log_options.wall_ms`. */
int64_t system_clock_wall_ms(void);

/* Until this is called, every step is followed. `earlier` is the state of a process of the same
 * boot, or zeroed; it can hold the time back, but never moves it forward. */
void system_clock_steady(int64_t wait_ms, struct steady_clock earlier);
struct steady_clock system_clock_state(void);

#endif
