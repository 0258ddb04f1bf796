/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of the SKU index (sku_index.h) that finds words: a bitmap of SKU numbers per word, in names
 * and elsewhere, and a vocabulary from which a query takes the words with its stems and its prefix.
 * A bounded number of further bitmaps finds short prefixes, split words and ids.
 *
 * Private to shard/inventory. Owner: the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_WORD_INDEX_H
#define SOUK_SHARD_INVENTORY_WORD_INDEX_H

#include "shard/inventory/eligibility.h"
#include "shard/inventory/words.h"

struct word_index;
struct term_sets;
struct roaring_bitmap_s;

/* The bitmaps are kept in `term_sets`, which is borrowed. */
struct word_index *word_index_new(struct term_sets *term_sets, uint64_t hash_seed);
void word_index_free(struct word_index *index);
void word_index_add(struct word_index *index, uint32_t number, uint64_t sku_hash,
                    const struct inventory_sku *sku);
/* `sku` is as it was added. */
void word_index_remove(struct word_index *index, uint32_t number,
                       const struct inventory_sku *sku);
/* An estimate, without the bitmaps. */
uint64_t word_index_bytes(const struct word_index *index);

/* Removes the SKUs that do not match from `skus`. Unless `visit` is NULL, it gets each of the rest. */
void word_index_search(const struct word_index *index, const struct word_query *query,
                       struct roaring_bitmap_s *skus, eligibility_match_visit *visit,
                       void *context);

#endif
