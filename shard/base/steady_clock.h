/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A wall clock that does not jump with the machine's. When the wall clock steps and the uptime
 * does not, it keeps counting from the uptime, and follows only a step that lasts. Log time never
 * goes back, so one wrong reading would otherwise stay in the data. Pure; milliseconds.
 */
#ifndef SOUK_SHARD_BASE_STEADY_CLOCK_H
#define SOUK_SHARD_BASE_STEADY_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

enum {
    STEADY_CLOCK_TOLERANCE_MS = 1000, /* a smaller step is followed at once */
    /* A step back leaves nothing wrong in the data, and often corrects a clock that was ahead. */
    STEADY_CLOCK_BACK_WAIT_MS = 60 * 1000,
    CLOCK_SKEW_HARMFUL_MS = 30 * 1000, /* between two clocks; worth a warning */
};

/* Zeroed, it adopts the first reading. */
struct steady_clock {
    bool started;
    int64_t offset_ms; /* the time less the uptime */
    int64_t agreed_ms; /* the uptime at which the wall clock last had this offset */
};

struct clock_reading {
    int64_t uptime_ms;
    int64_t wall_ms;
};

/* The time. It follows a step forward once that has lasted `wait_ms`. */
int64_t steady_clock_read(struct steady_clock *clock, struct clock_reading reading,
                          int64_t wait_ms);

#endif
