/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dates the stock records that have no time of their own. Souk orders a level's updates by their times,
 * but records share a millisecond, and producers' clocks differ a little. So a record's time is raised
 * just enough to keep it after the level's previous record. Pure.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_LEVEL_CLOCK_H
#define SOUK_CLIENT_CLI_KAFKA_LEVEL_CLOCK_H

#include "shard/base/hash_table.h"

/* Zeroed at first. It remembers at least the last 16,384 levels. */
struct level_clock {
    struct hash_table recent, older;
};

struct level_tick {
    uint64_t level; /* a hash of the SKU and the location */
    int64_t time_ms;
    bool absolute;
    bool ordered; /* it follows the previous record, however much older its time is */
};

int64_t level_clock_date(struct level_clock *clock, struct level_tick tick);
/* Leaves the clock empty, and fit for use. */
void level_clock_close(struct level_clock *clock);

#endif
