/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/presence.h"

#include "tests/lib/test.h"

static const struct presence_process original = {.node_id = 2, .instance = 11};
static const struct presence_process copy = {.node_id = 2, .instance = 22};

TEST(presence, an_identity_is_held_while_its_process_keeps_sending)
{
    struct presence presence = {0};
    EXPECT(presence_open(&presence, original, 1));
    EXPECT(presence_open(&presence, (struct presence_process){3, 22}, 1));
    for (uint64_t now_us = 1; now_us < 10ULL * PRESENCE_LEASE_US;
         now_us += PRESENCE_LEASE_US - 1) {
        EXPECT(!presence_open(&presence, copy, now_us));
        EXPECT(!presence_taken(&presence, original, now_us));
        EXPECT(presence_heard(&presence, original, now_us));
    }
}

TEST(presence, an_identity_is_free_when_its_last_stream_closes)
{
    struct presence presence = {0};
    EXPECT(presence_open(&presence, original, 1));
    EXPECT(presence_open(&presence, original, 1));
    presence_close(&presence, original);
    EXPECT(presence_taken(&presence, copy, 2));
    presence_close(&presence, original);
    EXPECT(presence_open(&presence, copy, 2));
}

TEST(presence, a_silent_process_is_superseded_and_cannot_come_back)
{
    struct presence presence = {0};
    const uint64_t later_us = 1 + PRESENCE_LEASE_US;
    EXPECT(presence_open(&presence, original, 1));
    EXPECT(presence_open(&presence, copy, later_us));
    EXPECT(!presence_heard(&presence, original, later_us));
    presence_close(&presence, original);
    EXPECT(!presence_open(&presence, original, later_us));
}

TEST(presence, nodes_that_came_and_went_do_not_displace_a_live_one)
{
    struct presence presence = {0};
    EXPECT(presence_open(&presence, original, 1));
    for (uint64_t i = 1; i < 4ULL * PRESENCE_NODES_MAX; i++) {
        EXPECT(presence_open(&presence, (struct presence_process){100 + i, 1}, 2 * i));
        EXPECT(presence_heard(&presence, original, 2 * i + 1));
    }
}
