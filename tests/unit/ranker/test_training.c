/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "server/training/sorted_history.h"
#include "server/training/training.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"

#define START_MS INT64_C(1700000000000)

enum {
    ITEMS = 60,
    CLICKS = 5,
};

struct shop {
    struct sample sample;
    struct settings settings;
    struct shard_map map;
    struct recommend_plan plan;
    struct placement_table placements;
    struct ranker current;
    struct training_options options;
    struct training_result results[RANKER_TASKS];
    unsigned calls_left;
};

static bool shop_proceed(void *context, double done)
{
    EXPECT(done >= 0 && done <= 1);
    return --((struct shop *)context)->calls_left > 0;
}

/* Visitors go on to one of two items, but their fourth click returns to their first. */
static void shop_visit(struct shop *shop, uint32_t number)
{
    struct sample *sample = &shop->sample;
    struct session_event *events = arena_zalloc(&sample->arena, CLICKS * sizeof *events);
    struct rng rng = {number};
    uint64_t first = rng_below(&rng, ITEMS), item = first;
    for (uint32_t i = 0; i < CLICKS; i++) {
        events[i] = (struct session_event){
            .occurred_ms = START_MS + (int64_t)number * 60000 + (int64_t)i * 1000,
            .ordinal = i,
            .sku_hash = hash_mix(item + 1),
            .quantity = 1,
            .kind = CUSTOMER_EVENT_VIEW};
        hash_table_add(&sample->skus, sizeof(struct sample_sku), events[i].sku_hash);
        item = i == 2 ? first : (item + 1 + rng_below(&rng, 2) * 7) % ITEMS;
    }
    memory_reserve((void **)&sample->actors, &sample->actor_capacity,
                   sample->actor_count + 1, sizeof *sample->actors);
    sample->actors[sample->actor_count++] =
        (struct replay_actor){{rng_next(&rng), rng_next(&rng)}, events, CLICKS};
    sample->event_count += CLICKS;
}

/* Only session is learned. */
static struct shop *shop_open(uint32_t visitors)
{
    struct shop *shop = memory_zalloc(sizeof *shop);
    sample_init(&shop->sample);
    for (uint32_t i = 0; i < visitors; i++) {
        shop_visit(shop, i);
    }
    sample_sort(&shop->sample);
    settings_init(&shop->settings);
    shard_map_init(&shop->map, 1, 0);
    recommend_plan_init(&shop->plan, &shop->map);
    placement_table_init(&shop->placements);
    EXPECT_OK(placement_parse(slice_from_string("for-you=walk"), &shop->placements,
                              &(struct problem){0}));
    shop->calls_left = UINT32_MAX;
    shop->options = (struct training_options){.rules = {1800000, 200},
                                              .settings = &shop->settings,
                                              .plan = &shop->plan,
                                              .placements = &shop->placements,
                                              .current = &shop->current,
                                              .example_bytes = 64 << 20,
                                              .proceed = shop_proceed,
                                              .context = shop};
    return shop;
}

static void shop_close(struct shop *shop)
{
    sample_close(&shop->sample);
    shard_map_close(&shop->map);
    free(shop);
}

TEST(training, a_model_is_promoted_only_if_it_beats_the_current_one)
{
    struct shop *shop = shop_open(560);
    const struct training_result *result = &shop->results[RANKER_SESSION];
    EXPECT_OK(training_run(&shop->sample, &shop->options, shop->results));
    EXPECT_EQ(result->outcome, TRAINING_PROMOTED);
    EXPECT(result->trained.ndcg > 1.1 * result->hand_set.ndcg);
    EXPECT(result->hand_set.ndcg > 2 * result->popularity.ndcg);
    EXPECT_EQ(shop->results[RANKER_FOR_YOU].outcome, TRAINING_EXPLICIT_WEIGHTS);
    struct forest *first = memory_copy(&result->forest, sizeof *first);
    shop->current.forests[RANKER_SESSION] = first;
    EXPECT_OK(training_run(&shop->sample, &shop->options, shop->results));
    EXPECT(memcmp(first, &result->forest, sizeof *first) == 0);
    EXPECT_EQ(result->outcome, TRAINING_NOT_BETTER);
    free(first);
    shop_close(shop);
}

TEST(training, a_small_shop_gets_no_model_and_a_run_can_be_cancelled)
{
    struct shop *shop = shop_open(0);
    for (uint32_t visitors = 0; visitors < 100; visitors += visitors < 3 ? 1 : 48) {
        shop_close(shop);
        shop = shop_open(visitors);
        EXPECT_OK(training_run(&shop->sample, &shop->options, shop->results));
        EXPECT_EQ(shop->results[RANKER_SESSION].outcome, TRAINING_TOO_LITTLE_HISTORY);
    }
    shop->calls_left = 10;
    EXPECT_STATUS(training_run(&shop->sample, &shop->options, shop->results),
                  STATUS_CANCELLED);
    shop_close(shop);
}

TEST(training, the_least_memory_holds_enough_examples)
{
    struct shop *shop = shop_open(560);
    placement_table_init(&shop->placements);
    shop->options.example_bytes = TRAINING_EXAMPLE_BYTES_MIN;
    EXPECT_OK(training_run(&shop->sample, &shop->options, shop->results));
    EXPECT(shop->results[RANKER_FOR_YOU].outcome <= TRAINING_NOT_BETTER);
    shop_close(shop);
}

TEST(training, histories_that_are_sorted_by_item_are_recognized)
{
    for (unsigned sorted = 0; sorted < 2; sorted++) {
        struct shop *shop = shop_open(600);
        struct rng rng = {5};
        for (size_t a = 0; a < shop->sample.actor_count; a++) {
            struct session_event *events =
                arena_zalloc(&shop->sample.arena, CLICKS * sizeof *events);
            for (uint64_t i = 0, item = 0; i < CLICKS; i++) {
                item = (sorted ? item : 0) + 1 + rng_below(&rng, 25);
                events[i].sku_hash = hash_mix(item);
                events[i].occurred_ms = START_MS + (int64_t)i * 86400000;
            }
            shop->sample.actors[a].events = events;
        }
        EXPECT_EQ(sample_is_sorted_by_item(&shop->sample, &shop->options.rules), sorted);
        shop_close(shop);
    }
}

TEST(training, the_newest_occasions_are_held_out)
{
    struct shop *shop = shop_open(200);
    const uint32_t limits[RANKER_TASKS] = {[RANKER_SESSION] = 100};
    const struct occasions chosen =
        occasions_choose(&shop->sample, &shop->options.rules, limits);
    EXPECT_EQ(chosen.count, 100);
    EXPECT_EQ(chosen.items[0].at_ms, START_MS + INT64_C(175) * 60000 + 1000);
    for (size_t i = 1; i < chosen.count; i++) {
        EXPECT(chosen.items[i].at_ms > chosen.items[i - 1].at_ms);
        EXPECT_EQ(chosen.items[i].held_out, i >= 80);
    }
    free(chosen.items);
    shop_close(shop);
}

static uint64_t features_at(struct shop *shop, const struct occasion *occasion)
{
    struct past_shop *past =
        past_shop_new(&shop->sample, &shop->options.rules, &shop->settings, &shop->plan);
    struct past_request request;
    for (size_t actor = 0; !past_shop_advance(past, occasion->at_ms, &actor);) {
    }
    EXPECT_OK(past_shop_ask(past, occasion, &request));
    EXPECT(request.rows.count > 2);
    uint64_t hash =
        hash64(slice_of(request.rows.bins, request.rows.stride * FEATURES), 0);
    past_shop_free(past);
    return hash;
}

/* Gives every event from `from_ms` on the same item. */
static void shop_rewrite(struct shop *shop, int64_t from_ms)
{
    for (size_t a = 0; a < shop->sample.actor_count; a++) {
        struct replay_actor *actor = &shop->sample.actors[a];
        struct session_event *events =
            arena_copy(&shop->sample.arena, actor->events, CLICKS * sizeof *events);
        for (uint32_t i = 0; i < CLICKS; i++) {
            events[i].sku_hash =
                events[i].occurred_ms >= from_ms ? hash_mix(1) : events[i].sku_hash;
        }
        actor->events = events;
    }
}

TEST(training, features_use_only_what_came_before)
{
    for (unsigned task = RANKER_SESSION; task <= RANKER_FOR_YOU; task++) {
        struct shop *shop = shop_open(200);
        struct occasion occasion = {.event = 3, .task = (uint8_t)task};
        while (shop->sample.actors[occasion.actor].events[0].occurred_ms !=
               START_MS + INT64_C(120) * 60000) {
            occasion.actor++;
        }
        occasion.at_ms = shop->sample.actors[occasion.actor].events[3].occurred_ms;
        uint64_t before = features_at(shop, &occasion);
        shop_rewrite(shop, occasion.at_ms);
        EXPECT_EQ(features_at(shop, &occasion), before);
        shop_rewrite(shop, occasion.at_ms - 1000);
        EXPECT(features_at(shop, &occasion) != before);
        shop_close(shop);
    }
}
