/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_record.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/output.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_lots.h"
#include "client/cli/import/import_prices.h"
#include "client/cli/import/import_sku_columns.h"
#include "client/cli/import/import_value.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"

enum {
    IMPORT_EXPONENT_MAX = 9,
    IMPORT_LOCATION_KEY_BYTES = 2 + ROW_TEXT_BYTES_MAX,
};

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
        MAY("category"), ALSO("price", PRICE_IN_CENTS), MAY("currency"), MAY("product_id"),
        ALSO("cost", COST_NAMES), MAY("cost_currency"),
        MAY("unit"), MAY("unit_exponent"), MAY("gtins"), MAY("aliases"), MAY("attributes"), MAY("options"),
        MAY("embedding"), MAY("stock_tracking"), MAY("lot_tracking"), SKU_COLUMNS(SKU_COLUMN_FIELD)}},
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

uint64_t import_key(uint64_t key, const char *text)
{
    return hash64(slice_from_string(text != NULL ? text : ""), key) | 1;
}

/* --- Masks ------------------------------------------------------------------------------ */

/* Whether a field is written. One without a column is not. A blank cell clears a field,
 * except one that cannot be empty. */
static bool import_writes(const struct import_rules *rules, struct row *row,
                          const char *field)
{
    static const char *const kept[] = {"name", "state", "type", "stock_tracking",
                                       "lot_tracking"};
    static const char *const never[] = {
        "currency",         "cost_currency",     "personalization_consent",
        "evidence_consent", "marketing_consent", "deleted",
        "souk_persona"};
    if (rules->kind == IMPORT_CATALOG && sku_column_exists(field)) {
        return false; /* sku_columns_import decides */
    }
    /* An export has these columns at every level. */
    if (rules->feature_level < FEATURE_LEVEL_3 &&
        text_is_one_of(field, "priority, disabled or supplied_by")) {
        return row_value(row, field) != NULL;
    }
    for (size_t i = 0; i < sizeof never / sizeof never[0]; i++) {
        if (strcmp(field, never[i]) == 0) {
            return false;
        }
    }
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        if (strcmp(field, kept[i]) == 0) {
            return row_value(row, field) != NULL;
        }
    }
    return true;
}

static const char *import_mask_path(const char *field)
{
    static const char *const paths[][2] = {
        {"category", "category_path"},          {"stock_tracking", "tracking"},
        {"priority", "routing.priority"},       {"disabled", "routing.disabled"},
        {"supplied_by", "routing.supplied_by"}, {"latitude", "latitude_e7"},
        {"longitude", "longitude_e7"}};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (strcmp(field, paths[i][0]) == 0) {
            return paths[i][1];
        }
    }
    return field;
}

/* The column `attributes` replaces all attributes; any other column writes only its own. */
static void import_mask(const struct import_rules *rules, struct row *row,
                        struct souk_import_row *out)
{
    const char *mask[SCHEMA_FIELDS_MAX + ROW_ATTRIBUTES_MAX];
    size_t count = 0,
           singly = row_has_column(row, "attributes") ? 0 : row->attribute_count;
    for (size_t i = 0; row->schema->fields[i].name != NULL; i++) {
        const char *field = row->schema->fields[i].name;
        if ((row->values[i] != NULL && import_writes(rules, row, field)) ||
            (row->option_count > 0 && row->values[i] == NULL &&
             strcmp(field, "options") == 0)) {
            mask[count++] = import_mask_path(field);
        }
    }
    if (singly > 0 && rules->feature_level < FEATURE_LEVEL_2) {
        row_warn(row, "all attributes are replaced by those of the row, until souk "
                      "cluster finalize ends the upgrade");
        mask[count++] = "attributes";
        singly = 0;
    }
    for (size_t i = 0; i < singly; i++) {
        size_t size = sizeof "attributes." + strlen(row->attributes[i].name);
        char *path = arena_alloc(row->arena, size);
        snprintf(path, size, "attributes.%s", row->attributes[i].name);
        mask[count++] = path;
    }
    out->update_mask = arena_copy(row->arena, mask, count * sizeof mask[0]);
    out->update_mask_count = count;
}

/* --- The catalogue ---------------------------------------------------------------------- */

static bool import_routing(struct row *row, struct souk_import_row *out)
{
    struct souk_location_routing *routing = &out->record.routed_location.routing;
    int64_t priority = 0;
    if (!row_number(row, "priority", INT32_MIN, &priority) ||
        !row_flag(row, "disabled", &routing->disabled) ||
        !row_id(row, "supplied_by", false, &routing->supplied_by)) {
        return false;
    }
    if (priority > INT32_MAX) {
        return row_bad(row, "priority", "is above %d", INT32_MAX);
    }
    routing->priority = (int32_t)priority;
    if (priority != 0 || routing->disabled || row_value(row, "supplied_by") != NULL) {
        out->kind = SOUK_IMPORT_ROUTED_LOCATION;
    }
    return true;
}

static bool import_location_row(struct import_rules *rules, struct row *row,
                                struct souk_import_row *out)
{
    static const char *const types[] = {"unspecified", "warehouse", "store|shop",
                                        "supplier",    "transit",   NULL};
    struct souk_location *location = &out->record.location;
    unsigned type = SOUK_LOCATION_WAREHOUSE;
    out->kind = SOUK_IMPORT_LOCATION;
    if (!row_choice(row, "type", types, &type)) {
        return false;
    }
    location->type = (enum souk_location_type)type;
    import_mask(rules, row, out);
    return row_id(row, "location_id", true, &location->location_id) &&
           row_text(row, "name", &location->name) &&
           row_text(row, "address", &location->address) &&
           row_text(row, "time_zone", &location->time_zone) &&
           import_degrees(row, location) && import_routing(row, out) &&
           import_ids(row, "channels", &location->channels, &location->channel_count);
}

static bool import_product_row(struct import_rules *rules, struct row *row,
                               struct souk_import_row *out)
{
    struct souk_product *product = &out->record.product;
    out->kind = SOUK_IMPORT_PRODUCT;
    import_mask(rules, row, out);
    return row_id(row, "product_id", true, &product->product_id) &&
           row_text(row, "name", &product->name) &&
           row_text(row, "brand", &product->brand) &&
           import_category(row, &product->category_path, &product->category_count) &&
           import_axes(row, product);
}

static bool import_identifier_row(struct import_rules *rules, struct row *row,
                                  struct souk_import_row *out)
{
    (void)rules;
    out->kind = SOUK_IMPORT_IDENTIFIER;
    return row_id(row, "identifier", true, &out->record.identifier.identifier) &&
           row_id(row, "sku_id", true, &out->record.identifier.sku_id);
}

static bool import_catalog_more(struct import_rules *rules, struct row *row,
                                struct souk_sku *sku)
{
    int64_t exponent = 0;
    if (!row_number(row, "unit_exponent", 0, &exponent)) {
        return false;
    }
    if (exponent > IMPORT_EXPONENT_MAX) {
        return row_unwanted(row, "unit_exponent", "0 to 9");
    }
    sku->unit_exponent = (uint32_t)exponent;
    if (row_value(row, "cost") != NULL && row_value(row, "cost_currency") == NULL) {
        row_set(row, "cost_currency",
                sku->price.currency[0] != '\0' ? sku->price.currency
                                               : row_value(row, "currency"));
        row->tolerated = true;
    }
    return row_id(row, "product_id", false, &sku->product_id) &&
           import_price(rules, row, "cost", "cost_currency", &sku->cost) &&
           row_text(row, "unit", &sku->unit) &&
           import_ids(row, "gtins", &sku->gtins, &sku->gtin_count) &&
           import_ids(row, "aliases", &sku->aliases, &sku->alias_count) &&
           import_options(row, sku) && import_embedding(row, sku);
}

static bool import_catalog_kind(struct row *row, enum souk_import_kind *out)
{
    static const char *const trackings[] = {"tracked", "untracked", NULL};
    static const char *const lot_trackings[] = {"none", "lots", "serials", NULL};
    static const enum souk_import_kind kinds[] = {
        SOUK_IMPORT_TRACKED_SKU, SOUK_IMPORT_UNTRACKED_SKU, SOUK_IMPORT_SKU};
    unsigned tracking = 2, lots = 0;
    if (!row_choice(row, "stock_tracking", trackings, &tracking) ||
        !row_choice(row, "lot_tracking", lot_trackings, &lots)) {
        return false;
    }
    if (lots != 0 && kinds[tracking] == SOUK_IMPORT_UNTRACKED_SKU) {
        return row_unwanted(row, "lot_tracking", "none for an untracked SKU");
    }
    *out = lots == 0   ? kinds[tracking]
           : lots == 1 ? SOUK_IMPORT_SKU_BY_LOT
                       : SOUK_IMPORT_SKU_BY_SERIAL;
    return true;
}

/* Whether a cell other than the id is filled. */
static bool import_has_value(struct row *row)
{
    bool filled = row->option_count > 0;
    for (size_t i = 1; row->schema->fields[i].name != NULL; i++) {
        filled = filled || row_value(row, row->schema->fields[i].name) != NULL;
    }
    for (size_t i = 0; i < row->attribute_count; i++) {
        filled = filled || row->attributes[i].text[0] != '\0';
    }
    return filled;
}

/* Leaves out the stock tracking that a file only implies, where it cannot be written. */
static void import_implied_tracking(const struct import_rules *rules, struct row *row)
{
    if (rules->feature_level >= FEATURE_LEVEL_2 ||
        !row_has_column(row, "stock_tracking") ||
        mapping_feeds(row->mapping, "stock_tracking")) {
        return;
    }
    row_warn(row,
             "whether stock is counted is left out, until souk cluster finalize ends "
             "the upgrade");
    row_set(row, "stock_tracking", NULL);
}

static bool import_catalog_row(struct import_rules *rules, struct row *row,
                               struct souk_import_row *out)
{
    static const char *const states[] = {"active|enabled|published|unlisted", "draft",
                                         "retired|archived|discontinued", NULL};
    static const enum souk_sku_state values[] = {SOUK_SKU_ACTIVE, SOUK_SKU_DRAFT,
                                                 SOUK_SKU_RETIRED};
    struct souk_sku *sku = &out->record.sku;
    unsigned state = 0;
    import_implied_tracking(rules, row);
    if (!row_id(row, "sku_id", true, &sku->sku_id) ||
        !import_catalog_kind(row, &out->kind) ||
        !row_choice(row, "state", states, &state) || !row_text(row, "name", &sku->name) ||
        !row_text(row, "brand", &sku->brand) ||
        !import_category(row, &sku->category_path, &sku->category_count) ||
        !import_price(rules, row, "price", "currency", &sku->price) ||
        !import_attributes(row, &sku->attributes, &sku->attribute_count) ||
        !import_catalog_more(rules, row, sku)) {
        return false;
    }
    sku->state = values[state];
    import_mask(rules, row, out);
    if (!sku_columns_import(row, rules->feature_level, out)) {
        return false;
    }
    /* A row without a name updates a SKU, as in a price list. One that creates a nameless SKU
     * says its state, as an export does. */
    if (rules->changes || row_value(row, "name") != NULL ||
        (row_value(row, "state") != NULL && !row->inferred_state)) {
        return true;
    }
    if (out->update_mask_count <= 1 ||
        (row_has_column(row, "name") && !import_has_value(row))) {
        return row_bad(row, "name",
                       "is missing; give it to create the SKU, or another field to "
                       "update it");
    }
    row->wide = true; /* the etag needs the same feature level */
    sku->etag = "*";
    return true;
}

/* One row of a kit that has a row for each part. */
static bool import_kit_part(struct import_rules *rules, struct row *row,
                            struct souk_import_kit *kit)
{
    struct souk_kit_part *part = arena_zalloc(row->arena, sizeof *part);
    kit->parts = part;
    kit->part_count = 1;
    return row_id(row, "sku_id", true, &kit->sku_id) &&
           row_id(row, "part", true, &part->sku_id) &&
           (row_value(row, "quantity") != NULL ||
            row_bad(row, "quantity", "is missing; add it, or pass --set quantity=1")) &&
           import_quantity(rules, row, "quantity", 1, &part->quantity);
}

bool import_is_kit_part(const struct row *row)
{
    return row_has_column(row, "part") && !row_has_column(row, "parts");
}

static bool import_kit_row(struct import_rules *rules, struct row *row,
                           struct souk_import_row *out)
{
    struct souk_import_kit *kit = &out->record.kit;
    out->kind = SOUK_IMPORT_KIT;
    if (import_is_kit_part(row)) {
        return import_kit_part(rules, row, kit);
    }
    const char *text = row_value(row, "parts");
    json_t *object = json_loads(text != NULL ? text : "{}", JSON_REJECT_DUPLICATES, NULL);
    struct souk_kit_part *parts =
        arena_alloc(row->arena, (json_object_size(object) + 1) * sizeof *parts);
    bool valid = json_is_object(object);
    kit->parts = parts;
    for (void *at = json_object_iter(object); valid && at != NULL;
         at = json_object_iter_next(object, at)) {
        const char *id = json_object_iter_key(at);
        parts[kit->part_count] =
            (struct souk_kit_part){arena_copy(row->arena, id, strlen(id) + 1),
                                   json_integer_value(json_object_iter_value(at))};
        valid = parts[kit->part_count++].quantity > 0;
    }
    json_decref(object);
    return row_id(row, "sku_id", true, &kit->sku_id) &&
           (valid ||
            row_unwanted(row, "parts", "a JSON object such as {\"MUG\": 2, \"TEA\": 1}"));
}

/* --- Stock ------------------------------------------------------------------------------ */

static void import_location_key(char prefix, const char *text,
                                char out[IMPORT_LOCATION_KEY_BYTES])
{
    snprintf(out, IMPORT_LOCATION_KEY_BYTES, "%c%s", prefix, text);
    for (char *at = out; prefix == 'n' && *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
}

void import_rules_locate(struct import_rules *rules, const struct souk_location *location)
{
    const char *const names[] = {location->location_id, location->name};
    char key[IMPORT_LOCATION_KEY_BYTES];
    json_t *id = json_string(location->location_id);
    rules->locations = rules->locations != NULL ? rules->locations : json_object();
    import_location_key('i', location->location_id, key);
    json_object_set(rules->locations, key, id);
    for (size_t i = 0; i < 2; i++) {
        json_t *other;
        import_location_key('n', names[i], key);
        other = json_object_get(rules->locations, key);
        json_object_set(rules->locations, key,
                        other == NULL || other == id ? id : json_null());
    }
    json_decref(id);
}

/* Shop systems call a location by its name. */
static bool import_location_id(const struct import_rules *rules, struct row *row,
                               const char **out_id)
{
    char key[IMPORT_LOCATION_KEY_BYTES];
    const char *named;
    if (!row_id(row, "location_id", true, out_id)) {
        return false;
    }
    import_location_key('i', *out_id, key);
    if (json_object_get(rules->locations, key) != NULL) {
        return true;
    }
    import_location_key('n', *out_id, key);
    named = json_string_value(json_object_get(rules->locations, key));
    *out_id = named != NULL ? named : *out_id;
    return true;
}

static bool import_bucket(struct import_rules *rules, struct row *row, const char *field,
                          bool *out_set, int64_t *out_units)
{
    *out_set = row_value(row, field) != NULL;
    return import_quantity(rules, row, field, 0, out_units);
}

static bool import_on_hand(struct import_rules *rules, struct row *row,
                           int64_t *out_units)
{
    bool zero =
        rules->negative == IMPORT_NEGATIVE_ZERO ||
        (rules->negative == IMPORT_NEGATIVE_BY_FORMAT && row->mapping->vendor != NULL);
    if (row_value(row, "on_hand") == NULL) {
        return row_bad(row, "on_hand", "is missing");
    }
    if (!import_quantity(rules, row, "on_hand", INT64_MIN, out_units)) {
        return false;
    }
    rules->below_zero = *out_units < 0 ? *out_units : 0;
    if (*out_units >= 0) {
        return true;
    }
    if (!zero) {
        return row_bad(row, "on_hand",
                       "a whole number from 0 to %" PRId64 ", not '%" PRId64
                       "'; --negative zero "
                       "imports negative stock as 0",
                       INT64_MAX, *out_units);
    }
    row_warn(
        row,
        rules->summed
            ? "negative rows are subtracted, and a negative sum is imported as 0"
            : "negative stock is imported as 0; --negative reject rejects such rows");
    row->tolerated = true;
    *out_units = 0;
    return true;
}

/* Moves a row's units to the bucket that its status names. on_hand includes the other two, but not incoming. */
static void import_set_aside(const struct row *row, int64_t *on_hand, int64_t *damaged,
                             int64_t *quality_control, int64_t *incoming)
{
    if (row->condition == ROW_DAMAGED) {
        *damaged = *on_hand;
        *quality_control = 0;
    } else if (row->condition == ROW_QUARANTINED) {
        *quality_control = *on_hand > *damaged ? *on_hand - *damaged : 0;
    } else if (row->condition == ROW_IN_TRANSIT && *incoming == 0) {
        *incoming = *on_hand;
        *on_hand = 0;
    }
}

/* A file that uses a status anywhere gives its bucket for all of its levels. */
static void import_stock_status(struct import_rules *rules, struct row *row,
                                struct souk_import_stock *stock)
{
    import_set_aside(row, &stock->on_hand, &stock->damaged, &stock->quality_control,
                     &stock->incoming);
    const char *status = row_value(row, "status");
    rules->has_conditions |= status != NULL && row->mapping->vendor == NULL;
    if (status != NULL && stock->on_hand > 0 &&
        schema_listed("out|out_of_stock|sold_out|backorder|on_backorder|preorder|"
                      "discontinued|inactive|disabled|draft|archived",
                      status)) {
        row_warn(row, "the units are for sale, although their status suggests otherwise; "
                      "to block them, pass --replace status:VALUE=blocked");
    }
    rules->conditions |= 1U << row->condition;
    stock->set_damaged |= (rules->conditions & 1U << ROW_DAMAGED) != 0;
    stock->set_quality_control |= (rules->conditions & 1U << ROW_QUARANTINED) != 0;
    stock->set_incoming |= (rules->conditions & 1U << ROW_IN_TRANSIT) != 0;
    if (row->condition != ROW_USUAL) {
        row_warn(row, "by its status, the units are imported as damaged, quality_control "
                      "or incoming, and are not for sale");
    }
}

/* Whether every reading of the expiry is in the past. Other texts and default dates such as 1970-01-01 are not. */
static bool import_has_expired(const struct row *row)
{
    const int64_t year_ms = INT64_C(365) * 24 * 3600 * 1000;
    int64_t latest_ms = 0;
    for (unsigned order = 0; order <= NOTATION_MONTH_FIRST;
         order = order == 0 ? NOTATION_DAY_FIRST : order * 2) {
        struct notation notation = *row->notation;
        struct row copy = *row;
        int64_t time_ms = 0;
        notation.stated |= order;
        copy.notation = order == 0 ? row->notation : &notation;
        copy.warnings = NULL;
        if (row_expiry(&copy, &time_ms) && time_ms > latest_ms) {
            latest_ms = time_ms;
        }
        if (order == 0 && !copy.ambiguous) {
            break;
        }
    }
    return latest_ms > year_ms && latest_ms <= (int64_t)time(NULL) * 1000;
}

bool import_stock_lot(struct import_rules *rules, struct row *row,
                      struct souk_import_stock *stock, struct souk_import_lot *out)
{
    *out = (struct souk_import_lot){.sku_id = NULL};
    bool named = row_value(row, "lot") != NULL || row_value(row, "serial") != NULL;
    if (!named && row_value(row, "expire_time") == NULL) {
        return true;
    }
    rules->lots_wanted = true;
    if (hash_table_find(&rules->lot_skus, sizeof(uint64_t),
                        import_key(0, stock->sku_id)) == NULL) {
        row_warn(
            row,
            "the lot, serial number and expiry are left out, because the "
            "catalogue has no lot_tracking for the SKU, or an upgrade is not finalized");
        rules->has_conditions |= row_value(row, "expire_time") != NULL;
        if (stock->on_hand > stock->quality_control && import_has_expired(row)) {
            row_warn(row, "the units have expired, and are imported as damaged");
            stock->damaged = stock->on_hand - stock->quality_control;
            stock->set_damaged = true;
        }
        return true;
    }
    if (!named) {
        return row_bad(row, "lot",
                       "is missing beside an expiry; name its column with --map "
                       "lot=COLUMN, or --ignore the expiry");
    }
    *out = (struct souk_import_lot){.sku_id = stock->sku_id,
                                    .location_id = stock->location_id,
                                    .on_hand = stock->on_hand,
                                    .damaged = stock->damaged,
                                    .quality_control = stock->quality_control,
                                    .incoming = stock->incoming};
    /* The lot is sent separately, and must not move the level to another import id. */
    bool tolerated = row->tolerated;
    bool valid = row_text(row, "lot", &out->lot) &&
                 row_text(row, "serial", &out->serial) &&
                 row_expiry(row, &out->expire_time_ms);
    row->tolerated = tolerated;
    return valid;
}

static bool import_stock_row(struct import_rules *rules, struct row *row,
                             struct souk_import_row *out)
{
    struct souk_import_stock *stock = &out->record.stock;
    out->kind = SOUK_IMPORT_STOCK;
    bool valid =
        row_id(row, "sku_id", true, &stock->sku_id) &&
        import_location_id(rules, row, &stock->location_id) &&
        import_on_hand(rules, row, &stock->on_hand) &&
        row_text(row, "reference", &stock->reference) &&
        import_bucket(rules, row, "damaged", &stock->set_damaged, &stock->damaged) &&
        import_bucket(rules, row, "quality_control", &stock->set_quality_control,
                      &stock->quality_control) &&
        import_bucket(rules, row, "incoming", &stock->set_incoming, &stock->incoming) &&
        import_bucket(rules, row, "safety_stock", &stock->set_safety_stock,
                      &stock->safety_stock) &&
        import_bucket(rules, row, "backorder_limit", &stock->set_backorder_limit,
                      &stock->backorder_limit);
    if (valid) {
        import_stock_status(rules, row, stock);
    }
    return valid;
}

static bool import_allotment_row(struct import_rules *rules, struct row *row,
                                 struct souk_import_row *out)
{
    struct souk_import_allotment *record = &out->record.allotment;
    struct souk_stock_allotment *allotment = &record->allotment;
    const char *allotted = row_value(row, "allotted");
    out->kind = SOUK_IMPORT_ALLOTMENT;
    if (row_value(row, "channel") == NULL) {
        return row_bad(row, "channel", "is missing");
    }
    if (allotted == NULL ||
        !text_allotted(allotted, &allotment->units, &allotment->share)) {
        row->tolerated = true;
        if (allotted == NULL ||
            (strchr(allotted, '%') != NULL
                 ? !text_allotted(import_pointed(row, allotted), &allotment->units,
                                  &allotment->share)
                 : !row_number(row, "allotted", 0, &allotment->units))) {
            return !row->ambiguous &&
                   row_unwanted(row, "allotted", "units like 20, or a share like 12.5%");
        }
    }
    return row_id(row, "sku_id", true, &record->sku_id) &&
           import_location_id(rules, row, &record->location_id) &&
           row_text(row, "channel", &allotment->channel) &&
           row_number(row, "taken", 0, &allotment->taken) &&
           row_number(row, "sold", 0, &allotment->sold);
}

/* Reads only the key, since a draft may have neither a number nor a date. */
static bool import_ended_delivery(struct import_rules *rules, struct row *row,
                                  struct souk_import_delivery *record)
{
    row->skip = "deliveries that are drafts, cancelled or complete";
    rules->deliveries_wanted = true;
    record->reference = row_value(row, "reference");
    record->sku_id = row_value(row, "sku_id");
    return row_value(row, "location_id") == NULL ||
           import_location_id(rules, row, &record->location_id);
}

static bool import_delivery_row(struct import_rules *rules, struct row *row,
                                struct souk_import_row *out)
{
    struct souk_import_delivery *record = &out->record.delivery;
    out->kind = SOUK_IMPORT_DELIVERY;
    if (row->condition == ROW_NOT_EXPECTED) {
        return import_ended_delivery(rules, row, record);
    }
    if (row_value(row, "reference") == NULL) {
        return row_bad(row, "reference", "is missing");
    }
    return row_id(row, "sku_id", true, &record->sku_id) &&
           import_location_id(rules, row, &record->location_id) &&
           row_text(row, "reference", &record->reference) &&
           import_quantity(rules, row, "quantity", 1, &record->quantity) &&
           import_quantity(rules, row, "received", 0, &record->received) &&
           row_time(row, "expected_time", &record->expected_time_ms) &&
           row_flag(row, "transfer", &record->transfer) &&
           row_text(row, "transfer_lot", &record->transfer_lot);
}

static bool import_lot_row(struct import_rules *rules, struct row *row,
                           struct souk_import_row *out)
{
    struct souk_import_lot *record = &out->record.lot;
    const bool bare =
        row_value(row, "on_hand") == NULL && row_value(row, "incoming") == NULL;
    if ((row_value(row, "location_id") == NULL ||
         (bare && row_value(row, "serial") == NULL)) &&
        import_lot_block(row, true, out)) {
        return true;
    }
    out->kind = SOUK_IMPORT_LOT;
    if (bare) {
        if (row_value(row, "serial") == NULL) {
            return row_bad(row, "on_hand", "is missing");
        }
        record->on_hand = 1;
    }
    bool valid =
        row_id(row, "sku_id", true, &record->sku_id) &&
        import_location_id(rules, row, &record->location_id) &&
        row_text(row, "lot", &record->lot) && row_text(row, "serial", &record->serial) &&
        row_expiry(row, &record->expire_time_ms) &&
        import_quantity(rules, row, "on_hand", 0, &record->on_hand) &&
        import_quantity(rules, row, "damaged", 0, &record->damaged) &&
        import_quantity(rules, row, "quality_control", 0, &record->quality_control) &&
        import_quantity(rules, row, "incoming", 0, &record->incoming);
    import_set_aside(row, &record->on_hand, &record->damaged, &record->quality_control,
                     &record->incoming);
    return valid;
}

/* --- Customers -------------------------------------------------------------------------- */

/* A mask that names one purpose of consent writes no other unless it names that too. */
static void import_mask_marketing(struct row *row, struct souk_import_row *out)
{
    const char **mask =
        arena_alloc(row->arena, (out->update_mask_count + 2) * sizeof *mask);
    size_t count = 0;
    for (; count < out->update_mask_count; count++) {
        mask[count] = out->update_mask[count];
    }
    mask[count++] = "consent.marketing_granted";
    if (out->record.customer.consent_given) {
        mask[count++] = "consent";
    }
    out->update_mask = mask;
    out->update_mask_count = count;
}

static bool import_customer_row(struct import_rules *rules, struct row *row,
                                struct souk_import_row *out)
{
    struct souk_customer *customer = &out->record.customer;
    bool personalization = true, evidence = true;
    out->kind = SOUK_IMPORT_CUSTOMER;
    out->record.marketing.marketing_granted = false;
    customer->consent_given = row_value(row, "personalization_consent") != NULL;
    if (customer->consent_given != (row_value(row, "evidence_consent") != NULL)) {
        return row_bad(
            row, customer->consent_given ? "evidence_consent" : "personalization_consent",
            "is missing; consent is written whole, so give both kinds or neither");
    }
    if (!row_id(row, "customer_id", true, &customer->customer_id) ||
        !row_flag(row, "personalization_consent", &personalization) ||
        !row_flag(row, "evidence_consent", &evidence) ||
        !row_flag(row, "marketing_consent", &out->record.marketing.marketing_granted) ||
        !import_attributes(row, &customer->attributes, &customer->attribute_count)) {
        return false;
    }
    customer->personalization_withdrawn = !personalization;
    customer->evidence_withdrawn = !evidence;
    if (rules->feature_level >= FEATURE_LEVEL_2) {
        import_mask(rules, row, out);
        if (row_value(row, "marketing_consent") != NULL) {
            import_mask_marketing(row, out);
        }
    } else if (out->record.marketing.marketing_granted) {
        return row_bad(row, "marketing_consent",
                       "cannot be granted until souk cluster finalize ends the upgrade");
    } else {
        row_warn(row, "all attributes are replaced by those of the row, until souk "
                      "cluster finalize ends the upgrade");
    }
    return true;
}

/* Event and session ids are printable ASCII. Any other text is kept as its hash. */
static void import_label(struct row *row, const char *field, size_t bytes_max,
                         const char **out_label)
{
    const char *text = row_value(row, field);
    char hashed[REQUEST_ID_BYTES_MAX + 1];
    bool fits;
    if (text == NULL) {
        return;
    }
    fits = strlen(text) <= bytes_max;
    for (const char *at = text; *at != '\0'; at++) {
        fits = fits && *at > ' ' && *at <= '~';
    }
    if (!fits) {
        snprintf(hashed, sizeof hashed, "hash:%016" PRIx64,
                 hash64(slice_from_string(text), 0));
    }
    row->tolerated =
        row->tolerated || !fits || !identifier_plain(slice_from_string(text));
    *out_label = arena_string(row->arena, fits ? text : hashed);
}

static bool import_event_row(struct import_rules *rules, struct row *row,
                             struct souk_import_row *out)
{
    /* In the order of enum souk_event_kind. */
    static const char *const kinds[] = {
        "view|read|watch|page_view|view_item|product_view|product_viewed|detail_page_"
        "view|pv",
        "search",
        "cart_add|add_to_cart|cart|product_added",
        "cart_remove|remove_from_cart|product_removed",
        "wishlist|add_to_wishlist|like|star|favorite|favourite|fav",
        SCHEMA_PURCHASE,
        SCHEMA_RETURN,
        "rating|rate|review",
        "impression",
        "click|select_item",
        "dismiss|dislike",
        "store_visit",
        "cancel",
        "adjustment",
        NULL};
    struct souk_event *event = &out->record.event;
    const char *answer_id = NULL;
    unsigned kind = 0;
    event->quantity = 1;
    if (row_value(row, "kind") == NULL) {
        return row_bad(row, "kind", "is missing");
    }
    if (!import_item(rules, row) || !row_choice(row, "kind", kinds, &kind) ||
        !row_time(row, "time", &event->occurred_time_ms) ||
        !row_id(row, "customer_id", false, &event->customer_id) ||
        (event->customer_id == NULL &&
         !row_id(row, "visitor_id", false, &event->visitor_id)) ||
        !row_id(row, "sku_id", false, &event->sku_id) ||
        !row_number(row, "quantity", 1, &event->quantity) ||
        !import_price(rules, row, "price", "currency", &event->price) ||
        !row_text(row, "detail", &event->detail) ||
        !row_id(row, "answer_id", false, &answer_id) ||
        !row_id(row, "location_id", false, &event->location_id)) {
        return false;
    }
    out->kind = answer_id != NULL ? SOUK_IMPORT_ATTRIBUTED_EVENT : SOUK_IMPORT_EVENT;
    out->record.attributed_event.answer_id = answer_id;
    event->kind = (enum souk_event_kind)(SOUK_EVENT_VIEW + kind);
    if (event->kind == SOUK_EVENT_CART_REMOVE && row_value(row, "quantity") == NULL) {
        event->quantity = 0; /* it undoes the latest addition */
    }
    import_label(row, "event_id", REQUEST_ID_BYTES_MAX, &event->event_id);
    import_label(row, "session_id", IDENTIFIER_BYTES_MAX, &event->session_id);
    if (row->refund && event->event_id != NULL) {
        char id[REQUEST_ID_BYTES_MAX + 1];
        snprintf(id, sizeof id, "refund:%016" PRIx64,
                 hash64(slice_from_string(event->event_id), 0));
        event->event_id = arena_string(row->arena, id);
    }
    if (event->customer_id != NULL && row_value(row, "visitor_id") != NULL) {
        row_warn(row, "both a customer and a visitor; the event is the customer's");
        row->tolerated = true;
    }
    return event->customer_id != NULL || event->visitor_id != NULL ||
           row_bad(
               row, "customer_id",
               "is missing, and so is visitor_id; for guests, name a column with --map "
               "visitor_id=COLUMN");
}

bool import_record_convert(struct import_rules *rules, struct row *row,
                           struct souk_import_row *out)
{
    static bool (*const converters[IMPORT_KINDS])(struct import_rules *, struct row *,
                                                  struct souk_import_row *) = {
        import_location_row,  import_product_row,    import_catalog_row,
        import_kit_row,       import_identifier_row, import_stock_row,
        import_allotment_row, import_delivery_row,   import_lot_row,
        import_customer_row,  import_event_row,      import_price_row};
    memset(out, 0, sizeof *out);
    out->line = row->line;
    return converters[rules->kind](rules, row, out);
}
