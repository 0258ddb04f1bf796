/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/managed.h"

#include <stdio.h>
#include <string.h>

#include "server/host/tend.h"
#include "shard/placement/plan.h"
#include "shard/placement/rollout.h"
#include "tests/sim/atlas.h"
#include "tests/sim/members.h"
#include "tests/sim/members_private.h"

enum {
    /* Shorter than a real cluster allows, so that many outages count as a death. */
    DEAD_AFTER_LEAST_MS = 2000,
    DEAD_AFTER_CHOICES = 5,
    GROUP_NODES = 5,
    UPSET_TICKS = 60, /* between false sizes, and between orders to forget */
};

bool managed_is(const struct sim_world *world)
{
    return (world->options.profile & SIM_PROFILE_MANAGED) != 0;
}

const char *managed_name(unsigned node)
{
    static char names[SIM_NODES_MAX][SIM_NAME_BYTES];
    (void)snprintf(names[node], sizeof names[node], "n%u", node);
    return names[node];
}

bool managed_has_roles(const struct sim_world *world)
{
    return (world->options.profile & SIM_PROFILE_ROLES) != 0;
}

/* At the start, two of three nodes after the first three. */
static node_set managed_readers(const struct sim_world *world,
                                const struct sim_manifest *manifest)
{
    node_set readers = 0;
    for (unsigned i = SIM_FACTOR_LEAST; managed_has_roles(world) && i < world->node_count;
         i++) {
        readers |= hash_mix(world->options.seed + i) % 3 != 0 ? node_bit(i) : 0;
    }
    return readers ^ manifest->other_role;
}

/* Two runs of three have zones. */
static struct spec managed_spec(const struct sim_world *world)
{
    uint64_t seed = world->options.seed;
    struct spec spec = {
        .replication_factor = world->manifest.five_replicas ? 5 : SIM_FACTOR_LEAST,
        .sku_shards = lineage_wanted(world, SHARD_MAP_SKU),
        .customer_shards = lineage_wanted(world, SHARD_MAP_CUSTOMER),
        .dead_after_ms = DEAD_AFTER_LEAST_MS + seed % DEAD_AFTER_CHOICES * 1000};
    if (spec.sku_shards > shard_map_count(world->map, SHARD_MAP_SKU)) {
        spec.sku_shards_before = shard_map_count(world->map, SHARD_MAP_SKU);
    }
    for (unsigned i = 0; i < world->node_count; i++) {
        if (world->nodes[i].wanted) {
            struct spec_node *node = &spec.nodes[spec.node_count++];
            (void)snprintf(node->name, sizeof node->name, "%.15s", managed_name(i));
            node->zone[0] = (char)(seed % 3 == 0 ? 0 : 'a' + i % 3);
            node->drain = node_set_has(world->manifest.drained, i);
            node->reader = node_set_has(managed_readers(world, &world->manifest), i);
            if (node->reader && (seed % 2 == 0 || i >= 2 * GROUP_NODES)) {
                node->group[0] = (char)('a' + (i + GROUP_NODES - 1) / GROUP_NODES);
            }
        }
    }
    return spec;
}

/* --- Orders ---------------------------------------------------------------------------- */

/* What a node does by itself about a damaged replica (server/node/newcomers.c). */
static bool order_replacement(const struct group *directory, const struct sim_node *node)
{
    const struct sim_world *world = node->world;
    for (unsigned place = 0; place < world->directory; place++) {
        struct directory_command command = {.kind = DIRECTORY_REMOVE_REPLICA,
                                            .node_id = node->node_id,
                                            .shard_id = world->shards[place].shard_id};
        const struct directory_place *own =
            directory_own_place(&world->homes.known, command.shard_id, node->node_id);
        if (own != NULL && own->replica_id == node->seats[place].dead_id &&
            members_order(directory, &command)) {
            command.kind = DIRECTORY_ADD_REPLICA;
            return members_order(directory, &command);
        }
    }
    return false;
}

/* Returns whether the directory was told anything. */
static bool order_node(const struct group *directory, struct sim_node *node)
{
    const struct directory_node *known =
        directory_find_node(&node->world->homes.known, node->node_id);
    if (node->node_id == 0) {
        return !node_take_in(node) && node->wanted && members_order_join(directory, node);
    }
    if (node->lost) {
        node_reset(node); /* and it returns under its name */
    } else if (known == NULL) {
        node_end(node);
    } else if (known->name[0] == '\0') {
        return members_order(directory,
                             &(struct directory_command){
                                 .kind = DIRECTORY_NAME,
                                 .node_id = node->node_id,
                                 .name = slice_from_string(managed_name(node->id))});
    } else {
        return order_replacement(directory, node);
    }
    return false;
}

/* Far sooner than a server, the directory forgets replicas. And it hears of a size that makes the
 * planner move replicas, until the shard's leader corrects it. Its API keys change too. */
static bool order_upset(const struct group *directory)
{
    struct sim_world *world = directory->world;
    const struct directory *known = &world->homes.known;
    struct rng *rng = &world->members_rng;
    const struct shard_size size = {
        .shard_id = world->shards[rng_below(rng, world->directory)].shard_id,
        .memory_bytes = rng_below(rng, SIM_CAPACITY_BYTES),
        .writes_per_s = rng_below(rng, 2) * 5000};
    switch (rng_below(rng, UPSET_TICKS)) {
    case 0:
        return members_order(directory,
                             &(struct directory_command){.kind = DIRECTORY_FORGET,
                                                         .expected = known->version});
    case 1:
        return members_order(
            directory, &(struct directory_command){.kind = DIRECTORY_REPORT,
                                                   .node_id = known->nodes[0].node_id,
                                                   .capacity = {SIM_CAPACITY_BYTES, 0},
                                                   .sizes = &size,
                                                   .size_count = 1});
    case 2:
        return members_order_keys(directory, hash_mix(world->now_us) % 3 == 0);
    case 3:
        return members_order_retention(directory);
    case 4:
        return members_order_token_key(directory);
    default:
        return false;
    }
}

void managed_tick(struct sim_world *world)
{
    const struct directory *known = &world->homes.known;
    const struct spec spec = managed_spec(world);
    struct group directory;
    group_look(world, world->directory, &directory);
    if (directory.leader == NULL || world->next_order_us > world->now_us) {
        return;
    }
    if (known->version == 0) {
        (void)members_order_init(&directory);
        return;
    }
    /* At random, the manifest comes before the nodes that it lists, or after them. */
    if (known->nodes[0].name[0] != '\0' && !spec_equal(&known->spec, &spec) &&
        rng_below(&world->members_rng, 2) == 0) {
        (void)members_order(&directory,
                            &(struct directory_command){.kind = DIRECTORY_SET_SPEC,
                                                        .expected = known->generation,
                                                        .spec = &spec});
        return;
    }
    if (lineage_order(&directory) ||
        (managed_has_roles(world) && world->phase == SIM_PHASE_FAULTS &&
         order_upset(&directory))) {
        return;
    }
    unsigned first = (unsigned)rng_below(&world->members_rng, world->node_count);
    for (unsigned i = 0; i < world->node_count && directory.leader->up; i++) {
        if (order_node(&directory, &world->nodes[(first + i) % world->node_count])) {
            return;
        }
    }
}

/* --- Faults ---------------------------------------------------------------------------- */

bool managed_strike(struct sim_world *world, const struct sim_fault *fault)
{
    struct sim_manifest manifest = world->manifest;
    node_set listed = 0, target = node_bit(fault->target);
    for (unsigned i = 0; i < world->node_count; i++) {
        listed |= world->nodes[i].wanted ? node_bit(i) : 0;
    }
    if (fault->kind == SIM_FAULT_JOIN) {
        listed |= (target | (node_set)fault->detail) & (node_bit(world->node_count) - 1);
    } else if (fault->kind == SIM_FAULT_REMOVE) {
        listed &= ~target;
    } else if (fault->detail % 3 == 0) {
        manifest.five_replicas = !manifest.five_replicas;
    } else if (fault->detail % 3 == 1 && managed_has_roles(world)) {
        manifest.other_role ^= target;
    } else {
        manifest.drained = manifest.drained != 0 ? 0 : target;
    }
    if (node_set_count(listed & ~manifest.drained & ~managed_readers(world, &manifest)) <
        (manifest.five_replicas ? 5 : SIM_FACTOR_LEAST)) {
        return false;
    }
    world->manifest = manifest;
    for (unsigned i = 0; i < world->node_count; i++) {
        world->nodes[i].wanted = node_set_has(listed, i);
    }
    return true;
}

/* A voter with another list of members may need other nodes for a quorum than the leader. */
static bool voter_agrees(const struct sim_node *node, const struct group *group)
{
    const struct sim_seat *seat = &node->seats[group->place];
    struct replica_status status;
    if (!seat->runs || !raft_members_is_voter(&group->members, seat->replica_id)) {
        return true;
    }
    if (!node->up) {
        return false;
    }
    replica_status(host_replica(node->host, group->shard_id), &status);
    return status.members.version == group->members.version &&
           status.members.version == status.members_applied;
}

bool managed_allows_damage(struct sim_world *world)
{
    for (unsigned place = 0; place < world->shard_count; place++) {
        struct group group;
        group_look(world, place, &group);
        uint32_t voters = raft_members_voter_count(&group.members);
        if (world->shards[place].serves &&
            (group.leader == NULL || !group.settled || voters < SIM_FACTOR_LEAST ||
             members_sound(world, place, &group.members, NULL) < voters)) {
            return false;
        }
        for (unsigned i = 0; i < world->node_count; i++) {
            const struct sim_node *node = &world->nodes[i];
            if (node->lost || atlas_doubts(node, place) || !voter_agrees(node, &group)) {
                return false;
            }
        }
    }
    return true;
}

/* --- At rest --------------------------------------------------------------------------- */

/* Does every node run exactly the replica that the directory gives it? */
static bool seats_settled(const struct sim_world *world, unsigned place)
{
    const struct directory *known = &world->homes.known;
    for (unsigned i = 0; i < world->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        const struct sim_seat *seat = &node->seats[place];
        const struct directory_place *own =
            directory_own_place(known, world->shards[place].shard_id, node->node_id);
        if (node->lost || (node->wanted && node->node_id == 0) ||
            seat->runs != (own != NULL) ||
            (own != NULL && own->replica_id != seat->replica_id)) {
            return false;
        }
    }
    return true;
}

bool managed_settled(struct sim_world *world, unsigned place)
{
    const struct directory *known = &world->homes.known;
    const struct spec spec = managed_spec(world);
    struct placement_group seen;
    struct replica_status status;
    struct group group;
    group_look(world, place, &group);
    if (group.leader == NULL || !group.settled || !spec_equal(&known->spec, &spec) ||
        !seats_settled(world, place)) {
        return false;
    }
    replica_status(host_replica(group.leader->host, group.shard_id), &status);
    tend_see(&status, &seen);
    if (place != world->directory) {
        return plan_converged(known, &seen) && plan_readers_converged(known, &seen) &&
               raft_members_voter_count(&status.members) == spec.replication_factor &&
               directory_voting_places(known, group.shard_id) ==
                   spec.replication_factor &&
               !rollout_misled(known, &seen);
    }
    for (uint32_t i = 0; i < known->node_count; i++) {
        if (known->nodes[i].dead) {
            return false;
        }
    }
    return status.directory_version == known->version && lineage_rests(world) &&
           rollout_directory_settled(known, &seen) &&
           plan_next(known, NULL).step.action == DIRECTORY_ACTION_NONE;
}
