/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of Magento's catalogue and source items. */
#include <string.h>

#include "client/cli/reader/vendor_private.h"

/* Takes the next of "a=1,b=2". A value may contain commas, and may be quoted. */
static bool vendor_magento_pair(const struct row *row, const char **text,
                                struct row_pair *out)
{
    static const char code[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const char *equals = strchr(*text, '='), *end;
    struct slice value;
    if (equals == NULL) {
        return false;
    }
    for (end = equals + 1; *end != '\0'; end++) {
        if (*end == ',' && strspn(end + 1, code) > 0 &&
            end[1 + strspn(end + 1, code)] == '=') {
            break;
        }
    }
    value = slice_of(equals + 1, (size_t)(end - equals) - 1);
    if (value.size >= 2 && value.data[0] == '"' && value.data[value.size - 1] == '"') {
        value = slice_of(value.data + 1, value.size - 2);
    }
    *out = (struct row_pair){
        .name = row_trim(row->scratch, slice_of(*text, (size_t)(equals - *text))),
        .text = row_trim(row->scratch, value)};
    *text = end + (*end != '\0');
    return true;
}

/* "sku=A,size=S|sku=B,size=M" */
static void vendor_magento_variations(struct vendor_parents *parents, struct row *row)
{
    const char *list = vendor_cell(row, "configurable_variations");
    for (struct slice item; schema_next(&list, '|', &item);) {
        const char *rest = row_trim(row->scratch, item);
        struct row_pair pair;
        if (vendor_magento_pair(row, &rest, &pair) && strcmp(pair.name, "sku") == 0) {
            vendor_keep(parents, row, pair.text, row_value(row, "sku_id"), rest);
        }
    }
}

/* A row for one store view holds translations. Some files name a view in every row; there
 * the first row of a SKU counts. */
static bool vendor_magento_is_view(struct vendor_parents *parents, struct row *row)
{
    const char *key = vendor_join(row, "\n", "", vendor_cell(row, "sku"));
    const char *view = vendor_cell(row, "store_view_code");
    const struct vendor_parent *first;
    vendor_keep(parents, row, key, NULL, view);
    first = vendor_parent(parents, key);
    if (view[0] != '\0' && first != NULL && strcmp(first->detail, view) != 0) {
        row->skip = "rows for a store view";
    }
    return row->skip != NULL;
}

static void vendor_magento_attributes(struct row *row, const char *text, bool inherited)
{
    for (struct row_pair pair; vendor_magento_pair(row, &text, &pair);) {
        const bool brand = schema_listed("brand|manufacturer", pair.name);
        if (brand && !row_has_column(row, "brand")) {
            row_set(row, "brand", pair.text);
        } else if (!schema_listed(
                       "has_options|required_options|quantity_and_stock_status",
                       pair.name) &&
                   !(inherited &&
                     (brand || vendor_has(row->options, row->option_count, pair.name)))) {
            vendor_add(row, false, pair.name, pair.text);
        }
    }
}

void vendor_magento_sku(struct vendor_parents *parents, struct row *row)
{
    const struct vendor_parent *parent;
    const char *text;
    struct row_pair pair;
    if (vendor_magento_is_view(parents, row)) {
        return;
    }
    if (schema_listed("configurable|grouped", vendor_cell(row, "product_type"))) {
        vendor_magento_variations(parents, row);
        row->skip = vendor_product_row;
        return;
    }
    const char *own = vendor_cell(row, "additional_attributes");
    parent = vendor_inherit(parents, row, vendor_cell(row, "sku"));
    for (text = parent != NULL ? parent->detail : "";
         vendor_magento_pair(row, &text, &pair);) {
        vendor_add(row, true, pair.name, pair.text);
    }
    vendor_magento_attributes(row, own, false);
    vendor_magento_attributes(
        row, vendor_parent_cell(parent, row, "additional_attributes"), true);
    text = row_value(row, "state");
    if (text != NULL && strspn(text, "012") == strlen(text)) {
        row_set(row, "state", strcmp(text, "1") == 0 ? "active" : "draft");
    }
    vendor_category(row, '/', "Default Category",
                    vendor_parent_cell(parent, row, "categories"));
    vendor_sale(row, "special_price");
}

void vendor_magento_level(struct vendor_parents *parents, struct row *row)
{
    const char *quantity = row_value(row, "on_hand");
    if (mapping_column(row->mapping, "store_view_code") >= 0 &&
        vendor_magento_is_view(parents, row)) {
        return;
    }
    if (schema_listed("configurable|grouped|bundle", vendor_cell(row, "product_type"))) {
        row->skip = vendor_product_row;
    } else if (quantity == NULL) {
        row->skip = vendor_untracked;
    } else if (strcmp(vendor_cell(row, "status|is_in_stock"), "0") == 0 &&
               quantity[0] != '-' && strpbrk(quantity, "123456789") != NULL) {
        row_warn(row,
                 "marked out of stock but has units, which are imported and for sale");
    }
}
