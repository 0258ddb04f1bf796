/* SPDX-License-Identifier: Apache-2.0 */
/* From the texts of a SKU to the rules or promotions whose conditions may match it. */
#ifndef SOUK_SHARD_MERCHANDISING_CONDITION_INDEX_H
#define SOUK_SHARD_MERCHANDISING_CONDITION_INDEX_H

#include "shard/inventory/query/filter.h"

enum {
    CONDITION_INDEX_WORDS = 16, /* of a set of entries; bit i stands for entry i */
};

struct condition_index;

/* `tests` is the number of comparisons that will be added. The arena must have no limit. */
struct condition_index *condition_index_new(uint64_t tests, struct arena *arena);
/* An entry may have several conditions. */
void condition_index_add(struct condition_index *index, uint32_t entry,
                         const struct filter *condition, struct arena *arena);
/* Every entry with a condition that matches is among them. */
void condition_index_find(const struct condition_index *index,
                          const struct inventory_sku *sku,
                          uint64_t out_entries[static CONDITION_INDEX_WORDS]);

#endif
