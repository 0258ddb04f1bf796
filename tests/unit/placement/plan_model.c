/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/placement/plan_model.h"

#include <stdio.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/placement/rollout.h"
#include "tests/lib/test.h"

struct model *model_new(uint32_t sku_shards, uint32_t customer_shards, uint64_t seed)
{
    struct model *model = memory_zalloc(sizeof *model);
    struct directory_place places[SHARDS_MAX + 1];
    model->sku_shards = sku_shards;
    model->shard_count = sku_shards + customer_shards;
    rng_init(&model->rng, seed);
    directory_init(&model->directory);
    for (uint32_t i = 0; i <= model->shard_count; i++) {
        uint64_t id = i < model->shard_count ? i + 1 : DIRECTORY_SHARD_ID;
        places[i] = (struct directory_place){.shard_id = id, .replica_id = id};
        model->groups[i] = (struct placement_group){
            .shard_id = id,
            .leader_replica_id = id,
            .member_count = 1,
            .members = {
                {.replica_id = id, .node_id = 1, .voter = true, .caught_up = true}}};
    }
    EXPECT_OK(directory_try(
        &model->directory,
        &(struct directory_command){.kind = DIRECTORY_INIT,
                                    .node_id = 1,
                                    .peer_address = slice_from_string("h:1"),
                                    .client_address = slice_from_string("h:1"),
                                    .places = places,
                                    .place_count = model->shard_count + 1}));
    return model;
}

void model_free(struct model *model)
{
    directory_close(&model->directory);
    free(model);
}

struct spec spec_of(const struct model *model, uint32_t factor, const char *zones)
{
    struct spec spec = {.replication_factor = factor,
                        .sku_shards = model->sku_shards,
                        .customer_shards = model->shard_count - model->sku_shards,
                        .dead_after_ms = SPEC_DEAD_AFTER_MS_DEFAULT};
    for (unsigned i = 0; zones[i] != '\0'; i++) {
        if (zones[i] != ' ') {
            struct spec_node *node = &spec.nodes[spec.node_count++];
            (void)snprintf(node->name, sizeof node->name, i == 0 ? "%u" : "n%u", i + 1);
            node->zone[0] = (char)(zones[i] == '-' ? 0 : zones[i]);
        }
    }
    return spec;
}

enum status model_check(const struct model *model, const struct spec *spec,
                        struct problem *problem)
{
    return topology_check_spec(&model->directory, spec, model->sku_shards,
                               model->shard_count - model->sku_shards, problem);
}

void model_store(struct model *model, const struct spec *spec)
{
    EXPECT_OK(
        directory_try(&model->directory,
                      &(struct directory_command){.kind = DIRECTORY_SET_SPEC,
                                                  .expected = model->directory.generation,
                                                  .spec = spec}));
}

void model_join(struct model *model, const char *name)
{
    EXPECT_OK(directory_try(
        &model->directory,
        &(struct directory_command){.kind = DIRECTORY_JOIN_NAMED,
                                    .peer_address = slice_from_string("h:1"),
                                    .client_address = slice_from_string("h:1"),
                                    .name = slice_from_string(name)}));
}

void model_apply(struct model *model, uint32_t factor, const char *zones)
{
    const struct spec spec = spec_of(model, factor, zones);
    model_store(model, &spec);
    for (uint32_t i = 0; i < spec.node_count; i++) {
        if (directory_find_name(&model->directory, spec.nodes[i].name) == NULL) {
            model_join(model, spec.nodes[i].name);
        }
    }
}

unsigned group_voters(const struct placement_group *group, bool only_active)
{
    unsigned voters = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        voters += group->members[i].voter && (group->members[i].active || !only_active);
    }
    return voters;
}

/* Refreshes what the leader knows, and elects another if it is down. False: no quorum. */
static bool group_observe(struct model *model, struct placement_group *group)
{
    uint64_t successor = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        struct placement_member *member = &group->members[i];
        member->active = model->silent_ms[member->node_id] == 0;
        member->silent = !member->active;
        member->caught_up |= member->active && rng_below(&model->rng, 4) == 0;
        successor = member->active && member->voter ? member->replica_id : successor;
    }
    if (placement_find_member(group, group->leader_replica_id)->silent &&
        successor != 0) {
        group->leader_replica_id = successor;
    }
    return group_voters(group, true) > group_voters(group, false) / 2;
}

/* Returns whether the group has changed, or will. */
static bool group_tick(struct model *model, struct placement_group *group)
{
    struct placement_step step = placement_next(&model->directory, group);
    const struct placement_member *found = placement_find_member(group, step.replica_id);
    size_t at = found != NULL ? (size_t)(found - group->members) : group->member_count;
    unsigned healthy = group_voters(group, true);
    bool learns = false;
    switch (step.action) {
    case PLACEMENT_NOTHING:
        break;
    case PLACEMENT_ADD_LEARNER:
        group->members[group->member_count++] = (struct placement_member){
            .replica_id = step.replica_id, .node_id = step.node_id};
        break;
    case PLACEMENT_PROMOTE:
    case PLACEMENT_DEMOTE:
        EXPECT(!directory_find_replica(&model->directory, step.replica_id)->reader);
        group->members[at].voter = step.action == PLACEMENT_PROMOTE;
        break;
    case PLACEMENT_REMOVE:
        group->members[at] = group->members[--group->member_count];
        break;
    case PLACEMENT_TRANSFER:
        group->leader_replica_id = step.replica_id;
        break;
    }
    if (group->shard_id != DIRECTORY_SHARD_ID && group_voters(group, true) < healthy) {
        EXPECT(group_voters(group, true) >= model->directory.spec.replication_factor);
    }
    for (uint32_t i = 0; i < group->member_count; i++) {
        learns = learns || (group->members[i].active && !group->members[i].caught_up);
    }
    return learns || step.action != PLACEMENT_NOTHING;
}

bool model_tick(struct model *model)
{
    struct directory *directory = &model->directory;
    struct placement_group seen[SHARDS_MAX + 1] = {0};
    struct plan_view view = {.groups = seen, .group_count = model->shard_count};
    bool busy = false;
    for (uint32_t i = 0; i <= model->shard_count; i++) {
        if (group_observe(model, &model->groups[i])) {
            busy |= group_tick(model, &model->groups[i]);
            seen[i] = model->groups[i];
        }
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        view.silent_ms[i] = model->silent_ms[directory->nodes[i].node_id];
        view.heard |= view.silent_ms[i] == 0 ? node_bit(i) : 0;
    }
    const struct directory_command command = {.kind = DIRECTORY_STEP,
                                              .expected = directory->version,
                                              .step = plan_next(directory, &view).step};
    model->steps[command.step.action]++;
    if (command.step.action == DIRECTORY_ACTION_NONE) {
        return busy;
    }
    EXPECT_OK(directory_try(directory, &command));
    return true;
}

unsigned model_settle(struct model *model)
{
    memset(model->steps, 0, sizeof model->steps);
    for (unsigned tick = 0; model_tick(model); tick++) {
        EXPECT(tick < TICKS_MAX);
    }
    return model->steps[DIRECTORY_ACTION_ADD] + model->steps[DIRECTORY_ACTION_MOVE];
}

unsigned count_on(const struct model *model, unsigned table, unsigned node, bool leaders)
{
    const struct directory *directory = &model->directory;
    unsigned count = 0;
    for (uint64_t shard_id = 1; shard_id <= model->shard_count; shard_id++) {
        const struct directory_place *place =
            directory_own_place(directory, shard_id, directory->nodes[node].node_id);
        count += plan_table(directory, shard_id) == table && place != NULL &&
                 (place->preferred || !leaders);
    }
    return count;
}

/* Nodes in zones of equal size are interchangeable; with unequal zones, those of one zone. */
static void expect_balanced(const struct model *model, const struct topology *topology)
{
    const struct directory *directory = &model->directory;
    const bool one_leads = directory->sizes.count == model->shard_count &&
                           topology->node_count == directory->spec.replication_factor;
    bool equal_zones = true;
    for (unsigned i = 0; i < topology->node_count; i++) {
        equal_zones &=
            node_set_count(topology->zone[i]) == node_set_count(topology->zone[0]);
        const unsigned led = count_on(model, 0, i, true) + count_on(model, 1, i, true);
        EXPECT(!one_leads || led == 0 || led == model->shard_count);
    }
    for (unsigned table = 0; table < PLAN_TABLES; table++) {
        for (unsigned i = 0; i < topology->node_count; i++) {
            for (unsigned k = 0; k < topology->node_count; k++) {
                EXPECT((!equal_zones && !node_set_has(topology->zone[i], k)) ||
                       count_on(model, table, i, false) <=
                           count_on(model, table, k, false) + 1);
                EXPECT(one_leads || !equal_zones ||
                       count_on(model, table, i, true) <=
                           count_on(model, table, k, true) + 1);
            }
        }
    }
}

void expect_reached(const struct model *model)
{
    const struct directory *directory = &model->directory;
    struct topology topology;
    topology_init(&topology, directory);
    EXPECT_EQ(directory->node_count, directory->spec.node_count);
    EXPECT_EQ(plan_next(directory, NULL).step.action, DIRECTORY_ACTION_NONE);
    EXPECT(rollout_directory_settled(directory, &model->groups[model->shard_count]));
    expect_balanced(model, &topology);
    for (uint32_t s = 0; s <= model->shard_count; s++) {
        const struct placement_group *group = &model->groups[s];
        node_set voters = 0;
        for (uint32_t i = 0; i < group->member_count; i++) {
            voters |= group->members[i].voter
                          ? topology_node(directory, group->members[i].node_id)
                          : 0;
        }
        EXPECT(s == model->shard_count ||
               (plan_converged(directory, group) &&
                node_set_count(voters) == directory->spec.replication_factor));
        for (unsigned i = 0;
             directory->spec.replication_factor > 1 && i < topology.node_count; i++) {
            EXPECT(topology.zone[i] == topology.serving ||
                   node_set_count(voters & topology.zone[i]) <=
                       node_set_count(voters) / 2);
        }
    }
}

void model_set_capacity(struct model *model, unsigned node, uint64_t memory_mib,
                        uint64_t disk_mib)
{
    EXPECT_OK(directory_try(
        &model->directory,
        &(struct directory_command){.kind = DIRECTORY_REPORT,
                                    .node_id = model->directory.nodes[node].node_id,
                                    .capacity = {memory_mib << 20, disk_mib << 20}}));
}

void model_set_size(struct model *model, uint64_t shard_id, uint64_t mib,
                    uint64_t writes_per_s)
{
    const struct shard_size size = {shard_id, mib << 20, mib << 19, mib << 20,
                                    writes_per_s};
    const struct directory_node *node = &model->directory.nodes[0];
    EXPECT_OK(directory_try(&model->directory,
                            &(struct directory_command){.kind = DIRECTORY_REPORT,
                                                        .node_id = node->node_id,
                                                        .capacity = node->capacity,
                                                        .sizes = &size,
                                                        .size_count = 1}));
}
