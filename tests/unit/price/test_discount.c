/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/rng.h"
#include "shard/price/discount.h"
#include "tests/lib/test.h"

#define CENT INT64_C(10000000)

static struct inventory_money money(const char *currency, int64_t nanos)
{
    struct inventory_money made = {.units = nanos / MONEY_NANOS,
                                   .nanos = (int32_t)(nanos % MONEY_NANOS)};
    memcpy(made.currency, currency, strlen(currency) + 1);
    return made;
}

/* In nanos; -1 if the discount does not apply. */
static int64_t offered(struct discount discount, const char *currency, int64_t list)
{
    const struct inventory_money price = money(currency, list),
                                 cost = money("EUR", 700 * CENT + 1);
    const struct unit_price unit = unit_price_of(&price, &cost, 0);
    struct discounted result;
    return discount_fits(&discount, &unit) &&
                   discount_apply(&discount, discount.basis_points, &unit, &result)
               ? (int64_t)result.price
               : -1;
}

TEST(discount, prices_round_to_the_minor_unit_and_a_half_rounds_down)
{
    const struct discount half = {.basis_points = 5000}, tenth = {.basis_points = 1000};
    EXPECT_EQ(offered(half, "EUR", 999 * CENT), 499 * CENT);
    EXPECT_EQ(offered(tenth, "EUR", 999 * CENT), 899 * CENT);   /* 8.991 */
    EXPECT_EQ(offered(tenth, "EUR", 1234 * CENT), 1111 * CENT); /* 11.106 */
    EXPECT_EQ(offered(tenth, "JPY", 99400 * CENT), 89500 * CENT);
    EXPECT_EQ(offered(tenth, "KWD", 123 * CENT), 1107 * CENT / 10);
    EXPECT_EQ(offered(half, "EUR", 4 * CENT / 10), 2 * CENT / 10);
    EXPECT_EQ(offered(tenth, "EUR", CENT), -1); /* nothing is saved */
}

TEST(discount, amounts_and_floors_keep_to_their_currency_and_never_pass_zero_or_list)
{
    struct discount five = {.currency = "EUR", .amount = 500 * CENT};
    EXPECT_EQ(offered(five, "EUR", 1250 * CENT), 750 * CENT);
    EXPECT_EQ(offered(five, "EUR", 300 * CENT), 0);
    EXPECT_EQ(offered(five, "USD", 1250 * CENT), -1);
    EXPECT_EQ(offered(five, "", 0), -1);
    EXPECT_EQ(offered(five, "EUR", 0), -1);
    five.floor = 900 * CENT;
    EXPECT_EQ(offered(five, "EUR", 1250 * CENT), 900 * CENT);
    EXPECT_EQ(offered(five, "EUR", 800 * CENT), -1);
    const struct discount to_cost = {.basis_points = 9000, .floor_is_cost = true};
    EXPECT_EQ(offered(to_cost, "EUR", 1000 * CENT), 701 * CENT);
    EXPECT_EQ(offered(to_cost, "USD", 1000 * CENT), -1);
}

TEST(discount, the_largest_price_does_not_overflow)
{
    const struct inventory_money list = {"EUR", INT64_MAX, 990000000};
    const struct unit_price unit = unit_price_of(&list, &list, 0);
    struct discounted result;
    EXPECT(discount_apply(&(struct discount){0}, 5000, &unit, &result));
    EXPECT_EQ(money_of("EUR", result.price).units, INT64_MAX / 2);
    EXPECT_EQ(money_of("EUR", result.price).nanos, 990000000);
}

TEST(discount, a_competitor_is_matched_only_below_the_list_price_and_above_the_floor)
{
    const struct discount match = {.floor_is_cost = true, .matches_competitor = true};
    const struct inventory_money list = {"EUR", 10, 0}, cost = {"EUR", 7, 0};
    static const int64_t cases[][3] = {/* competitor, basis points, price; in cents */
                                       {900, 0, 900},
                                       {900, 1000, 810},
                                       {1, 0, 700},
                                       {1000, 1000, -1},
                                       {0, 0, -1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct unit_price unit =
            unit_price_of(&list, &cost, (wide_money)cases[i][0] * CENT);
        struct discounted result;
        bool applies = discount_fits(&match, &unit) &&
                       discount_apply(&match, (uint32_t)cases[i][1], &unit, &result);
        EXPECT_EQ(applies ? (int64_t)result.price / CENT : -1, cases[i][2]);
    }
}

TEST(discount, any_result_is_the_nearest_cent_between_floor_and_list)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned i = 0; i < 20000; i++) {
        int64_t list = (int64_t)rng_below(&rng, 5000),
                floor = (int64_t)rng_below(&rng, 2000);
        uint32_t points = 1 + (uint32_t)rng_below(&rng, DISCOUNT_WHOLE);
        int64_t exact = list * (DISCOUNT_WHOLE - points), wanted = exact / DISCOUNT_WHOLE;
        wanted += exact % DISCOUNT_WHOLE > DISCOUNT_WHOLE / 2;
        wanted = wanted < floor ? floor : wanted;
        const struct discount discount = {
            .currency = "EUR", .basis_points = points, .floor = floor * CENT};
        EXPECT_EQ(offered(discount, "EUR", list * CENT),
                  wanted < list ? wanted * CENT : -1);
    }
}

TEST(discount, decimals_are_read_exactly_or_refused)
{
    static const char *const bad[] = {"",    ".5", "5.",    "-1",         "+1", "1e2",
                                      "1,5", "1 ", "1.234", "1000000000", "5%"};
    int64_t value = 0;
    EXPECT(decimal_parse("12.5", 2, &value) && value == 1250);
    EXPECT(decimal_parse("999999999.999999999", 9, &value) &&
           value == 999999999999999999);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT(!decimal_parse(bad[i], 2, &value));
    }
}
