/* SPDX-License-Identifier: Apache-2.0 */
/* Queries of a directory. */
#include <stdio.h>
#include <string.h>

#include "shard/base/sorted.h"
#include "shard/placement/directory.h"

const struct directory_node *directory_find_node(const struct directory *directory,
                                                 uint64_t node_id)
{
    for (uint32_t i = 0; i < directory->node_count; i++) {
        if (directory->nodes[i].node_id == node_id) {
            return &directory->nodes[i];
        }
    }
    return NULL;
}

const struct directory_node *directory_find_name(const struct directory *directory,
                                                 const char *name)
{
    const struct directory_node *found = NULL;
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        char id[sizeof "18446744073709551615"];
        if (node->name[0] == '\0') {
            (void)snprintf(id, sizeof id, "%llu", (unsigned long long)node->node_id);
            found = strcmp(id, name) == 0 ? node : found;
        } else if (strcmp(node->name, name) == 0) {
            return node;
        }
    }
    return found;
}

const struct spec_node *directory_listed(const struct directory *directory,
                                         const struct directory_node *node)
{
    if (node->name[0] != '\0') {
        return spec_find(&directory->spec, node->name);
    }
    for (uint32_t i = 0; i < directory->spec.node_count; i++) {
        if (directory_find_name(directory, directory->spec.nodes[i].name) == node) {
            return &directory->spec.nodes[i];
        }
    }
    return NULL;
}

const char *directory_zone(const struct directory *directory,
                           const struct directory_node *node)
{
    const struct spec_node *listed = directory_listed(directory, node);
    return node->zone[0] == '\0' && listed != NULL ? listed->zone : node->zone;
}

bool directory_holds_data(const struct directory *directory, uint64_t node_id)
{
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->node_id == node_id && !place->leaving &&
            place->shard_id != DIRECTORY_SHARD_ID) {
            return true;
        }
    }
    return false;
}

uint32_t directory_voting_places(const struct directory *directory, uint64_t shard_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    uint32_t voting = 0;
    for (size_t i = first; i < first + count; i++) {
        voting += !directory->places[i].leaving && !directory->places[i].reader;
    }
    return voting;
}

bool directory_node_removed(const struct directory *directory, uint64_t node_id)
{
    return node_id != 0 && node_id < directory->next_node_id &&
           directory_find_node(directory, node_id) == NULL;
}

size_t directory_shard_places(const struct directory *directory, uint64_t shard_id,
                              size_t *out_first)
{
    size_t end;
    size_t low =
        LOWER_BOUND(i, directory->place_count, directory->places[i].shard_id < shard_id);
    *out_first = low;
    for (end = low; end < directory->place_count; end++) {
        if (directory->places[end].shard_id != shard_id) {
            break;
        }
    }
    return end - low;
}

const struct directory_place *directory_find_replica(const struct directory *directory,
                                                     uint64_t replica_id)
{
    for (size_t i = 0; i < directory->place_count; i++) {
        if (directory->places[i].replica_id == replica_id) {
            return &directory->places[i];
        }
    }
    return NULL;
}

const struct directory_place *directory_own_place(const struct directory *directory,
                                                  uint64_t shard_id, uint64_t node_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->node_id == node_id && !place->leaving) {
            return place;
        }
    }
    return NULL;
}

uint64_t directory_runs(const struct directory *directory, uint64_t shard_id,
                        uint64_t node_id, uint64_t stored)
{
    const struct directory_place *here =
        stored != 0 ? directory_find_replica(directory, stored) : NULL;
    if (here != NULL && here->shard_id == shard_id && here->node_id == node_id &&
        here->leaving && !here->let_go) {
        return stored;
    }
    here = directory_own_place(directory, shard_id, node_id);
    return here != NULL ? here->replica_id : 0;
}

bool directory_replica_gone(const struct directory *directory, uint64_t replica_id)
{
    const struct directory_place *place = directory_find_replica(directory, replica_id);
    return place != NULL && place->let_go;
}
