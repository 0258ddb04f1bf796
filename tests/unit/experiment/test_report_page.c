/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/feature_level.h"
#include "shard/query/report.h"
#include "shard/replica/work.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

struct totals {
    uint64_t pages, customers, clicks, largest_page, truncated, orders;
};

static struct totals walk(struct world *world, int64_t start_ms)
{
    struct report_query query = {.start_ms = start_ms, .end_ms = INT64_MAX};
    struct report_page page = {0};
    struct totals totals = {0};
    for (; page.last < UINT64_MAX; query.first = page.last + 1) {
        struct replica_query request;
        struct slice response;
        uint64_t clicks = 0;
        EXPECT_OK(QUERY_PACK(REPORT, &world->arena, &request, &query));
        struct query_context context = {
            .result = {.arena = &world->arena, .may_defer = true},
            .customers = world->shard};
        EXPECT_OK(query_serve(&context, &request.message));
        response = context.result.response;
        if (context.result.job != NULL) {
            EXPECT_OK(
                context.result.job->run(context.result.job, &world->arena, &response));
            read_job_free(context.result.job);
        }
        EXPECT_OK(QUERY_UNPACK(REPORT, response, &world->arena, &page));
        EXPECT_OK(report_page_check(&query, &page));
        for (size_t i = 0; i < page.count; i++) {
            clicks += page.customers[i].total.clicks;
            totals.orders += page.customers[i].total.orders;
        }
        totals =
            (struct totals){totals.pages + 1,
                            totals.customers + page.count,
                            totals.clicks + clicks,
                            clicks > totals.largest_page ? clicks : totals.largest_page,
                            totals.truncated + page.truncated,
                            totals.orders};
    }
    return totals;
}

static enum status click(struct world *world, uint64_t customer, uint32_t count)
{
    struct customer_event events[100];
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (uint32_t i = 0; i < count; i++) {
        events[i] = event_make(&arena, customer, CUSTOMER_EVENT_CLICK, 1, world->log_ms);
        events[i].answer_id = (struct hash128){1, 1};
    }
    const struct customer_command command = {.kind = CUSTOMER_RECORD,
                                             .record = {events, count, true}};
    enum status status = world_apply(world, &command).events[0].status;
    arena_close(&arena);
    return status;
}

TEST(report_page, an_answer_id_needs_level_2)
{
    struct world world;
    world_open(&world);
    EXPECT_STATUS(click(&world, 1, 1), STATUS_INVALID);
    world_close(&world);
}

TEST(report_page, bounded_pages_meet_every_customer_once_stored_or_not)
{
    struct world world;
    world_open(&world);
    customer_set_feature_level(world.shard, FEATURE_LEVEL_2);
    for (uint64_t customer = 1; customer <= 200; customer++) {
        EXPECT_OK(click(&world, customer, 50));
        if (customer == 150) {
            world_flush(&world);
        }
    }
    world.log_ms += CUSTOMER_CLOCK_AHEAD_MS + 1000;
    int64_t later_ms = world.log_ms;
    EXPECT_OK(click(&world, 1, 3));
    struct totals all = walk(&world, 0), late = walk(&world, later_ms);
    EXPECT(all.customers == 200 && all.clicks == 10003 && all.truncated == 0);
    EXPECT(all.largest_page < 2048 + 53);
    EXPECT(late.customers == 1 && late.clicks == 3);
    world_close(&world);
}

TEST(report_page, a_history_beyond_the_limit_is_cut_and_reported_and_keeps_its_purchases)
{
    struct world world;
    world_open(&world);
    customer_set_feature_level(world.shard, FEATURE_LEVEL_2);
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    const struct customer_event purchase =
        event_make(&arena, 1, CUSTOMER_EVENT_PURCHASE, 1, world.log_ms);
    EXPECT_OK(world_event(&world, &purchase).status);
    arena_close(&arena);
    for (unsigned batch = 0; batch <= REPORT_EVENTS_MAX / 100; batch++) {
        EXPECT_OK(click(&world, 1, 100));
        world_flush(&world);
    }
    struct totals all = walk(&world, 0);
    EXPECT(all.clicks == REPORT_EVENTS_MAX && all.truncated == 1);
    EXPECT_EQ(all.orders, 1);
    world_close(&world);
}
