/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An open-addressing table of entries that all have `entry_size` bytes and begin with a
 * uint64_t key. Key 0 marks a free slot. Entries are never removed, and they move when the table
 * grows. The order of the slots depends on history, so nothing replicated may follow it.
 *
 * It grows in one step. For millions of entries on a shard's loop, use flat_map.h or map.h.
 */
#ifndef SOUK_SHARD_BASE_HASH_TABLE_H
#define SOUK_SHARD_BASE_HASH_TABLE_H

#include "shard/base/hash.h"

/* Zeroed is empty. */
struct hash_table {
    void *slots;
    uint32_t capacity; /* a power of two, or 0 */
    uint32_t count;
};

void hash_table_close(struct hash_table *table);
/* Empties the table, and makes room for `count` entries. */
void hash_table_reset(struct hash_table *table, size_t entry_size, size_t count);
/* Returns NULL if the key is absent. */
void *hash_table_find(const struct hash_table *table, size_t entry_size, uint64_t key);
/* Returns the entry of a key other than 0. A new entry is zeroed after its key. */
void *hash_table_add(struct hash_table *table, size_t entry_size, uint64_t key);

#endif
