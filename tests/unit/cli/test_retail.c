/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/datasets/import_retail.h"
#include "tests/lib/test.h"
#include "tests/unit/cli/read_rows.h"

#define HEADER "InvoiceNo,StockCode,Description,Quantity,InvoiceDate,UnitPrice,CustomerID"

static struct retail_line last_line;
static enum retail_outcome last_outcome;

static void keep_line(struct row *row, FILE *out)
{
    (void)out;
    last_outcome = retail_line_read(row, &last_line);
}

static const char *read_text(const char *text)
{
    return read_rows(&(struct read_rows){.schema = &retail_schema, .show = keep_line},
                     slice_from_string(text));
}

static enum retail_outcome read_line(const char *invoice, const char *code,
                                     const char *quantity, const char *price,
                                     const char *customer, struct retail_line *out)
{
    char text[256];
    snprintf(text, sizeof text,
             HEADER ",Country\n%s,%s,MUG,%s,2010-12-01 08:26:00,%s,%s,France\n", invoice,
             code, quantity, price, customer);
    (void)read_text(text);
    *out = last_line;
    return last_outcome;
}

TEST(retail, a_sale_is_a_sale)
{
    struct retail_line line;
    EXPECT_EQ(read_line("536365", "85123a", "6", "2.55", "17850.0", &line), RETAIL_SALE);
    EXPECT_STRING(line.sku_id, "85123A");
    EXPECT_STRING(line.customer_id, "17850");
    EXPECT_STRING(line.invoice, "536365");
    EXPECT_EQ(line.quantity, 6);
    EXPECT_EQ(line.price.nanos, 550000000);
    EXPECT_STRING(line.price.currency, "GBP");
}

TEST(retail, a_sale_without_a_customer_is_a_visitors)
{
    struct retail_line line;
    EXPECT_EQ(read_line("536365", "85123A", "6", "2.55", "", &line), RETAIL_SALE);
    EXPECT_STRING(line.customer_id, "");
}

TEST(retail, a_cancellation_is_a_return)
{
    struct retail_line line;
    EXPECT_EQ(read_line("C536379", "22556", "-12", "1.65", "17548.0", &line),
              RETAIL_RETURN);
    EXPECT_EQ(line.quantity, 12);
}

TEST(retail, postage_fees_and_samples_are_no_goods)
{
    static const char *const codes[] = {
        "POST",         "DOT",       "M",    "m", "D",     "S",    "C2",
        "BANK CHARGES", "AMAZONFEE", "CRUK", "B", "23444", "23574"};
    struct retail_line line;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        EXPECT_EQ(read_line("536365", codes[i], "1", "18.00", "17850.0", &line),
                  RETAIL_SKIP);
    }
}

TEST(retail, vouchers_and_branded_goods_are_goods)
{
    static const char *const codes[] = {"gift_0001_20", "DCGS0003", "DCGSSGIRL", "PADS",
                                        "15056BL"};
    struct retail_line line;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        EXPECT_EQ(read_line("536365", codes[i], "1", "8.50", "", &line), RETAIL_SALE);
    }
}

TEST(retail, corrections_are_passed_over)
{
    struct retail_line line;
    EXPECT_EQ(read_line("536589", "21777", "-10", "0.0", "", &line), RETAIL_SKIP);
    EXPECT_EQ(read_line("536414", "22139", "56", "0.0", "", &line), RETAIL_SKIP);
    EXPECT_EQ(read_line("A563186", "B", "1", "-11062.06", "", &line), RETAIL_SKIP);
    EXPECT_EQ(read_line("C536379", "22556", "-12", "1.65", "", &line), RETAIL_SKIP);
}

TEST(retail, a_gift_to_a_customer_counts)
{
    struct retail_line line;
    EXPECT_EQ(read_line("537197", "22841", "1", "0.0", "12647.0", &line), RETAIL_SALE);
}

TEST(retail, what_cannot_be_read_is_bad)
{
    struct retail_line line;
    EXPECT_EQ(read_line("536365", "", "6", "2.55", "17850.0", &line), RETAIL_BAD);
    EXPECT_EQ(read_line("", "85123A", "6", "2.55", "17850.0", &line), RETAIL_BAD);
    EXPECT_EQ(read_line("536365", "85123A", "0", "2.55", "17850.0", &line), RETAIL_BAD);
    EXPECT_EQ(read_line("536365", "85123A", "six", "2.55", "17850.0", &line), RETAIL_BAD);
    EXPECT_EQ(read_line("536365", "85123A", "6", "cheap", "17850.0", &line), RETAIL_BAD);
    EXPECT_EQ(read_line("536365", "85123A", "6", "2.55", "17 850", &line), RETAIL_BAD);
    EXPECT_EQ(read_line("536365", "12345-CODE-OF-MORE-THAN-31-CHARACTERS", "6", "2.55",
                        "17850.0", &line),
              RETAIL_BAD);
}

TEST(retail, a_short_row_is_bad_not_a_crash)
{
    EXPECT(strstr(read_text(HEADER ",Country\n536365,85123A\n"),
                  "2: bad: fewer fields") != NULL);
}

TEST(retail, a_file_without_its_columns_is_not_this_file)
{
    EXPECT(strstr(read_text(HEADER "\n"), "refused: line 1: Country is missing") != NULL);
}
