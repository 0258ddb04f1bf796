/* SPDX-License-Identifier: Apache-2.0 */
/* What several sources of this folder share: bounded reading, integer roots, exclusion,
 * the order of reasons. Pure; private to this folder. */
#ifndef SOUK_SHARD_RECOMMEND_SHARED_H
#define SOUK_SHARD_RECOMMEND_SHARED_H

#include "shard/base/encode.h"
#include "shard/recommend/rank.h"

__extension__ typedef unsigned __int128 shared_wide;

/* A varint that must not pass `max`. */
uint32_t shared_read_small(struct reader *reader, uint32_t max);
/* floor of the square root. */
uint64_t shared_root(shared_wide value);
/* Whether `options->excluded` names it, or `options->within` does not. */
bool shared_excluded(const struct recommend_rank_options *options, uint64_t sku_hash);
/* Weight descending, then by what they relate to. */
void shared_reasons_sort(struct recommend_reason *reasons, uint32_t count);

/* Inserts the reason in that order. If there are too many, the last one is dropped. */
void shared_reason_add(struct recommend_ranked_item *item,
                       const struct recommend_reason *reason);
/* Scales the weights so that they add up to 1. */
void shared_reasons_normalize(struct recommend_ranked_item *item);

/* Numbers SKUs in the order of their first appearance, so that rows can be folded without sorting. */
struct sku_numbers {
    uint64_t *hashes; /* by number */
    uint32_t *slots;  /* number + 1; 0: free */
    uint32_t count;
    unsigned shift;
};

/* For up to `count_max` SKUs. TOO_LARGE (arena). */
MUST_USE enum status sku_numbers_init(struct sku_numbers *numbers, size_t count_max,
                                      struct arena *arena);

/* A new SKU gets the count before the call. */
static inline uint32_t sku_number(struct sku_numbers *numbers, uint64_t sku_hash)
{
    uint64_t at = sku_hash * UINT64_C(0x9e3779b97f4a7c15) >> numbers->shift;
    while (numbers->slots[at] != 0) {
        if (numbers->hashes[numbers->slots[at] - 1] == sku_hash) {
            return numbers->slots[at] - 1;
        }
        at = (at + 1) & UINT64_MAX >> numbers->shift;
    }
    numbers->hashes[numbers->count] = sku_hash;
    numbers->slots[at] = numbers->count + 1;
    return numbers->count++;
}

/* An item without reasons. Their unused places, most of the struct, are left as they are. */
static inline void shared_item_init(struct recommend_ranked_item *item, uint64_t sku_hash,
                                    double score, uint32_t tier)
{
    item->sku_hash = sku_hash;
    item->score = score;
    item->reason_count = 0;
    item->tier = tier;
    item->unexplained = NULL;
}

#endif
