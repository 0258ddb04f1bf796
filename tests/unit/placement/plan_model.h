/* SPDX-License-Identifier: Apache-2.0 */
/* The planner and the groups' own steps, run together on a model of a cluster in which
 * learners catch up at random times. */
#ifndef SOUK_TESTS_UNIT_PLACEMENT_PLAN_MODEL_H
#define SOUK_TESTS_UNIT_PLACEMENT_PLAN_MODEL_H

#include "shard/base/rng.h"
#include "shard/placement/plan.h"

enum {
    SHARDS_MAX = 48,
    TICKS_MAX = 20000,
    NODE_IDS_MAX = 128,
};

struct model {
    struct directory directory;
    struct rng rng;
    uint32_t sku_shards;
    uint32_t shard_count;
    struct placement_group groups[SHARDS_MAX + 1]; /* the directory's is last */
    uint64_t silent_ms[NODE_IDS_MAX];              /* by node id; 0: up */
    unsigned steps[DIRECTORY_ACTION_LAST + 1];
};

struct model *model_new(uint32_t sku_shards, uint32_t customer_shards, uint64_t seed);
void model_free(struct model *model);
/* Character i of `zones` is the zone of node i + 1: '-' for none, ' ' to leave the node out. */
struct spec spec_of(const struct model *model, uint32_t factor, const char *zones);
enum status model_check(const struct model *model, const struct spec *spec,
                        struct problem *problem);
void model_store(struct model *model, const struct spec *spec);
void model_join(struct model *model, const char *name);
void model_apply(struct model *model, uint32_t factor, const char *zones);
unsigned group_voters(const struct placement_group *group, bool only_active);
bool model_tick(struct model *model);
/* Runs until nothing changes; returns how many replicas were added or moved. */
unsigned model_settle(struct model *model);
unsigned count_on(const struct model *model, unsigned table, unsigned node, bool leaders);
void expect_reached(const struct model *model);
/* Records a figure in MiB, as a report would. */
void model_set_capacity(struct model *model, unsigned node, uint64_t memory_mib,
                        uint64_t disk_mib);
/* Half of the memory can be evicted, and the disk has as much. */
void model_set_size(struct model *model, uint64_t shard_id, uint64_t mib,
                    uint64_t writes_per_s);

#endif
