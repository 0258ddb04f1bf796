/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One of the parts into which a state's digest is divided, so that writes can be applied between
 * them. A row's key decides its part, alike on every replica. Pure; any thread.
 */
#ifndef SOUK_SHARD_BASE_DIGEST_PART_H
#define SOUK_SHARD_BASE_DIGEST_PART_H

#include "shard/base/map.h"

enum {
    DIGEST_PART_BITS_MAX = 10,
};

/* Part `index` of 2^bits. Part 0 also has whatever is not divided. */
struct digest_part {
    uint32_t bits;
    uint32_t index;
};

#define DIGEST_WHOLE ((struct digest_part){0})

static inline bool digest_part_has(struct digest_part part, uint64_t hash)
{
    return (hash & ((UINT64_C(1) << part.bits) - 1)) == part.index;
}

/* As map_next, for the nodes whose hash the part has. It reads only their chains. */
struct map_node *digest_part_next(struct digest_part part, const struct map *map,
                                  const struct map_node *node);

#endif
