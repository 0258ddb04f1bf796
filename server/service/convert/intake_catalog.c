/* SPDX-License-Identifier: Apache-2.0 */
/* SKUs, products and locations. */
#include "server/service/convert/intake.h"
#include "server/service/convert/intake_price.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "server/service/convert/check.h"
#include "server/service/convert/intake_private.h"
#include "server/service/convert/time_zone.h"
#include "server/service/service_state.h"
#include "shard/base/attribute_name.h"
#include "shard/base/encode.h"
#include "shard/base/gtin.h"
#include "shard/base/identifier.h"
#include "shard/inventory/kit.h"

enum {
    INTAKE_NAME_BYTES_MAX = 128, /* of an attribute */
};

/* --- SKUs -------------------------------------------------------------------------- */

/* A path that an update_mask may name, and the bits it stands for. */
struct intake_path {
    const char *path;
    uint32_t field;
};

static const char intake_attribute_prefix[] = "attributes.";

const char *intake_attribute_path(const char *path)
{
    size_t size = sizeof intake_attribute_prefix - 1;
    return strncmp(path, intake_attribute_prefix, size) == 0 && path[size] != '\0'
               ? path + size
               : NULL;
}

/* Backticks are legal in a name. So a quoted path means the attribute with the backticks if the
 * request has it. Otherwise it means the one without, and removes the other as far as the mask has
 * room for both. */
enum status intake_merged_names(const Google__Protobuf__FieldMask *mask,
                                const struct intake_names *written, struct arena *arena,
                                struct intake_names *out, struct problem *problem)
{
    struct slice *names = arena_alloc(arena, (2 * mask->n_paths + 1) * sizeof *names);
    uint32_t count = 0, literal_count = 0;
    bool whole = false;
    TRY(intake_allocated(names, problem));
    struct slice *literals = names + mask->n_paths;
    for (size_t i = 0; i < mask->n_paths; i++) {
        const char *name = intake_attribute_path(mask->paths[i]);
        struct slice literal = slice_from_string(name != NULL ? name : "");
        struct slice plain = attribute_name_unquote(literal, arena);
        if (plain.size > 0 && plain.size <= INTAKE_NAME_BYTES_MAX &&
            !attribute_name_listed(written->items, written->count, literal)) {
            names[count++] = plain;
            literals[literal_count] = literal;
            literal_count += literal.size <= INTAKE_NAME_BYTES_MAX;
        } else if (name != NULL) {
            TRY(check_text("update_mask", name, INTAKE_NAME_BYTES_MAX, &names[count++],
                           problem));
        }
        whole = whole || strcmp(mask->paths[i], "attributes") == 0 ||
                strcmp(mask->paths[i], "*") == 0;
    }
    TRY(check_count("update_mask", count, 0, INVENTORY_ATTRIBUTES_MAX, problem));
    for (uint32_t i = 0; i < literal_count && count < INVENTORY_ATTRIBUTES_MAX; i++) {
        names[count++] = literals[i];
    }
    *out = (struct intake_names){.items = names, .count = whole ? 0 : count};
    return STATUS_OK;
}

static enum status intake_sku_merged(const Google__Protobuf__FieldMask *mask,
                                     struct arena *arena,
                                     struct inventory_sku_upsert *upsert,
                                     struct problem *problem)
{
    struct slice items[INVENTORY_ATTRIBUTES_MAX];
    struct intake_names written = {items, upsert->sku.attribute_count}, merged = {0};
    for (uint32_t i = 0; i < written.count; i++) {
        items[i] = upsert->sku.attributes[i].name;
    }
    TRY(intake_merged_names(mask, &written, arena, &merged, problem));
    upsert->merged_names = merged.items;
    upsert->merged_count = merged.count;
    return STATUS_OK;
}

/* `none` when the mask names nothing that can be written. */
static enum status intake_mask(const Google__Protobuf__FieldMask *mask,
                               const struct intake_path *known, uint32_t none,
                               uint32_t *out_mask, struct problem *problem)
{
    *out_mask = 0;
    for (size_t i = 0; i < mask->n_paths; i++) {
        const struct intake_path *path = known;
        const char *name =
            intake_attribute_path(mask->paths[i]) != NULL ? "attributes" : mask->paths[i];
        while (path->path != NULL && strcmp(path->path, name) != 0) {
            path++;
        }
        REJECT_IF(path->path == NULL, "update_mask",
                  "'%.40s' is not a field that can be written", mask->paths[i]);
        *out_mask |= path->field;
    }
    if (*out_mask == 0) {
        *out_mask = none; /* 0 would be taken for no mask */
    }
    return STATUS_OK;
}

#define INTAKE_PATH(kind, bit, level, member, field, ...) {#field, bit},

static const struct intake_path intake_sku_paths[] = {
    {"kit.parts", SKU_FIELD_KIT},
    {"list_prices.entries", SKU_FIELD_PRICE_ENTRIES},
    {"list_prices.sale", SKU_FIELD_PRICE_ENTRIES | SKU_FIELD_SALE},
    {"list_prices.sale_amount",
     SKU_FIELD_PRICE_ENTRIES | SKU_FIELD_SALE | SKU_FIELD_SALE_AMOUNT},
    {"exact_names", SKU_FIELD_EXACT_NAMES},
    {"attribute_lists.entries", SKU_FIELD_LIST_ENTRIES},
    {"sku_id", 0}, /* names the row; written by no update */
    {"*", SKU_FIELDS_ALL},
    SKU_FIELDS(INTAKE_PATH, INTAKE_PATH) /* each field by its name */
    {NULL, 0},
};

enum status intake_attribute(const Souk__V1__Attribute *attribute, const char *field,
                             struct inventory_attribute *out, struct problem *problem)
{
    *out = (struct inventory_attribute){.kind = INVENTORY_ATTRIBUTE_TEXT};
    TRY(check_text(field, attribute->name, INTAKE_NAME_BYTES_MAX, &out->name, problem));
    REJECT_IF(out->name.size == 0, field, "needs a name");
    switch (attribute->value_case) {
    case SOUK__V1__ATTRIBUTE__VALUE_TEXT:
        return check_text(field, attribute->text, INVENTORY_TEXT_BYTES_MAX, &out->text,
                          problem);
    case SOUK__V1__ATTRIBUTE__VALUE_NUMBER:
        out->kind = INVENTORY_ATTRIBUTE_NUMBER;
        out->number = attribute->number;
        return STATUS_OK;
    case SOUK__V1__ATTRIBUTE__VALUE_FLAG:
        out->kind = INVENTORY_ATTRIBUTE_FLAG;
        out->number = attribute->flag ? 1 : 0;
        return STATUS_OK;
    case SOUK__V1__ATTRIBUTE__VALUE__NOT_SET:
        break;
    }
    return problem_set(problem, STATUS_INVALID, field,
                       "%s: needs a text, a number or a flag", field);
}

/* How a repeated field is called, and what it may hold. */
struct intake_rules {
    const char *field;
    size_t count_max;
    size_t bytes_max; /* of one text */
};

static enum status intake_attributes(Souk__V1__Attribute **attributes, size_t count,
                                     const struct intake_rules *rules,
                                     struct arena *arena,
                                     const struct inventory_attribute **out,
                                     struct problem *problem)
{
    char field[INTAKE_FIELD_BYTES];
    TRY(check_count(rules->field, count, 0, rules->count_max, problem));
    struct inventory_attribute *items = arena_alloc(arena, (count + 1) * sizeof *items);
    TRY(intake_allocated(items, problem));
    for (size_t i = 0; i < count; i++) {
        snprintf(field, sizeof field, "%s[%zu]", rules->field, i);
        TRY(intake_attribute(attributes[i], field, &items[i], problem));
        for (size_t j = 0; j < i; j++) {
            REJECT_IF(slice_equal(items[j].name, items[i].name), field,
                      "duplicates the name at index %zu", j);
        }
    }
    *out = items;
    return STATUS_OK;
}

static enum status intake_texts(char **texts, size_t count,
                                const struct intake_rules *rules, struct arena *arena,
                                const struct slice **out, struct problem *problem)
{
    char field[INTAKE_FIELD_BYTES];
    TRY(check_count(rules->field, count, 0, rules->count_max, problem));
    struct slice *items = arena_alloc(arena, (count + 1) * sizeof *items);
    TRY(intake_allocated(items, problem));
    for (size_t i = 0; i < count; i++) {
        snprintf(field, sizeof field, "%s[%zu]", rules->field, i);
        TRY(check_text(field, texts[i], rules->bytes_max, &items[i], problem));
        REJECT_IF(items[i].size == 0, field, "empty");
    }
    *out = items;
    return STATUS_OK;
}

static enum status intake_distinct(const struct inventory_axis *list, const char *field,
                                   struct problem *problem)
{
    for (uint32_t i = 0; i < list->value_count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            REJECT_IF(slice_equal(list->values[i], list->values[j]), field,
                      "value %u duplicates value %u", i, j);
        }
    }
    return STATUS_OK;
}

static enum status intake_paths(Souk__V1__CategoryPath **messages, size_t count,
                                const struct intake_rules *rules, struct arena *arena,
                                const struct inventory_axis **out,
                                struct problem *problem)
{
    char field[INTAKE_FIELD_BYTES];
    const struct intake_rules names = {field, INVENTORY_CATEGORY_DEPTH_MAX,
                                       INVENTORY_LIST_VALUE_BYTES_MAX};
    TRY(check_count(rules->field, count, 0, rules->count_max, problem));
    struct inventory_axis *paths = arena_zalloc(arena, (count + 1) * sizeof *paths);
    TRY(intake_allocated(paths, problem));
    for (size_t i = 0; i < count; i++) {
        snprintf(field, sizeof field, "%s[%zu].names", rules->field, i);
        TRY(intake_texts(messages[i]->names, messages[i]->n_names, &names, arena,
                         &paths[i].values, problem));
        paths[i].value_count = (uint32_t)messages[i]->n_names;
    }
    *out = paths;
    return STATUS_OK;
}

static enum status intake_lists(Souk__V1__AttributeList **messages, size_t count,
                                const struct intake_rules *rules, struct arena *arena,
                                const struct inventory_axis **out,
                                struct problem *problem)
{
    char field[INTAKE_FIELD_BYTES];
    const struct intake_rules values = {field, INVENTORY_LIST_VALUES_MAX,
                                        INVENTORY_LIST_VALUE_BYTES_MAX};
    TRY(check_count(rules->field, count, 0, rules->count_max, problem));
    struct inventory_axis *lists = arena_zalloc(arena, (count + 1) * sizeof *lists);
    TRY(intake_allocated(lists, problem));
    for (size_t i = 0; i < count; i++) {
        snprintf(field, sizeof field, "%s[%zu]", rules->field, i);
        TRY(check_text(field, messages[i]->name, INTAKE_NAME_BYTES_MAX, &lists[i].name,
                       problem));
        REJECT_IF(lists[i].name.size == 0, field, "needs a name");
        snprintf(field, sizeof field, "%s[%zu].values", rules->field, i);
        TRY(intake_texts(messages[i]->values, messages[i]->n_values, &values, arena,
                         &lists[i].values, problem));
        lists[i].value_count = (uint32_t)messages[i]->n_values;
        TRY(intake_distinct(&lists[i], field, problem));
    }
    *out = lists;
    return STATUS_OK;
}

/* The conversions that the lists of catalog_fields.h yield. They expect RESOURCE to be defined as
 * the name of the message, and fill `plain`. */
#define TAKE_QUOTE(...)                 #__VA_ARGS__
#define TAKE_PATH(...)                  TAKE_QUOTE(__VA_ARGS__)
#define TAKE_TEXT(to, from, path, most) TRY(check_text(path, from, most, &(to), problem));
#define TAKE_ID(to, from, path, detail)                                                  \
    TRY(check_id_or_empty(path, from, &(to), problem));
#define TAKE_NUMBER(to, from, ...) to = (__typeof__(to))(from);
#define TAKE_MONEY                 FIELD_SKIP
#define TAKE_BYTES                 FIELD_SKIP
#define TAKE_VALUE                 FIELD_SKIP
#define TAKE_TEXTS                 intake_texts
#define TAKE_ATTRIBUTES            intake_attributes
#define TAKE_AXES                  intake_axes
#define TAKE_PATHS                 intake_paths
#define TAKE_LISTS                 intake_lists
#define TAKE_ONE(kind, bit, level, member, field, detail)                                \
    TAKE_##kind(plain->member, RESOURCE->field, TAKE_PATH(RESOURCE.field), detail)
#define TAKE_MANY(kind, bit, level, member, field, detail, count, most)                  \
    TRY(TAKE_##kind(RESOURCE->field, RESOURCE->n_##field,                                \
                    &(struct intake_rules){TAKE_PATH(RESOURCE.field), most, detail},     \
                    arena, &plain->member, problem));                                    \
    plain->count = (uint32_t)RESOURCE->n_##field;

/* A write of all fields includes one of feature level 4 or later only if it is given. One that is
 * not written is dropped, because older nodes may read the log entry. `whole` is *_FIELDS_ALL or 0. */
#define TAKE_LATER(kind, bit, level, member, ...)                                        \
    if ((level) >= 4) {                                                                  \
        out->update_mask |= whole && FIELD_GIVEN(plain->member) ? whole | (bit) : 0;     \
        if (!(out->update_mask & (bit))) {                                               \
            memset(&plain->member, 0, sizeof plain->member);                             \
        }                                                                                \
    }
#define TAKE_LATER_MANY(kind, bit, level, member, field, detail, count, most)            \
    TAKE_LATER(kind, bit, level, count, field)

/* Digits whose last one is another than the check digit get told which it would be. */
static enum status intake_gtin(struct slice gtin, const char *field,
                               struct problem *problem)
{
    char right[2] = "?";
    struct slice digits = slice_of(gtin.data, gtin.size - 1);
    if (gtin_valid(gtin)) {
        return STATUS_OK;
    }
    for (int digit = '0'; digit <= '9' && right[0] == '?'; digit++) {
        char tried[GTIN_DIGITS_MAX];
        if (gtin.size <= GTIN_DIGITS_MAX) {
            memcpy(tried, digits.data, digits.size);
            tried[digits.size] = (char)digit;
            right[0] = gtin_valid(slice_of(tried, gtin.size)) ? (char)digit : '?';
        }
    }
    return problem_set(problem, STATUS_INVALID, field,
                       right[0] == '?' ? "%s: a GTIN is 8, 12, 13 or 14 digits%s"
                                       : "%s: the check digit is wrong; it would be %s",
                       field, right[0] == '?' ? "" : right);
}

/* What a SKU is to be found under: lawful, none its own id, none named twice, whatever the
 * length that a GTIN is written in. */
static enum status intake_identifiers(const struct inventory_sku *sku,
                                      struct arena *arena, struct problem *problem)
{
    const uint32_t count = sku->gtin_count + sku->alias_count;
    struct slice *seen = arena_alloc(arena, (count + 1) * sizeof *seen);
    char field[INTAKE_FIELD_BYTES];
    TRY(intake_allocated(seen, problem));
    for (uint32_t i = 0; i < count; i++) {
        bool gtin = i < sku->gtin_count;
        uint32_t place = gtin ? i : i - sku->gtin_count;
        struct slice text = gtin ? sku->gtins[place] : sku->aliases[place];
        snprintf(field, sizeof field, "sku.%s[%u]", gtin ? "gtins" : "aliases", place);
        if (gtin) {
            TRY(intake_gtin(text, field, problem));
        } else if (!identifier_valid(text)) {
            return problem_set(problem, STATUS_INVALID, field,
                               "%s: an alias is " IDENTIFIER_RULE, field);
        }
        seen[i] = inventory_identifier_canonical(text, arena);
        REJECT_IF(!gtin && slice_equal(text, sku->sku_id), field,
                  "this is the SKU's own id");
        for (uint32_t j = 0; j < i; j++) {
            REJECT_IF(slice_equal(seen[j], seen[i]), field,
                      "duplicates an earlier identifier");
        }
    }
    return STATUS_OK;
}

/* As bytes, the same whatever machine this is. */
static enum status intake_embedding(const Souk__V1__Sku *sku, struct arena *arena,
                                    struct slice *out, struct problem *problem)
{
    size_t size = sku->n_embedding * 4;
    TRY(check_count("sku.embedding", sku->n_embedding, 0,
                    INVENTORY_EMBEDDING_BYTES_MAX / 4, problem));
    uint8_t *bytes = arena_alloc(arena, size + 1);
    TRY(intake_allocated(bytes, problem));
    for (size_t i = 0; i < sku->n_embedding; i++) {
        uint32_t bits;
        memcpy(&bits, &sku->embedding[i], sizeof bits);
        if (!isfinite(sku->embedding[i])) {
            return problem_set(problem, STATUS_INVALID, "sku.embedding",
                               "sku.embedding[%zu]: not a finite number", i);
        }
        store_le32(bytes + 4 * i, bits);
    }
    *out = slice_of(bytes, size);
    return STATUS_OK;
}

/* `whole`: the request writes all fields, which include this one only if it is given. */
static void intake_lots(Souk__V1__LotTracking tracking, bool whole,
                        struct inventory_sku_upsert *out)
{
    if (tracking != 0 && (whole || out->update_mask & SKU_FIELD_LOTS)) {
        out->update_mask |= SKU_FIELD_LOTS;
        out->sku.lots = (enum sku_lots)((unsigned)tracking - 1);
    }
}

/* Likewise. The epoch itself becomes the millisecond after it, since 0 means none. */
static enum status intake_release(const Google__Protobuf__Timestamp *time, bool whole,
                                  struct inventory_sku_upsert *out,
                                  struct problem *problem)
{
    if (time == NULL || !(whole || out->update_mask & SKU_FIELD_RELEASE)) {
        return STATUS_OK;
    }
    out->update_mask |= SKU_FIELD_RELEASE;
    TRY(check_time("sku.release_time", time, &out->sku.release_ms, problem));
    out->sku.release_ms += out->sku.release_ms == 0;
    return STATUS_OK;
}

/* A write of all fields includes the kit only if it has one. */
static enum status intake_kit(const Souk__V1__Kit *kit, struct arena *arena,
                              struct inventory_sku_upsert *out, struct problem *problem)
{
    struct buffer parts = {0};
    if (kit != NULL && out->update_mask == SKU_FIELDS_ALL) {
        out->update_mask |= SKU_FIELD_KIT;
    }
    if (kit == NULL || !(out->update_mask & SKU_FIELD_KIT)) {
        return STATUS_OK;
    }
    TRY(check_count("sku.kit.parts", kit->n_parts, 0, KIT_PARTS_MAX, problem));
    for (size_t i = 0; i < kit->n_parts; i++) {
        kit_append(&parts, (struct kit_part){slice_from_string(kit->parts[i]->sku_id),
                                             kit->parts[i]->quantity});
    }
    out->sku.kit = arena_slice(arena, buffer_slice(&parts));
    bool whole = out->sku.kit.size == parts.size;
    buffer_close(&parts);
    return whole ? STATUS_OK : intake_memory(problem);
}

#define RESOURCE sku
enum status intake_sku(const Souk__V1__Sku *sku, const Google__Protobuf__FieldMask *mask,
                       const struct settings *settings, struct arena *arena,
                       struct inventory_sku_upsert *out, struct problem *problem)
{
    struct inventory_sku *plain = &out->sku;
    *out = (struct inventory_sku_upsert){
        .attributes_max = (uint32_t)settings->attributes_max, .keeps_promises = true};
    REJECT_IF(sku == NULL, "sku", "missing");
    out->update_mask = SKU_FIELDS_ALL;
    if (mask != NULL) {
        TRY(intake_mask(mask, intake_sku_paths, SKU_FIELDS_NONE, &out->update_mask,
                        problem));
    }
    TRY(check_id("sku.sku_id", sku->sku_id, &plain->sku_id, problem));
    SKU_FIELDS(TAKE_ONE, FIELD_SKIP)
    if (out->update_mask == SKU_FIELDS_ALL ||
        (out->update_mask & SKU_FIELD_TRACKING) != 0) {
        plain->tracking = (enum sku_tracking)sku->tracking;
    }
    uint32_t whole = out->update_mask == SKU_FIELDS_ALL ? SKU_FIELDS_ALL : 0;
    TRY(intake_kit(sku->kit, arena, out, problem));
    intake_lots(sku->lot_tracking, whole, out);
    TRY(intake_release(sku->release_time, whole, out, problem));
    TRY(intake_list_prices(sku, whole, arena, out, problem));
    TRY(intake_money("sku.price", sku->price, &plain->price, problem));
    TRY(intake_money("sku.cost", sku->cost, &plain->cost, problem));
    TRY(check_count("sku.attributes", sku->n_attributes, 0, out->attributes_max,
                    problem));
    SKU_FIELDS(FIELD_SKIP, TAKE_MANY)
    if (out->update_mask & SKU_FIELD_LIST_ENTRIES) {
        /* A mask with both paths replaces all lists. */
        out->update_mask ^=
            out->update_mask & SKU_FIELD_LISTS ? SKU_FIELD_LIST_ENTRIES : SKU_FIELD_LISTS;
    }
    SKU_FIELDS(TAKE_LATER, TAKE_LATER_MANY)
    if (mask != NULL) {
        TRY(intake_sku_merged(mask, arena, out, problem));
    }
    TRY(intake_embedding(sku, arena, &plain->embedding, problem));
    TRY(intake_identifiers(plain, arena, problem));
    out->must_exist = strcmp(sku->etag, "*") == 0;
    return out->must_exist ? STATUS_OK
                           : check_etag("sku.etag", sku->etag, &out->etag, problem);
}
#undef RESOURCE

/* --- Products ---------------------------------------------------------------------- */

static const struct intake_path intake_product_paths[] = {
    {"product_id", 0},
    {"*", PRODUCT_FIELDS_ALL},
    PRODUCT_FIELDS(INTAKE_PATH, INTAKE_PATH) /* each field by its name */
    {NULL, 0},
};

static enum status intake_axis(const Souk__V1__OptionAxis *message, const char *field,
                               struct arena *arena, struct inventory_axis *out,
                               struct problem *problem)
{
    const struct intake_rules rules = {field, INVENTORY_AXIS_VALUES_MAX,
                                       INVENTORY_ID_BYTES_MAX};
    TRY(check_text(field, message->name, INTAKE_NAME_BYTES_MAX, &out->name, problem));
    REJECT_IF(out->name.size == 0 || message->n_values == 0, field,
              "needs a name and at least one value");
    TRY(intake_texts(message->values, message->n_values, &rules, arena, &out->values,
                     problem));
    out->value_count = (uint32_t)message->n_values;
    return intake_distinct(out, field, problem);
}

static enum status intake_axes(Souk__V1__OptionAxis **messages, size_t count,
                               const struct intake_rules *rules, struct arena *arena,
                               const struct inventory_axis **out, struct problem *problem)
{
    struct inventory_axis *axes = arena_zalloc(arena, (count + 1) * sizeof *axes);
    char field[INTAKE_FIELD_BYTES];
    TRY(check_count(rules->field, count, 0, rules->count_max, problem));
    TRY(intake_allocated(axes, problem));
    for (size_t i = 0; i < count; i++) {
        snprintf(field, sizeof field, "%s[%zu]", rules->field, i);
        TRY(intake_axis(messages[i], field, arena, &axes[i], problem));
        for (size_t j = 0; j < i; j++) {
            REJECT_IF(slice_equal(axes[j].name, axes[i].name), field,
                      "duplicates the name at index %zu", j);
        }
    }
    *out = axes;
    return STATUS_OK;
}

#define RESOURCE product
enum status intake_product(const Souk__V1__Product *product,
                           const Google__Protobuf__FieldMask *mask, struct arena *arena,
                           struct inventory_product_upsert *out, struct problem *problem)
{
    struct inventory_product *plain = &out->product;
    *out = (struct inventory_product_upsert){.update_mask = PRODUCT_FIELDS_ALL};
    REJECT_IF(product == NULL, "product", "missing");
    if (mask != NULL) {
        TRY(intake_mask(mask, intake_product_paths, PRODUCT_FIELDS_NONE,
                        &out->update_mask, problem));
    }
    TRY(check_id("product.product_id", product->product_id, &plain->product_id, problem));
    uint32_t whole = out->update_mask == PRODUCT_FIELDS_ALL ? PRODUCT_FIELDS_ALL : 0;
    PRODUCT_FIELDS(TAKE_ONE, TAKE_MANY)
    PRODUCT_FIELDS(TAKE_LATER, TAKE_LATER_MANY)
    return check_etag("product.etag", product->etag, &out->etag, problem);
}
#undef RESOURCE

/* --- Locations --------------------------------------------------------------------- */

static const struct intake_path intake_location_paths[] = {
    {"routing", LOCATION_FIELDS_ROUTING},
    {"location_id", 0},
    {"*", LOCATION_FIELDS_ALL},
    LOCATION_FIELDS(INTAKE_PATH, INTAKE_PATH) /* each field by its name */
    {NULL, 0},
};

/* One that is not written may be what another machine took, read back: its form is enough. */
static enum status intake_time_zone(const char *text, bool written,
                                    struct problem *problem)
{
    REJECT_IF(text[0] != '\0' &&
                  !(written ? time_zone_known(text) : time_zone_well_formed(text)),
              "location.time_zone",
              "must be a name in the server's tz database, like Europe/Berlin");
    return STATUS_OK;
}

static enum status intake_channels(const Souk__V1__Location *location,
                                   struct problem *problem)
{
    char field[INTAKE_FIELD_BYTES];
    for (uint32_t i = 0; i < location->n_channels; i++) {
        snprintf(field, sizeof field, "location.channels[%u]", i);
        TRY(check_plain_id(field, location->channels[i], NULL, problem));
        for (uint32_t j = 0; j < i; j++) {
            REJECT_IF(strcmp(location->channels[i], location->channels[j]) == 0, field,
                      "duplicates the channel at index %u", j);
        }
    }
    return STATUS_OK;
}

/* A write of all fields includes the routing only if it has one. */
static enum status intake_routing(const Souk__V1__LocationRouting *routing,
                                  struct inventory_location_upsert *out,
                                  struct problem *problem)
{
    if (routing == NULL) {
        return STATUS_OK;
    }
    if (out->update_mask == 0 || out->update_mask == LOCATION_FIELDS_ALL) {
        out->update_mask = LOCATION_FIELDS_ALL | LOCATION_FIELDS_ROUTING;
    }
    if (!(out->update_mask & LOCATION_FIELDS_ROUTING)) {
        return STATUS_OK;
    }
    out->location.routing.priority = routing->priority;
    out->location.routing.disabled = routing->disabled;
    return check_id_or_empty("location.routing.supplied_by", routing->supplied_by,
                             &out->location.routing.supplied_by, problem);
}

#define RESOURCE location
enum status intake_location(const Souk__V1__Location *location,
                            const Google__Protobuf__FieldMask *mask, struct arena *arena,
                            struct inventory_location_upsert *out,
                            struct problem *problem)
{
    struct inventory_location *plain = &out->location;
    *out = (struct inventory_location_upsert){0};
    REJECT_IF(location == NULL, "location", "missing");
    if (mask != NULL) {
        TRY(intake_mask(mask, intake_location_paths, LOCATION_FIELDS_NONE,
                        &out->update_mask, problem));
    }
    TRY(check_id("location.location_id", location->location_id, &plain->location_id,
                 problem));
    uint32_t whole =
        mask == NULL || out->update_mask == LOCATION_FIELDS_ALL ? LOCATION_FIELDS_ALL : 0;
    LOCATION_FIELDS(TAKE_ONE, FIELD_SKIP)
    TRY(intake_time_zone(location->time_zone,
                         whole || out->update_mask & LOCATION_FIELD_TIME_ZONE, problem));
    LOCATION_FIELDS(FIELD_SKIP, TAKE_MANY)
    TRY(intake_channels(location, problem));
    TRY(intake_routing(location->routing, out, problem));
    LOCATION_FIELDS(TAKE_LATER, TAKE_LATER_MANY)
    return check_etag("location.etag", location->etag, &out->etag, problem);
}
#undef RESOURCE
