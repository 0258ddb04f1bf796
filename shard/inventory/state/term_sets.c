/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/term_sets.h"

#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    BITMAP_BYTES = 200, /* of a small bitmap, for the memory estimate */
    RUN_COUNT = 4096,
    RUN_NUMBERS_MAX = 29, /* a run fills two cache lines */
};

/* Additions that wait. A term's place follows from its low bits. */
struct term_run {
    uint64_t term;
    uint32_t count;
    uint32_t numbers[RUN_NUMBERS_MAX];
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

static void term_run_flush(struct term_sets *term_sets, struct term_run *run)
{
    if (run->count > 0) {
        term_sets_add_all(term_sets, run->term, run->numbers, run->count);
        run->count = 0;
    }
}

void term_sets_add(struct term_sets *term_sets, uint64_t term, uint32_t number)
{
    if (term_sets->runs == NULL) {
        term_sets_add_all(term_sets, term, &number, 1);
        return;
    }
    struct term_run *run = &term_sets->runs[term % RUN_COUNT];
    if (run->term != term || run->count == RUN_NUMBERS_MAX) {
        term_run_flush(term_sets, run);
    }
    run->term = term;
    run->numbers[run->count++] = number;
}

void term_sets_begin_batch(struct term_sets *term_sets)
{
    term_sets->runs = memory_zalloc(RUN_COUNT * sizeof *term_sets->runs);
}

void term_sets_end_batch(struct term_sets *term_sets)
{
    for (size_t i = 0; term_sets->runs != NULL && i < RUN_COUNT; i++) {
        term_run_flush(term_sets, &term_sets->runs[i]);
    }
    free(term_sets->runs);
    term_sets->runs = NULL;
}

void term_sets_remove(struct term_sets *term_sets, uint64_t term, uint32_t number)
{
    if (term_sets->runs != NULL) {
        term_run_flush(term_sets, &term_sets->runs[term % RUN_COUNT]);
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

uint64_t term_sets_bytes(const struct term_sets *term_sets)
{
    return term_sets->terms.bytes + term_sets->bitmap_count * BITMAP_BYTES +
           term_sets->member_count * sizeof(uint16_t);
}
