/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/sku_lists.h"

const struct inventory_attribute *sku_attribute_find(const struct inventory_sku *sku,
                                                     struct slice name)
{
    for (uint32_t i = 0; i < sku->attribute_count; i++) {
        if (slice_equal(sku->attributes[i].name, name)) {
            return &sku->attributes[i];
        }
    }
    return NULL;
}

const struct inventory_axis *sku_list_find(const struct inventory_sku *sku,
                                           struct slice name)
{
    for (uint32_t i = 0; i < sku->attribute_list_count; i++) {
        if (slice_equal(sku->attribute_lists[i].name, name)) {
            return &sku->attribute_lists[i];
        }
    }
    return NULL;
}

uint32_t sku_lists_value_count(const struct inventory_axis *lists, uint32_t count)
{
    uint32_t values = 0;
    for (uint32_t i = 0; i < count; i++) {
        values += lists[i].value_count;
    }
    return values;
}

/* A client that knows only the text of the tags must be able to take a tag away. */
static bool attribute_changed(const struct inventory_sku *stored,
                              const struct inventory_sku *written, struct slice name)
{
    const struct inventory_attribute *before = sku_attribute_find(stored, name),
                                     *after = sku_attribute_find(written, name);
    if (before == NULL || after == NULL) {
        return before != after;
    }
    return before->kind != after->kind || before->number != after->number ||
           !slice_equal(before->text, after->text);
}

bool sku_lists_merge(const struct inventory_sku *stored, uint32_t mask,
                     struct arena *arena, struct inventory_sku *written)
{
    const bool replaces = mask & SKU_FIELD_LISTS && !(mask & SKU_FIELD_LIST_ENTRIES);
    written->attribute_list_count =
        mask & SKU_FIELD_LISTS ? written->attribute_list_count : 0;
    const size_t most =
        (size_t)stored->attribute_list_count + written->attribute_list_count;
    if (most == 0) {
        return true;
    }
    struct inventory_axis *lists = arena_alloc(arena, most * sizeof *lists);
    uint32_t count = 0;
    for (uint32_t i = 0; !replaces && i < stored->attribute_list_count; i++) {
        const struct slice name = stored->attribute_lists[i].name;
        if (sku_list_find(written, name) == NULL &&
            !(mask & SKU_FIELD_ATTRIBUTES && attribute_changed(stored, written, name))) {
            lists[count++] = stored->attribute_lists[i];
        }
    }
    for (uint32_t i = 0; i < written->attribute_list_count; i++) {
        if (written->attribute_lists[i].value_count > 0) {
            lists[count++] = written->attribute_lists[i];
        }
    }
    written->attribute_lists = lists;
    written->attribute_list_count = count;
    return count <= INVENTORY_LISTS_MAX &&
           sku_lists_value_count(lists, count) <= INVENTORY_LIST_VALUES_MAX;
}
