/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/sku_term.h"

#include "shard/base/hash.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/sku_lists.h"

/* Keep values of different kinds apart. */
enum {
    TERM_SALT_TEXT = 1,
    TERM_SALT_NUMBER = 2,
    TERM_SALT_FLAG = 3,
    TERM_SALT_LIST = 4,
};

enum {
    TERM_TRIGRAMS = 4096,
    BAND_PARTS = 16, /* of a unit */
    BAND_PART_NANOS = 1000000000 / BAND_PARTS,
};

static uint64_t term_nonzero(uint64_t hash)
{
    return hash != 0 ? hash : 1;
}

uint64_t sku_term_present(uint64_t seed, enum sku_term_field field, struct slice name)
{
    uint64_t hash = hash_mix(seed + field);
    return term_nonzero(name.size > 0 ? hash64(name, hash) : hash);
}

uint64_t sku_term_text(uint64_t present, struct slice text)
{
    return term_nonzero(hash64(text, present + TERM_SALT_TEXT));
}

uint64_t sku_term_number(uint64_t present, int64_t units, int32_t nanos)
{
    uint64_t hash = hash_mix(hash_mix(present + TERM_SALT_NUMBER) ^ (uint64_t)units);
    return term_nonzero(hash_mix(hash ^ (uint32_t)nanos));
}

uint64_t sku_term_flag(uint64_t present, bool flag)
{
    return term_nonzero(hash_mix(hash_mix(present + TERM_SALT_FLAG) ^ flag));
}

uint64_t sku_term_trigram(uint64_t present, const uint8_t bytes[static SKU_TRIGRAM_BYTES])
{
    uint64_t trigram = (uint64_t)bytes[0] << 16 | (uint64_t)bytes[1] << 8 | bytes[2];
    return term_nonzero(
        hash_mix(present + 1 + hash_mix(present ^ trigram) % TERM_TRIGRAMS));
}

uint32_t sku_price_band(int64_t units, int32_t nanos)
{
    if (units < 0 || nanos < 0) {
        return 0;
    }
    uint64_t parts = (uint64_t)(units < UINT32_MAX ? units : UINT32_MAX) * BAND_PARTS +
                     (uint64_t)(nanos / BAND_PART_NANOS);
    if (parts < 2) {
        return (uint32_t)parts;
    }
    uint32_t power = 63U - (uint32_t)__builtin_clzll(parts);
    uint32_t band = 2 * power + (uint32_t)(parts >> (power - 1) & 1);
    return band < SKU_PRICE_BANDS ? band : SKU_PRICE_BANDS - 1;
}

static uint64_t term_attribute(uint64_t present,
                               const struct inventory_attribute *attribute)
{
    if (attribute->kind == INVENTORY_ATTRIBUTE_TEXT) {
        return sku_term_text(present, attribute->text);
    }
    return attribute->kind == INVENTORY_ATTRIBUTE_NUMBER
               ? sku_term_number(present, attribute->number, 0)
               : sku_term_flag(present, attribute->number != 0);
}

static uint64_t term_named(uint64_t present, const struct inventory_attribute *attributes,
                           uint32_t count, struct slice name)
{
    for (uint32_t i = 0; i < count; i++) {
        if (slice_equal(attributes[i].name, name)) {
            return term_attribute(present, &attributes[i]);
        }
    }
    return 0;
}

static uint64_t term_optional(uint64_t present, struct slice text)
{
    return text.size > 0 ? sku_term_text(present, text) : 0;
}

static uint64_t term_path(uint64_t present, const struct inventory_sku *sku)
{
    uint64_t term = present;
    for (uint32_t i = 0; i < sku->category_count; i++) {
        term = sku_term_text(term, sku->categories[i]);
    }
    return sku->category_count > 0 ? term : 0;
}

uint64_t sku_term_has_list(uint64_t present)
{
    return term_nonzero(hash_mix(present + TERM_SALT_LIST));
}

static uint64_t term_list(uint64_t term, struct inventory_axis list)
{
    term = sku_term_has_list(term);
    for (uint32_t i = 0; i < list.value_count; i++) {
        term = sku_term_text(term, list.values[i]);
    }
    return term;
}

uint64_t sku_term_of_list(uint64_t present, const struct inventory_sku *sku,
                          enum sku_term_field field, struct slice name)
{
    if (field == SKU_TERM_CATEGORY_PATH && sku->additional_category_count > 0) {
        uint64_t term = present;
        for (uint32_t i = 0; i <= sku->additional_category_count; i++) {
            term = term_list(term, sku_category(sku, i));
        }
        return term;
    }
    const struct inventory_axis *list =
        field == SKU_TERM_ATTRIBUTE ? sku_list_find(sku, name) : NULL;
    return list != NULL ? term_list(present, *list) : 0;
}

uint64_t sku_term_of(uint64_t seed, const struct inventory_sku *sku,
                     enum sku_term_field field, struct slice name)
{
    uint64_t present = sku_term_present(seed, field, name);
    switch (field) {
    case SKU_TERM_PRODUCT:
        return term_optional(present, sku->product_id);
    case SKU_TERM_NAME:
        return term_optional(present, sku->name);
    case SKU_TERM_BRAND:
        return term_optional(present, sku->brand);
    case SKU_TERM_CATEGORY_PATH:
        return term_path(present, sku);
    case SKU_TERM_PRICE:
        return sku->price.currency[0] != '\0'
                   ? sku_term_number(present, sku->price.units, sku->price.nanos)
                   : 0;
    case SKU_TERM_PRICE_BAND:
        return sku->price.currency[0] != '\0'
                   ? sku_term_number(
                         present, sku_price_band(sku->price.units, sku->price.nanos), 0)
                   : 0;
    case SKU_TERM_CURRENCY:
        return term_optional(present, slice_from_string(sku->price.currency));
    case SKU_TERM_ATTRIBUTE: {
        const uint64_t term =
            term_named(present, sku->attributes, sku->attribute_count, name);
        return term != 0 ? term : sku_term_of_list(present, sku, field, name);
    }
    case SKU_TERM_OPTION:
        return term_named(present, sku->options, sku->option_count, name);
    case SKU_TERM_CATEGORY:
    case SKU_TERM_ACTIVE:
    case SKU_TERM_IN_STOCK:
    case SKU_TERM_ORDERABLE:
    case SKU_TERM_UNTRACKED:
    case SKU_TERM_STOCK_BAND:
    case SKU_TERM_NAME_TRIGRAM:
    case SKU_TERM_WORD:
    case SKU_TERM_IDENTIFIER:
    case SKU_TERM_NAME_HEAD:
    case SKU_TERM_WORD_SEAM:
    case SKU_TERM_ID:
    case SKU_TERM_LIST_PRICED:
        break;
    }
    return 0;
}

static void list_price_terms(uint64_t seed, const struct inventory_sku *sku,
                             sku_term_visit *visit, void *context)
{
    const struct slice none = {0};
    struct price_entry entry;
    uint64_t bands = 0;
    for (struct slice rest = sku->list_prices; price_entry_next(&rest, &entry);) {
        bands |= (uint64_t)(entry.kind == PRICE_KIND_LIST)
                 << sku_price_band(entry.price.units, entry.price.nanos);
    }
    if (bands != 0) {
        visit(context, sku_term_present(seed, SKU_TERM_LIST_PRICED, none));
    }
    for (; bands != 0; bands &= bands - 1) {
        visit(context, sku_term_number(sku_term_present(seed, SKU_TERM_PRICE_BAND, none),
                                       __builtin_ctzll(bands), 0));
    }
}

static void category_terms(uint64_t seed, const struct inventory_sku *sku,
                           sku_term_visit *visit, void *context)
{
    const struct slice none = {0};
    const uint64_t category = sku_term_present(seed, SKU_TERM_CATEGORY, none);
    for (uint32_t n = 0; n <= sku->additional_category_count; n++) {
        const struct inventory_axis path = sku_category(sku, n);
        uint64_t beginning = category;
        for (uint32_t i = 0; i < path.value_count; i++) {
            beginning = sku_term_text(beginning, path.values[i]);
            visit(context, i == 0 ? category : beginning);
            visit(context, sku_term_text(category, path.values[i]));
        }
    }
    if (sku->additional_category_count > 0) {
        const uint64_t present = sku_term_present(seed, SKU_TERM_CATEGORY_PATH, none);
        visit(context, present);
        visit(context, sku_term_has_list(present));
        visit(context, sku_term_of_list(present, sku, SKU_TERM_CATEGORY_PATH, none));
    }
}

static void attribute_list_terms(uint64_t seed, const struct inventory_sku *sku,
                                 sku_term_visit *visit, void *context)
{
    for (uint32_t n = 0; n < sku->attribute_list_count; n++) {
        const struct inventory_axis list = sku->attribute_lists[n];
        const uint64_t present = sku_term_present(seed, SKU_TERM_ATTRIBUTE, list.name);
        visit(context, present);
        visit(context, sku_term_has_list(present));
        visit(context, term_list(present, list));
        for (uint32_t i = 0; i < list.value_count; i++) {
            visit(context, sku_term_text(present, list.values[i]));
        }
    }
}

void sku_terms_each(uint64_t seed, const struct inventory_sku *sku, sku_term_visit *visit,
                    void *context)
{
    static const enum sku_term_field single[] = {
        SKU_TERM_PRODUCT, SKU_TERM_NAME,       SKU_TERM_BRAND,   SKU_TERM_CATEGORY_PATH,
        SKU_TERM_PRICE,   SKU_TERM_PRICE_BAND, SKU_TERM_CURRENCY};
    const struct slice none = {0};

    uint64_t trigram = sku_term_present(seed, SKU_TERM_NAME_TRIGRAM, none);
    for (size_t i = 0; i + SKU_TRIGRAM_BYTES <= sku->name.size; i++) {
        visit(context, sku_term_trigram(trigram, sku->name.data + i));
    }
    for (size_t i = 0; i < sizeof single / sizeof single[0]; i++) {
        uint64_t term = sku_term_of(seed, sku, single[i], none);
        if (term != 0) {
            visit(context, sku_term_present(seed, single[i], none));
            visit(context, term);
        }
    }
    list_price_terms(seed, sku, visit, context);
    category_terms(seed, sku, visit, context);
    attribute_list_terms(seed, sku, visit, context);
    for (uint32_t i = 0; i < sku->attribute_count + sku->option_count; i++) {
        bool option = i >= sku->attribute_count;
        const struct inventory_attribute *attribute =
            option ? &sku->options[i - sku->attribute_count] : &sku->attributes[i];
        uint64_t present = sku_term_present(
            seed, option ? SKU_TERM_OPTION : SKU_TERM_ATTRIBUTE, attribute->name);
        visit(context, present);
        visit(context, term_attribute(present, attribute));
    }
}
