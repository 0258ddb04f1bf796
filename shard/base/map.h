/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An intrusive hash map: nodes live inside the caller's structs, the map owns only its
 * bucket array. Keys are compared by the caller. Walking order depends on hashes and
 * history: nothing that reaches a log, a disk or a reply may follow it unsorted.
 *
 * It grows a few chains with each insert (Litwin, "Linear Hashing", VLDB 1980): moving
 * millions of nodes at once would silence a loop for longer than an election takes.
 *
 * The unused top bits of a bucket's pointer are a Bloom filter of its chain, so looking for an absent
 * key seldom reads a node (Leis et al., "Morsel-Driven Parallelism", SIGMOD 2014).
 * Node addresses must therefore fit 48 bits, which an insert asserts.
 */
#ifndef SOUK_SHARD_BASE_MAP_H
#define SOUK_SHARD_BASE_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map_node {
    struct map_node *next;
    uint64_t hash;
};

struct map {
    uint64_t *buckets;
    size_t bucket_count; /* a power of two, or 0 before the first insert */
    size_t
        unsplit; /* the first buckets, that still hold the nodes of their upper twins */
    size_t count;
};

typedef bool map_equal(const struct map_node *node, const void *key);

void map_init(struct map *map);
/* Frees the buckets only; the nodes are the caller's. */
void map_close(struct map *map);
/* NULL when absent. */
struct map_node *map_find(const struct map *map, uint64_t hash, map_equal *equal,
                          const void *key);
/* Prefetches the bucket that map_find will read, which is enough for a key that is absent. */
void map_prefetch_bucket(const struct map *map, uint64_t hash);
/* The node that a search for this hash reads first, for prefetching; or NULL. */
const struct map_node *map_peek(const struct map *map, uint64_t hash);
/* Saves an empty map from growing until it has so many nodes. */
void map_reserve(struct map *map, size_t count);
/* The key must be absent. `node->hash` is set here. */
void map_insert(struct map *map, struct map_node *node, uint64_t hash);
/* The node must be present. */
void map_remove(struct map *map, struct map_node *node);
/* Walks all nodes, with no insert between: start with NULL. The node last returned may be freed only after the
 * next call, so remove behind the walk. */
struct map_node *map_next(const struct map *map, const struct map_node *node);

/*
 * The same in pieces, with inserts between them: by the reversed bits of the hash, an order
 * that growing does not change. All nodes that are there from the beginning to the end are
 * met, each once.
 *
 *     for (rank = 0, more = true; more; more = rank != 0)
 *         walk the chain of map_chain(map, rank, &rank), whose ranks may lie below `rank`
 */
uint64_t map_rank(uint64_t hash);
/* The chain that holds this rank; `out_next` is the first rank behind it, 0 at the end. */
struct map_node *map_chain(const struct map *map, uint64_t rank, uint64_t *out_next);

#endif
