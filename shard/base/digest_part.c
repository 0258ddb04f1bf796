/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/digest_part.h"

/* Hashes with the same low bits have consecutive ranks. */
struct map_node *digest_part_next(struct digest_part part, const struct map *map,
                                  const struct map_node *node)
{
    if (part.bits == 0) {
        return map_next(map, node);
    }
    uint64_t rank = map_rank(node != NULL ? node->hash : part.index);
    struct map_node *next = map_chain(map, rank, &rank);
    next = node != NULL ? node->next : next;
    for (;;) {
        while (next != NULL && !digest_part_has(part, next->hash)) {
            next = next->next;
        }
        if (next != NULL || rank == 0 || !digest_part_has(part, map_rank(rank))) {
            return next;
        }
        next = map_chain(map, rank, &rank);
    }
}
