/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <stdlib.h>

#include "server/host/reconcile.h"
#include "shard/base/memory.h"
#include "shard/placement/rollout.h"
#include "tests/lib/test.h"
#include "tests/unit/placement/plan_model.h"

TEST(plan, three_to_six_to_four_nodes_moves_no_more_than_it_must)
{
    struct model *model = model_new(12, 8, 1);
    struct directory copy;
    directory_init(&copy);
    model_apply(model, 3, "abc");
    EXPECT_EQ(model_settle(model), 40);
    expect_reached(model);
    model_apply(model, 3, "abcabc");
    directory_copy(&copy, &model->directory);
    size_t previewed = plan_preview(&copy, 1000, NULL, NULL);
    EXPECT_EQ(model_settle(model), 30);
    EXPECT_EQ(previewed, 30 + model->steps[DIRECTORY_ACTION_PREFER]);
    expect_reached(model);
    model_apply(model, 3, "abca");
    EXPECT_EQ(model_settle(model), 20);
    expect_reached(model);
    EXPECT_EQ(count_on(model, 0, 0, true), 3);
    EXPECT_EQ(count_on(model, 1, 3, true), 2);
    directory_close(&copy);
    model_free(model);
}

TEST(plan, the_first_spec_thins_out_more_replicas_than_can_vote)
{
    struct model *model = model_new(6, 3, 1);
    const struct spec spec = spec_of(model, 3, "abcabcabc");
    for (uint32_t i = 1; i < spec.node_count; i++) {
        model_join(model, spec.nodes[i].name);
    }
    (void)model_settle(model);
    EXPECT_EQ(model->groups[0].member_count, 9);
    model_store(model, &spec);
    (void)model_settle(model);
    expect_reached(model);
    model_free(model);
}

TEST(plan, standbys_do_not_vote_beside_one_listed_node)
{
    struct model *model = model_new(2, 1, 1);
    struct placement_group *group = &model->groups[model->shard_count];
    model_apply(model, 1, "-");
    for (uint32_t standbys = 1; standbys <= 3; standbys++) {
        model_join(model, (char[]){'s', (char)('0' + standbys), '\0'});
        (void)model_settle(model);
        EXPECT_EQ(group->member_count, 1 + standbys);
        EXPECT_EQ(group_voters(group, false), 1);
        /* As release 0.2 may have left it. */
        group->members[standbys].voter = true;
        group->leader_replica_id = group->members[standbys].replica_id;
        (void)model_settle(model);
        EXPECT(group->members[0].voter && group_voters(group, false) == 1);
        EXPECT(rollout_directory_settled(&model->directory, group));
    }
    model_free(model);
}

static void draw_zones(struct rng *rng, char zones[static 10])
{
    static const char *const alphabets[] = {"-", "a", "abc", "abcd", "abc-"};
    const char *alphabet = alphabets[rng_below(rng, 5)];
    bool in_turn = rng_below(rng, 2) == 0;
    size_t count = 1 + rng_below(rng, 9), size = strlen(alphabet);
    for (size_t i = 0; i < count; i++) {
        zones[i] = (char)(rng_below(rng, 6) == 0
                              ? ' '
                              : alphabet[in_turn ? i % size : rng_below(rng, size)]);
    }
    zones[0] = alphabet[0];
    zones[count] = '\0';
}

TEST(plan, any_sequence_of_specs_converges_without_losing_a_healthy_voter)
{
    for (unsigned seed = 0; seed < test_rounds(40); seed++) {
        struct model *model = model_new(1 + seed % 12, 1 + seed % 5, seed);
        for (unsigned round = 0; round < 6;) {
            uint32_t factor = 1 + 2 * (uint32_t)rng_below(&model->rng, 4);
            struct problem problem;
            char zones[10];
            draw_zones(&model->rng, zones);
            const struct spec spec = spec_of(model, factor, zones);
            if (model_check(model, &spec, &problem) != STATUS_OK) {
                continue;
            }
            model_apply(model, factor, zones);
            /* Every other spec is replaced while the cluster is on its way to it. */
            for (uint64_t ticks = rng_below(&model->rng, 30); ticks > 0; ticks--) {
                (void)model_tick(model);
            }
            if (round++ % 2 == 1) {
                (void)model_settle(model);
                expect_reached(model);
            }
        }
        model_free(model);
    }
}

TEST(plan, a_dead_zone_is_replaced_only_after_the_timeout_and_is_used_again_later)
{
    struct model *model = model_new(6, 2, 1);
    model_apply(model, 3, "abcabc");
    (void)model_settle(model);
    model->silent_ms[2] = model->silent_ms[5] = SPEC_DEAD_AFTER_MS_DEFAULT - 1;
    EXPECT_EQ(model_settle(model), 0);
    EXPECT(rollout_under_replicated(&model->directory, &model->groups[0]));
    model->silent_ms[2] = model->silent_ms[5] = SPEC_DEAD_AFTER_MS_DEFAULT;
    (void)model_settle(model);
    EXPECT_EQ(model->directory.node_count, 6);
    EXPECT_STRING(rollout_node_state(&model->directory, &model->directory.nodes[1]),
                  "dead");
    for (uint32_t i = 0; i < model->shard_count; i++) {
        EXPECT(!rollout_under_replicated(&model->directory, &model->groups[i]));
    }
    model->silent_ms[2] = model->silent_ms[5] = 0;
    (void)model_settle(model);
    expect_reached(model);
    model_free(model);
}

TEST(plan, a_move_to_a_node_that_never_catches_up_is_undone_by_the_old_spec)
{
    struct model *model = model_new(2, 1, 1);
    model_apply(model, 3, "abc");
    (void)model_settle(model);
    model_apply(model, 3, "abca");
    while (!directory_holds_data(&model->directory, 4)) {
        (void)model_tick(model);
    }
    model->silent_ms[4] = 1;
    (void)model_settle(model);
    model_apply(model, 3, "abc");
    EXPECT_EQ(model_settle(model), 0);
    EXPECT_EQ(model->steps[DIRECTORY_ACTION_KEEP], 1);
    expect_reached(model);
    model_free(model);
}

static void model_step(struct model *model, struct directory_step step)
{
    EXPECT_OK(directory_try(
        &model->directory,
        &(struct directory_command){
            .kind = DIRECTORY_STEP, .expected = model->directory.version, .step = step}));
}

TEST(plan, a_repair_waits_while_a_leaving_member_is_on_its_node)
{
    struct model *model = model_new(1, 0, 1);
    struct placement_group *group = &model->groups[0];
    const struct plan_view view = {.groups = group,
                                   .group_count = 1,
                                   .heard = node_bit(0) | node_bit(1) | node_bit(3),
                                   .silent_ms[2] = SPEC_DEAD_AFTER_MS_DEFAULT};
    struct directory_step step = {
        .action = DIRECTORY_ACTION_ADD, .shard_id = 1, .node_id = 4};
    model_apply(model, 3, "---");
    (void)model_settle(model);
    model_apply(model, 3, "----");
    model_step(model, step);
    group->members[group->member_count++] = (struct placement_member){
        .replica_id = directory_own_place(&model->directory, 1, 4)->replica_id,
        .node_id = 4};
    step.action = DIRECTORY_ACTION_REMOVE;
    model_step(model, step);
    model_step(model, (struct directory_step){.action = DIRECTORY_ACTION_MARK_DEAD,
                                              .node_id = 3});
    EXPECT_EQ(plan_next(&model->directory, &view).step.action, DIRECTORY_ACTION_NONE);
    group->members[3].voter = true;
    EXPECT_EQ(plan_next(&model->directory, &view).step.action, DIRECTORY_ACTION_KEEP);
    group->member_count--;
    EXPECT_EQ(plan_next(&model->directory, &view).step.action, DIRECTORY_ACTION_MOVE);
    model_free(model);
}

TEST(plan, a_shard_is_surveyed_again_after_a_removal)
{
    struct model *model = model_new(1, 0, 1);
    struct reconcile_steps steps;
    struct reconcile reconcile = {
        .view = {.groups = model->groups, .group_count = 1, .heard = ~(node_set)0},
        .groups = model->groups,
        .pending = true};
    model_apply(model, 3, "---");
    (void)model_settle(model);
    model_apply(model, 3, "----");
    model_step(model, (struct directory_step){
                          .action = DIRECTORY_ACTION_ADD, .shard_id = 1, .node_id = 4});
    reconcile_plan(&reconcile, &model->directory, &steps);
    EXPECT_EQ(steps.commands[0].step.action, DIRECTORY_ACTION_REMOVE);
    EXPECT_EQ(reconcile.groups[0].member_count, 0);
    model_free(model);
}

TEST(plan, a_shard_without_a_quorum_is_left_alone)
{
    struct model *model = model_new(1, 1, 1);
    model_apply(model, 3, "---");
    (void)model_settle(model);
    model_apply(model, 3, "-----");
    model->silent_ms[2] = model->silent_ms[3] = SPEC_DEAD_AFTER_MS_DEFAULT;
    EXPECT_EQ(model_settle(model), 0);
    EXPECT_EQ(model->steps[DIRECTORY_ACTION_REMOVE], 0);
    model_free(model);
}

TEST(plan, nothing_moves_while_paused_or_while_a_listed_node_is_missing)
{
    struct model *model = model_new(4, 1, 1);
    model_apply(model, 3, "abc");
    (void)model_settle(model);
    struct spec spec = spec_of(model, 3, "a cab");
    model_store(model, &spec);
    model_join(model, "n4");
    EXPECT_EQ(model_settle(model), 0);
    spec.paused = true;
    model_store(model, &spec);
    model_join(model, "n5");
    EXPECT_EQ(model_settle(model), 0);
    spec.paused = false;
    spec.nodes[0].drain = true;
    model_store(model, &spec);
    EXPECT_EQ(model_settle(model), 10);
    EXPECT_STRING(model->directory.nodes[1].name, "n3");
    EXPECT(!directory_holds_data(&model->directory, 1));
    model_free(model);
}

TEST(plan, a_node_that_returns_empty_gets_its_replicas_back)
{
    struct model *model = model_new(6, 2, 1);
    model_apply(model, 3, "abcabc");
    (void)model_settle(model);
    model->silent_ms[3] = 1000;
    model_join(model, "n3");
    EXPECT_EQ(model_settle(model), 4);
    expect_reached(model);
    model_free(model);
}

TEST(plan, a_spec_that_cannot_be_reached_is_refused_with_its_field)
{
    static const struct {
        uint32_t factor;
        const char *zones, *field;
    } cases[] = {{2, "abc", "spec.replication_factor"},
                 {9, "---------", "spec.replication_factor"},
                 {3, "ab", "spec.nodes"},
                 {3, "aabb", "spec.nodes"},
                 {5, "aaabc", "spec.nodes"},
                 {1,
                  " --------------------------------"
                  "--------------------------------",
                  "spec.nodes"}};
    struct model *model = model_new(4, 1, 1);
    struct problem problem;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct spec spec = spec_of(model, cases[i].factor, cases[i].zones);
        EXPECT_STATUS(model_check(model, &spec, &problem), STATUS_INVALID);
        EXPECT_STRING(problem.field, cases[i].field);
    }
    struct spec spec = spec_of(model, 3, "aaa");
    EXPECT_OK(model_check(model, &spec, &problem));
    spec.nodes[2] = spec.nodes[1];
    EXPECT_STATUS(model_check(model, &spec, &problem), STATUS_INVALID);
    EXPECT_STRING(problem.field, "spec.nodes[2].name");
    model_free(model);
}
