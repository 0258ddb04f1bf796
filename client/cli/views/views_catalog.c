/* SPDX-License-Identifier: Apache-2.0 */
/* The views of SKUs, products, locations and customers. */
#include <string.h>

#include "client/cli/formats/sku_lists.h"
#include "client/cli/views/views.h"
#include "shard/base/buffer.h"

/* A list of messages with a name, as one object. The value is the first of `fields` that a
 * message has. */
static json_t *named_values(const json_t *list, const char *const fields[])
{
    json_t *values = json_object();
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        json_t *value = NULL;
        for (size_t k = 0; value == NULL && fields[k] != NULL; k++) {
            value = json_incref(json_object_get(item, fields[k]));
        }
        json_object_set_new(values, field_text(item, "name"),
                            value != NULL ? value : json_string(""));
    }
    return values;
}

void format_attributes(const struct view_cell *cell)
{
    static const char *const fields[] = {"text", "number", "flag", NULL};
    if (json_array_size(cell->value) > 0) {
        view_set(cell, named_values(cell->value, fields));
    }
}

static void format_axes(const struct view_cell *cell)
{
    view_set(cell, attribute_lists_format(cell->value));
}

void format_lists(const struct view_cell *cell)
{
    if (json_array_size(cell->value) > 0) {
        format_axes(cell);
    }
}

/* A table would join both names and paths with commas. */
static void format_categories(const struct view_cell *cell)
{
    if (json_array_size(cell->value) == 0) {
        return;
    }
    json_t *paths = category_paths_format(cell->value);
    for (size_t i = 0; cell->output->format == OUTPUT_TABLE && i < json_array_size(paths);
         i++) {
        const json_t *names = json_array_get(paths, i);
        struct buffer path = {0};
        for (size_t n = 0; n < json_array_size(names); n++) {
            buffer_append_slice(&path, slice_from_string(n > 0 ? " > " : ""));
            buffer_append_slice(
                &path, slice_from_string(json_string_value(json_array_get(names, n))));
        }
        json_array_set_new(paths, i, json_stringn((const char *)path.data, path.size));
        buffer_close(&path);
    }
    view_set(cell, paths);
}

/* A table shows only the length. */
static void format_embedding(const struct view_cell *cell)
{
    size_t count = json_array_size(cell->value);
    if (count == 0) {
        return;
    }
    if (cell->output->format == OUTPUT_TABLE) {
        view_set(cell, json_sprintf("%zu numbers", count));
        return;
    }
    json_t *numbers = json_array();
    for (size_t i = 0; i < count; i++) {
        float number = (float)json_number_value(json_array_get(cell->value, i));
        json_array_append_new(numbers, json_real((double)number));
    }
    view_set(cell, numbers);
}

/* A SKU that does not say is tracked. */
/* ["MUG:2", "TEA:1"] */
static void format_kit(const struct view_cell *cell)
{
    const json_t *parts = json_object_get(cell->value, "parts");
    json_t *shown = json_array_size(parts) > 0 ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);
        json_array_append_new(shown,
                              json_sprintf("%s:%lld", field_text(part, "sku_id"),
                                           (long long)field_number(part, "quantity")));
    }
    if (shown != NULL) {
        view_set(cell, shown);
    }
}

static void format_tracking(const struct view_cell *cell)
{
    bool untracked =
        strcmp(field_text(cell->message, "tracking"), "SKU_TRACKING_UNTRACKED") == 0;
    view_set(cell, json_string(untracked ? "untracked" : "tracked"));
}

static void format_lot_tracking(const struct view_cell *cell)
{
    const char *mode = field_text(cell->message, "lot_tracking");
    if (mode[0] != '\0' && strcmp(mode, "LOT_TRACKING_UNSPECIFIED") != 0) {
        view_enum(cell);
    }
}

static void format_refusal(const struct view_cell *cell)
{
    if (field_number(cell->value, "code") != 0) {
        output_text(cell->shown, cell->key, field_text(cell->value, "reason"));
    }
}

/* A location at 0, 0 has no coordinates. */
static void format_degrees(const struct view_cell *cell)
{
    if (field_number(cell->message, "latitude_e7") != 0 ||
        field_number(cell->message, "longitude_e7") != 0) {
        view_set(cell, json_real(json_number_value(cell->value) / 1e7));
    }
}

static void format_granted(const struct view_cell *cell)
{
    view_set(cell, json_boolean(!json_is_true(cell->value)));
}

/* clang-format off */
const struct view sku_view = {
    VIEW_FIELDS(
        {"sku_id", view_value},
        {"name", view_value},
        {"state", view_enum, .text = "SKU_STATE_"},
        {"price", view_money, .text = "currency"},
        {"brand", view_value},
        {"category_path", view_value},
        {"additional_categories", format_categories},
        {"product_id", view_value},
        {"attributes", format_attributes},
        {"attribute_lists", format_lists},
        {"options", format_attributes},
        {"gtins", view_value},
        {"aliases", view_value},
        {"embedding", format_embedding},
        {"cost", view_money, .text = "cost_currency"},
        {"list_prices", view_list, .view = &list_price_view},
        {"unit", view_value},
        {"unit_exponent", view_value},
        {"tracking", format_tracking},
        {"kit", format_kit},
        {"lot_tracking", format_lot_tracking, .text = "LOT_TRACKING_"},
        {"min_shelf_life_days", view_value},
        {"release_time", view_time},
        {"create_time", view_time},
        {"update_time", view_time},
        {"etag", view_value}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"NAME", "name"}, {"PRICE", "price", true}, {"", "currency"},
                 {"BRAND", "brand"}, {"CATEGORY", "category_path"}, {"STATE", "state"},
                 {"TRACKING", "tracking"}),
};

const struct view generated_sku_view = {
    VIEW_FIELDS(
        {"sku", view_inline, .view = &sku_view},
        {"created", view_always},
        {"status", format_refusal, "refused"}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"NAME", "name"}, {"OPTIONS", "options"}, {"PRICE", "price", true},
                 {"CREATED", "created"}, {"REFUSED", "refused"}),
};

const struct view resolved_sku_view = {
    VIEW_FIELDS(
        {"sku", view_inline, .view = &sku_view},
        {"kind", view_enum, "found_as", .text = "IDENTIFIER_KIND_"},
        {"retired", view_value},
        {"stamps", view_omit}),
};

const struct view product_view = {
    VIEW_FIELDS(
        {"product_id", view_value},
        {"name", view_value},
        {"brand", view_value},
        {"category_path", view_value},
        {"axes", format_axes},
        {"create_time", view_time},
        {"update_time", view_time},
        {"etag", view_value}),
    VIEW_COLUMNS({"PRODUCT", "product_id"}, {"NAME", "name"}, {"BRAND", "brand"},
                 {"CATEGORY", "category_path"}, {"AXES", "axes"}),
};

static const struct view routing_view = {
    VIEW_FIELDS({"priority", view_value}, {"disabled", view_value}, {"supplied_by", view_value}),
};

const struct view location_view = {
    VIEW_FIELDS(
        {"location_id", view_value},
        {"name", view_value},
        {"type", view_enum, .text = "LOCATION_TYPE_"},
        {"address", view_value},
        {"time_zone", view_value},
        {"latitude_e7", format_degrees, "latitude"},
        {"longitude_e7", format_degrees, "longitude"},
        {"channels", view_value},
        {"routing", view_inline, .view = &routing_view},
        {"create_time", view_time},
        {"update_time", view_time},
        {"etag", view_value}),
    VIEW_COLUMNS({"LOCATION", "location_id"}, {"NAME", "name"}, {"TYPE", "type"}, {"ADDRESS", "address"},
                 {"TIME ZONE", "time_zone"}, {"CHANNELS", "channels"}, {"PRIORITY", "priority", true},
                 {"DISABLED", "disabled"}, {"SUPPLIED BY", "supplied_by"}),
};

static const struct view consent_view = {
    VIEW_FIELDS(
        {"personalization_withdrawn", format_granted, "personalization"},
        {"evidence_withdrawn", format_granted, "evidence"},
        {"marketing_granted", view_value, "marketing"}),
};

const struct view customer_view = {
    VIEW_FIELDS(
        {"customer_id", view_value},
        {"attributes", format_attributes},
        {"event_count", view_always},
        {"consent", view_object, .view = &consent_view},
        {"create_time", view_time},
        {"update_time", view_time},
        {"etag", view_value}),
};

const struct view segment_member_view = {
    VIEW_FIELDS({"", view_value, "customer_id"}),
    VIEW_COLUMNS({"CUSTOMER", "customer_id"}),
};

const struct view deleted_view = {VIEW_FIELDS({"stamp", view_omit})};
/* clang-format on */
