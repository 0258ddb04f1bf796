/* SPDX-License-Identifier: Apache-2.0 */
/* Freezing a SKU shard, and the life of its ledger under its children. */
#include "shard/placement/split.h"
#include "shard/replica/replica_split.h"
#include "shard/storage/snapshot_maker.h"
#include "tests/lib/shard_world.h"
#include "tests/unit/replica/split_golden.h"

#define HALF (UINT64_C(1) << 63)

enum {
    PARENT = WORLD_SKU_SHARD,
    LOWER = 2 + WORLD_CUSTOMER_SHARD,
    UPPER = LOWER + 1,
    SKUS = 8,
    TTL_MS = 1000,
};

static void ask_freeze(struct shard_world *world, bool thaw)
{
    struct world_call call;
    world_call_init(&call);
    EXPECT_OK(replica_freeze_request(1, thaw, &call.arena, &call.query));
    world_read(world, &call, PARENT);
    world_run(world);
    EXPECT_OK(call.call.status);
    world_call_close(&call);
    EXPECT(world_collect_state(world, true) && world_write_state(world));
}

static void fill_and_freeze(struct shard_world *world)
{
    const struct inventory_hold_line line = {.sku_id = slice_from_string("a"),
                                             .quantity = 1};
    world_open(world);
    for (char sku[] = "a"; sku[0] < 'a' + SKUS; sku[0]++) {
        world_stock(world, sku, 5);
    }
    const struct inventory_command hold = world_hold(world, &line, TTL_MS, 1000);
    struct inventory_outcome outcome;
    EXPECT_OK(world_apply(world, &hold, &outcome));
    ask_freeze(world, false);
}

TEST(split_sku, a_frozen_shard_expires_nothing_and_does_not_spin)
{
    struct shard_world world;
    struct world_call call;
    const struct slice sku = slice_from_string("a");
    fill_and_freeze(&world);
    uint64_t digest = world_digest(&world, PARENT);
    world_pass_ms(&world, (uint64_t)2 * TTL_MS);
    world_call_init(&call);
    call.query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                        .inventory = {.kind = INVENTORY_QUERY_LEVEL_BATCH,
                                                      .sku_ids = &sku,
                                                      .sku_count = 1}};
    world_read(&world, &call, PARENT);
    world_run(&world);
    EXPECT(call.done);
    EXPECT_STATUS(call.call.status, STATUS_SHARD_MOVING);
    world_call_close(&call);
    EXPECT_EQ(world_digest(&world, PARENT), digest);
    EXPECT(replica_next_tick_us(world_replica(&world, PARENT), world.now) >
           world.now.monotonic_us);
    ask_freeze(&world, true);
    EXPECT_EQ(world_level(&world, "a").available, 5);
    world_close(&world);
}

static void convert(struct shard_world *world)
{
    struct directory directory;
    struct buffer seed = {0};
    struct layout layout = {0};
    directory_init(&directory);
    layout_add(&layout, &(struct layout_shard){.shard_id = PARENT, .table = LAYOUT_SKU});
    layout_add(&layout,
               &(struct layout_shard){.shard_id = LOWER - 1, .table = LAYOUT_CUSTOMER});
    layout_encode(&layout, &seed);
    struct split_command command = {.phase = SPLIT_BEGIN,
                                    .operation = 1,
                                    .shard_id = PARENT,
                                    .seed = buffer_slice(&seed),
                                    .cut = layout_cut(layout.shards, 1)};
    EXPECT_EQ(command.cut, HALF);
    EXPECT_OK(split_apply(&directory, &command));
    command.phase = SPLIT_COMMIT;
    EXPECT_OK(split_apply(&directory, &command));
    EXPECT_OK(replica_split_catch_up(
        world->store, world->log, &directory,
        (struct replica_split_node){.node_id = 1, .hash_seed = WORLD_HASH_SEED}));
    layout_close(&layout);
    buffer_close(&seed);
    directory_close(&directory);
}

static struct replica_options child_options(struct shard_world *world, uint64_t shard_id)
{
    return (struct replica_options){
        .store = world->store,
        .log = world->log,
        .kind = REPLICA_SKU,
        .shard_id = shard_id,
        .replica_id = shard_id,
        .range = {shard_id == LOWER ? 0 : HALF, shard_id == LOWER ? HALF : 0}};
}

/* The parent's log-order rows with an index in [from, to); to 0: no end. */
static unsigned parent_rows(struct store *store, uint64_t from, uint64_t to)
{
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor;
    unsigned count = 0;
    key_bounds_order(PARENT, from, to, &start, &end);
    EXPECT_OK(store_cursor_open(
        store,
        &(struct store_scan){.start = buffer_slice(&start), .end = buffer_slice(&end)},
        &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        count++;
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return count;
}

TEST(split_sku, a_snapshot_of_a_child_has_the_ledger_of_its_parent)
{
    struct shard_world world;
    struct store_snapshot *snapshot;
    struct snapshot_manifest read;
    struct buffer key = {0}, value = {0};
    bool done = false;
    unsigned carried = 0;
    fill_and_freeze(&world);
    convert(&world);
    key_append_order(&key, &(struct key_order){.shard_id = UPPER, .sub = 1});
    EXPECT_OK(store_get(world.store, NULL, buffer_slice(&key), &value));
    expect_golden("golden/replica/ancestry_row.bin", buffer_slice(&value));
    EXPECT_OK(store_snapshot_open(world.store, &snapshot));
    struct snapshot_maker *maker = snapshot_maker_new(
        &snapshot,
        &(struct snapshot_manifest){
            .shard_id = UPPER, .table = KEY_TABLE_SKU, .range.start = HALF, .index = 1},
        64);
    EXPECT_OK(snapshot_maker_step(maker, SIZE_MAX, &done));
    EXPECT_OK(snapshot_manifest_decode(snapshot_maker_manifest_bytes(maker), &read));
    for (uint32_t i = 0; i < read.chunk_count; i++) {
        struct slice rows, row_key = {0}, row;
        struct key_order order;
        EXPECT_OK(snapshot_maker_chunk(maker, i, &rows));
        EXPECT_OK(snapshot_chunk_check(&read, i, rows));
        for (size_t at = 0; store_rows_next(rows, &at, &row_key, &row);) {
            carried += key_parse_order(row_key, &order) && order.shard_id == PARENT;
        }
    }
    EXPECT(carried > SKUS);
    EXPECT_EQ(carried, parent_rows(world.store, 0, 0));
    read.chunk_count = 0;
    buffer_clear(&value);
    snapshot_manifest_encode(&value, &read);
    expect_golden("golden/replica/manifest_with_ancestry.bin", buffer_slice(&value));
    snapshot_manifest_close(&read);
    snapshot_maker_free(maker);
    buffer_close(&key);
    buffer_close(&value);
    world_close(&world);
}

/* As retention leaves it. */
static void raise_floor(struct store *store, uint64_t first_hash, uint8_t floor)
{
    const uint8_t row[] = {1, floor};
    struct store_batch batch = {0};
    struct buffer key = {0};
    key_append_state(&key, &(struct key_state){
                               .table = KEY_TABLE_SKU, .kind = 90, .hash = first_hash});
    store_batch_put(&batch, buffer_slice(&key), slice_of(row, sizeof row));
    EXPECT_OK(store_write(store, &batch));
    EXPECT_OK(replica_sweep_ancestors(store));
    store_batch_close(&batch);
    buffer_close(&key);
}

/* Else every snapshot from this node would fail on it, and no repair would replace it. */
TEST(split_sku, a_damaged_row_of_a_parent_that_nobody_needs_is_deleted)
{
    struct shard_world world;
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    fill_and_freeze(&world);
    convert(&world);
    key_bounds_order(PARENT, 1, 0, &start, &end);
    EXPECT_OK(store_cursor_open(
        world.store,
        &(struct store_scan){.start = buffer_slice(&start), .end = buffer_slice(&end)},
        &cursor));
    buffer_clear(&start);
    buffer_append_slice(&start, cursor->key);
    store_cursor_close(cursor);
    memory_store_flip(world.store, buffer_slice(&start));
    raise_floor(world.store, 0, 12);
    EXPECT(memory_store_damaged(world.store, buffer_slice(&start)));
    raise_floor(world.store, HALF, 12);
    EXPECT_STATUS(store_get(world.store, NULL, buffer_slice(&start), &end),
                  STATUS_NOT_FOUND);
    buffer_close(&start);
    buffer_close(&end);
    world_close(&world);
}

TEST(split_sku, the_ledger_of_a_parent_stays_as_long_as_a_child_here_needs_it)
{
    for (unsigned by_retention = 0; by_retention < 2; by_retention++) {
        struct shard_world world;
        const uint8_t middle = 12;
        fill_and_freeze(&world);
        convert(&world);
        const struct replica_options lower = child_options(&world, LOWER);
        const struct replica_options upper = child_options(&world, UPPER);
        unsigned old = parent_rows(world.store, 1, middle);
        unsigned newer = parent_rows(world.store, middle, 0);
        EXPECT(old > 0 && newer > 0);
        raise_floor(world.store, 0, middle);
        EXPECT_EQ(parent_rows(world.store, 1, middle), old);
        EXPECT_OK(replica_discard(&upper));
        EXPECT_EQ(parent_rows(world.store, 1, middle), 0);
        EXPECT_EQ(parent_rows(world.store, middle, 0), newer);
        if (by_retention) {
            raise_floor(world.store, 0, 100);
        } else {
            EXPECT_OK(replica_discard(&lower));
        }
        EXPECT_EQ(parent_rows(world.store, 0, 0), 0);
        world_close(&world);
    }
}
