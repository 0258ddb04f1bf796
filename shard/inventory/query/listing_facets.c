/* SPDX-License-Identifier: Apache-2.0 */
/* Counts a facet over the matches of a listing. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/buffer.h"
#include "shard/inventory/facet_cache.h"
#include "shard/inventory/query/listing_private.h"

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

/* Counts the values of the matches that have lists or, with `products`, places them. Returns the work. */
static uint64_t lists_tally(struct listing_run *run, const struct facet_column *column,
                            struct value_tally *tallies, uint32_t *products)
{
    const uint16_t *lists = (const void *)column->lists.data;
    if (column->lists.size == 0) {
        return 0;
    }
    /* Variants mostly share their list, which then counts once. */
    uint32_t *last_start = memory_zalloc((run->products.count + 1) * sizeof *last_start);
    uint64_t steps = run->facets.count;
    for (uint32_t i = 0; i < run->facets.count; i++) {
        const struct facet_member member = run->facets.members[i];
        const bool single = member.product >= LISTING_PRODUCTS_MAX;
        if (column->ids[member.number] != FACET_LIST) {
            continue;
        }
        const uint32_t start = column->list_starts[member.number];
        if (single ? products != NULL : last_start[member.product] == start + 1) {
            continue;
        }
        if (!single) {
            last_start[member.product] = start + 1;
        }
        for (const uint16_t *id = lists + start; *id != FACET_UNKNOWN; id++, steps++) {
            if (products == NULL) {
                tallies[*id].counts[single]++;
            } else {
                products[tallies[*id].end++] = member.product;
            }
        }
    }
    free(last_start);
    return steps / 4;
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
        sku_term_present(slice->inventory->options.hash_seed, facet.field,
                         facet.next_level ? slice_from_string("next") : facet.name),
        sku_index_number_end(index));
    if (!listing_column_complete(slice, column, work_max)) {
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
    slice->scan.work += lists_tally(run, column, tallies, NULL);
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
    slice->scan.work += lists_tally(run, column, tallies, products);
    facet_pack(run, column, tallies, products, facet.next_level);
    run->facets.values_read = 0;
    slice->scan.work += id_end + count / 2;
}
