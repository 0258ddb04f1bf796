/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_record.h"
#include "tests/lib/test.h"
#include "tests/unit/cli/read_rows.h"

#define BYTES(literal) slice_of(literal, sizeof(literal) - 1)

static const char *read_as(enum import_kind kind, struct slice text)
{
    return read_rows(&(struct read_rows){.schema = import_schema(kind)}, text);
}

/* The size of the pieces must make no difference. */
static void expect_stock(struct slice text, const char *wanted)
{
    for (size_t step = 0; step < 9; step++) {
        EXPECT_STRING(read_rows(&(struct read_rows){.schema = import_schema(IMPORT_STOCK),
                                                    .step = step},
                                text),
                      wanted);
    }
}

static void expect_said(const char *told, const char *wanted)
{
    EXPECT_STRING(strstr(told, wanted) != NULL ? wanted : told, wanted);
}

TEST(file_reader, matches_headers_in_any_case_spacing_and_order)
{
    expect_stock(BYTES("\" On Hand \",Location-ID,SKU\xc2\xa0ID\n5,hall,A\n"),
                 "2: A|hall|5\n");
    expect_stock(BYTES("Qty|Warehouse|\"Item\nnumber\"\n5|hall|A\n"), "3: A|hall|5\n");
}

TEST(file_reader, finds_the_header_below_titles_with_other_separators)
{
    expect_stock(BYTES("Stock, all sites\nPrinted by \"Kim\" 5\" "
                       "away\n\n;;\nsku;location;qty\nA;hall;5\n"),
                 "6: A|hall|5\n");
    expect_stock(BYTES("\xef\xbb\xbfsep=^\r\nsku^location^qty\r\nA,1^hall^5\r\n"),
                 "3: A,1|hall|5\n");
}

TEST(file_reader, reads_every_kind_of_line_end_with_the_same_line_numbers)
{
    static const char wanted[] = "2: A|hall|5\n3: B|hall|6\n";
    expect_stock(BYTES("sku,location,qty\rA,hall,5\rB,hall,6\r"), wanted);
    expect_stock(BYTES("sku,location,qty\rA,hall,5\r\nB,hall,6"), wanted);
    expect_stock(BYTES("sku,location,qty\r\r\nA,hall,5\r\r\nB,hall,6\n"), wanted);
}

TEST(file_reader, tolerates_trailing_separators_but_not_shifted_or_cut_rows)
{
    expect_stock(BYTES("sku,location,qty,,\nA,hall,5\nB,hall,6,,,,\n,,,,\nsku,location,"
                       "qty\nC,hall,1,5\nD,hall\n"),
                 "2: A|hall|5\n3: B|hall|6\n4: skipped: empty lines\n5: skipped: "
                 "totals and repeated headers\n"
                 "6: bad: more fields than the first line: 4, and the header has 3; put "
                 "quotes around a value that contains the separator\n"
                 "7: bad: fewer fields than the first line: 2, and the header has 3\n");
}

TEST(file_reader, keeps_a_bare_inch_mark_and_removes_a_formula_guard)
{
    expect_stock(BYTES("sku,location,qty\nPIPE 2\" x 3\",'=hall,5\n''@x,'tis,6\n"),
                 "2: PIPE 2\" x 3\"|=hall|5\n3: '@x|'tis|6\n");
}

TEST(file_reader, a_tab_separated_field_may_begin_with_a_quote)
{
    expect_stock(
        BYTES("sku\tlocation\tqty\n\"Big\" pan\thall\t5\r\n\"a\"\"b\"\thall\t6\n"),
        "2: \"Big\" pan|hall|5\n3: a\"b|hall|6\n");
}

TEST(file_reader, skips_a_row_of_totals_but_not_a_sku_of_that_name)
{
    expect_stock(BYTES("sku,location,qty\nTotal,hall,5\nTOTAL,,5\n"),
                 "2: Total|hall|5\n3: skipped: totals and repeated headers\n");
}

TEST(file_reader, converts_utf16_and_windows_1252)
{
    expect_stock(BYTES("\xff\xfes\0k\0u\0\t\0l\0o\0c\0a\0t\0i\0o\0n\0\t\0q\0t\0y\0\n\0"
                       "\xc4\0\t\0\x3c\xd8\x75\xdf\t\0"
                       "5\0"),
                 "2: \u00c4|\U0001f375|5\n");
    expect_stock(BYTES("sku,location,qty\nT\xdcR \x80,Gr\xf6\xdf"
                       "e,5\n"),
                 "2: T\u00dcR \u20ac|Gr\u00f6\u00df"
                 "e|5\nwarning: not UTF-8, and read as Windows-1252; nam\n");
}

TEST(file_reader, takes_another_encoding_only_by_name)
{
    const struct slice russian = BYTES("sku,location,qty\nA,\xd1\xea\xeb\xe0\xe4,5\n");
    expect_said(read_as(IMPORT_STOCK, russian),
                "2: bad: the text is neither UTF-8 nor Windows-1252");
    EXPECT_STRING(read_rows(&(struct read_rows){.schema = import_schema(IMPORT_STOCK),
                                                .options.encoding = "CP1251"},
                            russian),
                  "2: A|\u0421\u043a\u043b\u0430\u0434|5\n");
}

TEST(file_reader, names_a_format_that_it_cannot_read)
{
    expect_said(read_as(IMPORT_STOCK, BYTES("PK\x03\x04\x14\0")),
                "an Excel .xlsx workbook must be a file of its own");
    expect_said(read_as(IMPORT_STOCK, BYTES("<?xml version=\"1.0\"?>")),
                "refused: this is XML");
    expect_said(read_as(IMPORT_STOCK, BYTES("// all\n[{\"sku\": \"A\"}]\n")),
                "refused: text precedes the JSON");
}

TEST(file_reader, reads_json_lines_arrays_and_indented_objects_alike)
{
    static const char wanted[] = "1: A|a,]}|19.99\n2: B|b|7\n";
#define FIRST  "\"sku\": \"A\", \"location\": \"a,]}\", \"qty\": 19.99}"
#define SECOND "\"qty\": 7, \"sku\": \"B\", \"location\": \"b\"}"
    expect_stock(BYTES("{" FIRST "\n{" SECOND), wanted);
    expect_stock(BYTES("\xef\xbb\xbf [\n {" FIRST ",{" SECOND "]\n"), wanted);
    expect_stock(BYTES("{\n" FIRST "\n{\n" SECOND), wanted);
    expect_stock(BYTES("[{" FIRST ", 7, "),
                 "1: A|a,]}|19.99\n2: bad: not a JSON object\n3: bad: the file ends "
                 "before the JSON array is closed\n");
}

TEST(file_reader, reads_a_file_of_rejected_rows)
{
    expect_stock(
        BYTES("line,reason,message,sku,location,qty\n9,\"INVALID\",\"a, b\",A,hall,5\n"),
        "2: A|hall|5\n");
    expect_stock(BYTES("line,reason,message,json\n9,X,y,\"{\"\"sku\"\":\"\"A\"\","
                       "\"\"qty\"\":5}\"\n"),
                 "2: A|5\n");
}

TEST(file_reader, says_which_column_is_missing_or_doubled)
{
    expect_said(read_as(IMPORT_STOCK, BYTES("Stock list\nNummer,Lager,Menge\n1,2,3\n")),
                "refused: line 2: sku_id is missing among the columns 'Nummer', 'Lager', "
                "'Menge'; name its column with --map");
    expect_said(read_as(IMPORT_EVENTS, BYTES("kind,sku\nview,A\n")),
                "customer_id or visitor_id is missing");
    expect_said(read_as(IMPORT_CATALOG, BYTES("sku,Price,PRICE\n")),
                "names the column 'price' twice");
}

TEST(file_reader, keeps_or_reports_extra_columns)
{
    EXPECT_STRING(
        read_as(IMPORT_CATALOG, BYTES("sku_id,name,Name,title\nA,b,c,d\n")),
        "2: A|b Name=c title=d\nwarning: columns stored as attributes: 'Name', 't\n");
    expect_stock(BYTES("sku,bin,location,qty\nA,7,hall,5\n"),
                 "2: A|hall|5\nwarning: ignored columns: 'bin'; to use one, pass\n");
}

TEST(file_reader, follows_the_rules_of_the_command_line)
{
    const struct read_rows how = {
        .schema = import_schema(IMPORT_CATALOG),
        .options = {.rules = {{MAPPING_MAP, "sku_id", "Nr", NULL},
                              {MAPPING_MAP, "price", "Aktion|Preis", NULL},
                              {MAPPING_MAP, "attributes.colour", "Farbe", NULL},
                              {MAPPING_SET, "currency", "EUR", NULL},
                              {MAPPING_IGNORE, NULL, "intern", NULL},
                              {MAPPING_REPLACE, "state", "alt", "retired"},
                              {MAPPING_SKIP, "state", "muster", NULL}},
                    .rule_count = 7}};
    EXPECT_STRING(read_rows(&how, BYTES("Nr,Preis,Aktion,Farbe,Intern,State\nA,9,,rot,x,"
                                        "Alt\nB,9,7,,x,\nC,9,,,x,Muster\n")),
                  "2: A|retired|9|EUR colour=rot\n3: B||7|EUR colour=\n4: skipped: "
                  "excluded by --skip\n");
    expect_said(read_rows(&how, BYTES("Nr,Preis,Intern\nA,9,x\n")),
                "--map names the column 'Farbe', which the file lacks");
}

TEST(file_reader, a_refund_outside_of_an_import_is_one_row)
{
    EXPECT_STRING(
        read_as(IMPORT_EVENTS,
                BYTES("{\"kind\": \"buy\", \"sku\": \"A\", \"customer\": \"k\", "
                      "\"status\": \"refunded\"}")),
        "1: return|A|k\n");
}
