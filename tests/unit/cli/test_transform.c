/* SPDX-License-Identifier: Apache-2.0 */
/* Envelopes, lists, filters and record ids, through the file reader. */
#include <string.h>

#include "client/cli/import/import_record.h"
#include "client/cli/import/stream_rows.h"
#include "tests/lib/test.h"
#include "tests/unit/cli/read_rows.h"

/* The text has ' in place of ". The result has no warnings, and a message ends at its first ; or ,. */
static const char *read_json(const struct read_rows *how, const char *text)
{
    static char json[2048], result[2048];
    size_t size = 0;
    for (; text[size] != '\0'; size++) {
        json[size] = (char)(text[size] == '\'' ? '"' : text[size]);
    }
    const char *line = read_rows(how, slice_of(json, size));
    result[0] = '\0';
    for (size = 0; *line != '\0' && *line != 'w'; line += strcspn(line, "\n") + 1) {
        size += (size_t)snprintf(result + size, sizeof result - size, "%.*s\n",
                                 (int)strcspn(line, ";,\n"), line);
    }
    return result;
}

TEST(transform, a_change_event_leaves_nothing_of_a_deleted_row_for_sale)
{
    EXPECT_STRING(read_json(&(struct read_rows){.schema = &stream_rows_schema},
                            "{'op':'d','before':{'sku':'A','quantity':40,'time':'2020-01-"
                            "01'},'ts_ms':1740000000000}\n"
                            "{'op':'u','before':{'sku':'A','quantity':5},'after':{'sku':'"
                            "B','quantity':6}}\n"
                            "{'sku':'A','quantity':40,'__deleted':'true'}\n"
                            "{'op':'u','after':{'sku':'A','quantity':-1}}\n"),
                  "1: A|0|1740000000000\n"
                  "2: A|0\n"
                  "2: B|6\n"
                  "3: A|0\n"
                  "4: A|0\n");
    EXPECT_STRING(read_json(&(struct read_rows){.schema = import_schema(IMPORT_PRICES)},
                            "{'op':'d','before':{'sku':'A','currency':'EUR'}}\n"),
                  "1: A|EUR|yes\n");
    EXPECT_STRING(read_json(&(struct read_rows){.schema = &stream_rows_schema,
                                                .transforms = {{"where", "zone=shop"}}},
                            "{'op':'u','before':{'sku':'A','quantity':5,'zone':'shop'},'"
                            "after':{'sku':'A','quantity':5,'zone':'scrap'}}\n"),
                  "1: A|0\n"
                  "1: skipped: excluded by --where\n");
}

TEST(transform, changes_that_cannot_be_applied_are_rejected)
{
    EXPECT_STRING(read_json(&(struct read_rows){.schema = &stream_rows_schema},
                            "{'op':'d','before':{'sku':'A','delta':4}}\n"
                            "{'op':'u','after':{'sku':'A','delta':4}}\n"
                            "{'op':'d','before':null,'after':null}\n"
                            "{'op':'t','source':{'connector':'mysql'}}\n"
                            "{'op':'c','after':{'sku':'A','delta':'BLA='}}\n"),
                  "1: bad: op: the row was deleted\n"
                  "2: bad: op: a movement was updated\n"
                  "3: bad: the change event lacks its row\n"
                  "4: bad: op: the table was truncated\n"
                  "5: bad: delta: 'BLA=' is a binary decimal\n");
}

TEST(transform, decimals_are_read_with_their_scale)
{
    EXPECT_STRING(
        read_json(&(struct read_rows){.schema = import_schema(IMPORT_PRICES)},
                  "{'schema':{'fields':[{'field':'after','fields':[{'field':'price','"
                  "name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'"
                  "3'}},{'field':'end','name':'io.debezium.time.Date'}]}]},'payload':{'"
                  "op':'r','after':{'sku':'A','price':'BH8=','end':20000}}}\n"
                  "{'op':'r','after':{'sku':'A','price':{'scale':1,'value':'AMk='}}}\n"),
        "1: A|1.151|2024-10-04\n"
        "2: A|20.1\n");
    EXPECT_STRING(
        read_json(&(struct read_rows){.schema = &stream_rows_schema,
                                      .transforms = {{"binary-decimal", "delta=2"}}},
                  "{'sku':'A','delta':'/zg='}\n"),
        "1: A|-2\n");
}

TEST(transform, paths_into_an_envelope_read_only_what_they_name)
{
    EXPECT_STRING(
        read_json(&(struct read_rows){.schema = import_schema(IMPORT_CATALOG),
                                      .options = {.rules = {{MAPPING_MAP, "sku_id",
                                                             "after.code", NULL}},
                                                  .rule_count = 1}},
                  "{'op':'u','after':{'code':'A','price':1200}}\n"
                  "{'op':'d','before':{'code':'A'},'after':null}\n"),
        "1: A\n"
        "2: A|retired\n");
    EXPECT_STRING(
        read_json(
            &(struct read_rows){
                .schema = import_schema(IMPORT_CATALOG),
                .options = {.rules = {{MAPPING_MAP, "sku_id", "data.code", NULL},
                                      {MAPPING_MAP, "name", "subject", NULL}},
                            .rule_count = 2}},
            "{'specversion':'1.0','id':'1','source':'a','type':'view','subject':'Mug','"
            "data':{'code':'A','size':'L'}}\n"),
        "1: A|Mug size=L\n");
    EXPECT_STRING(read_json(&(struct read_rows){.schema = import_schema(IMPORT_CATALOG)},
                            "{'sku':'A','op':'d','after':'lunch'}\n"
                            "{'sku':'A','op':'d','after':1.5}\n"),
                  "1: A op=d after=lunch\n"
                  "2: A op=d after=1.5\n");
    EXPECT_STRING(read_json(&(struct read_rows){.schema = import_schema(IMPORT_CATALOG),
                                                .transforms = {{"unwrap", "detail.row"}}},
                            "{'id':'m','detail':{'row':{'id':'A'}}}\n"
                            "{'id':'m'}\n"),
                  "1: A\n"
                  "2: bad: the record has no object where --unwrap names one\n");
}

TEST(transform, a_record_id_counts_once)
{
    EXPECT_STRING(read_json(&(struct read_rows){.schema = import_schema(IMPORT_CATALOG)},
                            "{'specversion':'1.0','id':'1','source':'a','type':'view','"
                            "data':{'id':'A'}}\n"
                            "{'specversion':'1.0','id':'1','source':'a','type':'view','"
                            "data':{'id':'A'}}\n"
                            "{'specversion':'1.0','id':'1','source':'b','type':'view','"
                            "data_base64':'eyJpZCI6IkEifQ=='}\n"),
                  "1: A\n"
                  "2: skipped: repeated record ids\n"
                  "3: A\n");
    EXPECT_STRING(read_json(&(struct read_rows){.schema = import_schema(IMPORT_EVENTS)},
                            "{'specversion':'1.0','id':'1','source':'a','type':'view','"
                            "data':{'sku':'A','user_id':'c'}}\n"),
                  "1: view|A|c|1@a\n");
    EXPECT_STRING(read_json(&(struct read_rows){.schema = &stream_rows_schema,
                                                .transforms = {{"record-id", "no"},
                                                               {"where", "Zone!=x|y"}}},
                            "sku,location,delta,no,zone\n"
                            "A,L,1,7,\n"
                            "A,L,1,7,\n"
                            "A,L,1,8,Y\n"
                            "A,L,1,,\n"),
                  "2: A|L|1\n"
                  "3: skipped: repeated record ids\n"
                  "4: skipped: excluded by --where\n"
                  "5: bad: record: has no value in 'no'\n");
}

TEST(transform, an_event_without_a_sku_is_one_for_each_item)
{
    EXPECT_STRING(
        read_json(&(struct read_rows){.schema = import_schema(IMPORT_EVENTS)},
                  "{'event':'purchase','user_id':'c','event_id':'e','quantity':9,'"
                  "ecommerce':{'items':[{'item_id':'A','qty':2,'type':'shoe'},null,{'"
                  "item_id':'B','qty':7},4]}}\n"
                  "{'event':'view','user_id':'c','sku':'A','items':[{'sku':'B'}]}\n"
                  "{'event':'search','user_id':'c','items':[{'sku':'B'}]}\n"),
        "1: purchase|A|c|e~45ca3ee9|2\n"
        "1: purchase|B|c|e~62e7e2a3|7\n"
        "1: bad: an item of the list is not a JSON object\n"
        "2: view|A|c\n"
        "3: search|c\n");
    EXPECT_STRING(
        read_json(
            &(struct read_rows){
                .schema = &stream_rows_schema,
                .transforms = {{"expand", "data"}},
                .options = {.rules = {{MAPPING_MAP, "sku_id", "data.code", NULL}},
                            .rule_count = 1}},
            "{'specversion':'1.0','id':'1','source':'a','type':'view','data':[{'code':'A'"
            ",'delta':1},{'code':'A','delta':1}]}\n"
            "{'specversion':'1.0','id':'2','source':'a','type':'view','data':[]}\n"),
        "1: A|1\n"
        "1: A|1\n"
        "2: skipped: empty lists\n");
}

TEST(transform, frames_are_stripped_from_pieces_of_any_size)
{
    static const char text[] = "\0\0\0\0\n{\"sku\":\"A\"}\n\0\0\0\1\0{\"sku\":\"B\"}\n";
    for (size_t step = 0; step < 8; step++) {
        EXPECT_STRING(
            read_rows(&(struct read_rows){.schema = &stream_rows_schema, .step = step},
                      slice_of(text, sizeof text - 1)),
            "1: A\n2: B\n");
    }
}
