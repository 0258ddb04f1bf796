/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/peer_clock.h"

#include <stdlib.h>

void peer_clock_add(struct peer_clock *clock, int64_t offset_ms)
{
    clock->offsets_ms[clock->count++ % PEER_CLOCK_SAMPLES] = offset_ms;
}

int64_t peer_clock_offset(const struct peer_clock *clock)
{
    int64_t most = clock->offsets_ms[0];
    for (size_t i = 1; i < clock->count && i < PEER_CLOCK_SAMPLES; i++) {
        most = clock->offsets_ms[i] > most ? clock->offsets_ms[i] : most;
    }
    return most;
}

static int offset_compare(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left;
    int64_t b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

int64_t peer_clocks_error(int64_t own_ms, int64_t *offsets_ms, size_t count,
                          size_t node_count)
{
    size_t majority = node_count / 2 + 1;
    if (count < majority) {
        return 0;
    }
    qsort(offsets_ms, count, sizeof *offsets_ms, offset_compare);
    int64_t ahead_ms = own_ms - offsets_ms[majority - 1];
    int64_t behind_ms = offsets_ms[count - majority] - own_ms;
    if (ahead_ms > PEER_CLOCK_TOLERANCE_MS) {
        return ahead_ms;
    }
    return behind_ms > PEER_CLOCK_TOLERANCE_MS ? -behind_ms : 0;
}
