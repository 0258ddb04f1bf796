/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/rollout.h"

#include "shard/placement/topology.h"

bool rollout_under_replicated(const struct directory *directory,
                              const struct placement_group *group)
{
    uint32_t healthy = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        healthy += group->members[i].voter && group->members[i].active;
    }
    return healthy < directory->spec.replication_factor;
}

bool rollout_misled(const struct directory *directory,
                    const struct placement_group *group)
{
    size_t first, count = directory_shard_places(directory, group->shard_id, &first);
    for (size_t i = first; i < first + count && !directory->spec.paused; i++) {
        if (directory->places[i].preferred) {
            return directory->places[i].replica_id != group->leader_replica_id;
        }
    }
    return false;
}

bool rollout_directory_settled(const struct directory *directory,
                               const struct placement_group *group)
{
    node_set voters = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        node_set node = topology_node(directory, group->members[i].node_id);
        if (node == 0) {
            return false;
        }
        voters |= group->members[i].voter ? node : 0;
    }
    return voters == topology_voters(directory, PLACEMENT_VOTERS_MAX);
}

const char *rollout_node_state(const struct directory *directory,
                               const struct directory_node *node)
{
    const struct spec_node *listed = directory_listed(directory, node);
    if (node->dead) {
        return "dead";
    }
    if (directory->generation == 0 || (listed != NULL && !listed->drain)) {
        return "serving";
    }
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->node_id == node->node_id && place->shard_id != DIRECTORY_SHARD_ID &&
            !place->let_go) {
            return "draining";
        }
    }
    return listed != NULL || node->dropped ? "drained" : "standby";
}
