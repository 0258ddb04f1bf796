/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/sku_index.h"

#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/inventory/facet_cache.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/term_sets.h"
#include "shard/inventory/word_index.h"

enum {
    INDEX_SCRATCH_BYTES = 2048, /* decodes a usual document without malloc */
};

struct sku_index {
    uint64_t seed;
    struct term_sets term_sets;
    struct word_index *words;
    struct facet_cache *facets;
    struct stock_cache *stock;
    struct sku_row **rows;         /* by number; number 0 is unused */
    struct sku_summary *summaries; /* likewise */
    int64_t *arrivals_ms;          /* likewise */
    size_t row_count;
    size_t row_capacity;
    roaring_bitmap_t *free_numbers;
};

struct sku_index *sku_index_new(uint64_t hash_seed)
{
    struct sku_index *index = memory_zalloc(sizeof *index);
    index->seed = hash_seed;
    term_sets_init(&index->term_sets);
    index->words = word_index_new(&index->term_sets, hash_seed);
    index->facets = memory_zalloc(sizeof *index->facets);
    index->stock = stock_cache_new();
    index->row_count = 1;
    index->free_numbers = roaring_bitmap_create();
    ASSERT(index->free_numbers != NULL);
    return index;
}

void sku_index_free(struct sku_index *index)
{
    if (index == NULL) {
        return;
    }
    word_index_free(index->words);
    term_sets_close(&index->term_sets);
    roaring_bitmap_free(index->free_numbers);
    free(index->rows);
    free(index->summaries);
    free(index->arrivals_ms);
    stock_cache_free(index->stock);
    facet_cache_close(index->facets);
    free(index->facets);
    free(index);
}

void sku_index_begin_batch(struct sku_index *index)
{
    term_sets_begin_batch(&index->term_sets);
}

void sku_index_end_batch(struct sku_index *index)
{
    term_sets_end_batch(&index->term_sets);
}

/* --- Postings ------------------------------------------------------------------------ */

/* One SKU whose terms are being added or removed. */
struct index_change {
    struct sku_index *index;
    uint32_t number;
};

static void posting_add(void *context, uint64_t term)
{
    const struct index_change *change = context;
    term_sets_add(&change->index->term_sets, term, change->number);
}

static void posting_remove(void *context, uint64_t term)
{
    const struct index_change *change = context;
    term_sets_remove(&change->index->term_sets, term, change->number);
}

/* --- Following the rows -------------------------------------------------------------- */

static void index_visit(struct sku_index *index, const struct sku_row *row,
                        const struct inventory_sku *sku, sku_term_visit *visit)
{
    struct index_change change = {.index = index, .number = row->indexed.number};
    if (sku->state == SKU_STATE_ACTIVE) {
        visit(&change, sku_term_present(index->seed, SKU_TERM_ACTIVE, (struct slice){0}));
        if (sku->tracking == SKU_TRACKING_UNTRACKED || sku->kit.size > 0) {
            visit(&change,
                  sku_term_present(index->seed, SKU_TERM_UNTRACKED, (struct slice){0}));
        }
        sku_terms_each(index->seed, sku, visit, &change);
    }
}

void sku_index_forget(struct sku_index *index, const struct sku_row *row)
{
    _Alignas(16) uint8_t block[INDEX_SCRATCH_BYTES];
    struct inventory_sku sku;
    struct arena scratch;
    if (row->indexed.number == 0) {
        return;
    }
    arena_init(&scratch, block, sizeof block, 0);
    enum status status =
        rows_sku_decode(slice_of(row->document, row->document_size), &scratch, &sku);
    ASSERT(status == STATUS_OK); /* it was decoded or encoded when it was put */
    sku.sku_id = row->node.id;
    index_visit(index, row, &sku, posting_remove);
    index->summaries[row->indexed.number].hash = 0;
    if (sku.state == SKU_STATE_ACTIVE) {
        word_index_remove(index->words, row->indexed.number, &sku);
    }
    arena_close(&scratch);
}

static void index_reserve(struct sku_index *index, size_t count)
{
    if (count > index->row_capacity) {
        memory_reserve((void **)&index->rows, &index->row_capacity, count,
                       sizeof(struct sku_row *));
        index->summaries = memory_realloc(index->summaries,
                                          index->row_capacity * sizeof *index->summaries);
        index->arrivals_ms = memory_realloc(
            index->arrivals_ms, index->row_capacity * sizeof *index->arrivals_ms);
    }
}

static uint32_t index_number_take(struct sku_index *index)
{
    if (!roaring_bitmap_is_empty(index->free_numbers)) {
        uint32_t number = roaring_bitmap_minimum(index->free_numbers);
        roaring_bitmap_remove(index->free_numbers, number);
        return number;
    }
    ASSERT(index->row_count < UINT32_MAX);
    index_reserve(index, index->row_count + 1);
    return (uint32_t)index->row_count++;
}

static void index_summarize(struct sku_index *index, const struct sku_row *row,
                            const struct inventory_sku *sku)
{
    struct sku_summary *summary = &index->summaries[row->indexed.number];
    *summary = (struct sku_summary){
        .hash = row->node.hash,
        .product = sku_term_of(index->seed, sku, SKU_TERM_PRODUCT, (struct slice){0}),
        .price_units = sku->price.units,
        .price_nanos = sku->price.nanos,
        .tie = (uint32_t)hash64(row->node.id, 0),
        .list_priced = sku->list_prices.size > 0,
        .allotted = summary->allotted,
        .kit = sku->kit.size > 0,
        .has_release = sku->release_ms != 0};
    index->arrivals_ms[row->indexed.number] = inventory_sku_arrival_ms(sku);
    memcpy(summary->currency, sku->price.currency, sizeof summary->currency);
}

void sku_index_put(struct sku_index *index, struct sku_row *row,
                   const struct inventory_sku *sku)
{
    if (row->indexed.number == 0) {
        row->indexed.number = index_number_take(index);
        index->rows[row->indexed.number] = row;
        index->summaries[row->indexed.number] = (struct sku_summary){0};
    }
    index_visit(index, row, sku, posting_add);
    if (sku->state == SKU_STATE_ACTIVE) {
        struct inventory_sku with_id = *sku;
        with_id.sku_id = row->node.id;
        word_index_add(index->words, row->indexed.number, &with_id);
        index_summarize(index, row, sku);
        facet_cache_forget(index->facets, row->indexed.number);
    }
}

static void index_visit_prices(struct index_change *change,
                               const struct inventory_sku *sku, sku_term_visit *visit)
{
    const struct inventory_sku prices = {.price = sku->price,
                                         .list_prices = sku->list_prices};
    sku_terms_each(change->index->seed, &prices, visit, change);
}

void sku_index_reprice(struct sku_index *index, const struct sku_row *row,
                       const struct inventory_sku *before,
                       const struct inventory_sku *after)
{
    struct index_change change = {.index = index, .number = row->indexed.number};
    if (after->state == SKU_STATE_ACTIVE) {
        index_visit_prices(&change, before, posting_remove);
        index_visit_prices(&change, after, posting_add);
        index_summarize(index, row, after);
    }
}

void sku_index_remove(struct sku_index *index, struct sku_row *row)
{
    ASSERT(row->indexed.stock_bound == 0);
    sku_index_forget(index, row);
    index->rows[row->indexed.number] = NULL;
    roaring_bitmap_add(index->free_numbers, row->indexed.number);
    row->indexed.number = 0;
}

static unsigned stock_band(wide units)
{
    unsigned band = 0;
    while (band < SKU_STOCK_BAND_LAST && units > SKU_STOCK_BAND_UNITS << band) {
        band++;
    }
    return band;
}

static uint64_t stock_band_term(const struct sku_index *index, unsigned band)
{
    return sku_term_number(
        sku_term_present(index->seed, SKU_TERM_STOCK_BAND, (struct slice){0}), band, 0);
}

/* Levels are rounded up to a band first, so that most changes of stock change nothing here. */
static void index_bound_stock(struct index_change *change, struct level_row *level,
                              wide units)
{
    struct sku_index_entry *entry = &level->sku->indexed;
    uint16_t bound = units > 0 ? (uint16_t)(1U << stock_band(units)) : 0;
    if (bound == level->stock_bound) {
        return;
    }
    unsigned before = stock_band((wide)entry->stock_bound * SKU_STOCK_BAND_UNITS);
    entry->stock_bound = entry->stock_bound - level->stock_bound + bound;
    level->stock_bound = bound;
    unsigned after = stock_band((wide)entry->stock_bound * SKU_STOCK_BAND_UNITS);
    if (before != after && before > 0) {
        posting_remove(change, stock_band_term(change->index, before));
    }
    if (before != after && after > 0) {
        posting_add(change, stock_band_term(change->index, after));
    }
}

uint64_t sku_index_stock_term(const struct sku_index *index, bool backorders,
                              struct slice location_id)
{
    return sku_term_text(
        sku_term_present(index->seed, backorders ? SKU_TERM_ORDERABLE : SKU_TERM_IN_STOCK,
                         (struct slice){0}),
        location_id);
}

void sku_index_level(struct sku_index *index, struct level_row *level)
{
    struct index_change change = {.index = index, .number = level->sku->indexed.number};
    bool terms_changed = false;
    if (change.number == 0) {
        return;
    }
    /* Backorders of other channels lower `available`, but not what is allotted. */
    wide available = level->allotments != NULL ? level_sound(level->buckets)
                                               : level_available(level->buckets);
    const bool has[SKU_STOCK_TERMS] = {
        available > 0, available + level->buckets[STOCK_BUCKET_BACKORDER_LIMIT] > 0};
    for (unsigned i = 0; i < SKU_STOCK_TERMS; i++) {
        if (has[i] != level->indexed[i]) {
            level->indexed[i] = has[i];
            terms_changed = true;
            (has[i] ? posting_add : posting_remove)(
                &change, sku_index_stock_term(index, i > 0, level->location->node.id));
        }
    }
    if (level->allotments != NULL) {
        index->summaries[change.number].allotted = true;
    }
    index_bound_stock(&change, level,
                      available + level->buckets[STOCK_BUCKET_BACKORDER_LIMIT]);
    stock_cache_follow(index->stock, level, terms_changed);
}

void sku_index_divide(struct sku_index *parent, const roaring_bitmap_t *upper,
                      struct sku_index *const halves[2])
{
    term_sets_divide(
        &parent->term_sets, upper,
        (struct term_sets *[]){&halves[0]->term_sets, &halves[1]->term_sets});
    for (unsigned side = 0; side < 2; side++) {
        struct sku_index *half = halves[side];
        word_index_inherit(half->words, parent->words);
        index_reserve(half, parent->row_count);
        half->row_count = parent->row_count;
        for (uint32_t number = 1; number < parent->row_count; number++) {
            const bool kept = parent->rows[number] != NULL &&
                              roaring_bitmap_contains(upper, number) == (side == 1);
            half->rows[number] = kept ? parent->rows[number] : NULL;
            half->summaries[number] =
                kept ? parent->summaries[number] : (struct sku_summary){0};
            half->arrivals_ms[number] =
                half->summaries[number].hash != 0 ? parent->arrivals_ms[number] : 0;
            if (!kept) {
                roaring_bitmap_add(half->free_numbers, number);
            }
        }
    }
}

/* --- Reading ------------------------------------------------------------------------- */

void sku_index_intersect(const struct sku_index *index, uint64_t term,
                         roaring_bitmap_t *bitmap)
{
    const struct term_set *posting = term_sets_find(&index->term_sets, term);
    if (posting != NULL && term_set_bitmap(posting) != NULL) {
        roaring_bitmap_and_inplace(bitmap, term_set_bitmap(posting));
        return;
    }
    bool kept =
        posting != NULL && roaring_bitmap_contains(bitmap, term_set_only(posting));
    roaring_bitmap_clear(bitmap);
    if (kept) {
        roaring_bitmap_add(bitmap, term_set_only(posting));
    }
}

void sku_index_unite(const struct sku_index *index, uint64_t term,
                     roaring_bitmap_t *bitmap)
{
    const struct term_set *posting = term_sets_find(&index->term_sets, term);
    if (posting != NULL && term_set_bitmap(posting) != NULL) {
        roaring_bitmap_or_inplace(bitmap, term_set_bitmap(posting));
    } else if (posting != NULL) {
        roaring_bitmap_add(bitmap, term_set_only(posting));
    }
}

void sku_index_subtract(const struct sku_index *index, uint64_t term,
                        roaring_bitmap_t *bitmap)
{
    const struct term_set *posting = term_sets_find(&index->term_sets, term);
    if (posting != NULL && term_set_bitmap(posting) != NULL) {
        roaring_bitmap_andnot_inplace(bitmap, term_set_bitmap(posting));
    } else if (posting != NULL) {
        roaring_bitmap_remove(bitmap, term_set_only(posting));
    }
}

void sku_index_unite_stocked(const struct sku_index *index, int64_t units,
                             roaring_bitmap_t *bitmap)
{
    ASSERT(units > SKU_STOCK_BAND_UNITS);
    sku_index_unite(index,
                    sku_term_present(index->seed, SKU_TERM_UNTRACKED, (struct slice){0}),
                    bitmap);
    for (unsigned band = stock_band(units); band <= SKU_STOCK_BAND_LAST; band++) {
        sku_index_unite(index, stock_band_term(index, band), bitmap);
    }
}

const struct sku_row *sku_index_row(const struct sku_index *index, uint32_t number)
{
    ASSERT(number > 0 && number < index->row_count && index->rows[number] != NULL);
    return index->rows[number];
}

struct stock_cache *sku_index_stock(const struct sku_index *index)
{
    return index->stock;
}

int64_t sku_index_arrival_ms(const struct sku_index *index, uint32_t number,
                             int64_t now_ms)
{
    const int64_t arrival_ms = index->arrivals_ms[number];
    return index->summaries[number].has_release && arrival_ms > now_ms ? INT64_MIN
                                                                       : arrival_ms;
}

struct facet_cache *sku_index_facets(const struct sku_index *index)
{
    return index->facets;
}

uint32_t sku_index_number_end(const struct sku_index *index)
{
    return (uint32_t)index->row_count;
}

uint32_t sku_index_numbers(const struct sku_index *index, uint64_t term, uint32_t *out)
{
    const struct term_set *posting = term_sets_find(&index->term_sets, term);
    if (posting == NULL) {
        return 0;
    }
    if (term_set_bitmap(posting) == NULL) {
        *out = term_set_only(posting);
        return 1;
    }
    roaring_bitmap_to_uint32_array(term_set_bitmap(posting), out);
    return (uint32_t)roaring_bitmap_get_cardinality(term_set_bitmap(posting));
}

const struct sku_summary *sku_index_summaries(const struct sku_index *index)
{
    return index->summaries;
}

const struct word_index *sku_index_words(const struct sku_index *index)
{
    return index->words;
}

uint64_t sku_index_memory_bytes(const struct sku_index *index)
{
    return term_sets_bytes(&index->term_sets) + word_index_bytes(index->words) +
           facet_cache_bytes(index->facets) + stock_cache_bytes(index->stock) +
           index->row_capacity * (sizeof(struct sku_row *) + sizeof *index->summaries +
                                  sizeof *index->arrivals_ms);
}
