/* SPDX-License-Identifier: Apache-2.0 */
/* The state behind content.h, as content_search.c reads it. */
#ifndef SOUK_SHARD_RECOMMEND_CONTENT_PRIVATE_H
#define SOUK_SHARD_RECOMMEND_CONTENT_PRIVATE_H

#include "shard/base/map.h"
#include "shard/recommend/content.h"
#include "shard/recommend/degree_log.h"

/* A SKU. Each of its tokens knows where the SKU stands in the token's list. */
struct content_sku {
    struct map_node node; /* its hash is the SKU's */
    uint32_t number;      /* place in content_index.skus */
    uint32_t token_count;
    uint64_t product;  /* its term, or 0 */
    uint64_t ignored;  /* bit i: a search by product ignores token i */
    uint64_t tokens[]; /* sorted; as many uint32_t places follow */
};

enum {
    CONTENT_TOKEN_INLINE = 2, /* most words have one or two SKUs */
    CONTENT_PREFETCHED = 8,   /* SKUs ahead of a loop */
};

/* The numbers of the SKUs with one token, in no order. */
struct content_token {
    struct map_node node; /* its hash is the token */
    union {
        uint32_t few[CONTENT_TOKEN_INLINE];
        uint32_t *many; /* once the capacity is greater */
    };
    uint32_t count;
    uint32_t capacity;
};

static inline const uint32_t *content_token_numbers(const struct content_token *token)
{
    return token->capacity > CONTENT_TOKEN_INLINE ? token->many : token->few;
}

struct content_index {
    struct map sku_index;
    struct map token_index;
    struct content_sku **skus; /* by number; NULL: the number is free */
    size_t number_count;
    size_t number_capacity;
    int64_t *dates_ms; /* by number; NULL until a SKU is dated */
    /* By number: equal for variants that a search by product cannot tell apart, and 0 without a product. NULL until a SKU has one. */
    uint64_t *fingerprints;
    uint32_t *free_numbers;
    size_t free_count;
    size_t free_capacity;
    bool
        places_stale; /* content_divide leaves them, because updating them would prolong a split */
    bool loading; /* degrees are noted at the end */
    struct degree_log degree_log;
    struct content_index *first; /* whose log is used instead; or NULL */
    uint64_t postings;
    uint64_t log_index;
    uint64_t *
        change_indexes; /* by the low bits of a token; NULL until an entry changes a SKU */
};

struct content_sku *content_sku_find(const struct content_index *index,
                                     uint64_t sku_hash);
const struct content_token *content_token_find(const struct content_index *index,
                                               uint64_t hash);

#endif
