/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/stream_rows.h"
#include "shard/base/identifier.h"
#include "tests/lib/test.h"
#include "tests/unit/cli/read_rows.h"

#define HEADER "time,sku_id,delta,location_id,quantity,bucket,reason,reference\n"

static struct souk_stock_update update;

static void show_update(struct row *row, FILE *out)
{
    struct souk_stock_lot_update read;
    bool good = stream_rows_update(row, &read);
    update = read.update;
    if (good) {
        fprintf(out, "%s %s %s%" PRId64 " %s", update.sku_id, update.location_id,
                update.absolute ? "=" : "", update.quantity,
                update.reference != NULL ? update.reference : "-");
        if (read.units.lot != NULL) {
            fprintf(out, " %s@%" PRId64, read.units.lot, read.units.expire_time_ms);
        }
        for (size_t i = 0; i < read.units.serial_count; i++) {
            fprintf(out, " <%s>", read.units.serials[i]);
        }
    }
}

static const char *read_updates(const char *text)
{
    return read_rows(
        &(struct read_rows){.schema = &stream_rows_schema, .show = show_update},
        slice_from_string(text));
}

TEST(stream_rows, columns_come_in_any_order)
{
    EXPECT_STRING(
        read_updates(HEADER "2026-01-02,A,-3,L1,,Quality control,damage,note 1\n"),
        "2: A L1 -3 note 1\n");
    EXPECT_EQ(update.bucket, SOUK_BUCKET_QUALITY_CONTROL);
    EXPECT_EQ(update.reason, SOUK_REASON_DAMAGE);
    EXPECT_EQ(update.occurred_time_ms, 1767312000000);
    EXPECT_STRING(read_updates(HEADER ",A,+5,L1,,,,\n"), "2: A L1 5 -\n");
}

TEST(stream_rows, a_row_sets_or_changes_and_never_both)
{
    EXPECT_STRING(read_updates(HEADER ",A,,L1,0,,,\n,A,1,L1,2,,,\n,A,,L1,,,,\n"),
                  "2: A L1 =0 -\n3: bad: delta: a row has a delta or a quantity, not "
                  "both\n4: bad: delta: is missing\n");
    EXPECT(update.sku_id == NULL && update.quantity == 0); /* what every server refuses */
}

TEST(stream_rows, a_delta_names_its_lot_and_serial_numbers)
{
    EXPECT_STRING(read_updates("sku_id,location_id,delta,lot,expire_time,serials\n"
                               "A,a,5, L1 ,2026-01-02,\n"
                               "A,a,2,,,x; y\n"
                               "A,a,2,,,\"x,y\"\n"
                               "A,a,1,,,\"[\"\"x,y\"\"]\"\n"
                               "A,a,1,,,[17]\n"),
                  "2: A a 5 - L1@1767312000000\n3: A a 2 - <x> <y>\n4: A a 2 - <x> <y>\n"
                  "5: A a 1 - <x,y>\n6: bad: serials: at most 1000, with ';' between "
                  "them or as a JSON list of strings\n");
    EXPECT(strstr(read_updates("sku_id,location_id,quantity,lot\nA,a,5,L1\n"),
                  "2: bad: lot: needs a delta") != NULL);
    EXPECT(strstr(read_updates(
                      "sku_id,location_id,delta,lot,expires\nA,a,-5,L1,2040-01-01\n"),
                  "2: bad: expire_time: needs a lot and an increase") != NULL);
}

TEST(stream_rows, says_what_is_wrong_with_a_row)
{
    EXPECT_STRING(
        read_updates(HEADER ",,1,L1,,,,\n,A,1,..,,,,\n,A,0,L1,,,,\n,A,1.5,L1,,,,\n,A,,L1,"
                            "-1,,,\n,A,1,L1,,shelf,,\nsoon,A,1,L1,,,,\n"),
        "2: bad: sku_id: is missing\n"
        "3: bad: location_id: an id is " IDENTIFIER_RULE "\n"
        "4: bad: delta: a whole number other than 0, +5 or -2\n"
        "5: bad: delta: a whole number other than 0, +5 or -2\n"
        "6: bad: quantity: a whole number from 0\n"
        "7: bad: bucket: on_hand, damaged, quality_control or incoming\n"
        "8: bad: time: a time like 2025-11-30T08:26:00Z, with any offset, or Unix "
        "seconds, not 'soon'\n");
}

TEST(stream_rows, a_header_that_lacks_a_column_or_has_one_twice_is_refused)
{
    EXPECT(strstr(read_updates("sku_id,location_id,delta,delta\n"), "'delta' twice") !=
           NULL);
    EXPECT(strstr(read_updates("sku_id,delta\n"), "location_id is missing") != NULL);
    EXPECT(strstr(read_updates("sku_id,location_id,qty\n"),
                  "delta or quantity is missing") != NULL);
}
