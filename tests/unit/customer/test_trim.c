/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/base/rng.h"
#include "shard/customer/row.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    MINUTE_MS = 60 * 1000,
    ACTORS = 24,
};

static const struct customer_allowance unlimited = {.evidence_bytes = UINT64_MAX,
                                                    .request_bytes = UINT64_MAX};

static void open_at_level_2(struct world *world)
{
    world_open(world);
    customer_set_feature_level(world->shard, FEATURE_LEVEL_2);
}

static void reload(struct world *world)
{
    world_reload(world);
    customer_set_feature_level(world->shard, FEATURE_LEVEL_2);
}

static struct hash128 actor(uint64_t number)
{
    return (struct hash128){hash_mix(number), number};
}

static struct customer_event view(struct world *world, uint64_t number)
{
    world->log_ms++;
    struct customer_event event = event_make(&world->arena, number, CUSTOMER_EVENT_VIEW,
                                             (unsigned)(number % 7), world->log_ms);
    EXPECT_OK(world_event(world, &event).status);
    return event;
}

/* As a leader does, until nothing is due. */
static void settle(struct world *world, const struct customer_allowance *allowance)
{
    struct customer_command command = {.kind = CUSTOMER_TRIM};
    for (int i = 0;
         customer_trim_plan(world->shard, allowance, ++world->log_ms, &command.trim);
         i++) {
        EXPECT(i < 100);
        EXPECT_OK(world_apply(world, &command).status);
    }
}

static void evict_all(struct world *world)
{
    settle(world, &(struct customer_allowance){.request_bytes = UINT64_MAX});
    EXPECT_EQ(customer_usage(world->shard).actors, 0);
}

/* The events that an export finds, page by page; it must announce as many. */
static uint64_t exported(struct world *world, uint64_t number)
{
    struct customer_history page = {0};
    uint64_t count = 0, announced = 0;
    do {
        enum status status = customer_history(world->shard, actor(number),
                                              page.next_before, 3, &world->arena, &page);
        if (status == STATUS_NOT_FOUND && count == 0) {
            return 0;
        }
        EXPECT_OK(status);
        announced = count == 0 ? page.before : announced;
        count += page.event_count;
    } while (page.next_before != 0);
    EXPECT_EQ(announced, count);
    return count;
}

static uint64_t listed(struct world *world)
{
    struct customer_events page = {0};
    uint64_t count = 0;
    while (!page.complete) {
        struct customer_place from = page.next;
        EXPECT_OK(customer_events(world->shard, &from, 5, &world->arena, &page));
        count += page.event_count;
    }
    return count;
}

static struct customer_command request(enum customer_command_kind kind, uint64_t number,
                                       uint64_t id, int64_t request_ms)
{
    struct customer_command command = {.kind = kind,
                                       .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                                                    .request_id = {id, hash_mix(id)},
                                                    .request_ms = request_ms}};
    if (kind == CUSTOMER_ERASE) {
        command.erase.customer = actor(number);
    } else {
        command.upsert = (struct customer_upsert){
            .customer = actor(number), .profile.customer_id = slice_from_string("ada")};
    }
    return command;
}

TEST(trim, intake_goes_on_past_the_cap_on_event_ids)
{
    struct world world;
    open_at_level_2(&world);
    world.options.event_ids_max = 10;
    world.options.memory_events_max = 10;
    reload(&world);
    struct customer_event first = view(&world, 1), last = first;
    for (uint64_t i = 0; i < 50; i++) {
        EXPECT_OK(customer_room(world.shard, 1));
        last = view(&world, 1 + i % 3);
        settle(&world, &unlimited);
    }
    EXPECT_EQ(customer_counters(world.shard).events, 51);
    EXPECT(customer_usage(world.shard).ids_from_ms > WORLD_START_MS);
    reload(&world);
    EXPECT(world_event(&world, &last).duplicate);
    EXPECT(!world_event(&world, &first).duplicate);
    world_close(&world);
}

TEST(trim, a_fresh_uuid_is_accepted_however_short_the_window)
{
    struct world world;
    struct rng rng;
    char id[UUID_TEXT_BYTES + 1];
    rng_init(&rng, 1);
    open_at_level_2(&world);
    struct customer_event event = view(&world, 1);
    evict_all(&world);
    uuid7_make(&rng, world.log_ms - MINUTE_MS, id);
    event.event_id = slice_from_string(id);
    EXPECT_OK(world_event(&world, &event).status);
    uuid7_make(&rng, world.log_ms - (int64_t)11 * MINUTE_MS, id);
    EXPECT_STATUS(world_event(&world, &event).status, STATUS_REQUEST_ID_EXPIRED);
    world_close(&world);
}

TEST(trim, the_longest_idle_actor_leaves_the_evidence_and_stays_in_exports)
{
    struct world world;
    struct customer_actions actions;
    open_at_level_2(&world);
    for (uint64_t number = 1; number <= 4; number++) {
        view(&world, number);
    }
    view(&world, 1);
    struct customer_allowance allowance = unlimited;
    allowance.evidence_bytes = customer_usage(world.shard).evidence_bytes - 1;
    settle(&world, &allowance);
    EXPECT_EQ(evidence_counters(world.evidence).sessions, 3);
    EXPECT_OK(customer_actions(world.shard, actor(2), &world.arena, &actions));
    EXPECT_EQ(actions.action_count, 0);
    EXPECT_OK(customer_actions(world.shard, actor(1), &world.arena, &actions));
    EXPECT_EQ(actions.action_count, 2);
    EXPECT_EQ(exported(&world, 2), 1);
    reload(&world);
    EXPECT_EQ(customer_counters(world.shard).customers, 4);
    EXPECT_EQ(listed(&world), 5);
    world_close(&world);
}

TEST(trim, withdrawn_consent_outlasts_eviction)
{
    struct world world;
    open_at_level_2(&world);
    struct customer_command upsert = request(CUSTOMER_UPSERT, 1, 1, world.log_ms);
    upsert.upsert.profile.evidence_withdrawn = true;
    EXPECT_OK(world_apply(&world, &upsert).status);
    view(&world, 1);
    evict_all(&world);
    reload(&world);
    view(&world, 1);
    EXPECT_EQ(evidence_counters(world.evidence).sessions, 0);
    EXPECT_EQ(exported(&world, 1), 2);
    world_close(&world);
}

TEST(trim, profile_writes_go_on_and_none_applies_twice)
{
    struct world world;
    open_at_level_2(&world);
    world.options.requests_max = 2;
    reload(&world);
    struct customer_allowance allowance = {.evidence_bytes = UINT64_MAX};
    struct customer_command ahead =
        request(CUSTOMER_UPSERT, 1, 1, world.log_ms + (int64_t)60 * MINUTE_MS);
    struct customer_command old = request(CUSTOMER_UPSERT, 1, 2, world.log_ms);
    EXPECT_OK(world_apply(&world, &ahead).status);
    EXPECT_OK(world_apply(&world, &old).status);
    world.log_ms += (int64_t)11 * MINUTE_MS;
    struct customer_command fresh = request(CUSTOMER_UPSERT, 1, 3, world.log_ms);
    EXPECT_OK(world_apply(&world, &fresh).status);
    settle(&world, &allowance);
    reload(&world);
    EXPECT_STATUS(world_apply(&world, &old).status, STATUS_REQUEST_ID_EXPIRED);
    EXPECT(world_apply(&world, &fresh).replayed);
    EXPECT(world_apply(&world, &ahead).replayed);
    world_close(&world);
}

TEST(trim, retention_deletes_the_events_of_idle_actors_only)
{
    struct world world;
    struct customer_allowance allowance = unlimited;
    allowance.retention_ms = (int64_t)60 * MINUTE_MS;
    open_at_level_2(&world);
    view(&world, 1);
    view(&world, 2);
    world_flush(&world);
    world.log_ms += (int64_t)40 * MINUTE_MS;
    view(&world, 2);
    view(&world, 3);
    evict_all(&world);
    view(&world, 4);
    world_flush(&world);
    world.log_ms += (int64_t)40 * MINUTE_MS;
    settle(&world, &allowance);
    reload(&world);
    EXPECT_EQ(exported(&world, 1), 0);
    EXPECT_EQ(exported(&world, 2), 1);
    EXPECT_EQ(listed(&world), 3);
    EXPECT_EQ(customer_usage(world.shard).actors, 1);
    world_close(&world);
}

TEST(trim, nothing_is_trimmed_at_level_1)
{
    struct world world;
    struct customer_command command = {.kind = CUSTOMER_TRIM};
    world_open(&world);
    view(&world, 1);
    EXPECT(!customer_trim_plan(world.shard, &(struct customer_allowance){0},
                               ++world.log_ms, &command.trim));
    command.trim.evidence_before_ms = world.log_ms;
    EXPECT_STATUS(world_apply(&world, &command).status, STATUS_INVALID);
    EXPECT_EQ(customer_usage(world.shard).actors, 1);
    world_close(&world);
}

TEST(trim, the_row_of_a_trimmed_shard_is_the_golden_one)
{
    static const uint8_t golden[] = {2, 20, 2, 4, 6, 8, 10, 0xac, 2};
    const struct row_shard row = {10, 1, 2, .trimmed = {3, 4, 5, 300}};
    struct row_shard back;
    struct buffer bytes = {0};
    row_shard_encode(&bytes, &row);
    EXPECT(slice_equal(buffer_slice(&bytes), slice_of(golden, sizeof golden)));
    EXPECT_OK(row_shard_decode(slice_of(golden, sizeof golden), &back));
    EXPECT(back.log_ms == 10 && back.event_floor_ms == 1 && back.request_floor_ms == 2);
    EXPECT(memcmp(&back.trimmed, &row.trimmed, sizeof row.trimmed) == 0);
    EXPECT_STATUS(row_shard_decode(slice_of(golden, sizeof golden - 1), &back),
                  STATUS_CHECKSUM);
    buffer_close(&bytes);
}

/* The model: an actor's events since its last erasure are all there. */
struct twins {
    struct world steady; /* never flushes */
    struct world fickle; /* flushes and restarts at random */
    uint64_t events[ACTORS + 1];
    uint64_t total;
};

static void twins_step(struct twins *twins, struct rng *rng, uint64_t step)
{
    struct world *steady = &twins->steady;
    uint64_t number = 1 + rng_below(rng, ACTORS), what = rng_below(rng, 20);
    struct customer_command command = {.kind = CUSTOMER_TRIM};
    struct customer_event event = event_make(
        &steady->arena, number, (enum customer_event_kind)(1 + rng_below(rng, 7)),
        (unsigned)rng_below(rng, 9), steady->log_ms);
    twins->fickle.log_ms = steady->log_ms += (int64_t)rng_below(rng, 3);
    if (what < 2) {
        const struct customer_allowance allowance = {
            .evidence_bytes = rng_below(rng, 12000), .request_bytes = UINT64_MAX};
        (void)customer_trim_plan(steady->shard, &allowance, steady->log_ms,
                                 &command.trim);
    } else if (what < 4) {
        command = request(what == 2 ? CUSTOMER_ERASE : CUSTOMER_UPSERT, number, step,
                          steady->log_ms);
        twins->total -= what == 2 ? twins->events[number] : 0;
        twins->events[number] = what == 2 ? 0 : twins->events[number];
    } else {
        command = (struct customer_command){
            .kind = CUSTOMER_RECORD, .record = {.events = &event, .event_count = 1}};
        twins->events[number]++;
        twins->total++;
    }
    EXPECT_OK(world_apply(steady, &command).status);
    EXPECT_OK(world_apply(&twins->fickle, &command).status);
    EXPECT_EQ(exported(steady, number), twins->events[number]);
    EXPECT_EQ(exported(&twins->fickle, number), twins->events[number]);
}

TEST(trim, replicas_stay_equal_and_lose_nothing_whenever_they_flush_or_restart)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct twins twins = {0};
        struct rng rng;
        rng_init(&rng, seed);
        open_at_level_2(&twins.steady);
        open_at_level_2(&twins.fickle);
        for (uint64_t step = 1; step <= 400; step++) {
            twins_step(&twins, &rng, step);
            uint64_t pause = rng_below(&rng, 30);
            if (pause == 0) {
                EXPECT_EQ(listed(&twins.fickle), twins.total);
                reload(&twins.fickle);
            } else if (pause < 5) {
                world_flush(&twins.fickle);
            }
            EXPECT(customer_digest(twins.steady.shard) ==
                   customer_digest(twins.fickle.shard));
        }
        EXPECT(customer_usage(twins.steady.shard).evidence_from_ms > 0);
        EXPECT(evidence_digest(twins.steady.evidence) ==
               evidence_digest(twins.fickle.evidence));
        EXPECT_EQ(listed(&twins.steady), twins.total);
        world_close(&twins.steady);
        world_close(&twins.fickle);
    }
}
