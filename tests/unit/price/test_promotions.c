/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "shard/merchandising/promotions.h"
#include "shard/merchandising/sale_watch.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

#define NOON_MS INT64_C(1798200000000) /* Friday 2026-12-25 12:00 UTC */
#define DAY_MS  INT64_C(86400000)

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
    int64_t expire_ms;
};

/* The name of the promotion that prices a mug of 10 EUR; "" for none. */
static struct slice winner(const char *promotions, struct shopper shopper)
{
    static char name[80];
    const struct inventory_sku mug = {.sku_id = slice_from_string("MUG"),
                                      .brand = slice_from_string("acme"),
                                      .price = {"EUR", 10, 0},
                                      .create_ms = NOON_MS - 45 * DAY_MS};
    struct problem problem;
    struct visit visit;
    const struct merchandising *document = compiled(promotions, &problem);
    EXPECT(document != NULL);
    visit_init(&visit, document, &(struct visit_context){0}, NOON_MS);
    visit.shopper_known = shopper.consents;
    const struct priced_item item = {&mug, shopper.available, shopper.expire_ms, false};
    const struct promotion_set open =
        promotions_open(document->promotions, &visit, shopper.is_customer);
    struct offer offer = promotions_best(document->promotions, &open, &visit, &item);
    EXPECT(snprintf(name, sizeof name, "%s",
                    offer.promotion != NULL ? offer.promotion->name : "") >= 0);
    merchandising_unpin(document);
    return slice_from_string(name);
}

#define EXPECT_WINNER(promotions, shopper, name)                                         \
    EXPECT_SLICE(winner(promotions, shopper), slice_from_string(name))

static const struct shopper GUEST = {0}, MEMBER = {.is_customer = true, .consents = true};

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

TEST(promotions, an_untracked_sku_is_not_overstocked)
{
    EXPECT_WINNER("{'name': 'a', 'percent': '40', 'items': 'stock.available > 100'}",
                  ((struct shopper){.available = INT64_MAX}), "");
}

TEST(promotions, an_item_gets_its_deepest_markdown_step)
{
    const char *steps = "{'name': 'steps', 'steps': [{'items': 'stock.days_to_expiry <= "
                        "1', 'percent': '50'}, "
                        "{'items': 'age_days >= 45', 'percent': '10'}, {'items': "
                        "'age_days > 45', 'percent': '90'}]}, "
                        "{'name': 'flat', 'percent': '20'}";
    EXPECT_WINNER(steps, GUEST, "flat");
    EXPECT_WINNER(steps, ((struct shopper){.expire_ms = NOON_MS + DAY_MS}), "steps");
    EXPECT_WINNER(steps, ((struct shopper){.expire_ms = NOON_MS + DAY_MS + 1}), "flat");
    EXPECT_WINNER(
        "{'name': 'a', 'steps': [{'items': 'age_days >= 45', 'percent': '10'}]}", GUEST,
        "a");
    EXPECT_WINNER("{'name': 'a', 'steps': [{'items': 'stock.days_of_cover >= 0', "
                  "'percent': '10'}]}",
                  GUEST, "");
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
        {", 'percent': '5', 'limit_units': 0", ".limit_units"},
        {", 'match_competitor': true", ".match_competitor"},
        {", 'steps': [{'percent': '5'}]", ".steps[0].items"},
        {", 'steps': [{'items': 'age_days > 1'}]", ".steps[0].percent"},
        {", 'percent': '5', 'buy': 2", ".buy"},
        {", 'percent': '5', 'min_subtotal': '50'", ".min_subtotal"},
        {", 'percent': '5', 'qualifying_items': 'brand = a'", ".qualifying_items"},
        {", 'order_amount': '1.005', 'currency': 'EUR'", ".order_amount"},
        {", 'order_amount': '1', 'currency': 'EUR', 'limit_units': 3", ".order_amount"},
        {", 'percent': '5', 'codes': ['A B C']", ".codes[0]"},
        {", 'percent': '5', 'code_prefix': 'vip'", ".code_prefix"},
        {", 'percent': '5', 'code_prefix': 'VIP', 'revoked_codes': ['x']",
         ".revoked_codes[0]"},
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

/* The time that is sampled at 12:10, for a sale from 12:00 to 12:01 in a document that no pass has seen. */
static int64_t first_sampled_ms(int64_t effective_ms)
{
    struct problem problem;
    const struct merchandising *document =
        compiled("{'name': 'a', 'percent': '40', 'schedule': {'start_time': "
                 "'2026-12-25T12:00:00Z', 'end_time': '2026-12-25T12:01:00Z'}}",
                 &problem);
    EXPECT(document != NULL);
    const struct merchandising next = {.version = 2,
                                       .effective_ms = effective_ms,
                                       .spec = document->spec,
                                       .promotions = document->promotions};
    const struct sale_watch watch = {.last = {.version = 1, .at_ms = NOON_MS - DAY_MS}};
    int64_t at_ms = sale_watch_plan(&watch, &next, NOON_MS + 600000).at_ms;
    merchandising_unpin(document);
    return at_ms;
}

TEST(sale_watch, a_sale_that_ends_before_the_first_pass_of_its_document_is_sampled)
{
    EXPECT_EQ(first_sampled_ms(NOON_MS - 2000), NOON_MS);
    EXPECT_EQ(first_sampled_ms(NOON_MS + 30000), NOON_MS + 30000);
    EXPECT_EQ(first_sampled_ms(NOON_MS + 60000), NOON_MS + 600000); /* it never applied */
}
