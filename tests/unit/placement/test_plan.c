/* SPDX-License-Identifier: Apache-2.0 */
/* The planner and the groups' own steps, run together on a model of a cluster in which
 * learners catch up at random times. */
#include <stdio.h>
#include <stdlib.h>

#include "server/host/reconcile.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/placement/plan.h"
#include "shard/placement/rollout.h"
#include "tests/lib/test.h"

enum {
    SHARDS_MAX = 24,
    TICKS_MAX = 20000,
    NODE_IDS_MAX = 64,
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

static struct model *model_new(uint32_t sku_shards, uint32_t customer_shards,
                               uint64_t seed)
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

static void model_free(struct model *model)
{
    directory_close(&model->directory);
    free(model);
}

/* Character i of `zones` is the zone of node i + 1: '-' for none, ' ' to leave the node out. */
static struct spec spec_of(const struct model *model, uint32_t factor, const char *zones)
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

static enum status model_check(const struct model *model, const struct spec *spec,
                               struct problem *problem)
{
    return topology_check_spec(&model->directory, spec, model->sku_shards,
                               model->shard_count - model->sku_shards, problem);
}

static void model_store(struct model *model, const struct spec *spec)
{
    EXPECT_OK(
        directory_try(&model->directory,
                      &(struct directory_command){.kind = DIRECTORY_SET_SPEC,
                                                  .expected = model->directory.generation,
                                                  .spec = spec}));
}

static void model_join(struct model *model, const char *name)
{
    EXPECT_OK(directory_try(
        &model->directory,
        &(struct directory_command){.kind = DIRECTORY_JOIN_NAMED,
                                    .peer_address = slice_from_string("h:1"),
                                    .client_address = slice_from_string("h:1"),
                                    .name = slice_from_string(name)}));
}

static void model_apply(struct model *model, uint32_t factor, const char *zones)
{
    const struct spec spec = spec_of(model, factor, zones);
    model_store(model, &spec);
    for (uint32_t i = 0; i < spec.node_count; i++) {
        if (directory_find_name(&model->directory, spec.nodes[i].name) == NULL) {
            model_join(model, spec.nodes[i].name);
        }
    }
}

static unsigned group_voters(const struct placement_group *group, bool only_active)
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

static bool model_tick(struct model *model)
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

/* Runs until nothing changes; returns how many replicas were added or moved. */
static unsigned model_settle(struct model *model)
{
    memset(model->steps, 0, sizeof model->steps);
    for (unsigned tick = 0; model_tick(model); tick++) {
        EXPECT(tick < TICKS_MAX);
    }
    return model->steps[DIRECTORY_ACTION_ADD] + model->steps[DIRECTORY_ACTION_MOVE];
}

static unsigned count_on(const struct model *model, unsigned table, unsigned node,
                         bool leaders)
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
    bool equal_zones = true;
    for (unsigned i = 0; i < topology->node_count; i++) {
        equal_zones &=
            node_set_count(topology->zone[i]) == node_set_count(topology->zone[0]);
    }
    for (unsigned table = 0; table < PLAN_TABLES; table++) {
        for (unsigned i = 0; i < topology->node_count; i++) {
            for (unsigned k = 0; k < topology->node_count; k++) {
                EXPECT((!equal_zones && !node_set_has(topology->zone[i], k)) ||
                       count_on(model, table, i, false) <=
                           count_on(model, table, k, false) + 1);
                EXPECT(!equal_zones || count_on(model, table, i, true) <=
                                           count_on(model, table, k, true) + 1);
            }
        }
    }
}

static void expect_reached(const struct model *model)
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
                 {1, " ----------------", "spec.nodes"}};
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
