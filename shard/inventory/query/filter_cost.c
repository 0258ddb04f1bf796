/* SPDX-License-Identifier: Apache-2.0 */
/* How long filters can take, so that their users can slice the work or leave the shard's loop. */
#include "shard/inventory/query/filter.h"
#include "shard/inventory/sku_lists.h"

enum {
    COST_ENTRIES_PER_UNIT = 4,
    COST_SEARCHED_BYTES_PER_UNIT = 16,
};

/* Every test has a comparator. Counting those inside quotes too only raises the bound. */
void filter_cost_add(struct filter_cost *cost, struct slice text)
{
    const struct slice field = slice_from_string("attributes.");
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        cost->attributes |=
            byte == '.' && i + 1 >= field.size &&
            slice_equal(slice_of(text.data + i + 1 - field.size, field.size), field);
        cost->tests += byte == ':' || byte == '=' || byte == '<' || byte == '>';
        cost->searches += byte == ':';
    }
}

uint64_t filter_work(struct filter_cost cost, size_t entries, size_t text_bytes)
{
    return cost.tests * (1 + (uint64_t)entries / COST_ENTRIES_PER_UNIT) +
           cost.searches * ((uint64_t)text_bytes / COST_SEARCHED_BYTES_PER_UNIT);
}

static size_t longest_text(const struct inventory_attribute *attributes, uint32_t count,
                           size_t longest)
{
    for (uint32_t i = 0; i < count; i++) {
        longest = attributes[i].text.size > longest ? attributes[i].text.size : longest;
    }
    return longest;
}

uint64_t filter_sku_work(struct filter_cost cost, const struct inventory_sku *sku)
{
    size_t longest = sku->name.size > sku->brand.size ? sku->name.size : sku->brand.size;
    if (cost.searches > 0) {
        longest = sku->sku_id.size > longest ? sku->sku_id.size : longest;
        longest = longest_text(sku->attributes, sku->attribute_count, longest);
        longest = longest_text(sku->options, sku->option_count, longest);
        for (uint32_t i = 0; i < sku->attribute_list_count; i++) {
            for (uint32_t n = 0; n < sku->attribute_lists[i].value_count; n++) {
                longest += sku->attribute_lists[i].values[n].size;
            }
        }
    }
    return filter_work(
        cost,
        (size_t)sku->attribute_count + sku->option_count + sku->category_count +
            sku_lists_value_count(sku->additional_categories,
                                  sku->additional_category_count) +
            sku_lists_value_count(sku->attribute_lists, sku->attribute_list_count),
        longest);
}
