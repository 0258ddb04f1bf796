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
    MAP_POINTER_BITS = 48,
};

static struct map_node *map_first(uint64_t bucket)
{
    return (struct map_node *)(uintptr_t)(bucket &
                                          ((UINT64_C(1) << MAP_POINTER_BITS) - 1));
}

/* Two of the filter's 16 bits, by bits of the hash that choose no bucket. */
static uint64_t map_tag(uint64_t hash)
{
    return (UINT64_C(1) << (hash >> 40 & 15) | UINT64_C(1) << (hash >> 44 & 15))
           << MAP_POINTER_BITS;
}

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

static uint64_t *map_bucket(const struct map *map, uint64_t hash)
{
    return &map->buckets[hash & (map_width(map, hash) - 1)];
}

/* The chain, or NULL if the hash is certainly not in it. */
static struct map_node *map_candidates(const struct map *map, uint64_t hash)
{
    uint64_t bucket = map->bucket_count ? *map_bucket(map, hash) : 0;
    return (bucket & map_tag(hash)) == map_tag(hash) ? map_first(bucket) : NULL;
}

struct map_node *map_find(const struct map *map, uint64_t hash, map_equal *equal,
                          const void *key)
{
    struct map_node *node = map_candidates(map, hash);
    while (node != NULL && !(node->hash == hash && equal(node, key))) {
        node = node->next;
    }
    return node;
}

void map_prefetch_bucket(const struct map *map, uint64_t hash)
{
    if (map->bucket_count > 0) {
        memory_prefetch(map_bucket(map, hash));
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
    uint64_t *bucket = map_bucket(map, node->hash);
    ASSERT(map_first((uintptr_t)node) == node);
    node->next = map_first(*bucket);
    *bucket = (*bucket ^ (uintptr_t)node->next ^ (uintptr_t)node) | map_tag(node->hash);
}

static void map_split(struct map *map)
{
    size_t at = --map->unsplit;
    struct map_node *node = map_first(map->buckets[at]);
    if (at >= MAP_GROW_AHEAD) {
        const struct map_node *soon = map_first(map->buckets[at - MAP_GROW_AHEAD / 2]);
        memory_prefetch(map_first(map->buckets[at - MAP_GROW_AHEAD]));
        memory_prefetch(soon != NULL ? soon->next : NULL);
    }
    map->buckets[at] = 0;
    while (node != NULL) {
        struct map_node *next = node->next;
        map_link(map, node);
        node = next;
    }
}

const struct map_node *map_peek(const struct map *map, uint64_t hash)
{
    return map_candidates(map, hash);
}

void map_reserve(struct map *map, size_t count)
{
    while (map->bucket_count < count) {
        map_grow(map);
        while (map->unsplit > 0) {
            map_split(map);
        }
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
    uint64_t *bucket = map_bucket(map, node->hash);
    struct map_node head = {.next = map_first(*bucket)}, *before = &head;
    while (before->next != node) {
        ASSERT(before->next != NULL);
        before = before->next;
    }
    before->next = node->next;
    /* The node's bits stay in the filter until the chain is empty or split. */
    *bucket = head.next == NULL
                  ? 0
                  : *bucket ^ (uintptr_t)map_first(*bucket) ^ (uintptr_t)head.next;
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
        if (map->buckets[bucket] != 0) {
            return map_first(map->buckets[bucket]);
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
    return map_first(*map_bucket(map, map_rank(rank)));
}
