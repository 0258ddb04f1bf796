/* SPDX-License-Identifier: Apache-2.0 */
/* Whether this node's clock is wrong, judged by the clocks of the others. Pure; milliseconds. */
#ifndef SOUK_SHARD_BASE_PEER_CLOCK_H
#define SOUK_SHARD_BASE_PEER_CLOCK_H

#include <stddef.h>
#include <stdint.h>

enum {
    PEER_CLOCK_SAMPLES = 4,
    PEER_CLOCK_TOLERANCE_MS = 2000,
};

/* The latest readings of another node's clock, each less this node's monotonic time at its arrival.
 * Zeroed at first. */
struct peer_clock {
    int64_t offsets_ms[PEER_CLOCK_SAMPLES];
    uint64_t count;
};

void peer_clock_add(struct peer_clock *clock, int64_t offset_ms);
/* The largest of them, because a delay makes a reading smaller. There must be one. */
int64_t peer_clock_offset(const struct peer_clock *clock);

/* How far the own offset is ahead of those of a majority of all the nodes, this one included.
 * 0 if that is within the tolerance, or no majority is on one side of it. Sorts the array. */
int64_t peer_clocks_error(int64_t own_ms, int64_t *offsets_ms, size_t count,
                          size_t node_count);

#endif
