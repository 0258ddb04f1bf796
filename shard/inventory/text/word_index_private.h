/* SPDX-License-Identifier: Apache-2.0 */
/* What the upkeep of the word index and its search share. */
#ifndef SOUK_SHARD_INVENTORY_TEXT_WORD_INDEX_PRIVATE_H
#define SOUK_SHARD_INVENTORY_TEXT_WORD_INDEX_PRIVATE_H

#include <string.h>

#include "shard/base/map.h"
#include "shard/inventory/sku_term.h"
#include "shard/inventory/term_sets.h"
#include "shard/inventory/word_index.h"

enum {
    NAME_WORDS_MAX = 63,
};

/* An id is indexed by what is at each of its positions: a byte, or one of these. So it adds no term of its own. */
enum {
    ID_PART_BEGINS = UINT8_MAX + 1,
    ID_ENDS,
};

/* A word of two letters or more that some SKU has. */
struct vocabulary_word {
    struct map_node node; /* its hash is the word's term in names */
    uint32_t place;       /* in its bucket */
    uint8_t size;
    uint8_t text[];
};

/* Words with the same first two characters share a bucket. */
struct vocabulary_bucket {
    struct vocabulary_entry {
        uint64_t
            start; /* the first bytes, so that most words are passed over without reading them */
        struct vocabulary_word *word;
    } * entries;
    size_t count;
    size_t capacity;
};

struct word_index {
    struct term_sets *term_sets;
    uint64_t name_term;
    uint64_t other_term;
    uint64_t
        head_term; /* a word of the name begins with this letter, or with these two */
    uint64_t seam_term;
    uint64_t id_term;
    uint32_t id_parts; /* the union of those of all ids so far */
    struct map words;
    struct vocabulary_bucket *buckets; /* NULL before the first word */
    uint64_t word_bytes;
    /* By SKU number, so that a search reads no rows. */
    uint64_t *hashes;
    uint8_t *name_words; /* at most NAME_WORDS_MAX */
    size_t sku_capacity;
};

static inline uint64_t vocabulary_start(const uint8_t *text, size_t size)
{
    uint64_t start = 0;
    memcpy(&start, text, size < sizeof start ? size : sizeof start);
    return start;
}

static inline uint64_t word_index_id_term(const struct word_index *index, uint32_t at,
                                          int32_t what)
{
    return sku_term_number(index->id_term, at, what);
}

/* The index must have buckets. */
struct vocabulary_bucket *vocabulary_bucket_of(const struct word_index *index,
                                               struct slice word);

#endif
