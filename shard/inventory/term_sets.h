/* SPDX-License-Identifier: Apache-2.0 */
/* The sets of numbers that have each term, for the in-memory indexes. Private to this directory. */
#ifndef SOUK_SHARD_INVENTORY_TERM_SETS_H
#define SOUK_SHARD_INVENTORY_TERM_SETS_H

#include <stdbool.h>

#include "shard/base/flat_map.h"

struct roaring_bitmap_s;

/* Names and references are mostly unique, so a single number needs no bitmap. */
struct term_set {
    /* The key is the term. The value is a bitmap's address, or the only number, doubled, plus 1. */
    struct flat_entry entry;
};

/* NULL if the set has a single number. */
static inline struct roaring_bitmap_s *term_set_bitmap(const struct term_set *set)
{
    return (set->entry.value & 1) != 0
               ? NULL
               : (struct roaring_bitmap_s *)(uintptr_t)set->entry.value;
}

static inline uint32_t term_set_only(const struct term_set *set)
{
    return (uint32_t)(set->entry.value >> 1);
}

struct term_sets {
    struct flat_map terms;
    uint64_t bitmap_count;
    uint64_t member_count;
    struct term_partition *partitions; /* NULL unless additions are being batched */
};

void term_sets_init(struct term_sets *term_sets);
void term_sets_close(struct term_sets *term_sets);
/* NULL if no number has the term. Valid until the sets change. */
const struct term_set *term_sets_find(const struct term_sets *term_sets, uint64_t term);
/* Repeating either changes nothing. */
void term_sets_add(struct term_sets *term_sets, uint64_t term, uint32_t number);
void term_sets_remove(struct term_sets *term_sets, uint64_t term, uint32_t number);
/* Between these two, additions to one term are made together, and sets may not be read. */
void term_sets_begin_batch(struct term_sets *term_sets);
void term_sets_end_batch(struct term_sets *term_sets);
/* Raises the number to the first that has the term. False: there is none. */
bool term_sets_next(const struct term_sets *term_sets, uint64_t term, uint32_t *number);
/* Moves the numbers of `upper` to the second half and the others to the first. Both must be empty. */
void term_sets_divide(struct term_sets *term_sets, const struct roaring_bitmap_s *upper,
                      struct term_sets *const halves[2]);
/* An estimate. */
uint64_t term_sets_bytes(const struct term_sets *term_sets);

#endif
