/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_value.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/formats/sku_lists.h"
#include "client/cli/reader/mapping.h"
#include "client/cli/reader/secrets.h"

enum {
    IMPORT_LIST_MAX = 64, /* ids in one field */
    IMPORT_SERIALS_MAX = 1000,
    IMPORT_PATH_MAX = 32,
    IMPORT_AXES_MAX = 16,
};

static const char *import_keep(struct row *row, const char *text)
{
    return text != NULL ? arena_string(row->arena, text) : NULL;
}

/* --- Prices ----------------------------------------------------------------------------- */

/* "EUR", "eur" or a sign that only one currency has. */
static bool import_currency(struct row *row, const char *text, char out[4])
{
    struct notation notation = {.stated = 0};
    struct souk_money signed_zero = {.units = 0};
    char amount[16];
    bool letters = strlen(text) == 3;
    for (size_t i = 0; letters && i < 4; i++) {
        letters = i == 3 || isalpha((unsigned char)text[i]);
        out[i] = (char)toupper((unsigned char)text[i]);
    }
    if (!letters) {
        snprintf(amount, sizeof amount, "0 %s", text);
        if (notation_amount(&notation, amount, &signed_zero) != NOTATION_OK) {
            return false;
        }
        memcpy(out, signed_zero.currency, 4);
    }
    row->tolerated = row->tolerated || strcmp(out, text) != 0;
    return out[0] != '\0';
}

static bool import_assume_currency(struct import_rules *rules, struct row *row,
                                   const char *field, char out[4])
{
    char warning[WARNING_BYTES];
    bool none = strcmp(rules->currency, IMPORT_NO_CURRENCY) == 0;
    if (row_has_column(row, field) || rules->currency[0] == '\0') {
        return row_bad(row, field,
                       "is missing beside a price; add it, or pass --set %s=EUR", field);
    }
    rules->currency_wanted = true;
    row->tolerated = true;
    memcpy(out, rules->currency, 4);
    if (row->warnings != NULL) {
        snprintf(warning, sizeof warning,
                 "the file names no currency, so prices are stored with %s, %s; name it "
                 "with --set currency=CODE",
                 out, none ? "the code for none" : "as in the catalogue");
        row_warn(row, warning);
    }
    return true;
}

/* Whether a price's "$" or "¥" can mean the currency. */
static bool import_sign_fits(const char *price, const char *currency)
{
    if (strcmp(currency, IMPORT_NO_CURRENCY) == 0) {
        return true;
    }
    if (strchr(price, '$') != NULL) {
        return strstr(
                   "ARS AUD BBD BMD BND BRL BSD BZD CAD CLP COP CUP CVE DOP FJD GYD HKD "
                   "JMD KYD LRD MOP MXN NAD NIO NZD SBD SGD SRD TOP TTD TWD USD UYU WST "
                   "XCD",
                   currency) != NULL;
    }
    return strstr(price, "\u00a5") == NULL || strstr("CNY JPY", currency) != NULL;
}

static bool import_money(struct import_rules *rules, struct row *row, const char *field,
                         const char *currency_field, struct souk_money *out_price)
{
    const char *named = row_value(row, currency_field);
    char currency[4] = "";
    if (row_value(row, field) == NULL) {
        return true;
    }
    bool known = named != NULL && import_currency(row, named, currency);
    if (!row_price(row, field, known ? currency : rules->currency, out_price)) {
        return false;
    }
    if (named == NULL) {
        return out_price->currency[0] != '\0' ||
               (import_assume_currency(rules, row, currency_field, out_price->currency) &&
                (row->former ||
                 import_sign_fits(row_value(row, field), out_price->currency) ||
                 row_bad(row, field,
                         "'%.32s' is not in the catalogue's %s; name its currency with "
                         "--set %s=CODE",
                         row_value(row, field), out_price->currency, currency_field)));
    }
    if (!known) {
        return row_unwanted(row, currency_field, "a code of three letters, such as EUR");
    }
    if (out_price->currency[0] != '\0' && strcmp(out_price->currency, currency) != 0) {
        return row_bad(row, field, "is in %s, but %s is %s", out_price->currency,
                       currency_field, currency);
    }
    memcpy(out_price->currency, currency, 4);
    return true;
}

bool import_price(struct import_rules *rules, struct row *row, const char *field,
                  const char *currency_field, struct souk_money *out_price)
{
    if (!import_money(rules, row, field, currency_field, out_price)) {
        return false;
    }
    /* Programs call the smallest unit of any currency a cent. */
    if (row->computed != 0 &&
        (row_has_no_cents(out_price->currency) || row_has_mills(out_price->currency)) &&
        row->mapping->fields[schema_find(row->schema, field)].cents) {
        row->ambiguous = true;
        return row_bad(row, field,
                       "a cent of %s is ambiguous; give the divisor, as in --map "
                       "%s=COLUMN/1 or COLUMN/100",
                       out_price->currency, field);
    }
    return true;
}

/* --- Lists ------------------------------------------------------------------------------ */

/* The texts of a JSON list; false if it is none, or has something else, or too many. */
static bool import_json_list(struct row *row, const char *text, const char **out_items,
                             size_t most, size_t *out_count)
{
    json_t *list = text[0] == '[' ? json_loads(text, 0, NULL) : NULL;
    bool good = json_is_array(list) && json_array_size(list) <= most;
    for (size_t i = 0; good && i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        good = item != NULL;
        out_items[i] = import_keep(row, item);
    }
    *out_count = good ? json_array_size(list) : 0;
    json_decref(list);
    return good;
}

/* A JSON list, or the items between separators that are not blank. False: too many. */
static bool import_list(struct row *row, const char *text, const char *separator,
                        const char **out_items, size_t most, size_t *out_count)
{
    if (import_json_list(row, text, out_items, most, out_count)) {
        return true;
    }
    while (text != NULL) {
        const char *end = strstr(text, separator);
        const char *item =
            row_trim(row->arena,
                     slice_of(text, end != NULL ? (size_t)(end - text) : strlen(text)));
        if (item[0] != '\0' && *out_count == most) {
            return false;
        }
        if (item[0] != '\0') {
            out_items[(*out_count)++] = item;
        }
        text = end != NULL ? end + strlen(separator) : NULL;
    }
    return true;
}

bool import_category(struct row *row, const char *const **out_path, size_t *out_count)
{
    const char *text = row_value(row, "category"), *path[IMPORT_PATH_MAX];
    if (text == NULL) {
        return true;
    }
    if (!import_list(row, text, category_separator(text), path, IMPORT_PATH_MAX,
                     out_count)) {
        return row_bad(row, "category", "deeper than 32");
    }
    for (size_t i = 0; i < *out_count; i++) {
        if (!row_check_text(row, "category", path[i], &path[i])) {
            return false;
        }
    }
    *out_path = arena_copy(row->arena, path, *out_count * sizeof path[0]);
    return true;
}

bool import_serials(struct row *row, const char *const **out_serials, size_t *out_count)
{
    const char *text = row_value(row, "serials"), *serials[IMPORT_SERIALS_MAX];
    if (text == NULL) {
        return true;
    }
    if (text[0] == '['
            ? !import_json_list(row, text, serials, IMPORT_SERIALS_MAX, out_count)
            : !import_list(row, text, strchr(text, ';') != NULL ? ";" : ",", serials,
                           IMPORT_SERIALS_MAX, out_count)) {
        return row_bad(
            row, "serials",
            "at most 1000, with ';' between them or as a JSON list of strings");
    }
    for (size_t i = 0; i < *out_count; i++) {
        if (!row_check_text(row, "serials", serials[i], &serials[i])) {
            return false;
        }
    }
    *out_serials = arena_copy(row->arena, serials, *out_count * sizeof serials[0]);
    return true;
}

bool import_ids(struct row *row, const char *field, const char *const **out_ids,
                size_t *out_count)
{
    const char *text = row_value(row, field), *ids[IMPORT_LIST_MAX];
    if (text == NULL) {
        return true;
    }
    if (!import_list(row, text, ";", ids, IMPORT_LIST_MAX, out_count)) {
        return row_bad(row, field, "up to 64 ids with ';' between them");
    }
    for (size_t i = 0; i < *out_count; i++) {
        if (!row_check_id(row, field, ids[i])) {
            return false;
        }
    }
    *out_ids = arena_copy(row->arena, ids, *out_count * sizeof ids[0]);
    return true;
}

/* --- Places ----------------------------------------------------------------------------- */

const char *import_pointed(struct row *row, const char *text)
{
    char *copy = arena_string(row->scratch, text), *to = copy;
    for (; *text != '\0'; text++) {
        if (*text != ' ') {
            *to++ = (char)(*text == ',' ? '.' : *text);
        }
    }
    *to = '\0';
    return copy;
}

/* Maps give more decimals than the seven that are stored, which are a centimetre. */
static bool import_degree(struct row *row, const char *field, int most, int32_t *out_e7)
{
    const char *text = row_value(row, field);
    const char *point;
    if (text == NULL || text_degrees(text, most, out_e7)) {
        return text != NULL;
    }
    row->tolerated = true;
    text = import_pointed(row, text);
    point = strchr(text, '.');
    if (point != NULL && strlen(point) > 8 &&
        strspn(point + 1, "0123456789") == strlen(point + 1)) {
        text = row_trim(row->scratch, slice_of(text, (size_t)(point - text) + 8));
    }
    return text_degrees(text, most, out_e7);
}

bool import_degrees(struct row *row, struct souk_location *location)
{
    if (row_value(row, "latitude") == NULL && row_value(row, "longitude") == NULL) {
        return true;
    }
    if (!import_degree(row, "latitude", TEXT_LATITUDE_MAX, &location->latitude_e7)) {
        return row_unwanted(row, "latitude", "degrees like 52.5208, beside a longitude");
    }
    return import_degree(row, "longitude", TEXT_LONGITUDE_MAX, &location->longitude_e7) ||
           row_unwanted(row, "longitude", "degrees like 13.4094, beside a latitude");
}

/* --- Attributes ------------------------------------------------------------------------- */

/* A member of a JSON object. Numbers are whole, so any other is kept as text. */
static bool import_attribute(struct row *row, const char *name, const json_t *value,
                             struct souk_attribute *out)
{
    char number[32];
    *out = (struct souk_attribute){.name = import_keep(row, name)};
    if (json_is_string(value) && json_string_length(value) <= ROW_TEXT_BYTES_MAX) {
        out->text = import_keep(row, json_string_value(value));
    } else if (json_is_integer(value)) {
        out->kind = SOUK_ATTRIBUTE_NUMBER;
        out->number = json_integer_value(value);
    } else if (json_is_boolean(value)) {
        out->kind = SOUK_ATTRIBUTE_FLAG;
        out->flag = json_is_true(value);
    } else if (json_is_real(value)) {
        snprintf(number, sizeof number, "%.15g", json_real_value(value));
        out->text = import_keep(row, number);
        row->tolerated = true;
    } else {
        return false;
    }
    return true;
}

/* The members of the JSON object in a field, then those of `pairs` that are not blank. */
static bool import_typed(struct row *row, const char *field, struct row_pair *pairs,
                         size_t pair_count, const struct souk_attribute **out_attributes,
                         size_t *out_count)
{
    const char *text = row_value(row, field), *name;
    json_t *object = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL,
           *value;
    struct souk_attribute *all = arena_zalloc(
        row->arena, (json_object_size(object) + pair_count + 1) * sizeof *all);
    bool good = text == NULL || (json_is_object(object) &&
                                 json_object_size(object) <= ROW_ATTRIBUTES_MAX);
    size_t count = 0;
    json_object_foreach(object, name, value)
    {
        if (row->schema->personal &&
            (secrets_name(slice_from_string(name)) ||
             (json_is_string(value) && secrets_value(json_string_value(value))))) {
            row_warn(row,
                     "an attribute is a password, a token or a key, and is not stored");
            continue;
        }
        good = good && import_attribute(row, name, value, &all[count++]);
    }
    json_decref(object);
    if (!good) {
        return row_bad(row, field,
                       "a JSON object of up to 64 texts, numbers, true and false");
    }
    for (size_t i = 0; i < pair_count; i++) {
        if (!row_check_text(row, field, pairs[i].name, &pairs[i].name) ||
            !row_check_text(row, pairs[i].name, pairs[i].text, &all[count].text)) {
            return false;
        }
        all[count].name = pairs[i].name;
        count += all[count].text != NULL;
    }
    *out_attributes = all;
    *out_count = count;
    return true;
}

bool import_attributes(struct row *row, const struct souk_attribute **out_attributes,
                       size_t *out_count)
{
    return import_typed(row, "attributes", row->attributes, row->attribute_count,
                        out_attributes, out_count);
}

bool import_options(struct row *row, struct souk_sku *sku)
{
    return import_typed(row, "options", row->options, row->option_count, &sku->options,
                        &sku->option_count);
}

/* A JSON list of numbers; how many are too many is the server's to say. */
bool import_embedding(struct row *row, struct souk_sku *sku)
{
    const char *text = row_value(row, "embedding");
    json_t *list = text != NULL ? json_loads(text, 0, NULL) : NULL;
    size_t count = json_array_size(list);
    float *numbers = arena_alloc(row->arena, (count + 1) * sizeof *numbers);
    bool good = text == NULL || json_is_array(list);
    for (size_t i = 0; good && i < count; i++) {
        const json_t *number = json_array_get(list, i);
        good = json_is_number(number);
        numbers[i] = (float)json_number_value(number);
    }
    json_decref(list);
    sku->embedding = numbers;
    sku->embedding_count = count;
    return good || row_bad(row, "embedding", "a JSON list of numbers");
}

/* Values of one axis; whether they are texts, and each once, is the server's to say. */
static bool import_axis(struct row *row, const char *name, const json_t *values,
                        struct souk_option_axis *out)
{
    size_t count = json_array_size(values);
    const char **texts = arena_alloc(row->arena, (count + 1) * sizeof(const char *));
    bool good = json_is_array(values);
    for (size_t i = 0; good && i < count; i++) {
        const char *text = json_string_value(json_array_get(values, i));
        good = text != NULL;
        texts[i] = import_keep(row, text);
    }
    *out = (struct souk_option_axis){import_keep(row, name), texts, count};
    return good;
}

bool import_axes(struct row *row, struct souk_product *product)
{
    const char *text = row_value(row, "axes");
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
            good = good && import_axis(row, name, values, &axes[count++]);
        }
    }
    json_decref(object);
    product->axes = arena_copy(row->arena, axes, count * sizeof axes[0]);
    product->axis_count = count;
    return good || row_bad(row, "axes",
                           "a JSON object of up to 16 names, each with a list of "
                           "texts, like {\"size\": [\"S\", \"M\"]}");
}
