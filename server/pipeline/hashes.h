/* SPDX-License-Identifier: Apache-2.0 */
/* Lists of SKU hashes. */
#ifndef SOUK_SERVER_PIPELINE_HASHES_H
#define SOUK_SERVER_PIPELINE_HASHES_H

#include "shard/base/hash_index.h"

struct hash_list {
    const uint64_t *hashes;
    uint32_t count;
};

/* Sorts in place and removes duplicates. */
struct hash_list hash_list_sort(uint64_t *hashes, uint32_t count);
bool hash_list_has_sorted(struct hash_list list, uint64_t hash);
bool hash_list_has(struct hash_list list, uint64_t hash);

#endif
