/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/export/export_orders.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/views/views.h"

enum {
    NANOS_PER_UNIT = 1000000000,
};

void export_kit(json_t *sku, json_t *rows)
{
    const json_t *parts = json_object_get(json_object_get(sku, "kit"), "parts");
    json_t *quantities = json_array_size(parts) > 0 ? json_object() : NULL;
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);
        json_object_set_new(quantities, field_text(part, "sku_id"),
                            json_integer(field_number(part, "quantity")));
    }
    if (quantities != NULL) {
        json_array_append_new(rows,
                              json_pack("{s:s,s:o}", "sku_id", field_text(sku, "sku_id"),
                                        "parts", quantities));
    }
}

void export_list_prices(json_t *sku, json_t *rows)
{
    const struct output output = {.format = OUTPUT_JSONL};
    const json_t *prices = json_object_get(sku, "list_prices");
    for (size_t i = 0; i < json_array_size(prices); i++) {
        json_t *row = json_pack("{s:s}", "sku_id", field_text(sku, "sku_id"));
        json_object_update_new(
            row, view_render(&output, &list_price_view, json_array_get(prices, i)));
        json_array_append_new(rows, row);
    }
}

/* An edit or an exchange appends prices, so a SKU may have several, as it may have several lines. */
static struct souk_money export_sum(const json_t *items, const char *member,
                                    const char *key, const json_t *row)
{
    struct souk_money sum = {0};
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const struct souk_money part = field_money(json_object_get(item, member), key);
        if (part.currency[0] != '\0' && field_text(item, "kit_sku_id")[0] == '\0' &&
            field_is(item, "sku_id", field_text(row, "sku_id"))) {
            memcpy(sum.currency, part.currency, sizeof sum.currency);
            sum.units += part.units + (sum.nanos + part.nanos) / NANOS_PER_UNIT;
            sum.nanos = (sum.nanos + part.nanos) % NANOS_PER_UNIT;
        }
    }
    return sum;
}

/* Recording an order changes the amounts of its lines, but not its frozen prices. */
static void export_sums(const json_t *hold, json_t *row)
{
    static const char *const keys[] = {"subtotal", "discount", "total", "refund"};
    const json_t *prices = json_object_get(hold, "prices"),
                 *lines = json_object_get(hold, "lines");
    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
        const struct souk_money sum = export_sum(prices, "totals", keys[k], row);
        output_money(row, keys[k], &sum);
    }
    const struct souk_money quoted = export_sum(prices, "totals", "total", row),
                            paid = export_sum(lines, "sale", "total", row),
                            refund = export_sum(lines, "sale", "refund", row);
    /* The prices have a refund unless the order was recorded or replayed. */
    if (paid.currency[0] == '\0' || json_object_get(row, "refund") != NULL) {
        return;
    }
    if (strcmp(paid.currency, quoted.currency) != 0 || paid.units != quoted.units ||
        paid.nanos != quoted.nanos) {
        json_object_del(row, "subtotal");
        json_object_del(row, "discount");
    }
    output_money(row, "total", &paid);
    output_money(row, "refund", &refund);
}

/* With totals: the promotions of all the SKU's discounts, each once, joined by "|". */
static void export_promotions(const json_t *prices, json_t *row)
{
    json_t *seen = json_object();
    for (size_t i = 0; i < json_array_size(prices); i++) {
        const json_t *price = json_array_get(prices, i);
        const json_t *discounts =
            field_is(price, "sku_id", field_text(row, "sku_id"))
                ? json_object_get(json_object_get(price, "totals"), "discounts")
                : NULL;
        for (size_t k = 0; k < json_array_size(discounts); k++) {
            const char *name = field_text(json_array_get(discounts, k), "promotion");
            if (json_object_get(seen, name) == NULL) {
                json_object_set_new(
                    row, "promotion",
                    json_object_size(seen) == 0
                        ? json_string(name)
                        : json_sprintf("%s|%s", field_text(row, "promotion"), name));
                json_object_set_new(seen, name, json_true());
            }
        }
    }
    json_decref(seen);
}

/* A line has the frozen price of its SKU. The first line of a SKU has its totals, so that a column
 * sums to the order's; `summed` has the SKUs of the earlier lines. */
static void export_price(const json_t *hold, const json_t *prices, json_t *summed,
                         json_t *row)
{
    static const char *const keys[] = {"list_price", "offered_price", "currency",
                                       "promotion"};
    const char *sku_id = field_text(row, "sku_id");
    size_t i = 0;
    while (i < json_array_size(prices) &&
           !field_is(json_array_get(prices, i), "sku_id", sku_id)) {
        i++;
    }
    for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
        field_copy(row, json_array_get(prices, i), keys[k]);
    }
    export_promotions(json_object_get(hold, "prices"), row);
    if (json_object_get(summed, sku_id) == NULL) {
        export_sums(hold, row);
    }
    json_object_set_new(summed, sku_id, json_true());
}

/* The columns that let souk import orders state the line again. */
static void export_sale(const json_t *hold, const json_t *line, json_t *row)
{
    static const char *const amounts[][3] = {
        {"total", "line_total", "line_currency"},
        {"refund", "line_refund", "line_currency"},
        {"unit_list_price", "unit_list_price", "list_currency"},
        {"unit_cost", "unit_cost", "cost_currency"}};
    static const char *const copied[] = {"kit_line_id", "lost",      "damaged",
                                         "exchanged",   "ship_time", "return_time",
                                         "kit_position"};
    const json_t *sale = json_object_get(line, "sale");
    field_copy(row, hold, "source");
    field_copy(row, hold, "order_number");
    field_copy(row, hold, "version");
    field_copy(row, json_object_get(hold, "buyer"), "customer_id");
    field_copy(row, json_object_get(hold, "buyer"), "visitor_id");
    /* A node of release 0.3 does not say what each line was paid. An import refuses a row without line_count. */
    if (json_is_object(sale) || !json_is_object(json_object_get(hold, "totals"))) {
        output_number(row, "line_count",
                      (int64_t)json_array_size(json_object_get(hold, "lines")));
    }
    field_copy(row, line, "line_id");
    output_text(row, "line_reference", field_text(line, "reference"));
    for (size_t i = 0; i < sizeof amounts / sizeof *amounts; i++) {
        const struct souk_money amount = field_money(sale, amounts[i][0]);
        char text[TEXT_MONEY_BYTES];
        text_money_format(&amount, text);
        output_text(row, amounts[i][1], text);
        output_text(row, amounts[i][2], amount.currency);
    }
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++) {
        field_copy(row, sale, copied[i]);
    }
}

/* A line's view has further keys, such as `reference`, whose columns mean something else. */
static void export_units(const json_t *line, json_t *row)
{
    static const char *const keys[] = {
        "sku_id",    "location_id", "quantity",    "granted", "fulfilled", "shipped",
        "cancelled", "returned",    "backordered", "missing", "kit_sku_id"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        json_object_set(row, keys[i], json_object_get(line, keys[i]));
    }
}

/* As JSON text, which is the same in every format. */
static void export_facts(const json_t *hold, const char *key, json_t *row)
{
    const json_t *facts = json_object_get(hold, key);
    char *text = json_array_size(facts) > 0 ? json_dumps(facts, JSON_COMPACT) : NULL;
    output_text(row, key, text != NULL ? text : "");
    free(text);
}

void export_order(json_t *hold, json_t *rows)
{
    const struct output output = {.format = OUTPUT_JSONL};
    json_t *order = view_render(&output, &hold_view, hold);
    json_t *lines = json_incref(json_object_get(order, "lines")),
           *prices = json_incref(json_object_get(order, "prices"));
    json_object_del(order, "lines");
    json_t *summed = json_object();
    json_object_del(order, "prices");
    json_object_del(order, "totals");
    json_object_del(order, "shipments");
    json_object_del(order, "returns");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *row = json_copy(order);
        json_object_set_new(row, "line", json_integer((json_int_t)i));
        export_units(json_array_get(lines, i), row);
        if (json_object_get(row, "kit_sku_id") == NULL) {
            export_price(hold, prices, summed, row);
        }
        export_sale(hold, json_array_get(json_object_get(hold, "lines"), i), row);
        if (i == 0) {
            export_facts(hold, "shipments", row);
            export_facts(hold, "returns", row);
            field_copy(row, hold, "report_state");
        }
        json_array_append_new(rows, row);
    }
    json_decref(summed);
    json_decref(lines);
    json_decref(prices);
    json_decref(order);
}
