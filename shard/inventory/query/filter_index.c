/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a filter on the bitmaps of the SKU index. It must agree with filter_match. */
#include <roaring/roaring.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/query/filter_private.h"
#include "shard/inventory/query/item_facts.h"

enum {
    /* Trigrams that are looked up for one substring, and for a whole filter. */
    TEST_TRIGRAMS_MAX = 8,
    FILTER_TRIGRAMS_MAX = 256,
    /* A range of prices unites many bitmaps, so a longer filter leaves it to the rows. */
    FILTER_BAND_TESTS_MAX = 16,
};

static uint64_t test_present(const struct filter *test, uint64_t seed)
{
    static const enum sku_term_field fields[] = {
        [FILTER_SKU_ID] = SKU_TERM_ACTIVE, /* every SKU has an id */
        [FILTER_PRODUCT_ID] = SKU_TERM_PRODUCT,  [FILTER_NAME] = SKU_TERM_NAME,
        [FILTER_BRAND] = SKU_TERM_BRAND,         [FILTER_CATEGORY] = SKU_TERM_CATEGORY,
        [FILTER_PRICE] = SKU_TERM_PRICE,         [FILTER_CURRENCY] = SKU_TERM_CURRENCY,
        [FILTER_ATTRIBUTE] = SKU_TERM_ATTRIBUTE, [FILTER_OPTION] = SKU_TERM_OPTION,
    };
    return sku_term_present(seed, fields[test->field], test->name);
}

/* Adds the SKUs whose field equals the value. A bare 42 or true is also its own text. */
static void test_equal(const struct filter *test, const struct inventory *inventory,
                       roaring_bitmap_t *bitmap)
{
    const struct filter_value *value = &test->value;
    uint64_t present = test_present(test, inventory->options.hash_seed);
    if (test->field == FILTER_SKU_ID) {
        const struct sku_row *row = state_sku_find(inventory, value->text);
        if (row != NULL) {
            roaring_bitmap_add(bitmap, row->indexed.number);
        }
        return;
    }
    sku_index_unite(inventory->index, sku_term_text(present, value->text), bitmap);
    if (test->field == FILTER_CATEGORY && filter_is_path(value->text)) {
        sku_index_unite(inventory->index, filter_path_term(value->text, present), bitmap);
    }
    if (value->is_number) {
        sku_index_unite(
            inventory->index,
            sku_term_number(present, value->number.units, value->number.nanos), bitmap);
    }
    if (value->is_flag) {
        sku_index_unite(inventory->index, sku_term_flag(present, value->flag), bitmap);
    }
}

static roaring_bitmap_t *bitmap_new(void)
{
    roaring_bitmap_t *bitmap = roaring_bitmap_create();
    ASSERT(bitmap != NULL);
    return bitmap;
}

/* Returns the SKUs with the term that are not in `bitmap`, and frees that. */
static roaring_bitmap_t *bitmap_complement(const struct inventory *inventory,
                                           uint64_t term, roaring_bitmap_t *bitmap)
{
    roaring_bitmap_t *rest = bitmap_new();
    sku_index_unite(inventory->index, term, rest);
    roaring_bitmap_andnot_inplace(rest, bitmap);
    roaring_bitmap_free(bitmap);
    return rest;
}

static bool test_is_equality(const struct filter *test)
{
    return (test->compare == FILTER_EQUAL && test->field != FILTER_AGE) ||
           (test->compare == FILTER_HAS &&
            (test->field == FILTER_CATEGORY || test->field == FILTER_PRICE));
}

static bool test_has_trigrams(const struct filter *test)
{
    return test->field == FILTER_NAME && test->compare == FILTER_HAS &&
           test->value.text.size >= SKU_TRIGRAM_BYTES;
}

struct planning {
    const struct inventory *inventory;
    size_t trigrams_max; /* per test */
    bool price_bands;
    bool other_currency; /* the request names one, in which a SKU may have no price */
};

/* Adds the SKUs whose names have the substring's trigrams; of a long one, its first and last
 * and some between. */
static void test_substring(const struct filter *test, const struct planning *planning,
                           roaring_bitmap_t *bitmap)
{
    const struct inventory *inventory = planning->inventory;
    uint64_t present = sku_term_present(inventory->options.hash_seed,
                                        SKU_TERM_NAME_TRIGRAM, (struct slice){0});
    const uint8_t *text = test->value.text.data;
    size_t last = test->value.text.size - SKU_TRIGRAM_BYTES;
    size_t steps = last < planning->trigrams_max ? last : planning->trigrams_max - 1;
    sku_index_unite(inventory->index, sku_term_trigram(present, text + last), bitmap);
    for (size_t i = 0; i < steps; i++) {
        sku_index_intersect(inventory->index,
                            sku_term_trigram(present, text + last * i / steps), bitmap);
    }
}

/* Adds the SKUs of every price band that the range touches. */
static void test_price_range(const struct filter *test, const struct inventory *inventory,
                             roaring_bitmap_t *bitmap)
{
    uint64_t present = sku_term_present(inventory->options.hash_seed, SKU_TERM_PRICE_BAND,
                                        (struct slice){0});
    uint32_t edge = sku_price_band(test->value.number.units, test->value.number.nanos);
    bool below = test->compare == FILTER_LESS || test->compare == FILTER_LESS_EQUAL;
    for (uint32_t band = below ? 0 : edge; band < (below ? edge + 1 : SKU_PRICE_BANDS);
         band++) {
        sku_index_unite(inventory->index, sku_term_number(present, band, 0), bitmap);
    }
}

/* Of the facts and the age, only a lower limit on the stock rules SKUs out. */
static void test_fact(const struct filter *test, const struct inventory *inventory,
                      roaring_bitmap_t *bitmap)
{
    int64_t units = test->value.number.units;
    if (test->field == FILTER_FACT && test->fact == ITEM_FACT_AVAILABLE &&
        units > SKU_STOCK_BAND_UNITS &&
        (test->compare == FILTER_GREATER || test->compare == FILTER_GREATER_EQUAL ||
         test->compare == FILTER_EQUAL)) {
        sku_index_unite_stocked(inventory->index, units, bitmap);
    } else {
        sku_index_unite(inventory->index,
                        sku_term_present(inventory->options.hash_seed, SKU_TERM_ACTIVE,
                                         (struct slice){0}),
                        bitmap);
    }
}

/* Adds the SKUs whose price may be another than the indexed one. */
static void test_list_prices(const struct planning *planning, roaring_bitmap_t *bitmap,
                             bool *exact)
{
    const struct inventory *inventory = planning->inventory;
    roaring_bitmap_t *priced = bitmap_new();
    sku_index_unite(inventory->index,
                    sku_term_present(inventory->options.hash_seed, SKU_TERM_LIST_PRICED,
                                     (struct slice){0}),
                    priced);
    *exact = *exact && !planning->other_currency && roaring_bitmap_is_empty(priced);
    roaring_bitmap_or_inplace(bitmap, priced);
    roaring_bitmap_free(priced);
}

static roaring_bitmap_t *test_candidates(const struct filter *test,
                                         const struct planning *planning, bool *exact)
{
    const struct inventory *inventory = planning->inventory;
    roaring_bitmap_t *bitmap = bitmap_new();
    if (test->field == FILTER_FACT || test->field == FILTER_AGE) {
        test_fact(test, inventory, bitmap);
        *exact = false;
        return bitmap;
    }
    uint64_t present = test_present(test, inventory->options.hash_seed);
    if (test_is_equality(test)) {
        test_equal(test, inventory, bitmap);
    } else if (test->compare == FILTER_NOT_EQUAL) {
        test_equal(test, inventory, bitmap);
        bitmap = bitmap_complement(inventory, present, bitmap);
    } else if (test_has_trigrams(test)) {
        test_substring(test, planning, bitmap);
        *exact = false;
    } else if (test->field == FILTER_PRICE && test->compare != FILTER_PRESENT &&
               planning->price_bands) {
        test_price_range(test, inventory, bitmap);
        *exact = false;
        return bitmap;
    } else {
        sku_index_unite(inventory->index, present, bitmap);
        *exact = *exact && test->compare == FILTER_PRESENT;
    }
    if (test->field == FILTER_PRICE || test->field == FILTER_CURRENCY) {
        test_list_prices(planning, bitmap, exact);
    }
    return bitmap;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
static roaring_bitmap_t *node_candidates(const struct filter *filter,
                                         const struct planning *planning, bool *exact)
{
    bool own_exact = true;
    bool test = filter->kind == FILTER_TEST;
    roaring_bitmap_t *bitmap = test
                                   ? test_candidates(filter, planning, &own_exact)
                                   : node_candidates(filter->parts, planning, &own_exact);
    for (const struct filter *part = test ? NULL : filter->parts->next; part != NULL;
         part = part->next) {
        roaring_bitmap_t *other = node_candidates(part, planning, &own_exact);
        if (filter->kind == FILTER_AND) {
            roaring_bitmap_and_inplace(bitmap, other);
        } else {
            roaring_bitmap_or_inplace(bitmap, other);
        }
        roaring_bitmap_free(other);
    }
    *exact = *exact && own_exact;
    if (!filter->negated) {
        return bitmap;
    }
    if (!own_exact) {
        roaring_bitmap_clear(bitmap); /* any of these may fail to match */
    }
    return bitmap_complement(planning->inventory,
                             sku_term_present(planning->inventory->options.hash_seed,
                                              SKU_TERM_ACTIVE, (struct slice){0}),
                             bitmap);
}

roaring_bitmap_t *filter_candidates(const struct filter *filter,
                                    const struct inventory *inventory,
                                    const struct price_scope *scope, bool *exact)
{
    uint32_t tests = filter_measure(filter).tests;
    size_t share = 1 + (FILTER_TRIGRAMS_MAX - 1) / tests;
    const struct planning planning = {
        .inventory = inventory,
        .other_currency = scope->currency[0] != '\0',
        .price_bands = tests <= FILTER_BAND_TESTS_MAX,
        .trigrams_max = share < TEST_TRIGRAMS_MAX ? share : TEST_TRIGRAMS_MAX};
    return node_candidates(filter, &planning, exact);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
struct filter_measures filter_measure(const struct filter *filter)
{
    if (filter == NULL) {
        return (struct filter_measures){0};
    }
    struct filter_measures sum = {.narrows = filter->kind == FILTER_OR};
    if (filter->kind == FILTER_TEST) {
        sum = (struct filter_measures){
            .tests = 1,
            .price = filter->field == FILTER_PRICE,
            .age = filter->field == FILTER_AGE,
            .facts = (uint64_t)(filter->field == FILTER_FACT) << filter->fact,
            .options = filter->field == FILTER_OPTION,
            .narrows = test_is_equality(filter) || test_has_trigrams(filter)};
    }
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        struct filter_measures measures = filter_measure(part);
        sum.tests += measures.tests;
        sum.price = sum.price || measures.price;
        sum.age = sum.age || measures.age;
        sum.facts |= measures.facts;
        sum.options = sum.options || measures.options;
        sum.narrows = filter->kind == FILTER_OR ? sum.narrows && measures.narrows
                                                : sum.narrows || measures.narrows;
    }
    sum.narrows = sum.narrows && !filter->negated;
    return sum;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most FILTER_DEPTH_MAX deep. */
bool filter_reads_other_attribute(const struct filter *filter, char *const *names,
                                  size_t count)
{
    if (filter == NULL) {
        return false;
    }
    bool other = filter->kind == FILTER_TEST && filter->field == FILTER_ATTRIBUTE;
    for (size_t i = 0; other && i < count; i++) {
        other = !slice_equal(filter->name, slice_from_string(names[i]));
    }
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        other = other || filter_reads_other_attribute(part, names, count);
    }
    return other;
}

/* 0 unless the test holds only where the field has exactly this text. */
static unsigned test_text_field(const struct filter *test)
{
    static const unsigned fields[FILTER_FACT + 1] = {
        [FILTER_SKU_ID] = FILTER_TEXT_SKU_ID,
        [FILTER_PRODUCT_ID] = FILTER_TEXT_PRODUCT_ID,
        [FILTER_BRAND] = FILTER_TEXT_BRAND,
        [FILTER_CATEGORY] = FILTER_TEXT_CATEGORY,
        [FILTER_ATTRIBUTE] = FILTER_TEXT_ATTRIBUTE,
    };
    bool typed =
        test->field == FILTER_ATTRIBUTE && (test->value.is_number || test->value.is_flag);
    bool path = test->field == FILTER_CATEGORY && filter_is_path(test->value.text);
    return test_is_equality(test) && !typed && !path ? fields[test->field] : 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
uint32_t filter_required_texts(const struct filter *filter, unsigned fields,
                               struct filter_text *out_texts, uint32_t count_max)
{
    uint32_t count = 0;
    if (filter == NULL || filter->negated || count_max == 0) {
        return 0;
    }
    if (filter->kind == FILTER_TEST) {
        unsigned field = test_text_field(filter) & fields;
        out_texts[0] =
            (struct filter_text){(enum filter_text_field)field, filter->value.text};
        return field != 0;
    }
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        uint32_t found =
            filter_required_texts(part, fields, out_texts + count, count_max - count);
        if ((found > 0) == (filter->kind == FILTER_AND)) {
            return found; /* one part decides an AND; an OR needs them all */
        }
        count += found;
    }
    return count;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
bool filter_fact_values(const struct filter *filter, uint32_t fact, struct buffer *values)
{
    bool equalities = true;
    if (filter->kind == FILTER_TEST && filter->field == FILTER_FACT &&
        filter->fact == fact) {
        buffer_append(values, &filter->value.text, sizeof filter->value.text);
        equalities = filter->compare == FILTER_EQUAL;
    }
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        equalities = filter_fact_values(part, fact, values) && equalities;
    }
    return equalities;
}
