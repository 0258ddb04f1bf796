/* SPDX-License-Identifier: Apache-2.0 */
/* How facets relate to the request's filter, and the range of prices. Pure. */
#include <string.h>

#include "shard/inventory/listing.h"
#include "shard/inventory/money.h"
#include "shard/inventory/query/filter_private.h"

/* NOLINTBEGIN(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
bool listing_tests_only(const struct filter *filter, const struct listing_field *facet)
{
    static const enum sku_term_field fields[] = {
        [FILTER_PRODUCT_ID] = SKU_TERM_PRODUCT,
        [FILTER_BRAND] = SKU_TERM_BRAND,
        [FILTER_CATEGORY] = SKU_TERM_CATEGORY_PATH,
        [FILTER_PRICE] = SKU_TERM_PRICE,
        [FILTER_ATTRIBUTE] = SKU_TERM_ATTRIBUTE,
        [FILTER_OPTION] = SKU_TERM_OPTION,
        [FILTER_FACT] =
            SKU_TERM_PRICE, /* offered_price is the only fact of a request's filter */
    };
    bool only = filter->kind != FILTER_TEST ||
                (fields[filter->field] == facet->field && !facet->next_level &&
                 (facet->name.size == 0 || slice_equal(facet->name, filter->name)));
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        only = only && listing_tests_only(part, facet);
    }
    return only;
}

bool listing_has_own_term(const struct filter *filter, const struct listing_field *facet)
{
    if (filter == NULL || filter->kind != FILTER_AND || filter->negated) {
        return filter != NULL && listing_tests_only(filter, facet);
    }
    bool any = false;
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        any = any || listing_has_own_term(part, facet);
    }
    return any;
}

static bool is_category_test(const struct filter *filter)
{
    return filter->kind == FILTER_TEST && filter->field == FILTER_CATEGORY &&
           (filter->compare == FILTER_EQUAL || filter->compare == FILTER_HAS);
}

bool listing_selects_category(const struct filter *filter)
{
    if (filter == NULL || filter->negated) {
        return false;
    }
    bool selects = is_category_test(filter);
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        selects = selects || listing_selects_category(part);
    }
    return selects;
}

uint32_t listing_category_depth(const struct filter *filter, const struct slice *names,
                                uint32_t count)
{
    uint32_t deepest = 0;
    if (filter == NULL || filter->negated) {
        return 0;
    }
    const bool selects = is_category_test(filter);
    for (uint32_t depth = 1; selects && depth <= count; depth++) {
        if (slice_equal(filter->value.text, names[depth - 1]) ||
            filter_path_begins(filter->value.text, names, depth)) {
            return depth;
        }
    }
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        const uint32_t depth = listing_category_depth(part, names, count);
        deepest = depth > deepest ? depth : deepest;
    }
    return deepest;
}
/* NOLINTEND(misc-no-recursion) */

bool price_ranges_add(struct price_ranges *all, const struct inventory_money *price,
                      struct arena *arena)
{
    uint32_t at = 0;
    if (!money_given(price)) {
        return true;
    }
    if (all->ranges == NULL) {
        all->ranges = arena_alloc(arena, LISTING_CURRENCIES_MAX * sizeof *all->ranges);
    }
    while (at < all->count &&
           memcmp(all->ranges[at].min.currency, price->currency, 3) < 0) {
        at++;
    }
    struct price_range *range = &all->ranges[at];
    if (at < all->count && currency_equal(range->min.currency, price->currency)) {
        range->min = money_less(price, &range->min) ? *price : range->min;
        range->max = money_less(&range->max, price) ? *price : range->max;
        return true;
    }
    if (all->count == LISTING_CURRENCIES_MAX) {
        return false;
    }
    memmove(range + 1, range, (all->count++ - at) * sizeof *range);
    *range = (struct price_range){*price, *price};
    return true;
}
