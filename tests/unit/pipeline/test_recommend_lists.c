/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "shard/base/rng.h"
#include "shard/recommend/walk_list.h"
#include "tests/unit/merchandising/document_json.h"
#include "tests/unit/pipeline/flow_world.h"

enum {
    BUYERS = 200,
    BOUGHT = 40,  /* by each buyer, of the common SKUs */
    COMMON = 120, /* the first SKUs */
    LONE = 300,   /* each buyer of it has bought nothing else */
    SECRET = 301, /* only the guest buys it */
    RARE = 302,
    GUEST = 5000,
    AGE_US = 60 * 1000 * 1000,
};

struct store {
    struct world world;
    struct world_options options;
    struct recommend_plan plan;
    struct recommend_flow flow;
};

static struct histories *store_shard(struct store *store, uint64_t person)
{
    struct world *world = &store->world;
    struct histories *shard = world->histories[shard_map_find(
        &world->map, SHARD_MAP_CUSTOMER, hash_mix(person))];
    histories_set_index(shard, ++world->applied_index);
    return shard;
}

/* Replaces the person's history. */
static void store_put(struct store *store, uint64_t person, const unsigned *skus,
                      uint32_t count)
{
    struct histories_action actions[BOUGHT];
    for (uint32_t i = 0; i < count; i++) {
        actions[i] = (struct histories_action){store->world.hashes[skus[i]], i, 1,
                                               CUSTOMER_EVENT_PURCHASE};
    }
    histories_put(store_shard(store, person), (struct hash128){hash_mix(person), person},
                  actions, count);
    world_publish(&store->world, &store->options);
}

static void store_open(struct store *store, unsigned shards,
                       enum placement_name placement, unsigned seed)
{
    struct rng rng;
    rng_init(&rng, 1);
    store->options = (struct world_options){.customer_shards = shards,
                                            .sku_shards = shards,
                                            .skus = WORLD_SKUS_MAX,
                                            .quiet = true};
    world_init(&store->world, &store->options);
    store->world.tables.lists = list_cache_new(1 << 20, NULL, NULL);
    for (unsigned person = 1; person <= BUYERS; person++) {
        unsigned skus[BOUGHT];
        for (unsigned i = 0; i < BOUGHT; i++) {
            skus[i] = (unsigned)rng_below(&rng, COMMON);
        }
        store_put(store, person, skus, BOUGHT);
        store_put(store, BUYERS + person, (unsigned[]){LONE}, 1);
    }
    store->plan = world_plan_of(&store->world, placement);
    store->plan.feature_level = FEATURE_LEVEL_4;
    store->plan.seeds = &store->world.hashes[seed];
    store->plan.seed_count = 1;
    store->plan.lists.max_age_us = AGE_US;
}

static void store_close(struct store *store)
{
    merchandising_unpin(store->plan.merchandising);
    list_cache_free(store->world.tables.lists);
    world_close(&store->world);
}

static void store_start(struct store *store, uint64_t budget_us)
{
    store->plan.lists.as_of_us = (int64_t)store->world.now.monotonic_us;
    store->plan.soft_us = store->plan.grace_us =
        store->world.now.monotonic_us + budget_us;
    world_start(&store->world, &store->plan, &store->flow);
}

/* Returns a hash of the items, their scores and their reasons. */
static uint64_t store_ask(struct store *store)
{
    struct buffer text = {0};
    store_start(store, WORLD_SOFT_US);
    world_run(&store->world, &store->flow);
    EXPECT_OK(store->flow.status);
    world_canonical(store->flow.answer.items, store->flow.answer.count, &text);
    const uint64_t hash = hash64(buffer_slice(&text), 0);
    buffer_close(&text);
    return hash;
}

static uint64_t store_ask_live(struct store *store)
{
    store->plan.lists.max_age_us = 0;
    const uint64_t hash = store_ask(store);
    EXPECT_EQ(store->flow.lists.hits + store->flow.lists.misses, 0);
    store->plan.lists.max_age_us = AGE_US;
    return hash;
}

static bool store_finds_guest(struct store *store)
{
    (void)store_ask(store);
    return flow_reasons(&store->flow, RECOMMEND_REASON_ALSO_BOUGHT) > 0;
}

TEST(lists, give_one_seed_the_result_of_a_live_search)
{
    static struct store store;
    const enum placement_name names[] = {PLACEMENT_ALSO_BOUGHT, PLACEMENT_BOUGHT_TOGETHER,
                                         PLACEMENT_SIMILAR};
    store_open(&store, 4, PLACEMENT_SIMILAR, 0);
    for (unsigned i = 0; i < 30; i++) {
        store.plan.placement = placement_at(names[i % 3]);
        store.plan.seeds = &store.world.hashes[i];
        const uint64_t live = store_ask_live(&store);
        EXPECT_EQ(store_ask(&store), live);
        EXPECT_EQ(store.flow.lists.misses, 1);
        EXPECT_EQ(store_ask(&store), live);
        EXPECT_EQ(store.flow.lists.hits, 1);
        EXPECT_EQ(store.flow.lists.rounds, 0);
    }
    store_close(&store);
}

TEST(lists, do_not_depend_on_the_number_of_shards_or_on_the_cache)
{
    static struct store store;
    uint64_t first = 0;
    for (unsigned shards = 1; shards <= 16; shards *= 4) {
        store_open(&store, shards, PLACEMENT_FOR_YOU, 0);
        store.plan.seed_count = 20;
        const uint64_t cold = store_ask(&store);
        EXPECT(store.flow.lists.rounds >= 3);
        first = shards == 1 ? cold : first;
        EXPECT_EQ(cold, first);
        EXPECT_EQ(store_ask(&store), first);
        EXPECT_EQ(store.flow.lists.misses, 0);
        store_close(&store);
    }
}

TEST(lists, show_a_purchase_by_the_greatest_age_and_ask_for_a_refresh_before)
{
    static struct store store;
    struct list_key key;
    store_open(&store, 2, PLACEMENT_ALSO_BOUGHT, LONE);
    EXPECT(!store_finds_guest(&store));
    store_put(&store, GUEST, (unsigned[]){LONE, SECRET}, 2);
    EXPECT(!store_finds_guest(&store));
    EXPECT(!list_cache_take_refresh(store.world.tables.lists, &key));
    store.world.now.monotonic_us += AGE_US - AGE_US / 10;
    EXPECT(!store_finds_guest(&store));
    EXPECT(list_cache_take_refresh(store.world.tables.lists, &key));
    EXPECT_EQ(key.seed, store.world.hashes[LONE]);
    store.world.now.monotonic_us += AGE_US / 10;
    EXPECT(store_finds_guest(&store));
    store_close(&store);
}

TEST(lists, are_rebuilt_when_a_sixteenth_more_have_bought_the_seed)
{
    static struct store store;
    store_open(&store, 2, PLACEMENT_ALSO_BOUGHT, LONE);
    for (unsigned i = 0; i <= BUYERS / 16; i++) {
        EXPECT(!store_finds_guest(&store));
        store_put(&store, GUEST + i, (unsigned[]){LONE, SECRET}, 2);
    }
    EXPECT(store_finds_guest(&store));
    store_close(&store);
}

TEST(lists, leave_a_rare_seed_to_the_live_walk)
{
    static struct store store;
    store_open(&store, 2, PLACEMENT_ALSO_BOUGHT, LONE);
    const uint64_t seeds[] = {store.world.hashes[LONE], store.world.hashes[RARE]};
    store.plan.seeds = seeds;
    store.plan.seed_count = 2;
    store_put(&store, GUEST, (unsigned[]){RARE}, 1);
    EXPECT(!store_finds_guest(&store));
    store_put(&store, GUEST, (unsigned[]){RARE, SECRET}, 2);
    EXPECT(store_finds_guest(&store));
    EXPECT(store.flow.lists.hits > 0 && store.flow.lists.misses == 0);
    store_close(&store);
}

TEST(lists, forget_an_erased_person_whose_history_had_lost_the_seed)
{
    static struct store store;
    store_open(&store, 2, PLACEMENT_ALSO_BOUGHT, LONE);
    store_put(&store, GUEST, (unsigned[]){LONE, SECRET}, 2);
    EXPECT(store_finds_guest(&store));
    store_put(&store, GUEST, (unsigned[]){SECRET, RARE}, 2);
    EXPECT(store_finds_guest(&store));
    store_put(&store, GUEST, NULL, 0);
    store_put(&store, GUEST + 1, (unsigned[]){LONE}, 1); /* restores the degree */
    EXPECT(!store_finds_guest(&store));
    EXPECT_EQ(store.flow.lists.invalidations, 1);
    store_put(&store, 1, NULL, 0); /* who has not bought the seed */
    (void)store_ask(&store);
    EXPECT_EQ(store.flow.lists.misses, 0);
    store.world.loaded_index = ++store.world.applied_index;
    (void)store_ask(&store);
    EXPECT_EQ(store.flow.lists.hits, 0);
    store_close(&store);
}

TEST(lists, forget_a_person_who_is_erased_at_any_step_of_a_fill)
{
    static struct store store;
    store_open(&store, 4, PLACEMENT_ALSO_BOUGHT, LONE);
    for (unsigned replies = 0; replies <= 8; replies++) {
        list_cache_set_max_age(store.world.tables.lists, 0);
        store_put(&store, GUEST + replies, (unsigned[]){LONE, SECRET}, 2);
        store_start(&store, WORLD_SOFT_US);
        for (unsigned i = 0; i < replies; i++) {
            world_answer(&store.world, &store.flow, recommend_flow_next(&store.flow));
        }
        store_put(&store, GUEST + replies, NULL, 0);
        world_run(&store.world, &store.flow);
        EXPECT(!store_finds_guest(&store));
    }
    store_close(&store);
}

TEST(lists, are_neither_used_nor_kept_without_a_customer_shard)
{
    static struct store store;
    store_open(&store, 4, PLACEMENT_ALSO_BOUGHT, 0);
    const uint64_t whole = store_ask(&store);
    store.world.customers[2] = DEAD;
    const uint64_t partial = store_ask_live(&store);
    EXPECT(partial != whole);
    EXPECT_EQ(store_ask(&store), partial);
    EXPECT(coverage_fraction(&store.flow.coverage) < 1);
    store.world.customers[2] = ANSWERS;
    EXPECT_EQ(store_ask(&store), whole);

    list_cache_set_max_age(store.world.tables.lists, 0);
    store_start(&store, WORLD_SOFT_US);
    while (store.flow.lists.rounds == 0) {
        world_answer(&store.world, &store.flow, recommend_flow_next(&store.flow));
    }
    store.world.customers[2] = DEAD;
    world_run(&store.world, &store.flow);
    EXPECT_EQ(list_cache_bytes(store.world.tables.lists), 0);
    store_close(&store);
}

TEST(lists, that_are_not_built_in_time_cost_coverage_and_no_items)
{
    static struct store store;
    store_open(&store, 1, PLACEMENT_ALSO_BOUGHT, 0);
    store.plan.seed_count = 20;
    store_start(&store, UINT64_C(5) * WORLD_ANSWER_US);
    world_run(&store.world, &store.flow);
    EXPECT(store.flow.lists.misses < 20);
    EXPECT_EQ(store.flow.answer.count, store.plan.count);
    EXPECT(coverage_fraction(&store.flow.coverage) < 1);
    store_close(&store);
}

TEST(lists, give_way_to_a_live_walk_when_a_rule_or_the_stock_needs_more)
{
    static struct store store;
    struct problem problem;
    char json[160];
    unsigned order[100];
    store_open(&store, 2, PLACEMENT_ALSO_BOUGHT, 0);
    store.plan.count = 100;
    (void)store_ask(&store);
    for (unsigned i = 0; i < 100; i++) {
        order[i] = world_sku_of(&store.world, store.flow.answer.items[i].item->sku_hash);
    }
    store.plan.count = 10;
    (void)snprintf(json, sizeof json,
                   "{'rules': [{'name': 'b', 'boost': 1000, 'items': 'sku_id = sku%u'}]}",
                   order[99]);
    store.plan.merchandising = document_from_json(json, &problem);
    for (unsigned sold_out = 0; sold_out <= 80; sold_out += 80) {
        for (unsigned i = 0; i < sold_out; i++) {
            store.world.stock[order[i]] = 0;
        }
        (void)store_ask(&store);
        EXPECT_EQ(store.flow.lists.hits + store.flow.lists.misses, 1);
        EXPECT(
            flow_shows(&store.flow, store.world.hashes[order[sold_out > 0 ? 89 : 99]]));
        EXPECT_EQ(flow_reasons(&store.flow, RECOMMEND_REASON_ALSO_BOUGHT), 10);
        merchandising_unpin(store.plan.merchandising);
        store.plan.merchandising = NULL;
    }
    store_close(&store);
}

TEST(lists, of_attributes_follow_a_changed_sku_at_once)
{
    static struct store store;
    const uint64_t token = 12345;
    store_open(&store, 1, PLACEMENT_SIMILAR, LONE);
    content_put(store.world.content[0], store.world.hashes[LONE], &token, 1);
    for (unsigned step = 0; step < 3; step++) {
        content_set_index(store.world.content[0], ++store.world.applied_index);
        content_put(store.world.content[0], store.world.hashes[SECRET], &token, step % 2);
        world_publish(&store.world, &store.options);
        (void)store_ask(&store);
        EXPECT_EQ(flow_reasons(&store.flow, RECOMMEND_REASON_SIMILAR), step % 2);
        EXPECT_EQ(store.flow.lists.invalidations, step > 0);
    }
    store_close(&store);
}

TEST(lists, stay_within_their_memory_and_keep_what_is_used)
{
    static struct store store;
    const uint64_t limit = 10000;
    store_open(&store, 1, PLACEMENT_ALSO_BOUGHT, 0);
    list_cache_free(store.world.tables.lists);
    store.world.tables.lists = list_cache_new(limit, NULL, NULL);
    for (unsigned i = 0; i < 40; i++) {
        store.plan.seeds = &store.world.hashes[i % 2 == 0 ? 0 : i];
        (void)store_ask(&store);
        EXPECT_EQ(store.flow.lists.hits, i > 0 && i % 2 == 0);
        EXPECT(list_cache_bytes(store.world.tables.lists) <= limit);
    }
    store_close(&store);
}

TEST(lists, hide_no_purchase_from_a_current_read)
{
    static struct store store;
    static const struct ranker untrained;
    for (unsigned learned = 0; learned < 2; learned++) {
        store_open(&store, 2, PLACEMENT_FOR_YOU, LONE);
        store.plan.ranker = learned ? &untrained : NULL;
        EXPECT(!store_finds_guest(&store));
        store_put(&store, GUEST, (unsigned[]){LONE, SECRET}, 2);
        EXPECT(!store_finds_guest(&store));
        store.plan.lists.current = true;
        EXPECT(store_finds_guest(&store));
        store_close(&store);
    }
}

TEST(lists, rank_given_items_like_a_response_and_the_rest_by_a_live_walk)
{
    static struct store store;
    store_open(&store, 2, PLACEMENT_FOR_YOU, 0);
    (void)store_ask(&store);
    const struct recommend_shown *shown = store.flow.answer.items;
    store.plan.given = &store.world.hashes[1];
    store.plan.given_count = store.plan.count = COMMON - 1;
    (void)store_ask(&store);
    EXPECT_EQ(store.flow.answer.items[0].item->sku_hash, shown[0].item->sku_hash);
    EXPECT_EQ(store.flow.answer.count, COMMON - 1);
    EXPECT(flow_reasons(&store.flow, RECOMMEND_REASON_ALSO_BOUGHT) > WALK_LIST_MAX);
    store_close(&store);
}
