/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One frame per shard: all that the sources of one tier ask of a customer shard, or of a
 * SKU shard, and what that shard found. The coordinator fills the question, a replica
 * answers it, whatever carries it between them.
 *
 * Plain structs; memory is the caller's arena.
 */
#ifndef SOUK_SHARD_RECOMMEND_SOURCES_H
#define SOUK_SHARD_RECOMMEND_SOURCES_H

#include "shard/recommend/arrivals.h"
#include "shard/recommend/content.h"
#include "shard/recommend/list_check.h"
#include "shard/recommend/placement.h"
#include "shard/recommend/search.h"
#include "shard/recommend/walk.h"

/* Of a customer shard. `sources` is a set of 1 << enum recommend_source, out of
 * NEIGHBOURS, WALK and WALK_THEN; buckets outside the shard are left out of each. */
struct recommend_customer_search {
    uint32_t sources;
    bool
        by_product; /* level 5: items are keys (product_map.h), and the pooled evidence is searched */
    struct recommend_query neighbours;
    struct walk_query walk;
    struct walk_query walk_then; /* window > 0 */
    struct list_check check;     /* with LIST_CHECK_BIT */
};
/* `sources` are those of the question that could be searched here; members of others are
 * unset. */
struct recommend_customer_found {
    uint32_t sources;
    struct recommend_partial neighbours;
    struct walk_partial walk;
    struct walk_partial walk_then;
    struct list_reports reports;
};

/* Of a SKU shard; out of CONTENT, WORDS and ARRIVALS. The first two are missing in what is found
 * while the shard's degrees of tokens are not known yet. */
struct recommend_sku_search {
    uint32_t sources;
    struct content_query content;
    struct content_query words; /* level 3 */
    uint32_t arrivals_pool;     /* 1 .. ARRIVALS_POOL_MAX */
    struct list_check check;    /* with LIST_CHECK_BIT */
};
struct recommend_sku_found {
    uint32_t sources;
    struct recommend_partial content;
    struct recommend_partial words;
    struct arrivals_list arrivals;
    struct list_reports reports;
};

/* The token indexes of a SKU shard. */
struct content_indexes {
    struct content_index *attributes;
    struct content_index *words;
};

/* Searches CONTENT and WORDS as far as they are asked for, and adds them to `out`. That is set only
 * by the last slice. Errors as content_search. */
MUST_USE enum status recommend_search_tokens(const struct content_indexes *indexes,
                                             const struct degree_table *degrees,
                                             const struct recommend_sku_search *search,
                                             struct slicing *slicing, struct arena *arena,
                                             struct recommend_sku_found *out);

/* The items that a result names, counted once per list. */
uint64_t recommend_customer_found_items(const struct recommend_customer_found *found);
uint64_t recommend_sku_found_items(const struct recommend_sku_found *found);
/* What one shard with the data of all would have found. Each of the `count` results has all of
 * `sources`; other members of `out` are left alone. INVALID, QUANTITY_OVERFLOW, TOO_LARGE. */
MUST_USE enum status
recommend_customer_found_merge(const struct recommend_customer_found *const *found,
                               size_t count, uint32_t sources, struct arena *arena,
                               struct recommend_customer_found *out);
/* Likewise, for results that have all sources of `search`. */
MUST_USE enum status
recommend_sku_found_merge(const struct recommend_sku_found *const *found, size_t count,
                          const struct recommend_sku_search *search, struct arena *arena,
                          struct recommend_sku_found *out);

/* The attribute tokens of SKUs, asked of their owners before content can be searched. From
 * level 3 a shard appends CONTENT_TOKEN_SKUS and the tokens of its words, if the SKU has any. */
struct recommend_tokens {
    const uint64_t *tokens; /* sorted, distinct; NULL and 0 of an unknown SKU */
    uint32_t token_count;
};

/* Separates the two kinds. A list that is too long becomes empty. */
void recommend_tokens_split(struct recommend_tokens all,
                            struct recommend_tokens *out_attributes,
                            struct recommend_tokens *out_words);

/* The degree vectors of a node: what each counts, and whose it is. */
enum recommend_degrees {
    RECOMMEND_DEGREES_SESSIONS,  /* sessions per item; evidence of customer shards */
    RECOMMEND_DEGREES_CUSTOMERS, /* customers per item; histories of customer shards */
    RECOMMEND_DEGREES_TOKENS,    /* SKUs per token; content of SKU shards */
    RECOMMEND_DEGREES_PLACES,    /* sessions per place and item; evidence, as SESSIONS */
    /* The same counts by key (product_map.h). */
    RECOMMEND_DEGREES_POOLED_SESSIONS,
    RECOMMEND_DEGREES_POOLED_CUSTOMERS,
    RECOMMEND_DEGREES_POOLED_PLACES,
    RECOMMEND_DEGREES_KINDS,
};

/* The kind that a pooled one corresponds to. Any other is returned as it is. */
static inline enum recommend_degrees recommend_degrees_by_sku(enum recommend_degrees kind)
{
    return kind == RECOMMEND_DEGREES_POOLED_SESSIONS    ? RECOMMEND_DEGREES_SESSIONS
           : kind == RECOMMEND_DEGREES_POOLED_CUSTOMERS ? RECOMMEND_DEGREES_CUSTOMERS
           : kind == RECOMMEND_DEGREES_POOLED_PLACES    ? RECOMMEND_DEGREES_PLACES
                                                        : kind;
}

#endif
