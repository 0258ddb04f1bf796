/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_prices.h"

#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_value.h"
#include "shard/base/catalog_limits.h"

void import_find_price_lists(struct cli *cli, struct import_rules *rules)
{
    json_t *document = NULL;
    if (cli_rpc_try(cli, "MerchandisingService/GetMerchandising", json_object(),
                    &document) == COMMAND_OK) {
        rules->price_lists = json_array();
        json_array_extend(
            rules->price_lists,
            json_object_get(json_object_get(document, "spec"), "price_lists"));
    }
    rules->offline = cli->error.code == SOUK_UNAVAILABLE && cli_switch(cli, "dry-run");
    souk_error_clear(&cli->error);
    json_decref(document);
}

/* Prices may come before their list, so this is no error. */
static void price_check_list(const struct import_rules *rules, struct row *row,
                             const struct souk_import_list_price *price)
{
    if (rules->price_lists == NULL || row_value(row, "price_list") == NULL ||
        price->remove || strcmp(price->price_list, PRICE_LIST_SALE) == 0) {
        return;
    }
    for (size_t i = 0; i < json_array_size(rules->price_lists); i++) {
        const json_t *list = json_array_get(rules->price_lists, i);
        if (field_is(list, "name", price->price_list) &&
            field_is(list, "currency", price->price.currency)) {
            return;
        }
    }
    row_warn(row, "the merchandising document has no price list of this name and "
                  "currency, so no request gets the price yet; names are case-sensitive");
}

/* The catalogue's currency is never assumed, because list prices are often in another one. */
static bool price_amount(struct import_rules *rules, struct row *row,
                         struct souk_import_list_price *out)
{
    if (row_value(row, "price") == NULL && !out->remove) {
        return row_bad(row, "price",
                       "is missing; to delete a price, put yes in a column named remove");
    }
    if (row_value(row, "price") == NULL) {
        row_set(row, "price", "0");
    }
    if (row_value(row, "currency") != NULL) {
        return import_price(rules, row, "price", "currency", &out->price);
    }
    return row_price(row, "price", "", &out->price) &&
           (out->price.currency[0] != '\0' ||
            row_bad(row, "currency",
                    "is missing; add the column, or pass --set currency=CODE"));
}

static bool price_cost(struct row *row, struct souk_import_list_price *out)
{
    if (row_value(row, "cost") == NULL) {
        return true;
    }
    if (!row_price(row, "cost", out->price.currency, &out->cost)) {
        return false;
    }
    if (out->cost.currency[0] == '\0') {
        memcpy(out->cost.currency, out->price.currency, sizeof out->cost.currency);
    }
    return strcmp(out->cost.currency, out->price.currency) == 0 ||
           row_bad(row, "cost", "is in %s, but the price is in %s", out->cost.currency,
                   out->price.currency);
}

static bool price_period(struct row *row, struct souk_import_list_price *out)
{
    const char *end = row_value(row, "end_time");
    if (!row_time(row, "start_time", &out->start_time_ms) ||
        !row_time(row, "end_time", &out->end_time_ms)) {
        return false;
    }
    if (end != NULL && out->end_time_ms <= out->start_time_ms) {
        return row_bad(
            row, "end_time",
            "must be after the start, and is exclusive; leave it blank for no end");
    }
    if (end != NULL && strchr(end, ':') == NULL &&
        end[strspn(end, "0123456789")] != '\0') {
        row_warn(row,
                 "an end without a time of day is the midnight at which that day begins");
    }
    return true;
}

bool import_price_row(struct import_rules *rules, struct row *row,
                      struct souk_import_row *out)
{
    struct souk_import_list_price *price = &out->record.list_price;
    out->kind = SOUK_IMPORT_LIST_PRICE;
    bool valid = row_id(row, "sku_id", true, &price->sku_id) &&
                 row_id(row, "price_list", false, &price->price_list) &&
                 row_text(row, "competitor", &price->competitor) &&
                 row_flag(row, "remove", &price->remove) &&

                 price_amount(rules, row, price) && price_cost(row, price) &&
                 import_price_unit(rules, row, price) && price_period(row, price);
    if (valid) {
        price_check_list(rules, row, price);
    }
    return valid;
}
