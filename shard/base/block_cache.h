/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a few freed blocks of the sizes that arenas use. malloc serves those sizes from its slow
 * path, and hands out the memory that was freed longest ago, which has left the CPU's caches.
 * Any thread; one that meets another here uses malloc and never waits.
 */
#ifndef SOUK_SHARD_BASE_BLOCK_CACHE_H
#define SOUK_SHARD_BASE_BLOCK_CACHE_H

#include <stddef.h>

enum {
    BLOCK_CACHE_BYTES_MIN = 4096, /* the sizes are this times a power of the factor */
    BLOCK_CACHE_FACTOR = 4,
    BLOCK_CACHE_SIZES = 3,
    BLOCK_CACHE_BYTES_MAX = 1 << 16,
    BLOCK_CACHE_KEPT_BYTES_MAX = 4 << 20, /* of each size */
};

/* Any size; never NULL. */
void *block_cache_take(size_t size);
void block_cache_give(void *block, size_t size);

#endif
