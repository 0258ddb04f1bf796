/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/change.h"

#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_record.h"
#include "client/cli/import/import_sale.h"
#include "shard/base/catalog_limits.h"

enum {
    CHANGE_STOCK_FACTOR = 10,
    CHANGE_PRICE_FACTOR = 2,
    CHANGE_LIST_FACTOR = 5, /* of a new list price against the SKU's own */
};

static bool change_writes(const struct souk_import_row *record, const char *path)
{
    for (size_t i = 0; i < record->update_mask_count; i++) {
        if (strcmp(record->update_mask[i], path) == 0) {
            return true;
        }
    }
    return false;
}

bool change_writes_price(const struct souk_import_row *record)
{
    return change_writes(record, "price");
}

bool change_writes_state(const struct souk_import_row *record)
{
    return record->kind == SOUK_IMPORT_SKU && change_writes(record, "state");
}

bool change_concerns(const struct souk_import_row *record)
{
    return record->kind == SOUK_IMPORT_STOCK || record->kind == SOUK_IMPORT_LIST_PRICE ||
           change_writes_price(record) || change_writes_state(record) ||
           import_sale_entry(record) != NULL;
}

const char *change_sku_id(const struct souk_import_row *record)
{
    if (record->kind == SOUK_IMPORT_STOCK) {
        return record->record.stock.sku_id;
    }
    return record->kind == SOUK_IMPORT_LIST_PRICE ? record->record.list_price.sku_id
                                                  : record->record.sku.sku_id;
}

static double change_amount(struct souk_money money)
{
    return (double)money.units + (double)money.nanos / 1e9;
}

bool change_writes_zero(const struct souk_import_row *record)
{
    const struct souk_import_stock *stock = &record->record.stock;
    const struct souk_import_list_price *price = &record->record.list_price;
    if (record->kind == SOUK_IMPORT_STOCK) {
        return stock->on_hand - stock->damaged <= stock->quality_control;
    }
    if (change_writes_state(record) && record->record.sku.state != SOUK_SKU_ACTIVE) {
        return true;
    }
    return record->kind == SOUK_IMPORT_LIST_PRICE
               ? price->remove || change_amount(price->price) <= 0
               : change_writes_price(record) &&
                     change_amount(record->record.sku.price) <= 0;
}

static bool change_reaches(double before, double after, double factor)
{
    return before > 0 && (after >= before * factor || after * factor <= before);
}

/* Takes the references to the values. */
static json_t *change_json(const struct souk_import_row *record, json_t *before,
                           json_t *after)
{
    return json_pack("{s:I,s:s,s:s*,s:o*,s:o*}", "line",
                     (json_int_t)(record->line >> IMPORT_PART_BITS), "sku_id",
                     change_sku_id(record), "location_id",
                     record->kind == SOUK_IMPORT_STOCK ? record->record.stock.location_id
                                                       : NULL,
                     "before", before, "after", after);
}

struct change change_of_level(const struct souk_import_row *record,
                              const struct souk_stock_level *level)
{
    static const struct souk_stock_level empty;
    const struct souk_import_stock *stock = &record->record.stock;
    const struct souk_stock_level *stored = level != NULL ? level : &empty;
    const struct {
        const char *name;
        double sellable; /* what one of its units adds to those */
        bool written;
        int64_t before;
        int64_t after;
    } buckets[] = {
        {"on_hand", 1, true, stored->on_hand, stock->on_hand},
        {"damaged", -1, stock->set_damaged, stored->damaged, stock->damaged},
        {"quality_control", -1, stock->set_quality_control, stored->quality_control,
         stock->quality_control},
        {"safety_stock", -1, stock->set_safety_stock, stored->safety_stock,
         stock->safety_stock},
        {"incoming", 0, stock->set_incoming, stored->incoming, stock->incoming},
        {"backorder_limit", 0, stock->set_backorder_limit, stored->backorder_limit,
         stock->backorder_limit},
    };
    struct change change = {.verdict = CHANGE_NONE};
    double before = 0;
    double after = 0;
    for (size_t i = 0; i < sizeof buckets / sizeof buckets[0]; i++) {
        bool differs = buckets[i].written && buckets[i].before != buckets[i].after;
        before += buckets[i].sellable * (double)buckets[i].before;
        after += buckets[i].sellable *
                 (double)(differs ? buckets[i].after : buckets[i].before);
        if (differs && change.json == NULL) {
            change.verdict = level != NULL ? CHANGE_ALTERED : CHANGE_ADDED;
            change.json =
                change_json(record, level != NULL ? json_object() : NULL, json_object());
            output_time(change.json, "update_time", stored->update_time_ms);
        }
        if (differs) {
            output_number(json_object_get(change.json, "before"), buckets[i].name,
                          buckets[i].before);
            output_number(json_object_get(change.json, "after"), buckets[i].name,
                          buckets[i].after);
        }
    }
    change.zeroed = before > 0 && after <= 0;
    change.drastic = change_reaches(before, after, CHANGE_STOCK_FACTOR);
    return change;
}

void change_within_level(struct change *change, const struct souk_import_row *record,
                         const struct souk_stock_level *level)
{
    if (change->json == NULL && level != NULL) {
        json_t *units = json_pack("{s:I}", "on_hand", (json_int_t)level->on_hand);
        change->verdict = CHANGE_ALTERED;
        change->json = change_json(record, json_incref(units), units);
        output_time(change->json, "update_time", level->update_time_ms);
    }
}

static json_t *change_money(const struct souk_money *money)
{
    return money->currency[0] == '\0'
               ? NULL
               : json_pack("{s:s,s:I,s:i}", "currency", money->currency, "units",
                           (json_int_t)money->units, "nanos", money->nanos);
}

json_t *change_price(const struct souk_import_list_price *price)
{
    if (price->price.currency[0] == '\0') {
        return NULL;
    }
    json_t *json = json_pack("{s:o,s:o*}", "price", change_money(&price->price), "cost",
                             change_money(&price->cost));
    output_text(json, "price_list", price->price_list);
    output_text(json, "competitor", price->competitor);
    output_time(json, "start_time", price->start_time_ms);
    output_time(json, "end_time", price->end_time_ms);
    if (price->min_quantity > 1) {
        output_number(json, "min_quantity", price->min_quantity);
    }
    return json;
}

static struct souk_import_list_price change_read_price(const json_t *json)
{
    struct souk_import_list_price price = {.price_list = field_text(json, "price_list"),
                                           .competitor = field_text(json, "competitor"),
                                           .price = field_money(json, "price"),
                                           .cost = field_money(json, "cost"),
                                           .min_quantity =
                                               field_number(json, "min_quantity")};
    price.min_quantity += price.min_quantity == 0;
    (void)text_time_ms(field_text(json, "start_time"), &price.start_time_ms);
    (void)text_time_ms(field_text(json, "end_time"), &price.end_time_ms);
    return price;
}

json_t *change_stored_price(const json_t *sku, const json_t *list_price)
{
    if (list_price == NULL) {
        return change_price(
            &(struct souk_import_list_price){.price = field_money(sku, "price")});
    }
    const struct souk_import_list_price wanted = change_read_price(list_price);
    const json_t *prices = json_object_get(sku, "list_prices");
    for (size_t i = 0; i < json_array_size(prices); i++) {
        const struct souk_import_list_price price =
            change_read_price(json_array_get(prices, i));
        if (strcmp(price.price_list, wanted.price_list) == 0 &&
            strcmp(price.competitor, wanted.competitor) == 0 &&
            strcmp(price.price.currency, wanted.price.currency) == 0 &&
            price.min_quantity == wanted.min_quantity &&
            price.start_time_ms == wanted.start_time_ms) {
            return change_price(&price);
        }
    }
    return NULL;
}

static bool change_has_ended(const json_t *price, int64_t now_ms)
{
    int64_t end_ms = 0;
    return text_time_ms(field_text(price, "end_time"), &end_ms) && end_ms <= now_ms;
}

json_t *change_with_sale(json_t *values, const json_t *list_prices)
{
    json_t *all = values != NULL ? json_copy(values) : json_object(),
           *sale = json_array();
    for (size_t i = 0; i < json_array_size(list_prices); i++) {
        const struct souk_import_list_price price =
            change_read_price(json_array_get(list_prices, i));
        if (strcmp(price.price_list, PRICE_LIST_SALE) == 0) {
            json_array_append_new(sale, change_price(&price));
        }
    }
    json_object_set_new(all, "sale", sale);
    return all;
}

/* Predicts what the mask path "list_prices.sale_amount" stores. */
static void change_keep_period(json_t *written, const json_t *stored_sales,
                               int64_t now_ms)
{
    for (size_t i = 0; i < json_array_size(stored_sales); i++) {
        const json_t *stored = json_array_get(stored_sales, i);
        if (!change_has_ended(stored, now_ms)) {
            json_object_set(written, "start_time", json_object_get(stored, "start_time"));
            json_object_set(written, "end_time", json_object_get(stored, "end_time"));
            return;
        }
    }
}

/* `before` and `after` have the SKU's own price. */
static void change_add_sale(struct change *change, const struct souk_import_row *record,
                            const json_t *sku, json_t *before, json_t *after,
                            int64_t now_ms)
{
    const char *equals = strchr(import_sale_entry(record), '=');
    json_t *written = equals != NULL ? json_loads(equals + 1, 0, NULL) : NULL;
    json_t *old = change_with_sale(before, json_object_get(sku, "list_prices"));
    if (import_sale_keeps_period(import_sale_entry(record))) {
        change_keep_period(json_array_get(written, 0), json_object_get(old, "sale"),
                           now_ms);
    }
    json_t *next = change_with_sale(after, written);
    if (!json_equal(json_object_get(old, "sale"), json_object_get(next, "sale"))) {
        const double sale =
            change_amount(field_money(json_array_get(written, 0), "price"));
        json_decref(change->json);
        change->json = change_json(record, json_incref(old), json_incref(next));
        change->verdict = before != NULL ? CHANGE_ALTERED : CHANGE_ADDED;
        change->drastic |=
            written != NULL &&
            sale * CHANGE_LIST_FACTOR <= change_amount(field_money(before, "price"));
    }
    json_decref(written);
    json_decref(old);
    json_decref(next);
}

/* Taking a SKU off sale leaves nothing to sell, as a level of 0 does. `price` is its own, and may be NULL. */
static void change_add_state(struct change *change, const struct souk_import_row *record,
                             const json_t *sku, const json_t *price)
{
    static const char *const states[] = {[SOUK_SKU_DRAFT] = "SKU_STATE_DRAFT",
                                         [SOUK_SKU_ACTIVE] = "SKU_STATE_ACTIVE",
                                         [SOUK_SKU_RETIRED] = "SKU_STATE_RETIRED"};
    const char *const sides[][2] = {{"before", field_text(sku, "state")},
                                    {"after", states[record->record.sku.state]}};
    if (strcmp(sides[0][1], sides[1][1]) == 0) {
        return;
    }
    if (change->json == NULL) {
        change->json = change_json(record, json_deep_copy(price), json_deep_copy(price));
    }
    for (size_t i = 0; i < 2; i++) {
        json_t *values = json_object();
        json_object_update(values, json_object_get(change->json, sides[i][0]));
        output_text(values, "state", sides[i][1]);
        json_object_set_new(change->json, sides[i][0], values);
    }
    change->verdict = CHANGE_ALTERED;
    change->zeroed |= field_is(sku, "state", states[SOUK_SKU_ACTIVE]);
    change->drastic |= change->zeroed;
}

struct change change_of_price(const struct souk_import_row *record, const json_t *sku,
                              int64_t now_ms)
{
    bool listed = record->kind == SOUK_IMPORT_LIST_PRICE;
    const struct souk_import_list_price price =
        listed
            ? record->record.list_price
            : (struct souk_import_list_price){.price = change_writes_price(record)
                                                           ? record->record.sku.price
                                                           : field_money(sku, "price")};
    json_t *written = change_price(&price);
    json_t *before = change_stored_price(sku, listed ? written : NULL);
    json_t *after = price.remove ? NULL : written;
    struct change change = {.verdict = CHANGE_NONE};
    if (before != after && !json_equal(before, after)) {
        const struct souk_money old = field_money(before != NULL ? before : sku, "price");
        change.json = change_json(record, json_incref(before), json_incref(after));
        change.verdict = before != NULL ? CHANGE_ALTERED : CHANGE_ADDED;
        change.zeroed = (price.remove || change_amount(price.price) <= 0) &&
                        (before == NULL || change_amount(old) > 0);
        change.zeroed |= before != NULL && !change_has_ended(before, now_ms) &&
                         change_has_ended(after, now_ms);
        change.drastic =
            change.zeroed ||
            (strcmp(old.currency, price.price.currency) != 0
                 ? before != NULL
                 : change_reaches(change_amount(old), change_amount(price.price),
                                  before != NULL ? CHANGE_PRICE_FACTOR
                                                 : CHANGE_LIST_FACTOR));
    }
    if (import_sale_entry(record) != NULL) {
        change_add_sale(&change, record, sku, before, after, now_ms);
    }
    if (sku != NULL && change_writes_state(record)) {
        change_add_state(&change, record, sku, before);
    } else if (change_writes_state(record)) {
        change.verdict = CHANGE_ADDED;
    }
    if (sku == NULL && (listed || record->record.sku.etag != NULL)) {
        change = (struct change){.verdict = CHANGE_UNKNOWN_SKU, .json = change.json};
    }
    json_decref(written);
    json_decref(before);
    return change;
}
