/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/term_sets.h"

#include <roaring/roaring.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    BITMAP_BYTES = 200, /* of a small bitmap, for the memory estimate */
    PARTITION_COUNT = 256,
    PARTITION_ADDITIONS_MAX = 2048, /* so a batch takes at most 6 MiB */
};

/* Additions that wait, in their order. A term's partition follows from its low bits. Reaching a set
 * takes several cache misses, which all its additions in a partition share. */
struct term_partition {
    uint32_t count;
    uint64_t terms[PARTITION_ADDITIONS_MAX];
    uint32_t numbers[PARTITION_ADDITIONS_MAX];
};

void term_sets_init(struct term_sets *term_sets)
{
    *term_sets = (struct term_sets){0};
}

static struct term_set *term_set_of(struct flat_entry *entry)
{
    return (struct term_set *)entry;
}

void term_sets_close(struct term_sets *term_sets)
{
    for (struct flat_entry *entry = flat_map_next(&term_sets->terms, NULL); entry != NULL;
         entry = flat_map_next(&term_sets->terms, entry)) {
        if (term_set_bitmap(term_set_of(entry)) != NULL) {
            roaring_bitmap_free(term_set_bitmap(term_set_of(entry)));
        }
    }
    flat_map_close(&term_sets->terms);
}

const struct term_set *term_sets_find(const struct term_sets *term_sets, uint64_t term)
{
    return term_set_of(flat_map_find(&term_sets->terms, term));
}

static void term_sets_add_all(struct term_sets *term_sets, uint64_t term,
                              const uint32_t *numbers, uint32_t count)
{
    struct term_set *set = term_set_of(flat_map_find(&term_sets->terms, term));
    if (set == NULL) {
        set = term_set_of(
            flat_map_insert(&term_sets->terms, term, (uint64_t)*numbers++ << 1 | 1));
        count--;
        term_sets->member_count++;
    }
    while (count > 0 && term_set_bitmap(set) == NULL && *numbers == term_set_only(set)) {
        numbers++;
        count--;
    }
    if (count > 0 && term_set_bitmap(set) == NULL) {
        roaring_bitmap_t *bitmap = roaring_bitmap_of(1, term_set_only(set));
        ASSERT(bitmap != NULL);
        set->entry.value = (uintptr_t)bitmap;
        term_sets->bitmap_count++;
    }
    if (count == 1) {
        term_sets->member_count +=
            roaring_bitmap_add_checked(term_set_bitmap(set), *numbers);
    } else if (count > 1) {
        term_sets->member_count -= roaring_bitmap_get_cardinality(term_set_bitmap(set));
        roaring_bitmap_add_many(term_set_bitmap(set), count, numbers);
        term_sets->member_count += roaring_bitmap_get_cardinality(term_set_bitmap(set));
    }
}

/* Chains the additions of each term in a hash table, and then adds chain by chain. Links are
 * positions plus 1. */
static void term_partition_flush(struct term_sets *term_sets,
                                 struct term_partition *partition)
{
    uint16_t heads[2 * PARTITION_ADDITIONS_MAX], next[PARTITION_ADDITIONS_MAX];
    uint32_t numbers[PARTITION_ADDITIONS_MAX];
    const size_t slots = 2 * (size_t)partition->count;
    memset(heads, 0, slots * sizeof *heads);
    for (uint32_t link = partition->count; link > 0; link--) {
        const uint64_t term = partition->terms[link - 1];
        size_t slot = (term >> 32) * slots >> 32;
        while (heads[slot] != 0 && partition->terms[heads[slot] - 1] != term) {
            slot = slot + 1 < slots ? slot + 1 : 0;
        }
        next[link - 1] = heads[slot];
        heads[slot] = (uint16_t)link;
    }
    for (size_t slot = 0; slot < slots; slot++) {
        uint32_t count = 0;
        for (uint32_t link = heads[slot]; link != 0; link = next[link - 1]) {
            numbers[count++] = partition->numbers[link - 1];
        }
        if (count > 0) {
            term_sets_add_all(term_sets, partition->terms[heads[slot] - 1], numbers,
                              count);
        }
    }
    partition->count = 0;
}

void term_sets_add(struct term_sets *term_sets, uint64_t term, uint32_t number)
{
    if (term_sets->partitions == NULL) {
        term_sets_add_all(term_sets, term, &number, 1);
        return;
    }
    struct term_partition *partition = &term_sets->partitions[term % PARTITION_COUNT];
    partition->terms[partition->count] = term;
    partition->numbers[partition->count] = number;
    if (++partition->count == PARTITION_ADDITIONS_MAX) {
        term_partition_flush(term_sets, partition);
    }
}

void term_sets_begin_batch(struct term_sets *term_sets)
{
    term_sets->partitions = memory_alloc(PARTITION_COUNT * sizeof *term_sets->partitions);
    for (size_t i = 0; i < PARTITION_COUNT; i++) {
        term_sets->partitions[i].count = 0;
    }
}

void term_sets_end_batch(struct term_sets *term_sets)
{
    for (size_t i = 0; term_sets->partitions != NULL && i < PARTITION_COUNT; i++) {
        term_partition_flush(term_sets, &term_sets->partitions[i]);
    }
    free(term_sets->partitions);
    term_sets->partitions = NULL;
}

void term_sets_remove(struct term_sets *term_sets, uint64_t term, uint32_t number)
{
    if (term_sets->partitions != NULL) {
        term_partition_flush(term_sets, &term_sets->partitions[term % PARTITION_COUNT]);
    }
    struct term_set *set = term_set_of(flat_map_find(&term_sets->terms, term));
    if (set == NULL || (term_set_bitmap(set) != NULL
                            ? !roaring_bitmap_remove_checked(term_set_bitmap(set), number)
                            : term_set_only(set) != number)) {
        return;
    }
    term_sets->member_count--;
    roaring_bitmap_t *bitmap = term_set_bitmap(set);
    if (bitmap != NULL) {
        if (!roaring_bitmap_is_empty(bitmap)) {
            return;
        }
        roaring_bitmap_free(bitmap);
        term_sets->bitmap_count--;
    }
    flat_map_remove(&term_sets->terms, &set->entry);
}

bool term_sets_next(const struct term_sets *term_sets, uint64_t term, uint32_t *number)
{
    const struct term_set *set = term_sets_find(term_sets, term);
    roaring_uint32_iterator_t iterator;
    if (set == NULL || (term_set_bitmap(set) == NULL && term_set_only(set) < *number)) {
        return false;
    }
    if (term_set_bitmap(set) == NULL) {
        *number = term_set_only(set);
        return true;
    }
    roaring_init_iterator(term_set_bitmap(set), &iterator);
    bool found = roaring_move_uint32_iterator_equalorlarger(&iterator, *number);
    *number = found ? iterator.current_value : *number;
    return found;
}

/* Takes the bitmap. */
static void term_sets_adopt(struct term_sets *term_sets, uint64_t term,
                            roaring_bitmap_t *bitmap)
{
    ASSERT(bitmap != NULL);
    const uint64_t count = roaring_bitmap_get_cardinality(bitmap);
    if (count > 1) {
        (void)roaring_bitmap_shrink_to_fit(bitmap);
        (void)flat_map_insert(&term_sets->terms, term, (uintptr_t)bitmap);
        term_sets->bitmap_count++;
        term_sets->member_count += count;
        return;
    }
    if (count == 1) {
        term_sets_add(term_sets, term, roaring_bitmap_minimum(bitmap));
    }
    roaring_bitmap_free(bitmap);
}

void term_sets_divide(struct term_sets *term_sets, const roaring_bitmap_t *upper,
                      struct term_sets *const halves[2])
{
    for (struct flat_entry *entry = NULL;
         (entry = flat_map_next(&term_sets->terms, entry)) != NULL;) {
        roaring_bitmap_t *bitmap = term_set_bitmap(term_set_of(entry));
        if (bitmap == NULL) {
            const uint32_t number = term_set_only(term_set_of(entry));
            term_sets_add(halves[roaring_bitmap_contains(upper, number)], entry->key,
                          number);
            continue;
        }
        term_sets_adopt(halves[1], entry->key, roaring_bitmap_and(bitmap, upper));
        roaring_bitmap_andnot_inplace(bitmap, upper);
        term_sets_adopt(halves[0], entry->key, bitmap);
    }
    flat_map_close(&term_sets->terms);
    term_sets_init(term_sets);
}

uint64_t term_sets_bytes(const struct term_sets *term_sets)
{
    return term_sets->terms.bytes + term_sets->bitmap_count * BITMAP_BYTES +
           term_sets->member_count * sizeof(uint16_t);
}
