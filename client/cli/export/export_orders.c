/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/export/export_orders.h"

#include "client/cli/core/field.h"
#include "client/cli/views/views.h"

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

/* A line has the frozen price of its SKU, unless it is a part of a kit. */
static void export_price(const json_t *prices, json_t *row)
{
    static const char *const keys[] = {"list_price", "offered_price", "currency",
                                       "promotion"};
    for (size_t i = 0;
         i < json_array_size(prices) && json_object_get(row, "kit_sku_id") == NULL; i++) {
        const json_t *price = json_array_get(prices, i);
        if (!json_equal(json_object_get(price, "sku_id"),
                        json_object_get(row, "sku_id"))) {
            continue;
        }
        for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
            json_object_set(row, keys[k], json_object_get(price, keys[k]));
        }
        return;
    }
}

void export_order(json_t *hold, json_t *rows)
{
    const struct output output = {.format = OUTPUT_JSONL};
    json_t *order = view_render(&output, &hold_view, hold);
    json_t *lines = json_incref(json_object_get(order, "lines")),
           *prices = json_incref(json_object_get(order, "prices"));
    json_object_del(order, "lines");
    json_object_del(order, "prices");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *row = json_copy(order);
        json_object_set_new(row, "line", json_integer((json_int_t)i));
        json_object_update(row, json_array_get(lines, i));
        export_price(prices, row);
        json_array_append_new(rows, row);
    }
    json_decref(lines);
    json_decref(prices);
    json_decref(order);
}
