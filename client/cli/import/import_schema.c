/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of each kind of `souk import`, and the other names of their columns. */
#include <string.h>

#include "client/cli/import/import_record.h"
#include "client/cli/import/import_sku_columns.h"

/* clang-format off */
#define MUST(name, synonyms) {name, SCHEMA_REQUIRED, synonyms}
#define ALSO(name, synonyms) {name, SCHEMA_OPTIONAL, synonyms}
#define MAY(name) {name, SCHEMA_OPTIONAL, NULL}
#define SKU_COLUMN_FIELD(name, ...) MAY(name),
#define UNIT ALSO("unit", SCHEMA_UNIT)
#define EXPIRY ALSO("expire_time", IMPORT_EXPIRY_NAMES)
#define STOCK_STATUS ALSO("status", "stock_status|inventory_status|lot_status|batch_status|quality_status|qc_status|disposition")
#define PRICE_IN_CENTS "price_cents|price_in_cents|unit_price_cents"
#define COST_NAMES "unit_cost|cost_price|cost_per_item|cost_per_unit|item_cost|standard_cost|average_cost|purchase_price|" \
                  "purchase_cost|buying_price|cost_of_goods|cost_of_goods_sold|cogs|einkaufspreis|ek_preis|cost_cents"

/* Where other columns are attributes, only the id, the name and amounts have synonyms: any further one
 * would turn an attribute into a field. Stock has fields that only an export fills. */
static const struct schema import_schemas[IMPORT_KINDS] = {
    {.kind = "locations", .fields = {
        MUST("location_id", SCHEMA_LOCATION "|source_code|code|id"), ALSO("name", "location_name"), MAY("type"),
        MAY("address"), MAY("time_zone"), ALSO("latitude", "lat"), ALSO("longitude", "lon|lng"), MAY("channels"),
        MAY("priority"), MAY("disabled"), MAY("supplied_by")}},
    {.kind = "products", .fields = {
        MUST("product_id", "handle|id"), ALSO("name", "title|product_name"), ALSO("brand", "vendor"),
        ALSO("category", "category_path"), MAY("axes")}},
    {.kind = "catalog", .attributes = true, .fields = {
        MUST("sku_id", SCHEMA_SKU "|id"), ALSO("name", "title|product_name|item_name"), MAY("state"), MAY("brand"),
        MAY("category"), ALSO("price", PRICE_IN_CENTS "|unit_price"), MAY("currency"), MAY("product_id"),
        ALSO("cost", COST_NAMES), MAY("cost_currency"),
        MAY("unit"), MAY("unit_exponent"), MAY("gtins"), MAY("aliases"), MAY("attributes"), MAY("options"),
        MAY("embedding"), MAY("stock_tracking"), MAY("lot_tracking"), SKU_COLUMNS(SKU_COLUMN_FIELD)
        MAY("catalog_sale_price"), MAY("catalog_sale_start"), MAY("catalog_sale_end")}},
    {.kind = "kits", .fields = {
        MUST("sku_id", "kit_sku|kit_sku_id|bundle_sku|" SCHEMA_SKU "|kit|kit_id|bundle|parent_sku|parent|assembly"),
        {"parts", SCHEMA_EITHER, "components"},
        {"part", SCHEMA_EITHER, "part_sku|part_sku_id|part_id|component_sku|component_id|component|child_sku|child|sku"},
        ALSO("quantity", "qty|part_quantity|part_qty|component_quantity|component_qty|qty_per|qty_per_kit|quantity_per_kit|menge"), UNIT}},
    {.kind = "identifiers", .fields = {MUST("identifier", "alias|gtin|barcode"), MUST("sku_id", SCHEMA_SKU)}},
    {.kind = "stock", .fields = {
        MUST("sku_id", SCHEMA_SKU), MUST("location_id", SCHEMA_LOCATION),
        MUST("on_hand", "quantity_on_hand|qty_on_hand|quantity|qty|stock|stock_quantity"), MAY("reference"),
        MAY("damaged"), MAY("quality_control"), MAY("incoming"), MAY("safety_stock"), MAY("backorder_limit"),
        MAY("held"), MAY("committed"), MAY("available"), UNIT, STOCK_STATUS,
        ALSO("lot", IMPORT_LOT_NAMES), ALSO("serial", IMPORT_SERIAL_NAMES), EXPIRY}},
    {.kind = "allotments", .fields = {
        MUST("sku_id", SCHEMA_SKU), MUST("location_id", SCHEMA_LOCATION), MUST("channel", NULL),
        MUST("allotted", NULL), MAY("taken"), MAY("sold")}},
    {.kind = "deliveries", .fields = {
        MUST("reference", "purchase_order|po_number|po"), MUST("sku_id", SCHEMA_SKU), MUST("location_id", SCHEMA_LOCATION),
        MUST("quantity", "qty|quantity_ordered|qty_ordered|ordered_quantity|ordered_qty"), MUST("expected_time", "expected|expected_date|eta"),
        ALSO("received", "quantity_received|qty_received|received_quantity|received_qty|units_received|qty_delivered|delivered_qty"),
        MAY("transfer"), MAY("transfer_lot"), UNIT, ALSO("status", "line_status|po_status|order_status|delivery_status")}},
    {.kind = "lots", .fields = {
        MUST("sku_id", SCHEMA_SKU), MUST("location_id", SCHEMA_LOCATION),
        {"lot", SCHEMA_EITHER, IMPORT_LOT_NAMES}, {"serial", SCHEMA_EITHER, IMPORT_SERIAL_NAMES},
        EXPIRY, ALSO("on_hand", "quantity|qty"),
        MAY("damaged"), MAY("quality_control"), MAY("incoming"), UNIT, STOCK_STATUS, MAY("block_reason")}},
    {.kind = "customers", .attributes = true, .personal = true, .fields = {
        MUST("customer_id", "user_id|id|email"), MAY("personalization_consent"), MAY("evidence_consent"),
        MAY("marketing_consent"), MAY("attributes"), MAY("souk_persona")}},
    {.kind = "events", .fields = {
        MUST("kind", "event_type|event|event_name|action|type"), MUST("sku_id", SCHEMA_SKU "|product_id"),
        {"customer_id", SCHEMA_EITHER, "user_id|customer|email"}, {"visitor_id", SCHEMA_EITHER, "anonymous_id|visitor||user_pseudo_id"},
        ALSO("event_id", "||message_id|insert_id"),
        ALSO("session_id", "session|user_session|order_id|order_number||order_no|invoice_no|invoice_number|transaction_id"),
        ALSO("quantity", "qty||units|quantity_ordered|qty_ordered|quantity_purchased|item_quantity|menge|anzahl|cantidad"),
        ALSO("price", "unit_price||item_price|price_each|price_per_unit|einzelpreis"), ALSO("currency", "||currency_code"),
        ALSO("time", SCHEMA_TIME "||order_date|purchase_date|invoice_date|transaction_date|event_timestamp|event_date|"
                     "occurred_at|original_timestamp|ts"),
        ALSO("detail", "||rating|stars"),
        ALSO("location_id", "store_id"), MAY("answer_id"), MAY("profile_id"), MAY("hold_id")}},
    {.kind = "prices", .fields = {
        MUST("sku_id", SCHEMA_SKU "|id"), ALSO("price_list", "list|price_list_name|price_list_id|price_book|catalog_name|preisliste"),
        {"price", SCHEMA_EITHER, "unit_price|list_price|tier_price|competitor_price|amount|preis|amount_cents|" PRICE_IN_CENTS},
        ALSO("currency", "currency_code|waehrung|währung"),
        ALSO("min_quantity", "minimum_quantity|min_qty|from_quantity|quantity_from|tier_price_qty|quantity|qty|ab_menge"),
        ALSO("start_time", "start|start_date|starts_at|valid_from|effective_from|from|gültig_ab"),
        ALSO("end_time", "end|end_date|ends_at|valid_until|valid_to|effective_to|until|to|gültig_bis"),
        ALSO("cost", "unit_cost|cost_price|cost_cents"), ALSO("competitor", "competitor_name"),
        {"remove", SCHEMA_EITHER, "delete|deleted"}, UNIT}},
};
/* clang-format on */

enum import_kind import_kind_of(const char *name)
{
    enum import_kind kind = IMPORT_LOCATIONS;
    while (strcmp(import_schemas[kind].kind, name) != 0) {
        kind++;
    }
    return kind;
}

const struct schema *import_schema(enum import_kind kind)
{
    return &import_schemas[kind];
}
