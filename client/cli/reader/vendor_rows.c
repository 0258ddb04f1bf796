/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/reader/vendor_private.h"
#include "shard/base/gtin.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"
#include "shard/base/memory.h"

/* --- Cells and parents ------------------------------------------------------------------ */

const char *vendor_cell(const struct row *row, const char *names)
{
    int column = mapping_column(row->mapping, names);
    return column >= 0 ? row->source->cells[column] : "";
}

const char *vendor_numbered(const struct row *row, const char *before, unsigned number,
                            const char *after)
{
    char name[VENDOR_NAME_BYTES];
    snprintf(name, sizeof name, "%s%u%s", before, number, after);
    return vendor_cell(row, name);
}

char *vendor_join(const struct row *row, const char *a, const char *between,
                  const char *b)
{
    size_t size = strlen(a) + strlen(between) + strlen(b) + 1;
    char *text = arena_alloc(row->scratch, size);
    snprintf(text, size, "%s%s%s", a, between, b);
    return text;
}

bool vendor_has(const struct row_pair *pairs, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(pairs[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

void vendor_add(struct row *row, bool option, const char *name, const char *text)
{
    struct row_pair *pairs = option ? row->options : row->attributes;
    size_t *count = option ? &row->option_count : &row->attribute_count;
    if (name[0] == '\0' || text[0] == '\0' || vendor_has(pairs, *count, name)) {
        return;
    }
    if (*count == (option ? ROW_OPTIONS_MAX : ROW_ATTRIBUTES_MAX) ||
        strlen(text) > ROW_TEXT_BYTES_MAX) {
        row_warn(row, "attributes over 4096 bytes, or after the first 64, are left out");
        return;
    }
    pairs[(*count)++] =
        (struct row_pair){name, text, row->mapping->vendor->list_separator, false};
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

const struct vendor_parent *vendor_parent(const struct vendor_parents *parents,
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

void vendor_keep(struct vendor_parents *parents, struct row *row, const char *key,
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

const struct vendor_parent *vendor_inherit(const struct vendor_parents *parents,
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

void vendor_barcode(struct row *row)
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

void vendor_clear_if_blank(struct row *row, const char *name)
{
    bool mapped = false;
    for (size_t i = 0; i < row->mapping->attribute_count; i++) {
        const char *attribute = row->mapping->attributes[i].attribute;
        mapped = mapped || (attribute != NULL && strcmp(attribute, name) == 0);
    }
    if (mapped && row->attribute_count < ROW_ATTRIBUTES_MAX &&
        !vendor_has(row->attributes, row->attribute_count, name)) {
        row->attributes[row->attribute_count++] =
            (struct row_pair){.name = name, .text = "", .implied = true};
    }
}

void vendor_sale(struct row *row, const char *attribute)
{
    if (!row_has_column(row, "catalog_sale_price") &&
        mapping_feeds(row->mapping, "catalog_sale_price")) {
        row_set(row, "catalog_sale_price", "");
    }
    vendor_clear_if_blank(row, attribute);
}

const char *vendor_parent_cell(const struct vendor_parent *parent, const struct row *row,
                               const char *name)
{
    int columns[VENDOR_INHERITED_MAX];
    const int column = mapping_column(row->mapping, name);
    for (size_t i = parent != NULL && column >= 0 ? vendor_inherited(row, columns) : 0;
         i-- > 0;) {
        if (columns[i] == column) {
            return parent->cells[i];
        }
    }
    return "";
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

void vendor_tracking(struct row *row, const char *tracking)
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
    if (vendor_inherit(parents, row, handle) != NULL) {
        vendor_clear_if_blank(row, "tags");
    } else if (mapping_column(row->mapping, "Title") >= 0) {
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

/* An order's own fields are in its first row. Returns whether it is cancelled. */
static bool vendor_shopify_order_head(struct vendor_parents *parents, struct row *row)
{
    const char *order = vendor_cell(row, "Name");
    if (vendor_cell(row, "Currency")[0] != '\0' ||
        vendor_cell(row, "Financial Status")[0] != '\0') {
        vendor_keep(parents, row, order, NULL, NULL);
    }
    (void)vendor_inherit(parents, row, order);
    vendor_shopify_address(row);
    return vendor_cell(row, "Cancelled at")[0] != '\0' ||
           schema_listed("voided|expired", vendor_cell(row, "Financial Status"));
}

/* The export says neither how much of a line has shipped, nor whether refunded units came back. */
void vendor_shopify_order(struct vendor_parents *parents, struct row *row)
{
    const bool cancelled = vendor_shopify_order_head(parents, row);
    const char *sku_id = row_value(row, "sku_id"), *status = row_value(row, "status");
    const char *paid = vendor_cell(row, "Financial Status");
    status = status != NULL ? status : "pending";
    row_set(row, "sku_id", sku_id != NULL ? sku_id + (sku_id[0] == '\'') : "");
    if (!schema_listed("fulfilled", status) &&
        (cancelled || schema_listed("refunded", paid) ||
         schema_listed("restocked", status))) {
        row_set(row, "status", "cancelled");
    } else if (schema_listed("pending|partial|not_eligible", status)) {
        row_set(row, "status", "open");
    }
    if (schema_listed("partial", status)) {
        row_warn(row, "a partly fulfilled line counts as open; give its units with --map "
                      "shipped=COLUMN");
    }
    /* A cancelled order that was never paid has cost its buyer nothing. */
    if (schema_listed("refunded", paid)
            ? row_value(row, "order_refund") == NULL
            : cancelled && schema_listed("voided|expired|pending|authorized", paid)) {
        row_set(row, "order_refund", row_value(row, "order_paid"));
    }
}

void vendor_shopify_order_line(struct vendor_parents *parents, struct row *row)
{
    const bool cancelled = vendor_shopify_order_head(parents, row);
    const char *order = vendor_cell(row, "Name"), *sku_id = row_value(row, "sku_id");
    if (sku_id == NULL && strcmp(vendor_cell(row, "Lineitem name"), "Tip") == 0) {
        row->skip = "order lines without a SKU";
    } else if (sku_id == NULL) {
        row->item_name = vendor_cell(row, "Lineitem name");
    } else {
        row_set(row, "sku_id", sku_id + (sku_id[0] == '\''));
    }
    if (cancelled) {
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
    const char *below = strchr(vendor_cell(row, "product_type"), '>'),
               *comma = below != NULL ? strchr(below, ',') : NULL;
    if (comma != NULL && strchr(comma, '>') != NULL) {
        row_warn(row, "product_type is read as one path, although it has a comma; put "
                      "further paths in a column additional_categories");
    }
    const char *period = vendor_cell(row, "sale_price_effective_date"),
               *slash = strchr(period, '/');
    if (period[0] != '\0') {
        row_set(row, "catalog_sale_start",
                row_trim(row->scratch, slice_of(period, strcspn(period, "/"))));
        row_set(row, "catalog_sale_end", slash != NULL ? slash + 1 : NULL);
    } else if (row_value(row, "catalog_sale_start") == NULL) {
        row_set(row, "catalog_sale_start", ""); /* a feed states its sales whole */
    }
    vendor_sale(row, "sale_price");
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
