/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fewest locations that together have every line of a hold: a set cover. The result is exact
 * unless the search exceeds PARCEL_PLAN_WORK_MAX, and is then the greedy cover. Pure.
 */
#ifndef SOUK_SERVER_COORDINATOR_PARCEL_PLAN_H
#define SOUK_SERVER_COORDINATOR_PARCEL_PLAN_H

#include "shard/base/arena.h"

enum {
    PARCEL_PLAN_WORK_MAX = 500 * 1000, /* about a millisecond */
};

/* A location has enough for a line. Locations are numbered from the most preferred. */
struct parcel_option {
    uint32_t location;
    uint32_t line;
};

struct parcel_problem {
    const struct parcel_option *options; /* by location, without duplicates */
    size_t option_count;
    uint32_t location_count;
    uint32_t line_count; /* those without an option are left out */
};

/* Writes up to `most` locations, ascending, and returns their number. The arena has no limit. */
uint32_t parcel_plan(const struct parcel_problem *problem, struct arena *arena,
                     uint32_t most, uint32_t *out);

#endif
