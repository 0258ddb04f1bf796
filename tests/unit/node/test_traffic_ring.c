/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/traffic_ring.h"
#include "tests/lib/test.h"

#define NOON_MS INT64_C(1800000000000)
#define HOUR_MS INT64_C(3600000)

static struct traffic_ring ring;

static void add(int64_t end_ms, uint64_t duration_ms, uint64_t calls)
{
    traffic_ring_add(&ring, NOON_MS + end_ms,
                     &(struct traffic){duration_ms, calls, 1, {calls}});
}

static struct traffic sum(int64_t start_ms, int64_t length_ms)
{
    return traffic_ring_sum(&ring, NOON_MS + start_ms, length_ms);
}

TEST(traffic_ring, a_late_sample_counts_for_the_slot_that_it_measured)
{
    ring = (struct traffic_ring){0};
    add(4000, 4000, 3);
    add(10200, 6200, 4);
    add(20100, 9900, 50);
    EXPECT(sum(0, 10000).calls == 7);
    EXPECT(sum(0, 10000).duration_ms == 10200);
    EXPECT(sum(0, 30000).latencies[0] == 57);
    EXPECT(sum(0, 30000).errors == 3);
    EXPECT(sum(20000, 10000).duration_ms == 0);
}

TEST(traffic_ring, keeps_an_hour_and_no_more)
{
    ring = (struct traffic_ring){0};
    for (int64_t end_ms = 10000; end_ms <= 2 * HOUR_MS; end_ms += 10000) {
        add(end_ms, 10000, 2);
    }
    EXPECT(sum(HOUR_MS, HOUR_MS).calls == 720);
    EXPECT(sum(0, HOUR_MS).calls == 0);
}

TEST(traffic_ring, a_standstill_leaves_a_gap_and_not_the_hour_before)
{
    ring = (struct traffic_ring){0};
    add(10000, 10000, 9);
    add(HOUR_MS + 25000, HOUR_MS + 15000, 1);
    EXPECT(sum(HOUR_MS, 20000).duration_ms == 0);
    EXPECT(sum(HOUR_MS + 20000, 10000).calls == 1);
}
