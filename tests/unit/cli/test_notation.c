/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/text.h"
#include "client/cli/reader/notation.h"
#include "tests/lib/test.h"

/* "1299.50 EUR", "1299.50", "ambiguous" or "invalid". */
static const char *amount(struct notation *notation, const char *text)
{
    static char shown[TEXT_MONEY_BYTES + 8];
    char number[TEXT_MONEY_BYTES];
    struct souk_money money = {.units = 0}, bare;
    enum notation_result result = notation_amount(notation, text, &money);
    if (result != NOTATION_OK) {
        return result == NOTATION_AMBIGUOUS ? "ambiguous" : "invalid";
    }
    bare = money;
    memcpy(bare.currency, "XXX", 4);
    text_money_format(&bare, number);
    snprintf(shown, sizeof shown, "%s%s%s", number, money.currency[0] != '\0' ? " " : "",
             money.currency);
    return shown;
}

static const char *moment(struct notation *notation, const char *text)
{
    static char shown[TEXT_TIME_BYTES];
    int64_t ms = 0;
    enum notation_result result = notation_time(notation, text, &ms);
    if (result != NOTATION_OK) {
        return result == NOTATION_AMBIGUOUS ? "ambiguous" : "invalid";
    }
    text_time_format(ms, shown);
    return shown;
}

TEST(notation, reads_an_amount_that_has_one_meaning)
{
    static const char *const cases[][2] = {{"12,5", "12.50"},
                                           {"5.0000", "5.00"},
                                           {"0,125", "0.125"},
                                           {".5", "0.50"},
                                           {"1234.567", "1234.567"},
                                           {"1.299,50", "1299.50"},
                                           {"1,299.50", "1299.50"},
                                           {"1.000.000", "1000000.00"},
                                           {"1'299.50", "1299.50"},
                                           {"1\u00a0299,5 \u20ac", "1299.50 EUR"},
                                           {"USD 31.90", "31.90 USD"},
                                           {"31.90 eur", "31.90 EUR"},
                                           {"$7", "7.00"},
                                           {"-\u00a32", "-2.00 GBP"},
                                           {"1.2995E+03", "1299.50"},
                                           {"255e-2", "2.55"},
                                           {"19.989999999999998", "19.99"},
                                           {"1.299", "ambiguous"},
                                           {"12,000", "ambiguous"},
                                           {"1,29,9", "invalid"},
                                           {"1.2.3", "invalid"},
                                           {"12 34", "invalid"},
                                           {"1.299,5,0", "invalid"},
                                           {"5.", "invalid"},
                                           {"NaN", "invalid"},
                                           {"1e400", "invalid"},
                                           {"about 5", "invalid"},
                                           {"5 kg", "invalid"},
                                           {"EUR", "invalid"},
                                           {"", "invalid"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_STRING(amount(&(struct notation){.stated = 0}, cases[i][0]), cases[i][1]);
    }
}

TEST(notation, settles_three_digits_after_a_mark_by_option_or_by_the_other_values)
{
    struct notation notation = {.stated = NOTATION_COMMA};
    EXPECT_STRING(amount(&notation, "1.299"), "1299.00");
    EXPECT_STRING(amount(&notation, "2.55"), "invalid");
    notation = (struct notation){.stated = 0};
    EXPECT_STRING(amount(&notation, "1.299"), "ambiguous");
    EXPECT_STRING(amount(&notation, "12,50"), "12.50");
    EXPECT(notation_learn(&notation));
    EXPECT_STRING(amount(&notation, "1.299"), "1299.00");
    EXPECT_STRING(amount(&notation, "2.55"), "2.55");
    EXPECT(notation_learn(&notation));
    EXPECT_STRING(amount(&notation, "1.299"), "ambiguous");
}

TEST(notation, a_comma_separated_file_has_decimal_points_unless_it_shows_otherwise)
{
    struct notation notation = {.point_usual = true};
    EXPECT_STRING(amount(&notation, "1.299"), "1.299");
    EXPECT_STRING(amount(&notation, "12,50"), "12.50");
    EXPECT(notation_learn(&notation));
    EXPECT_STRING(amount(&notation, "1.299"), "ambiguous");
}

TEST(notation, reads_one_instant_in_many_forms)
{
    static const char *const forms[] = {"2025-03-14T20:05:00+00:00",
                                        "2025-03-14t20:05:00z",
                                        "2025-03-15T01:35:00+05:30",
                                        "2025-03-14 15:05:00 -0500",
                                        "2025-03-14 22:05:00+02",
                                        "2025-03-14 21:05:00 +0100 CET",
                                        "2025-03-14 20:05:00 UTC",
                                        "2025/3/14 20:05",
                                        "14.03.2025 20:05",
                                        "14/03/2025 20:05:00",
                                        "3/14/25, 8:05 PM",
                                        "14 Mar 2025 20:05",
                                        "March 14, 2025 8:05 pm",
                                        "Fri, 14 Mar 2025 20:05:00 GMT",
                                        "1741982700",
                                        "1741982700.0",
                                        "1741982700000",
                                        "1741982700000000"};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        EXPECT_STRING(moment(&(struct notation){.stated = 0}, forms[i]),
                      "2025-03-14T20:05:00Z");
    }
}

TEST(notation, refuses_what_is_no_time_or_could_be_another)
{
    static const char *const wrong[] = {"45730",
                                        "2025-02-30",
                                        "2025-03-14T25:00",
                                        "2025-03-14 08:00 CST",
                                        "13/13/2025",
                                        "2025-03-14T08:00+24:00",
                                        "25-03-14",
                                        "202503142005",
                                        "3/14/25 13:00 PM",
                                        "soon",
                                        ""};
    struct notation notation = {.stated = 0};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        EXPECT_STRING(moment(&(struct notation){.stated = 0}, wrong[i]), "invalid");
    }
    EXPECT_STRING(moment(&notation, "03/04/2025"), "ambiguous");
    EXPECT_STRING(moment(&notation, "25/04/2025"), "2025-04-25T00:00:00Z");
    EXPECT(notation_learn(&notation));
    EXPECT_STRING(moment(&notation, "03/04/2025"), "2025-04-03T00:00:00Z");
    notation.stated = NOTATION_MONTH_FIRST;
    EXPECT_STRING(moment(&notation, "03/04/2025"), "2025-03-04T00:00:00Z");
}
