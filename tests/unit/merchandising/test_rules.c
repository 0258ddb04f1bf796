/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "shard/base/rng.h"
#include "shard/merchandising/rule_cache.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

TEST(rules, a_refusal_names_the_field)
{
    static const char *const cases[][2] = {
        {"'items': 'brand = a'", ""},
        {"'boost': 2", ".items"},
        {"'boost': 1, 'items': 'brand = a'", ".boost"},
        {"'bury': 'NaN', 'items': 'brand = a'", ".bury"},
        {"'pin': 0, 'items': 'brand = a'", ".pin"},
        {"'exclude': false, 'items': 'brand = a'", ".exclude"},
        {"'cap': {'impressions': 1}", ".cap.window"},
        {"'cap': {'window': '1s'}", ".cap.impressions"},
        {"'items': 'context.hour = 1'", ".items"},
        {"'when': 'brand = a'", ".when"},
        {"'placements': ['new', 'old']", ".placements[1]"},
        {"'segments': ['vip']", ".segments[0]"},
        {"'schedule': {'days': ['mon', 'Tue']}", ".schedule.days[1]"},
        {"'schedule': {'from': '24:00'}", ".schedule.from"},
        {"'schedule': {'startTime': '2030-01-02T00:00:00Z', 'endTime': "
         "'2030-01-01T00:00:00Z'}",
         ".schedule.end_time"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct problem problem;
        char text[256];
        (void)snprintf(text, sizeof text, "{'rules': [{'name': 'r', %s}]}", cases[i][0]);
        EXPECT(document_from_json(text, &problem) == NULL);
        (void)snprintf(text, sizeof text, "spec.rules[0]%s", cases[i][1]);
        EXPECT_STRING(problem.field, text);
    }
}

TEST(rule_index, finds_what_testing_every_rule_finds)
{
    static const char *const tests[] = {
        "brand = a",           "brand = 7",        "brand != a",
        "category : b",        "category = 7",     "sku_id = a",
        "product_id = b",      "attributes.x = a", "attributes.x = 7",
        "attributes.x = true", "attributes.y : a", "stock.available > 1"};
    static const char *const texts[] = {"a", "b", "7", "ab"};
    static char json[16384];
    enum {
        TESTS = sizeof tests / sizeof tests[0],
        RULES = 130
    };
    struct rule_set all = {0};
    struct problem problem;
    struct visit visit = {0};
    struct rng rng;
    size_t size = 0;
    rng_init(&rng, 1);
    for (unsigned i = 0; i < RULES; i++) {
        const char *a = tests[rng_below(&rng, TESTS)], *b = tests[rng_below(&rng, TESTS)];
        const char *c = tests[rng_below(&rng, TESTS)];
        size += (size_t)snprintf(
            json + size, sizeof json - size,
            "%s{'name': 'r%u', 'boost': 2, 'items': '%s(%s %s %s) %s %s'}%s",
            i == 0 ? "{'rules': [" : ",", i, i % 5 == 0 ? "NOT " : "", a,
            i % 2 ? "AND" : "OR", b, i % 3 ? "OR" : "AND", c, i + 1 == RULES ? "]}" : "");
        rule_set_add(&all, i);
    }
    const struct merchandising *document = document_from_json(json, &problem);
    for (unsigned round = 0; round < 300; round++) {
        struct slice values[5];
        uint16_t found[RULES];
        uint32_t next = 0;
        for (unsigned i = 0; i < 5; i++) {
            values[i] = slice_from_string(texts[rng_below(&rng, 4)]);
        }
        const struct inventory_attribute attribute = {
            slice_from_string(round % 2 ? "x" : "y"),
            INVENTORY_ATTRIBUTE_TEXT + round % 3, values[4], 7};
        const struct inventory_sku sku = {.sku_id = values[0],
                                          .product_id = values[1],
                                          .brand = values[2],
                                          .categories = values + 3,
                                          .category_count = 2,
                                          .attributes = &attribute,
                                          .attribute_count = 1};
        visit_set_item(&visit, &sku, (int64_t)rng_below(&rng, 4));
        uint32_t count = rules_match(document->rules, &all, &visit, &sku, found);
        for (uint32_t i = 0; i < RULES; i++) {
            if (condition_match(document->rules->entries[i].items, &visit, &sku)) {
                EXPECT(next < count && found[next++] == i);
            }
        }
        EXPECT_EQ(next, count);
    }
    merchandising_unpin(document);
}

static uint32_t matches_cached(struct rule_cache *cache, const struct rule_match *match,
                               int64_t stock)
{
    struct rule_match stocked = *match;
    struct visit visit = {0};
    uint16_t found[RULES_MAX], wanted[RULES_MAX];
    visit_set_item(&visit, match->sku, stock);
    stocked.visit = &visit;
    uint32_t count = rule_cache_match(cache, &stocked, found);
    EXPECT_EQ(count, rules_match(match->document->rules, match->set, &visit, match->sku,
                                 wanted));
    EXPECT(memcmp(found, wanted, count * sizeof *found) == 0);
    return count;
}

TEST(rule_cache, follows_the_stock_the_sku_the_selection_and_the_document)
{
    static struct rule_cache cache;
    static char json[8192];
    struct inventory_sku sku = {.price = {"EUR", 3, 0}, .etag = 1};
    struct rule_set set = {0};
    struct problem problem;
    size_t size = 0;
    for (unsigned i = 0; i < 70; i++) {
        size += (size_t)snprintf(json + size, sizeof json - size,
                                 "%s{'name': 'r%u', 'boost': 2, 'items': '%s > %u'}%s",
                                 i == 0 ? "{'rules': [" : ",", i,
                                 i % 2 ? "price" : "stock.available", (69 - i) / 2,
                                 i == 69 ? "]}" : "");
        rule_set_add(&set, i);
    }
    const struct merchandising *document = document_from_json(json, &problem);
    struct rule_match match = {
        .document = document, .set = &set, .sku_hash = 5, .sku = &sku};
    EXPECT_EQ(matches_cached(&cache, &match, 0), 3);
    EXPECT_EQ(matches_cached(&cache, &match, 10), 13);
    for (sku.etag = 2; sku.etag < 40; sku.etag++) {
        sku.price.units = 40 - (int64_t)sku.etag;
        EXPECT(matches_cached(&cache, &match, 1) > 1);
    }
    sku.price.units = 4;
    EXPECT_EQ(matches_cached(&cache, &match, 0), 4);
    set.words[1] = 0;
    EXPECT_EQ(matches_cached(&cache, &match, 0), 1);
    const struct merchandising *other = document_from_json(
        "{'rules': [{'name': 'r', 'boost': 2, 'items': 'price = 4'}]}", &problem);
    const struct merchandising next = {.version = 2, .rules = other->rules};
    set = (struct rule_set){{1}};
    match.document = &next;
    EXPECT_EQ(matches_cached(&cache, &match, 0), 1);
    merchandising_unpin(other);
    merchandising_unpin(document);
}
