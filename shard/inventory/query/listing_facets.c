/* SPDX-License-Identifier: Apache-2.0 */
/* Counts a facet from the bitmaps of the filter: it reads the value of the first match that is not yet counted,
 * and counts all matches with that value's term. So it reads one row for each value. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/inventory/query/listing_private.h"

enum {
    NUMBERS_PER_WORK = 8,
    VALUE_WORK = 10,
};

void listing_facets_begin(struct listing_slice *slice)
{
    struct arena *arena = slice->run->arena;
    uint32_t end = sku_index_number_end(slice->inventory->index);
    slice->run->facets =
        (struct listing_facets){.matched = arena_zalloc(arena, end),
                                .pending = arena_alloc(arena, end),
                                .product_of = arena_alloc(arena, end * sizeof(uint32_t)),
                                .number_end = end};
}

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

static void value_name(struct listing_value *value, struct listing_field facet,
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
    struct slice *texts = arena_alloc(arena, count * sizeof *texts);
    value->texts = texts;
    for (uint32_t i = 0; i < count; i++) {
        bool counted = all[i].size > 0 && all[i].size <= LISTING_VALUE_BYTES_MAX;
        for (uint32_t before = 0; before < i; before++) {
            counted = counted && !slice_equal(all[before], all[i]);
        }
        if (counted) {
            texts[value->text_count++] = arena_slice(arena, all[i]);
        }
    }
}

/* Moves the pending matches that have the term to `numbers`, and returns their count. */
static uint32_t pending_take(struct listing_slice *slice, uint64_t term,
                             uint32_t *numbers)
{
    uint8_t *pending = slice->run->facets.pending;
    uint32_t count = sku_index_numbers(slice->inventory->index, term, numbers), taken = 0;
    for (uint32_t i = 0, end = slice->run->facets.number_end;
         i < count && numbers[i] < end; i++) {
        uint32_t number = numbers[i];
        numbers[taken] = number;
        taken += pending[number];
        pending[number] = 0;
    }
    slice->scan.work += VALUE_WORK + (count + taken) / NUMBERS_PER_WORK;
    return taken;
}

static struct listing_value *value_add(struct listing_run *run, uint32_t *numbers,
                                       uint32_t count)
{
    struct listing_facets *facets = &run->facets;
    struct listing_value value = {.facet = facets->current};
    const uint32_t index = run->page.value_count++;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t product = facets->product_of[numbers[i]];
        if (product >= LISTING_PRODUCTS_MAX) {
            value.singles++;
            continue;
        }
        numbers[value.product_count] = product;
        value.product_count += facets->last_value[product] != index + 1;
        facets->last_value[product] = index + 1;
    }
    value.products =
        arena_copy(run->arena, numbers, value.product_count * sizeof *numbers);
    if ((index & (index - 1)) == 0) {
        struct listing_value *grown =
            arena_alloc(run->arena, (2 * (size_t)index + 1) * sizeof value);
        run->page.values =
            index > 0 ? memcpy(grown, run->page.values, index * sizeof value) : grown;
    }
    run->page.values[index] = value;
    return &run->page.values[index];
}

static void facet_count_like(struct listing_slice *slice, uint32_t number,
                             uint32_t *numbers)
{
    struct listing_run *run = slice->run;
    const struct listing_field facet = slice->query->facets[run->facets.current];
    const uint64_t seed = slice->inventory->options.hash_seed;
    struct inventory_sku sku;
    row_scan_decode(&slice->scan, sku_index_row(slice->inventory->index, number), &sku);
    uint64_t term = sku_term_of(seed, &sku, facet.field, facet.name);
    if (term != 0) {
        struct listing_value *value =
            value_add(run, numbers, pending_take(slice, term, numbers));
        value_name(value, facet, &sku, run->arena);
        run->facets.texts += value->text_count > 0 ? value->text_count : 1;
        return;
    }
    /* Only the matches that have the field stay pending. */
    uint32_t count =
        pending_take(slice, sku_term_present(seed, facet.field, facet.name), numbers);
    memset(run->facets.pending, 0, run->facets.number_end);
    for (uint32_t i = 0; i < count; i++) {
        run->facets.pending[numbers[i]] = 1;
    }
}

void listing_facets_count(struct listing_slice *slice, uint64_t work_max)
{
    const struct sku_index *index = slice->inventory->index;
    struct listing_run *run = slice->run;
    struct listing_facets *facets = &run->facets;
    uint32_t *numbers = memory_alloc(sku_index_number_end(index) * sizeof *numbers);
    if (facets->last_value == NULL) {
        facets->last_value = arena_zalloc(run->arena, (run->products.count + 1) *
                                                          sizeof *facets->last_value);
    }
    while (facets->current < slice->query->facet_count && slice->scan.work < work_max) {
        if (facets->next_number == 0) {
            memcpy(facets->pending, facets->matched, facets->number_end);
        }
        const uint8_t *next = memchr(facets->pending + facets->next_number, 1,
                                     facets->number_end - facets->next_number);
        if (next == NULL || facets->texts >= LISTING_VALUES_MAX) {
            run->page.approximate |= next != NULL;
            facets->current++;
            facets->next_number = facets->texts = 0;
            continue;
        }
        uint32_t number = (uint32_t)(next - facets->pending);
        facets->next_number = number + 1;
        if (sku_index_summaries(index)[number].hash != 0) {
            facet_count_like(slice, number, numbers);
        }
    }
    free(numbers);
}
