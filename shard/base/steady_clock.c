/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/steady_clock.h"

#include <stdlib.h>

#include "shard/base/mutant.h"

int64_t steady_clock_read(struct steady_clock *clock, struct clock_reading reading,
                          int64_t wait_ms)
{
    int64_t offset_ms = reading.wall_ms - reading.uptime_ms;
    int64_t step_ms = offset_ms - clock->offset_ms;
    if (step_ms < 0 && wait_ms > STEADY_CLOCK_BACK_WAIT_MS) {
        wait_ms = STEADY_CLOCK_BACK_WAIT_MS;
    }
    if (!clock->started || llabs(step_ms) <= STEADY_CLOCK_TOLERANCE_MS ||
        reading.uptime_ms - clock->agreed_ms >= wait_ms || MUTANT(clock_step_followed)) {
        *clock = (struct steady_clock){true, offset_ms, reading.uptime_ms};
    }
    return reading.uptime_ms + clock->offset_ms;
}
