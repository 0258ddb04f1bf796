/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Splits as the whole run knows them, in profile `split`. Children get the next shard ids, so
 * their places in world->shards are reserved from the start. The operator's part is here too:
 * a fault `split` raises a count in the manifest, or asks for the split of one shard.
 */
#ifndef SOUK_TESTS_SIM_LINEAGE_H
#define SOUK_TESTS_SIM_LINEAGE_H

#include "server/coordinator/shard_map.h"
#include "shard/base/rng.h"
#include "shard/placement/directory.h"

struct group;
struct replica;
struct sim_fault;
struct sim_world;

enum {
    SIM_SPLITS_MAX = 6,
};

struct sim_lineage {
    struct shard_map first;
    const struct shard_map *maps[SIM_SPLITS_MAX + 1]; /* after so many splits */
    unsigned splits;
    unsigned wishes;  /* each leads to one split at most */
    bool limits_size; /* the first wish was for a split by size */
    uint32_t
        wanted[SHARD_MAP_TABLES]; /* shards, by the manifest; 0: as many as there are */
    uint64_t asked_id;            /* the shard that the operator asks to split */
};

bool lineage_splits(const struct sim_world *world);
/* A node has stored this layout, and no node a newer one. */
void lineage_learn(struct sim_world *world, const struct layout *layout);
/* A replica was opened. The first of a child shows the history where its parent ended. */
void lineage_opened(struct sim_world *world, const struct replica *replica);
/* The map of some node, which may be outdated while faults last. */
const struct shard_map *lineage_view(const struct sim_world *world, struct rng *rng);

/* False when the run has had all its splits. */
bool lineage_strike(struct sim_world *world, const struct sim_fault *fault);
/* The count for the manifest. */
uint32_t lineage_wanted(const struct sim_world *world, enum shard_map_table table);
/* Returns whether the directory was told anything. */
bool lineage_order(const struct group *directory);
/* Is no split due or under way, and has every node followed the last one? */
bool lineage_rests(struct sim_world *world);
/* The setting sku_shard_max_bytes of a node with this replica of the directory, which may be NULL. */
uint64_t lineage_sku_max_bytes(const struct sim_world *world,
                               const struct replica *directory);

#endif
