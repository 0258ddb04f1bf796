/* SPDX-License-Identifier: Apache-2.0 */
/* Lists and maps of SKU hashes. The hashes are seeded per cluster, so they need no mixing. */
#ifndef SOUK_SERVER_PIPELINE_HASHES_H
#define SOUK_SERVER_PIPELINE_HASHES_H

#include "shard/base/arena.h"
#include "shard/base/status.h"

struct hash_list {
    const uint64_t *hashes;
    uint32_t count;
};

/* From a hash to an index. All zero: empty. */
struct hash_index {
    struct hash_index_slot *slots;
    uint32_t capacity; /* a power of two, or 0 */
    uint32_t count;
};

/* Sorts in place and removes duplicates. */
struct hash_list hash_list_sort(uint64_t *hashes, uint32_t count);
bool hash_list_has_sorted(struct hash_list list, uint64_t hash);
bool hash_list_has(struct hash_list list, uint64_t hash);

/* `out_value` may be NULL. */
bool hash_index_find(const struct hash_index *index, uint64_t hash, uint32_t *out_value);
/* Keeps the old value of a hash that is present. TOO_LARGE (arena). */
MUST_USE enum status hash_index_add(struct hash_index *index, uint64_t hash,
                                    uint32_t value, struct arena *arena);

#endif
