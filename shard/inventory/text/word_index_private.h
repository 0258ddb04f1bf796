/* SPDX-License-Identifier: Apache-2.0 */
/* What the upkeep of the word index and its search share. */
#ifndef SOUK_SHARD_INVENTORY_TEXT_WORD_INDEX_PRIVATE_H
#define SOUK_SHARD_INVENTORY_TEXT_WORD_INDEX_PRIVATE_H

#include <string.h>

#include "shard/base/map.h"
#include "shard/inventory/sku_term.h"
#include "shard/inventory/term_sets.h"
#include "shard/inventory/text/word_name.h"
#include "shard/inventory/word_index.h"

enum {
    VOCABULARY_BUCKETS = 1024,
    TAIL_BUCKETS = 2048,
};

/* Where a SKU has a word: first each enum word_field, then each enum name_role. */
enum word_place {
    PLACE_NAME,
    PLACE_LABEL,
    PLACE_ATTRIBUTE, /* has one term per attribute, so that a search can leave attributes out */
    PLACE_DESCRIPTION,
    PLACE_SUBJECT,
    PLACE_NUMBERED,
    PLACE_RELATED,
    PLACE_CATEGORY_SUBJECT, /* of the last category */
    WORD_PLACES,
};

/* An id is indexed by what is at each of its positions: a byte, or one of these. So it adds no term of its own. */
enum {
    ID_PART_BEGINS = UINT8_MAX + 1,
    ID_ENDS,
};

/* A word of two letters or more, or a number with prefixes, that some SKU has. */
struct vocabulary_word {
    struct map_node node; /* its hash is word_index_key */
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
        uint32_t letters; /* vocabulary_letters */
        uint32_t size;
    } * entries;
    size_t count;
    size_t capacity;
};

struct word_index {
    struct term_sets *term_sets;
    struct term_sets attributes; /* by word_index_key: those that contain the word */
    uint64_t word_term;
    uint64_t identifier_term;
    uint64_t
        head_term; /* a word of the name begins with this letter, or with these two */
    uint64_t seam_term;
    uint64_t id_term;
    uint32_t id_parts; /* the union of those of all ids so far */
    struct map words;
    /* NULL before the first word. TAIL_BUCKETS follow, with an entry for each end of a word that a compound may have. */
    struct vocabulary_bucket *buckets;
    uint64_t word_bytes;
    /* By SKU number, so that a search reads no rows. */
    struct name_outline *names;
    uint8_t *name_lengths; /* their word counts, which every match needs */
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

static inline uint64_t word_index_key(const struct word_index *index, struct slice word)
{
    return sku_term_text(index->word_term, word);
}

static inline uint64_t word_place_term(uint64_t key, enum word_place place)
{
    return sku_term_number(key, place, 0);
}

static inline uint64_t word_attribute_term(uint64_t key, uint32_t attribute)
{
    return sku_term_number(key, attribute, 1);
}

static inline uint64_t word_identifier_term(const struct word_index *index, uint64_t key)
{
    return sku_term_number(index->identifier_term, (int64_t)key, 0);
}

/* False if no SKU has this word of letters. */
bool vocabulary_may_have(const struct word_index *index, struct slice word);
/* A bit for each character, by its last byte. */
uint32_t vocabulary_letters(struct slice word);
/* For these two, the index must have buckets. */
struct vocabulary_bucket *
vocabulary_tails_of(const struct word_index *index,
                    const uint8_t tail[static WORD_TAIL_BYTES_MIN]);
struct vocabulary_bucket *vocabulary_bucket_of(const struct word_index *index,
                                               struct slice word);

#endif
