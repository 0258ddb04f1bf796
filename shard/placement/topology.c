/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/topology.h"

#include <stdio.h>
#include <string.h>

enum {
    TOPOLOGY_VOTERS_MIN = 3,
};

static void topology_group_zones(struct topology *topology, const char *const zones[])
{
    for (unsigned i = 0; i < topology->node_count; i++) {
        topology->zone[i] = node_bit(i);
        for (unsigned k = 0; zones[i][0] != '\0' && k < topology->node_count; k++) {
            topology->zone[i] |= strcmp(zones[i], zones[k]) == 0 ? node_bit(k) : 0;
        }
    }
}

void topology_init(struct topology *topology, const struct directory *directory)
{
    const char *zones[DIRECTORY_NODES_MAX];
    *topology = (struct topology){.node_count = directory->node_count};
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const struct spec_node *listed = directory_listed(directory, node);
        zones[i] = directory_zone(directory, node);
        if (node->dead) {
            topology->dead |= node_bit(i);
        } else if (listed != NULL && !listed->drain) {
            *(listed->reader ? &topology->readers : &topology->serving) |= node_bit(i);
        }
    }
    topology_group_zones(topology, zones);
    for (uint32_t i = directory->spec.node_count; i-- > 0;) {
        const struct spec_node *listed = &directory->spec.nodes[i];
        if (!listed->drain && directory_find_name(directory, listed->name) == NULL) {
            *(listed->reader ? &topology->missing_reader : &topology->missing) =
                listed->name;
        }
    }
}

node_set topology_node(const struct directory *directory, uint64_t node_id)
{
    const struct directory_node *node = directory_find_node(directory, node_id);
    return node != NULL ? node_bit((unsigned)(node - directory->nodes)) : 0;
}

node_set topology_group(const struct topology *topology,
                        const struct directory *directory, unsigned index)
{
    const struct spec_node *own = directory_listed(directory, &directory->nodes[index]);
    node_set group = 0;
    NODE_SET_FOREACH (i, topology->readers) {
        if (spec_same_group(own, directory_listed(directory, &directory->nodes[i]))) {
            group |= node_bit(i);
        }
    }
    return group;
}

/* Picks up to `count` of the candidates, each from the zone with the fewest picked so far. */
static node_set topology_spread(const struct topology *topology, node_set picked,
                                node_set candidates, unsigned count)
{
    for (unsigned per_zone = 0; per_zone < count; per_zone++) {
        for (unsigned i = 0; i < topology->node_count; i++) {
            if (node_set_has(candidates, i) && node_set_count(picked) < count &&
                node_set_count(picked & topology->zone[i]) <= per_zone) {
                picked |= node_bit(i);
            }
        }
    }
    return picked;
}

unsigned topology_zone_cap(const struct topology *topology, node_set nodes,
                           unsigned replicas)
{
    node_set picked = topology_spread(topology, 0, nodes, replicas);
    unsigned cap = 0;
    for (unsigned i = 0; i < topology->node_count; i++) {
        unsigned held = node_set_count(picked & topology->zone[i]);
        cap = held > cap ? held : cap;
    }
    return cap;
}

node_set topology_voters(const struct directory *directory, unsigned most)
{
    struct topology topology;
    topology_init(&topology, directory);
    node_set candidates = topology.serving, readers = 0;
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (!place->leaving && place->shard_id != DIRECTORY_SHARD_ID) {
            *(place->reader ? &readers : &candidates) |=
                topology_node(directory, place->node_id) & ~topology.dead;
        }
    }
    for (unsigned i = 0; i < topology.node_count; i++) {
        const struct spec_node *listed =
            directory_listed(directory, &directory->nodes[i]);
        readers |= listed != NULL && listed->reader ? node_bit(i) : 0;
    }
    unsigned count =
        node_set_count(candidates) < most ? node_set_count(candidates) : most;
    if (count == 1) {
        return candidates; /* a second voter could only stop the node that has all data */
    }
    if (count < TOPOLOGY_VOTERS_MIN) {
        return topology_spread(&topology, candidates, ~readers, TOPOLOGY_VOTERS_MIN);
    }
    unsigned largest = (count - 1) | 1; /* an even number tolerates no more failures */
    for (count = largest; count >= TOPOLOGY_VOTERS_MIN; count -= 2) {
        if (topology_zone_cap(&topology, candidates, count) <= count / 2) {
            return topology_spread(&topology, 0, candidates, count);
        }
    }
    return topology_spread(&topology, 0, candidates, largest);
}

/* --- Checking a spec ------------------------------------------------------------------- */

static enum status check_shards(const char *field, uint32_t wanted, uint32_t present,
                                struct problem *problem)
{
    if (wanted < present) {
        return problem_set(problem, STATUS_INVALID, field,
                           "the cluster has %u such shards, not %u, and shards cannot be "
                           "merged; keep %u, and drop nodes to shrink the cluster",
                           present, wanted, present);
    }
    return STATUS_OK;
}

/* Fills the zone that the node will be placed by. */
static enum status check_node(const struct directory *directory, const struct spec *spec,
                              unsigned index, const char **out_zone,
                              struct problem *problem)
{
    const struct spec_node *listed = &spec->nodes[index];
    const struct directory_node *node = directory_find_name(directory, listed->name);
    char field[sizeof "spec.nodes[4294967295].group"];
    *out_zone = node != NULL && node->zone[0] != '\0' ? node->zone : listed->zone;
    if (spec_find(spec, listed->name) != listed) {
        (void)snprintf(field, sizeof field, "spec.nodes[%u].name", index);
        return problem_set(problem, STATUS_INVALID, field, "node %s is listed twice",
                           listed->name);
    }
    if (listed->group[0] != '\0' && !listed->reader) {
        (void)snprintf(field, sizeof field, "spec.nodes[%u].group", index);
        return problem_set(problem, STATUS_INVALID, field,
                           "only readers form groups; add role: reader to node %s",
                           listed->name);
    }
    if (listed->zone[0] != '\0' && strcmp(*out_zone, listed->zone) != 0) {
        (void)snprintf(field, sizeof field, "spec.nodes[%u].zone", index);
        return problem_set(problem, STATUS_INVALID, field,
                           "node %s runs with --zone %s; correct one of the two",
                           listed->name, *out_zone);
    }
    return STATUS_OK;
}

static enum status check_nodes(const struct directory *directory, const struct spec *spec,
                               struct problem *problem)
{
    struct topology topology = {.node_count = spec->node_count};
    const char *zones[SPEC_NODES_MAX];
    unsigned factor = spec->replication_factor, members = directory->node_count;
    for (unsigned i = 0; i < spec->node_count; i++) {
        TRY(check_node(directory, spec, i, &zones[i], problem));
        topology.serving |=
            spec->nodes[i].drain || spec->nodes[i].reader ? 0 : node_bit(i);
        members += directory_find_name(directory, spec->nodes[i].name) == NULL;
    }
    topology_group_zones(&topology, zones);
    if (node_set_count(topology.serving) < factor) {
        return problem_set(problem, STATUS_INVALID, "spec.nodes",
                           "%u replicas need as many nodes that are not drained and not "
                           "readers, and the "
                           "list has %u; add nodes or lower the replication factor",
                           factor, node_set_count(topology.serving));
    }
    if (members > DIRECTORY_NODES_MAX) {
        return problem_set(
            problem, STATUS_INVALID, "spec.nodes",
            "present and new nodes together are %u, and a cluster has at most "
            "%d; drop nodes first, then add the new ones",
            members, DIRECTORY_NODES_MAX);
    }
    /* A cluster in a single zone makes no claim to survive its loss. */
    unsigned cap = topology_zone_cap(&topology, topology.serving, factor);
    if (cap > factor / 2 && cap < factor) {
        return problem_set(problem, STATUS_INVALID, "spec.nodes",
                           "one zone would hold %u of a shard's %u replicas, so its loss "
                           "would stop the shard; spread the nodes over three zones, or "
                           "keep them all in one",
                           cap, factor);
    }
    return STATUS_OK;
}

enum status topology_check_settings(const struct spec *spec, uint32_t sku_shards,
                                    uint32_t customer_shards, struct problem *problem)
{
    if (spec->replication_factor % 2 == 0 || spec->replication_factor > SPEC_FACTOR_MAX) {
        return problem_set(problem, STATUS_INVALID, "spec.replication_factor",
                           "the replication factor must be 1, 3, 5 or 7, not %u; an even "
                           "number survives no more failures than the odd one below it",
                           spec->replication_factor);
    }
    if (spec->dead_after_ms < SPEC_DEAD_AFTER_MS_MIN) {
        return problem_set(
            problem, STATUS_INVALID, "spec.dead_after",
            "the time must be at least %d s, or an election would count as "
            "a node's death",
            SPEC_DEAD_AFTER_MS_MIN / 1000);
    }
    if (spec->shard_max_bytes != 0 && spec->shard_max_bytes < SPEC_SHARD_BYTES_MIN) {
        return problem_set(
            problem, STATUS_INVALID, "spec.shards.max_bytes",
            "the limit must be at least %d MiB; write it as 4Gi, for example",
            SPEC_SHARD_BYTES_MIN >> 20);
    }
    TRY(check_shards("spec.shards.sku", spec->sku_shards, sku_shards, problem));
    return check_shards("spec.shards.customer", spec->customer_shards, customer_shards,
                        problem);
}

enum status topology_check_spec(const struct directory *directory,
                                const struct spec *spec, uint32_t sku_shards,
                                uint32_t customer_shards, struct problem *problem)
{
    TRY(topology_check_settings(spec, sku_shards, customer_shards, problem));
    return check_nodes(directory, spec, problem);
}
