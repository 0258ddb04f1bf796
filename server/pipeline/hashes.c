/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/hashes.h"

#include <stdlib.h>

#include "shard/base/sorted.h"
#include "shard/recommend/rank.h"

struct hash_list hash_list_sort(uint64_t *hashes, uint32_t count)
{
    uint32_t kept = 0;
    if (count > 1) {
        qsort(hashes, count, sizeof *hashes, compare_u64);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (kept == 0 || hashes[i] != hashes[kept - 1]) {
            hashes[kept++] = hashes[i];
        }
    }
    return (struct hash_list){hashes, kept};
}

bool hash_list_has_sorted(struct hash_list list, uint64_t hash)
{
    return sku_set_has(&(const struct sku_set){list.hashes, list.count}, hash);
}

bool hash_list_has(struct hash_list list, uint64_t hash)
{
    for (uint32_t i = 0; i < list.count; i++) {
        if (list.hashes[i] == hash) {
            return true;
        }
    }
    return false;
}
