/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/flat_map.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    SEGMENT_BITS = 7,
    SEGMENT_COUNT = 1 << SEGMENT_BITS,
    SEGMENT_SPARE_SLOTS = 4,
    LOAD_RESIZED_PERCENT = 62,
    LOAD_MAX_PERCENT = 80,
    LOAD_MIN_PERCENT = 20,
};

struct flat_segment {
    struct flat_entry *slots;
    uint32_t capacity;
    uint32_t count;
};

static struct flat_segment *segment_of(const struct flat_map *map, uint64_t key)
{
    return &map->segments[hash_mix(key) >> (64 - SEGMENT_BITS)];
}

/* It depends on the capacity, or a walk of one map would fill a smaller one in a single cluster. */
static uint32_t segment_home(const struct flat_segment *segment, uint64_t key)
{
    return (uint32_t)((hash_mix(key + segment->capacity) & UINT32_MAX) *
                          segment->capacity >>
                      32);
}

static uint32_t segment_after(const struct flat_segment *segment, uint32_t at)
{
    return at + 1 < segment->capacity ? at + 1 : 0;
}

/* The key's slot, or the free one that it would take. */
static struct flat_entry *segment_probe(const struct flat_segment *segment, uint64_t key)
{
    uint32_t at = segment_home(segment, key);
    while (segment->slots[at].value != 0 && segment->slots[at].key != key) {
        at = segment_after(segment, at);
    }
    return &segment->slots[at];
}

static void segment_resize(struct flat_map *map, struct flat_segment *segment)
{
    const struct flat_segment before = *segment;
    uint64_t capacity =
        (uint64_t)before.count * 100 / LOAD_RESIZED_PERCENT + SEGMENT_SPARE_SLOTS;
    ASSERT(capacity <= UINT32_MAX);
    segment->capacity = (uint32_t)capacity;
    segment->slots = memory_zalloc(capacity * sizeof *segment->slots);
    for (uint32_t i = 0; i < before.capacity; i++) {
        if (before.slots[i].value != 0) {
            *segment_probe(segment, before.slots[i].key) = before.slots[i];
        }
    }
    free(before.slots);
    map->bytes += (capacity - before.capacity) * sizeof *segment->slots;
}

void flat_map_close(struct flat_map *map)
{
    for (size_t i = 0; map->segments != NULL && i < SEGMENT_COUNT; i++) {
        free(map->segments[i].slots);
    }
    free(map->segments);
    *map = (struct flat_map){0};
}

struct flat_entry *flat_map_find(const struct flat_map *map, uint64_t key)
{
    const struct flat_segment *segment = map->count > 0 ? segment_of(map, key) : NULL;
    if (segment == NULL || segment->count == 0) {
        return NULL;
    }
    struct flat_entry *entry = segment_probe(segment, key);
    return entry->value != 0 ? entry : NULL;
}

struct flat_entry *flat_map_insert(struct flat_map *map, uint64_t key, uint64_t value)
{
    if (map->segments == NULL) {
        map->bytes = SEGMENT_COUNT * sizeof *map->segments;
        map->segments = memory_zalloc(map->bytes);
    }
    struct flat_segment *segment = segment_of(map, key);
    if (((uint64_t)segment->count + 1) * 100 >
        (uint64_t)segment->capacity * LOAD_MAX_PERCENT) {
        segment_resize(map, segment);
    }
    struct flat_entry *entry = segment_probe(segment, key);
    ASSERT(entry->value == 0 && value != 0);
    *entry = (struct flat_entry){key, value};
    segment->count++;
    map->count++;
    return entry;
}

/* Later entries of the cluster move back, so no tombstone is needed (Knuth, Algorithm 6.4R). */
void flat_map_remove(struct flat_map *map, struct flat_entry *entry)
{
    struct flat_segment *segment = segment_of(map, entry->key);
    uint32_t gap = (uint32_t)(entry - segment->slots);
    for (uint32_t at = segment_after(segment, gap); segment->slots[at].value != 0;
         at = segment_after(segment, at)) {
        uint32_t home = segment_home(segment, segment->slots[at].key);
        bool stays = gap < at ? gap < home && home <= at : gap < home || home <= at;
        if (!stays) {
            segment->slots[gap] = segment->slots[at];
            gap = at;
        }
    }
    segment->slots[gap].value = 0;
    segment->count--;
    map->count--;
    if (((uint64_t)segment->count + SEGMENT_SPARE_SLOTS) * 100 <
        (uint64_t)segment->capacity * LOAD_MIN_PERCENT) {
        segment_resize(map, segment);
    }
}

struct flat_entry *flat_map_next(const struct flat_map *map,
                                 const struct flat_entry *entry)
{
    if (map->count == 0) {
        return NULL;
    }
    const struct flat_segment *segment =
        entry != NULL ? segment_of(map, entry->key) : map->segments;
    size_t at = entry != NULL ? (size_t)(entry - segment->slots) + 1 : 0;
    for (; segment < map->segments + SEGMENT_COUNT; segment++, at = 0) {
        for (; at < segment->capacity; at++) {
            if (segment->slots[at].value != 0) {
                return &segment->slots[at];
            }
        }
    }
    return NULL;
}
