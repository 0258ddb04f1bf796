/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "client/cli/reader/vendor.h"

/* clang-format off */
#define MAP(field, columns) {MAPPING_MAP, field, columns, NULL}
#define SET(field, value) {MAPPING_SET, field, value, NULL}
#define DEFAULT(field, value) {MAPPING_DEFAULT, field, value, NULL}

#define SHOPIFY_HANDLE "Handle|URL handle"
#define SHOPIFY_SKU "Variant SKU|SKU"
#define SHOPIFY_CATEGORY "Product Category|Standardized Product Type|Type|Custom Product Type"
#define SHOPIFY_OPTIONS "Option1 Name|Option1 Value|Option2 Name|Option2 Value|Option3 Name|Option3 Value"
#define SHOPIFY_VARIANT "Variant SKU|Variant Price|Body (HTML)|URL handle"
#define SHOPIFY_TRACKER "Variant Inventory Tracker|Inventory tracker"
#define SHOPIFY_ON_HAND "On hand (new)|On hand (current)|On hand|Available"

/* The first format that matches is used. */
static const struct vendor vendors[] = {
    {.name = "Shopify products", .kind = "catalog",
     .signature = {SHOPIFY_HANDLE, SHOPIFY_VARIANT},
     .rules = {MAP("sku_id", SHOPIFY_SKU), MAP("product_id", SHOPIFY_HANDLE), MAP("name", "Title"),
               MAP("brand", "Vendor"), MAP("category", SHOPIFY_CATEGORY), MAP("state", "Status"),
               MAP("price", "Variant Price|Price"), MAP("cost", "Cost per item"),
               MAP("gtins", "Variant Barcode|Variant Barcodes|Barcode"), MAP("attributes.type", "Type"),
               MAP("attributes.tags", "Tags"), MAP("attributes.description", "Body (HTML)|Description"),
               MAP("attributes.compare_at_price", "Variant Compare At Price|Compare-at price")},
     .consulted = SHOPIFY_OPTIONS "|Published|Published on online store|" SHOPIFY_TRACKER,
     .inherited = "Title|Vendor|" SHOPIFY_CATEGORY "|Tags|Status|Published|Published on online store|"
                  "Option1 Name|Option2 Name|Option3 Name|Body (HTML)|Description|Image Src|Product image URL",
     .adjust = vendor_shopify_variant},
    {.name = "Shopify products", .kind = "products",
     .signature = {SHOPIFY_HANDLE, SHOPIFY_VARIANT},
     .rules = {MAP("product_id", SHOPIFY_HANDLE), MAP("name", "Title"), MAP("brand", "Vendor"),
               MAP("category", SHOPIFY_CATEGORY)},
     .adjust = vendor_shopify_product},
    {.name = "Shopify products", .kind = "stock",
     .signature = {SHOPIFY_HANDLE, SHOPIFY_VARIANT},
     .rules = {MAP("sku_id", SHOPIFY_SKU), MAP("on_hand", "Variant Inventory Qty|Inventory quantity")},
     .consulted = SHOPIFY_HANDLE "|" SHOPIFY_OPTIONS "|" SHOPIFY_TRACKER,
     .adjust = vendor_shopify_level},
    {.name = "Shopify inventory", .kind = "stock",
     .signature = {"Handle", "SKU", SHOPIFY_ON_HAND "|Location"},
     .rules = {MAP("sku_id", "SKU"), MAP("location_id", "Location"),
               MAP("on_hand", SHOPIFY_ON_HAND "|Available (not editable)"),
               MAP("incoming", "Incoming|Incoming (not editable)")},
     .consulted = "Handle|Committed|Committed (not editable)|Unavailable|Unavailable (not editable)|"
                  SHOPIFY_OPTIONS,
     .adjust = vendor_shopify_level},
    {.name = "Shopify inventory, a column per location", .kind = "stock",
     .signature = {"Handle", "SKU", "Option1 Value"},
     .rules = {MAP("sku_id", "SKU")},
     .consulted = "Handle|" SHOPIFY_OPTIONS,
     .not_locations = "Title|HS Code|COO|Bin name",
     .adjust = vendor_shopify_level},
    {.name = "Shopify orders", .kind = "events",
     .signature = {"Name", "Lineitem quantity", "Lineitem sku"},
     .rules = {MAP("sku_id", "Lineitem sku"), MAP("customer_id", "Email"), MAP("session_id", "Name"),
               MAP("quantity", "Lineitem quantity"), MAP("price", "Lineitem price"),
               MAP("currency", "Currency"), MAP("time", "Created at|Paid at"), SET("kind", "purchase")},
     .consulted = "Cancelled at|Financial Status|Lineitem name",
     .inherited = "Email|Currency|Created at|Cancelled at|Financial Status",
     .adjust = vendor_shopify_order_line},
    /* Orders name their customer only by the address, so it is the id here too. */
    {.name = "Shopify customers", .kind = "customers",
     .signature = {"Email", "Accepts Email Marketing"},
     .rules = {MAP("customer_id", "Email")},
     .adjust = vendor_shopify_customer},
    {.name = "Shopify customers", .kind = "customers",
     .signature = {"Email", "Accepts Marketing", "Tax Exempt"},
     .rules = {MAP("customer_id", "Email")},
     .adjust = vendor_shopify_customer},

    {.name = "WooCommerce products", .kind = "catalog",
     .signature = {"SKU", "Regular price"},
     .proof = "Published|In stock?|Parent|Categories|Tax status|Visibility in catalog|Attribute 1 name",
     .rules = {MAP("sku_id", "SKU"), MAP("name", "Name"), MAP("state", "Published"),
               MAP("price", "Regular price|Sale price"), MAP("category", "Categories"), MAP("brand", "Brands"),
               MAP("product_id", "Parent"), MAP("gtins", "GTIN, UPC, EAN, or ISBN"),
               MAP("catalog_sale_price", "Sale price"), MAP("catalog_sale_start", "Date sale price starts"),
               MAP("catalog_sale_end", "Date sale price ends"),
               MAP("attributes.tags", "Tags"), MAP("attributes.sale_price", "Sale price"),
               MAP("attributes.description", "Description|Short description"), MAP("attributes.short_description", "Short description")},
     .consulted = "ID|Type|In stock?|Stock", .list_separator = ',',
     .inherited = "Name|Categories|Brands|Tags|Description|Short description|Images",
     .consult = vendor_woocommerce_consult, .adjust = vendor_woocommerce_sku},
    {.name = "WooCommerce products", .kind = "stock",
     .signature = {"SKU", "Stock", "Regular price|In stock?"},
     .rules = {MAP("sku_id", "SKU"), MAP("on_hand", "Stock")},
     .consulted = "ID|Type",
     .adjust = vendor_woocommerce_level},

    {.name = "Magento catalogue", .kind = "catalog",
     .signature = {"sku", "attribute_set_code|store_view_code|product_online"},
     .rules = {MAP("sku_id", "sku"), MAP("name", "name"), MAP("state", "product_online"), MAP("price", "price"),
               MAP("cost", "cost"), MAP("category", "categories"), MAP("brand", "brand|manufacturer"),
               MAP("catalog_sale_price", "special_price"),
               MAP("catalog_sale_start", "special_price_from_date|special_from_date"),
               MAP("catalog_sale_end", "special_price_to_date|special_to_date"),
               MAP("attributes.special_price", "special_price"), MAP("attributes.color", "color"),
               MAP("attributes.size", "size"), MAP("attributes.description", "description|short_description"),
               MAP("attributes.short_description", "short_description")},
     .consulted = "store_view_code|product_type|additional_attributes|configurable_variations",
     .inherited = "categories|description|short_description|base_image|additional_attributes",
     .list_separator = '|', .adjust = vendor_magento_sku},
    {.name = "Magento catalogue", .kind = "stock",
     .signature = {"sku", "attribute_set_code|store_view_code|product_online"},
     .rules = {MAP("sku_id", "sku"), MAP("on_hand", "qty")},
     .consulted = "store_view_code|product_type|is_in_stock",
     .adjust = vendor_magento_level},
    {.name = "Magento source items", .kind = "stock",
     .signature = {"source_code", "sku", "quantity"},
     .rules = {MAP("sku_id", "sku"), MAP("location_id", "source_code"), MAP("on_hand", "quantity")},
     .consulted = "status",
     .adjust = vendor_magento_level},

    /* Its quantity is what the hold asked for, and its total and refund are sums over a SKU's lines. */
    {.name = "Shopify orders", .kind = "orders",
     .signature = {"Name", "Lineitem quantity", "Lineitem sku"},
     .rules = {MAP("order_number", "Name"), MAP("customer_id", "Email"), MAP("order_time", "Created at|Paid at"),
               MAP("sku_id", "Lineitem sku"), MAP("line_name", "Lineitem name"), MAP("quantity", "Lineitem quantity"),
               MAP("unit_price", "Lineitem price"), MAP("line_discount", "Lineitem discount"), MAP("currency", "Currency"),
               MAP("status", "Lineitem fulfillment status|Fulfillment Status"), MAP("ship_time", "Fulfilled at|Created at"),
               MAP("order_subtotal_paid", "Subtotal"), MAP("order_postage", "Shipping"), MAP("order_paid", "Total"),
               MAP("order_refund", "Refunded Amount")},
     .consulted = "Cancelled at|Financial Status|Source|Location|Taxes|Discount Amount|Discount Code|Payment Reference",
     .inherited = "Email|Currency|Created at|Cancelled at|Financial Status|Fulfillment Status|Fulfilled at",
     .adjust = vendor_shopify_order},
    {.name = "Souk order export", .kind = "orders", .native = true,
     .signature = {"hold_id", "line", "granted"},
     .rules = {MAP("quantity", "granted"), MAP("status", "state"), MAP("total", "line_total"),
               MAP("refund", "line_refund"), MAP("currency", "line_currency")},
     .consulted = "quantity|total|refund|currency|list_price|subtotal|fulfilled"},

    {.name = "Google Merchant feed", .kind = "catalog",
     .signature = {"id", "title", "link|image_link|availability|google_product_category"},
     .proof = "link|image_link|google_product_category",
     .rules = {MAP("sku_id", "sku_id|sku|sku_code|stock_code|item_number|article_number|id"),
               MAP("name", "title"), MAP("price", "price"), MAP("currency", "currency"),
               MAP("brand", "brand"), MAP("category", "product_type|google_product_category"),
               MAP("product_id", "item_group_id"), MAP("gtins", "gtin"), MAP("attributes.color", "color|colour"),
               MAP("attributes.size", "size"), MAP("attributes.material", "material"),
               MAP("attributes.gender", "gender"), MAP("attributes.condition", "condition"),
               MAP("attributes.mpn", "mpn"), MAP("catalog_sale_price", "sale_price"),
               MAP("attributes.sale_price", "sale_price"),
               MAP("attributes.description", "description")},
     .consulted = "sale_price_effective_date", .adjust = vendor_google_sku},

    {.name = "Gorse feedback", .kind = "events",
     .signature = {"feedback_type", "user_id", "item_id"},
     .rules = {MAP("kind", "feedback_type"), MAP("customer_id", "user_id"), MAP("sku_id", "item_id"),
               MAP("time", "timestamp"), MAP("detail", "comment")},
     .adjust = vendor_feedback},
    {.name = "Amazon Personalize interactions", .kind = "events",
     .signature = {"USER_ID", "ITEM_ID", "TIMESTAMP"},
     .rules = {MAP("kind", "EVENT_TYPE|kind|event|action|type|behavior_type"), DEFAULT("kind", "view"), MAP("customer_id", "USER_ID"),
               MAP("sku_id", "ITEM_ID"), MAP("time", "TIMESTAMP"), MAP("detail", "EVENT_VALUE|rating"),
               MAP("session_id", "SESSION_ID"), MAP("event_id", "EVENT_ID"), MAP("quantity", "quantity"),
               MAP("price", "price"), MAP("currency", "currency")},
     .adjust = vendor_feedback},
    {.name = "Amazon Personalize items", .kind = "catalog",
     .signature = {"ITEM_ID", "CATEGORY_L1"},
     .rules = {MAP("sku_id", "ITEM_ID"), MAP("name", "PRODUCT_NAME|NAME|TITLE|ITEM_ID"), MAP("price", "PRICE"),
               MAP("brand", "BRAND"), MAP("category", "CATEGORY_L1"), MAP("attributes.description", "DESCRIPTION|PRODUCT_DESCRIPTION")},
     .consulted = "CATEGORY_L2|CATEGORY_L3",
     .adjust = vendor_personalize_item},
};
/* clang-format on */

/* Whether one column has the quantity, so that the others are not locations. */
static bool vendor_has_quantity(const struct mapping *mapping)
{
    for (size_t i = 0; i < mapping->rule_count; i++) {
        if (mapping->rules[i].verb == MAPPING_MAP &&
            strcmp(mapping->rules[i].field, "on_hand") == 0) {
            return true;
        }
    }
    const int field = schema_find(mapping->schema, "on_hand");
    const int column =
        field >= 0 ? mapping_column(mapping, mapping->schema->fields[field].synonyms)
                   : -1;
    /* Shopify's export has titles, and may have a location called "Stock". */
    return column >= 0 && (column != mapping_column(mapping, "Stock") ||
                           mapping_column(mapping, "Title") < 0);
}

const struct vendor *vendor_recognise(const struct mapping *mapping)
{
    bool native = mapping->no_vendor;
    for (size_t i = 0; i < mapping->count && !native; i++) {
        native = strcmp(mapping->names[i],
                        mapping->schema->personal ? "customer_id" : "sku_id") == 0;
    }
    for (size_t v = 0; v < sizeof vendors / sizeof vendors[0]; v++) {
        bool matches = (!native || vendors[v].native) &&
                       strcmp(vendors[v].kind, mapping->schema->kind) == 0;
        for (size_t i = 0; matches && i < VENDOR_SIGNATURE_MAX; i++) {
            matches = vendors[v].signature[i] == NULL ||
                      mapping_column(mapping, vendors[v].signature[i]) >= 0;
        }
        if (matches &&
            (vendors[v].not_locations == NULL || !vendor_has_quantity(mapping))) {
            return &vendors[v];
        }
    }
    return NULL;
}
