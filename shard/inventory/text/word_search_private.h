/* SPDX-License-Identifier: Apache-2.0 */
/* What the lookup of a query, its scoring and its corrections share. */
#ifndef SOUK_SHARD_INVENTORY_TEXT_WORD_SEARCH_PRIVATE_H
#define SOUK_SHARD_INVENTORY_TEXT_WORD_SEARCH_PRIVATE_H

#include <roaring/roaring.h>

#include "shard/inventory/text/word_index_private.h"

enum hit_quality {
    HIT_SAME,
    HIT_NEAR, /* a plural, a synonym, a correction, or another way to join words */
    HIT_FAR,  /* a longer word with the same stem, prefix or end */
    HIT_QUALITIES,
};

/* Some SKUs that have terms of the query in one way. */
struct word_hit {
    uint64_t terms;         /* bit i: term i */
    roaring_bitmap_t *skus; /* NULL: only `number` */
    uint32_t number;
    enum word_place place;
    enum hit_quality quality;
    bool owned;
    bool doubtful;
};

struct word_search {
    const struct word_index *index;
    const struct word_query *query;
    struct word_stemmer stemmer;
    bool reads_descriptions;
    struct word_hit *hits;
    size_t hit_count;
    size_t hit_capacity;
    roaring_bitmap_t *of_term[WORD_QUERY_TERMS_MAX];
    roaring_bitmap_t *identified;
    roaring_bitmap_t *by_id_part;
};

/* How many SKUs have exactly this word, in the fields that the query may read. */
uint64_t word_search_count(struct word_search *search, struct slice word);

#endif
