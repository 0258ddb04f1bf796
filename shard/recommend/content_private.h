/* SPDX-License-Identifier: Apache-2.0 */
/* The state behind content.h, as content_search.c reads it. */
#ifndef SOUK_SHARD_RECOMMEND_CONTENT_PRIVATE_H
#define SOUK_SHARD_RECOMMEND_CONTENT_PRIVATE_H

#include "shard/base/map.h"
#include "shard/recommend/content.h"
#include "shard/recommend/degree_log.h"

/* A SKU. Each of its tokens knows where the SKU stands in the token's list. */
struct content_sku {
    struct map_node node;
    uint64_t sku_hash;
    int64_t arrival_ms;
    uint32_t number; /* place in content_index.skus */
    uint32_t token_count;
    uint64_t tokens[]; /* sorted; as many uint32_t places follow */
};

/* The SKUs with one token, in no order. */
struct content_token {
    struct map_node node;
    uint64_t hash;
    struct content_sku **skus; /* &only until it has two: most words have one SKU */
    struct content_sku *only;
    uint32_t count;
    uint32_t capacity;
};

struct content_index {
    struct map sku_index;
    struct map token_index;
    struct content_sku **skus; /* in no order */
    size_t sku_count;
    size_t sku_capacity;
    struct degree_log degree_log;
    struct content_index *first; /* whose log is used instead; or NULL */
    uint64_t postings;
};

struct content_sku *content_sku_find(const struct content_index *index,
                                     uint64_t sku_hash);
const struct content_token *content_token_find(const struct content_index *index,
                                               uint64_t hash);

#endif
