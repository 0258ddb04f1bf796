/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inverted index of a shard's SKUs: one Roaring bitmap per term (sku_term.h), over dense
 * SKU numbers (Chambi, Lemire, Kaser, Godin: "Better bitmap performance with Roaring
 * bitmaps", 2016). It holds the catalogue terms of ACTIVE SKUs, and the stock terms of all.
 *
 * The index is derived from the rows and rebuilt on load. SKU numbers differ between
 * replicas, so they are never stored, sent or used as an order.
 *
 * Private to shard/inventory. Owner: the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_SKU_INDEX_H
#define SOUK_SHARD_INVENTORY_SKU_INDEX_H

#include "shard/inventory/sku_term.h"

struct sku_index;
struct sku_row;
struct facet_cache;
struct stock_cache;
struct word_index;
struct level_row;
struct roaring_bitmap_s;

enum {
    SKU_STOCK_TERMS = 2, /* IN_STOCK and ORDERABLE */
    /* A SKU in stock band b has at most SKU_STOCK_BAND_UNITS * 2^b units to sell, backorders
     * included. The last band has no limit, and band 0 has no term. */
    SKU_STOCK_BAND_UNITS = 16,
    SKU_STOCK_BAND_LAST = 12,
};

/* The index's part of a SKU row. */
struct sku_index_entry {
    uint32_t number;      /* from 1; 0 until the SKU is indexed */
    uint32_t stock_bound; /* the sum of its levels' */
};

/* What a listing needs of a SKU, so that it reads few rows. */
struct sku_summary {
    uint64_t hash;    /* 0: the number has no ACTIVE SKU */
    uint64_t product; /* its term, or 0 */
    int64_t price_units;
    int32_t price_nanos;
    char currency[4];
    uint32_t tie; /* a hash of its id that is the same in every cluster */
    bool list_priced;
    bool allotted; /* one of its levels may have allotments */
    bool kit;
    bool has_release;
};

struct sku_index *sku_index_new(uint64_t hash_seed);
void sku_index_free(struct sku_index *index);
/* Between these, SKUs and levels may only be added, which is faster then. The end is always allowed. */
void sku_index_begin_batch(struct sku_index *index);
void sku_index_end_batch(struct sku_index *index);

/* Moves the SKUs of `upper` to the second of two new indexes and the others to the first. They keep their
 * numbers. The parent can then only be freed. */
void sku_index_divide(struct sku_index *parent, const struct roaring_bitmap_s *upper,
                      struct sku_index *const halves[2]);

/* Call before the row's document is replaced. Does nothing for a new row. */
void sku_index_forget(struct sku_index *index, const struct sku_row *row);
/* Call after the row's document was set to `sku`. */
void sku_index_put(struct sku_index *index, struct sku_row *row,
                   const struct inventory_sku *sku);
/* Call instead of those two if only prices and costs differ. */
void sku_index_reprice(struct sku_index *index, const struct sku_row *row,
                       const struct inventory_sku *before,
                       const struct inventory_sku *after);
/* Call before a row is deleted, once its levels are empty. */
void sku_index_remove(struct sku_index *index, struct sku_row *row);
/* Call after a level's buckets changed. */
void sku_index_level(struct sku_index *index, struct level_row *level);

/* The term of the SKUs that are in stock at the location, or orderable there. */
uint64_t sku_index_stock_term(const struct sku_index *index, bool backorders,
                              struct slice location_id);
/* Combine a bitmap, in place, with the numbers of the SKUs that have the term. */
void sku_index_intersect(const struct sku_index *index, uint64_t term,
                         struct roaring_bitmap_s *bitmap);
void sku_index_unite(const struct sku_index *index, uint64_t term,
                     struct roaring_bitmap_s *bitmap);
void sku_index_subtract(const struct sku_index *index, uint64_t term,
                        struct roaring_bitmap_s *bitmap);
/* Adds every SKU that may have so many units to sell, which are more than SKU_STOCK_BAND_UNITS. */
void sku_index_unite_stocked(const struct sku_index *index, int64_t units,
                             struct roaring_bitmap_s *bitmap);
/* `number` comes from a bitmap of this index. */
const struct sku_row *sku_index_row(const struct sku_index *index, uint32_t number);
/* Reads fill these two, so they are not const. */
struct stock_cache *sku_index_stock(const struct sku_index *index);
struct facet_cache *sku_index_facets(const struct sku_index *index);
/* Every number is below this. */
uint32_t sku_index_number_end(const struct sku_index *index);
/* Writes the numbers of the SKUs that have the term, and returns their count. */
uint32_t sku_index_numbers(const struct sku_index *index, uint64_t term, uint32_t *out);
/* By number. Valid until the index changes. */
const struct sku_summary *sku_index_summaries(const struct sku_index *index);
/* Of an ACTIVE SKU: its release time if it has one, and INT64_MIN before that; else its creation. */
int64_t sku_index_arrival_ms(const struct sku_index *index, uint32_t number,
                             int64_t now_ms);
const struct word_index *sku_index_words(const struct sku_index *index);
/* An estimate. */
uint64_t sku_index_memory_bytes(const struct sku_index *index);

#endif
