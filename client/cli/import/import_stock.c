/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_stock.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/output.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_lots.h"
#include "client/cli/import/import_value.h"
#include "client/cli/reader/mapping.h"
#include "client/cli/reader/vendor.h"
#include "shard/base/feature_level.h"

enum {
    IMPORT_LOCATION_KEY_BYTES = 2 + ROW_TEXT_BYTES_MAX,
};

static void import_location_key(char prefix, const char *text,
                                char out[IMPORT_LOCATION_KEY_BYTES])
{
    snprintf(out, IMPORT_LOCATION_KEY_BYTES, "%c%s", prefix, text);
    for (char *at = out; prefix == 'n' && *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
}

void import_rules_locate(struct import_rules *rules, const struct souk_location *location)
{
    const char *const names[] = {location->location_id, location->name};
    char key[IMPORT_LOCATION_KEY_BYTES];
    json_t *id = json_string(location->location_id);
    rules->locations = rules->locations != NULL ? rules->locations : json_object();
    import_location_key('i', location->location_id, key);
    json_object_set(rules->locations, key, id);
    for (size_t i = 0; i < 2; i++) {
        json_t *other;
        import_location_key('n', names[i], key);
        other = json_object_get(rules->locations, key);
        json_object_set(rules->locations, key,
                        other == NULL || other == id ? id : json_null());
    }
    json_decref(id);
}

/* Shop systems call a location by its name. */
static bool import_location_id(const struct import_rules *rules, struct row *row,
                               const char **out_id)
{
    char key[IMPORT_LOCATION_KEY_BYTES];
    const char *named;
    if (!row_id(row, "location_id", true, out_id)) {
        return false;
    }
    import_location_key('i', *out_id, key);
    if (json_object_get(rules->locations, key) != NULL) {
        return true;
    }
    import_location_key('n', *out_id, key);
    named = json_string_value(json_object_get(rules->locations, key));
    *out_id = named != NULL ? named : *out_id;
    return true;
}

static bool import_bucket(struct import_rules *rules, struct row *row, const char *field,
                          bool *out_set, int64_t *out_units)
{
    *out_set = row_value(row, field) != NULL;
    return import_quantity(rules, row, field, 0, out_units);
}

static bool import_on_hand(struct import_rules *rules, struct row *row,
                           int64_t *out_units)
{
    bool zero =
        rules->negative == IMPORT_NEGATIVE_ZERO ||
        (rules->negative == IMPORT_NEGATIVE_BY_FORMAT && row->mapping->vendor != NULL);
    if (row_value(row, "on_hand") == NULL) {
        return row_bad(row, "on_hand", "is missing");
    }
    if (!import_quantity(rules, row, "on_hand", INT64_MIN, out_units)) {
        return false;
    }
    rules->below_zero = *out_units < 0 ? *out_units : 0;
    if (*out_units >= 0) {
        return true;
    }
    if (!zero) {
        return row_bad(row, "on_hand",
                       "a whole number from 0 to %" PRId64 ", not '%" PRId64
                       "'; --negative zero "
                       "imports negative stock as 0",
                       INT64_MAX, *out_units);
    }
    row_warn(
        row,
        rules->summed
            ? "negative rows are subtracted, and a negative sum is imported as 0"
            : "negative stock is imported as 0; --negative reject rejects such rows");
    row->tolerated = true;
    *out_units = 0;
    return true;
}

/* Moves a row's units to the bucket that its status names. on_hand includes the other two, but not incoming. */
static void import_set_aside(const struct row *row, int64_t *on_hand, int64_t *damaged,
                             int64_t *quality_control, int64_t *incoming)
{
    if (row->condition == ROW_DAMAGED) {
        *damaged = *on_hand;
        *quality_control = 0;
    } else if (row->condition == ROW_QUARANTINED) {
        *quality_control = *on_hand > *damaged ? *on_hand - *damaged : 0;
    } else if (row->condition == ROW_IN_TRANSIT && *incoming == 0) {
        *incoming = *on_hand;
        *on_hand = 0;
    }
}

/* A file that uses a status anywhere gives its bucket for all of its levels. */
static void import_stock_status(struct import_rules *rules, struct row *row,
                                struct souk_import_stock *stock)
{
    import_set_aside(row, &stock->on_hand, &stock->damaged, &stock->quality_control,
                     &stock->incoming);
    const char *status = row_value(row, "status");
    rules->has_conditions |= status != NULL && row->mapping->vendor == NULL;
    if (status != NULL && stock->on_hand > 0 &&
        schema_listed("out|out_of_stock|sold_out|backorder|on_backorder|preorder|"
                      "discontinued|inactive|disabled|draft|archived",
                      status)) {
        row_warn(row, "the units are for sale, although their status suggests otherwise; "
                      "to block them, pass --replace status:VALUE=blocked");
    }
    rules->conditions |= 1U << row->condition;
    stock->set_damaged |= (rules->conditions & 1U << ROW_DAMAGED) != 0;
    stock->set_quality_control |= (rules->conditions & 1U << ROW_QUARANTINED) != 0;
    stock->set_incoming |= (rules->conditions & 1U << ROW_IN_TRANSIT) != 0;
    if (row->condition != ROW_USUAL) {
        row_warn(row, "by its status, the units are imported as damaged, quality_control "
                      "or incoming, and are not for sale");
    }
}

/* Whether every reading of the expiry is in the past. Other texts and default dates such as 1970-01-01 are not. */
static bool import_has_expired(const struct row *row)
{
    const int64_t year_ms = INT64_C(365) * 24 * 3600 * 1000;
    int64_t latest_ms = 0;
    for (unsigned order = 0; order <= NOTATION_MONTH_FIRST;
         order = order == 0 ? NOTATION_DAY_FIRST : order * 2) {
        struct notation notation = *row->notation;
        struct row copy = *row;
        int64_t time_ms = 0;
        notation.stated |= order;
        copy.notation = order == 0 ? row->notation : &notation;
        copy.warnings = NULL;
        if (row_expiry(&copy, &time_ms) && time_ms > latest_ms) {
            latest_ms = time_ms;
        }
        if (order == 0 && !copy.ambiguous) {
            break;
        }
    }
    return latest_ms > year_ms && latest_ms <= (int64_t)time(NULL) * 1000;
}

bool import_stock_lot(struct import_rules *rules, struct row *row,
                      struct souk_import_stock *stock, struct souk_import_lot *out)
{
    *out = (struct souk_import_lot){.sku_id = NULL};
    bool named = row_value(row, "lot") != NULL || row_value(row, "serial") != NULL;
    if (!named && row_value(row, "expire_time") == NULL) {
        return true;
    }
    rules->lots_wanted = true;
    if (hash_table_find(&rules->lot_skus, sizeof(uint64_t),
                        import_key(0, stock->sku_id)) == NULL) {
        row_warn(
            row,
            "the lot, serial number and expiry are left out, because the "
            "catalogue has no lot_tracking for the SKU, or an upgrade is not finalized");
        rules->has_conditions |= row_value(row, "expire_time") != NULL;
        if (stock->on_hand > stock->quality_control && import_has_expired(row)) {
            row_warn(row, "the units have expired, and are imported as damaged");
            stock->damaged = stock->on_hand - stock->quality_control;
            stock->set_damaged = true;
        }
        return true;
    }
    if (!named) {
        return row_bad(row, "lot",
                       "is missing beside an expiry; name its column with --map "
                       "lot=COLUMN, or --ignore the expiry");
    }
    *out = (struct souk_import_lot){.sku_id = stock->sku_id,
                                    .location_id = stock->location_id,
                                    .on_hand = stock->on_hand,
                                    .damaged = stock->damaged,
                                    .quality_control = stock->quality_control,
                                    .incoming = stock->incoming};
    /* The lot is sent separately, and must not move the level to another import id. */
    bool tolerated = row->tolerated;
    bool valid = row_text(row, "lot", &out->lot) &&
                 row_text(row, "serial", &out->serial) &&
                 row_expiry(row, &out->expire_time_ms);
    row->tolerated = tolerated;
    return valid;
}

static void import_add_committed(const struct import_rules *rules, struct row *row,
                                 struct souk_import_stock *stock)
{
    const struct vendor *vendor = row->mapping->vendor;
    const struct import_committed *committed =
        rules->net_of_orders ? hash_table_find(&rules->committed, sizeof *committed,
                                               import_key(import_key(0, stock->sku_id),
                                                          stock->location_id))
                             : NULL;
    if (committed != NULL && committed->units <= INT64_MAX - stock->on_hand) {
        const int64_t units = stock->on_hand + committed->units + rules->below_zero;
        stock->on_hand = units > 0 ? units : 0;
    }
    if (!rules->net_of_orders && vendor != NULL &&
        vendor->adjust == vendor_woocommerce_level) {
        row_warn(row, "WooCommerce's stock is net of its open orders; if Souk has those "
                      "too, import them first and pass --net-of-orders");
    }
}

bool import_stock_row(struct import_rules *rules, struct row *row,
                      struct souk_import_row *out)
{
    struct souk_import_stock *stock = &out->record.stock;
    out->kind = SOUK_IMPORT_STOCK;
    bool valid =
        row_id(row, "sku_id", true, &stock->sku_id) &&
        import_location_id(rules, row, &stock->location_id) &&
        import_on_hand(rules, row, &stock->on_hand) &&
        row_text(row, "reference", &stock->reference) &&
        import_bucket(rules, row, "damaged", &stock->set_damaged, &stock->damaged) &&
        import_bucket(rules, row, "quality_control", &stock->set_quality_control,
                      &stock->quality_control) &&
        import_bucket(rules, row, "incoming", &stock->set_incoming, &stock->incoming) &&
        import_bucket(rules, row, "safety_stock", &stock->set_safety_stock,
                      &stock->safety_stock) &&
        import_bucket(rules, row, "backorder_limit", &stock->set_backorder_limit,
                      &stock->backorder_limit);
    if (valid) {
        import_add_committed(rules, row, stock);
        import_stock_status(rules, row, stock);
    }
    return valid;
}

bool import_allotment_row(struct import_rules *rules, struct row *row,
                          struct souk_import_row *out)
{
    struct souk_import_allotment *record = &out->record.allotment;
    struct souk_stock_allotment *allotment = &record->allotment;
    const char *allotted = row_value(row, "allotted");
    out->kind = SOUK_IMPORT_ALLOTMENT;
    if (row_value(row, "channel") == NULL) {
        return row_bad(row, "channel", "is missing");
    }
    if (allotted == NULL ||
        !text_allotted(allotted, &allotment->units, &allotment->share)) {
        row->tolerated = true;
        if (allotted == NULL ||
            (strchr(allotted, '%') != NULL
                 ? !text_allotted(import_pointed(row, allotted), &allotment->units,
                                  &allotment->share)
                 : !row_number(row, "allotted", 0, &allotment->units))) {
            return !row->ambiguous &&
                   row_unwanted(row, "allotted", "units like 20, or a share like 12.5%");
        }
    }
    return row_id(row, "sku_id", true, &record->sku_id) &&
           import_location_id(rules, row, &record->location_id) &&
           row_text(row, "channel", &allotment->channel) &&
           row_number(row, "taken", 0, &allotment->taken) &&
           row_number(row, "sold", 0, &allotment->sold);
}

/* Reads only the key, since a draft may have neither a number nor a date. */
static bool import_ended_delivery(struct import_rules *rules, struct row *row,
                                  struct souk_import_delivery *record)
{
    row->skip = "deliveries that are drafts, cancelled or complete";
    rules->deliveries_wanted = true;
    record->reference = row_value(row, "reference");
    record->sku_id = row_value(row, "sku_id");
    return row_value(row, "location_id") == NULL ||
           import_location_id(rules, row, &record->location_id);
}

bool import_delivery_row(struct import_rules *rules, struct row *row,
                         struct souk_import_row *out)
{
    struct souk_import_delivery *record = &out->record.delivery;
    out->kind = SOUK_IMPORT_DELIVERY;
    if (row->condition == ROW_NOT_EXPECTED) {
        return import_ended_delivery(rules, row, record);
    }
    if (row_value(row, "reference") == NULL) {
        return row_bad(row, "reference", "is missing");
    }
    return row_id(row, "sku_id", true, &record->sku_id) &&
           import_location_id(rules, row, &record->location_id) &&
           row_text(row, "reference", &record->reference) &&
           import_quantity(rules, row, "quantity", 1, &record->quantity) &&
           import_quantity(rules, row, "received", 0, &record->received) &&
           row_time(row, "expected_time", &record->expected_time_ms) &&
           row_flag(row, "transfer", &record->transfer) &&
           row_text(row, "transfer_lot", &record->transfer_lot);
}

bool import_lot_row(struct import_rules *rules, struct row *row,
                    struct souk_import_row *out)
{
    struct souk_import_lot *record = &out->record.lot;
    const bool bare =
        row_value(row, "on_hand") == NULL && row_value(row, "incoming") == NULL;
    if ((row_value(row, "location_id") == NULL ||
         (bare && row_value(row, "serial") == NULL)) &&
        import_lot_block(row, true, out)) {
        return true;
    }
    out->kind = SOUK_IMPORT_LOT;
    if (bare) {
        if (row_value(row, "serial") == NULL) {
            return row_bad(row, "on_hand", "is missing");
        }
        record->on_hand = 1;
    }
    bool valid =
        row_id(row, "sku_id", true, &record->sku_id) &&
        import_location_id(rules, row, &record->location_id) &&
        row_text(row, "lot", &record->lot) && row_text(row, "serial", &record->serial) &&
        row_expiry(row, &record->expire_time_ms) &&
        import_quantity(rules, row, "on_hand", 0, &record->on_hand) &&
        import_quantity(rules, row, "damaged", 0, &record->damaged) &&
        import_quantity(rules, row, "quality_control", 0, &record->quality_control) &&
        import_quantity(rules, row, "incoming", 0, &record->incoming);
    import_set_aside(row, &record->on_hand, &record->damaged, &record->quality_control,
                     &record->incoming);
    return valid;
}
