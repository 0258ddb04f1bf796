/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a record of stock, prices or the catalogue changes in the store. A change is a JSON object with the
 * record's key, and its values `before` and `after` in the form of the API; one that does not exist is absent. Pure.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_CHANGE_H
#define SOUK_CLIENT_CLI_IMPORT_CHANGE_H

#include <jansson.h>

#include "client/include/souk/import.h"

enum change_verdict {
    CHANGE_NONE,
    CHANGE_ADDED,
    CHANGE_ALTERED,
    CHANGE_UNKNOWN_SKU, /* the server will refuse the row */
    CHANGE_VERDICTS,
};

struct change {
    enum change_verdict verdict;
    bool zeroed;  /* nothing is left to sell, or the price is 0 or gone */
    bool drastic; /* that, or a change by a factor that suggests a mistake */
    json_t *json; /* the caller's; NULL with CHANGE_NONE */
};

/* Whether the record writes a level, a price or a SKU's state. */
bool change_concerns(const struct souk_import_row *record);
/* Whether it writes no sellable units, no price above 0, or a state that is not for sale. */
bool change_writes_zero(const struct souk_import_row *record);
const char *change_sku_id(const struct souk_import_row *record);
/* `level` is NULL if the store has none. */
struct change change_of_level(const struct souk_import_row *record,
                              const struct souk_stock_level *level);
/* Makes it a change even if no bucket differs. */
void change_within_level(struct change *change, const struct souk_import_row *record,
                         const struct souk_stock_level *level);
/* `sku` is the stored souk.v1.Sku, or NULL. */
struct change change_of_price(const struct souk_import_row *record, const json_t *sku,
                              int64_t now_ms);
/* Returns the stored price in the form of a change's values: the SKU's own, or the list price with the same
 * identity as `list_price`. It is the caller's, and NULL if there is none. */
json_t *change_stored_price(const json_t *sku, const json_t *list_price);

/* Whether a catalogue row writes the SKU's own price. */
bool change_writes_price(const struct souk_import_row *record);
bool change_writes_state(const struct souk_import_row *record);
/* A new ListPrice of the API, in one spelling for each price, so that json_equal compares them. */
json_t *change_price(const struct souk_import_list_price *price);
/* A copy of a change's values, which may be NULL, with the catalogue's sale among these prices under "sale". */
json_t *change_with_sale(json_t *values, const json_t *list_prices);

#endif
