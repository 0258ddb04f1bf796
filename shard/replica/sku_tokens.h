/* SPDX-License-Identifier: Apache-2.0 */
/* What a SKU shard tells its content indexes (shard/recommend/content.h) about each ACTIVE SKU. */
#ifndef SOUK_SHARD_REPLICA_SKU_TOKENS_H
#define SOUK_SHARD_REPLICA_SKU_TOKENS_H

#include "shard/inventory/words.h"
#include "shard/replica/work.h"

struct sku_tokens {
    struct content_indexes indexes;
    struct word_stemmer stemmer;
    struct cached_stem *stems; /* NULL unless the shard is loading */
};

void sku_tokens_init(struct sku_tokens *tokens);
void sku_tokens_close(struct sku_tokens *tokens);
void sku_tokens_put(struct sku_tokens *tokens, uint64_t sku_hash, uint64_t product,
                    const struct inventory_sku *sku);
void sku_tokens_remove(struct sku_tokens *tokens, uint64_t sku_hash);
/* Serves REPLICA_QUERY_TOKENS. INVALID, TOO_LARGE. */
MUST_USE enum status sku_tokens_read(const struct sku_tokens *tokens,
                                     const struct replica_read *read);
uint64_t sku_tokens_bytes(const struct sku_tokens *tokens);

/* Call these before and after the SKUs of a shard are loaded. */
void sku_tokens_begin_load(struct sku_tokens *tokens);
void sku_tokens_end_load(struct sku_tokens *tokens);

/* As content_divide, into two new ones. */
void sku_tokens_divide(struct sku_tokens *parent, uint64_t cut, struct sku_tokens *lower,
                       struct sku_tokens *upper);

#endif
