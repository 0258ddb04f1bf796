/* SPDX-License-Identifier: Apache-2.0 */
/* A map in an arena from a hash to an index. The hashes are seeded per cluster, so they need no mixing. */
#ifndef SOUK_SHARD_BASE_HASH_INDEX_H
#define SOUK_SHARD_BASE_HASH_INDEX_H

#include "shard/base/arena.h"
#include "shard/base/status.h"

/* All zero: empty. */
struct hash_index {
    struct hash_index_slot {
        uint64_t hash;
        uint32_t value;
        bool used;
    } * slots;
    uint32_t capacity; /* a power of two, or 0 */
    uint32_t count;
};

/* Makes room for so many further hashes. TOO_LARGE (arena). */
MUST_USE enum status hash_index_reserve(struct hash_index *index, size_t more,
                                        struct arena *arena);
/* Keeps the old value of a hash that is present. TOO_LARGE (arena). */
MUST_USE enum status hash_index_add(struct hash_index *index, uint64_t hash,
                                    uint32_t value, struct arena *arena);

static inline struct hash_index_slot *hash_index_seek(const struct hash_index *index,
                                                      uint64_t hash)
{
    uint64_t at = hash & (index->capacity - 1);
    while (index->slots[at].used && index->slots[at].hash != hash) {
        at = (at + 1) & (index->capacity - 1);
    }
    return &index->slots[at];
}

/* `out_value` may be NULL. */
static inline bool hash_index_find(const struct hash_index *index, uint64_t hash,
                                   uint32_t *out_value)
{
    const struct hash_index_slot *slot =
        index->count > 0 ? hash_index_seek(index, hash) : NULL;
    if (slot == NULL || !slot->used) {
        return false;
    }
    if (out_value != NULL) {
        *out_value = slot->value;
    }
    return true;
}

/* Numbers hashes from 0, in the order in which they first come. There must be room. */
static inline uint32_t hash_index_number(struct hash_index *index, uint64_t hash)
{
    struct hash_index_slot *slot = hash_index_seek(index, hash);
    if (!slot->used) {
        *slot = (struct hash_index_slot){hash, index->count++, true};
    }
    return slot->value;
}

#endif
