/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a parsed filter on one SKU and its facts. */
#include "shard/base/assert.h"
#include "shard/inventory/query/filter_private.h"
#include "shard/inventory/sku_lists.h"

/* < 0, 0, > 0 */
static int filter_number_order(struct filter_number a, struct filter_number b)
{
    return a.units != b.units ? (a.units > b.units) - (a.units < b.units)
                              : (a.nanos > b.nanos) - (a.nanos < b.nanos);
}

static bool filter_ordered(enum filter_compare compare, int order)
{
    switch (compare) {
    case FILTER_EQUAL:
    case FILTER_HAS:
        return order == 0;
    case FILTER_NOT_EQUAL:
        return order != 0;
    case FILTER_LESS:
        return order < 0;
    case FILTER_LESS_EQUAL:
        return order <= 0;
    case FILTER_GREATER:
        return order > 0;
    case FILTER_GREATER_EQUAL:
        return order >= 0;
    case FILTER_PRESENT:
        return true;
    }
    UNREACHABLE();
}

/* memchr is fastest while the first byte is rare. memmem stays linear when it is not. */
static bool filter_holds(struct slice text, struct slice part)
{
    enum {
        MISSES_MAX = 4,
    };
    unsigned misses = 0;
    if (part.size == 0 || part.size > text.size) {
        return part.size == 0;
    }
    const uint8_t *end = text.data + (text.size - part.size) + 1;
    for (const uint8_t *at = text.data;
         (at = memchr(at, part.data[0], (size_t)(end - at))) != NULL; at++) {
        if (++misses > MISSES_MAX) {
            return memmem(at, (size_t)(text.data + text.size - at), part.data,
                          part.size) != NULL;
        }
        if (memcmp(at, part.data, part.size) == 0) {
            return true;
        }
    }
    return false;
}

/* Values of other kinds: not equal, without order. */
static bool filter_foreign(enum filter_compare compare)
{
    return compare == FILTER_NOT_EQUAL || compare == FILTER_PRESENT;
}

/* A number that was stored as text, as imports do. Decimals beyond the ninth are dropped. */
static bool filter_number_in_text(struct slice text, struct filter_number *out)
{
    const uint8_t *point = text.size > 0 ? memchr(text.data, '.', text.size) : NULL;
    while (point != NULL && text.data + text.size - point > FILTER_DECIMALS_MAX + 1 &&
           text.data[text.size - 1] >= '0' && text.data[text.size - 1] <= '9') {
        text.size--;
    }
    return filter_number_read(text, out);
}

static bool filter_text(const struct filter *test, struct slice text)
{
    struct filter_number number;
    if (test->compare == FILTER_HAS) {
        return filter_holds(text, test->value.text);
    }
    if ((test->value.is_number || test->value.is_flag) && test->compare >= FILTER_LESS) {
        return test->value.is_number && filter_number_in_text(text, &number) &&
               filter_ordered(test->compare,
                              filter_number_order(number, test->value.number));
    }
    return filter_ordered(test->compare, slice_compare(text, test->value.text));
}

/* A field that is empty is not there. */
static bool filter_field_text(const struct filter *test, struct slice text)
{
    if (test->compare == FILTER_PRESENT || text.size == 0) {
        return text.size > 0;
    }
    return test->compare == FILTER_HAS
               ? filter_holds(text, test->value.text)
               : filter_ordered(test->compare, slice_compare(text, test->value.text));
}

static bool filter_number(const struct filter *test, struct filter_number number)
{
    return test->value.is_number
               ? filter_ordered(test->compare,
                                filter_number_order(number, test->value.number))
               : filter_foreign(test->compare);
}

static bool filter_flag(const struct filter *test, bool flag)
{
    if (!test->value.is_flag ||
        (test->compare >= FILTER_LESS && test->compare <= FILTER_GREATER_EQUAL)) {
        return filter_foreign(test->compare);
    }
    return filter_ordered(test->compare, (int)flag - (int)test->value.flag);
}

static bool filter_attribute(const struct filter *test,
                             const struct inventory_attribute *attributes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct inventory_attribute *attribute = &attributes[i];
        if (!slice_equal(attribute->name, test->name)) {
            continue;
        }
        switch (attribute->kind) {
        case INVENTORY_ATTRIBUTE_TEXT:
            return filter_text(test, attribute->text);
        case INVENTORY_ATTRIBUTE_NUMBER:
            return filter_number(test,
                                 (struct filter_number){.units = attribute->number});
        case INVENTORY_ATTRIBUTE_FLAG:
            return filter_flag(test, attribute->number != 0);
        }
    }
    return false;
}

static bool filter_list(const struct filter *test, const struct slice *texts,
                        uint32_t count)
{
    bool any = test->field == FILTER_CATEGORY &&
               filter_path_begins(test->value.text, texts, count);
    for (uint32_t i = 0; i < count; i++) {
        any = any || slice_equal(texts[i], test->value.text);
    }
    switch (test->compare) {
    case FILTER_EQUAL:
    case FILTER_HAS:
        return any;
    case FILTER_NOT_EQUAL:
        return count > 0 && !any;
    case FILTER_PRESENT:
        return count > 0;
    case FILTER_LESS:
    case FILTER_LESS_EQUAL:
    case FILTER_GREATER:
    case FILTER_GREATER_EQUAL:
        return false; /* a path has no order */
    }
    UNREACHABLE();
}

/* "!=" must hold for each of several values, and any other test for one. */
static bool filter_categories(const struct filter *test, const struct inventory_sku *sku)
{
    const bool each = test->compare == FILTER_NOT_EQUAL;
    bool match = false;
    for (uint32_t i = sku->category_count == 0; i <= sku->additional_category_count;
         i++) {
        const struct inventory_axis path = sku_category(sku, i);
        match = filter_list(test, path.values, path.value_count);
        if (match != each) {
            break;
        }
    }
    return match;
}

/* Likewise. The attribute's own text counts as one of the values. */
static bool filter_sku_attribute(const struct filter *test,
                                 const struct inventory_sku *sku)
{
    const struct inventory_axis *list = sku_list_find(sku, test->name);
    const bool each = test->compare == FILTER_NOT_EQUAL;
    bool match = list != NULL && sku_attribute_find(sku, test->name) == NULL
                     ? each
                     : filter_attribute(test, sku->attributes, sku->attribute_count);
    for (uint32_t i = 0; list != NULL && match == each && i < list->value_count; i++) {
        match = filter_text(test, list->values[i]);
    }
    return match;
}

static bool filter_money(const struct filter *test, const struct filter_fact *fact)
{
    for (uint32_t i = 0; i < fact->count; i++) {
        const struct inventory_money *amount = &fact->amounts[i];
        if (slice_equal(slice_from_string(amount->currency), test->name)) {
            return filter_number(test,
                                 (struct filter_number){amount->units, amount->nanos});
        }
    }
    return test->compare != FILTER_PRESENT &&
           filter_number(test, (struct filter_number){0});
}

static bool filter_fact(const struct filter *test, const struct filter_fact *fact)
{
    if (!fact->present) {
        return false;
    }
    switch (test->fact_kind) {
    case FILTER_FACT_TEXT:
        return filter_field_text(test, fact->text);
    case FILTER_FACT_NUMBER:
        return filter_number(test, (struct filter_number){fact->units, fact->nanos});
    case FILTER_FACT_FLAG:
        return filter_flag(test, fact->flag);
    case FILTER_FACT_LIST:
        return filter_list(test, fact->texts, fact->count);
    case FILTER_FACT_ATTRIBUTES:
        return filter_attribute(test, fact->attributes, fact->count);
    case FILTER_FACT_MONEY:
        return filter_money(test, fact);
    }
    UNREACHABLE();
}

int64_t filter_age_days(const struct inventory_sku *sku, int64_t now_ms)
{
    const int64_t day_ms = INT64_C(86400000),
                  age_ms = now_ms - inventory_sku_arrival_ms(sku);
    return age_ms > 0 ? age_ms / day_ms : 0;
}

static bool filter_test(const struct filter *test, const struct inventory_sku *sku,
                        const struct filter_fact *facts)
{
    switch (test->field) {
    case FILTER_SKU_ID:
        return filter_field_text(test, sku->sku_id);
    case FILTER_PRODUCT_ID:
        return filter_field_text(test, sku->product_id);
    case FILTER_NAME:
        return filter_field_text(test, sku->name);
    case FILTER_BRAND:
        return filter_field_text(test, sku->brand);
    case FILTER_CATEGORY:
        return filter_categories(test, sku);
    case FILTER_CURRENCY:
        return filter_field_text(test, slice_from_string(sku->price.currency));
    case FILTER_PRICE:
        if (test->compare == FILTER_PRESENT || sku->price.currency[0] == '\0') {
            return sku->price.currency[0] != '\0';
        }
        return filter_number(test,
                             (struct filter_number){sku->price.units, sku->price.nanos});
    case FILTER_ATTRIBUTE:
        return filter_sku_attribute(test, sku);
    case FILTER_OPTION:
        return filter_attribute(test, sku->options, sku->option_count);
    case FILTER_AGE:
        return filter_number(
            test, (struct filter_number){.units = filter_age_days(sku, test->now_ms)});
    case FILTER_FACT:
        ASSERT(facts != NULL);
        return filter_fact(test, &facts[test->fact]);
    }
    UNREACHABLE();
}

bool filter_match(const struct filter *filter, const struct inventory_sku *sku)
{
    return filter_match_facts(filter, sku, NULL);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
bool filter_match_facts(const struct filter *filter, const struct inventory_sku *sku,
                        const struct filter_fact *facts)
{
    bool match;
    if (filter == NULL) {
        return true;
    }
    if (filter->kind == FILTER_TEST) {
        match = filter_test(filter, sku, facts);
    } else {
        /* AND ends at the first part that fails, OR at the first that holds. */
        match = filter->kind == FILTER_AND;
        for (const struct filter *part = filter->parts;
             part != NULL && match == (filter->kind == FILTER_AND); part = part->next) {
            match = filter_match_facts(part, sku, facts);
        }
    }
    return match != filter->negated;
}
