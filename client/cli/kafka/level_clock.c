/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/level_clock.h"

enum {
    CLOCK_LEVELS = 16384,
    CLOCK_SKEW_MS = 1000, /* a record that is older by more is late */
};

struct clock_entry {
    uint64_t level;
    int64_t stated_ms, given_ms;
    bool delta;
};

static struct clock_entry *clock_entry_of(struct level_clock *clock, uint64_t level)
{
    if (clock->recent.count == CLOCK_LEVELS) {
        const struct hash_table oldest = clock->older;
        clock->older = clock->recent;
        clock->recent = oldest;
        hash_table_reset(&clock->recent, sizeof(struct clock_entry), CLOCK_LEVELS);
    }
    struct clock_entry *entry = hash_table_add(&clock->recent, sizeof *entry, level);
    const struct clock_entry *older =
        entry->given_ms == 0 ? hash_table_find(&clock->older, sizeof *older, level)
                             : NULL;
    if (older != NULL) {
        *entry = *older;
    }
    return entry;
}

int64_t level_clock_date(struct level_clock *clock, struct level_tick tick)
{
    struct clock_entry *entry = clock_entry_of(clock, tick.level | UINT64_C(1) << 63);
    if (!tick.ordered && tick.time_ms < entry->stated_ms - CLOCK_SKEW_MS) {
        return tick.time_ms;
    }
    /* A delta with the same time as a value would count as later. */
    const int64_t least_ms = entry->given_ms + (tick.absolute && entry->delta);
    entry->stated_ms = tick.time_ms > entry->stated_ms ? tick.time_ms : entry->stated_ms;
    entry->given_ms = tick.time_ms > least_ms ? tick.time_ms : least_ms;
    entry->delta = !tick.absolute;
    return entry->given_ms;
}

void level_clock_close(struct level_clock *clock)
{
    hash_table_close(&clock->recent);
    hash_table_close(&clock->older);
    *clock = (struct level_clock){0};
}
