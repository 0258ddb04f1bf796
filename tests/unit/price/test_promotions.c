/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "shard/merchandising/promotions.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

#define NOON_MS INT64_C(1798200000000) /* Friday 2026-12-25 12:00 UTC */

static const struct merchandising *compiled(const char *promotions,
                                            struct problem *problem)
{
    char json[2048];
    EXPECT(snprintf(json, sizeof json, "{'promotions': [%s]}", promotions) > 0);
    return document_from_json(json, problem);
}

struct shopper {
    bool is_customer;
    bool consents;
    int64_t available;
};

/* The name of the promotion that prices a mug of 10 EUR; "" for none. */
static struct slice winner(const char *promotions, struct shopper shopper)
{
    static char name[80];
    const struct inventory_sku mug = {.sku_id = slice_from_string("MUG"),
                                      .brand = slice_from_string("acme"),
                                      .price = {"EUR", 10, 0}};
    struct problem problem;
    struct visit visit;
    const struct merchandising *document = compiled(promotions, &problem);
    EXPECT(document != NULL);
    visit_init(&visit, document, &(struct visit_context){0}, NOON_MS);
    visit.shopper_known = shopper.consents;
    visit_set_item(&visit, &mug, shopper.available);
    uint64_t open = promotions_open(document->promotions, &visit, shopper.is_customer);
    struct offer offer = promotions_best(document->promotions, open, &visit, &mug);
    EXPECT(snprintf(name, sizeof name, "%s",
                    offer.promotion != NULL ? offer.promotion->name : "") >= 0);
    merchandising_unpin(document);
    return slice_from_string(name);
}

#define EXPECT_WINNER(promotions, shopper, name)                                         \
    EXPECT_SLICE(winner(promotions, shopper), slice_from_string(name))

static const struct shopper GUEST = {0}, MEMBER = {true, true, 0};

TEST(promotions, the_lowest_price_wins_and_then_the_first)
{
    EXPECT_WINNER("{'name': 'a', 'percent': '10'}, {'name': 'b', 'amount': '2', "
                  "'currency': 'EUR'}, {'name': 'c', 'percent': '20'}",
                  GUEST, "b");
    EXPECT_WINNER("{'name': 'a', 'percent': '90', 'floor': '9.5', 'currency': 'EUR'}, "
                  "{'name': 'b', 'percent': '10'}",
                  GUEST, "b");
}

TEST(promotions, items_stock_and_schedule_must_all_hold)
{
    const char *overstock =
        "{'name': 'a', 'percent': '5', 'items': 'brand = acme AND stock.available > 99'}";
    EXPECT_WINNER(overstock, ((struct shopper){.available = 100}), "a");
    EXPECT_WINNER(overstock, ((struct shopper){.available = 99}), "");
    EXPECT_WINNER("{'name': 'a', 'percent': '9', 'schedule': {'days': ['sat']}}, "
                  "{'name': 'b', 'percent': '5', 'schedule': {'days': ['fri']}}",
                  GUEST, "b");
}

TEST(promotions, a_personalized_one_needs_consent_and_loses_a_tie)
{
    const char *personal =
        "{'name': 'a', 'percent': '5', 'when': 'NOT customer.funnel_stage = CART'}";
    EXPECT_WINNER(personal, MEMBER, "a");
    EXPECT_WINNER(personal, ((struct shopper){.is_customer = true}), "");
    EXPECT_WINNER(
        "{'name': 'a', 'percent': '5', 'when': 'NOT customer.funnel_stage = CART'}, "
        "{'name': 'b', 'percent': '5'}",
        MEMBER, "b");
}

TEST(promotions, a_limit_per_customer_needs_a_customer)
{
    const char *once = "{'name': 'a', 'percent': '5', 'limit_per_customer': 1}";
    EXPECT_WINNER(once, GUEST, "");
    EXPECT_WINNER(once, MEMBER, "a");
}

TEST(promotions, a_bad_entry_is_refused_with_its_field)
{
    static const char *const cases[][2] = {
        {"", ""},
        {", 'percent': '5', 'amount': '1'", ""},
        {", 'percent': '100.01'", ".percent"},
        {", 'percent': '0'", ".percent"},
        {", 'amount': '-1', 'currency': 'EUR'", ".amount"},
        {", 'amount': '1'", ".amount"},
        {", 'amount': '1', 'currency': 'eur'", ".currency"},
        {", 'amount': '1', 'currency': 'EURO'", ".currency"},
        {", 'percent': '5', 'floor': '2'", ".floor"},
        {", 'percent': '5', 'floor': 'low'", ".floor"},
        {", 'percent': '5', 'items': 'context.device = tv'", ".items"},
        {", 'percent': '5', 'limit_total': 0", ".limit_total"},
        {", 'percent': '5', 'limit_per_customer': 0", ".limit_per_customer"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char entry[128], field[64];
        struct problem problem;
        EXPECT(snprintf(entry, sizeof entry, "{'name': 'a'%s}", cases[i][0]) > 0);
        EXPECT(snprintf(field, sizeof field, "spec.promotions[0]%s", cases[i][1]) > 0);
        EXPECT(compiled(entry, &problem) == NULL);
        EXPECT_STRING(problem.field, field);
    }
}
