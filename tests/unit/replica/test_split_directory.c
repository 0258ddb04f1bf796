/* SPDX-License-Identifier: Apache-2.0 */
/* Splits in the directory. Every command passes through the log's codec. */
#include "shard/base/encode.h"
#include "shard/placement/plan.h"
#include "shard/placement/split.h"
#include "shard/replica/command.h"
#include "tests/unit/replica/split_golden.h"

#define HALF (UINT64_C(1) << 63)

struct fixture {
    struct directory directory;
    struct arena arena;
    struct buffer seed;
    struct buffer log; /* the bytes of every split command */
};

static enum status apply(struct fixture *f, struct directory_command command)
{
    struct directory_command decoded;
    struct slice bytes;
    command.peer_address = command.client_address = slice_from_string("h:1");
    EXPECT_OK(command_encode_directory(&command, &f->arena, &bytes));
    EXPECT_OK(command_decode_directory(bytes, &f->arena, &decoded));
    if (command.kind == DIRECTORY_SPLIT) {
        encode_bytes(&f->log, bytes);
    }
    return directory_try(&f->directory, &decoded);
}

static enum status phase(struct fixture *f, enum split_phase phase, uint64_t operation,
                         uint64_t shard_id)
{
    struct split_command split = {
        .phase = phase, .operation = operation, .shard_id = shard_id};
    const struct layout_shard *parent = layout_find(&f->directory.layout, shard_id);
    struct split_survey survey;
    if (phase == SPLIT_BEGIN) {
        split.seed = buffer_slice(&f->seed);
    } else if (phase == SPLIT_COMMIT) {
        split.cut = layout_cut(parent, LAYOUT_BUCKETS_MAX);
        split_survey_begin(&f->directory, shard_id, 1, &survey);
        for (uint32_t i = 0; i < survey.count; i++) {
            split.replica_ids[split.replica_count++] = survey.reports[i].replica_id;
        }
    }
    return apply(f, (struct directory_command){.kind = DIRECTORY_SPLIT, .split = &split});
}

/* The node names the shards that it began with. */
static void form(struct fixture *f)
{
    const struct directory_place places[] = {
        {.shard_id = 1, .replica_id = 1},
        {.shard_id = 2, .replica_id = 2},
        {.shard_id = DIRECTORY_SHARD_ID, .replica_id = DIRECTORY_SHARD_ID}};
    EXPECT_OK(apply(f, (struct directory_command){.kind = DIRECTORY_INIT,
                                                  .node_id = 1,
                                                  .places = places,
                                                  .place_count = 3}));
    EXPECT_OK(apply(f, (struct directory_command){.kind = DIRECTORY_JOIN}));
}

static void fixture_open(struct fixture *f)
{
    struct layout seed = {0};
    *f = (struct fixture){0};
    directory_init(&f->directory);
    arena_init(&f->arena, NULL, 0, 0);
    layout_add(&seed, &(struct layout_shard){.shard_id = 1, .table = LAYOUT_SKU});
    layout_add(&seed, &(struct layout_shard){.shard_id = 2, .table = LAYOUT_CUSTOMER});
    layout_encode(&seed, &f->seed);
    layout_close(&seed);
}

static void fixture_close(struct fixture *f)
{
    directory_close(&f->directory);
    arena_close(&f->arena);
    buffer_close(&f->seed);
    buffer_close(&f->log);
}

static size_t places_of(const struct fixture *f, uint64_t shard_id)
{
    size_t first;
    return directory_shard_places(&f->directory, shard_id, &first);
}

TEST(split_directory, an_attempt_commits_or_aborts_and_late_commands_change_nothing)
{
    struct fixture f;
    struct buffer bytes = {0};
    struct directory read;
    fixture_open(&f);
    form(&f);
    struct directory formed;
    directory_init(&formed);
    directory_copy(&formed, &f.directory);
    EXPECT_OK(phase(&f, SPLIT_BEGIN, 1, 1)); /* a SKU shard would do as well */
    directory_close(&f.directory);
    f.directory = formed;
    EXPECT_STATUS(phase(&f, SPLIT_BEGIN, 1, 9), STATUS_NOT_FOUND);
    EXPECT_EQ(f.directory.layout.revision, 0);
    EXPECT_OK(phase(&f, SPLIT_BEGIN, 1, 2));
    EXPECT_STATUS(phase(&f, SPLIT_BEGIN, 2, 2), STATUS_ETAG_MISMATCH);
    EXPECT_STATUS(phase(&f, SPLIT_END, 1, 2), STATUS_ETAG_MISMATCH);
    EXPECT_OK(phase(&f, SPLIT_ABORT, 1, 2));
    EXPECT_STATUS(phase(&f, SPLIT_COMMIT, 1, 2), STATUS_ETAG_MISMATCH);
    EXPECT_OK(phase(&f, SPLIT_END, 1, 2));
    EXPECT_OK(phase(&f, SPLIT_BEGIN, 2, 2));
    EXPECT_STATUS(phase(&f, SPLIT_COMMIT, 1, 2), STATUS_ETAG_MISMATCH);
    EXPECT_OK(phase(&f, SPLIT_COMMIT, 2, 2));
    EXPECT_STATUS(phase(&f, SPLIT_ABORT, 2, 2), STATUS_ETAG_MISMATCH);
    EXPECT_STATUS(phase(&f, SPLIT_BEGIN, 3, 2), STATUS_NOT_FOUND);
    const struct layout_shard *children = layout_children(&f.directory.layout, 2);
    EXPECT(children[0].end == HALF && children[1].start == HALF && children[1].end == 0);
    EXPECT(places_of(&f, 2) == 0 && places_of(&f, 3) == 2 && places_of(&f, 4) == 2);

    directory_init(&read);
    directory_encode(&f.directory, &bytes);
    expect_golden("golden/placement/commands_split.bin", buffer_slice(&f.log));
    expect_golden("golden/placement/directory_split.bin", buffer_slice(&bytes));
    EXPECT_OK(directory_decode(buffer_slice(&bytes), &read));
    EXPECT_EQ(directory_digest(&read), directory_digest(&f.directory));
    for (size_t size = 0; size < bytes.size; size++) {
        EXPECT(directory_decode(slice_of(bytes.data, size), &read) != STATUS_OK);
    }
    directory_close(&read);
    buffer_close(&bytes);
    fixture_close(&f);
}

TEST(split_directory, a_replica_that_did_not_confirm_prevents_the_commit_unless_it_leaves)
{
    struct fixture f;
    struct split_command commit = {.phase = SPLIT_COMMIT,
                                   .operation = 1,
                                   .cut = HALF,
                                   .replica_ids = {2},
                                   .replica_count = 1};
    fixture_open(&f);
    form(&f);
    EXPECT_OK(phase(&f, SPLIT_BEGIN, 1, 2));
    EXPECT_STATUS(
        apply(&f, (struct directory_command){.kind = DIRECTORY_SPLIT, .split = &commit}),
        STATUS_SHARD_MOVING);
    EXPECT_OK(apply(&f, (struct directory_command){.kind = DIRECTORY_REMOVE_REPLICA,
                                                   .shard_id = 2,
                                                   .node_id = 2}));
    EXPECT_OK(
        apply(&f, (struct directory_command){.kind = DIRECTORY_SPLIT, .split = &commit}));
    EXPECT(places_of(&f, 2) == 0 && places_of(&f, 3) == 1 && places_of(&f, 4) == 1);
    fixture_close(&f);
}

TEST(split_directory, a_standalone_node_splits_down_to_buckets_and_then_forms_a_cluster)
{
    struct fixture f;
    const struct layout *layout = &f.directory.layout;
    fixture_open(&f);
    for (uint64_t operation = 1; operation < LAYOUT_BUCKETS_MAX; operation++) {
        uint64_t shard_id =
            operation == 1 ? 2 : layout_widest(layout, LAYOUT_CUSTOMER)->shard_id;
        EXPECT_OK(phase(&f, SPLIT_BEGIN, operation, shard_id));
        EXPECT_OK(phase(&f, SPLIT_COMMIT, operation, shard_id));
    }
    EXPECT_EQ(f.directory.version, 0);
    EXPECT_EQ(layout_count(layout, LAYOUT_CUSTOMER), LAYOUT_BUCKETS_MAX);
    EXPECT_EQ(layout_cut(layout_widest(layout, LAYOUT_CUSTOMER), LAYOUT_BUCKETS_MAX), 0);
    EXPECT_EQ(layout_depth(layout, layout_widest(layout, LAYOUT_CUSTOMER)), 6);
    form(&f);
    EXPECT_EQ(places_of(&f, 2), 0);
    EXPECT_EQ(f.directory.place_count, 2 * (LAYOUT_BUCKETS_MAX + 2));
    fixture_close(&f);
}

TEST(split_directory, a_spec_with_more_sku_shards_is_reached_by_halving_the_widest)
{
    struct fixture f;
    struct buffer bytes = {0};
    struct spec spec = {.replication_factor = 1,
                        .sku_shards = 4,
                        .sku_shards_before = 1,
                        .customer_shards = 1,
                        .node_count = 1,
                        .nodes = {{.name = "1"}}};
    spec_encode(&spec, &bytes);
    expect_golden("golden/placement/spec_more_sku_shards.bin", buffer_slice(&bytes));
    fixture_open(&f);
    form(&f);
    EXPECT_OK(
        apply(&f, (struct directory_command){.kind = DIRECTORY_SET_SPEC, .spec = &spec}));
    /* No layout is stored yet, and the spec's count would cover the customer shard's id. */
    EXPECT(plan_table(&f.directory, 1) == 0 && plan_table(&f.directory, 2) == 1);
    static const uint64_t parents[] = {1, 3, 4, 0};
    for (uint64_t i = 0; parents[i] != 0; i++) {
        EXPECT_OK(phase(&f, SPLIT_BEGIN, i + 1, parents[i]));
        EXPECT_OK(phase(&f, SPLIT_COMMIT, i + 1, parents[i]));
        EXPECT_EQ(split_wanted(&f.directory, &f.directory.layout, LAYOUT_BUCKETS_MAX),
                  parents[i + 1]);
    }
    EXPECT(plan_table(&f.directory, 8) == 0 && plan_table(&f.directory, 2) == 1);
    buffer_close(&bytes);
    fixture_close(&f);
}

TEST(split_directory, only_ready_replicas_are_frozen_and_only_all_of_them_commit)
{
    struct split_survey survey = {
        .reports = {{.answered = true, .ready = true}, {.answered = false}}, .count = 2};
    EXPECT_EQ(split_decide(&survey, 2, 0, 0), SPLIT_WAIT);
    EXPECT_EQ(split_decide(&survey, 2, 0, SPLIT_SILENCE_MS), SPLIT_DO_ABORT);
    survey.reports[1] = survey.reports[0];
    EXPECT_EQ(split_decide(&survey, 2, 0, 0), SPLIT_DO_FREEZE);
    survey.reports[0].frozen_by = 2;
    survey.reports[1].frozen_by = 1;
    EXPECT_EQ(split_decide(&survey, 2, 0, 0), SPLIT_WAIT);
    EXPECT_EQ(split_decide(&survey, 2, SPLIT_FREEZE_MS, 0), SPLIT_DO_ABORT);
    survey.reports[1].frozen_by = 2;
    EXPECT_EQ(split_decide(&survey, 2, SPLIT_FREEZE_MS, 0), SPLIT_DO_COMMIT);
}
