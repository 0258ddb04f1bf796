/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A map from 64-bit keys to 64-bit values other than 0, without an allocation per entry: an entry
 * takes about 23 bytes. Keys are spread over segments with linear probing that resize separately,
 * so no call moves more than a small share of the entries.
 *
 * A change invalidates pointers to entries and ends a walk. The order of a walk depends on history,
 * so nothing replicated may follow it.
 */
#ifndef SOUK_SHARD_BASE_FLAT_MAP_H
#define SOUK_SHARD_BASE_FLAT_MAP_H

#include <stddef.h>
#include <stdint.h>

struct flat_entry {
    uint64_t key;
    uint64_t value; /* may be changed in place, but not to 0 */
};

/* Zeroed is empty. */
struct flat_map {
    struct flat_segment *segments;
    size_t count;
    size_t bytes;
};

void flat_map_close(struct flat_map *map);
/* NULL if the key is absent. */
struct flat_entry *flat_map_find(const struct flat_map *map, uint64_t key);
/* The key must be absent. */
struct flat_entry *flat_map_insert(struct flat_map *map, uint64_t key, uint64_t value);
void flat_map_remove(struct flat_map *map, struct flat_entry *entry);
/* The first entry for NULL; NULL after the last. */
struct flat_entry *flat_map_next(const struct flat_map *map,
                                 const struct flat_entry *entry);

#endif
