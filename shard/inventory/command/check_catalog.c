/* SPDX-License-Identifier: Apache-2.0 */
/* What can be refused of SKUs, products and locations without looking at any state. */
#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/inventory/command/check_private.h"
#include "shard/inventory/geo.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/sku_lists.h"

enum {
    CHECK_NANOS_MAX = 999999999,
    CHECK_SHELF_LIFE_DAYS_MAX = 36500,
    CHECK_EXPONENT_MAX = 9,
};

static bool check_texts(const struct slice *texts, uint32_t count, uint32_t count_max)
{
    if (count > count_max) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (texts[i].size == 0 || !check_utf8(texts[i], INVENTORY_TEXT_BYTES_MAX)) {
            return false;
        }
    }
    return true;
}

static bool check_ids(const struct slice *ids, uint32_t count, uint32_t count_max,
                      const struct check_fault *fault)
{
    if (count > count_max) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!identifier_valid_at(ids[i], fault->feature_level)) {
            return false;
        }
    }
    return true;
}

bool check_alias(struct slice identifier, struct slice sku_id, struct check_fault *fault)
{
    if (!check_utf8(identifier, INVENTORY_ID_BYTES_MAX) || identifier.size == 0) {
        return check_refuse(fault, INVENTORY_FIELD_IDENTIFIER, "identifier", "not an id");
    }
    return identifier_valid_at(sku_id, fault->feature_level) ||
           check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
}

static bool check_attributes(const struct inventory_attribute *attributes, uint32_t count,
                             uint32_t count_max)
{
    if (count > count_max) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct inventory_attribute *attribute = &attributes[i];
        if (attribute->name.size == 0 ||
            !check_utf8(attribute->name, INVENTORY_ID_BYTES_MAX) ||
            !check_utf8(attribute->text, INVENTORY_TEXT_BYTES_MAX) ||
            attribute->kind < INVENTORY_ATTRIBUTE_TEXT ||
            attribute->kind > INVENTORY_ATTRIBUTE_FLAG ||
            (attribute->kind == INVENTORY_ATTRIBUTE_FLAG && attribute->number != 0 &&
             attribute->number != 1)) {
            return false;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (slice_equal(attributes[j].name, attribute->name)) {
                return false;
            }
        }
    }
    return true;
}

/* Attribute lists have names, and category paths do not. */
static bool check_lists(const struct inventory_axis *lists, uint32_t count, bool named)
{
    bool valid = count <= INVENTORY_LISTS_MAX &&
                 sku_lists_value_count(lists, count) <= INVENTORY_LIST_VALUES_MAX;
    for (uint32_t i = 0; valid && i < count; i++) {
        const struct inventory_axis *list = &lists[i];
        valid =
            named == (list->name.size > 0) &&
            check_utf8(list->name, INVENTORY_ID_BYTES_MAX) &&
            (named || list->value_count > 0) &&
            check_texts(list->values, list->value_count,
                        named ? INVENTORY_LIST_VALUES_MAX : INVENTORY_CATEGORY_DEPTH_MAX);
        for (uint32_t j = 0; named && j < i; j++) {
            valid = valid && !slice_equal(lists[j].name, list->name);
        }
    }
    return valid;
}

static bool check_money(const struct inventory_money *money)
{
    if (money->currency[0] == '\0') {
        return money->units == 0 && money->nanos == 0;
    }
    for (int i = 0; i < 3; i++) {
        if (money->currency[i] < 'A' || money->currency[i] > 'Z') {
            return false;
        }
    }
    return money->currency[3] == '\0' && money->units >= 0 && money->nanos >= 0 &&
           money->nanos <= CHECK_NANOS_MAX;
}

/* The checks that the lists of catalog_fields.h yield. They expect the resource in a variable whose
 * name begins the path of each field, and RESOURCE to be defined as that name. */
#define CHECK_QUOTE(...) #__VA_ARGS__
#define CHECK_PATH(...)  CHECK_QUOTE(__VA_ARGS__)
#define CHECK_THAT(valid, field, message)                                                \
    if (!(valid)) {                                                                      \
        return check_refuse(fault, INVENTORY_FIELD_OTHER, CHECK_PATH(RESOURCE.field),    \
                            message);                                                    \
    }
#define CHECK_TEXT(value, field, most)                                                   \
    CHECK_THAT(check_utf8(value, most), field, "not UTF-8, or too long")
#define CHECK_ID(value, field, detail)                                                   \
    CHECK_THAT((value).size == 0 || identifier_valid_at(value, fault->feature_level),    \
               field, "not an id")
#define CHECK_TEXTS(values, field, detail, count, most)                                  \
    CHECK_THAT(check_texts(values, RESOURCE->count, most), field,                        \
               "too many, empty, or not UTF-8")
#define CHECK_ATTRIBUTES(values, field, detail, count, most)                             \
    CHECK_THAT(check_attributes(values, RESOURCE->count, most), field,                   \
               "too many, named twice, or malformed")
#define CHECK_AXES(values, field, ...)                                                   \
    CHECK_THAT(check_axes(RESOURCE), field, "too many, named twice, or malformed")
#define CHECK_PATHS(values, field, detail, count, most)                                  \
    CHECK_THAT(check_lists(values, RESOURCE->count, false), field,                       \
               "up to 64 paths that are not empty, with up to 512 names in all")
#define CHECK_LISTS(values, field, detail, count, most)                                  \
    CHECK_THAT(check_lists(values, RESOURCE->count, true), field,                        \
               "up to 64 lists with unique names, and up to 512 values in all")
#define CHECK_NUMBER FIELD_SKIP
#define CHECK_MONEY  FIELD_SKIP
#define CHECK_BYTES  FIELD_SKIP
#define CHECK_VALUE  FIELD_SKIP
#define CHECK_FIELD(kind, bit, level, member, ...)                                       \
    CHECK_##kind(RESOURCE->member, __VA_ARGS__)
#define CHECK_LEVEL(kind, bit, level, member, field, ...)                                \
    CHECK_THAT((level) == 1 || !(mask & (bit)) || fault->feature_level >= (level),       \
               field, "needs feature level " #level)

static bool check_mask(uint32_t mask, uint32_t none, uint32_t known,
                       struct check_fault *fault)
{
    return mask == none || (mask & ~known) == 0 ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, "update_mask",
                        "names an unknown field");
}

#define RESOURCE sku

/* The mask, and what it enables. */
static bool check_sku_update(const struct inventory_sku_upsert *command,
                             struct check_fault *fault)
{
    bool known = fault->feature_level >= FEATURE_LEVEL_2;
    if (command->must_exist && !known) {
        return check_refuse(fault, INVENTORY_FIELD_ETAG, "sku.etag", "not an etag");
    }
    if (command->merged_count > 0 && !known) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "update_mask",
                            "names an unknown field");
    }
    uint32_t mask = command->update_mask;
    if (!check_mask(mask, SKU_FIELDS_NONE,
                    FIELDS_KNOWN(SKU_FIELDS) | SKU_FIELD_PRICE_ENTRIES |
                        SKU_FIELD_LIST_ENTRIES | SKU_FIELD_SALE | SKU_FIELD_SALE_AMOUNT |
                        SKU_FIELD_EXACT_NAMES,
                    fault)) {
        return false;
    }
    CHECK_THAT((unsigned)command->sku.lots <= SKU_LOTS_SERIALS, lot_tracking,
               "unknown value")
    mask |= mask & SKU_FIELD_PRICE_ENTRIES ? SKU_FIELD_PRICES : 0;
    SKU_FIELDS(CHECK_LEVEL, CHECK_LEVEL)
    CHECK_THAT(!(mask & SKU_FIELD_PRICES) ||
                   price_entries_valid(command->sku.list_prices, false),
               list_prices, "malformed")
    CHECK_THAT(!(mask & SKU_FIELD_EXACT_NAMES) || fault->feature_level >= FEATURE_LEVEL_5,
               update_mask, "needs feature level 5")
    bool sale = mask & (SKU_FIELD_SALE | SKU_FIELD_SALE_AMOUNT);
    struct price_entry entry;
    for (struct slice rest = command->sku.list_prices; price_entry_next(&rest, &entry);) {
        sale = sale || price_entry_is_sale(&entry);
    }
    CHECK_THAT(!sale || fault->feature_level >= FEATURE_LEVEL_5, list_prices,
               "needs feature level 5")
    return true;
}

bool check_price_sample(const struct inventory_price_sample *command,
                        struct check_fault *fault)
{
    return check_level_3("entries", fault) &&
           (price_entries_valid(command->entries, true) ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "entries", "malformed"));
}

bool check_code_import(const struct imported_code *command, struct check_fault *fault)
{
    return check_level_4(true, "codes", fault) &&
           (command->expire_ms >= 0 || check_refuse(fault, INVENTORY_FIELD_OTHER,
                                                    "expire_time", "must be after 1970"));
}

bool check_price_strike(const struct inventory_price_strike *command,
                        struct check_fault *fault)
{
    return check_level_4(true, "price", fault) &&
           ((money_given(&command->price) && check_money(&command->price)) ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "price",
                         "needs an amount and its currency"));
}

/* How the SKU's stock is counted. */
static bool check_sku_stocking(const struct inventory_sku_upsert *command,
                               struct check_fault *fault)
{
    const struct inventory_sku *sku = &command->sku;
    if (!check_level_2(sku->tracking != SKU_TRACKING_UNSPECIFIED ||
                           (command->update_mask & SKU_FIELD_TRACKING) != 0,
                       "sku.tracking", fault)) {
        return false;
    }
    if (command->update_mask & SKU_FIELD_KIT && !check_level_3("sku.kit", fault)) {
        return false;
    }
    if (sku->kit.size > 0 && !kit_valid(sku->kit, sku->sku_id)) {
        return check_refuse(
            fault, INVENTORY_FIELD_OTHER, "sku.kit.parts",
            "up to 64 distinct other SKUs, each with a quantity of 1 to 100,000");
    }
    if ((unsigned)sku->tracking > SKU_TRACKING_UNTRACKED) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.tracking",
                            "unknown value");
    }
    if (sku->min_shelf_life_days > CHECK_SHELF_LIFE_DAYS_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.min_shelf_life_days",
                            "above 36,500");
    }
    if (sku->unit_exponent > CHECK_EXPONENT_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.unit_exponent", "above 9");
    }
    return true;
}

bool check_sku(const struct inventory_sku_upsert *command, struct check_fault *fault)
{
    const struct inventory_sku *sku = &command->sku;
    if (!identifier_valid_at(sku->sku_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku.sku_id", "not an id");
    }
    SKU_FIELDS(CHECK_FIELD, CHECK_FIELD)
    CHECK_THAT((unsigned)sku->state <= SKU_STATE_RETIRED, state, "no such state")
    CHECK_THAT(sku->attribute_count <= command->attributes_max, attributes,
               "too many, named twice, or malformed")
    if (sku->embedding.size % 4 != 0 ||
        sku->embedding.size > INVENTORY_EMBEDDING_BYTES_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.embedding",
                            "no numbers of 4 bytes, or too many");
    }
    if (!check_ids(sku->aliases, sku->alias_count, INVENTORY_ALIASES_MAX, fault)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.aliases",
                            "too many, or not ids");
    }
    if (!check_money(&sku->price) || !check_money(&sku->cost)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.price",
                            "price and cost need a currency of three capitals, no "
                            "negative part, and nanos below 10^9");
    }
    return check_sku_stocking(command, fault) && check_sku_update(command, fault);
}

#undef RESOURCE
#define RESOURCE location

bool check_location(const struct inventory_location_upsert *command,
                    struct check_fault *fault)
{
    const struct inventory_location *location = &command->location;
    if (!identifier_valid_at(location->location_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location.location_id",
                            "not an id");
    }
    LOCATION_FIELDS(CHECK_FIELD, CHECK_FIELD)
    CHECK_THAT((unsigned)location->type <= LOCATION_TYPE_TRANSIT, type, "no such type")
    if (!geo_on_globe(
            (struct geo_point){location->latitude_e7, location->longitude_e7})) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.latitude_e7",
                            "coordinates are off the globe");
    }
    uint32_t mask = command->update_mask;
    if (!check_mask(mask, LOCATION_FIELDS_NONE, FIELDS_KNOWN(LOCATION_FIELDS), fault)) {
        return false;
    }
    const struct slice supplier = location->routing.supplied_by;
    if (supplier.size > 0 &&
        (!identifier_valid(supplier) || slice_equal(supplier, location->location_id))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.routing.supplied_by",
                            "must be the id of another location");
    }
    if (mask & LOCATION_FIELDS_ROUTING && !check_level_3("location.routing", fault)) {
        return false;
    }
    LOCATION_FIELDS(CHECK_LEVEL, CHECK_LEVEL)
    return true;
}

#undef RESOURCE
#define RESOURCE product

static bool check_axes(const struct inventory_product *product)
{
    if (product->axis_count > INVENTORY_AXES_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < product->axis_count; i++) {
        const struct inventory_axis *axis = &product->axes[i];
        if (axis->name.size == 0 || !check_utf8(axis->name, INVENTORY_ID_BYTES_MAX) ||
            axis->value_count == 0 ||
            !check_texts(axis->values, axis->value_count, INVENTORY_AXIS_VALUES_MAX)) {
            return false;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (slice_equal(product->axes[j].name, axis->name)) {
                return false;
            }
        }
    }
    return true;
}

bool check_product(const struct inventory_product_upsert *command,
                   struct check_fault *fault)
{
    const struct inventory_product *product = &command->product;
    if (!identifier_valid_at(product->product_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_PRODUCT_ID, "product.product_id",
                            "not an id");
    }
    uint32_t mask = command->update_mask;
    PRODUCT_FIELDS(CHECK_FIELD, CHECK_FIELD)
    PRODUCT_FIELDS(CHECK_LEVEL, CHECK_LEVEL)
    return check_mask(mask, PRODUCT_FIELDS_NONE, FIELDS_KNOWN(PRODUCT_FIELDS), fault);
}

#undef RESOURCE

bool check_product_id(struct slice product_id, struct check_fault *fault)
{
    return identifier_valid_at(product_id, fault->feature_level) ||
           check_refuse(fault, INVENTORY_FIELD_PRODUCT_ID, "product_id", "not an id");
}
