/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "server/host/read_index.h"
#include "shard/placement/rollout.h"
#include "shard/placement/split.h"
#include "tests/lib/test.h"
#include "tests/unit/placement/plan_model.h"

/* Character i of `roles` is for node i + 1: 'v' a voter, 'r' a reader by itself, a digit a reader
 * in that group, ' ' not listed. */
static void apply_roles(struct model *model, const char *roles)
{
    char zones[DIRECTORY_NODES_MAX + 1] = "";
    for (unsigned i = 0; roles[i] != '\0'; i++) {
        zones[i] = roles[i] == ' ' ? ' ' : '-';
    }
    struct spec spec = spec_of(model, 3, zones);
    struct problem problem;
    for (unsigned i = 0, listed = 0; roles[i] != '\0'; i++) {
        if (roles[i] != ' ') {
            spec.nodes[listed].reader = roles[i] != 'v';
            spec.nodes[listed++].group[0] = (char)(roles[i] <= '9' ? roles[i] : 0);
        }
    }
    EXPECT_OK(model_check(model, &spec, &problem));
    model_store(model, &spec);
    for (uint32_t i = 0; i < spec.node_count; i++) {
        if (directory_find_name(&model->directory, spec.nodes[i].name) == NULL) {
            model_join(model, spec.nodes[i].name);
        }
    }
}

static unsigned replicas_on(const struct model *model, unsigned node)
{
    return count_on(model, 0, node, false) + count_on(model, 1, node, false);
}

static void expect_roles_reached(const struct model *model)
{
    const struct directory *directory = &model->directory;
    struct topology topology;
    topology_init(&topology, directory);
    EXPECT_EQ(plan_next(directory, NULL).step.action, DIRECTORY_ACTION_NONE);
    EXPECT_EQ(topology_voters(directory, PLACEMENT_VOTERS_MAX) & topology.readers, 0);
    EXPECT(rollout_directory_settled(directory, &model->groups[model->shard_count]));
    for (uint32_t s = 0; s < model->shard_count; s++) {
        const struct placement_group *group = &model->groups[s];
        node_set learners = 0;
        for (uint32_t i = 0; i < group->member_count; i++) {
            node_set node = topology_node(directory, group->members[i].node_id);
            EXPECT(group->members[i].voter ? node & topology.serving
                                           : node & topology.readers);
            learners |= group->members[i].voter ? 0 : node;
        }
        EXPECT_EQ(group_voters(group, false), 3);
        EXPECT(plan_converged(directory, group) &&
               plan_readers_converged(directory, group));
        NODE_SET_FOREACH (node, topology.readers) {
            EXPECT_EQ(
                node_set_count(learners & topology_group(&topology, directory, node)), 1);
        }
    }
}

TEST(plan_readers, each_group_holds_every_shard_once_and_no_voter_moves)
{
    struct model *model = model_new(12, 6, 1);
    apply_roles(model, "vvv");
    (void)model_settle(model);
    apply_roles(model, "vvvr11222");
    EXPECT_EQ(model_settle(model), 3 * 18);
    expect_roles_reached(model);
    static const unsigned expected[] = {18, 18, 18, 18, 9, 9, 6, 6, 6};
    for (unsigned node = 0; node < 9; node++) {
        EXPECT_EQ(replicas_on(model, node), expected[node]);
    }
    apply_roles(model, "vvvr112221");
    EXPECT_EQ(model_settle(model), 6);
    expect_roles_reached(model);
    model_free(model);
}

TEST(plan_readers, any_sequence_of_roles_converges_without_losing_a_voter)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct model *model = model_new(4, 2, seed);
        apply_roles(model, "vvv");
        (void)model_settle(model);
        for (unsigned round = 0; round < 8; round++) {
            char roles[9] = "v";
            for (unsigned i = 1; i < 8; i++) {
                roles[i] = "vr112 "[rng_below(&model->rng, 6)];
            }
            roles[1 + rng_below(&model->rng, 3)] = roles[4 + rng_below(&model->rng, 4)] =
                'v';
            apply_roles(model, roles);
            for (uint64_t ticks = rng_below(&model->rng, 40); ticks > 0; ticks--) {
                (void)model_tick(model);
            }
        }
        (void)model_settle(model);
        expect_roles_reached(model);
        model_free(model);
    }
}

TEST(plan_readers, voters_move_although_a_reader_is_silent_and_another_is_missing)
{
    struct model *model = model_new(8, 4, 1);
    apply_roles(model, "vvv11");
    (void)model_settle(model);
    model->silent_ms[5] = 1;
    apply_roles(model, "vvv11v");
    struct spec spec = model->directory.spec;
    spec.nodes[spec.node_count++] = (struct spec_node){.name = "absent", .reader = true};
    model_store(model, &spec);
    EXPECT_EQ(model_settle(model), 9);
    EXPECT_EQ(replicas_on(model, 5), 9);
    EXPECT_EQ(replicas_on(model, 3), 6);
    model->silent_ms[5] = SPEC_DEAD_AFTER_MS_DEFAULT;
    (void)model_settle(model);
    EXPECT_EQ(replicas_on(model, 3), 12);
    expect_roles_reached(model);
    model_free(model);
}

TEST(plan_readers, a_small_reader_keeps_what_fits_and_is_refused_the_rest)
{
    struct model *model = model_new(8, 2, 1);
    struct plan_room rooms[DIRECTORY_NODES_MAX];
    apply_roles(model, "vvvr");
    (void)model_settle(model);
    model_set_capacity(model, 0, 8000, 0);
    model_set_capacity(model, 3, 400, 0);
    for (uint64_t shard_id = 1; shard_id <= 10; shard_id++) {
        model_set_size(model, shard_id, 100, 0);
    }
    EXPECT_EQ(model_settle(model), 0);
    EXPECT_EQ(replicas_on(model, 3), 4);
    plan_rooms(&model->directory, rooms);
    EXPECT(rooms[3].blocks && !rooms[3].lacks_disk);
    EXPECT_EQ(rooms[3].refused.memory_bytes, 100 << 20);
    model_set_capacity(model, 3, 1000, 0);
    EXPECT_EQ(model_settle(model), 6);
    expect_roles_reached(model);
    model_free(model);
}

TEST(plan_readers, a_read_uses_its_own_group_and_a_voter_uses_none)
{
    struct model *model = model_new(4, 2, 1);
    struct read_holders shards[6];
    apply_roles(model, "vvv1122");
    (void)model_settle(model);
    for (uint64_t node_id = 1; node_id <= 7; node_id++) {
        for (unsigned s = 0; s < 6; s++) {
            read_holders_of(&model->directory, s + 1, node_id, &shards[s]);
        }
        read_holders_order(shards, 6, node_id);
        for (unsigned s = 0; s < 6; s++) {
            EXPECT_EQ(shards[s].reader_count, node_id > 3);
            EXPECT_EQ(shards[s].count, 3 + shards[s].reader_count);
            EXPECT(node_id > 3 ? shards[s].node_ids[0] / 2 == node_id / 2
                               : shards[s].node_ids[0] == node_id);
        }
    }
    model_free(model);
}

TEST(plan_readers, a_split_does_not_ask_them_and_gives_them_both_children)
{
    struct model *model = model_new(1, 1, 1);
    struct directory *directory = &model->directory;
    struct split_command split = {.phase = SPLIT_COMMIT, .operation = 1, .cut = 1 << 20};
    struct split_survey survey;
    size_t first;
    apply_roles(model, "vrvv");
    (void)model_settle(model);
    layout_add(&directory->layout,
               &(struct layout_shard){.shard_id = 1, .table = LAYOUT_SKU});
    layout_add(&directory->layout,
               &(struct layout_shard){.shard_id = 2, .table = LAYOUT_CUSTOMER});
    directory->layout.revision = directory->layout.operation =
        directory->layout.splitting_id = 1;
    split_survey_begin(directory, 1, 1, &survey);
    EXPECT_EQ(survey.count, 3);
    for (uint32_t i = 0; i < survey.count; i++) {
        split.replica_ids[split.replica_count++] = survey.reports[i].replica_id;
    }
    EXPECT_OK(split_apply(directory, &split));
    for (uint64_t child = 3; child <= 4; child++) {
        EXPECT_EQ(directory_shard_places(directory, child, &first), 4);
        EXPECT_EQ(layout_find(&directory->layout, child)->born_replicas, 4);
        EXPECT(directory->places[first + 3].reader);
        EXPECT_EQ(directory_voting_places(directory, child), 3);
    }
    model_free(model);
}

TEST(plan_readers, a_leader_with_an_old_directory_promotes_no_stranger)
{
    struct model *model = model_new(1, 1, 1);
    struct placement_group *group = &model->groups[0];
    apply_roles(model, "vvv");
    (void)model_settle(model);
    group->members[group->member_count++] =
        (struct placement_member){.replica_id = model->directory.next_replica_id,
                                  .node_id = 4,
                                  .active = true,
                                  .caught_up = true};
    EXPECT_EQ(placement_next(&model->directory, group).action, PLACEMENT_NOTHING);
    model_free(model);
}

TEST(plan_readers, they_are_no_replicas_for_the_replication_factor)
{
    struct model *model = model_new(1, 1, 1);
    struct spec spec = spec_of(model, 3, "---");
    struct problem problem;
    spec.nodes[2].group[0] = 'g';
    EXPECT_STATUS(model_check(model, &spec, &problem), STATUS_INVALID);
    EXPECT(strcmp(problem.field, "spec.nodes[2].group") == 0);
    spec.nodes[2].reader = true;
    EXPECT_STATUS(model_check(model, &spec, &problem), STATUS_INVALID);
    EXPECT(strcmp(problem.field, "spec.nodes") == 0);
    model_free(model);
}
