/* SPDX-License-Identifier: Apache-2.0 */
#include <stdarg.h>
#include <stdio.h>

#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/customer/impressions.h"
#include "shard/customer/persona.h"
#include "shard/insight/facts.h"
#include "tests/unit/merchandising/document_json.h"
#include "tests/unit/pipeline/flow_world.h"

struct shop {
    struct world world;
    struct recommend_plan plan; /* ten trending items */
    struct recommend_flow flow;
    unsigned order[40]; /* the SKUs as they trend without rules */
};

static void shop_open(struct shop *shop, unsigned shards)
{
    world_init(&shop->world,
               &(struct world_options){.customer_shards = shards, .sku_shards = shards});
    shop->plan = world_plan_of(&shop->world, PLACEMENT_TRENDING);
    shop->plan.count = 40;
    world_ask(&shop->world, &shop->plan, &shop->flow);
    for (unsigned i = 0; i < 40; i++) {
        shop->order[i] =
            world_sku_of(&shop->world, shop->flow.answer.items[i].item->sku_hash);
    }
    shop->plan = world_plan_of(&shop->world, PLACEMENT_TRENDING);
}

static void shop_close(struct shop *shop)
{
    merchandising_unpin(shop->plan.merchandising);
    world_close(&shop->world);
}

static const char *id_at(const struct shop *shop, unsigned place)
{
    return shop->world.ids[shop->order[place]];
}

__attribute__((format(printf, 2, 3))) static void shop_rules(struct shop *shop,
                                                             const char *format, ...)
{
    char rules[2048], json[sizeof rules + 16];
    struct problem problem = {0};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(rules, sizeof rules, format, arguments);
    va_end(arguments);
    (void)snprintf(json, sizeof json, "{'rules': [%s]}", rules);
    merchandising_unpin(shop->plan.merchandising);
    shop->plan.merchandising = document_from_json(json, &problem);
    EXPECT_STRING(problem.message, "");
}

/* The answer, as the places that its items have without rules. */
static const char *shop_ask(struct shop *shop)
{
    static char text[256];
    size_t size = 0;
    shop->plan.soft_us = shop->plan.grace_us =
        shop->world.now.monotonic_us + WORLD_SOFT_US;
    world_ask(&shop->world, &shop->plan, &shop->flow);
    EXPECT_OK(shop->flow.status);
    text[0] = '\0';
    for (uint32_t i = 0; i < shop->flow.answer.count; i++) {
        const struct recommend_shown *shown = &shop->flow.answer.items[i];
        unsigned place = 0;
        while (place < 40 &&
               shop->world.hashes[shop->order[place]] != shown->item->sku_hash) {
            place++;
        }
        size += (size_t)snprintf(text + size, sizeof text - size, i > 0 ? " %u" : "%u",
                                 place);
        EXPECT(i == 0 || shop->plan.given_count > 0 || shown->score <= shown[-1].score);
    }
    return text;
}

TEST(recommend_rules, boosts_divide_and_buries_multiply_a_position)
{
    for (unsigned shards = 1; shards <= 3; shards += 2) {
        struct shop shop;
        shop_open(&shop, shards);
        shop.world.stock[shop.order[11]] = 9000;
        shop_rules(
            &shop,
            "{'name': 'over', 'items': 'stock.available > 5000', 'boost': 3},"
            "{'name': 'down', 'items': 'sku_id = %s', 'bury': 2},"
            "{'name': 'more', 'items': 'sku_id = %s', 'bury': 3},"
            "{'name': 'last', 'items': 'sku_id = %s OR sku_id = %s', 'boost': 1000}",
            id_at(&shop, 0), id_at(&shop, 0), id_at(&shop, 29), id_at(&shop, 39));
        EXPECT_STRING(shop_ask(&shop), "29 1 2 11 3 4 5 0 6 7");
        EXPECT_EQ(shop.flow.answer.items[7].verdict.rule_count, 2);
        EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_RANK].rounds, 1);
        shop_close(&shop);
    }
}

TEST(recommend_rules, a_pin_obeys_stock_the_cart_and_exclusions)
{
    struct shop shop;
    shop_open(&shop, 3);
    shop_rules(&shop,
               "{'name': 'p', 'pin': 3, 'items': 'sku_id = nothing OR sku_id = %s OR "
               "sku_id = %s OR sku_id = %s'},"
               "{'name': 'q', 'pin': 3, 'items': 'sku_id = %s'},"
               "{'name': 'far', 'pin': 11, 'items': 'sku_id = %s'},"
               "{'name': 'x', 'exclude': true, 'when': 'context.device = tv',"
               " 'items': 'sku_id = %s'}",
               id_at(&shop, 39), id_at(&shop, 38), id_at(&shop, 0), id_at(&shop, 5),
               id_at(&shop, 37), id_at(&shop, 0));
    EXPECT_STRING(shop_ask(&shop), "0 1 39 2 3 4 5 6 7 8");
    EXPECT(shop.flow.answer.items[2].verdict.pinned);
    shop.world.stock[shop.order[39]] = 0;
    EXPECT_STRING(shop_ask(&shop), "0 1 38 2 3 4 5 6 7 8");
    shop.plan.excluded = &shop.world.hashes[shop.order[38]];
    shop.plan.excluded_count = 1;
    EXPECT_STRING(shop_ask(&shop), "1 2 0 3 4 5 6 7 8 9");
    shop.plan.context.device = slice_from_string("tv");
    EXPECT_STRING(shop_ask(&shop), "1 2 5 3 4 6 7 8 9 10");
    EXPECT_EQ(shop.flow.selection.dropped_by_rule[3], 1);
    shop_close(&shop);
}

TEST(recommend_rules, a_pin_by_condition_takes_the_best_match_and_its_group)
{
    struct shop shop;
    shop_open(&shop, 3);
    shop.world.stock[shop.order[20]] = shop.world.stock[shop.order[25]] = 9000;
    for (unsigned i = 0; i < shop.world.sku_count; i++) {
        shop.world.sku[i].brand = shop.world.sku[i].sku_id;
    }
    shop.world.sku[shop.order[20]].brand = slice_from_string("one");
    shop.world.sku[shop.order[0]].brand = slice_from_string("one");
    shop.plan.diversity = RECOMMEND_DIVERSITY_BRAND;
    shop.plan.diversity_group_items_max = 1;
    shop_rules(&shop, "{'name': 'b', 'pin': 10, 'items': 'stock.available > 5000'},"
                      "{'name': 'a', 'pin': 1, 'items': 'stock.available > 5000'}");
    EXPECT_STRING(shop_ask(&shop), "25 1 2 3 4 5 6 7 8 20");
    shop_close(&shop);
}

TEST(recommend_rules, given_items_are_reordered_and_none_is_dropped)
{
    struct shop shop;
    uint64_t given[6];
    shop_open(&shop, 3);
    for (unsigned i = 0; i < 6; i++) {
        given[i] = shop.world.hashes[shop.order[5 - i]];
    }
    shop.world.stock[shop.order[1]] = 0;
    shop.plan.given = given;
    shop.plan.count = shop.plan.given_count = 6;
    shop_rules(&shop,
               "{'name': 'x', 'exclude': true, 'items': 'sku_id = %s'},"
               "{'name': 'p', 'pin': 6, 'items': 'sku_id = %s OR sku_id = %s'},"
               "{'name': 'b', 'boost': 9, 'items': 'sku_id = %s'}",
               id_at(&shop, 0), id_at(&shop, 30), id_at(&shop, 2), id_at(&shop, 5));
    EXPECT_STRING(shop_ask(&shop), "5 3 4 2 0 1");
    shop_close(&shop);
}

TEST(recommend_rules, an_exclusion_that_has_acted_is_sent_to_the_shards)
{
    struct shop shop;
    shop_open(&shop, 3);
    shop.plan.feature_level = FEATURE_LEVEL_2;
    shop.world.sku[shop.order[39]].brand = slice_from_string("one");
    shop_rules(&shop, "{'name': 'x', 'exclude': true, 'items': 'NOT brand = one'},"
                      "{'name': 'idle', 'exclude': true, 'items': 'brand = two'}");
    EXPECT_STRING(shop_ask(&shop), "39");
    EXPECT_SLICE(shop.flow.pushdown.filter, slice_from_string("NOT (NOT brand = one)"));
    shop_close(&shop);
}

TEST(recommend_rules, an_upsell_costs_more_but_at_most_twice_as_much_in_one_category)
{
    static const struct inventory_money prices[] = {
        {"EUR", 10, 600000000}, {"EUR", 10, 600000000}, {"EUR", 21, 200000000},
        {"EUR", 21, 210000000}, {"USD", 15, 0},         {"EUR", 15, 0}};
    const struct slice category = slice_from_string("5\" \\ tablets");
    struct shop shop;
    shop_open(&shop, 3);
    shop.plan.placement = placement_at(PLACEMENT_UPSELL);
    shop.plan.seeds = &shop.world.hashes[shop.order[0]];
    shop.plan.seed_count = 1;
    EXPECT_STRING(shop_ask(&shop), "");
    for (unsigned i = 0; i < 6; i++) {
        struct inventory_sku *sku = &shop.world.sku[shop.order[i]];
        sku->price = prices[i];
        sku->categories = &category;
        sku->category_count = i < 5;
    }
    EXPECT_STRING(shop_ask(&shop), "2");
    shop_close(&shop);
}

TEST(recommend_rules, an_upsell_keeps_to_the_whole_category_and_binds_pins)
{
    const struct slice men[] = {slice_from_string("Men"), slice_from_string("Shoes")},
                       women[] = {slice_from_string("Women"), men[1]};
    static const int64_t prices[] = {10, 15, 15, 30};
    struct shop shop;
    shop_open(&shop, 3);
    shop.plan.placement = placement_at(PLACEMENT_UPSELL);
    shop.plan.seeds = &shop.world.hashes[shop.order[0]];
    shop.plan.seed_count = 1;
    for (unsigned i = 0; i < 4; i++) {
        struct inventory_sku *sku = &shop.world.sku[shop.order[i]];
        sku->price = (struct inventory_money){"EUR", prices[i], 0};
        sku->categories = i == 2 ? women : men;
        sku->category_count = 2;
    }
    shop_rules(&shop, "{'name': 'p', 'pin': 1, 'items': 'sku_id = %s OR sku_id = %s'}",
               id_at(&shop, 2), id_at(&shop, 3));
    EXPECT_STRING(shop_ask(&shop), "1");
    shop_close(&shop);
}

/* 1,000 rules of 36 tests each. The first three act. */
static void shop_costly_rules(struct shop *shop)
{
    static const char *const actions[] = {"'boost': 1000", "'pin': 3", "'exclude': true"};
    static const unsigned places[] = {15, 12, 1};
    struct buffer json = {0};
    struct problem problem = {0};
    buffer_append_slice(&json, slice_from_string("{'rules': ["));
    for (unsigned rule = 0; rule < RULES_MAX; rule++) {
        char text[128];
        (void)snprintf(text, sizeof text, "%s{'name': 'r%u', %s, 'items': 'sku_id = %s",
                       rule > 0 ? "," : "", rule, actions[rule % 3],
                       rule < 3 ? id_at(shop, places[rule]) : "none");
        buffer_append_slice(&json, slice_from_string(text));
        for (unsigned test = 0; test < 35; test++) {
            buffer_append_slice(&json, slice_from_string(" OR name:zz"));
        }
        buffer_append(&json, "'}", 2);
    }
    buffer_append(&json, "]}", 3);
    shop->plan.merchandising = document_from_json((const char *)json.data, &problem);
    EXPECT_STRING(problem.message, "");
    buffer_close(&json);
}

TEST(recommend_rules, costly_rules_pause_the_flow_and_give_the_same_answer)
{
    struct shop shop;
    shop_open(&shop, 3);
    shop.world.tables.offloads = true;
    EXPECT_STRING(shop_ask(&shop), "0 1 2 3 4 5 6 7 8 9");
    EXPECT_EQ(shop.world.work_slices, 0);
    shop_costly_rules(&shop);
    EXPECT_STRING(shop_ask(&shop), "15 0 12 2 3 4 5 6 7 8");
    EXPECT(shop.world.work_slices > 10); /* of 30 candidates, two fit into one */
    shop.world.tables.offloads = false;
    shop.world.work_slices = 0;
    EXPECT_STRING(shop_ask(&shop), "15 0 12 2 3 4 5 6 7 8");
    EXPECT_EQ(shop.world.work_slices, 0);
    shop_close(&shop);
}

/* --- Matches beyond the first batch ---------------------------------------------------------- */

/* Four items, so the first batch has 18. Places 25, 33 and 39 have the brand "far". */
static void shop_open_far(struct shop *shop, unsigned shards)
{
    static const unsigned far[] = {25, 33, 39};
    shop_open(shop, shards);
    shop->plan.feature_level = FEATURE_LEVEL_3;
    shop->plan.count = 4;
    for (unsigned i = 0; i < 3; i++) {
        shop->world.sku[shop->order[far[i]]].brand = slice_from_string("far");
    }
}

TEST(recommend_rules, a_pin_fetches_its_best_match_that_can_be_shown)
{
    for (unsigned shards = 1; shards <= 5; shards += 2) {
        struct shop shop;
        shop_open_far(&shop, shards);
        shop_rules(&shop, "{'name': 'p', 'pin': 1, 'items': 'brand = far'}");
        EXPECT_STRING(shop_ask(&shop), "25 0 1 2");
        shop.world.stock[shop.order[25]] = 0;
        EXPECT_STRING(shop_ask(&shop), "33 0 1 2");
        shop.plan.excluded = &shop.world.hashes[shop.order[33]];
        shop.plan.excluded_count = 1;
        EXPECT_STRING(shop_ask(&shop), "39 0 1 2");
        shop.plan.feature_level = FEATURE_LEVEL_2;
        EXPECT_STRING(shop_ask(&shop), "0 1 2 3");
        shop_close(&shop);
    }
}

TEST(recommend_rules, a_pin_fetches_again_if_its_best_matches_are_excluded)
{
    struct shop shop;
    shop_open_far(&shop, 3);
    for (unsigned i = 20; i < 40; i++) {
        shop.world.stock[shop.order[i]] = i < 36 ? 900 : 600;
    }
    shop_rules(&shop, "{'name': 'p', 'pin': 2, 'items': 'stock.available > 500'},"
                      "{'name': 'x', 'exclude': true, 'items': 'stock.available > 800'}");
    EXPECT_STRING(shop_ask(&shop), "0 36 1 2");
    EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_ELIGIBLE].rounds, 1);
    shop_close(&shop);
}

TEST(recommend_rules, a_boost_brings_in_more_matches_the_stronger_it_is)
{
    static const char *const cases[][2] = {{"1.9", "0 1 2 3"},
                                           {"2", "0 1 2 25"},
                                           {"8", "25 0 33 1"},
                                           {"1000", "25 33 39 0"}};
    struct shop shop;
    shop_open_far(&shop, 3);
    for (unsigned i = 0; i < 4; i++) {
        shop_rules(&shop, "{'name': 'b', 'boost': %s, 'items': 'brand = far'}",
                   cases[i][0]);
        EXPECT_STRING(shop_ask(&shop), cases[i][1]);
        EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_ELIGIBLE].rounds, i > 0);
    }
    shop_close(&shop);
}

TEST(recommend_rules, a_rule_that_the_first_batch_serves_fetches_nothing)
{
    struct shop shop;
    shop_open_far(&shop, 3);
    shop.world.sku[shop.order[6]].brand = slice_from_string("far");
    shop_rules(&shop, "{'name': 'p', 'pin': 1, 'items': 'brand = far'},"
                      "{'name': 'b', 'boost': 2, 'items': 'brand = far'}");
    EXPECT_STRING(shop_ask(&shop), "6 0 1 2");
    EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_ELIGIBLE].rounds, 0);
    shop_close(&shop);
}

TEST(recommend_rules, a_fetched_item_is_shown_once_and_spares_wait_for_their_turn)
{
    struct shop shop;
    shop_open_far(&shop, 3);
    for (unsigned i = 1; i < 25; i++) {
        shop.world.stock[shop.order[i]] = 0;
    }
    shop_rules(&shop, "{'name': 'b', 'boost': 2, 'items': 'brand = far'}");
    EXPECT_STRING(shop_ask(&shop), "0 25 26 27");
    shop_rules(&shop, "{'name': 'p', 'pin': 1, 'items': 'brand = far'}");
    EXPECT_STRING(shop_ask(&shop), "25 0 26 27");
    shop_close(&shop);
}

TEST(recommend_rules, rules_without_matches_do_not_displace_the_last_of_1000)
{
    struct buffer json = {0};
    struct problem problem = {0};
    struct shop shop;
    shop_open_far(&shop, 3);
    buffer_append_slice(&json, slice_from_string("{'rules': ["));
    for (unsigned rule = 1; rule < RULES_MAX; rule++) {
        char text[128];
        (void)snprintf(text, sizeof text,
                       "{'name': 'r%u', 'boost': 1000, 'items': 'brand = b%u'},", rule,
                       rule);
        buffer_append_slice(&json, slice_from_string(text));
    }
    buffer_append_slice(
        &json, slice_from_string("{'name': 'b', 'boost': 2, 'items': 'brand = far'}]}"));
    buffer_append(&json, "", 1);
    shop.plan.merchandising = document_from_json((const char *)json.data, &problem);
    EXPECT_STRING(shop_ask(&shop), "0 1 2 25");
    EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_ELIGIBLE].rounds, 4);
    EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_RANK].rounds, 2);
    buffer_close(&json);
    shop_close(&shop);
}

TEST(recommend_rules, a_long_scan_for_matches_gives_way_to_the_likely_skus)
{
    struct shop shop;
    shop_open_far(&shop, 3);
    shop.world.endless = true;
    shop_rules(&shop, "{'name': 'p', 'pin': 1, 'items': 'brand = far'}");
    EXPECT_STRING(shop_ask(&shop), "25 0 1 2");
    EXPECT_EQ(shop.flow.budget.phases[RECOMMEND_ELIGIBLE].rounds,
              FETCH_CONDITION_SLICES_MAX + 1);
    shop_close(&shop);
}

TEST(recommend_rules, a_dead_shard_costs_only_its_own_matches)
{
    struct shop shop;
    shop_open_far(&shop, 8);
    unsigned dead =
        shard_map_find(&shop.world.map, SHARD_MAP_SKU, shop.world.hashes[shop.order[25]]);
    shop.world.skus[dead] = DEAD;
    shop_rules(&shop, "{'name': 'p', 'pin': 1, 'items': 'brand = far'}");
    (void)shop_ask(&shop);
    EXPECT(shop.flow.answer.count == 4 && shop.flow.answer.items[0].verdict.pinned);
    EXPECT(!flow_shows(&shop.flow, shop.world.hashes[shop.order[25]]));
    EXPECT(coverage_fraction(&shop.flow.coverage) < 1);
    shop_close(&shop);
}

/* --- Restrictions without a leader ----------------------------------------------------------- */

struct shopper {
    struct customer_attribute age;
    struct facts facts;
};

/* They never want place 1, prefer place 9 and have dismissed place 2. Minors get no place 0, and place 8
 * is pinned for everybody whose age is known. */
static void shop_restrict(struct shop *shop, struct shopper *shopper, int64_t age)
{
    struct world *world = &shop->world;
    struct buffer row = {0}, attachment = {0};
    char never[32], prefer[32];
    (void)snprintf(never, sizeof never, "sku_id = %s", id_at(shop, 1));
    (void)snprintf(prefer, sizeof prefer, "sku_id = %s", id_at(shop, 9));
    const struct persona persona = {
        .preference_count = 2,
        .preferences = {
            {slice_from_string("a"), PERSONA_NEVER, slice_from_string(never)},
            {slice_from_string("b"), PERSONA_PREFER, slice_from_string(prefer)}}};
    persona_encode(&row, &persona);
    encode_bytes(&attachment, buffer_slice(&row));
    world_actor(world, world_person_of(world, false), &shop->plan);
    world->context = (struct customer_context){
        .known = true,
        .dismissed = &world->hashes[shop->order[2]],
        .dismissed_count = 1,
        .persona = arena_slice(&world->arena, buffer_slice(&attachment))};
    buffer_close(&row);
    buffer_close(&attachment);
    *shopper = (struct shopper){
        .age = {.name = slice_from_string("age"),
                .kind = CUSTOMER_ATTRIBUTE_NUMBER,
                .number = age},
        .facts = {.profile = {.attributes = &shopper->age, .attribute_count = 1},
                  .activity.stage = ACTIVITY_INACTIVE}};
    world->facts = &shopper->facts;
    shop->plan.count = 4;
    shop_rules(shop,
               "{'name': 'x', 'exclude': true, 'when': 'customer.attributes.age < 18', "
               "'items': 'sku_id = %s'},"
               "{'name': 'tv', 'exclude': true, 'when': 'context.device = tv', 'items': "
               "'sku_id = %s'},"
               "{'name': 'p', 'pin': 1, 'when': 'customer.attributes.age > 0', 'items': "
               "'sku_id = %s'}",
               id_at(shop, 0), id_at(shop, 3), id_at(shop, 8));
}

TEST(recommend_rules, without_a_leader_restrictions_hold_and_nothing_else_is_personal)
{
    struct shop shop;
    struct shopper shopper;
    shop_open(&shop, 1);
    shop_restrict(&shop, &shopper, 16);
    EXPECT(strncmp(shop_ask(&shop), "8 3 4 ", 6) == 0);
    shop.world.customers[0] = LEADERLESS;
    EXPECT_STRING(shop_ask(&shop), "3 4 5 6");
    EXPECT_EQ(shop.flow.answer.personal, RECOMMEND_PERSONAL_LATE);
    EXPECT(!shop.flow.targeting.visit.shopper_known); /* it decides the prices */
    EXPECT(coverage_fraction(&shop.flow.coverage) < 1);
    shop.plan.profile_id = slice_from_string("mia");
    EXPECT_STRING(shop_ask(&shop), "3 4 5 6");
    shopper.age.number = 30;
    EXPECT_STRING(shop_ask(&shop), "0 3 4 5");
    shop.world.context.personalization_withdrawn = shopper.facts.withdrawn = true;
    EXPECT_STRING(shop_ask(&shop), "0 1 2 3");
    shop_close(&shop);
}

TEST(recommend_rules, a_merged_id_reads_its_owner_once_with_or_without_a_leader)
{
    static const struct persona merged = {.owned = true, .owner = {7, 8}};
    struct buffer row = {0}, attached = {0};
    struct shop shop;
    struct shopper shopper;
    shop_open(&shop, 1);
    shop_restrict(&shop, &shopper, 16);
    persona_encode(&row, &merged);
    encode_bytes(&attached, buffer_slice(&row));
    shop.world.context.persona = buffer_slice(&attached);
    for (unsigned pass = 0; pass < 4; pass++) {
        shop.plan.is_customer = pass % 2 == 0;
        (void)shop_ask(&shop);
        EXPECT(persona_same(shop.flow.plan.actor,
                            shop.plan.is_customer ? merged.owner : shop.plan.actor));
        EXPECT_EQ(shop.flow.answer.personal == RECOMMEND_PERSONAL_LATE, pass >= 2);
        if (pass == 1) {
            shop.world.customers[0] = LEADERLESS;
            shop.world.customers[context_shard(&shop.plan, merged.owner)] = LEADERLESS;
        }
    }
    buffer_close(&row);
    buffer_close(&attached);
    shop_close(&shop);
}

TEST(recommend_rules, without_a_leader_caps_and_exclude_purchased_hold)
{
    struct shop shop;
    struct shopper shopper;
    shop_open(&shop, 1);
    shop_restrict(&shop, &shopper, 30);
    shop_rules(&shop, "{'name': 'c', 'cap': {'impressions': 1, 'window': '3600s'}, "
                      "'when': 'customer.attributes.age > 18'}");
    struct customer_action bought = {.sku_hash = shop.world.hashes[shop.order[3]],
                                     .kind = CUSTOMER_EVENT_PURCHASE};
    const struct customer_impression seen = {shop.world.hashes[shop.order[0]], INT64_MAX};
    shop.world.actions = (struct customer_actions){.actions = &bought, .action_count = 1};
    shop.world.impressions = (struct impression_list){&seen, 1};
    shop.world.customers[0] = LEADERLESS;
    EXPECT_STRING(shop_ask(&shop), "3 4 5 6");
    shop.plan.exclude_purchased = true;
    EXPECT_STRING(shop_ask(&shop), "4 5 6 7");
    EXPECT_EQ(shop.flow.answer.personal, RECOMMEND_PERSONAL_LATE);
    shop.world.context.personalization_withdrawn = shopper.facts.withdrawn = true;
    EXPECT_STRING(shop_ask(&shop), "0 1 2 3");
    shop_close(&shop);
}

TEST(recommend_rules, without_a_leader_restricted_given_items_are_last)
{
    struct shop shop;
    struct shopper shopper;
    shop_open(&shop, 1);
    const uint64_t given[] = {
        shop.world.hashes[shop.order[0]], shop.world.hashes[shop.order[1]],
        shop.world.hashes[shop.order[5]], shop.world.hashes[shop.order[9]]};
    shop_restrict(&shop, &shopper, 16);
    shop.plan.given = given;
    shop.plan.given_count = 4;
    shop.world.customers[0] = LEADERLESS;
    EXPECT(strncmp(shop_ask(&shop), "5 9 ", 4) == 0);
    EXPECT_EQ(shop.flow.answer.items[1].favours, 0);
    shop_close(&shop);
}

TEST(recommend_rules, without_any_replica_personal_exclusions_apply_to_everybody)
{
    struct shop shop;
    struct shopper shopper;
    shop_open(&shop, 3);
    shop_restrict(&shop, &shopper, 30);
    shop.plan.count = 20;
    EXPECT(shop_ask(&shop)[0] == '8' &&
           flow_shows(&shop.flow, shop.world.hashes[shop.order[0]]));
    shop.world.customers[context_shard(&shop.plan, shop.plan.actor)] = DEAD;
    shop.plan.count = 50;
    (void)shop_ask(&shop);
    EXPECT(!flow_shows(&shop.flow, shop.world.hashes[shop.order[0]]));
    EXPECT(flow_shows(&shop.flow, shop.world.hashes[shop.order[3]]));
    EXPECT_EQ(shop.flow.answer.personal, RECOMMEND_PERSONAL_LATE);
    shop_close(&shop);
}

/* --- Preferences and caps ---------------------------------------------------------------------- */

TEST(recommend_rules, a_preference_fetches_its_best_match)
{
    const struct persona persona = {
        .preference_count = 1,
        .preferences = {
            {slice_from_string("a"), PERSONA_PREFER, slice_from_string("brand = far")}}};
    struct buffer row = {0}, attached = {0};
    struct shop shop;
    shop_open_far(&shop, 3);
    persona_encode(&row, &persona);
    encode_bytes(&attached, buffer_slice(&row));
    shop.plan.has_actor = true;
    shop.world.context =
        (struct customer_context){.known = true, .persona = buffer_slice(&attached)};
    EXPECT_STRING(shop_ask(&shop), "0 25 1 2");
    EXPECT_EQ(shop.flow.answer.items[1].favours, 1);
    shop.world.context.personalization_withdrawn = true;
    EXPECT_STRING(shop_ask(&shop), "0 1 2 3");
    buffer_close(&row);
    buffer_close(&attached);
    shop_close(&shop);
}

TEST(recommend_rules, a_cap_counts_impressions_that_name_the_product)
{
    struct shop shop;
    shop_open_far(&shop, 3);
    const struct slice shirt = slice_from_string("shirt");
    for (unsigned i = 0; i < 5; i++) {
        shop.world.sku[shop.order[i]].product_id = shirt;
    }
    uint64_t ids[] = {hash64(shirt, shop.world.map.hash_seed),
                      shop.world.hashes[shop.order[3]]};
    (void)hash_list_sort(ids, 2);
    struct customer_impression seen[] = {{ids[0], WORLD_NOW_MS}, {ids[1], WORLD_NOW_MS}};
    shop.plan.has_actor = true;
    shop.world.context = (struct customer_context){.known = true};
    shop.world.impressions = (struct impression_list){seen, 2};
    shop_rules(&shop, "{'name': 'c', 'cap': {'impressions': 2, 'window': '3600s'}}");
    EXPECT_STRING(shop_ask(&shop), "5 6 7 8");
    for (unsigned i = 0; i < 2; i++) {
        shop.world.impressions = (struct impression_list){&seen[i], 1};
        EXPECT_STRING(shop_ask(&shop), "0 5 6 7");
    }
    shop_close(&shop);
}

/* Places 0 to 4 are sizes of one shirt. */
TEST(recommend_rules, a_cap_counts_the_impressions_of_all_variants)
{
    struct shop shop;
    shop_open_far(&shop, 3);
    for (unsigned i = 0; i < 5; i++) {
        shop.world.sku[shop.order[i]].product_id = slice_from_string("shirt");
    }
    uint64_t sizes[] = {shop.world.hashes[shop.order[0]],
                        shop.world.hashes[shop.order[3]]};
    (void)hash_list_sort(sizes, 2);
    struct customer_impression seen[] = {{sizes[0], WORLD_NOW_MS}, {sizes[1], 1}};
    shop.plan.has_actor = true;
    shop.world.context = (struct customer_context){.known = true};
    shop.world.impressions = (struct impression_list){seen, 2};
    shop_rules(&shop, "{'name': 'c', 'cap': {'impressions': 2, 'window': '3600s'}}");
    EXPECT_STRING(shop_ask(&shop), "0 5 6 7");
    seen[1].at_ms = WORLD_NOW_MS;
    EXPECT_STRING(shop_ask(&shop), "5 6 7 8");
    shop.plan.separate_variants = true;
    EXPECT_STRING(shop_ask(&shop), "0 1 2 3");

    /* Nor does one short answer show more variants than the cap allows. */
    shop.plan.separate_variants = false;
    for (unsigned i = 0; i < shop.world.sku_count; i++) {
        shop.world.stock[i] = shop.world.sku[i].product_id.size > 0;
    }
    shop.world.impressions.count = 0;
    EXPECT_STRING(shop_ask(&shop), "0 1");
    shop.world.impressions.count = 1;
    EXPECT_STRING(shop_ask(&shop), "0");
    shop_close(&shop);
}
