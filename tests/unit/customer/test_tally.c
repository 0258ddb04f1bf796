/* SPDX-License-Identifier: Apache-2.0 */
/* What one actor contributes to popularity and to the shop's habits; returns; old purchases. */
#include <math.h>

#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

#define SECOND INT64_C(1000)
#define HOUR   (3600 * SECOND)
#define WEEK   (WORLD_START_MS / DEGREE_PERIOD_MS * DEGREE_PERIOD_MS - 4 * DEGREE_PERIOD_MS)

static uint64_t record(struct world *world, uint64_t actor, enum customer_event_kind kind,
                       unsigned item, int64_t at_ms)
{
    struct customer_event event = event_make(&world->arena, actor, kind, item, at_ms);
    event.location_id = slice_from_string("shop");
    EXPECT_OK(world_event(world, &event).status);
    return event.sku_hash;
}

static struct hash128 pseudonym(uint64_t actor)
{
    return (struct hash128){hash_mix(actor), actor};
}

static void erase(struct world *world, uint64_t actor)
{
    struct customer_command command = {
        .kind = CUSTOMER_ERASE,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .anchor = hash_mix(actor),
                     .request_id = {actor, world->index + 1},
                     .request_ms = world->log_ms},
        .erase = {.customer = pseudonym(actor)}};
    command.identity.fingerprint = customer_erase_fingerprint(&command.erase);
    EXPECT_OK(world_apply(world, &command).status);
}

static void publish(struct degree_table *table, struct degree_delta *delta)
{
    EXPECT_OK(degree_table_apply(table, 1, delta));
    degree_delta_close(delta);
}

TEST(tally, an_actor_counts_once_per_item_and_week_also_at_a_place)
{
    struct world world;
    struct degree_delta delta;
    struct degree_table *sessions = degree_table_new(), *places = degree_table_new();
    uint64_t shop = hash_place(slice_from_string("shop"), 0), item = 0;
    world_open(&world);
    for (int64_t hour = 48; hour > 0; hour--) { /* each arrives before the earlier ones */
        item = record(&world, 1, CUSTOMER_EVENT_VIEW, 1, WEEK + hour * HOUR);
    }
    record(&world, 1, CUSTOMER_EVENT_VIEW, 1, WEEK + DEGREE_PERIOD_MS);
    record(&world, 2, CUSTOMER_EVENT_VIEW, 1, WEEK);
    for (int pass = 0; pass < 3; pass++) {
        int64_t wanted = pass < 2 ? 3 : 1;
        evidence_take_degrees(world.evidence, world.index, &delta);
        publish(sessions, &delta);
        evidence_take_places(world.evidence, world.index, &delta);
        publish(places, &delta);
        EXPECT_EQ(degree_table_items(sessions, item), wanted);
        EXPECT_EQ(degree_table_items_at(places, shop, item), wanted);
        evidence_take_all_degrees(world.evidence, world.index, &delta);
        publish(sessions, &delta);
        EXPECT_EQ(degree_table_total(sessions), wanted);
        if (pass == 0) {
            world_reload(&world);
        } else {
            erase(&world, 1);
        }
    }
    degree_table_free(sessions);
    degree_table_free(places);
    world_close(&world);
}

static void expect_shares(struct world *world, struct degree_table *table, double repeats,
                          double revisits)
{
    struct degree_delta delta;
    histories_take_degrees(world->histories, world->index, &delta);
    publish(table, &delta);
    for (int whole = 0; whole < 2; whole++) {
        EXPECT(fabs(habit_share(table, HABIT_REPEATS) - repeats) < 1e-12);
        EXPECT(fabs(habit_share(table, HABIT_REVISITS) - revisits) < 1e-12);
        histories_take_all_degrees(world->histories, world->index, &delta);
        publish(table, &delta);
    }
}

TEST(tally, habits_are_means_over_actors_and_leave_with_them)
{
    /* Of the four moves after the first two items, one returns; the reload is no move. */
    static const unsigned views[] = {1, 2, 2, 1, 3, 4, 5};
    /* After the first order, one of two items is a repeat; a line twice counts once. */
    static const unsigned orders[][3] = {{1, 2, 2}, {1, 1, 3}};
    struct world world;
    struct degree_table *table = degree_table_new();
    world_open(&world);
    for (unsigned i = 0; i < sizeof views / sizeof *views; i++) {
        record(&world, 1, CUSTOMER_EVENT_VIEW, views[i], WEEK + i * SECOND);
    }
    for (unsigned i = 0; i < 6; i++) {
        record(&world, 2, CUSTOMER_EVENT_PURCHASE, orders[i / 3][i % 3],
               WEEK + i / 3 * HOUR);
    }
    record(&world, 3, CUSTOMER_EVENT_PURCHASE, 1, WEEK); /* one order says nothing */
    const double actors = HABIT_PRIOR_ACTORS + 1;
    expect_shares(&world, table, 0.5 / actors, 0.25 / actors);
    world_reload(&world);
    expect_shares(&world, table, 0.5 / actors, 0.25 / actors);
    erase(&world, 2);
    expect_shares(&world, table, 0, 0.25 / actors);
    erase(&world, 1);
    erase(&world, 3);
    expect_shares(&world, table, 0, 0);
    EXPECT_EQ(degree_table_total(table), 0);
    degree_table_free(table);
    world_close(&world);
}

static uint32_t hidden(struct world *world)
{
    struct customer_context context;
    const struct customer_context_query query = {
        .customer = pseudonym(1), .now_ms = world->log_ms, .clicks_max = 9};
    customer_read_context(world->shard, &query, &world->arena, &context);
    return context.dismissed_count;
}

TEST(tally, a_returned_item_is_hidden_while_no_unit_is_kept)
{
    static const struct {
        enum customer_event_kind kind;
        uint32_t hidden;
    } steps[] = {{CUSTOMER_EVENT_PURCHASE, 0}, {CUSTOMER_EVENT_PURCHASE, 0},
                 {CUSTOMER_EVENT_RETURN, 0},   {CUSTOMER_EVENT_RETURN, 1},
                 {CUSTOMER_EVENT_DISMISS, 1},  {CUSTOMER_EVENT_VIEW, 1},
                 {CUSTOMER_EVENT_PURCHASE, 0}};
    struct world world;
    world_open(&world);
    for (unsigned i = 0; i < sizeof steps / sizeof *steps; i++) {
        record(&world, 1, steps[i].kind, 1, WEEK + i * HOUR);
        EXPECT_EQ(hidden(&world), steps[i].hidden);
    }
    record(&world, 1, CUSTOMER_EVENT_RETURN, 2,
           WEEK); /* bought before the history began */
    EXPECT_EQ(hidden(&world), 1);
    world_close(&world);
}
