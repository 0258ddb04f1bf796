/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fills a column of the facet cache. Where it lacks a match's value, the row is read, and the filter's
 * bitmap of that value fills in all other SKUs that have it.
 */
#include <inttypes.h>
#include <roaring/roaring.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/buffer.h"
#include "shard/inventory/facet_cache.h"
#include "shard/inventory/query/listing_private.h"
#include "shard/inventory/sku_lists.h"

enum {
    NUMBERS_PER_WORK = 8,
    VALUE_WORK = 10,
    LIST_BYTES_PER_VALUE =
        2048, /* so that a listing ends even if its lists overflow the column */
};

/* As a filter writes it. */
static struct slice attribute_text(const struct inventory_attribute *all, uint32_t count,
                                   struct slice name, struct arena *arena)
{
    char number[sizeof "-9223372036854775808"];
    for (uint32_t i = 0; i < count; i++) {
        if (!slice_equal(all[i].name, name)) {
            continue;
        }
        if (all[i].kind == INVENTORY_ATTRIBUTE_TEXT) {
            return all[i].text;
        }
        (void)snprintf(number, sizeof number, "%" PRId64, all[i].number);
        return arena_slice(
            arena, slice_from_string(all[i].kind == INVENTORY_ATTRIBUTE_NUMBER ? number
                                     : all[i].number != 0                      ? "true"
                                                          : "false"));
    }
    return (struct slice){0};
}

static void text_pack(struct buffer *out, struct slice text)
{
    if (text.size > 0 && text.size <= LISTING_VALUE_BYTES_MAX) {
        buffer_append(out, &(uint8_t){(uint8_t)(text.size - 1)}, 1);
        buffer_append_slice(out, text);
    }
}

static void value_name(struct buffer *out, struct listing_field facet,
                       const struct inventory_sku *sku, struct arena *arena)
{
    const bool path = facet.field == SKU_TERM_CATEGORY_PATH,
               option = facet.field == SKU_TERM_OPTION;
    const struct slice only =
        facet.field == SKU_TERM_BRAND ? sku->brand
        : facet.field == SKU_TERM_PRODUCT
            ? sku->product_id
            : attribute_text(option ? sku->options : sku->attributes,
                             option ? sku->option_count : sku->attribute_count,
                             facet.name, arena);
    const struct slice *all = path ? sku->categories : &only;
    uint32_t count = path ? sku->category_count : 1;
    for (uint32_t i = 0; i < count; i++) {
        text_pack(out, all[i]);
    }
}

/* Appends the ids of a list's values, or of a path's prefixes, to the column's run that begins at `start`. */
static void list_add(struct facet_column *column, size_t start,
                     struct inventory_axis list, bool prefixes)
{
    struct buffer texts = {0};
    for (uint32_t i = 0; i < list.value_count; i++) {
        texts.size = prefixes && i > 0 ? texts.size - 1 : 0;
        text_pack(&texts, list.values[i]);
        if (prefixes) {
            buffer_append(&texts, &(uint8_t){LISTING_PREFIX_MARK}, 1);
        }
        const uint64_t term =
            sku_term_text(sku_term_has_list(column->field), buffer_slice(&texts));
        const uint16_t id = facet_column_add(column, term, buffer_slice(&texts));
        size_t at = start * sizeof id;
        while (at < column->lists.size &&
               memcmp(column->lists.data + at, &id, sizeof id) != 0) {
            at += sizeof id;
        }
        if (at == column->lists.size) {
            buffer_append(&column->lists, &id, sizeof id);
        }
    }
    buffer_close(&texts);
}

/* Returns the start of the SKU's run of ids. */
static uint32_t column_add_list(struct facet_column *column, struct listing_field facet,
                                const struct inventory_sku *sku)
{
    const size_t start = column->lists.size / sizeof(uint16_t);
    if (facet.field == SKU_TERM_ATTRIBUTE) {
        list_add(column, start, *sku_list_find(sku, facet.name), false);
    } else {
        for (uint32_t i = 0; i <= sku->additional_category_count; i++) {
            list_add(column, start, sku_category(sku, i), facet.next_level);
        }
    }
    buffer_append(&column->lists, &(uint16_t){FACET_UNKNOWN}, sizeof(uint16_t));
    memory_reserve((void **)&column->list_starts, &column->list_start_count,
                   column->id_count, sizeof *column->list_starts);
    return (uint32_t)start;
}

/* The SKUs that have the value alone, and not within a list. */
static uint32_t numbers_with_only(const struct sku_index *index, uint64_t present,
                                  uint64_t term, uint32_t *out)
{
    roaring_bitmap_t *bitmap = roaring_bitmap_create();
    ASSERT(bitmap != NULL);
    sku_index_unite(index, term, bitmap);
    sku_index_subtract(index, sku_term_has_list(present), bitmap);
    const uint32_t count = (uint32_t)roaring_bitmap_get_cardinality(bitmap);
    roaring_bitmap_to_uint32_array(bitmap, out);
    roaring_bitmap_free(bitmap);
    return count;
}

static void column_learn(struct listing_slice *slice, struct facet_column *column,
                         uint32_t number, uint32_t *numbers)
{
    const struct sku_index *index = slice->inventory->index;
    const struct listing_field facet = slice->query->facets[slice->run->page.facet_count];
    const uint64_t seed = slice->inventory->options.hash_seed,
                   present = sku_term_present(seed, facet.field, facet.name);
    struct inventory_sku sku;
    uint32_t count = 0;
    row_scan_decode(&slice->scan, sku_index_row(index, number), &sku);
    const uint64_t list = sku_term_of_list(present, &sku, facet.field, facet.name),
                   term = sku_term_of(seed, &sku, facet.field, facet.name);
    if (list != 0) {
        const uint32_t start = column_add_list(column, facet, &sku);
        count = sku_index_numbers(index, list, numbers);
        for (uint32_t i = 0; i < count; i++) {
            column->ids[numbers[i]] = FACET_LIST;
            column->list_starts[numbers[i]] = start;
        }
        slice->scan.work += column->lists.size / sizeof(uint16_t) - start;
    } else if (term != 0) {
        struct buffer texts = {0};
        value_name(&texts, facet, &sku, &slice->scan.scratch);
        const uint16_t id = facet_column_add(column, term, buffer_slice(&texts));
        count = numbers_with_only(index, present, term, numbers);
        for (uint32_t i = 0; i < count; i++) {
            column->ids[numbers[i]] = id;
        }
        buffer_close(&texts);
    } else {
        count = sku_index_numbers(index, present, numbers);
        for (uint32_t each = 0, at = 0, end = sku_index_number_end(index); each < end;
             each++) {
            bool has = at < count && numbers[at] == each;
            column->ids[each] = has ? column->ids[each] : (uint16_t)FACET_ABSENT;
            at += has;
        }
    }
    slice->scan.work += VALUE_WORK + count / NUMBERS_PER_WORK;
}

/* Writes come between slices, so each call begins with the first match. */
bool listing_column_complete(struct listing_slice *slice, struct facet_column *column,
                             uint64_t work_max)
{
    const struct sku_index *index = slice->inventory->index;
    struct listing_facets *facets = &slice->run->facets;
    uint32_t *numbers = NULL;
    bool complete = true;
    for (uint32_t i = 0; complete && i < facets->count; i++) {
        uint32_t number = facets->members[i].number;
        if (column->ids[number] != FACET_UNKNOWN ||
            sku_index_summaries(index)[number].hash == 0) {
            continue;
        }
        /* A column that fills up meanwhile forgets the values that were read so far. */
        if (facets->values_read >= 2 * LISTING_VALUES_MAX) {
            slice->run->page.approximate = true;
            break;
        }
        const bool kept = facet_column_make_room(column);
        const uint32_t known = column->terms.count;
        const size_t list_bytes = column->lists.size;
        numbers = numbers != NULL
                      ? numbers
                      : memory_alloc(sku_index_number_end(index) * sizeof *numbers);
        column_learn(slice, column, number, numbers);
        facets->values_read += column->terms.count - known +
                               (uint32_t)(column->lists.size / LIST_BYTES_PER_VALUE -
                                          list_bytes / LIST_BYTES_PER_VALUE);
        complete = slice->scan.work < work_max && kept;
    }
    free(numbers);
    return complete;
}
