/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_value.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"

enum {
    IMPORT_LIST_MAX = 64,         /* ids in one field */
    IMPORT_TEXT_BYTES_MAX = 4096, /* as the server takes */
};

const char *import_field(const struct import_record *record, const char *name)
{
    int place = import_record_place(record, name);
    bool there = place >= 0 && (size_t)place < record->row->count;
    return there && record->row->fields[place][0] != '\0' ? record->row->fields[place]
                                                          : NULL;
}

const char *import_keep(struct import_record *record, const char *text)
{
    return text ? arena_string(record->arena, text) : NULL;
}

bool import_bad(struct import_record *record, const char *column, const char *what)
{
    snprintf(record->message, sizeof record->message, "%s: %s", column, what);
    return false;
}

bool import_id(struct import_record *record, const char *column, bool required,
               const char **out_id)
{
    const char *id = import_field(record, column);
    if (id == NULL && required) {
        return import_bad(record, column, "is missing");
    }
    if (id != NULL && !identifier_valid(slice_from_string(id))) {
        return import_bad(record, column, "an id is " IDENTIFIER_RULE);
    }
    *out_id = import_keep(record, id);
    return true;
}

bool import_words(struct import_record *record, const char *column, const char **out_text)
{
    const char *text = import_field(record, column);
    if (text != NULL &&
        (strlen(text) > IMPORT_TEXT_BYTES_MAX || !text_clean(slice_from_string(text)))) {
        return import_bad(record, column,
                          "at most 4096 bytes of UTF-8 without control characters");
    }
    *out_text = import_keep(record, text);
    return true;
}

bool import_number(struct import_record *record, const char *column, int64_t least,
                   int64_t *out_number)
{
    const char *text = import_field(record, column);
    if (text != NULL && (!text_number(text, out_number) || *out_number < least)) {
        char shown[TEXT_SHOWN_BYTES], what[TEXT_SHOWN_BYTES + 96];
        text_show(text, shown);
        snprintf(what, sizeof what, "a whole number from %lld to %lld, not '%s'",
                 (long long)least, (long long)INT64_MAX, shown);
        return import_bad(record, column, what);
    }
    return true;
}

bool import_price(struct import_record *record, const char *column,
                  const char *currency_column, struct souk_money *out_price)
{
    const char *price = import_field(record, column);
    const char *currency = import_field(record, currency_column);
    if (price == NULL) {
        return true;
    }
    if (!text_money(price, out_price)) {
        return import_bad(record, column, "not an amount like 2.55");
    }
    if (currency == NULL || strlen(currency) != 3) {
        return import_bad(record, currency_column, "three letters beside a price");
    }
    memcpy(out_price->currency, currency, 4);
    return true;
}

static bool import_no_choice(struct import_record *record, const char *column,
                             const char *const *choices)
{
    char what[192] = "one of", shown[TEXT_SHOWN_BYTES];
    size_t size = strlen(what);
    text_show(import_field(record, column), shown);
    for (unsigned i = 0; choices[i] != NULL && size < sizeof what; i++) {
        size += (size_t)snprintf(what + size, sizeof what - size, " %s", choices[i]);
    }
    if (size < sizeof what) {
        snprintf(what + size, sizeof what - size, ", not '%s'", shown);
    }
    return import_bad(record, column, what);
}

bool import_choice(struct import_record *record, const char *column,
                   const char *const *choices, unsigned *out_choice)
{
    const char *text = import_field(record, column);
    for (unsigned i = 0; text != NULL && choices[i] != NULL; i++) {
        if (strcmp(text, choices[i]) == 0) {
            *out_choice = i;
            return true;
        }
    }
    return text == NULL || import_no_choice(record, column, choices);
}

/* A member of a JSON object; its strings are kept. */
static bool import_attribute(struct import_record *record, const char *name,
                             const json_t *value, struct souk_attribute *out)
{
    *out = (struct souk_attribute){.name = import_keep(record, name)};
    if (json_is_string(value) && json_string_length(value) <= IMPORT_TEXT_BYTES_MAX) {
        out->text = import_keep(record, json_string_value(value));
    } else if (json_is_integer(value)) {
        out->kind = SOUK_ATTRIBUTE_NUMBER;
        out->number = json_integer_value(value);
    } else if (json_is_boolean(value)) {
        out->kind = SOUK_ATTRIBUTE_FLAG;
        out->flag = json_is_true(value);
    } else {
        return false;
    }
    return true;
}

/* A column that holds a JSON object: typed values by their names. */
static bool import_typed(struct import_record *record, const char *column,
                         size_t *out_count)
{
    const char *text = import_field(record, column);
    json_t *object = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL;
    const char *name;
    json_t *value;
    bool good = text == NULL || (json_is_object(object) &&
                                 json_object_size(object) <= IMPORT_ATTRIBUTES_MAX);
    *out_count = 0;
    if (good && object != NULL) {
        json_object_foreach(object, name, value)
        {
            good = good &&
                   import_attribute(record, name, value, &record->values[(*out_count)++]);
        }
    }
    json_decref(object);
    return good ||
           import_bad(record, column,
                      "a JSON object of up to 64 texts, whole numbers, true and false");
}

bool import_attributes(struct import_record *record,
                       const struct souk_attribute **out_attributes, size_t *out_count)
{
    size_t count = 0;
    struct souk_attribute *kept;
    if (!import_typed(record, "attributes", &count)) {
        return false;
    }
    for (size_t i = 0; i < record->attribute_count; i++) {
        size_t place = (size_t)record->attributes[i].place;
        const char *text = place < record->row->count ? record->row->fields[place] : "";
        if (!text_clean(slice_from_string(text)) ||
            strlen(text) > IMPORT_TEXT_BYTES_MAX || count == IMPORT_ATTRIBUTES_MAX) {
            return import_bad(record, record->attributes[i].name,
                              "at most 4096 bytes of UTF-8, in up to 64 attributes");
        }
        if (text[0] != '\0') {
            record->values[count++] = (struct souk_attribute){
                .name = import_keep(record, record->attributes[i].name),
                .text = import_keep(record, text)};
        }
    }
    kept = arena_copy(record->arena, record->values, count * sizeof *kept);
    *out_attributes = kept;
    *out_count = count;
    return true;
}

bool import_options(struct import_record *record, struct souk_sku *sku)
{
    size_t count = 0;
    if (!import_typed(record, "options", &count)) {
        return false;
    }
    sku->options =
        arena_copy(record->arena, record->values, count * sizeof record->values[0]);
    sku->option_count = count;
    return true;
}

bool import_degrees(struct import_record *record, struct souk_location *location)
{
    const char *latitude = import_field(record, "latitude");
    const char *longitude = import_field(record, "longitude");
    if (latitude == NULL && longitude == NULL) {
        return true;
    }
    if (latitude == NULL ||
        !text_degrees(latitude, TEXT_LATITUDE_MAX, &location->latitude_e7)) {
        return import_bad(record, "latitude", "degrees like 52.5208, beside a longitude");
    }
    if (longitude == NULL ||
        !text_degrees(longitude, TEXT_LONGITUDE_MAX, &location->longitude_e7)) {
        return import_bad(record, "longitude", "degrees like 13.4094, beside a latitude");
    }
    return true;
}

bool import_json_list(struct import_record *record, const char *text,
                      const char **out_items, size_t most, size_t *out_count)
{
    json_t *list = text[0] == '[' ? json_loads(text, 0, NULL) : NULL;
    bool good = json_is_array(list) && json_array_size(list) <= most;
    for (size_t i = 0; good && i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        good = item != NULL;
        out_items[i] = import_keep(record, item);
    }
    *out_count = good ? json_array_size(list) : 0;
    json_decref(list);
    return good;
}

bool import_ids(struct import_record *record, const char *column,
                const char *const **out_ids, size_t *out_count)
{
    const char *text = import_field(record, column);
    const char *ids[IMPORT_LIST_MAX];
    size_t count = 0;
    char *rest = text ? arena_string(record->arena, text) : NULL;
    if (text != NULL && import_json_list(record, text, ids, IMPORT_LIST_MAX, &count)) {
        rest = NULL;
    }
    while (rest != NULL && count < IMPORT_LIST_MAX) {
        ids[count++] = strsep(&rest, ";");
    }
    for (size_t i = 0; i < count; i++) {
        if (rest != NULL || !identifier_valid(slice_from_string(ids[i]))) {
            return import_bad(record, column,
                              "up to 64 ids with ';' between, each 1-128 of A-Z a-z 0-9 "
                              ". _ ~ : -");
        }
    }
    *out_ids = arena_copy(record->arena, ids, count * sizeof ids[0]);
    *out_count = count;
    return true;
}

/* A JSON list of numbers; how many are too many is the server's to say. */
bool import_embedding(struct import_record *record, struct souk_sku *sku)
{
    const char *text = import_field(record, "embedding");
    json_t *list = text != NULL ? json_loads(text, 0, NULL) : NULL;
    size_t count = json_array_size(list);
    float *numbers = arena_alloc(record->arena, (count + 1) * sizeof *numbers);
    bool good = text == NULL || json_is_array(list);
    for (size_t i = 0; good && i < count; i++) {
        const json_t *number = json_array_get(list, i);
        good = json_is_number(number);
        numbers[i] = (float)json_number_value(number);
    }
    json_decref(list);
    sku->embedding = numbers;
    sku->embedding_count = count;
    return good || import_bad(record, "embedding", "a JSON list of numbers");
}

/* Values of one axis; whether they are texts, and each once, is the server's to say. */
static bool import_axis(struct import_record *record, const char *name,
                        const json_t *values, struct souk_option_axis *out)
{
    size_t count = json_array_size(values);
    const char **texts = arena_alloc(record->arena, (count + 1) * sizeof(const char *));
    bool good = json_is_array(values);
    for (size_t i = 0; good && i < count; i++) {
        const char *text = json_string_value(json_array_get(values, i));
        good = text != NULL;
        texts[i] = import_keep(record, text);
    }
    *out = (struct souk_option_axis){import_keep(record, name), texts, count};
    return good;
}

bool import_axes(struct import_record *record, struct souk_product *product)
{
    const char *text = import_field(record, "axes");
    json_t *object = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL;
    struct souk_option_axis axes[IMPORT_AXES_MAX];
    size_t count = 0;
    const char *name;
    json_t *values;
    bool good = text == NULL ||
                (json_is_object(object) && json_object_size(object) <= IMPORT_AXES_MAX);
    if (good && object != NULL) {
        json_object_foreach(object, name, values)
        {
            good = good && import_axis(record, name, values, &axes[count++]);
        }
    }
    json_decref(object);
    product->axes = arena_copy(record->arena, axes, count * sizeof axes[0]);
    product->axis_count = count;
    return good || import_bad(record, "axes",
                              "a JSON object of up to 16 names, each with a list of "
                              "texts, like {\"size\": [\"S\", \"M\"]}");
}
