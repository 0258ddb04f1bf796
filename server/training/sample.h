/* SPDX-License-Identifier: Apache-2.0 */
/* The histories that a run replays, and the attribute tokens of their SKUs. */
#ifndef SOUK_SERVER_TRAINING_SAMPLE_H
#define SOUK_SERVER_TRAINING_SAMPLE_H

#include "shard/customer/replay.h"
#include "shard/recommend/product_map.h"
#include "shard/recommend/sources.h"

struct sample_sku {
    uint64_t sku_hash;
    struct recommend_tokens tokens;
};

struct sample {
    const struct product_map
        *products; /* if set before the first page, events get their keys */
    struct replay_actor *actors;
    size_t actor_count;
    size_t actor_capacity;
    uint64_t event_count;
    struct hash_table skus; /* of struct sample_sku */
    uint64_t token_count;
    struct arena arena;
};

/* The memory that so much history takes while it is replayed, at most about. */
uint64_t sample_bytes_of(uint64_t actors, uint64_t events);
/* Actors are sampled by their routing hash, so by virtual bucket and whatever the shards are. Returns
 * the highest hash of a sample that fits `bytes`, if all history takes `all_bytes`. */
uint64_t sample_hash_max(uint64_t all_bytes, uint64_t bytes);

void sample_init(struct sample *sample);
void sample_close(struct sample *sample);
uint64_t sample_bytes(const struct sample *sample);
/* Adds the actors of a page (shard/customer/replay.h). CHECKSUM. */
MUST_USE enum status sample_add_page(struct sample *sample, struct slice page);
/* Puts the actors into an order that does not depend on that of the pages. */
void sample_sort(struct sample *sample);
/* Copies the tokens of a SKU that the sample has. */
void sample_set_tokens(struct sample *sample, uint64_t sku_hash,
                       const struct recommend_tokens *tokens);
/* NULL if no event names the SKU. */
const struct sample_sku *sample_sku(const struct sample *sample, uint64_t sku_hash);

#endif
