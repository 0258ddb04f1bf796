/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/stream_rows.h"

#include <ctype.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "client/cli/import/import_value.h"

enum {
    STREAM_REFERENCE_BYTES_MAX = 128,
};

/* "qty" is no synonym: it could be either a change or a new value. */
const struct schema stream_rows_schema = {
    .kind = "movements",
    .fields = {{"sku_id", SCHEMA_REQUIRED, SCHEMA_SKU},
               {"location_id", SCHEMA_REQUIRED, SCHEMA_LOCATION},
               {"delta", SCHEMA_EITHER, "change|adjustment"},
               {"quantity", SCHEMA_EITHER, "on_hand"},
               {"bucket", SCHEMA_OPTIONAL, NULL},
               {"reason", SCHEMA_OPTIONAL, NULL},
               {"reference", SCHEMA_OPTIONAL, NULL},
               {"time", SCHEMA_OPTIONAL, "timestamp|occurred_time"},
               STREAM_LOT_FIELDS,
               {"unit", SCHEMA_OPTIONAL, SCHEMA_UNIT}}};

static bool stream_change(struct row *row, struct souk_stock_update *out)
{
    bool delta = row_value(row, "delta") != NULL;
    out->absolute = row_value(row, "quantity") != NULL;
    if (delta == out->absolute) {
        return row_bad(
            row,
            row_has_column(row, "delta") || !row_has_column(row, "quantity") ? "delta"
                                                                             : "quantity",
            "%s", delta ? "a row has a delta or a quantity, not both" : "is missing");
    }
    if (delta ? row_number(row, "delta", INT64_MIN, &out->quantity) && out->quantity != 0
              : row_number(row, "quantity", 0, &out->quantity)) {
        return true;
    }
    if (row->ambiguous) {
        return false;
    }
    return delta ? row_bad(row, "delta", "a whole number other than 0, +5 or -2")
                 : row_bad(row, "quantity", "a whole number from 0");
}

/* "Quality control" as "quality_control"; NULL if the field is blank. */
static const char *stream_word(struct row *row, const char *field)
{
    const char *text = row_value(row, field);
    char *word = text != NULL ? arena_string(row->scratch, text) : NULL;
    for (char *at = word; at != NULL && *at != '\0'; at++) {
        *at = (char)(*at == ' ' || *at == '-' ? '_' : tolower((unsigned char)*at));
    }
    return word;
}

static bool stream_words(struct row *row, struct souk_stock_update *out)
{
    const char *bucket = stream_word(row, "bucket"), *reason = stream_word(row, "reason");
    out->bucket = SOUK_BUCKET_ON_HAND;
    if (bucket != NULL &&
        !output_bucket_parse(bucket, SOUK_BUCKET_INCOMING, &out->bucket)) {
        return row_bad(row, "bucket", "on_hand, damaged, quality_control or incoming");
    }
    if (reason != NULL && !output_reason_parse(reason, &out->reason)) {
        return row_bad(
            row, "reason",
            "receipt, sale, return, damage, loss, found, count, correction or import");
    }
    if (!row_text(row, "reference", &out->reference)) {
        return false;
    }
    if (out->reference != NULL && strlen(out->reference) > STREAM_REFERENCE_BYTES_MAX) {
        return row_bad(row, "reference", "at most 128 bytes");
    }
    return row_time(row, "time", &out->occurred_time_ms);
}

static bool stream_units(struct row *row, bool absolute, struct souk_stock_lot *out)
{
    static const char *const fields[] = {"lot", "expire_time", "serials"};
    for (size_t i = 0; absolute && i < sizeof fields / sizeof *fields; i++) {
        if (row_value(row, fields[i]) != NULL) {
            return row_bad(row, fields[i],
                           "needs a delta, because a quantity is that of all lots; use "
                           "souk import lots, or leave the column out with --ignore");
        }
    }
    return row_check_text(row, "lot", row_value(row, "lot"), &out->lot) &&
           row_expiry(row, &out->expire_time_ms) &&
           import_serials(row, &out->serials, &out->serial_count);
}

/* The server refuses these too, but does not say why. */
static bool stream_expiry(struct row *row, const struct souk_stock_lot_update *read)
{
    enum souk_stock_bucket bucket = read->update.bucket;
    bool arrives = read->update.quantity > 0 &&
                   (bucket == SOUK_BUCKET_ON_HAND || bucket == SOUK_BUCKET_INCOMING);
    return read->units.expire_time_ms == 0 || (arrives && read->units.lot != NULL) ||
           row_bad(row, "expire_time",
                   "needs a lot and an increase of on_hand or incoming; leave it blank "
                   "otherwise");
}

bool stream_rows_update(struct row *row, struct souk_stock_lot_update *out)
{
    struct souk_stock_update *update = &out->update;
    *out = (struct souk_stock_lot_update){0};
    if (row_id(row, "sku_id", true, &update->sku_id) &&
        row_id(row, "location_id", true, &update->location_id) &&
        stream_change(row, update) && stream_words(row, update) &&
        stream_units(row, update->absolute, &out->units) && stream_expiry(row, out)) {
        return true;
    }
    *out = (struct souk_stock_lot_update){0};
    return false;
}
