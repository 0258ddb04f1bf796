/* SPDX-License-Identifier: Apache-2.0 */
/* Stream sources at feature level 3: restored stores, quotas and deletion. */
#include "shard/inventory/heritage.h"
#include "shard/inventory/source_lane.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shards.h"

static const struct inventory_outcome *logged(struct world *world,
                                              struct inventory_command command)
{
    struct slice bytes;
    EXPECT_OK(command_encode_sku(&command, &world->arena, &bytes));
    EXPECT_OK(command_decode_sku(bytes, &world->arena, &command));
    return world_apply(world, command);
}

struct opening {
    uint64_t id;
    uint64_t epoch; /* 0: 1 */
    uint64_t incarnation;
    uint64_t acked;
    const char *warehouse;
};

/* The first shard is every source's home. */
static enum status open_as(struct world *world, struct opening as)
{
    const struct inventory_source source = {
        {as.id, as.id}, as.epoch != 0 ? as.epoch : 1, as.incarnation};
    return logged(world,
                  (struct inventory_command){
                      .kind = INVENTORY_SOURCE_OPEN,
                      .source_open = {.source = source,
                                      .sources_max = 2,
                                      .acked = as.acked,
                                      .name = S("wms"),
                                      .warehouse = S(as.warehouse ? as.warehouse : "")}})
        ->status;
}

static enum status checkpoint(struct world *world, uint64_t incarnation, uint64_t through,
                              uint64_t confirmed)
{
    return logged(world,
                  (struct inventory_command){.kind = INVENTORY_SOURCE_THROUGH,
                                             .source_through = {{{1, 1}, 1, incarnation},
                                                                .through = through,
                                                                .confirmed = confirmed}})
        ->status;
}

static enum status send(struct shards *shards, unsigned shard, uint64_t sequence)
{
    const struct inventory_source_item item = {.sequence = sequence,
                                               .sku_id = S(shards_sku(shards, shard)),
                                               .location_id = S("L1"),
                                               .bucket = STOCK_BUCKET_ON_HAND,
                                               .quantity = 1};
    return logged(&shards->worlds[shard],
                  (struct inventory_command){
                      .kind = INVENTORY_SOURCE_UPDATE,
                      .source_update = {.source = {{1, 1}, 1, 1},
                                        .on_missing = INVENTORY_MISSING_REFUSE,
                                        .items = &item,
                                        .item_count = 1}})
        ->status;
}

static enum status delete_source(struct world *world, uint64_t id)
{
    return logged(world, (struct inventory_command){.kind = INVENTORY_SOURCE_DELETE,
                                                    .source_delete = {{id, id}}})
        ->status;
}

/* Only the first shard is loaded again; `behind` has a bit for each shard. */
static void restore(struct shards *shards, unsigned behind)
{
    struct world *home = &shards->worlds[0], all;
    struct restored_shard given[SHARDS_MAX];
    struct store_batch rows = {0}, changes = {0};
    world_open(&all);
    for (unsigned s = 0; s < shards->count; s++) {
        struct store_cursor *cursor;
        world_flush(&shards->worlds[s]);
        given[s] =
            (struct restored_shard){shards->worlds[s].options.range, behind >> s & 1};
        EXPECT_OK(
            store_cursor_open(shards->worlds[s].store, &(struct store_scan){0}, &cursor));
        for (; cursor->valid; store_cursor_next(cursor)) {
            store_batch_put(&rows, cursor->key, cursor->value);
        }
        store_cursor_close(cursor);
    }
    EXPECT_OK(store_write(all.store, &rows));
    EXPECT_OK(inventory_fence(all.store, given, shards->count, &changes));
    EXPECT_OK(store_write(home->store, &changes));
    inventory_free(home->inventory);
    home->inventory = inventory_new(&home->options);
    EXPECT_OK(inventory_load(home->inventory));
    store_batch_close(&rows);
    store_batch_close(&changes);
    inventory_free(all.inventory);
    store_close(all.store);
    arena_close(&all.arena);
}

/* Source 1 has sent 3 to the second shard and 5 to the first, and is checkpointed at 5. */
static struct world *begin(struct shards *shards, uint32_t level)
{
    shards_open(shards, 2);
    shards_set_level(shards, level);
    shards_stock(shards, 1);
    EXPECT_OK(open_as(&shards->worlds[0], (struct opening){.id = 1}));
    EXPECT_OK(open_as(&shards->worlds[1], (struct opening){.id = 1, .incarnation = 1}));
    EXPECT_OK(send(shards, 1, 3));
    EXPECT_OK(send(shards, 0, 5));
    EXPECT_OK(checkpoint(&shards->worlds[0], 1, 5, 0));
    shards_set_level(shards, FEATURE_LEVEL_3);
    return &shards->worlds[0];
}

TEST(source_fence, a_store_that_was_never_restored_trusts_the_sender)
{
    static struct shards shards;
    struct world *home = begin(&shards, FEATURE_LEVEL_3);
    EXPECT_OK(open_as(home, (struct opening){.id = 1, .acked = 9}));
    EXPECT(!home->last.source.restored);
    shards_close(&shards);
}

TEST(source_fence, a_restored_store_accepts_only_what_it_has_confirmed)
{
    for (uint32_t level = FEATURE_LEVEL_2; level <= FEATURE_LEVEL_3; level++) {
        static struct shards shards;
        struct world *home = begin(&shards, level);
        restore(&shards, 0);
        EXPECT_STATUS(open_as(home, (struct opening){.id = 1, .acked = 6}),
                      STATUS_SEQUENCE_GAP);
        EXPECT_EQ(home->last.source.through, 5);
        EXPECT_STATUS(open_as(home, (struct opening){.id = 2, .acked = 1}),
                      STATUS_SEQUENCE_GAP);
        EXPECT_STATUS(open_as(home, (struct opening){.id = 1, .epoch = 2, .acked = 1}),
                      STATUS_SEQUENCE_GAP);
        EXPECT_OK(open_as(home, (struct opening){.id = 1, .acked = 5}));
        EXPECT(home->last.source.restored);
        /* The stale sender neither gets through now nor supersedes the one that resends. */
        EXPECT_STATUS(open_as(home, (struct opening){.id = 1, .acked = 8}),
                      STATUS_SEQUENCE_GAP);
        EXPECT_OK(checkpoint(home, 1, 5, 8));
        restore(&shards, 0);
        EXPECT(shards_split(&shards, shards_sku(&shards, 0)));
        EXPECT_STATUS(open_as(home, (struct opening){.id = 1, .acked = 9}),
                      STATUS_SEQUENCE_GAP);
        EXPECT_OK(open_as(home, (struct opening){.id = 1, .acked = 8}));
        EXPECT_OK(
            open_as(&shards.worlds[2], (struct opening){.id = 1, .incarnation = 1}));
        EXPECT(shards.worlds[2].last.source.restored);
        shards_close(&shards);
    }
}

TEST(source_fence, a_recovery_goes_back_to_what_a_lagging_shard_has)
{
    for (unsigned behind = 0; behind < 4; behind++) {
        static struct shards shards;
        struct world *home = begin(&shards, FEATURE_LEVEL_3);
        restore(&shards, behind);
        EXPECT_STATUS(open_as(home, (struct opening){.id = 1, .acked = 4}),
                      behind & 2 ? STATUS_SEQUENCE_GAP : STATUS_OK);
        EXPECT_EQ(home->last.source.through, behind & 2 ? 3 : 5);
        shards_close(&shards);
    }
}

TEST(source_fence, each_warehouse_has_its_own_quota)
{
    static struct shards shards;
    struct world *home = begin(&shards, FEATURE_LEVEL_3);
    EXPECT_OK(open_as(home, (struct opening){.id = 2, .warehouse = "berlin"}));
    EXPECT_OK(open_as(home, (struct opening){.id = 3, .warehouse = "berlin"}));
    world_reload(home);
    EXPECT_STATUS(open_as(home, (struct opening){.id = 4, .warehouse = "berlin"}),
                  STATUS_QUANTITY_LIMIT);
    EXPECT_OK(open_as(home, (struct opening){.id = 5, .warehouse = "hamburg"}));
    EXPECT_OK(open_as(home, (struct opening){.id = 6}));
    EXPECT_STATUS(open_as(home, (struct opening){.id = 7}), STATUS_QUANTITY_LIMIT);
    EXPECT_OK(delete_source(home, 2));
    EXPECT_OK(open_as(home, (struct opening){.id = 4, .warehouse = "berlin"}));
    EXPECT_STATUS(
        open_as(home, (struct opening){.id = 2, .epoch = 2, .warehouse = "berlin"}),
        STATUS_QUANTITY_LIMIT);
    shards_close(&shards);
}

TEST(source_fence, a_bound_warehouse_takes_over_no_source_of_another_caller)
{
    static struct shards shards;
    struct world *home = begin(&shards, FEATURE_LEVEL_2);
    const struct opening old = {.id = 1, .warehouse = "berlin"};
    EXPECT_OK(open_as(home, old));
    EXPECT_OK(open_as(home, (struct opening){.id = 2}));
    world_reload(home);
    EXPECT_STATUS(
        open_as(home, (struct opening){.id = 1, .epoch = 9, .warehouse = "hamburg"}),
        STATUS_PERMISSION_DENIED);
    EXPECT_STATUS(open_as(home, (struct opening){.id = 2, .warehouse = "berlin"}),
                  STATUS_PERMISSION_DENIED);
    EXPECT_OK(open_as(home, (struct opening){.id = 1}));
    EXPECT_OK(open_as(home, old));
    EXPECT_OK(delete_source(home, 2));
    EXPECT_OK(
        open_as(home, (struct opening){.id = 2, .epoch = 2, .warehouse = "berlin"}));
    shards_close(&shards);
}

TEST(source_fence, a_deleted_source_takes_nothing_of_its_epoch)
{
    static struct shards shards;
    struct world *home = begin(&shards, FEATURE_LEVEL_3);
    EXPECT_STATUS(delete_source(home, 2), STATUS_NOT_FOUND);
    EXPECT_OK(delete_source(home, 1));
    EXPECT_OK(delete_source(home, 1));
    world_reload(home);
    EXPECT_STATUS(send(&shards, 0, 6), STATUS_SOURCE_SUPERSEDED);
    EXPECT_STATUS(open_as(home, (struct opening){.id = 1}), STATUS_NOT_FOUND);
    EXPECT_OK(open_as(home, (struct opening){.id = 1, .epoch = 2}));
    EXPECT_EQ(home->last.source.through, 0);
    EXPECT_EQ(shards_bucket(&shards, 0, STOCK_BUCKET_ON_HAND), 2);
    shards_close(&shards);
}

TEST(source_fence, the_oldest_tombstone_makes_room)
{
    struct world world;
    world_open(&world);
    world.feature_level = FEATURE_LEVEL_3;
    for (uint64_t id = 1; id <= SOURCE_TOMBSTONES_MAX + 1; id++) {
        world.now_ms++;
        EXPECT_OK(open_as(&world, (struct opening){.id = id}));
        EXPECT_OK(delete_source(&world, id));
        if (id == 1) {
            world_flush(&world);
        }
    }
    world_reload(&world);
    EXPECT_STATUS(open_as(&world, (struct opening){.id = 2}), STATUS_NOT_FOUND);
    EXPECT_OK(open_as(&world, (struct opening){.id = 1}));
    world_close(&world);
}

TEST(source_fence, a_named_lane_is_stored_as_ever)
{
    static const uint8_t golden[] = {2, 3,  9,  8, 1,   7, 0,        /* as in version 1 */
                                     0, 0,  0,  0, 0,   0, 0,  0, 0, /* no mark */
                                     8, 20, 22, 1, 'w', 1, 'b'};
    struct source_lanes lanes;
    struct buffer row = {0};
    source_lanes_init(&lanes);
    EXPECT_OK(source_lanes_load(&lanes, (struct hash128){1, 1},
                                slice_of(golden, sizeof golden)));
    const struct source_lane *lane = source_lanes_find(&lanes, (struct hash128){1, 1});
    EXPECT_EQ(lane->confirmed, 8);
    EXPECT_EQ(lane->open_ms, 10);
    EXPECT_EQ(lane->delete_ms, 11);
    EXPECT_SLICE(lane->name, S("w"));
    EXPECT_SLICE(lane->warehouse, S("b"));
    source_lane_encode(&row, lane);
    EXPECT_SLICE(buffer_slice(&row), slice_of(golden, sizeof golden));
    buffer_close(&row);
    source_lanes_close(&lanes);
}

static void expect_logged(struct inventory_command command, const char *golden,
                          size_t size)
{
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(command_encode_sku(&command, &arena, &bytes));
    EXPECT_SLICE(bytes, slice_of(golden, size));
    arena_close(&arena);
}

TEST(source_fence, the_fields_of_level_3_are_logged_as_ever)
{
    static const char open[] =
        "\x01\xd2\x05\x0c\x0a\x02\x0a\x00\x20\x07\x2a\x01w\x32\x01z";
    static const char through[] = "\x01\xe2\x05\x06\x0a\x02\x0a\x00\x28\x07";
    static const char deletion[] = "\x01\xea\x05\x09\x11\x07\0\0\0\0\0\0\0";
    static const char scope[] =
        "\x01\x12\x0d\x08\x01\x12\x00\x51\x07\0\0\0\0\0\0\0\xc2\x01\x00";
    expect_logged(
        (struct inventory_command){
            .kind = INVENTORY_SOURCE_OPEN,
            .source_open = {.acked = 7, .name = S("w"), .warehouse = S("z")}},
        open, sizeof open - 1);
    expect_logged((struct inventory_command){.kind = INVENTORY_SOURCE_THROUGH,
                                             .source_through.confirmed = 7},
                  through, sizeof through - 1);
    expect_logged((struct inventory_command){.kind = INVENTORY_SOURCE_DELETE,
                                             .source_delete.id.low = 7},
                  deletion, sizeof deletion - 1);
    expect_logged(
        (struct inventory_command){
            .kind = INVENTORY_REQUEST_SEAL,
            .identity = {.kind = INVENTORY_IDENTITY_REQUEST, .scope = 7}},
        scope, sizeof scope - 1);
}
