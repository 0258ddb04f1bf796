/* SPDX-License-Identifier: Apache-2.0 */
#include "server/training/sample.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/wire.h"
#include "shard/recommend/evidence.h"

enum {
    /* The copy itself, and the indexes and item counts that are built from it. */
    ACTOR_BYTES = 400,
    EVENT_BYTES = 140,
    SKU_BYTES = 700,
    TOKEN_BYTES = 48,
};

uint64_t sample_bytes_of(uint64_t actors, uint64_t events)
{
    return actors * ACTOR_BYTES + events * EVENT_BYTES;
}

uint64_t sample_hash_max(uint64_t all_bytes, uint64_t bytes)
{
    const uint64_t bucket = UINT64_MAX / EVIDENCE_BUCKETS_MAX + 1;
    if (all_bytes <= bytes) {
        return UINT64_MAX;
    }
    uint64_t buckets = bytes * EVIDENCE_BUCKETS_MAX / all_bytes, end = bucket;
    for (all_bytes /= EVIDENCE_BUCKETS_MAX; all_bytes > bytes; all_bytes /= 2) {
        end /= 2;
    }
    return (buckets > 0 ? buckets * bucket : end) - 1;
}

void sample_init(struct sample *sample)
{
    *sample = (struct sample){0};
    arena_init(&sample->arena, NULL, 0, 0);
}

void sample_close(struct sample *sample)
{
    free(sample->actors);
    hash_table_close(&sample->skus);
    arena_close(&sample->arena);
}

uint64_t sample_bytes(const struct sample *sample)
{
    return sample_bytes_of(sample->actor_count, sample->event_count) +
           (uint64_t)sample->skus.count * SKU_BYTES + sample->token_count * TOKEN_BYTES;
}

enum status sample_add_page(struct sample *sample, struct slice page)
{
    while (page.size > 0) {
        struct replay_actor actor;
        TRY(replay_actor_read(&page, &sample->arena, &actor));
        for (uint32_t i = 0; i < actor.event_count; i++) {
            if (actor.events[i].sku_hash == 0) {
                return STATUS_CHECKSUM;
            }
            if (sample->products != NULL) {
                /* The events are in the sample's own arena. */
                product_map_keys(sample->products,
                                 WIRE_MUTABLE(&actor.events[i].sku_hash), 1);
            }
            hash_table_add(&sample->skus, sizeof(struct sample_sku),
                           actor.events[i].sku_hash);
        }
        /* Searches sample per bucket, so the actors of a few buckets must fill all of them. */
        actor.id.high = hash_mix(actor.id.high);
        MEMORY_APPEND(sample->actors, sample->actor_count, sample->actor_capacity, actor);
        sample->event_count += actor.event_count;
    }
    return STATUS_OK;
}

static int actor_compare(const void *left, const void *right)
{
    const struct hash128 a = ((const struct replay_actor *)left)->id;
    const struct hash128 b = ((const struct replay_actor *)right)->id;
    if (a.high != b.high) {
        return a.high < b.high ? -1 : 1;
    }
    return a.low < b.low ? -1 : a.low > b.low;
}

void sample_sort(struct sample *sample)
{
    if (sample->actor_count > 0) {
        qsort(sample->actors, sample->actor_count, sizeof *sample->actors, actor_compare);
    }
}

void sample_set_tokens(struct sample *sample, uint64_t sku_hash,
                       const struct recommend_tokens *tokens)
{
    struct sample_sku *sku = hash_table_find(&sample->skus, sizeof *sku, sku_hash);
    if (tokens->token_count > 0) {
        sku->tokens = (struct recommend_tokens){
            .tokens = arena_copy(&sample->arena, tokens->tokens,
                                 tokens->token_count * sizeof *tokens->tokens),
            .token_count = tokens->token_count};
        sample->token_count += tokens->token_count;
    }
}

const struct sample_sku *sample_sku(const struct sample *sample, uint64_t sku_hash)
{
    return hash_table_find(&sample->skus, sizeof(struct sample_sku), sku_hash);
}
