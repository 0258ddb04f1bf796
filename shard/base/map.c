/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/map.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    MAP_BUCKETS_MIN = 16,
    MAP_SPLITS_PER_INSERT = 4,
    MAP_GROW_AHEAD = 16, /* buckets whose nodes are asked of the memory */
};

void map_init(struct map *map)
{
    *map = (struct map){0};
}

void map_close(struct map *map)
{
    if (map != NULL) {
        free(map->buckets);
        map_init(map);
    }
}

/* How many buckets the map has for this hash: half, until its chain has been split. */
static size_t map_width(const struct map *map, uint64_t hash)
{
    size_t half = map->bucket_count / 2;
    return (hash & (half - 1)) < map->unsplit ? half : map->bucket_count;
}

static struct map_node **map_bucket(const struct map *map, uint64_t hash)
{
    return &map->buckets[hash & (map_width(map, hash) - 1)];
}

struct map_node *map_find(const struct map *map, uint64_t hash, map_equal *equal,
                          const void *key)
{
    struct map_node *node = map->bucket_count ? *map_bucket(map, hash) : NULL;
    while (node != NULL && !(node->hash == hash && equal(node, key))) {
        node = node->next;
    }
    return node;
}

void map_prefetch(const struct map *map, uint64_t hash)
{
    if (map->bucket_count > 0) {
        __builtin_prefetch(*map_bucket(map, hash));
    }
}

static void map_grow(struct map *map)
{
    size_t before = map->bucket_count;
    ASSERT(map->unsplit == 0);
    map->bucket_count = before ? before * 2 : MAP_BUCKETS_MIN;
    map->buckets = memory_realloc(map->buckets, map->bucket_count * sizeof *map->buckets);
    memset(map->buckets + before, 0, (map->bucket_count - before) * sizeof *map->buckets);
    map->unsplit = before;
}

static void map_link(struct map *map, struct map_node *node)
{
    struct map_node **bucket = map_bucket(map, node->hash);
    node->next = *bucket;
    *bucket = node;
}

static void map_split(struct map *map)
{
    size_t at = --map->unsplit;
    struct map_node *node = map->buckets[at];
    if (at >= MAP_GROW_AHEAD) {
        __builtin_prefetch(map->buckets[at - MAP_GROW_AHEAD]);
    }
    map->buckets[at] = NULL;
    while (node != NULL) {
        struct map_node *next = node->next;
        map_link(map, node);
        node = next;
    }
}

void map_insert(struct map *map, struct map_node *node, uint64_t hash)
{
    if (map->count >= map->bucket_count) {
        map_grow(map);
    }
    for (unsigned i = 0; i < MAP_SPLITS_PER_INSERT && map->unsplit > 0; i++) {
        map_split(map);
    }
    node->hash = hash;
    map_link(map, node);
    map->count++;
}

void map_remove(struct map *map, struct map_node *node)
{
    struct map_node **link = map_bucket(map, node->hash);
    while (*link != node) {
        ASSERT(*link != NULL);
        link = &(*link)->next;
    }
    *link = node->next;
    node->next = NULL;
    map->count--;
}

struct map_node *map_next(const struct map *map, const struct map_node *node)
{
    size_t bucket = 0;
    if (node != NULL) {
        if (node->next != NULL) {
            return node->next;
        }
        bucket = (size_t)(map_bucket(map, node->hash) - map->buckets) + 1;
    }
    for (; bucket < map->bucket_count; bucket++) {
        if (map->buckets[bucket] != NULL) {
            return map->buckets[bucket];
        }
    }
    return NULL;
}

uint64_t map_rank(uint64_t hash)
{
    hash = (hash & 0x5555555555555555) << 1 | (hash >> 1 & 0x5555555555555555);
    hash = (hash & 0x3333333333333333) << 2 | (hash >> 2 & 0x3333333333333333);
    hash = (hash & 0x0f0f0f0f0f0f0f0f) << 4 | (hash >> 4 & 0x0f0f0f0f0f0f0f0f);
    return __builtin_bswap64(hash);
}

/* A bucket is cut by the low bits of the hash, so by the high ones of the rank. */
struct map_node *map_chain(const struct map *map, uint64_t rank, uint64_t *out_next)
{
    if (map->bucket_count == 0) {
        *out_next = 0;
        return NULL;
    }
    unsigned shift = (unsigned)__builtin_clzll(map_width(map, map_rank(rank))) + 1;
    *out_next = ((rank >> shift) + 1) << shift;
    return *map_bucket(map, map_rank(rank));
}
