/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/traffic_ring.h"

void traffic_add(struct traffic *sum, const struct traffic *more)
{
    sum->duration_ms += more->duration_ms;
    sum->calls += more->calls;
    sum->errors += more->errors;
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        sum->latencies[i] += more->latencies[i];
    }
}

struct traffic traffic_since(const struct traffic *before, const struct traffic *after)
{
    struct traffic change = {.duration_ms = after->duration_ms - before->duration_ms,
                             .calls = after->calls - before->calls,
                             .errors = after->errors - before->errors};
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        change.latencies[i] = after->latencies[i] - before->latencies[i];
    }
    return change;
}

void traffic_ring_add(struct traffic_ring *ring, int64_t end_ms,
                      const struct traffic *traffic)
{
    int64_t back_ms = traffic->duration_ms / 2 < TRAFFIC_SLOT_MS
                          ? (int64_t)traffic->duration_ms / 2
                          : 0;
    int64_t number = (end_ms - back_ms) / TRAFFIC_SLOT_MS;
    size_t at = (uint64_t)number % TRAFFIC_SLOTS;
    if (ring->slots[at].number != number) {
        ring->slots[at].number = number;
        ring->slots[at].traffic = (struct traffic){0};
    }
    traffic_add(&ring->slots[at].traffic, traffic);
}

struct traffic traffic_ring_sum(const struct traffic_ring *ring, int64_t start_ms,
                                int64_t length_ms)
{
    struct traffic sum = {0};
    for (int64_t i = 0; i < length_ms / TRAFFIC_SLOT_MS && i < TRAFFIC_SLOTS; i++) {
        int64_t number = start_ms / TRAFFIC_SLOT_MS + i;
        size_t at = (uint64_t)number % TRAFFIC_SLOTS;
        if (ring->slots[at].number == number) {
            traffic_add(&sum, &ring->slots[at].traffic);
        }
    }
    return sum;
}
