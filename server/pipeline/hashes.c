/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/hashes.h"

#include <stdlib.h>

#include "shard/base/sorted.h"
#include "shard/recommend/rank.h"

enum {
    HASH_INDEX_MIN = 128,
};

struct hash_index_slot {
    uint64_t hash;
    uint32_t value;
    bool used;
};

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

static struct hash_index_slot *index_slot(const struct hash_index *index, uint64_t hash)
{
    uint64_t at = hash & (index->capacity - 1);
    while (index->slots[at].used && index->slots[at].hash != hash) {
        at = (at + 1) & (index->capacity - 1);
    }
    return &index->slots[at];
}

bool hash_index_find(const struct hash_index *index, uint64_t hash, uint32_t *out_value)
{
    const struct hash_index_slot *slot =
        index->capacity > 0 ? index_slot(index, hash) : NULL;
    if (slot == NULL || !slot->used) {
        return false;
    }
    if (out_value != NULL) {
        *out_value = slot->value;
    }
    return true;
}

static enum status index_grow(struct hash_index *index, struct arena *arena)
{
    struct hash_index grown = {.capacity = index->capacity > 0 ? index->capacity * 4
                                                               : HASH_INDEX_MIN,
                               .count = index->count};
    grown.slots = arena_zalloc(arena, grown.capacity * sizeof *grown.slots);
    if (grown.slots == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < index->capacity; i++) {
        if (index->slots[i].used) {
            *index_slot(&grown, index->slots[i].hash) = index->slots[i];
        }
    }
    *index = grown;
    return STATUS_OK;
}

enum status hash_index_add(struct hash_index *index, uint64_t hash, uint32_t value,
                           struct arena *arena)
{
    if (index->count * 2 >= index->capacity) {
        TRY(index_grow(index, arena));
    }
    struct hash_index_slot *slot = index_slot(index, hash);
    if (!slot->used) {
        *slot = (struct hash_index_slot){.hash = hash, .value = value, .used = true};
        index->count++;
    }
    return STATUS_OK;
}
