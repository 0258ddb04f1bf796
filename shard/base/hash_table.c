/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/hash_table.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    CAPACITY_MIN = 8,
};

static uint64_t *slot_at(const struct hash_table *table, size_t entry_size, size_t index)
{
    return (void *)((char *)table->slots + index * entry_size);
}

/* Returns the slot that has the key, or the free one where it belongs. */
static uint64_t *slot_of(const struct hash_table *table, size_t entry_size, uint64_t key)
{
    for (size_t index = hash_mix(key);; index++) {
        uint64_t *slot = slot_at(table, entry_size, index & (table->capacity - 1));
        if (*slot == 0 || *slot == key) {
            return slot;
        }
    }
}

void hash_table_close(struct hash_table *table)
{
    free(table->slots);
    *table = (struct hash_table){0};
}

void hash_table_reset(struct hash_table *table, size_t entry_size, size_t count)
{
    size_t capacity = CAPACITY_MIN;
    while (capacity / 4 * 3 < count) {
        capacity *= 2;
    }
    ASSERT(capacity <= UINT32_MAX);
    free(table->slots);
    *table = (struct hash_table){.slots = memory_zalloc(capacity * entry_size),
                                 .capacity = (uint32_t)capacity};
}

void *hash_table_find(const struct hash_table *table, size_t entry_size, uint64_t key)
{
    uint64_t *slot = table->count > 0 ? slot_of(table, entry_size, key) : NULL;
    return slot != NULL && *slot != 0 ? slot : NULL;
}

static void table_grow(struct hash_table *table, size_t entry_size)
{
    struct hash_table grown = {0};
    hash_table_reset(&grown, entry_size, (size_t)table->count + 1);
    for (size_t i = 0; i < table->capacity; i++) {
        const uint64_t *slot = slot_at(table, entry_size, i);
        if (*slot != 0) {
            memcpy(slot_of(&grown, entry_size, *slot), slot, entry_size);
        }
    }
    grown.count = table->count;
    free(table->slots);
    *table = grown;
}

void *hash_table_add(struct hash_table *table, size_t entry_size, uint64_t key)
{
    ASSERT(key != 0);
    if (table->count >= table->capacity / 4 * 3) {
        table_grow(table, entry_size);
    }
    uint64_t *slot = slot_of(table, entry_size, key);
    table->count += *slot == 0;
    *slot = key;
    return slot;
}
