/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/lineage.h"

#include "server/coordinator/shard_layout.h"
#include "shard/base/assert.h"
#include "shard/replica/replica_split.h"
#include "tests/sim/archive.h"
#include "tests/sim/judge.h"
#include "tests/sim/members_private.h"
#include "tests/sim/world.h"

enum {
    CUSTOMER_SPLIT_ONE_IN = 6,
    SIZE_LIMIT_ONE_IN = 2,
};

bool lineage_splits(const struct sim_world *world)
{
    return (world->options.profile & SIM_PROFILE_SPLITS) != 0;
}

static void lineage_add(struct sim_world *world, const struct layout_shard children[2])
{
    struct sim_lineage *lineage = &world->lineage;
    struct sim_shard *parent = &world->shards[world_shard(world, children[0].parent_id)];
    for (unsigned side = 0; side < 2; side++) {
        struct sim_shard *child =
            &world->shards[world_shard(world, children[side].shard_id)];
        *child = *parent; /* with its members, until nodes run the child */
        child->shard_id = children[side].shard_id;
        child->range = (struct key_range){children[side].start, children[side].end};
        child->parent_id = parent->shard_id;
        child->birth_told = false;
    }
    parent->serves = false;
    world->map =
        shard_map_split(&lineage->first, (enum shard_map_table)children[0].table,
                        children[1].start, children[0].shard_id, children[1].shard_id);
    lineage->maps[++lineage->splits] = world->map;
    world->counts.splits++;
}

void lineage_learn(struct sim_world *world, const struct layout *layout)
{
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        if (shard->parent_id != 0 &&
            world->shards[world_shard(world, shard->shard_id)].parent_id == 0) {
            lineage_add(world, shard);
        }
    }
    world->counts.splits_begun = layout->operation;
}

void lineage_opened(struct sim_world *world, const struct replica *replica)
{
    struct sim_shard *shard =
        &world->shards[world_shard(world, replica_shard_id(replica))];
    if (shard->parent_id != 0 && !shard->birth_told &&
        replica_applied_index(replica) > 0) {
        shard->birth_told = true;
        archive_born(world, (unsigned)(shard - world->shards),
                     replica_applied_index(replica));
        judge_event(
            &world->history,
            &(struct history_event){.type = HISTORY_SPLIT,
                                    .split = {.parent = shard->parent_id,
                                              .child = shard->shard_id,
                                              .index = replica_applied_index(replica)}});
    }
}

const struct shard_map *lineage_view(const struct sim_world *world, struct rng *rng)
{
    if (!lineage_splits(world) || world->phase != SIM_PHASE_FAULTS) {
        return world->map;
    }
    const struct sim_node *node = &world->nodes[rng_below(rng, world->node_count)];
    return node->up ? node->split.map : world->map;
}

/* --- The operator ------------------------------------------------------------------------ */

uint32_t lineage_wanted(const struct sim_world *world, enum shard_map_table table)
{
    uint32_t count = shard_map_count(world->map, table);
    return world->lineage.wanted[table] > count ? world->lineage.wanted[table] : count;
}

bool lineage_strike(struct sim_world *world, const struct sim_fault *fault)
{
    struct sim_lineage *lineage = &world->lineage;
    enum shard_map_table table =
        fault->detail % CUSTOMER_SPLIT_ONE_IN == 0 ? SHARD_MAP_CUSTOMER : SHARD_MAP_SKU;
    if (!lineage_splits(world) || lineage->wishes == SIM_SPLITS_MAX) {
        return false;
    }
    lineage->wishes++;
    if (lineage->wishes == 1 && (fault->detail >> 17) % SIZE_LIMIT_ONE_IN == 0) {
        lineage->limits_size = true;
        return true;
    }
    if ((fault->detail >> 16 & 1) != 0 || lineage->asked_id != 0) {
        lineage->wanted[table] = lineage_wanted(world, table) + 1;
        return true;
    }
    uint64_t hash = table == SHARD_MAP_SKU
                        ? world->sku_hashes[(fault->detail >> 32) % world->sku_count]
                        : fault->detail;
    lineage->asked_id = world_owner(world->map, table, hash);
    return true;
}

/* Any shard exceeds this limit, so it is lifted with the first split of a SKU shard. */
uint64_t lineage_sku_max_bytes(const struct sim_world *world,
                               const struct replica *directory)
{
    return world->lineage.limits_size && world->phase == SIM_PHASE_FAULTS &&
           directory != NULL &&
           layout_count(&replica_directory(directory)->layout, LAYOUT_SKU) <=
               shard_map_count(&world->lineage.first, SHARD_MAP_SKU);
}

/* As `souk shard split`, repeated until it succeeds. It does not wait for healthy replicas. */
bool lineage_order(const struct group *directory)
{
    struct sim_world *world = directory->world;
    struct sim_lineage *lineage = &world->lineage;
    const struct layout *known = &world->homes.known.layout;
    struct layout seed = {0};
    struct buffer bytes = {0};
    if (world->phase != SIM_PHASE_FAULTS ||
        !shard_map_names(world->map, lineage->asked_id)) {
        lineage->asked_id = 0;
    }
    if (lineage->asked_id == 0 || known->splitting_id != 0 ||
        rng_below(&world->members_rng, 4) != 0) {
        return false;
    }
    shard_layout_of_map(&lineage->first, &seed);
    layout_encode(&seed, &bytes);
    const struct split_command begin = {.phase = SPLIT_BEGIN,
                                        .operation = known->operation + 1,
                                        .shard_id = lineage->asked_id,
                                        .seed = buffer_slice(&bytes)};
    bool told = members_order(
        directory, &(struct directory_command){.kind = DIRECTORY_SPLIT, .split = &begin});
    buffer_close(&bytes);
    layout_close(&seed);
    return told;
}

bool lineage_rests(struct sim_world *world)
{
    const struct directory *known = &world->homes.known;
    struct group directory;
    if (!lineage_splits(world)) {
        return true;
    }
    group_look(world, world->directory, &directory);
    if (directory.leader == NULL || known->layout.splitting_id != 0 ||
        replica_directory(host_replica(directory.leader->host, DIRECTORY_SHARD_ID))
                ->layout.revision != known->layout.revision) {
        return false;
    }
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        if (lineage_wanted(world, table) > shard_map_count(world->map, table)) {
            return false;
        }
    }
    for (unsigned i = 0; i < world->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        if (node->up && node->split.map != world->map &&
            directory_find_node(known, node->node_id) != NULL) {
            return false;
        }
    }
    return true;
}
