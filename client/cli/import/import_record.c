/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/output.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_prices.h"
#include "client/cli/import/import_sale.h"
#include "client/cli/import/import_sku_columns.h"
#include "client/cli/import/import_stock.h"
#include "client/cli/import/import_value.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"

enum {
    IMPORT_EXPONENT_MAX = 9,
};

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
        "currency",         "cost_currency",      "personalization_consent",
        "evidence_consent", "marketing_consent",  "deleted",
        "souk_persona",     "catalog_sale_price", "catalog_sale_start",
        "catalog_sale_end"};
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

/* Below level 5 the server would take an implied "tags" for a misspelling of a stored "Tags", so
 * such attributes are dropped. Returns whether any is left. */
static bool import_keep_implied(const struct import_rules *rules, struct row *row)
{
    size_t kept = 0;
    bool any = false;
    for (size_t i = 0; i < row->attribute_count; i++) {
        if (!row->attributes[i].implied || rules->feature_level >= FEATURE_LEVEL_5) {
            any = any || row->attributes[i].implied;
            row->attributes[kept++] = row->attributes[i];
        }
    }
    row->attribute_count = kept;
    return any;
}

/* The column `attributes` replaces all attributes; any other column writes only its own. */
static void import_mask(const struct import_rules *rules, struct row *row,
                        struct souk_import_row *out)
{
    const char *mask[SCHEMA_FIELDS_MAX + ROW_ATTRIBUTES_MAX + 1];
    const bool implied = import_keep_implied(rules, row);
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
    if (implied && singly > 0) {
        mask[count++] = "exact_names";
    }
    out->update_mask = arena_copy(row->arena, mask, count * sizeof mask[0]);
    out->update_mask_count = count;
}

void import_mask_add(struct row *row, struct souk_import_row *record, const char *path,
                     json_t *value)
{
    const size_t count = record->update_mask_count++;
    const char **mask =
        (const char **)arena_alloc(row->arena, (count + 1) * sizeof *mask);
    for (size_t i = 0; i < count; i++) {
        mask[i] = record->update_mask[i];
    }
    mask[count] = path;
    record->update_mask = mask;
    if (value != NULL) {
        char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
        const size_t size = strlen(path) + sizeof "=" + strlen(text);
        char *entry = arena_alloc(row->arena, size);
        (void)snprintf(entry, size, "%s=%s", path, text);
        mask[count] = entry;
        free(text);
        json_decref(value);
    }
}

void import_record_ignore_blanks(struct import_rules *rules, struct row *row,
                                 struct souk_import_row *record)
{
    size_t kept = 0;
    for (size_t i = 0; row->schema->fields[i].name != NULL; i++) {
        if (row_value(row, row->schema->fields[i].name) == NULL) {
            row->values[i] = NULL;
        }
    }
    for (size_t i = 0; i < row->attribute_count; i++) {
        if (row->attributes[i].text[0] != '\0') {
            row->attributes[kept++] = row->attributes[i];
        }
    }
    row->attribute_count = kept;
    import_mask(rules, row, record);
    /* It has accepted these values. */
    (void)sku_columns_import(row, rules->feature_level, record);
    import_sale(rules, row, record);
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

/* Returns the name of the field's column, if that is a synonym such as "Unit cost". */
static const char *import_synonym(const struct row *row, const char *field)
{
    const struct mapping_source *source =
        &row->mapping->fields[schema_find(row->schema, field)];
    return source->synonym && !source->cents ? row->mapping->names[source->columns[0]]
                                             : NULL;
}

/* Like import_price, but a column that is only a synonym may also hold a text such as "On request". */
static bool import_catalog_amount(struct import_rules *rules, struct row *row,
                                  const char *field, const char *currency_field,
                                  struct souk_money *out)
{
    const bool was_bad = row->bad;
    if (import_price(rules, row, field, currency_field, out)) {
        return true;
    }
    if (was_bad || row->ambiguous || import_synonym(row, field) == NULL) {
        return false;
    }
    char text[WARNING_BYTES];
    char value[TEXT_SHOWN_BYTES];
    (void)snprintf(
        text, sizeof text,
        "'%.64s' is not an amount with a known currency, so the %s is left as it is",
        import_synonym(row, field), field);
    text_show(row_value(row, field), value);
    warnings_add_value(row->warnings, row->line, text, value);
    row->bad = false;
    row->message[0] = '\0';
    row_set(row, field, NULL);
    *out = (struct souk_money){.units = 0};
    return true;
}

/* "Unit price" is also an attribute, which filters may rely on. A blank cell clears only that. */
static void import_keep_unit_price(struct row *row)
{
    const char *name = import_synonym(row, "price");
    if (name == NULL || !row_has_column(row, "price")) {
        return;
    }
    const char *text = row_value(row, "price");
    if (row->mapping->vendor == NULL && row->attribute_count < ROW_ATTRIBUTES_MAX) {
        row->attributes[row->attribute_count++] =
            (struct row_pair){.name = name, .text = text != NULL ? text : ""};
    }
    if (text == NULL) {
        row_set(row, "price", NULL);
    }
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
           import_catalog_amount(rules, row, "cost", "cost_currency", &sku->cost) &&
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
    import_keep_unit_price(row);
    if (!row_id(row, "sku_id", true, &sku->sku_id) ||
        !import_catalog_kind(row, &out->kind) ||
        !row_choice(row, "state", states, &state) || !row_text(row, "name", &sku->name) ||
        !row_text(row, "brand", &sku->brand) ||
        !import_category(row, &sku->category_path, &sku->category_count) ||
        !import_catalog_amount(rules, row, "price", "currency", &sku->price) ||
        !import_attributes(row, &sku->attributes, &sku->attribute_count) ||
        !import_catalog_more(rules, row, sku)) {
        return false;
    }
    sku->state = values[state];
    import_mask(rules, row, out);
    if (!sku_columns_import(row, rules->feature_level, out)) {
        return false;
    }
    import_sale(rules, row, out);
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

/* --- Customers -------------------------------------------------------------------------- */

/* A mask that names one purpose of consent writes no other unless it names that too. */
static void import_mask_marketing(struct row *row, struct souk_import_row *out)
{
    import_mask_add(row, out, "consent.marketing_granted", NULL);
    if (out->record.customer.consent_given) {
        import_mask_add(row, out, "consent", NULL);
    }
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
