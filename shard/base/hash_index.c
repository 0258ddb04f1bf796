/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/hash_index.h"

enum {
    HASH_INDEX_MIN = 128,
};

enum status hash_index_reserve(struct hash_index *index, size_t more, struct arena *arena)
{
    size_t needed = 2 * (index->count + more);
    if (needed <= index->capacity) {
        return STATUS_OK;
    }
    struct hash_index grown = {.capacity = index->capacity > 0 ? index->capacity * 4
                                                               : HASH_INDEX_MIN,
                               .count = index->count};
    while (grown.capacity < needed) {
        grown.capacity *= 2;
    }
    grown.slots = arena_zalloc(arena, grown.capacity * sizeof *grown.slots);
    if (grown.slots == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < index->capacity; i++) {
        if (index->slots[i].used) {
            *hash_index_seek(&grown, index->slots[i].hash) = index->slots[i];
        }
    }
    *index = grown;
    return STATUS_OK;
}

enum status hash_index_add(struct hash_index *index, uint64_t hash, uint32_t value,
                           struct arena *arena)
{
    TRY(hash_index_reserve(index, 1, arena));
    struct hash_index_slot *slot = hash_index_seek(index, hash);
    if (!slot->used) {
        *slot = (struct hash_index_slot){.hash = hash, .value = value, .used = true};
        index->count++;
    }
    return STATUS_OK;
}
