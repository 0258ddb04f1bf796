/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers the distinct SKUs of a history from 0, so that its events are grouped without a sort. */
#ifndef SOUK_SHARD_INSIGHT_SKU_PLACES_H
#define SOUK_SHARD_INSIGHT_SKU_PLACES_H

#include <stdlib.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"

struct sku_places {
    uint32_t *slots;  /* 1 + a place; 0: free */
    uint64_t *hashes; /* by place */
    size_t mask;
    uint32_t count;
};

static inline void sku_places_init(struct sku_places *places, size_t count_max)
{
    size_t size = 2;
    while (size < 2 * count_max) {
        size *= 2;
    }
    *places = (struct sku_places){.slots = memory_zalloc(size * sizeof(uint32_t)),
                                  .hashes = memory_alloc(count_max * sizeof(uint64_t)),
                                  .mask = size - 1};
}

static inline void sku_places_close(struct sku_places *places)
{
    free(places->slots);
    free(places->hashes);
}

/* The SKU's place; a new SKU gets the next one. */
static inline uint32_t sku_places_add(struct sku_places *places, uint64_t sku_hash)
{
    size_t slot = hash_mix(sku_hash) & places->mask;
    while (places->slots[slot] != 0 &&
           places->hashes[places->slots[slot] - 1] != sku_hash) {
        slot = (slot + 1) & places->mask;
    }
    if (places->slots[slot] == 0) {
        places->hashes[places->count] = sku_hash;
        places->slots[slot] = ++places->count;
    }
    return places->slots[slot] - 1;
}

#endif
