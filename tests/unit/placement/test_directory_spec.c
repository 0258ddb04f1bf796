/* SPDX-License-Identifier: Apache-2.0 */
/* Directory formats 2 and 3: names, zones, the spec, planner steps and reports. Commands pass
 * through the log's codec. */
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/encode.h"
#include "shard/placement/placement_step.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"

struct fixture {
    struct directory directory;
    struct arena arena;
    struct directory_outcome outcome;
    struct buffer log; /* the bytes of every command */
};

static enum status apply(struct fixture *f, struct directory_command command)
{
    struct directory_command decoded;
    struct slice bytes;
    EXPECT_OK(command_encode_directory(&command, &f->arena, &bytes));
    EXPECT_OK(command_decode_directory(bytes, &f->arena, &decoded));
    encode_bytes(&f->log, bytes);
    directory_apply(&f->directory, &decoded, &f->arena, &f->outcome);
    return f->outcome.status;
}

static enum status join(struct fixture *f, const char *name, const char *zone)
{
    return apply(f, (struct directory_command){.kind = DIRECTORY_JOIN_NAMED,
                                               .nonce = {.low = f->log.size},
                                               .peer_address = slice_from_string("h:3"),
                                               .client_address = slice_from_string("h:4"),
                                               .name = slice_from_string(name),
                                               .zone = slice_from_string(zone)});
}

static enum status name_node(struct fixture *f, uint64_t node_id, const char *name)
{
    return apply(f, (struct directory_command){.kind = DIRECTORY_NAME,
                                               .node_id = node_id,
                                               .name = slice_from_string(name)});
}

static enum status set_spec(struct fixture *f, uint64_t generation, const char *first,
                            const char *second)
{
    struct spec spec = {.replication_factor = 1,
                        .sku_shards = 1,
                        .customer_shards = 1,
                        .dead_after_ms = SPEC_DEAD_AFTER_MS_DEFAULT,
                        .node_count = 2,
                        .nodes = {{.zone = "z"}, {.drain = true}}};
    EXPECT(spec_label_set(spec.nodes[0].name, slice_from_string(first)));
    EXPECT(spec_label_set(spec.nodes[1].name, slice_from_string(second)));
    return apply(f, (struct directory_command){.kind = DIRECTORY_SET_SPEC,
                                               .expected = generation,
                                               .spec = &spec});
}

static enum status take(struct fixture *f, struct directory_step step)
{
    return apply(f, (struct directory_command){.kind = DIRECTORY_STEP,
                                               .expected = f->directory.version,
                                               .step = step});
}

/* Node 1, unnamed, with shards 1 and 2. */
static void fixture_open(struct fixture *f)
{
    static const struct directory_place places[] = {
        {.shard_id = 1, .replica_id = 1},
        {.shard_id = 2, .replica_id = 2},
        {.shard_id = DIRECTORY_SHARD_ID, .replica_id = DIRECTORY_SHARD_ID}};
    directory_init(&f->directory);
    arena_init(&f->arena, NULL, 0, 0);
    buffer_init(&f->log);
    EXPECT_OK(
        apply(f, (struct directory_command){.kind = DIRECTORY_INIT,
                                            .node_id = 1,
                                            .peer_address = slice_from_string("h:1"),
                                            .client_address = slice_from_string("h:2"),
                                            .places = places,
                                            .place_count = 3}));
}

static void fixture_close(struct fixture *f)
{
    directory_close(&f->directory);
    arena_close(&f->arena);
    buffer_close(&f->log);
}

static bool dropped(const struct fixture *f, uint64_t node_id)
{
    return directory_find_node(&f->directory, node_id)->dropped;
}

TEST(directory_spec, a_joining_node_gets_every_shard_only_without_a_spec)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_OK(join(&f, "n2", "b"));
    EXPECT(directory_holds_data(&f.directory, 2));
    EXPECT_OK(set_spec(&f, 0, "1", "n2"));
    EXPECT_OK(join(&f, "n3", ""));
    EXPECT(!directory_holds_data(&f.directory, 3));
    EXPECT(directory_own_place(&f.directory, DIRECTORY_SHARD_ID, 3) != NULL);
    EXPECT_STRING(directory_zone(&f.directory, &f.directory.nodes[0]), "z");
    EXPECT_STRING(directory_zone(&f.directory, &f.directory.nodes[1]), "b");
    fixture_close(&f);
}

TEST(directory_spec, a_node_that_returns_under_its_name_supersedes_the_earlier_one)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_OK(name_node(&f, 1, "n1"));
    EXPECT_STATUS(join(&f, "n1", ""), STATUS_ALREADY_EXISTS); /* it has the only copy */
    EXPECT_EQ(f.directory.node_count, 1);
    EXPECT_OK(join(&f, "n2", ""));
    EXPECT_OK(join(&f, "n1", ""));
    EXPECT_EQ(f.outcome.node_id, 3);
    EXPECT(directory_node_removed(&f.directory, 1));
    EXPECT(directory_find_replica(&f.directory, 1)->leaving);
    EXPECT_EQ(directory_find_name(&f.directory, "n1")->node_id, 3);
    EXPECT_OK(join(&f, "", "a"));
    EXPECT_OK(join(&f, "4", "a")); /* an id is not a name that can be superseded */
    EXPECT_EQ(f.directory.node_count, 4);
    EXPECT_EQ(directory_find_name(&f.directory, "4")->node_id, 5);
    fixture_close(&f);
}

TEST(directory_spec, names_are_valid_and_unique)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_STATUS(join(&f, "two words", ""), STATUS_INVALID);
    EXPECT_STATUS(join(&f, "n2", "a\n"), STATUS_INVALID);
    EXPECT_OK(join(&f, "n2", ""));
    EXPECT_STATUS(name_node(&f, 1, "n2"), STATUS_ALREADY_EXISTS);
    EXPECT_STATUS(name_node(&f, 9, "n9"), STATUS_NOT_FOUND);
    uint64_t version = f.directory.version;
    EXPECT_OK(name_node(&f, 2, "n2"));
    EXPECT_EQ(f.directory.version, version);
    fixture_close(&f);
}

TEST(directory_spec, a_spec_drops_nodes_in_use_but_not_those_started_ahead_of_it)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_OK(join(&f, "n2", ""));
    EXPECT_OK(set_spec(&f, 0, "1", "absent"));
    EXPECT_OK(join(&f, "early", ""));
    EXPECT_OK(set_spec(&f, 0, "1", "absent")); /* a repeat */
    EXPECT_EQ(f.directory.generation, 1);
    EXPECT_STATUS(set_spec(&f, 0, "1", "other"), STATUS_ETAG_MISMATCH);
    EXPECT_OK(set_spec(&f, 1, "1", "other"));
    EXPECT(!dropped(&f, 1) && dropped(&f, 2) && !dropped(&f, 3));
    EXPECT_OK(set_spec(&f, 2, "1", "n2"));
    EXPECT(!dropped(&f, 2));
    fixture_close(&f);
}

TEST(directory_spec, a_step_planned_from_another_version_changes_nothing)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_OK(set_spec(&f, 0, "1", "n2"));
    EXPECT_OK(join(&f, "n2", ""));
    struct directory_command move = {.kind = DIRECTORY_STEP,
                                     .expected = f.directory.version,
                                     .step = {DIRECTORY_ACTION_MOVE, 1, 2, 1}};
    EXPECT_OK(take(&f, (struct directory_step){DIRECTORY_ACTION_PREFER, 1, 1, 0}));
    EXPECT_STATUS(apply(&f, move), STATUS_ETAG_MISMATCH);
    EXPECT(!directory_holds_data(&f.directory, 2));
    EXPECT_OK(take(&f, move.step));
    EXPECT(directory_holds_data(&f.directory, 2));
    EXPECT(directory_find_replica(&f.directory, 1)->leaving);
    EXPECT(!directory_find_replica(&f.directory, 1)->preferred);
    EXPECT_STATUS(take(&f, move.step), STATUS_INVALID);
    fixture_close(&f);
}

static void expect_golden(const char *name, struct slice bytes)
{
    uint8_t stored[1024];
    const char *mode = getenv("SOUK_GOLDEN");
    FILE *file = mode != NULL ? fopen(test_source(name), "wbx") : NULL;
    if (file != NULL) {
        EXPECT_EQ(fwrite(bytes.data, 1, bytes.size, file), bytes.size);
        EXPECT_EQ(fclose(file), 0);
    }
    file = fopen(test_source(name), "rb");
    EXPECT(file != NULL);
    size_t size = fread(stored, 1, sizeof stored, file);
    EXPECT_EQ(fclose(file), 0);
    EXPECT_SLICE(bytes, slice_of(stored, size));
}

TEST(directory_spec, the_bytes_match_the_golden_files_and_damage_is_refused)
{
    struct fixture f;
    struct directory read;
    struct buffer bytes;
    fixture_open(&f);
    directory_init(&read);
    buffer_init(&bytes);
    EXPECT_OK(name_node(&f, 1, "n1"));
    EXPECT_OK(join(&f, "n2", "b"));
    EXPECT_OK(set_spec(&f, 0, "n1", "n3"));
    EXPECT_OK(take(&f, (struct directory_step){DIRECTORY_ACTION_MARK_DEAD, 0, 2, 0}));
    EXPECT_OK(take(&f, (struct directory_step){DIRECTORY_ACTION_PREFER, 2, 1, 0}));
    expect_golden("golden/placement/commands_2.bin", buffer_slice(&f.log));
    expect_golden("golden/placement/directory_2.bin", f.outcome.bytes);
    EXPECT_OK(directory_decode(f.outcome.bytes, &read));
    directory_encode(&read, &bytes);
    EXPECT_SLICE(buffer_slice(&bytes), f.outcome.bytes);
    EXPECT(read.nodes[1].dead && read.nodes[1].dropped && read.spec.nodes[1].drain);
    for (size_t size = 0; size < bytes.size; size++) {
        EXPECT(directory_decode(slice_of(bytes.data, size), &read) != STATUS_OK);
    }
    bytes.data[bytes.size - 3] = 99; /* the tag of the last record */
    EXPECT_STATUS(directory_decode(buffer_slice(&bytes), &read), STATUS_VERSION);
    buffer_close(&bytes);
    directory_close(&read);
    fixture_close(&f);
}

/* --- Feature level 3 ------------------------------------------------------------------- */

static const struct spec reader_spec = {
    .replication_factor = 1,
    .sku_shards = 1,
    .customer_shards = 1,
    .shard_max_bytes = 1 << 30,
    .dead_after_ms = SPEC_DEAD_AFTER_MS_DEFAULT,
    .node_count = 2,
    .nodes = {{.name = "1"}, {.name = "r1", .reader = true, .group = "g"}}};

static enum status change_replica(struct fixture *f, enum directory_command_kind kind,
                                  uint64_t replica_id)
{
    return directory_try(
        &f->directory,
        &(struct directory_command){
            .kind = kind, .shard_id = 1, .node_id = 2, .replica_id = replica_id});
}

static enum status forget(struct fixture *f)
{
    return apply(f, (struct directory_command){.kind = DIRECTORY_FORGET,
                                               .expected = f->directory.version});
}

TEST(directory_spec, format_3_matches_the_golden_files)
{
    const struct shard_size size = {2, 3 << 20, 1 << 20, 9 << 20, 250};
    struct fixture f;
    struct directory read;
    struct buffer bytes = {0};
    fixture_open(&f);
    directory_init(&read);
    EXPECT_OK(apply(&f, (struct directory_command){.kind = DIRECTORY_SET_SPEC,
                                                   .spec = &reader_spec}));
    EXPECT_OK(join(&f, "r1", ""));
    EXPECT_OK(take(&f, (struct directory_step){DIRECTORY_ACTION_ADD, 1, 2, 0}));
    uint64_t replica_id = f.outcome.replica_id;
    /* A reader cannot stand in for the last voter. */
    EXPECT_STATUS(take(&f, (struct directory_step){DIRECTORY_ACTION_REMOVE, 1, 1, 0}),
                  STATUS_INVALID);
    EXPECT_OK(change_replica(&f, DIRECTORY_REMOVE_REPLICA, 0));
    EXPECT_OK(change_replica(&f, DIRECTORY_LET_GO, replica_id));
    EXPECT_OK(apply(&f, (struct directory_command){.kind = DIRECTORY_REPORT,
                                                   .node_id = 1,
                                                   .capacity = {1 << 30, 1 << 29},
                                                   .sizes = &size,
                                                   .size_count = 1}));
    EXPECT_OK(forget(&f));
    expect_golden("golden/placement/commands_3.bin", buffer_slice(&f.log));
    expect_golden("golden/placement/directory_3.bin", f.outcome.bytes);
    EXPECT_OK(directory_decode(f.outcome.bytes, &read));
    directory_encode(&read, &bytes);
    EXPECT_SLICE(buffer_slice(&bytes), f.outcome.bytes);
    EXPECT(spec_equal(&read.spec, &reader_spec) && read.places[1].reader &&
           read.places[1].expired);
    EXPECT_EQ(sizes_find(&read.sizes, 2)->writes_per_s, 250);
    EXPECT_EQ(read.nodes[0].capacity.disk_bytes, 1 << 29);
    for (size_t cut = 0; cut < bytes.size; cut++) {
        EXPECT(directory_decode(slice_of(bytes.data, cut), &read) != STATUS_OK);
    }
    buffer_close(&bytes);
    directory_close(&read);
    fixture_close(&f);
}

TEST(directory_spec, below_level_3_nothing_new_is_accepted)
{
    struct directory_command commands[] = {
        {.kind = DIRECTORY_SET_SPEC, .spec = &reader_spec},
        {.kind = DIRECTORY_REPORT, .node_id = 1, .capacity = {1, 1}},
        {.kind = DIRECTORY_FORGET, .expected = 1}};
    struct directory_command joining = {.kind = DIRECTORY_JOIN,
                                        .peer_address = slice_from_string("h:3"),
                                        .client_address = slice_from_string("h:4"),
                                        .below_level_3 = true};
    struct placement_group group = {.shard_id = 1, .below_level_3 = true};
    struct fixture f;
    fixture_open(&f);
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        commands[i].below_level_3 = true;
        EXPECT_STATUS(directory_try(&f.directory, &commands[i]), STATUS_VERSION);
    }
    for (unsigned i = 1; i < SPEC_NODES_MAX_LEVEL_2; i++) {
        EXPECT_OK(directory_try(&f.directory, &joining));
    }
    EXPECT_STATUS(directory_try(&f.directory, &joining), STATUS_QUANTITY_LIMIT);
    joining.below_level_3 = false;
    EXPECT_OK(directory_try(&f.directory, &joining));
    for (; group.member_count < SPEC_NODES_MAX_LEVEL_2; group.member_count++) {
        group.members[group.member_count].replica_id =
            f.directory.places[group.member_count].replica_id;
    }
    EXPECT_EQ(placement_next(&f.directory, &group).action, PLACEMENT_NOTHING);
    group.below_level_3 = false;
    EXPECT_EQ(placement_next(&f.directory, &group).action, PLACEMENT_ADD_LEARNER);
    fixture_close(&f);
}

TEST(directory_spec, replicas_move_more_often_than_there_are_places)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_OK(set_spec(&f, 0, "1", "n2"));
    EXPECT_OK(join(&f, "n2", ""));
    uint64_t first_id = f.directory.next_replica_id;
    for (unsigned round = 0; round <= DIRECTORY_PLACES_MAX / DIRECTORY_DEPARTED_MAX;
         round++) {
        for (unsigned i = 0; i < DIRECTORY_DEPARTED_MAX; i++) {
            EXPECT(i + 1 < DIRECTORY_DEPARTED_MAX || !directory_forget_due(&f.directory));
            directory_add_place(
                &f.directory,
                &(struct directory_place){.shard_id = 1,
                                          .replica_id = f.directory.next_replica_id++,
                                          .node_id = 2,
                                          .leaving = true,
                                          .let_go = true});
        }
        EXPECT(directory_forget_due(&f.directory));
        EXPECT_OK(forget(&f));
        EXPECT_EQ(directory_replica_forgotten(&f.directory, 1, first_id), round > 0);
        EXPECT_EQ(f.directory.place_count, 4 + DIRECTORY_DEPARTED_MAX);
    }
    EXPECT_OK(change_replica(&f, DIRECTORY_ADD_REPLICA, 0));
    EXPECT_OK(join(&f, "n3", ""));
    /* A leader with an old copy has added it again. */
    const struct placement_group group = {
        .shard_id = 1,
        .leader_replica_id = 1,
        .member_count = 2,
        .members = {{1, 1, .voter = true, .active = true},
                    {first_id, 2, .voter = false}}};
    EXPECT_EQ(placement_next(&f.directory, &group).action, PLACEMENT_REMOVE);
    fixture_close(&f);
}

TEST(directory_spec,
     a_replica_that_may_still_run_or_that_a_child_was_born_with_is_remembered)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_OK(join(&f, "n2", ""));
    uint64_t replica_id = directory_own_place(&f.directory, 1, 2)->replica_id;
    EXPECT_OK(change_replica(&f, DIRECTORY_REMOVE_REPLICA, 0));
    EXPECT_OK(change_replica(&f, DIRECTORY_ADD_REPLICA, 0));
    for (unsigned round = 0; round < 3; round++) {
        if (round == 1) {
            EXPECT_OK(change_replica(&f, DIRECTORY_LET_GO, replica_id));
            layout_add(&f.directory.layout,
                       &(struct layout_shard){.shard_id = 1, .born_replicas = 2});
        } else if (round == 2) {
            layout_close(&f.directory.layout);
        }
        EXPECT_OK(forget(&f));
        EXPECT_OK(forget(&f));
        EXPECT_EQ(directory_replica_forgotten(&f.directory, 1, replica_id), round == 2);
    }
    fixture_close(&f);
}
