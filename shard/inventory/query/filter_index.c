/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a filter on the bitmaps of the SKU index. It must agree with filter_match. */
#include <roaring/roaring.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/query/filter_private.h"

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

static roaring_bitmap_t *test_candidates(const struct filter *test,
                                         const struct inventory *inventory, bool *exact)
{
    roaring_bitmap_t *bitmap = bitmap_new();
    uint64_t present = test_present(test, inventory->options.hash_seed);
    bool has_is_equal = test->field == FILTER_CATEGORY || test->field == FILTER_PRICE;
    if (test->compare == FILTER_EQUAL || (test->compare == FILTER_HAS && has_is_equal)) {
        test_equal(test, inventory, bitmap);
    } else if (test->compare == FILTER_NOT_EQUAL) {
        test_equal(test, inventory, bitmap);
        bitmap = bitmap_complement(inventory, present, bitmap);
    } else {
        sku_index_unite(inventory->index, present, bitmap);
        *exact = *exact && test->compare == FILTER_PRESENT;
    }
    return bitmap;
}

/* The recursion is bounded by FILTER_DEPTH_MAX. NOLINTNEXTLINE(misc-no-recursion) */
roaring_bitmap_t *filter_candidates(const struct filter *filter,
                                    const struct inventory *inventory, bool *exact)
{
    bool own_exact = true;
    roaring_bitmap_t *bitmap =
        filter->kind == FILTER_TEST
            ? test_candidates(filter, inventory, &own_exact)
            : filter_candidates(filter->parts, inventory, &own_exact);
    for (const struct filter *part = filter->kind == FILTER_TEST ? NULL
                                                                 : filter->parts->next;
         part != NULL; part = part->next) {
        roaring_bitmap_t *other = filter_candidates(part, inventory, &own_exact);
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
    return bitmap_complement(inventory,
                             sku_term_present(inventory->options.hash_seed,
                                              SKU_TERM_ACTIVE, (struct slice){0}),
                             bitmap);
}
