/* SPDX-License-Identifier: Apache-2.0 */
/* A node's request counts of the last hour, in slots of Unix time. Pure. */
#ifndef SOUK_SERVER_NODE_TRAFFIC_RING_H
#define SOUK_SERVER_NODE_TRAFFIC_RING_H

#include "shard/base/metric.h"

enum {
    TRAFFIC_SLOT_MS = 10000,
    TRAFFIC_SLOTS = 360,
};

struct traffic {
    uint64_t duration_ms;
    uint64_t calls;
    uint64_t errors;
    uint64_t latencies[METRIC_BUCKETS];
};

/* A zeroed struct is an empty ring. */
struct traffic_ring {
    struct {
        int64_t number; /* Unix time divided by TRAFFIC_SLOT_MS */
        struct traffic traffic;
    } slots[TRAFFIC_SLOTS];
};

void traffic_add(struct traffic *sum, const struct traffic *more);
/* What was counted between two readings of counters that only grow. */
struct traffic traffic_since(const struct traffic *before, const struct traffic *after);

/* Adds the traffic of a period that ended at `end_ms` to the slot of the period's middle. A period in
 * which the process stood still goes to its last slot, and leaves a gap. */
void traffic_ring_add(struct traffic_ring *ring, int64_t end_ms,
                      const struct traffic *traffic);
/* The sum of the slots that begin in a period of at most an hour; zero where nothing was added. */
struct traffic traffic_ring_sum(const struct traffic_ring *ring, int64_t start_ms,
                                int64_t length_ms);

#endif
