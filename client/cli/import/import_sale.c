/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_sale.h"

#include <string.h>

#include "client/cli/import/change.h"
#include "client/cli/import/import_value.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/catalog_limits.h"
#include "shard/base/feature_level.h"

#define SALE_DAY_MS INT64_C(86400000)
#define SALE_OPEN_END_MS                                                                 \
    INT64_C(253370764800000) /* the year 9999, which stands for no end */

static const char sale_path[] = "list_prices.sale";
static const char sale_amount_path[] = "list_prices.sale_amount";

const char *import_sale_entry(const struct souk_import_row *record)
{
    for (size_t i = 0; i < record->update_mask_count; i++) {
        if (strncmp(record->update_mask[i], sale_path, sizeof sale_path - 1) == 0) {
            return record->update_mask[i];
        }
    }
    return NULL;
}

bool import_sale_keeps_period(const char *entry)
{
    return strncmp(entry, sale_amount_path, sizeof sale_amount_path - 1) == 0;
}

/* Shops give the last day of a sale. */
static bool sale_period(struct row *row, struct souk_import_list_price *sale)
{
    const char *end = row_value(row, "catalog_sale_end");
    /* Either date may settle whether the day or the month comes first. */
    const bool starts = row_time(row, "catalog_sale_start", &sale->start_time_ms);
    if (!row_time(row, "catalog_sale_end", &sale->end_time_ms) || !starts) {
        return false;
    }
    if (end != NULL && strchr(end, ':') == NULL &&
        (end[strspn(end, "0123456789")] != '\0' || strlen(end) == strlen("20261231"))) {
        sale->end_time_ms += SALE_DAY_MS;
    }
    sale->start_time_ms = sale->start_time_ms > 0 ? sale->start_time_ms : 0;
    sale->end_time_ms = sale->end_time_ms < SALE_OPEN_END_MS ? sale->end_time_ms : 0;
    return sale->end_time_ms == 0 || sale->end_time_ms > sale->start_time_ms ||
           row_bad(row, "catalog_sale_end", "must be after the start");
}

static bool sale_read(struct import_rules *rules, struct row *row,
                      const struct souk_money *regular,
                      struct souk_import_list_price *sale)
{
    if (regular->currency[0] == '\0') {
        return import_price(rules, row, "catalog_sale_price", "currency", &sale->price) &&
               sale_period(row, sale);
    }
    if (!row_price(row, "catalog_sale_price", regular->currency, &sale->price)) {
        return false;
    }
    if (sale->price.currency[0] != '\0' &&
        strcmp(sale->price.currency, regular->currency) != 0) {
        return row_bad(row, "catalog_sale_price", "is in %s, but the price is in %s",
                       sale->price.currency, regular->currency);
    }
    memcpy(sale->price.currency, regular->currency, sizeof regular->currency);
    return sale_period(row, sale);
}

static bool amount_less(const struct souk_money *a, const struct souk_money *b)
{
    return a->units < b->units || (a->units == b->units && a->nanos < b->nanos);
}

static void sale_warn(struct row *row, const struct souk_money *regular,
                      const struct souk_import_list_price *sale)
{
    if (sale->price.units <= 0 && sale->price.nanos <= 0) {
        row_warn(row, "a sale price of 0 or less is read as no sale");
    } else if (regular->currency[0] != '\0' && amount_less(regular, &sale->price)) {
        row_warn(row, "the sale price is above the price, so it has no effect");
    }
}

void import_sale(struct import_rules *rules, struct row *row,
                 struct souk_import_row *record)
{
    struct souk_import_list_price sale = {.price_list = PRICE_LIST_SALE};
    const bool given = row_value(row, "catalog_sale_price") != NULL;
    if (row->bad || !row_has_column(row, "catalog_sale_price")) {
        if (row_value(row, "catalog_sale_start") != NULL ||
            row_value(row, "catalog_sale_end") != NULL) {
            row_warn(row, "a sale is replaced whole, so its dates are not imported "
                          "without its price");
        }
        return;
    }
    if (rules->feature_level < FEATURE_LEVEL_5) {
        if (given) {
            row_warn(row, "the sale price does not apply, until souk cluster finalize "
                          "ends the upgrade");
        }
        return;
    }
    if (given && !sale_read(rules, row, &record->record.sku.price, &sale)) {
        warnings_add_value(row->warnings, row->line,
                           "the sale cannot be read, and is not imported", row->message);
        row->bad = row->ambiguous = false;
        row->message[0] = '\0';
        return;
    }
    const bool positive = sale.price.units > 0 || sale.price.nanos > 0;
    if (given) {
        sale_warn(row, &record->record.sku.price, &sale);
    }
    const bool dated = mapping_feeds(row->mapping, "catalog_sale_start") ||
                       mapping_feeds(row->mapping, "catalog_sale_end") ||
                       sale.end_time_ms != 0 || row_has_column(row, "catalog_sale_start");
    import_mask_add(row, record, positive && !dated ? sale_amount_path : sale_path,
                    positive ? json_pack("[o]", change_price(&sale)) : NULL);
}
