/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/reader/vendor.h"
#include "shard/base/gtin.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"
#include "shard/base/memory.h"

enum {
    VENDOR_INHERITED_MAX = 20,
    VENDOR_SHOPIFY_OPTIONS = 3,
    VENDOR_NAME_BYTES = 48,
};

struct vendor_parent {
    struct map_node node;
    const char *key;
    const char *product_id;
    const char
        *detail; /* Magento: the variant's options; WooCommerce: the product's state */
    const char *cells[];
};

static const char vendor_product_row[] = "product rows, whose variants are the SKUs";
static const char vendor_untracked[] = "stock not tracked";

/* --- Cells and parents ------------------------------------------------------------------ */

/* "" if there is no such column. */
static const char *vendor_cell(const struct row *row, const char *names)
{
    int column = mapping_column(row->mapping, names);
    return column >= 0 ? row->source->cells[column] : "";
}

static const char *vendor_numbered(const struct row *row, const char *before,
                                   unsigned number, const char *after)
{
    char name[VENDOR_NAME_BYTES];
    snprintf(name, sizeof name, "%s%u%s", before, number, after);
    return vendor_cell(row, name);
}

static char *vendor_join(const struct row *row, const char *a, const char *between,
                         const char *b)
{
    size_t size = strlen(a) + strlen(between) + strlen(b) + 1;
    char *text = arena_alloc(row->scratch, size);
    snprintf(text, size, "%s%s%s", a, between, b);
    return text;
}

static void vendor_add(struct row *row, bool option, const char *name, const char *text)
{
    struct row_pair *pairs = option ? row->options : row->attributes;
    size_t *count = option ? &row->option_count : &row->attribute_count;
    if (name[0] == '\0' || text[0] == '\0') {
        return;
    }
    for (size_t i = 0; i < *count; i++) {
        if (strcmp(pairs[i].name, name) == 0) {
            return;
        }
    }
    if (*count == (option ? ROW_OPTIONS_MAX : ROW_ATTRIBUTES_MAX) ||
        strlen(text) > ROW_TEXT_BYTES_MAX) {
        row_warn(row, "attributes over 4096 bytes, or after the first 64, are left out");
        return;
    }
    pairs[(*count)++] =
        (struct row_pair){name, text, row->mapping->vendor->list_separator};
}

void vendor_parents_init(struct vendor_parents *parents)
{
    map_init(&parents->map);
    parents->last = NULL;
    arena_init(&parents->arena, NULL, 0, 0);
}

void vendor_parents_close(struct vendor_parents *parents)
{
    map_close(&parents->map);
    arena_close(&parents->arena);
}

static bool vendor_parent_equal(const struct map_node *node, const void *key)
{
    return strcmp(CONTAINER_OF(node, const struct vendor_parent, node)->key, key) == 0;
}

static const struct vendor_parent *vendor_parent(const struct vendor_parents *parents,
                                                 const char *key)
{
    struct map_node *node = map_find(&parents->map, hash64(slice_from_string(key), 0),
                                     vendor_parent_equal, key);
    return node != NULL ? CONTAINER_OF(node, struct vendor_parent, node) : NULL;
}

/* The columns that are inherited, -1 for those that the file lacks; how many. */
static size_t vendor_inherited(const struct row *row, int out[VENDOR_INHERITED_MAX])
{
    const char *list = row->mapping->vendor->inherited;
    size_t count = 0;
    for (struct slice name;
         count < VENDOR_INHERITED_MAX && schema_next(&list, '|', &name);) {
        out[count++] = mapping_column(row->mapping, row_trim(row->scratch, name));
    }
    return count;
}

/* The first row with a key stays its parent. Nothing inherits from a key that begins with a line break. */
static void vendor_keep(struct vendor_parents *parents, struct row *row, const char *key,
                        const char *product_id, const char *detail)
{
    int columns[VENDOR_INHERITED_MAX];
    struct vendor_parent *parent;
    size_t count;
    if (key[0] == '\0' || vendor_parent(parents, key) != NULL) {
        return;
    }
    if (parents->arena.used_bytes > VENDOR_PARENTS_BYTES_MAX) {
        (void)row_bad(row, "file", "too many products or orders to remember; split it");
        return;
    }
    count = vendor_inherited(row, columns);
    parent =
        arena_alloc(&parents->arena, sizeof *parent + count * sizeof parent->cells[0]);
    parent->key = arena_string(&parents->arena, key);
    parent->product_id =
        product_id != NULL ? arena_string(&parents->arena, product_id) : NULL;
    parent->detail = detail != NULL ? arena_string(&parents->arena, detail) : "";
    for (size_t i = 0; i < count; i++) {
        const char *cell =
            columns[i] >= 0 && key[0] != '\n' ? row->source->cells[columns[i]] : "";
        parent->cells[i] =
            cell[0] == '\0' ? ""
            : parents->last != NULL && strcmp(parents->last->cells[i], cell) == 0
                ? parents->last->cells[i]
                : arena_string(&parents->arena, cell);
    }
    parents->last = parent;
    map_insert(&parents->map, &parent->node, hash64(slice_from_string(key), 0));
}

/* Fills the cells themselves, so that a rejected row is complete without its parent. */
static const struct vendor_parent *vendor_inherit(const struct vendor_parents *parents,
                                                  struct row *row, const char *key)
{
    const struct vendor_parent *parent = vendor_parent(parents, key);
    int columns[VENDOR_INHERITED_MAX];
    if (parent == NULL) {
        return NULL;
    }
    for (size_t i = 0, count = vendor_inherited(row, columns); i < count; i++) {
        if (columns[i] >= 0 && row->source->cells[columns[i]][0] == '\0') {
            row->source->cells[columns[i]] = parent->cells[i];
        }
    }
    mapping_fill(row->mapping, row);
    if (parent->product_id != NULL) {
        row_set(row, "product_id", parent->product_id);
    }
    return parent;
}

/* Shops fill the barcode with all sorts of codes, which must not cost the row. */
static void vendor_barcode(struct row *row)
{
    const char *code = row_value(row, "gtins");
    if (code == NULL) {
        return;
    }
    code += code[0] == '\'';
    row_set(row, "gtins", gtin_valid(slice_from_string(code)) ? code : NULL);
    if (!row_has_column(row, "gtins")) {
        vendor_add(row, false, "barcode", code);
        row_warn(row, "the barcode is no GTIN, and is stored as the attribute 'barcode'");
    }
}

/* Unlike other blank cells of a vendor, a blank sale price removes the stored one. */
static void vendor_sale(struct row *row)
{
    if (!row_has_column(row, "catalog_sale_price") &&
        mapping_feeds(row->mapping, "catalog_sale_price")) {
        row_set(row, "catalog_sale_price", "");
    }
}

/* --- Shopify ---------------------------------------------------------------------------- */

/* Shopify puts an apostrophe before codes, and requires none. */
static void vendor_shopify_sku_id(struct row *row)
{
    const char *id = row_value(row, "sku_id");
    if (id != NULL && strcmp(id, "'") != 0) {
        row_set(row, "sku_id", id + (id[0] == '\''));
        return;
    }
    id = vendor_cell(row, "Handle|URL handle");
    for (unsigned i = 1; id[0] != '\0' && i <= VENDOR_SHOPIFY_OPTIONS; i++) {
        const char *value = vendor_numbered(row, "Option", i, " Value");
        if (value[0] != '\0' && strcmp(value, "Default Title") != 0) {
            id = vendor_join(row, id, "-", value);
        }
    }
    row_set(row, "sku_id", id);
    if (id[0] != '\0') {
        row_warn(row, "no SKU, so the id is made of the handle and the option values");
    }
}

static bool vendor_shopify_is_image(struct row *row)
{
    bool image = vendor_cell(row, "Variant SKU|SKU")[0] == '\0' &&
                 vendor_cell(row, "Option1 Value")[0] == '\0' &&
                 vendor_cell(row, "Variant Price|Price")[0] == '\0' &&
                 vendor_cell(row, "Title")[0] == '\0';
    row->skip = image ? "image rows" : NULL;
    return image;
}

/* Shopify names the service that counts a variant's stock. NULL: the file does not say. */
static const char *vendor_shopify_tracking(const struct row *row)
{
    int column =
        mapping_column(row->mapping, "Variant Inventory Tracker|Inventory tracker");
    if (column < 0) {
        return NULL;
    }
    return row->source->cells[column][0] != '\0' ? "tracked" : "untracked";
}

static void vendor_tracking(struct row *row, const char *tracking)
{
    if (tracking != NULL && !row_has_column(row, "stock_tracking")) {
        row_set(row, "stock_tracking", tracking);
    }
}

/* Shopify writes this word for a product without a category. */
static void vendor_shopify_category(struct row *row)
{
    const char *category = row_value(row, "category");
    if (category != NULL && strcasecmp(category, "Uncategorized") == 0) {
        row_set(row, "category", vendor_cell(row, "Type|Custom Product Type"));
    }
}

void vendor_shopify_variant(struct vendor_parents *parents, struct row *row)
{
    const char *handle = vendor_cell(row, "Handle|URL handle");
    const char *published;
    if (vendor_shopify_is_image(row)) {
        return;
    }
    if (vendor_cell(row, "Title")[0] != '\0') {
        vendor_keep(parents, row, handle, NULL, NULL);
    }
    if (vendor_inherit(parents, row, handle) == NULL &&
        mapping_column(row->mapping, "Title") >= 0) {
        row_warn(row,
                 "no row with this handle has a title, so the variant inherits nothing");
    }
    vendor_shopify_sku_id(row);
    for (unsigned i = 1; i <= VENDOR_SHOPIFY_OPTIONS; i++) {
        const char *value = vendor_numbered(row, "Option", i, " Value");
        if (strcmp(value, "Default Title") != 0) {
            vendor_add(row, true, vendor_numbered(row, "Option", i, " Name"), value);
        }
    }
    published = vendor_cell(row, "Published|Published on online store");
    if (!row_has_column(row, "state") && published[0] != '\0') {
        row_set(row, "state",
                schema_listed("false|0|no", published) ? "draft" : "active");
    }
    vendor_tracking(row, vendor_shopify_tracking(row));
    vendor_shopify_category(row);
    vendor_barcode(row);
}

void vendor_shopify_product(struct vendor_parents *parents, struct row *row)
{
    (void)parents;
    row->skip = row_value(row, "name") == NULL ? "variant and image rows" : NULL;
    vendor_shopify_category(row);
}

void vendor_shopify_level(struct vendor_parents *parents, struct row *row)
{
    static const char *const unsellable[] = {"Committed|Committed (not editable)",
                                             "Unavailable|Unavailable (not editable)"};
    const char *on_hand, *tracking = vendor_shopify_tracking(row);
    (void)parents;
    if (vendor_shopify_is_image(row)) {
        return;
    }
    if (row->mapping->location_count > 0) {
        int column = row->mapping->locations[row->part];
        row_set(row, "location_id", row->mapping->names[column]);
        row_set(row, "on_hand", row->source->cells[column]);
    }
    on_hand = row_value(row, "on_hand");
    if (on_hand == NULL || strcasecmp(on_hand, "not stocked") == 0 ||
        (tracking != NULL && strcmp(tracking, "untracked") == 0)) {
        row->skip = vendor_untracked;
        return;
    }
    vendor_shopify_sku_id(row);
    if (strpbrk(vendor_cell(row, unsellable[0]), "123456789") != NULL ||
        strpbrk(vendor_cell(row, unsellable[1]), "123456789") != NULL) {
        row_warn(
            row,
            "Shopify's On hand includes committed and unavailable units; to import only "
            "those for sale, pass --map on_hand with the column Available");
    }
}

/* An order keeps the address as it was typed, and ids are compared byte for byte. */
static void vendor_shopify_address(struct row *row)
{
    const char *id = row_value(row, "customer_id");
    if (row->former || id == NULL || strpbrk(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == NULL ||
        strcmp(id, vendor_cell(row, "Email")) != 0) {
        return;
    }
    char *lower = arena_string(row->scratch, id);
    for (char *at = lower; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    row_set(row, "customer_id", lower);
    row->revised = true;
    row_warn(row, "the customer's id is the e-mail address in lower case");
}

void vendor_shopify_order_line(struct vendor_parents *parents, struct row *row)
{
    const char *order = vendor_cell(row, "Name");
    const char *sku_id;
    if (vendor_cell(row, "Currency")[0] != '\0' ||
        vendor_cell(row, "Financial Status")[0] != '\0') {
        vendor_keep(parents, row, order, NULL, NULL);
    }
    (void)vendor_inherit(parents, row, order);
    vendor_shopify_address(row);
    sku_id = row_value(row, "sku_id");
    if (sku_id == NULL && strcmp(vendor_cell(row, "Lineitem name"), "Tip") == 0) {
        row->skip = "order lines without a SKU";
    } else if (sku_id == NULL) {
        row->item_name = vendor_cell(row, "Lineitem name");
    } else {
        row_set(row, "sku_id", sku_id + (sku_id[0] == '\''));
    }
    if (vendor_cell(row, "Cancelled at")[0] != '\0' ||
        schema_listed("voided|expired", vendor_cell(row, "Financial Status"))) {
        row->skip = ROW_SKIP_CANCELLED;
    }
    if (row_value(row, "customer_id") == NULL && row_value(row, "visitor_id") == NULL) {
        row_set(row, "visitor_id",
                vendor_join(row, "order", "-", order + (order[0] == '#')));
    }
}

void vendor_shopify_customer(struct vendor_parents *parents, struct row *row)
{
    const char *number = vendor_cell(row, "Customer ID|ID");
    (void)parents;
    vendor_shopify_address(row);
    number += number[0] == '\'';
    for (size_t i = 0; i < row->attribute_count; i++) {
        const char *text = row->attributes[i].text;
        row->attributes[i].text += text[0] == '\'' && isdigit((unsigned char)text[1]);
    }
    if (row_value(row, "customer_id") == NULL && isdigit((unsigned char)number[0])) {
        row_set(row, "customer_id", number);
        row_warn(row,
                 "no e-mail address, so the id is the customer's number; their orders "
                 "belong to a visitor per order");
    }
}

/* --- WooCommerce ------------------------------------------------------------------------ */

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
    int columns[VENDOR_INHERITED_MAX];
    const int column = mapping_column(row->mapping, "Description");
    for (size_t i = parent != NULL && column >= 0 ? vendor_inherited(row, columns) : 0;
         i-- > 0;) {
        const char *own = row->source->cells[column];
        if (columns[i] == column && own[0] != '\0' &&
            strstr(own, parent->cells[i]) == NULL) {
            const size_t size = strlen(own) + strlen(parent->cells[i]) + 2;
            char *both = arena_alloc(row->scratch, size);
            (void)snprintf(both, size, "%s %s", own, parent->cells[i]);
            row->source->cells[column] = both;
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
        row->skip = vendor_product_row;
        return;
    }
    row_set(row, "state",
            parent != NULL && strcmp(parent->detail, "draft") == 0 ? "draft" : state);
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
    if (mapping_column(row->mapping, "Categories") >= 0) {
        vendor_category(row, '>', NULL);
    }
    vendor_woocommerce_descriptions(row);
    vendor_woocommerce_tracking(row);
    vendor_sale(row);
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

/* --- Magento ---------------------------------------------------------------------------- */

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
    parent = vendor_inherit(parents, row, vendor_cell(row, "sku"));
    for (text = parent != NULL ? parent->detail : "";
         vendor_magento_pair(row, &text, &pair);) {
        vendor_add(row, true, pair.name, pair.text);
    }
    for (text = vendor_cell(row, "additional_attributes");
         vendor_magento_pair(row, &text, &pair);) {
        if (schema_listed("brand|manufacturer", pair.name) &&
            !row_has_column(row, "brand")) {
            row_set(row, "brand", pair.text);
        } else if (!schema_listed(
                       "has_options|required_options|quantity_and_stock_status",
                       pair.name)) {
            vendor_add(row, false, pair.name, pair.text);
        }
    }
    text = row_value(row, "state");
    if (text != NULL && strspn(text, "012") == strlen(text)) {
        row_set(row, "state", strcmp(text, "1") == 0 ? "active" : "draft");
    }
    vendor_category(row, '/', "Default Category");
    vendor_sale(row);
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

/* --- Feeds and recommenders ------------------------------------------------------------- */

void vendor_google_sku(struct vendor_parents *parents, struct row *row)
{
    static const char *const axes[][2] = {{"color", "color|colour"},
                                          {"size", "size"},
                                          {"material", "material"},
                                          {"pattern", "pattern"}};
    (void)parents;
    for (size_t i = 0;
         row_has_column(row, "product_id") && i < sizeof axes / sizeof axes[0]; i++) {
        vendor_add(row, true, axes[i][0], vendor_cell(row, axes[i][1]));
    }
    const char *period = vendor_cell(row, "sale_price_effective_date"),
               *slash = strchr(period, '/');
    if (period[0] != '\0') {
        row_set(row, "catalog_sale_start",
                row_trim(row->scratch, slice_of(period, strcspn(period, "/"))));
        row_set(row, "catalog_sale_end", slash != NULL ? slash + 1 : NULL);
    }
    vendor_sale(row);
    vendor_barcode(row);
}

void vendor_personalize_item(struct vendor_parents *parents, struct row *row)
{
    const char *path = row_value(row, "category");
    (void)parents;
    for (unsigned level = 2; path != NULL && level <= 3; level++) {
        path =
            vendor_join(row, path, " > ", vendor_numbered(row, "CATEGORY_L", level, ""));
    }
    row_set(row, "category", path);
}

void vendor_feedback(struct vendor_parents *parents, struct row *row)
{
    const char *time = row_value(row, "time");
    const char *kind = row_value(row, "kind");
    (void)parents;
    if (time != NULL && strncmp(time, "0001-01-01", strlen("0001-01-01")) == 0) {
        row_set(row, "time", NULL); /* Go's zero time */
    }
    if (row_value(row, "customer_id") == NULL && row_value(row, "visitor_id") == NULL) {
        row_set(row, "visitor_id", row_value(row, "session_id"));
    }
    if (kind != NULL &&
        schema_listed(
            "view_cart|cart_viewed|start_checkout|checkout_started|checkout|share",
            kind)) {
        row->skip = "kinds of event that Souk does not record";
    }
}
