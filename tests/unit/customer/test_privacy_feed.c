/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/feature_level.h"
#include "shard/customer/privacy_feed.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

static const int64_t FEED_HOUR_MS = INT64_C(3600) * 1000;

static void feed_request(struct world *world, struct customer_command command)
{
    command.identity = (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                                  .request_id = {1, world->index},
                                                  .request_ms = world->log_ms};
    customer_set_feature_level(world->shard, FEATURE_LEVEL_4);
    EXPECT_OK(world_apply(world, &command).status);
}

/* Returns the position after it. */
static uint64_t feed_renew(struct world *world)
{
    feed_request(world, (struct customer_command){.kind = CUSTOMER_PERSONA,
                                                  .persona.op = PERSONA_FEED_RENEW});
    return world->index + 1;
}

static void feed_erase(struct world *world, uint64_t high, uint64_t low)
{
    feed_request(world, (struct customer_command){.kind = CUSTOMER_ERASE,
                                                  .erase.customer = {high, low}});
}

static enum status feed_status(struct world *world, uint64_t index)
{
    return privacy_feed_read(world->shard, world->log_ms, &world->arena,
                             &(struct journal_page){.next_index = index});
}

TEST(privacy_feed, pages_follow_the_log_after_a_restart)
{
    struct world world = {0};
    world_open(&world);
    feed_erase(&world, 1, 1);
    struct journal_page page = {.next_index = feed_renew(&world)};
    EXPECT_EQ(feed_status(&world, 1), STATUS_RESUME_POINT_COMPACTED);
    for (uint64_t i = 0; i < 1200; i++) {
        feed_erase(&world, hash_mix(i), i);
    }
    world_reload(&world);
    uint64_t count = 0;
    while (page.next_index != 0) {
        page.change_count = 0;
        EXPECT_OK(privacy_feed_read(world.shard, world.log_ms, &world.arena, &page));
        for (uint32_t i = 0; i < page.change_count; i++, count++) {
            EXPECT_EQ(page.changes[i].id.low, count);
        }
    }
    EXPECT_EQ(count, 1200);
    world_close(&world);
}

TEST(privacy_feed, reports_what_it_has_dropped)
{
    struct world world = {0};
    world_open(&world);
    const uint64_t first = feed_renew(&world);
    for (uint64_t i = 0; i <= 8192; i++) {
        feed_erase(&world, 1, i);
    }
    EXPECT_EQ(feed_status(&world, first), STATUS_RESUME_POINT_COMPACTED);
    EXPECT_OK(feed_status(&world, first + 1));

    world.log_ms += 20 * FEED_HOUR_MS;
    const uint64_t second = feed_renew(&world);
    world.log_ms += 5 * FEED_HOUR_MS;
    feed_renew(&world);
    world_reload(&world);
    EXPECT_EQ(feed_status(&world, first + 1), STATUS_RESUME_POINT_COMPACTED);
    EXPECT_OK(feed_status(&world, second));

    world.log_ms += 26 * FEED_HOUR_MS; /* the lease lapses, so this erasure is not kept */
    feed_erase(&world, 1, 1);
    feed_renew(&world);
    EXPECT_EQ(feed_status(&world, second), STATUS_RESUME_POINT_COMPACTED);
    world_close(&world);
}
