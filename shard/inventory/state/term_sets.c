/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/term_sets.h"

#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/list.h"
#include "shard/base/memory.h"

enum {
    BITMAP_BYTES = 200, /* of a small bitmap, for the memory estimate */
};

void term_sets_init(struct term_sets *term_sets)
{
    *term_sets = (struct term_sets){0};
    map_init(&term_sets->terms);
}

static void term_set_free(struct term_set *set)
{
    if (set->bitmap != NULL) {
        roaring_bitmap_free(set->bitmap);
    }
    free(set);
}

void term_sets_close(struct term_sets *term_sets)
{
    struct map_node *node = map_next(&term_sets->terms, NULL);
    while (node != NULL) {
        struct term_set *set = CONTAINER_OF(node, struct term_set, node);
        node = map_next(&term_sets->terms, node);
        term_set_free(set);
    }
    map_close(&term_sets->terms);
}

static bool term_set_equal(const struct map_node *node, const void *key)
{
    return node->hash == *(const uint64_t *)key;
}

struct term_set *term_sets_find(const struct term_sets *term_sets, uint64_t term)
{
    struct map_node *node = map_find(&term_sets->terms, term, term_set_equal, &term);
    return node != NULL ? CONTAINER_OF(node, struct term_set, node) : NULL;
}

void term_sets_add(struct term_sets *term_sets, uint64_t term, uint32_t number)
{
    struct term_set *set = term_sets_find(term_sets, term);
    if (set == NULL) {
        set = memory_zalloc(sizeof *set);
        set->only = number;
        map_insert(&term_sets->terms, &set->node, term);
        term_sets->member_count++;
        return;
    }
    if (set->bitmap == NULL) {
        set->bitmap = roaring_bitmap_of_ptr(1, &set->only);
        ASSERT(set->bitmap != NULL);
        term_sets->bitmap_count++;
    }
    term_sets->member_count += roaring_bitmap_add_checked(set->bitmap, number);
}

void term_sets_remove(struct term_sets *term_sets, uint64_t term, uint32_t number)
{
    struct term_set *set = term_sets_find(term_sets, term);
    if (set == NULL ||
        (set->bitmap != NULL ? !roaring_bitmap_remove_checked(set->bitmap, number)
                             : set->only != number)) {
        return;
    }
    term_sets->member_count--;
    if (set->bitmap == NULL || roaring_bitmap_is_empty(set->bitmap)) {
        term_sets->bitmap_count -= set->bitmap != NULL;
        map_remove(&term_sets->terms, &set->node);
        term_set_free(set);
    }
}

bool term_sets_next(const struct term_sets *term_sets, uint64_t term, uint32_t *number)
{
    const struct term_set *set = term_sets_find(term_sets, term);
    roaring_uint32_iterator_t iterator;
    if (set == NULL || (set->bitmap == NULL && set->only < *number)) {
        return false;
    }
    if (set->bitmap == NULL) {
        *number = set->only;
        return true;
    }
    roaring_init_iterator(set->bitmap, &iterator);
    bool found = roaring_move_uint32_iterator_equalorlarger(&iterator, *number);
    *number = found ? iterator.current_value : *number;
    return found;
}

uint64_t term_sets_bytes(const struct term_sets *term_sets)
{
    return term_sets->terms.count * (sizeof(struct term_set) + sizeof(void *)) +
           term_sets->bitmap_count * BITMAP_BYTES +
           term_sets->member_count * sizeof(uint16_t);
}
