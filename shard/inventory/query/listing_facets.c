/* SPDX-License-Identifier: Apache-2.0 */
/* Counts a facet. Where the cache lacks a match's value, its row is read, and the filter's bitmap of that value
 * fills in all other SKUs that have it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/buffer.h"
#include "shard/inventory/facet_cache.h"
#include "shard/inventory/query/listing_private.h"

enum {
    NUMBERS_PER_WORK = 8,
    VALUE_WORK = 10,
};

void listing_facets_reserve(struct listing_slice *slice)
{
    struct listing_run *run = slice->run;
    struct listing_facets *facets = &run->facets;
    if (slice->query->facet_count > 0 &&
        facets->count + run->batch.count > facets->capacity) {
        facets->capacity = facets->count + run->batch.count + run->batch.remaining;
        struct facet_member *grown =
            arena_alloc(run->arena, facets->capacity * sizeof *grown);
        facets->members = facets->count > 0 ? memcpy(grown, facets->members,
                                                     facets->count * sizeof *grown)
                                            : grown;
    }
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
        bool counted = all[i].size > 0 && all[i].size <= LISTING_VALUE_BYTES_MAX;
        if (counted) {
            buffer_append(out, &(uint8_t){(uint8_t)(all[i].size - 1)}, 1);
            buffer_append_slice(out, all[i]);
        }
    }
}

static void column_learn(struct listing_slice *slice, struct facet_column *column,
                         uint32_t number, uint32_t *numbers)
{
    const struct sku_index *index = slice->inventory->index;
    const struct listing_field facet = slice->query->facets[slice->run->page.facet_count];
    struct inventory_sku sku;
    struct buffer texts = {0};
    row_scan_decode(&slice->scan, sku_index_row(index, number), &sku);
    uint64_t term =
        sku_term_of(slice->inventory->options.hash_seed, &sku, facet.field, facet.name);
    uint32_t count = sku_index_numbers(index, term != 0 ? term : column->field, numbers);
    slice->scan.work += VALUE_WORK + count / NUMBERS_PER_WORK;
    if (term == 0) {
        for (uint32_t each = 0, at = 0, end = sku_index_number_end(index); each < end;
             each++) {
            bool present = at < count && numbers[at] == each;
            column->ids[each] = present ? column->ids[each] : (uint16_t)FACET_ABSENT;
            at += present;
        }
        return;
    }
    value_name(&texts, facet, &sku, &slice->scan.scratch);
    const uint16_t id = facet_column_add(column, term, buffer_slice(&texts));
    for (uint32_t i = 0; i < count; i++) {
        column->ids[numbers[i]] = id;
    }
    buffer_close(&texts);
}

/* False: it must be called again. Writes come between slices, so each call begins with the first match. */
static bool column_complete(struct listing_slice *slice, struct facet_column *column,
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
        if (facets->rows_read++ == 2 * LISTING_VALUES_MAX) {
            slice->run->page.approximate = true;
            break;
        }
        uint32_t known = column->terms.count;
        numbers = numbers != NULL
                      ? numbers
                      : memory_alloc(sku_index_number_end(index) * sizeof *numbers);
        column_learn(slice, column, number, numbers);
        complete = slice->scan.work < work_max && column->terms.count >= known;
    }
    free(numbers);
    return complete;
}

/* By the id of a value. */
struct value_tally {
    uint32_t counts[2]; /* of the matches with a product, and of the singles */
    uint32_t end;       /* of its products so far */
};

/* Appends packed texts, each once. */
static void texts_append_distinct(struct buffer *out, struct slice texts)
{
    for (size_t at = 0; at < texts.size; at += texts.data[at] + 2U) {
        const struct slice text = slice_of(texts.data + at, texts.data[at] + 2U);
        size_t first = 0;
        while (first < at && memcmp(texts.data + first, text.data, text.size) != 0) {
            first += texts.data[first] + 2U;
        }
        if (first == at) {
            buffer_append_slice(out, text);
        }
    }
}

/* Drops the repeats among each value's products, and the values without matches. */
static void facet_pack(struct listing_run *run, const struct facet_column *column,
                       const struct value_tally *tallies, uint32_t *products,
                       bool whole_paths)
{
    struct listing_value *values =
        arena_alloc(run->arena, (column->terms.count + 1) * sizeof *values);
    uint16_t *last_id =
        arena_zalloc(run->arena, (run->products.count + 1) * sizeof *last_id);
    struct listing_facet facet = {.values = values, .products = products};
    struct buffer texts = {0};
    for (uint32_t index = 0; index < column->terms.count; index++) {
        const uint16_t id = (uint16_t)(FACET_FIRST_VALUE + index);
        const struct value_tally tally = tallies[id];
        const uint32_t first = facet.product_count;
        if (tally.counts[0] + tally.counts[1] == 0) {
            continue;
        }
        for (uint32_t i = tally.end - tally.counts[0]; i < tally.end; i++) {
            uint32_t product = products[i];
            products[facet.product_count] = product;
            facet.product_count += last_id[product] != id;
            last_id[product] = id;
        }
        const size_t before = texts.size;
        (whole_paths ? buffer_append_slice : texts_append_distinct)(&texts,
                                                                    column->texts[index]);
        values[facet.value_count++] =
            (struct listing_value){tally.counts[1], facet.product_count - first,
                                   (uint32_t)(texts.size - before)};
    }
    facet.texts = arena_slice(run->arena, buffer_slice(&texts));
    buffer_close(&texts);
    run->page.facets[run->page.facet_count++] = facet;
}

/* A counting sort of the products by value. */
void listing_facets_count(struct listing_slice *slice, uint64_t work_max)
{
    const struct sku_index *index = slice->inventory->index;
    struct listing_run *run = slice->run;
    const struct listing_field facet = slice->query->facets[run->page.facet_count];
    if (facet.field == SKU_TERM_PRICE) {
        run->page.facets[run->page.facet_count++] = (struct listing_facet){0};
        return;
    }
    struct facet_column *column = facet_cache_column(
        sku_index_facets(index),
        sku_term_present(slice->inventory->options.hash_seed, facet.field, facet.name),
        sku_index_number_end(index));
    if (!column_complete(slice, column, work_max)) {
        return;
    }
    const struct facet_member *members = run->facets.members;
    const uint32_t count = run->facets.count,
                   id_end = FACET_FIRST_VALUE + column->terms.count;
    struct value_tally *tallies = arena_zalloc(run->arena, id_end * sizeof *tallies);
    uint32_t end = 0;
    for (uint32_t i = 0; i < count; i++) {
        tallies[column->ids[members[i].number]]
            .counts[members[i].product >= LISTING_PRODUCTS_MAX]++;
    }
    for (uint32_t id = 0; id < id_end; id++) {
        tallies[id].end = end;
        end += tallies[id].counts[0] +
               1; /* singles are written to the spare place, which saves a branch */
    }
    uint32_t *products = arena_alloc(run->arena, end * sizeof *products);
    for (uint32_t i = 0; run->products.count > 0 && i < count; i++) {
        struct value_tally *tally = &tallies[column->ids[members[i].number]];
        products[tally->end] = members[i].product;
        tally->end += members[i].product < LISTING_PRODUCTS_MAX;
    }
    facet_pack(run, column, tallies, products, facet.next_level);
    run->facets.rows_read = 0;
    slice->scan.work += id_end + count / 2;
}
