/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "server/training/sample.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/replica/customer_indexes.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    PEOPLE = 12,
};

static void world_fill(struct world *world, struct rng *rng)
{
    static const enum customer_event_kind kinds[] = {
        CUSTOMER_EVENT_VIEW,     CUSTOMER_EVENT_VIEW,   CUSTOMER_EVENT_PURCHASE,
        CUSTOMER_EVENT_CART_ADD, CUSTOMER_EVENT_RETURN, CUSTOMER_EVENT_CART_REMOVE};
    for (unsigned i = 0; i < 300; i++) {
        struct arena arena;
        arena_init(&arena, NULL, 0, 0);
        uint64_t who = 1 + rng_below(rng, PEOPLE);
        enum customer_event_kind kind = kinds[rng_below(rng, 6)];
        unsigned item = (unsigned)rng_below(rng, 8);
        struct customer_event event =
            event_make(&arena, who, kind, item,
                       WORLD_START_MS - (int64_t)rng_below(rng, 40) * 600000);
        event.session_id = slice_from_string(rng_below(rng, 4) == 0 ? "visit" : "");
        EXPECT_OK(world_event(world, &event).status);
        arena_close(&arena);
    }
}

static size_t read_actors(const struct world *world, uint64_t hash_max,
                          struct arena *arena, struct replay_actor out[static PEOPLE])
{
    struct buffer bytes = {0};
    struct hash128 after = {0};
    size_t count = 0;
    EXPECT(!customer_replay_page(world->shard, hash_max, &after, &bytes));
    for (struct slice page = buffer_slice(&bytes); page.size > 0;) {
        EXPECT_OK(replay_actor_read(&page, arena, &out[count++]));
    }
    buffer_close(&bytes);
    return count;
}

TEST(replay, in_any_steps_it_builds_the_indexes_of_the_shard)
{
    for (uint64_t seed = 0; seed < test_rounds(10); seed++) {
        struct replay *replay = memory_zalloc(sizeof *replay);
        struct replay_actor actors[PEOPLE];
        struct customer_indexes indexes;
        struct settings settings;
        struct rng rng = {seed};
        struct world world;
        world_open(&world);
        world_fill(&world, &rng);
        settings_init(&settings);
        strcpy(settings.walk_kinds, "all");
        replay->sink = customer_indexes_init(&indexes, &settings);
        replay->rules = customer_replay_summary(world.shard).rules;
        EXPECT_EQ(read_actors(&world, UINT64_MAX, &world.arena, actors), PEOPLE);
        for (const struct replay_actor *actor = actors; actor < actors + PEOPLE;
             actor++) {
            for (uint32_t told = 0, count; told < actor->event_count; told = count) {
                count = told + 1 + (uint32_t)rng_below(&rng, actor->event_count - told);
                replay_advance(replay, actor, told, count);
            }
        }
        EXPECT_EQ(evidence_digest(indexes.evidence), evidence_digest(world.evidence));
        EXPECT_EQ(histories_counters(indexes.histories).postings,
                  histories_counters(world.histories).postings);
        customer_indexes_close(&indexes);
        replay_close(replay);
        free(replay);
        world_close(&world);
    }
}

static struct customer_identity identity_of(struct hash128 actor, uint64_t request)
{
    return (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                      .anchor = customer_hash(actor),
                                      .request_id = {request, 2},
                                      .request_ms = WORLD_START_MS};
}

TEST(replay, erased_and_withdrawn_actors_are_left_out_and_reported)
{
    struct replay_actor actors[PEOPLE];
    struct world world;
    world_open(&world);
    world_fill(&world, &(struct rng){1});
    EXPECT_EQ(read_actors(&world, UINT64_MAX, &world.arena, actors), PEOPLE);
    const struct hash128 first = actors[0].id, second = actors[1].id;
    struct customer_command upsert = {
        .kind = CUSTOMER_UPSERT,
        .identity = identity_of(first, 1),
        .upsert.customer = first,
        .upsert.profile = {.customer_id = slice_from_string("ada"),
                           .personalization_withdrawn = true}};
    EXPECT_OK(world_apply(&world, &upsert).status);
    EXPECT_EQ(customer_replay_summary(world.shard).withdrawal_index, 0);
    upsert.identity = identity_of(first, 2);
    upsert.upsert.profile.evidence_withdrawn = true;
    EXPECT_OK(world_apply(&world, &upsert).status);
    EXPECT_EQ(customer_replay_summary(world.shard).withdrawal_index, world.index);
    const struct customer_command erase = {.kind = CUSTOMER_ERASE,
                                           .identity = identity_of(second, 3),
                                           .erase.customer = second};
    EXPECT_OK(world_apply(&world, &erase).status);
    EXPECT_EQ(customer_replay_summary(world.shard).withdrawal_index, world.index);
    EXPECT_EQ(read_actors(&world, UINT64_MAX, &world.arena, actors), PEOPLE - 2);
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < PEOPLE - 2; i++) {
        lowest = actors[i].id.high < lowest ? actors[i].id.high : lowest;
    }
    EXPECT_EQ(read_actors(&world, lowest, &world.arena, actors), 1);
    world_close(&world);
}

TEST(replay, a_sample_is_whole_buckets_or_a_part_of_the_first)
{
    EXPECT_EQ(sample_hash_max(100, 100), UINT64_MAX);
    EXPECT_EQ(sample_hash_max(6400, 350), (UINT64_C(3) << 58) - 1);
    EXPECT_EQ(sample_hash_max(6400, 30), (UINT64_C(1) << 56) - 1);
}
