/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_catalog.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"

enum {
    IMPORT_ITEMS_MAX = 1000 * 1000,
    IMPORT_ITEM_BYTES = 512,
    IMPORT_KEY_BYTES = 17,
    IMPORT_STEPS_BYTES = 32,
};

/* --- Order lines without a SKU ---------------------------------------------------------- */

/* Shops join a title and its options in any order and with any punctuation, so a name is known
 * by the sum of its words' hashes. */
static uint64_t import_words(const char *text)
{
    uint64_t sum = 0;
    while (text != NULL && *text != '\0') {
        char word[IMPORT_ITEM_BYTES];
        size_t size = 0;
        for (; size < sizeof word &&
               (isalnum((unsigned char)*text) || (signed char)*text < 0);
             text++) {
            word[size++] = (char)tolower((unsigned char)*text);
        }
        sum += size > 0 ? hash64(slice_of(word, size), 0) : 0;
        text += size == 0;
    }
    return sum;
}

static void import_item_key(uint64_t words, char out[IMPORT_KEY_BYTES])
{
    snprintf(out, IMPORT_KEY_BYTES, "%016" PRIx64, words);
}

/* A wanted name is null, then the id of its SKU, or false if several SKUs have it. */
static void import_item_offer(struct import_rules *rules, uint64_t words,
                              const char *sku_id)
{
    char key[IMPORT_KEY_BYTES];
    import_item_key(words, key);
    const json_t *known = json_object_get(rules->items, key);
    if (known != NULL) {
        json_object_set_new(rules->items, key,
                            json_is_null(known) ? json_string(sku_id) : json_false());
    }
}

void import_catalog_note(struct import_rules *rules, const struct souk_sku *sku)
{
    uint64_t name = rules->items != NULL ? import_words(sku->name) : 0, options = 0;
    for (size_t i = 0; name != 0 && i < sku->option_count; i++) {
        options += import_words(sku->options[i].text);
    }
    if (name != 0) {
        import_item_offer(rules, name, sku->sku_id);
    }
    if (options != 0) {
        import_item_offer(rules, name + options, sku->sku_id);
    }
    if (rules->kind != IMPORT_EVENTS &&
        (sku->unit_exponent > 0 || (rules->units_wanted && sku->unit[0] != '\0'))) {
        rules->units = rules->units != NULL ? rules->units : json_object();
        json_object_set_new(rules->units, sku->sku_id,
                            json_pack("[s,i]", sku->unit, (int)sku->unit_exponent));
    }
}

bool import_item(struct import_rules *rules, struct row *row)
{
    char key[IMPORT_KEY_BYTES], shown[TEXT_SHOWN_BYTES];
    const json_t *known;
    if (row->item_name == NULL || row_value(row, "sku_id") != NULL) {
        return true;
    }
    import_item_key(import_words(row->item_name), key);
    rules->items = rules->items != NULL ? rules->items : json_object();
    known = json_object_get(rules->items, key);
    if (json_is_string(known)) {
        row_set(row, "sku_id", json_string_value(known));
        row_warn(row, "no SKU, so the line is matched with the catalogue by its name");
        return true;
    }
    if (known == NULL && json_object_size(rules->items) < IMPORT_ITEMS_MAX) {
        json_object_set_new(rules->items, key, json_null());
    }
    text_show(row->item_name, shown);
    return row_bad(row, "sku_id",
                   "is missing, and %s called '%s'; import the catalogue first, or leave "
                   "such lines out with --skip sku_id=",
                   json_is_false(known) ? "several SKUs are" : "no SKU is", shown);
}

/* --- Units ------------------------------------------------------------------------------ */

static const struct import_unit {
    const char *names;
    char measure;
    int power; /* of ten */
} import_units[] = {
    {"mg|milligram|milligrams", 'g', -3},
    {"g|gr|grm|gram|grams|gramm|gramme|grammes", 'g', 0},
    {"kg|kgs|kgm|kilo|kilos|kilogram|kilograms|kilogramm|kilogramme", 'g', 3},
    {"t|tonne|tonnes", 'g', 6},
    {"ml|mlt|millilitre|millilitres|milliliter|milliliters", 'l', -3},
    {"cl", 'l', -2},
    {"dl", 'l', -1},
    {"l|ltr|litre|litres|liter|liters", 'l', 0},
    {"mm|millimetre|millimetres|millimeter|millimeters", 'm', -3},
    {"cm|centimetre|centimetres|centimeter|centimeters", 'm', -2},
    {"m|mtr|metre|metres|meter|meters", 'm', 0},
    {"lb|lbs|pound|pounds", '#', 0},
};

static const struct import_unit *import_unit(const char *name)
{
    for (size_t i = 0; i < sizeof import_units / sizeof import_units[0]; i++) {
        if (schema_listed(import_units[i].names, name)) {
            return &import_units[i];
        }
    }
    return NULL;
}

static bool import_is_plural(const char *plural, const char *unit)
{
    const size_t size = strlen(unit);
    return size > 0 && strlen(plural) > size &&
           schema_same_name(slice_of(plural, size), unit) &&
           schema_listed("s|es", plural + size);
}

/* The power of ten that turns one unit into another; false if there is none. */
static bool import_conversion(const char *from, const char *to, int *out_power)
{
    const struct import_unit *a = import_unit(from), *b = import_unit(to);
    bool related = a != NULL && b != NULL && a->measure == b->measure;
    *out_power = related ? a->power - b->power : 0;
    return related || schema_same_name(slice_from_string(from), to) ||
           import_is_plural(from, to) || import_is_plural(to, from);
}

/* False if the result is no whole number, or too large. */
static bool import_scale(const struct souk_money *amount, int power, int64_t *out_steps)
{
    struct souk_money steps = *amount;
    bool whole = text_money_shift(&steps, power) && steps.nanos == 0;
    *out_steps = steps.units;
    return whole;
}

/* The unit of a cell such as "2.5 kg"; NULL if it has none. */
static const char *import_own_unit(const char *text)
{
    size_t size = strlen(text);
    while (size > 0 && isalpha((unsigned char)text[size - 1])) {
        size--;
    }
    return size > 0 && text[size] != '\0' && text[size - 1] != '/' ? text + size : NULL;
}

static const char *import_stated_unit(struct row *row, const char *field)
{
    const char *text = row_value(row, field);
    const char *own = text != NULL ? import_own_unit(text) : NULL;
    return own != NULL || text == NULL ? own : row_value(row, "unit");
}

/* Whether a unit says more than the bare number. */
static bool import_unit_matters(const char *unit)
{
    return unit != NULL && !schema_listed(SCHEMA_EACH "|1", unit);
}

/* For a unit that cannot be converted. A pack is most likely what a SKU without a unit counts, but may hold several
 * of a SKU that has one. A carton or a dozen may do so for either. Returns false if the row is bad. */
static bool import_unit_unmatched(const struct import_rules *rules, struct row *row,
                                  const char *unit, bool sku_has_unit)
{
    static const char multiples[] =
        " case| cs | carton| karton| ctn | pallet| palette| pal | plt | dozen| doz | dz "
        "| gross |"
        " crate| hundred| thousand| pcs | pieces | x | of ";
    char words[SCHEMA_WORDS_BYTES];
    if (!import_unit_matters(unit)) {
        return true;
    }
    schema_words(unit, words);
    if (!rules->offline && !rules->unit_unknown &&
        (schema_mentions(words, multiples) ||
         (sku_has_unit && schema_mentions(words, " box| bx |pack|pk ")) ||
         unit[strspn(unit, "0123456789")] == '\0')) {
        return row_bad(row, "unit",
                       "'%.16s' may hold several of the SKU, which has no such unit; "
                       "convert the row, or --ignore the column if the SKU is one %.16s",
                       unit, unit);
    }
    row_warn(
        row,
        "the catalogue has no such unit for the SKU, so the number is counted as it is");
    return true;
}

/* The [unit, exponent] of the SKU that the row's numbers count; NULL if it has none. */
static const json_t *import_sku_unit(const struct import_rules *rules, struct row *row)
{
    const char *sku_id =
        rules->units != NULL
            ? row_value(row, rules->kind == IMPORT_KITS ? "part" : "sku_id")
            : NULL;
    const json_t *sku = sku_id != NULL ? json_object_get(rules->units, sku_id) : NULL;
    return json_is_array(sku) ? sku : NULL;
}

/* Finds the power of ten that turns `unit` into the SKU's steps. Returns false if there is none, and marks the
 * row as bad unless its numbers can stand as they are. */
static bool import_unit_power(const struct import_rules *rules, struct row *row,
                              const char *unit, int *out_power)
{
    const json_t *sku = import_sku_unit(rules, row);
    const char *counted = json_string_value(json_array_get(sku, 0));
    int exponent = (int)json_integer_value(json_array_get(sku, 1));
    if (counted != NULL && import_conversion(unit, counted, out_power)) {
        *out_power += exponent;
        return true;
    }
    if (counted != NULL && (exponent > 0 || import_unit(counted) != NULL)) {
        return row_bad(row, "unit", "'%.16s' cannot be converted to the SKU's '%.16s'",
                       unit, counted);
    }
    (void)import_unit_unmatched(rules, row, unit, counted != NULL);
    return false;
}

bool import_price_unit(struct import_rules *rules, struct row *row,
                       struct souk_import_list_price *price)
{
    const char *unit = row_value(row, "unit");
    int power = 0;
    rules->units_wanted = rules->units_wanted || import_unit_matters(unit);
    if (!import_unit_matters(unit) || !import_unit_power(rules, row, unit, &power)) {
        return !row->bad && row_number(row, "min_quantity", 0, &price->min_quantity);
    }
    if (!text_money_shift(&price->price, -power) ||
        !text_money_shift(&price->cost, -power)) {
        return row_bad(
            row, "price",
            "per counted step, it is too large or has more than nine decimals");
    }
    if (power != 0) {
        row_warn(
            row,
            "the price is converted from the row's unit to one counted step of the SKU");
    }
    return import_quantity(rules, row, "min_quantity", 0, &price->min_quantity);
}

static bool import_steps(struct row *row, const char *field, const json_t *sku,
                         int64_t least, int64_t *out_steps)
{
    char warning[WARNING_BYTES];
    const char *unit = json_string_value(json_array_get(sku, 0));
    int exponent = (int)json_integer_value(json_array_get(sku, 1));
    if (exponent == 0 || row_has_column(row, "held")) {
        return row_number(row, field, least, out_steps);
    }
    if (!row_number(row, field, least, out_steps)) {
        return row_bad(
            row, field,
            "the SKU is counted in steps of 1e-%d %.16s; give a whole number of "
            "them, or name the file's unit with --set unit=%.16s",
            exponent, unit, unit);
    }
    if (strcmp(field, "on_hand") == 0 || strcmp(field, "quantity") == 0) {
        snprintf(
            warning, sizeof warning,
            "the quantity counts steps of 0.%.*s1 %.16s; if the file is in %.16s, pass "
            "--set unit=%.16s",
            exponent - 1, "00000000", unit, unit, unit);
        row_warn(row, warning);
    }
    return true;
}

bool import_quantity(struct import_rules *rules, struct row *row, const char *field,
                     int64_t least, int64_t *out_steps)
{
    const char *text = row_value(row, field);
    if (text == NULL) {
        return true;
    }
    const char *own = import_own_unit(text);
    const char *unit = import_stated_unit(row, field);
    const json_t *sku = import_sku_unit(rules, row);
    int power = 0;
    struct souk_money amount = {.units = 0};
    rules->units_wanted = rules->units_wanted || unit != NULL;
    if (unit == NULL && sku != NULL) {
        return import_steps(row, field, sku, least, out_steps);
    }
    if (unit == NULL || !import_unit_power(rules, row, unit, &power)) {
        return !row->bad && row_number(row, field, least, out_steps);
    }
    if (own != NULL) {
        row_set(row, field, row_trim(row->scratch, slice_of(text, (size_t)(own - text))));
    }
    row->tolerated = true;
    if (power == 0) {
        return row_number(row, field, least, out_steps);
    }
    if (!row_amount(row, field, &amount)) {
        return false;
    }
    if (!import_scale(&amount, power, out_steps) || *out_steps < least) {
        return row_unwanted(row, field, "a whole number of the SKU's counted steps");
    }
    char shown[IMPORT_STEPS_BYTES]; /* by a dry run */
    snprintf(shown, sizeof shown, "%" PRId64 " steps", *out_steps);
    row_set(row, field, arena_string(row->scratch, shown));
    return true;
}

/* Asks for a SKU's unit once; null stands for none. An unknown SKU may yet be created. */
static bool import_unit_fetch(struct import_rules *rules, struct souk_client *client,
                              const struct souk_call_options *options, const char *sku_id,
                              struct souk_error *error)
{
    const struct souk_sku_get_request request = {.sku_id = sku_id};
    struct souk_sku_get_reply *reply = NULL;
    rules->units = rules->units != NULL ? rules->units : json_object();
    if (json_object_get(rules->units, sku_id) != NULL) {
        return true;
    }
    if (json_object_size(rules->units) == IMPORT_ITEMS_MAX) {
        json_object_clear(rules->units);
    }
    enum souk_code code = souk_sku_get(client, &request, options, &reply, error);
    if (code == SOUK_OK) {
        rules->units_wanted = true;
        json_object_set_new(rules->units, sku_id, json_null());
        import_catalog_note(rules, &reply->sku);
        souk_reply_free(reply);
    } else if (code == SOUK_NOT_FOUND) {
        souk_error_clear(error);
    }
    return code == SOUK_OK || code == SOUK_NOT_FOUND;
}

bool import_movement_steps(struct import_rules *rules, struct souk_client *client,
                           const struct souk_call_options *options, struct row *row,
                           struct souk_error *error)
{
    const char *field = row_value(row, "delta") != NULL     ? "delta"
                        : row_value(row, "counted") != NULL ? "counted"
                                                            : "quantity";
    bool priced = rules->kind == IMPORT_PRICES;
    const char *unit = priced ? row_value(row, "unit") : import_stated_unit(row, field);
    const char *sku_id = row_value(row, "sku_id");
    char number[IMPORT_STEPS_BYTES];
    int64_t steps = 0;
    rules->unit_unknown = false;
    if (unit == NULL || (priced && !import_unit_matters(unit)) || sku_id == NULL ||
        !identifier_valid(slice_from_string(sku_id))) {
        return true;
    }
    if (!import_unit_fetch(rules, client, options, sku_id, error)) {
        return false;
    }
    const json_t *sku = json_object_get(rules->units, sku_id);
    rules->unit_unknown = sku == NULL && import_unit_matters(unit);
    if (priced) {
        return true;
    }
    if (!json_is_array(sku)) {
        (void)import_unit_unmatched(rules, row, unit, false);
    } else if (import_quantity(rules, row, field, INT64_MIN, &steps)) {
        snprintf(number, sizeof number, "%" PRId64, steps);
        row_set(row, field, arena_string(row->scratch, number));
    }
    return true;
}
