/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/sku_index.h"

#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    INDEX_SCRATCH_BYTES = 2048, /* decodes a usual document without malloc */
    INDEX_BITMAP_BYTES = 200,   /* of a small bitmap, for the memory estimate */
};

/* The SKUs with one term. Names and codes are mostly unique, so a single SKU needs no bitmap. */
struct posting {
    struct map_node node; /* its hash is the term */
    roaring_bitmap_t *bitmap;
    uint32_t only; /* while `bitmap` is NULL */
};

struct sku_index {
    uint64_t seed;
    struct map postings;
    struct sku_row **rows; /* by number; number 0 is unused */
    size_t row_count;
    size_t row_capacity;
    roaring_bitmap_t *free_numbers;
    uint64_t bitmap_count;
    uint64_t member_count;
};

struct sku_index *sku_index_new(uint64_t hash_seed)
{
    struct sku_index *index = memory_zalloc(sizeof *index);
    index->seed = hash_seed;
    map_init(&index->postings);
    index->row_count = 1;
    index->free_numbers = roaring_bitmap_create();
    ASSERT(index->free_numbers != NULL);
    return index;
}

static void posting_free(struct posting *posting)
{
    if (posting->bitmap != NULL) {
        roaring_bitmap_free(posting->bitmap);
    }
    free(posting);
}

void sku_index_free(struct sku_index *index)
{
    if (index == NULL) {
        return;
    }
    struct map_node *node = map_next(&index->postings, NULL);
    while (node != NULL) {
        struct posting *posting = CONTAINER_OF(node, struct posting, node);
        node = map_next(&index->postings, node);
        posting_free(posting);
    }
    map_close(&index->postings);
    roaring_bitmap_free(index->free_numbers);
    free(index->rows);
    free(index);
}

/* --- Postings ------------------------------------------------------------------------ */

static bool posting_equal(const struct map_node *node, const void *key)
{
    return node->hash == *(const uint64_t *)key;
}

static struct posting *posting_find(const struct sku_index *index, uint64_t term)
{
    struct map_node *node = map_find(&index->postings, term, posting_equal, &term);
    return node != NULL ? CONTAINER_OF(node, struct posting, node) : NULL;
}

/* One SKU whose terms are being added or removed. */
struct index_change {
    struct sku_index *index;
    uint32_t number;
};

static void posting_add(void *context, uint64_t term)
{
    const struct index_change *change = context;
    struct sku_index *index = change->index;
    struct posting *posting = posting_find(index, term);
    if (posting == NULL) {
        posting = memory_zalloc(sizeof *posting);
        posting->only = change->number;
        map_insert(&index->postings, &posting->node, term);
        index->member_count++;
        return;
    }
    if (posting->bitmap == NULL) {
        posting->bitmap = roaring_bitmap_of_ptr(1, &posting->only);
        ASSERT(posting->bitmap != NULL);
        index->bitmap_count++;
    }
    index->member_count += roaring_bitmap_add_checked(posting->bitmap, change->number);
}

static void posting_remove(void *context, uint64_t term)
{
    const struct index_change *change = context;
    struct sku_index *index = change->index;
    struct posting *posting = posting_find(index, term);
    if (posting == NULL || (posting->bitmap != NULL ? !roaring_bitmap_remove_checked(
                                                          posting->bitmap, change->number)
                                                    : posting->only != change->number)) {
        return; /* a term that was visited twice */
    }
    index->member_count--;
    if (posting->bitmap == NULL || roaring_bitmap_is_empty(posting->bitmap)) {
        index->bitmap_count -= posting->bitmap != NULL;
        map_remove(&index->postings, &posting->node);
        posting_free(posting);
    }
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
    index_visit(index, row, &sku, posting_remove);
    arena_close(&scratch);
}

static uint32_t index_number_take(struct sku_index *index)
{
    if (!roaring_bitmap_is_empty(index->free_numbers)) {
        uint32_t number = roaring_bitmap_minimum(index->free_numbers);
        roaring_bitmap_remove(index->free_numbers, number);
        return number;
    }
    ASSERT(index->row_count < UINT32_MAX);
    memory_reserve((void **)&index->rows, &index->row_capacity, index->row_count + 1,
                   sizeof(struct sku_row *));
    return (uint32_t)index->row_count++;
}

void sku_index_put(struct sku_index *index, struct sku_row *row,
                   const struct inventory_sku *sku)
{
    if (row->indexed.number == 0) {
        row->indexed.number = index_number_take(index);
        index->rows[row->indexed.number] = row;
    }
    index_visit(index, row, sku, posting_add);
}

void sku_index_remove(struct sku_index *index, struct sku_row *row)
{
    for (unsigned i = 0; i < SKU_STOCK_TERMS; i++) {
        ASSERT(row->indexed.levels[i] == 0);
    }
    sku_index_forget(index, row);
    index->rows[row->indexed.number] = NULL;
    roaring_bitmap_add(index->free_numbers, row->indexed.number);
    row->indexed.number = 0;
}

void sku_index_level(struct sku_index *index, struct level_row *level)
{
    static const enum sku_term_field fields[SKU_STOCK_TERMS] = {SKU_TERM_IN_STOCK,
                                                                SKU_TERM_ORDERABLE};
    struct sku_index_entry *entry = &level->sku->indexed;
    struct index_change change = {.index = index, .number = entry->number};
    /* Backorders of other channels lower `available`, but not what is allotted. */
    wide available = level->allotments != NULL ? level_sound(level->buckets)
                                               : level_available(level->buckets);
    const bool has[SKU_STOCK_TERMS] = {
        available > 0, available + level->buckets[STOCK_BUCKET_BACKORDER_LIMIT] > 0};
    for (unsigned i = 0; i < SKU_STOCK_TERMS && entry->number != 0; i++) {
        if (has[i] == level->indexed[i]) {
            continue;
        }
        sku_term_visit *visit = has[i] ? posting_add : posting_remove;
        uint64_t anywhere = sku_term_present(index->seed, fields[i], (struct slice){0});
        level->indexed[i] = has[i];
        visit(&change, sku_term_text(anywhere, level->location->node.id));
        if (has[i] ? entry->levels[i]++ == 0 : --entry->levels[i] == 0) {
            visit(&change, anywhere);
        }
    }
}

/* --- Reading ------------------------------------------------------------------------- */

void sku_index_intersect(const struct sku_index *index, uint64_t term,
                         roaring_bitmap_t *bitmap)
{
    const struct posting *posting = posting_find(index, term);
    if (posting != NULL && posting->bitmap != NULL) {
        roaring_bitmap_and_inplace(bitmap, posting->bitmap);
        return;
    }
    bool kept = posting != NULL && roaring_bitmap_contains(bitmap, posting->only);
    roaring_bitmap_clear(bitmap);
    if (kept) {
        roaring_bitmap_add(bitmap, posting->only);
    }
}

void sku_index_unite(const struct sku_index *index, uint64_t term,
                     roaring_bitmap_t *bitmap)
{
    const struct posting *posting = posting_find(index, term);
    if (posting != NULL && posting->bitmap != NULL) {
        roaring_bitmap_or_inplace(bitmap, posting->bitmap);
    } else if (posting != NULL) {
        roaring_bitmap_add(bitmap, posting->only);
    }
}

void sku_index_subtract(const struct sku_index *index, uint64_t term,
                        roaring_bitmap_t *bitmap)
{
    const struct posting *posting = posting_find(index, term);
    if (posting != NULL && posting->bitmap != NULL) {
        roaring_bitmap_andnot_inplace(bitmap, posting->bitmap);
    } else if (posting != NULL) {
        roaring_bitmap_remove(bitmap, posting->only);
    }
}

const struct sku_row *sku_index_row(const struct sku_index *index, uint32_t number)
{
    ASSERT(number > 0 && number < index->row_count && index->rows[number] != NULL);
    return index->rows[number];
}

uint64_t sku_index_memory_bytes(const struct sku_index *index)
{
    return index->postings.count * (sizeof(struct posting) + sizeof(void *)) +
           index->bitmap_count * INDEX_BITMAP_BYTES +
           index->member_count * sizeof(uint16_t) +
           index->row_capacity * sizeof(struct sku_row *);
}
