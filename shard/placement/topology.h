/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The nodes of a cluster as placement sees them: which may hold data, and which share a zone.
 * A node set has bit i for directory->nodes[i]. A node without a zone is a zone by itself.
 * Pure; any thread.
 */
#ifndef SOUK_SHARD_PLACEMENT_TOPOLOGY_H
#define SOUK_SHARD_PLACEMENT_TOPOLOGY_H

#include "shard/placement/directory.h"

typedef uint64_t node_set;

/* Empty for an index beyond the last. */
static inline node_set node_bit(unsigned index)
{
    return index < DIRECTORY_NODES_MAX ? (node_set)1 << index : 0;
}

static inline unsigned node_set_count(node_set nodes)
{
    return (unsigned)__builtin_popcountll(nodes);
}

/* The lowest index; DIRECTORY_NODES_MAX for an empty set. */
static inline unsigned node_set_first(node_set nodes)
{
    return nodes != 0 ? (unsigned)__builtin_ctzll(nodes) : DIRECTORY_NODES_MAX;
}

#define NODE_SET_FOREACH(index, nodes)                                                   \
    for (unsigned index = node_set_first(nodes); index < DIRECTORY_NODES_MAX;            \
         index = node_set_first((nodes) & (~(node_set)1 << index)))

static inline bool node_set_has(node_set nodes, unsigned index)
{
    return (nodes & node_bit(index)) != 0;
}

struct topology {
    unsigned node_count;
    node_set zone[DIRECTORY_NODES_MAX]; /* the nodes in the zone of node i */
    /* Listed in the spec, not drained and not dead: the voters, and the readers. */
    node_set serving;
    node_set readers;
    node_set dead;
    const char *missing; /* a listed voter that has not joined; NULL: none */
    const char *missing_reader;
};

void topology_init(struct topology *topology, const struct directory *directory);
/* The set of that one node; empty when it is no member. */
node_set topology_node(const struct directory *directory, uint64_t node_id);
/* The serving readers in the group of node i; empty if it is no reader. */
node_set topology_group(const struct topology *topology,
                        const struct directory *directory, unsigned index);
/* The most replicas that one zone must hold for `replicas` to fit on `nodes`. */
unsigned topology_zone_cap(const struct topology *topology, node_set nodes,
                           unsigned replicas);
/* The nodes that vote in the directory's group under a spec: as many as possible, up to
 * `most`, such that the loss of one zone leaves a majority. Nodes without data vote
 * only to give two nodes with data a third vote. Readers never vote. */
node_set topology_voters(const struct directory *directory, unsigned most);

/*
 * Can this cluster reach the spec? INVALID, with the path of the field at fault
 * ("spec.nodes[2].zone") and the cause. The shard counts are those of the running cluster.
 */
MUST_USE enum status topology_check_spec(const struct directory *directory,
                                         const struct spec *spec, uint32_t sku_shards,
                                         uint32_t customer_shards,
                                         struct problem *problem);
/* The part of that which does not concern the nodes. */
MUST_USE enum status topology_check_settings(const struct spec *spec, uint32_t sku_shards,
                                             uint32_t customer_shards,
                                             struct problem *problem);

#endif
