/* SPDX-License-Identifier: Apache-2.0 */
/* Margin and days of cover. */
#include <stdio.h>

#include "shard/merchandising/rules.h"
#include "shard/merchandising/steering.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

static bool meets(const char *text, struct inventory_money price,
                  struct inventory_money cost)
{
    const struct inventory_sku sku = {.price = price, .cost = cost};
    char json[256];
    struct problem problem;
    struct visit visit;
    (void)snprintf(json, sizeof json,
                   "{'rules': [{'name': 'r', 'boost': 2, 'items': '%s'}]}", text);
    const struct merchandising *document = document_from_json(json, &problem);
    EXPECT(document->level_3_field != NULL);
    visit_init(&visit, document, &(struct visit_context){0}, 0);
    visit_set_item(&visit, &sku, 1);
    bool match = condition_match(document->rules->entries[0].items, &visit, &sku);
    merchandising_unpin(document);
    return match;
}

#define EUR(units, nanos) ((struct inventory_money){"EUR", units, nanos})

TEST(margin, is_exact_and_needs_a_cost_in_the_currency_of_the_price)
{
    EXPECT(
        meets("margin = 7.5 AND margin_percent = 37.5", EUR(20, 0), EUR(12, 500000000)));
    EXPECT(meets("margin = -0.5 AND margin_percent = -25", EUR(2, 0), EUR(2, 500000000)));
    EXPECT(meets("margin_percent = 33.333333333", EUR(3, 0), EUR(2, 0)));
    EXPECT(meets("margin_percent = 100", EUR(INT64_MAX, 999999999), EUR(0, 0)));
    EXPECT(meets("margin_percent < -1000000", EUR(0, 1), EUR(INT64_MAX, 0)));
    EXPECT(meets("margin = -1 AND NOT margin_percent:*", EUR(0, 0), EUR(1, 0)));
    EXPECT(!meets("margin:*", EUR(2, 0), (struct inventory_money){"USD", 1, 0}));
    EXPECT(!meets("margin_percent:*", EUR(2, 0), (struct inventory_money){0}));
    EXPECT(!meets("stock.days_of_cover:*", EUR(2, 0), EUR(1, 0)));
}

TEST(cover, is_stock_over_demand_up_to_a_limit)
{
    struct filter_fact cover = item_facts_cover(10, 4 * (int64_t)ITEM_DEMAND_ONE);
    EXPECT(cover.units == 2 && cover.nanos == 500000000);
    EXPECT_EQ(item_facts_cover(1, 0).units, ITEM_COVER_DAYS_MAX);
    EXPECT_EQ(item_facts_cover(INT64_MAX, 1).units, ITEM_COVER_DAYS_MAX);
    EXPECT_EQ(item_facts_cover(0, 0).units, 0);
    EXPECT(!item_facts_cover(5, ITEM_DEMAND_UNKNOWN).present);
}

/* Place 1 supplies 2 and 3, and its demand includes theirs. */
TEST(demand_table, counts_each_location_once)
{
    static const struct demand_level levels[] = {
        {1, 70, DEMAND_NO_SUPPLIER}, {2, 20, 0}, {3, 40, 0}, {4, 5, DEMAND_NO_SUPPLIER}};
    static const uint64_t places[] = {1, 2, 3, 9};
    uint64_t plenty[DEMAND_TABLE_PLENTY_MAX];
    struct demand_table *table = demand_table_new(UINT64_MAX);
    for (uint64_t sku = 1; sku <= 3000; sku++) {
        demand_table_add(table, sku, sku == 7 ? 1 : 0, levels, 4);
    }
    demand_table_finish(table);
    EXPECT_EQ(demand_table_daily(table, 5, (struct demand_places){0}), 75);
    EXPECT_EQ(demand_table_daily(table, 5, (struct demand_places){places, 2}), 70);
    EXPECT_EQ(demand_table_daily(table, 5, (struct demand_places){places + 1, 3}), 60);
    EXPECT_EQ(demand_table_daily(table, 5, (struct demand_places){places + 3, 1}),
              ITEM_DEMAND_UNKNOWN);
    EXPECT_EQ(demand_table_daily(table, 3001, (struct demand_places){0}),
              ITEM_DEMAND_UNKNOWN);
    EXPECT_EQ(demand_table_plenty(table, plenty), DEMAND_TABLE_PLENTY_MAX);
    EXPECT_EQ(plenty[0], 7);
    demand_table_free(table);
}

TEST(demand_table, stays_within_its_bytes)
{
    static const struct demand_level level = {1, 70, DEMAND_NO_SUPPLIER};
    const uint64_t bytes_max = 100000;
    struct demand_table *table = demand_table_new(bytes_max);
    const uint64_t empty_bytes = demand_table_bytes(table);
    uint64_t added = 0;
    while (added < bytes_max && demand_table_add(table, added + 1, 0, &level, 1)) {
        added++;
    }
    EXPECT_EQ(added, (bytes_max - empty_bytes) / 40);
    EXPECT_EQ(demand_table_bytes(table), empty_bytes + added * 40);
    EXPECT_EQ(demand_table_daily(table, added, (struct demand_places){0}), 70);
    EXPECT_EQ(demand_table_daily(table, added + 1, (struct demand_places){0}),
              ITEM_DEMAND_UNKNOWN);
    demand_table_free(table);
}

TEST(cover, a_refusal_names_the_field)
{
    static const char *const cases[][2] = {
        {"{'placements': [{'name': 'a', 'extends': 'new', 'steering': {}}]}",
         "spec.placements[0].steering.max_relevance_loss"},
        {"{'placements': [{'name': 'a', 'extends': 'new', 'steering': "
         "{'maxRelevanceLoss': 0.1, 'lowCoverDays': 60}}]}",
         "spec.placements[0].steering.high_cover_days"},
        {"{'rules': [{'name': 'a', 'boost': 2, 'items': 'stock.days_to_expiry > 9'}]}",
         "spec.rules[0].items"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct problem problem;
        EXPECT(document_from_json(cases[i][0], &problem) == NULL);
        EXPECT_STRING(problem.field, cases[i][1]);
    }
}
