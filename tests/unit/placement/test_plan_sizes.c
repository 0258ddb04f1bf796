/* SPDX-License-Identifier: Apache-2.0 */
/* Placement by bytes and load, and clusters of many nodes. */
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/placement/split.h"
#include "tests/lib/test.h"
#include "tests/unit/placement/plan_model.h"

/* Three nodes, with eight SKU shards and one customer shard of `mib` each. */
static struct model *model_sized(uint64_t capacity_mib, uint64_t mib, uint64_t seed)
{
    struct model *model = model_new(8, 1, seed);
    model_apply(model, 3, "---");
    (void)model_settle(model);
    for (unsigned node = 0; node < 3; node++) {
        model_set_capacity(model, node, capacity_mib, 0);
    }
    for (uint64_t shard_id = 1; shard_id <= model->shard_count; shard_id++) {
        model_set_size(model, shard_id, mib, 0);
    }
    return model;
}

static struct plan_room room_of(const struct model *model, unsigned node)
{
    struct plan_room rooms[DIRECTORY_NODES_MAX];
    plan_rooms(&model->directory, rooms);
    return rooms[node];
}

static uint64_t mib_on(const struct model *model, unsigned node)
{
    return room_of(model, node).used.memory_bytes >> 20;
}

TEST(plan_sizes, large_shards_are_spread_by_their_bytes)
{
    struct model *model = model_sized(100000, 100, 1);
    model_set_size(model, 1, 6000, 0);
    model_set_size(model, 2, 6000, 0);
    model_apply(model, 3, "------");
    (void)model_settle(model);
    for (unsigned node = 0; node < 6; node++) {
        EXPECT(mib_on(model, node) >= 6000 && mib_on(model, node) < 7000);
    }
    model_free(model);
}

TEST(plan_sizes, the_nodes_of_a_busy_shard_hold_and_lead_fewer_others)
{
    struct model *model = model_sized(100000, 100, 1);
    model_set_size(model, 1, 100, 20000);
    model_apply(model, 3, "------");
    (void)model_settle(model);
    for (unsigned node = 0; node < 6; node++) {
        const struct directory_place *busy =
            directory_own_place(&model->directory, 1, node + 1);
        unsigned replicas = count_on(model, 0, node, false);
        EXPECT(busy != NULL ? replicas <= 3 : replicas >= 5);
        EXPECT(busy == NULL || !busy->preferred || count_on(model, 0, node, true) == 1);
    }
    model_free(model);
}

TEST(plan_sizes, a_small_node_gets_what_fits_and_says_why_it_gets_no_more)
{
    for (unsigned disk = 0; disk < 2; disk++) {
        struct model *model = model_sized(10000, 100, 1);
        model_apply(model, 3, "----");
        model_set_capacity(model, 3, disk ? 10000 : 260, disk ? 260 : 0);
        EXPECT_EQ(model_settle(model), disk ? 2 : 1);
        struct plan_room room = room_of(model, 3);
        EXPECT(room.refused.shard_id != 0 && !room.blocks && room.lacks_disk == disk);
        model_apply(model, 3,
                    "-- -"); /* the dropped node keeps what has no other place */
        (void)model_settle(model);
        EXPECT_EQ(mib_on(model, 3), 200);
        EXPECT_EQ(mib_on(model, 2), 700);
        EXPECT(room_of(model, 3).blocks);
        model_set_capacity(model, 3, 1000, 1000);
        (void)model_settle(model);
        expect_reached(model);
        model_free(model);
    }
}

TEST(plan_sizes, a_full_cluster_replaces_a_node_by_an_equal_one_but_not_by_a_smaller)
{
    struct model *model = model_sized(850, 100, 1);
    model->silent_ms[3] = SPEC_DEAD_AFTER_MS_DEFAULT;
    model_apply(model, 3, "----");
    model_set_capacity(model, 3, 420, 0);
    EXPECT_EQ(model_settle(model), 5);
    EXPECT(room_of(model, 3).blocks);
    model_set_capacity(model, 3, 840, 0);
    EXPECT_EQ(model_settle(model), 4);
    EXPECT(!room_of(model, 3).blocks);
    model_free(model);
}

TEST(plan_sizes, a_node_that_the_data_outgrows_is_relieved)
{
    struct model *model = model_sized(10000, 10, 1);
    model_apply(model, 3, "----");
    model_set_capacity(model, 3, 400, 0);
    (void)model_settle(model);
    EXPECT(mib_on(model, 3) >= 60);
    for (uint64_t shard_id = 1; shard_id <= model->shard_count; shard_id++) {
        model_set_size(model, shard_id, 100, 0);
    }
    (void)model_settle(model);
    EXPECT_EQ(mib_on(model, 3), 300);
    model_free(model);
}

/* The large nodes end up 90% full. */
TEST(plan_sizes, a_small_node_never_comes_near_eviction_while_larger_ones_have_room)
{
    struct model *model = model_sized(2000, 10, 1);
    model_apply(model, 3, "----");
    model_set_capacity(model, 3, 400, 0);
    for (uint64_t mib = 10; mib <= 200; mib += 5) {
        for (uint64_t shard_id = 1; shard_id <= model->shard_count; shard_id++) {
            model_set_size(model, shard_id, mib, 0);
        }
        EXPECT(mib_on(model, 3) <= 400);
        (void)model_settle(model);
        EXPECT(mib_on(model, 3) > 0 && mib_on(model, 3) <= (mib <= 150 ? 300 : 360));
    }
    model_free(model);
}

TEST(plan_sizes, no_replica_is_placed_before_its_size_and_the_room_are_known)
{
    struct model *model = model_new(1, 1, 1);
    const struct plan_view view = {
        .groups = model->groups, .group_count = 2, .heard = 7, .awaits_sizes = true};
    model_apply(model, 3, "---");
    model_set_capacity(model, 0, 100, 0);
    model_set_capacity(model, 1, 100, 0);
    EXPECT_EQ(plan_next(&model->directory, &view).step.action, DIRECTORY_ACTION_NONE);
    model_set_size(model, 1, 1, 0);
    struct directory_command add = {.kind = DIRECTORY_STEP,
                                    .expected = model->directory.version,
                                    .step = plan_next(&model->directory, &view).step};
    EXPECT_EQ(add.step.node_id, 2);
    EXPECT_OK(directory_try(&model->directory, &add));
    EXPECT_EQ(plan_next(&model->directory, &view).step.action, DIRECTORY_ACTION_NONE);
    model_free(model);
}

/* Sizes swing by 5% and writes by 15%, each shard by itself, for 200 reports. */
TEST(plan_sizes, any_cluster_settles_and_noise_moves_hardly_anything)
{
    unsigned moves = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct model *model = model_sized(6000, 10, seed);
        struct rng *rng = &model->rng;
        uint64_t mib[9], writes[9];
        model_apply(model, 3, seed % 2 == 0 ? "-------" : "abcabc");
        for (unsigned node = 0; node < model->directory.node_count; node++) {
            model_set_capacity(model, node, 500 + rng_below(rng, 5000),
                               1000 + rng_below(rng, 9000));
        }
        for (unsigned s = 0; s < 9; s++) {
            mib[s] = seed % 4 < 2 ? 100 + rng_below(rng, 900) : 400 + rng_below(rng, 60);
            writes[s] = seed % 3 == 0 ? rng_below(rng, 5000) : 0;
            model_set_size(model, s + 1, mib[s], writes[s]);
        }
        (void)model_settle(model);
        for (unsigned report = 0; report < 400; report++) {
            unsigned s = report % 9;
            model_set_size(model, s + 1, mib[s] * (95 + rng_below(rng, 11)) / 100,
                           writes[s] * (85 + rng_below(rng, 31)) / 100);
            unsigned moved = report % 9 == 0 ? model_settle(model) : 0;
            moves += report >= 200 ? moved : 0;
        }
        model_free(model);
    }
    EXPECT(moves <= 10);
}

TEST(plan_sizes, the_largest_shard_above_the_limit_is_split_and_its_halves_are_not)
{
    struct model *model = model_sized(10000, 100, 1);
    struct directory *directory = &model->directory;
    struct layout layout = {0};
    for (uint64_t id = 1; id <= 11; id++) {
        layout_add(&layout, &(struct layout_shard){
                                .shard_id = id,
                                .table = id == 9 ? LAYOUT_CUSTOMER : LAYOUT_SKU,
                                .end = id == 3 || id == 9 ? 0 : UINT64_C(1) << 60});
    }
    model_set_size(model, 3, 1200, 0); /* half of it is fixed */
    model_set_size(model, 9, 700, 0);
    EXPECT_EQ(split_wanted(directory, &layout, 64), 0);
    EXPECT_EQ(split_count_left(directory, &layout, 64), 0);
    directory->spec.customer_shards = 4;
    EXPECT_EQ(split_count_left(directory, &layout, 64), 3);
    directory->spec.customer_shards = 1;
    directory->spec.shard_max_bytes = 256 << 20;
    EXPECT_EQ(split_count_left(directory, &layout, 64), 6);
    EXPECT_EQ(split_count_left(directory, &layout, 2), 4);
    directory->spec.shard_max_bytes = 512 << 20;
    EXPECT_EQ(split_wanted(directory, &layout, 64), 9);
    EXPECT_EQ(split_wanted(directory, &layout, 1), 3); /* one bucket cannot be cut */
    sizes_split(&directory->sizes, 3, 10);
    EXPECT_EQ(split_wanted(directory, &layout, 1), 0);
    EXPECT_EQ(sizes_find(&directory->sizes, 11)->fixed_bytes, 300 << 20);
    layout_close(&layout);
    model_free(model);
}

TEST(plan_sizes, neither_request_ids_nor_a_hot_sku_split_a_shard)
{
    struct model *model = model_sized(10000, 100, 1);
    struct directory *directory = &model->directory;
    struct layout layout = {0};
    for (uint64_t id = 1; id <= 9; id++) {
        layout_add(&layout,
                   &(struct layout_shard){
                       .shard_id = id, .table = id == 9 ? LAYOUT_CUSTOMER : LAYOUT_SKU});
    }
    directory->spec.shard_max_bytes = 256 << 20;
    model_set_size(model, 3, 2000, 0);
    EXPECT_EQ(split_wanted(directory, &layout, 64), 0);
    for (uint64_t id = 1; id <= 8; id++) {
        model_set_size(model, id, 500, 0);
    }
    EXPECT_EQ(split_count_left(directory, &layout, 64), 0);
    model_set_size(model, 3, 600, 0);
    EXPECT_EQ(split_wanted(directory, &layout, 64), 3);
    layout_close(&layout);
    model_free(model);
}

TEST(plan_sizes, a_preview_lists_the_splits_of_halves_too)
{
    struct model *model = model_sized(10000, 100, 1);
    struct directory *directory = &model->directory;
    struct layout layout = {0};
    struct split_forecast splits[4] = {0};
    for (uint64_t id = 1; id <= 9; id++) {
        layout_add(&layout, &(struct layout_shard){
                                .shard_id = id,
                                .table = id == 9 ? LAYOUT_CUSTOMER : LAYOUT_SKU,
                                .end = id == 3 || id == 9 ? 0 : UINT64_C(1) << 60});
    }
    model_set_size(model, 3, 800, 0);
    model_set_size(model, 9, 700, 0);
    EXPECT_EQ(split_preview(directory, &layout, 64, 4, splits), 0);
    directory->spec.shard_max_bytes = 256 << 20;
    EXPECT_EQ(split_preview(directory, &layout, 64, 2, splits), 3);
    EXPECT_EQ(splits[2].shard_id, 0);
    EXPECT_EQ(split_preview(directory, &layout, 64, 4, splits), 4);
    EXPECT(splits[0].shard_id == 9 && splits[1].shard_id == 3 &&
           splits[2].shard_id == 10 && splits[3].shard_id == 11);
    EXPECT(splits[0].pause_ms > splits[2].pause_ms &&
           splits[2].pause_ms == splits[3].pause_ms && splits[3].pause_ms > 0);
    EXPECT_EQ(split_count_left(directory, &layout, 64), 4);
    layout_close(&layout);
    model_free(model);
}

TEST(plan_sizes, sixty_four_nodes_get_even_shares)
{
    struct model *model = model_new(32, 16, 1);
    char zones[DIRECTORY_NODES_MAX + 1] = "";
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        zones[i] = (char)('a' + i % 4);
    }
    model_apply(model, 3, zones);
    (void)model_settle(model);
    expect_reached(model);
    EXPECT_EQ(model->groups[model->shard_count].member_count, DIRECTORY_NODES_MAX);
    model_free(model);
}

static unsigned leading_nodes_at(struct model *model, uint64_t writes_per_s)
{
    unsigned count = 0;
    for (uint64_t id = 1; id <= model->sku_shards; id++) {
        model_set_size(model, id, 100, writes_per_s / model->sku_shards);
    }
    (void)model_settle(model);
    for (unsigned node = 0; node < model->directory.node_count; node++) {
        count += count_on(model, 0, node, true) + count_on(model, 1, node, true) > 0;
    }
    return count;
}

TEST(plan_sizes, one_node_leads_while_all_hold_everything_and_writes_are_moderate)
{
    const uint64_t between = (PLAN_COLOCATE_WRITES_PER_S + PLAN_SPREAD_WRITES_PER_S) / 2;
    struct model *model = model_sized(100000, 100, 1);
    EXPECT_EQ(leading_nodes_at(model, 0), 1);
    EXPECT_EQ(leading_nodes_at(model, between), 1);
    EXPECT_EQ(leading_nodes_at(model, PLAN_SPREAD_WRITES_PER_S), 3);
    EXPECT_EQ(leading_nodes_at(model, between), 3);
    EXPECT_EQ(leading_nodes_at(model, 800), 1);
    model_apply(model, 3, "----");
    EXPECT_EQ(leading_nodes_at(model, 800), 4);
    model_apply(model, 3, " ---");
    EXPECT_EQ(leading_nodes_at(model, 800), 1);
    model_free(model);
}

TEST(plan_sizes, the_sku_count_is_a_minimum_wherever_a_store_may_have_split_by_size)
{
    for (uint32_t skus = 1; skus <= 12; skus++) {
        EXPECT_EQ(split_count_is_minimum(-1, split_by_default(skus, FEATURE_LEVEL_4)),
                  skus == 1);
        EXPECT(!split_count_is_minimum(-1, split_by_default(skus, FEATURE_LEVEL_3)));
    }
    EXPECT(!split_count_is_minimum(0, true));
    EXPECT(split_count_is_minimum(1 << 30, false));
}

TEST(plan_sizes, the_setting_splits_only_sku_shards_and_yields_to_the_manifest)
{
    const uint64_t limit = 256 << 20;
    struct model *model = model_new(1, 1, 1);
    struct directory *directory = &model->directory;
    struct layout layout = {0};
    struct sizes measured = {0};
    layout_add(&layout, &(struct layout_shard){.shard_id = 1, .table = LAYOUT_SKU});
    layout_add(&layout, &(struct layout_shard){.shard_id = 2, .table = LAYOUT_CUSTOMER});
    sizes_set(&measured, &(struct shard_size){.shard_id = 1, .fixed_bytes = limit + 1});
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, limit), 1);
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, limit + 1), 0);
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, 0), 0);
    model_apply(model, 3, "---");
    model_set_capacity(model, 0, 100000, 0);
    model_set_size(model, 1, 500, 0);
    model_set_size(model, 2, 5000, 0);
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, limit), 0);
    model_set_size(model, 1, 600, 0);
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, limit), 1);
    directory->spec.paused = true;
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, limit), 0);
    directory->spec.paused = false;
    directory->spec.shard_max_bytes = 4 * limit;
    EXPECT_EQ(split_outgrown(directory, &layout, &measured, limit), 0);
    sizes_close(&measured);
    layout_close(&layout);
    model_free(model);
}

TEST(plan_sizes, six_nodes_need_two_shards_of_one_table)
{
    static struct spec spec = {.replication_factor = 3, .node_count = 6};
    EXPECT_EQ(split_advised_count(&spec, 1, 1), 2);
    EXPECT_EQ(split_advised_count(&spec, 1, 2), 0);
    spec.node_count = 7;
    EXPECT_EQ(split_advised_count(&spec, 2, 1), 3);
    spec.nodes[6].reader = true;
    EXPECT_EQ(split_advised_count(&spec, 2, 1), 0);
}
