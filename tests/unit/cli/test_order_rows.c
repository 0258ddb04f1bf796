/* SPDX-License-Identifier: Apache-2.0 */
/* How the rows of a file become one order. */
#include <string.h>

#include "client/cli/import/order_join.h"
#include "client/cli/reader/file_reader.h"
#include "tests/lib/test.h"

struct collected_rows {
    struct order_row rows[8];
    size_t count;
    uint32_t file;
};

static bool collect_order_row(void *context, struct row *row)
{
    struct collected_rows *all = context;
    order_row_read(&(struct order_defaults){.source = "web"}, row,
                   &all->rows[all->count]);
    all->rows[all->count++].facts.file = all->file;
    return true;
}

/* Whether the order's JSON, with ' for ", or else its problem contains `wanted`. A form feed separates files. */
static bool joined_has(const char *files, const char *wanted)
{
    struct collected_rows all = {.count = 0};
    struct joined_order order;
    struct problem problem;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (struct slice text; schema_next(&files, '\f', &text); all.file++) {
        struct file_reader *reader =
            file_reader_new(&order_schema, &(struct reader_options){.rule_count = 0});
        file_reader_begin(reader, &(struct reader_pass){.row = collect_order_row,
                                                        .context = &all,
                                                        .arena = &arena});
        EXPECT_EQ(file_reader_feed(reader, text, &problem), STATUS_OK);
        EXPECT_EQ(file_reader_end(reader, &problem), STATUS_OK);
        file_reader_free(reader);
    }
    char *text = arena_string(
        &arena, order_join(all.rows, all.count, &arena, &order, &problem) == STATUS_OK
                    ? order.json
                    : problem.message);
    for (char *at = strchr(text, '"'); at != NULL; at = strchr(at, '"')) {
        *at = '\'';
    }
    const bool found = strstr(text, wanted) != NULL;
    if (!found) {
        (void)fprintf(stderr, "got: %s\n", text);
    }
    arena_close(&arena);
    return found;
}

#define PRICED_LINE "order,sku,qty,price,total,currency\n1,A,"
#define EXPORT_HEAD                                                                      \
    "hold_id,line,line_count,sku_id,quantity,granted,shipped,line_id,kit_line_id,"       \
    "total\n"

TEST(order_rows, a_line_is_paid_its_total_or_its_rounded_unit_price)
{
    EXPECT(joined_has(PRICED_LINE "3,0.335,,EUR\n", "'units':1,'nanos':10000000}"));
    EXPECT(joined_has(PRICED_LINE "3,10.5,,JPY\n", "'units':32}"));
    EXPECT(joined_has(PRICED_LINE "3,3.33,10,EUR\n", "'units':10}"));
    EXPECT(joined_has(PRICED_LINE "3,5,0,EUR\n", "'total':{'currency':'EUR'}"));
    EXPECT(joined_has(PRICED_LINE "3,5,40,EUR\n", "may be the whole order's"));
    EXPECT(joined_has(PRICED_LINE "3,5,,\n", "currency: is missing"));
    EXPECT(
        joined_has(PRICED_LINE "3,-5,,EUR\n", "'refund':{'currency':'EUR','units':15}"));
    EXPECT(joined_has(PRICED_LINE "999999999999,999999999999,,EUR\n", "too large"));
}

TEST(order_rows, the_rows_must_agree_and_be_complete)
{
    EXPECT(joined_has("order,sku,qty,customer\n1,A,1,guest\n1,B,1,a\\b\n",
                      "'version':1,'buyer':{'customer_id':'a\\\\b'}"));
    EXPECT(joined_has("order,sku,qty,customer\n1,A,1,ann\n1,B,1,ben\n",
                      "customer_id: differs"));
    EXPECT(joined_has("order,sku,qty,version\n1,A,1,1\n1,B,1,2\n", "version: differs"));
    EXPECT(joined_has("order,sku,qty,line_count\n1,A,1,2\n", "the files have 1"));
    EXPECT(joined_has("order,sku,qty\n1,A,1\n\forder,sku,qty\n1,A,1\n", "two files"));
    EXPECT(joined_has("order,sku,qty\n1,A,1\n\f{\"order\":1,\"lines\":[{}]}\n",
                      "two forms"));
    EXPECT(joined_has("order,sku,qty,source\n1,A,1,till\n", "differs from --source"));
}

TEST(order_rows, a_reformatted_number_makes_no_second_order)
{
    EXPECT(joined_has("order,sku,qty\n1001.0,A,1\n", "formatted number"));
    EXPECT(joined_has("order;sku;qty\n1,001;A;1\n", "formatted number"));
    EXPECT(joined_has("order,sku,qty\n1001.1,A,1\n", "'order_number':'1001.1'"));
}

TEST(order_rows, a_version_may_be_a_time_and_a_whole_order_gets_none)
{
    EXPECT(joined_has("order,sku,qty,version\n1,A,1,2025-01-01 00:00:01\n",
                      "'version':1735689601000,"));
    EXPECT(joined_has(
        "{\"orderNumber\":\"1\",\"location_id\":\"a\",\"lines\":[{},{\"locationId\":"
        "\"b\"}]}\n",
        "'order_number':'1','lines':[{'location_id':'a'},{'locationId':'b'}]"));
}

TEST(order_rows, an_export_gives_the_granted_units_of_its_later_rows)
{
    EXPECT(joined_has(
        EXPORT_HEAD "h,0,1,A,5,2,,1,,9\nh,0,1,A,5,2,2,1,,9\n",
        "{'hold_id':'h','lines':[{'sku_id':'A','line_id':1,'quantity':2,'shipped':2}]}"));
}

TEST(order_rows, an_exported_part_stays_with_its_own_kit)
{
    EXPECT(joined_has(
        EXPORT_HEAD
        "h,0,4,K,1,1,,1,,\nh,1,4,K,2,2,,2,,\nh,2,4,P,3,3,,3,1,\nh,3,4,P,6,6,,4,2,\n",
        "'P','line_id':3,'quantity':3},{'sku_id':'K','line_id':2,'quantity':2},{'sku_id':"
        "'P','line_id':4,'quantity':6}]"));
}
