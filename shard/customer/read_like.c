/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/read_like.h"

#include "shard/customer/customer_private.h"

uint32_t customer_profiles_like(const struct customer_shard *shard,
                                struct hash128 pattern, struct hash128 mask,
                                struct hash128 *out_found, uint32_t most)
{
    /* Ranks are reversed hashes, so equal low bits make one run of ranks. */
    uint64_t rank = map_rank(pattern.low & mask.low);
    uint64_t last = map_rank(pattern.low | ~mask.low);
    uint32_t count = 0;
    do {
        for (const struct map_node *node = map_chain(&shard->customers, rank, &rank);
             node != NULL && count < most; node = node->next) {
            const struct customer_row *row =
                CONTAINER_OF(node, const struct customer_row, node);
            if (row->profile != NULL &&
                ((row->id.high ^ pattern.high) & mask.high) == 0 &&
                ((row->id.low ^ pattern.low) & mask.low) == 0) {
                out_found[count++] = row->id;
            }
        }
    } while (rank != 0 && rank <= last);
    return count;
}
