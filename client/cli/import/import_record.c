/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_record.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_value.h"

enum {
    IMPORT_EXPONENT_MAX = 9,
};

/* The columns of each kind. What export writes and no import can bring (units that holds
 * have, what follows from others) is known and passed over. */
static const struct {
    const char *name;
    const char *columns[IMPORT_COLUMNS_MAX];
    unsigned required; /* so many of the first */
    bool attributes;   /* further columns are attributes */
} import_kinds[IMPORT_KINDS] = {
    {"locations",
     {"location_id", "name", "type", "address", "time_zone", "latitude", "longitude",
      "channels"},
     1,
     false},
    {"products", {"product_id", "name", "brand", "category", "axes"}, 1, false},
    {"catalog",
     {"sku_id", "name", "state", "brand", "category", "price", "currency", "product_id",
      "cost", "cost_currency", "unit", "unit_exponent", "gtins", "aliases", "attributes",
      "options", "embedding"},
     2,
     true},
    {"identifiers", {"identifier", "sku_id"}, 2, false},
    {"stock",
     {"sku_id", "location_id", "on_hand", "reference", "damaged", "quality_control",
      "incoming", "safety_stock", "backorder_limit", "held", "committed", "available"},
     3,
     false},
    {"allotments",
     {"sku_id", "location_id", "channel", "allotted", "taken", "sold"},
     4,
     false},
    {"customers", {"customer_id", "attributes"}, 1, true},
    {"events",
     {"kind", "sku_id", "customer_id", "visitor_id", "event_id", "session_id", "quantity",
      "price", "currency", "time", "detail", "location_id"},
     2,
     false},
};

enum import_kind import_kind_of(const char *name)
{
    enum import_kind kind = IMPORT_LOCATIONS;
    while (strcmp(import_kinds[kind].name, name) != 0) {
        kind++;
    }
    return kind;
}

/* -1: there is none. */
int import_record_place(const struct import_record *record, const char *name)
{
    const char *const *columns = import_kinds[record->kind].columns;
    for (unsigned i = 0; i < IMPORT_COLUMNS_MAX && columns[i] != NULL; i++) {
        if (strcmp(columns[i], name) == 0) {
            return record->places[i];
        }
    }
    return -1;
}

static bool import_left_alone(struct import_record *record, const char *column)
{
    return record->changes && import_field(record, column) == NULL &&
           (strcmp(column, "name") == 0 || strcmp(column, "state") == 0);
}

/* What a file has no column for stays as it is: pairs of a column and the field it fills. */
static void import_mask(struct import_record *record, const char *const fields[][2],
                        size_t count)
{
    const char *const *columns = import_kinds[record->kind].columns;
    record->mask_count = 0;
    for (size_t i = 0; i < count; i++) {
        unsigned column = 0;
        while (strcmp(columns[column], fields[i][0]) != 0) {
            column++;
        }
        if ((record->places[column] >= 0 && !import_left_alone(record, fields[i][0])) ||
            (record->attribute_count > 0 && strcmp(fields[i][0], "attributes") == 0)) {
            record->mask[record->mask_count++] = fields[i][1];
        }
    }
    record->out.update_mask = arena_copy(record->arena, record->mask,
                                         record->mask_count * sizeof record->mask[0]);
    record->out.update_mask_count = record->mask_count;
}

static bool import_location_row(struct import_record *record)
{
    static const char *const fields[][2] = {{"location_id", "location_id"},
                                            {"name", "name"},
                                            {"type", "type"},
                                            {"address", "address"},
                                            {"time_zone", "time_zone"},
                                            {"latitude", "latitude_e7"},
                                            {"longitude", "longitude_e7"},
                                            {"channels", "channels"}};
    static const char *const types[] = {"unspecified", "warehouse", "store",
                                        "supplier",    "transit",   NULL};
    struct souk_location *location = &record->out.record.location;
    unsigned type = SOUK_LOCATION_WAREHOUSE;
    record->out.kind = SOUK_IMPORT_LOCATION;
    if (!import_choice(record, "type", types, &type)) {
        return false;
    }
    location->type = (enum souk_location_type)type;
    import_mask(record, fields, sizeof fields / sizeof fields[0]);
    return import_id(record, "location_id", true, &location->location_id) &&
           import_words(record, "name", &location->name) &&
           import_words(record, "address", &location->address) &&
           import_words(record, "time_zone", &location->time_zone) &&
           import_degrees(record, location) &&
           import_ids(record, "channels", &location->channels, &location->channel_count);
}

static bool import_category(struct import_record *record, const char *const **out_path,
                            size_t *out_count)
{
    const char *category = import_field(record, "category");
    const char *const *kept;
    size_t count = 0;
    char *rest;
    if (category == NULL) {
        return true;
    }
    if (import_json_list(record, category, record->path, IMPORT_PATH_MAX, &count)) {
        rest = NULL;
    } else if (import_words(record, "category", &category)) {
        rest = arena_string(record->arena, category);
    } else {
        return false;
    }
    while (rest != NULL) {
        char *part = strsep(&rest, "/");
        if (*part != '\0' && count == IMPORT_PATH_MAX) {
            return import_bad(record, "category", "deeper than 32");
        }
        if (*part != '\0') {
            record->path[count++] = part;
        }
    }
    kept = arena_copy(record->arena, record->path, count * sizeof *kept);
    *out_path = kept;
    *out_count = count;
    return true;
}

static bool import_product_row(struct import_record *record)
{
    static const char *const fields[][2] = {{"product_id", "product_id"},
                                            {"name", "name"},
                                            {"brand", "brand"},
                                            {"category", "category_path"},
                                            {"axes", "axes"}};
    struct souk_product *product = &record->out.record.product;
    record->out.kind = SOUK_IMPORT_PRODUCT;
    import_mask(record, fields, sizeof fields / sizeof fields[0]);
    return import_id(record, "product_id", true, &product->product_id) &&
           import_words(record, "name", &product->name) &&
           import_words(record, "brand", &product->brand) &&
           import_category(record, &product->category_path, &product->category_count) &&
           import_axes(record, product);
}

static bool import_identifier_row(struct import_record *record)
{
    struct souk_identifier *identifier = &record->out.record.identifier;
    record->out.kind = SOUK_IMPORT_IDENTIFIER;
    return import_id(record, "identifier", true, &identifier->identifier) &&
           import_id(record, "sku_id", true, &identifier->sku_id);
}

static void import_catalog_mask(struct import_record *record)
{
    static const char *const fields[][2] = {{"sku_id", "sku_id"},
                                            {"name", "name"},
                                            {"state", "state"},
                                            {"brand", "brand"},
                                            {"category", "category_path"},
                                            {"price", "price"},
                                            {"product_id", "product_id"},
                                            {"cost", "cost"},
                                            {"unit", "unit"},
                                            {"unit_exponent", "unit_exponent"},
                                            {"gtins", "gtins"},
                                            {"aliases", "aliases"},
                                            {"attributes", "attributes"},
                                            {"options", "options"},
                                            {"embedding", "embedding"}};
    import_mask(record, fields, sizeof fields / sizeof fields[0]);
}

/* What else a variant has. */
static bool import_catalog_more(struct import_record *record, struct souk_sku *sku)
{
    int64_t exponent = 0;
    if (!import_number(record, "unit_exponent", 0, &exponent)) {
        return false;
    }
    if (exponent > IMPORT_EXPONENT_MAX) {
        return import_bad(record, "unit_exponent", "0 to 9");
    }
    sku->unit_exponent = (uint32_t)exponent;
    return import_id(record, "product_id", false, &sku->product_id) &&
           import_price(record, "cost", "cost_currency", &sku->cost) &&
           import_words(record, "unit", &sku->unit) &&
           import_ids(record, "gtins", &sku->gtins, &sku->gtin_count) &&
           import_ids(record, "aliases", &sku->aliases, &sku->alias_count) &&
           import_options(record, sku) && import_embedding(record, sku);
}

static bool import_catalog_row(struct import_record *record)
{
    static const char *const states[] = {"active", "draft", "retired", NULL};
    static const enum souk_sku_state values[] = {SOUK_SKU_ACTIVE, SOUK_SKU_DRAFT,
                                                 SOUK_SKU_RETIRED};
    struct souk_sku *sku = &record->out.record.sku;
    unsigned state = 0;
    record->out.kind = SOUK_IMPORT_SKU;
    if (!import_choice(record, "state", states, &state)) {
        return false;
    }
    sku->state = values[state];
    /* Most likely a slip; but a copy of a SKU without a name says its state. */
    if (!record->changes && import_field(record, "name") == NULL &&
        import_field(record, "state") == NULL) {
        return import_bad(record, "name", "is missing");
    }
    import_catalog_mask(record);
    return import_id(record, "sku_id", true, &sku->sku_id) &&
           import_words(record, "name", &sku->name) &&
           import_words(record, "brand", &sku->brand) &&
           import_category(record, &sku->category_path, &sku->category_count) &&
           import_price(record, "price", "currency", &sku->price) &&
           import_attributes(record, &sku->attributes, &sku->attribute_count) &&
           import_catalog_more(record, sku);
}

/* A bucket that the row names. */
static bool import_bucket(struct import_record *record, const char *column, bool *out_set,
                          int64_t *out_units)
{
    *out_set = import_field(record, column) != NULL;
    return import_number(record, column, 0, out_units);
}

static bool import_stock_row(struct import_record *record)
{
    struct souk_import_stock *stock = &record->out.record.stock;
    record->out.kind = SOUK_IMPORT_STOCK;
    if (import_field(record, "on_hand") == NULL) {
        return import_bad(record, "on_hand", "is missing");
    }
    return import_id(record, "sku_id", true, &stock->sku_id) &&
           import_id(record, "location_id", true, &stock->location_id) &&
           import_number(record, "on_hand", 0, &stock->on_hand) &&
           import_words(record, "reference", &stock->reference) &&
           import_bucket(record, "damaged", &stock->set_damaged, &stock->damaged) &&
           import_bucket(record, "quality_control", &stock->set_quality_control,
                         &stock->quality_control) &&
           import_bucket(record, "incoming", &stock->set_incoming, &stock->incoming) &&
           import_bucket(record, "safety_stock", &stock->set_safety_stock,
                         &stock->safety_stock) &&
           import_bucket(record, "backorder_limit", &stock->set_backorder_limit,
                         &stock->backorder_limit);
}

static bool import_allotment_row(struct import_record *record)
{
    struct souk_import_allotment *row = &record->out.record.allotment;
    struct souk_stock_allotment *allotment = &row->allotment;
    const char *allotted = import_field(record, "allotted");
    record->out.kind = SOUK_IMPORT_ALLOTMENT;
    if (import_field(record, "channel") == NULL) {
        return import_bad(record, "channel", "is missing");
    }
    if (allotted == NULL ||
        !text_allotted(allotted, &allotment->units, &allotment->share)) {
        return import_bad(record, "allotted", "units like 20, or a share like 12.5%");
    }
    return import_id(record, "sku_id", true, &row->sku_id) &&
           import_id(record, "location_id", true, &row->location_id) &&
           import_words(record, "channel", &allotment->channel) &&
           import_number(record, "taken", 0, &allotment->taken) &&
           import_number(record, "sold", 0, &allotment->sold);
}

static bool import_customer_row(struct import_record *record)
{
    struct souk_customer *customer = &record->out.record.customer;
    record->out.kind = SOUK_IMPORT_CUSTOMER;
    return import_id(record, "customer_id", true, &customer->customer_id) &&
           import_attributes(record, &customer->attributes, &customer->attribute_count);
}

static bool import_event_row(struct import_record *record)
{
    struct souk_event *event = &record->out.record.event;
    const char *kind = import_field(record, "kind");
    const char *time = import_field(record, "time");
    record->out.kind = SOUK_IMPORT_EVENT;
    event->quantity = 1;
    if (kind == NULL || !output_event_parse(kind, &event->kind)) {
        return import_bad(record, "kind", "no such kind of event");
    }
    if (time != NULL && !text_time_ms(time, &event->occurred_time_ms)) {
        return import_bad(record, "time", "not UTC like 2025-11-30T08:26:00Z");
    }
    if (!import_id(record, "customer_id", false, &event->customer_id) ||
        !import_id(record, "visitor_id", false, &event->visitor_id) ||
        !import_id(record, "event_id", false, &event->event_id) ||
        !import_id(record, "session_id", false, &event->session_id) ||
        !import_id(record, "sku_id", false, &event->sku_id) ||
        !import_number(record, "quantity", 1, &event->quantity) ||
        !import_price(record, "price", "currency", &event->price) ||
        !import_words(record, "detail", &event->detail) ||
        !import_id(record, "location_id", false, &event->location_id)) {
        return false;
    }
    if ((event->customer_id == NULL) == (event->visitor_id == NULL)) {
        return import_bad(record, "customer_id", "one of customer_id and visitor_id");
    }
    return true;
}

bool import_record_convert(struct import_record *record, const struct csv_row *row)
{
    static bool (*const converters[IMPORT_KINDS])(struct import_record *) = {
        import_location_row,   import_product_row, import_catalog_row,
        import_identifier_row, import_stock_row,   import_allotment_row,
        import_customer_row,   import_event_row};
    record->row = row;
    memset(&record->out, 0, sizeof record->out);
    record->message[0] = '\0';
    record->out.line = record->row->line;
    return converters[record->kind](record);
}

bool import_record_id(struct import_record *record, const struct csv_row *row,
                      const char **out_id)
{
    record->row = row;
    record->message[0] = '\0';
    return import_id(record, import_kinds[record->kind].columns[0], true, out_id);
}

static bool import_header_twice(struct import_record *record, const char *name)
{
    char shown[TEXT_SHOWN_BYTES];
    text_show(name, shown);
    snprintf(record->problem, sizeof record->problem,
             "the first line names the column '%s' twice", shown);
    return false;
}

static bool import_header_attribute(struct import_record *record, const char *name,
                                    size_t place)
{
    if (!import_kinds[record->kind].attributes) {
        char shown[TEXT_SHOWN_BYTES];
        text_show(name, shown);
        snprintf(record->problem, sizeof record->problem,
                 "unknown column '%s'; see souk import %s --help", shown,
                 import_kinds[record->kind].name);
        return false;
    }
    for (size_t i = 0; i < record->attribute_count; i++) {
        if (strcmp(record->attributes[i].name, name) == 0) {
            return import_header_twice(record, name);
        }
    }
    if (record->attribute_count == IMPORT_ATTRIBUTES_MAX || name[0] == '\0' ||
        strlen(name) > IDENTIFIER_BYTES_MAX || !text_clean(slice_from_string(name))) {
        snprintf(record->problem, sizeof record->problem,
                 "at most %d attribute columns, each with a name of at most %d bytes",
                 IMPORT_ATTRIBUTES_MAX, IDENTIFIER_BYTES_MAX);
        return false;
    }
    record->attributes[record->attribute_count].place = (int)place;
    snprintf(record->attributes[record->attribute_count].name,
             sizeof record->attributes[0].name, "%s", name);
    record->attribute_count++;
    return true;
}

bool import_record_header(struct import_record *record, const struct csv_row *row)
{
    const char *const *columns = import_kinds[record->kind].columns;
    record->attribute_count = 0;
    for (unsigned i = 0; i < IMPORT_COLUMNS_MAX; i++) {
        record->places[i] = -1;
    }
    for (size_t place = 0; place < row->count; place++) {
        unsigned i = 0;
        while (i < IMPORT_COLUMNS_MAX && columns[i] != NULL &&
               strcmp(columns[i], row->fields[place]) != 0) {
            i++;
        }
        if (i < IMPORT_COLUMNS_MAX && columns[i] != NULL) {
            if (record->places[i] >= 0) {
                return import_header_twice(record, columns[i]);
            }
            record->places[i] = (int)place;
        } else if (!import_header_attribute(record, row->fields[place], place)) {
            return false;
        }
    }
    unsigned required = record->changes ? 1 : import_kinds[record->kind].required;
    /* A row that names its own columns leaves out what is empty. */
    for (unsigned i = 0; row->names == NULL && i < required; i++) {
        if (record->places[i] < 0) {
            snprintf(record->problem, sizeof record->problem,
                     "the first line names no column '%s'; see souk import %s --help",
                     columns[i], import_kinds[record->kind].name);
            return false;
        }
    }
    return true;
}
