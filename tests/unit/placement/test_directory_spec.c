/* SPDX-License-Identifier: Apache-2.0 */
/* Directory format 2: names, zones, the spec and planner steps. Every command passes through
 * the log's codec. */
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/encode.h"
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
