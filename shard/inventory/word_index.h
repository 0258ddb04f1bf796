/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of the SKU index (sku_index.h) that finds words: a bitmap of SKU numbers per word and
 * field, and a vocabulary from which a query takes the words with its stems and its prefix.
 * A bounded number of further bitmaps finds short prefixes, split words and ids.
 *
 * Private to shard/inventory. Owner: the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_WORD_INDEX_H
#define SOUK_SHARD_INVENTORY_WORD_INDEX_H

#include "shard/inventory/listing.h"
#include "shard/inventory/words.h"

struct word_index;
struct term_sets;
struct roaring_bitmap_s;

/* The bitmaps are kept in `term_sets`, which is borrowed. */
struct word_index *word_index_new(struct term_sets *term_sets, uint64_t hash_seed);
void word_index_free(struct word_index *index);
void word_index_add(struct word_index *index, uint32_t number,
                    const struct inventory_sku *sku);
/* `sku` is as it was added. */
void word_index_remove(struct word_index *index, uint32_t number,
                       const struct inventory_sku *sku);
/* Fills a new index whose term sets are a part of the parent's, with the same SKU numbers. */
void word_index_inherit(struct word_index *half, const struct word_index *parent);
/* An estimate, without the bitmaps. */
uint64_t word_index_bytes(const struct word_index *index);

/* Removes the SKUs that do not match from `skus`. */
void word_index_search(const struct word_index *index, const struct word_query *query,
                       struct roaring_bitmap_s *skus);

/* The SKUs that have each term of a query. It is valid until the index changes. */
struct word_search;

struct word_search *word_search_open(const struct word_index *index,
                                     const struct word_query *query);
void word_search_close(struct word_search *search);
uint64_t word_search_frequency(const struct word_search *search, uint32_t term);
/* The terms that some SKU has, other than split in two, in a compound or with another last letter. */
uint64_t word_search_known(const struct word_search *search);
/* Whether the query is the id, an alias or a GTIN of some SKU. */
bool word_search_identifies(const struct word_search *search);
/* Removes the SKUs that do not match from `skus`. */
void word_search_select(const struct word_search *search,
                        const struct word_ranking *ranking,
                        struct roaring_bitmap_s *skus);
/* Writes the relevance (listing.h) of each of the selected `skus`, whose ascending numbers are given too. It
 * depends only on the SKU, the query and the ranking. */
void word_search_score(const struct word_search *search,
                       const struct word_ranking *ranking,
                       const struct roaring_bitmap_s *skus, const uint32_t *numbers,
                       uint32_t *out_relevances);
/* Writes the first LISTING_SPELLINGS_MAX corrections of a word, in the order of word_spelling_compare. They
 * borrow from the index. Returns their count. */
uint32_t word_search_spellings(struct word_search *search, uint32_t word,
                               struct word_spelling *out);

#endif
