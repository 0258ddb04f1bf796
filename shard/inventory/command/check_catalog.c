/* SPDX-License-Identifier: Apache-2.0 */
/* What can be refused of SKUs, products and locations without looking at any state. */
#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/inventory/command/check_private.h"
#include "shard/inventory/geo.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/price_book.h"

enum {
    CHECK_NANOS_MAX = 999999999,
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

/* The mask, and what it enables. */
static bool check_sku_update(const struct inventory_sku_upsert *command,
                             struct check_fault *fault)
{
    bool known = fault->feature_level >= FEATURE_LEVEL_2;
    if (command->must_exist && !known) {
        return check_refuse(fault, INVENTORY_FIELD_ETAG, "sku.etag", "not an etag");
    }
    if ((command->merged_count > 0 && !known) ||
        (command->update_mask != SKU_FIELDS_NONE &&
         (command->update_mask &
          ~(uint32_t)(SKU_FIELDS_ALL | SKU_FIELD_TRACKING | SKU_FIELD_KIT |
                      SKU_FIELD_LOTS | SKU_FIELD_RELEASE | SKU_FIELD_PRICES |
                      SKU_FIELD_PRICE_ENTRIES)) != 0)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "update_mask",
                            "names an unknown field");
    }
    if ((unsigned)command->sku.lots > SKU_LOTS_SERIALS) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.lot_tracking",
                            "unknown value");
    }
    if (command->update_mask & SKU_FIELD_RELEASE &&
        !check_level_3("sku.release_time", fault)) {
        return false;
    }
    if (command->update_mask & (SKU_FIELD_PRICES | SKU_FIELD_PRICE_ENTRIES) &&
        !(check_level_3("sku.list_prices", fault) &&
          (price_entries_valid(command->sku.list_prices, false) ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.list_prices", "malformed")))) {
        return false;
    }
    return !(command->update_mask & SKU_FIELD_LOTS) ||
           check_level_3("sku.lot_tracking", fault);
}

bool check_price_sample(const struct inventory_price_sample *command,
                        struct check_fault *fault)
{
    return check_level_3("entries", fault) &&
           (price_entries_valid(command->entries, true) ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "entries", "malformed"));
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
    if (sku->unit_exponent > CHECK_EXPONENT_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.unit_exponent", "above 9");
    }
    return true;
}

bool check_sku(const struct inventory_sku_upsert *command, struct check_fault *fault)
{
    const struct inventory_sku *sku = &command->sku;
    uint32_t attributes_max = command->attributes_max < INVENTORY_ATTRIBUTES_MAX
                                  ? command->attributes_max
                                  : INVENTORY_ATTRIBUTES_MAX;
    if (!identifier_valid_at(sku->sku_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku.sku_id", "not an id");
    }
    if (sku->product_id.size != 0 &&
        !identifier_valid_at(sku->product_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.product_id", "not an id");
    }
    if (!check_utf8(sku->name, INVENTORY_TEXT_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.name",
                            "not UTF-8, or too long");
    }
    if (!check_utf8(sku->brand, INVENTORY_TEXT_BYTES_MAX) ||
        !check_utf8(sku->unit, INVENTORY_ID_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.brand",
                            "brand or unit is not UTF-8, or too long");
    }
    if ((unsigned)sku->state > SKU_STATE_RETIRED) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.state", "no such state");
    }
    if (!check_attributes(sku->attributes, sku->attribute_count, attributes_max)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.attributes",
                            "too many, named twice, or malformed");
    }
    if (!check_attributes(sku->options, sku->option_count, INVENTORY_OPTIONS_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.options",
                            "too many, named twice, or malformed");
    }
    if (!check_texts(sku->categories, sku->category_count,
                     INVENTORY_CATEGORY_DEPTH_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.category_path",
                            "too deep, empty, or not UTF-8");
    }
    if (sku->embedding.size % 4 != 0 ||
        sku->embedding.size > INVENTORY_EMBEDDING_BYTES_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.embedding",
                            "no numbers of 4 bytes, or too many");
    }
    if (!check_texts(sku->gtins, sku->gtin_count, INVENTORY_GTINS_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "sku.gtins",
                            "too many, empty, or not UTF-8");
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

bool check_location(const struct inventory_location_upsert *command,
                    struct check_fault *fault)
{
    const struct inventory_location *location = &command->location;
    if (!identifier_valid_at(location->location_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location.location_id",
                            "not an id");
    }
    if (!check_utf8(location->name, INVENTORY_TEXT_BYTES_MAX) ||
        !check_utf8(location->address, INVENTORY_TEXT_BYTES_MAX) ||
        !check_utf8(location->time_zone, INVENTORY_ID_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.name",
                            "name, address or time zone is not UTF-8, or too long");
    }
    if ((unsigned)location->type > LOCATION_TYPE_TRANSIT) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.type",
                            "no such type");
    }
    if (!check_texts(location->channels, location->channel_count,
                     INVENTORY_CHANNELS_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.channels",
                            "too many, empty, or not UTF-8");
    }
    if (!geo_on_globe(
            (struct geo_point){location->latitude_e7, location->longitude_e7})) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.latitude_e7",
                            "coordinates are off the globe");
    }
    if (command->update_mask != LOCATION_FIELDS_NONE &&
        (command->update_mask &
         ~(uint32_t)(LOCATION_FIELDS_ALL | LOCATION_FIELDS_ROUTING)) != 0) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "update_mask",
                            "names an unknown field");
    }
    const struct slice supplier = location->routing.supplied_by;
    if (supplier.size > 0 &&
        (!identifier_valid(supplier) || slice_equal(supplier, location->location_id))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "location.routing.supplied_by",
                            "must be the id of another location");
    }
    return !(command->update_mask & LOCATION_FIELDS_ROUTING) ||
           check_level_3("location.routing", fault);
}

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
    if (!check_utf8(product->name, INVENTORY_TEXT_BYTES_MAX) ||
        !check_utf8(product->brand, INVENTORY_TEXT_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "product.name",
                            "name or brand is not UTF-8, or too long");
    }
    if (!check_texts(product->categories, product->category_count,
                     INVENTORY_CATEGORY_DEPTH_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "product.category_path",
                            "too deep, empty, or not UTF-8");
    }
    if (!check_axes(product)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "product.axes",
                            "too many, named twice, or malformed");
    }
    if (command->update_mask != PRODUCT_FIELDS_NONE &&
        (command->update_mask & ~(uint32_t)PRODUCT_FIELDS_ALL) != 0) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "update_mask",
                            "names an unknown field");
    }
    return true;
}

bool check_product_id(struct slice product_id, struct check_fault *fault)
{
    return identifier_valid_at(product_id, fault->feature_level) ||
           check_refuse(fault, INVENTORY_FIELD_PRODUCT_ID, "product_id", "not an id");
}
