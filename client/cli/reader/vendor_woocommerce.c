/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of WooCommerce's product export. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/reader/vendor_private.h"

/* Without a SKU, WooCommerce itself refers to a product as "id:" and its number. */
static const char *vendor_woocommerce_id(struct row *row)
{
    const char *number = vendor_cell(row, "ID");
    const char *id = number[0] != '\0' ? vendor_join(row, "id", ":", number) : "";
    if (row_value(row, "sku_id") == NULL && id[0] != '\0') {
        row_set(row, "sku_id", id);
        row_warn(row, "no SKU, so the id is 'id:' and the product's number");
    }
    return id;
}

/* The type may come with flags: "variation, virtual". */
static bool vendor_woocommerce_is(const struct row *row, const char *type)
{
    return strncasecmp(vendor_cell(row, "Type"), type, strlen(type)) == 0;
}

/* Where stock is not managed, Stock is blank and "In stock?" is set by hand. */
static void vendor_woocommerce_tracking(struct row *row)
{
    const char *stock = vendor_cell(row, "Stock"),
               *status = vendor_cell(row, "In stock?");
    if (mapping_column(row->mapping, "Stock") < 0 || status[0] == '\0') {
        return;
    }
    vendor_tracking(row, stock[0] == '\0' && !schema_listed("0|0.0|no|false", status)
                             ? "untracked"
                             : "tracked");
    if (strcmp(stock, "parent") == 0) {
        row_warn(row,
                 "shares the stock of its product, which a SKU cannot; it is not for "
                 "sale until it has a level of its own");
    }
}

/* Commas separate an attribute's values, so one within a value has a backslash. */
static const char *vendor_woocommerce_option(const struct row *row, const char *value)
{
    char *option = arena_string(row->scratch, value), *to = option;
    for (; *value != '\0'; value++) {
        value += value[0] == '\\' && value[1] == ',';
        *to++ = *value;
    }
    *to = '\0';
    return option;
}

/* The export writes a description's line breaks as a backslash and an n. */
static void vendor_woocommerce_descriptions(struct row *row)
{
    for (size_t i = 0; i < row->attribute_count; i++) {
        struct row_pair *each = &row->attributes[i];
        if (strstr(each->name, "description") == NULL) {
            continue;
        }
        char *to = arena_string(row->scratch, each->text);
        const char *at = each->text = to;
        for (; *at != '\0'; at++) {
            bool escaped = at[0] == '\\' && at[1] == 'n';
            *to++ = (char)(escaped ? '\n' : *at);
            at += escaped;
        }
        *to = '\0';
    }
}

/* A variation's description adds to that of its product. */
static void vendor_woocommerce_join(const struct vendor_parent *parent, struct row *row)
{
    const char *own = vendor_cell(row, "Description"),
               *inherited = vendor_parent_cell(parent, row, "Description");
    if (own[0] != '\0' && strstr(own, inherited) == NULL) {
        row->source->cells[mapping_column(row->mapping, "Description")] =
            vendor_join(row, own, " ", inherited);
    }
}

static void vendor_woocommerce_attributes(struct row *row, bool variation)
{
    for (unsigned i = 1; i <= ROW_ATTRIBUTES_MAX; i++) {
        char name[VENDOR_NAME_BYTES];
        snprintf(name, sizeof name, "Attribute %u name", i);
        if (mapping_column(row->mapping, name) < 0) {
            break;
        }
        const char *value = vendor_numbered(row, "Attribute ", i, " value(s)");
        vendor_add(row, variation, vendor_cell(row, name),
                   variation ? vendor_woocommerce_option(row, value) : value);
    }
}

/* A product's attributes are kept as a parent of their own, with a unit separator after each name and value. */
static void vendor_woocommerce_keep_attributes(struct vendor_parents *parents,
                                               struct row *row, const char *product_id)
{
    const size_t first = row->attribute_count;
    const char *packed = "";
    vendor_woocommerce_attributes(row, false);
    for (size_t i = row->attribute_count; i-- > first;) {
        packed = vendor_join(
            row,
            vendor_join(row, row->attributes[i].name, "\x1f", row->attributes[i].text),
            "\x1f", packed);
    }
    vendor_keep(parents, row, vendor_join(row, "\n", "", product_id), NULL, packed);
}

/* Those in which the variation does not differ. */
static void vendor_woocommerce_inherit_attributes(const struct vendor_parents *parents,
                                                  struct row *row, const char *product_id)
{
    const struct vendor_parent *kept =
        vendor_parent(parents, vendor_join(row, "\n", "", product_id));
    const char *rest = kept != NULL ? kept->detail : NULL;
    for (struct slice name, text;
         schema_next(&rest, '\x1f', &name) && schema_next(&rest, '\x1f', &text);) {
        const char *attribute = row_trim(row->scratch, name);
        if (!vendor_has(row->options, row->option_count, attribute)) {
            vendor_add(row, false, attribute, row_trim(row->scratch, text));
        }
    }
}

void vendor_woocommerce_sku(struct vendor_parents *parents, struct row *row)
{
    vendor_woocommerce_join(vendor_parent(parents, vendor_cell(row, "Parent")), row);
    const struct vendor_parent *parent =
        vendor_inherit(parents, row, vendor_cell(row, "Parent"));
    const char *number = vendor_woocommerce_id(row);
    const char *state = row_value(row, "state");
    bool variation = vendor_woocommerce_is(row, "variation");
    if (state != NULL && strspn(state, "-012.") == strlen(state)) {
        state = strcmp(state, "1") == 0 || strcmp(state, "1.0") == 0 ? "active" : "draft";
    }
    if (variation && parent == NULL && vendor_cell(row, "Parent")[0] != '\0') {
        row_warn(row, "its parent is not in the file, so the variation inherits nothing");
    }
    if (vendor_woocommerce_is(row, "variable") || vendor_woocommerce_is(row, "grouped")) {
        const char *id = row_value(row, "sku_id");
        vendor_keep(parents, row, id != NULL ? id : "", id, state);
        vendor_keep(parents, row, number, id, state);
        vendor_woocommerce_keep_attributes(parents, row, id != NULL ? id : "");
        row->skip = vendor_product_row;
        return;
    }
    row_set(row, "state",
            parent != NULL && strcmp(parent->detail, "draft") == 0 ? "draft" : state);
    vendor_woocommerce_attributes(row, variation);
    if (parent != NULL && parent->product_id != NULL) {
        vendor_woocommerce_inherit_attributes(parents, row, parent->product_id);
    }
    if (parent != NULL || !variation) {
        vendor_clear_if_blank(row, "tags");
    }
    if (mapping_column(row->mapping, "Categories") >= 0) {
        vendor_category(row, '>', NULL, "");
    }
    vendor_woocommerce_descriptions(row);
    vendor_woocommerce_tracking(row);
    vendor_sale(row, "sale_price");
    vendor_barcode(row);
}

void vendor_woocommerce_level(struct vendor_parents *parents, struct row *row)
{
    const char *stock = row_value(row, "on_hand");
    (void)parents;
    if (vendor_woocommerce_is(row, "variable") || vendor_woocommerce_is(row, "grouped")) {
        row->skip = vendor_product_row;
    } else if (stock == NULL || strcmp(stock, "parent") == 0) {
        row->skip = vendor_untracked;
    } else {
        (void)vendor_woocommerce_id(row);
    }
}
