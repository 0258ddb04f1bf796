/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Terms: 64-bit hashes of facts about a SKU, such as "brand is acme". A shard keeps a bitmap
 * of SKUs per term (sku_index.h), and a coordinator names groups of SKUs by their terms.
 *
 * Terms are hashed with the cluster's seed, so clients cannot choose colliding values. No
 * term is 0. They travel between nodes, so the numbers and the hashing must not change.
 *
 * Pure; any thread.
 */
#ifndef SOUK_SHARD_INVENTORY_SKU_TERM_H
#define SOUK_SHARD_INVENTORY_SKU_TERM_H

#include "shard/inventory/types.h"

enum sku_term_field {
    SKU_TERM_PRODUCT = 1,
    SKU_TERM_NAME = 2,
    SKU_TERM_BRAND = 3,
    SKU_TERM_CATEGORY = 4,      /* one element of the path, or several from its root on */
    SKU_TERM_CATEGORY_PATH = 5, /* the whole path */
    SKU_TERM_PRICE = 6,
    SKU_TERM_CURRENCY = 7,
    SKU_TERM_ATTRIBUTE = 8,
    SKU_TERM_OPTION = 9,
    SKU_TERM_ACTIVE = 10,
    SKU_TERM_IN_STOCK = 11,  /* at the location that is the value */
    SKU_TERM_ORDERABLE = 12, /* likewise, counting the backorder limit */
    SKU_TERM_NAME_TRIGRAM = 13,
    SKU_TERM_PRICE_BAND = 14, /* its value is the number of the band */
    SKU_TERM_UNTRACKED = 15,  /* in stock everywhere */
    SKU_TERM_STOCK_BAND = 24, /* sku_index.h; its value is the number of the band */
    SKU_TERM_WORD = 30,       /* word_index.h */
    SKU_TERM_IDENTIFIER = 31,
    SKU_TERM_NAME_HEAD = 32,
    SKU_TERM_WORD_SEAM = 33,
    SKU_TERM_ID = 34,
    SKU_TERM_LIST_PRICED = 40, /* it has list prices, whose bands it is in too */
};

enum {
    SKU_TRIGRAM_BYTES = 3,
    SKU_PRICE_BANDS = 64,
};

/* The term "the SKU has this field". `name` is that of an attribute or option, else empty. */
uint64_t sku_term_present(uint64_t seed, enum sku_term_field field, struct slice name);

/* The terms "the field has this value", derived from the field's `present` term. */
uint64_t sku_term_text(uint64_t present, struct slice text);
uint64_t sku_term_number(uint64_t present, int64_t units, int32_t nanos);
uint64_t sku_term_flag(uint64_t present, bool flag);

/* The term "the name contains these three bytes". Trigrams share a bounded number of terms,
 * so a SKU with the term may still lack the trigram. */
uint64_t sku_term_trigram(uint64_t present,
                          const uint8_t bytes[static SKU_TRIGRAM_BYTES]);

/* The band of an amount, below SKU_PRICE_BANDS: two bands per power of two, from 1/16. A
 * greater amount never has a lower band. */
uint32_t sku_price_band(int64_t units, int32_t nanos);

/* The term of the SKU's value of a single-valued field (not CATEGORY); 0 if it has none. */
uint64_t sku_term_of(uint64_t seed, const struct inventory_sku *sku,
                     enum sku_term_field field, struct slice name);

/* The term "the field is a list": an attribute list, or CATEGORY_PATH with additional categories. */
uint64_t sku_term_has_list(uint64_t present);
/* The term of the SKUs with exactly this SKU's list; 0 if it has none. */
uint64_t sku_term_of_list(uint64_t present, const struct inventory_sku *sku,
                          enum sku_term_field field, struct slice name);

/* Visits the SKU's terms, except those of stock. A term may be visited twice. */
typedef void sku_term_visit(void *context, uint64_t term);
void sku_terms_each(uint64_t seed, const struct inventory_sku *sku, sku_term_visit *visit,
                    void *context);

#endif
