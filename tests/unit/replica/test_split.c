/* SPDX-License-Identifier: Apache-2.0 */
/* Freezing a customer shard, and converting its rows, with crashes between the writes. */
#include "shard/base/encode.h"
#include "shard/placement/split.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica_split.h"
#include "shard/storage/segment_log.h"
#include "tests/lib/shard_world.h"
#include "tests/unit/replica/split_golden.h"

#define HALF (UINT64_C(1) << 63)
#define NODE ((struct replica_split_node){.node_id = 1})

enum {
    PARENT = WORLD_CUSTOMER_SHARD,
    LOWER = 3,
    UPPER = 4,
    LINES = 8,
    DAY_MS = 24 * 60 * 60 * 1000,
};

/* Odd lines belong to the upper half. Returns the call's status. */
static enum status import_line(struct shard_world *world, uint64_t shard_id,
                               uint64_t line, bool *out_duplicate)
{
    struct customer_event event = world_event("", line, "A", world->now.wall_ms);
    const struct customer_command command = {
        .kind = CUSTOMER_RECORD,
        .identity = {.kind = CUSTOMER_IDENTITY_IMPORT,
                     .import_id = {1, 2},
                     .imports_max = 4,
                     .imports_refused_max = 4},
        .record = {.events = &event, .event_count = 1}};
    struct world_call call;
    event.customer = (struct hash128){.high = line % 2 * HALF + line, .low = line};
    event.line = line;
    world_call_init(&call);
    world_call_add_customer(&call, &command);
    world_propose(world, &call, shard_id);
    world_run(world);
    EXPECT(call.done);
    enum status status = call.call.status;
    if (status == STATUS_OK) {
        status = call.outcomes[0].customer.events[0].status;
        *out_duplicate = call.outcomes[0].customer.duplicates > 0;
    }
    world_call_close(&call);
    return status;
}

static enum status upsert(struct shard_world *world, uint64_t shard_id, uint64_t hash,
                          int64_t request_ms)
{
    struct customer_command command = {
        .kind = CUSTOMER_UPSERT,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .anchor = hash,
                     .request_id = {hash, (uint64_t)request_ms},
                     .request_ms = request_ms},
        .upsert = {.customer = {hash, 9}, .profile.customer_id = slice_from_string("c")}};
    struct world_call call;
    world_call_init(&call);
    world_call_add_customer(&call, &command);
    world_propose(world, &call, shard_id);
    world_run(world);
    enum status status =
        call.call.status != STATUS_OK ? call.call.status : call.outcomes[0].status;
    world_call_close(&call);
    return status;
}

static enum status read_profile(struct shard_world *world)
{
    struct world_call call;
    world_call_init(&call);
    call.query = (struct replica_query){.kind = REPLICA_QUERY_PROFILE,
                                        .customer.customer = {HALF, 9}};
    world_read(world, &call, PARENT);
    world_run(world);
    enum status status = call.call.status;
    world_call_close(&call);
    return status;
}

static struct freeze_state freeze(struct shard_world *world, uint64_t operation,
                                  bool thaw)
{
    struct freeze_state state = {0};
    for (unsigned round = 0; round < 2;
         round++) { /* the second sees the first's effect */
        struct world_call call;
        world_call_init(&call);
        EXPECT_OK(replica_freeze_request(operation, thaw, &call.arena, &call.query));
        world_read(world, &call, PARENT);
        world_run(world);
        EXPECT_OK(call.call.status);
        EXPECT_OK(replica_freeze_response(call.answer.response, &call.arena, &state));
        world_call_close(&call);
    }
    return state;
}

static void write_state(struct shard_world *world)
{
    EXPECT(world_collect_state(world, false));
    EXPECT(world_write_state(world));
}

/* Returns the time of a request that the shard has forgotten since. */
static int64_t fill(struct shard_world *world)
{
    bool duplicate = false;
    world_open(world);
    int64_t forgotten_ms = world->now.wall_ms;
    EXPECT_OK(upsert(world, PARENT, HALF, forgotten_ms));
    world_pass_ms(world, (uint64_t)30 * DAY_MS);
    for (uint64_t line = 1; line <= LINES; line++) {
        EXPECT_OK(import_line(world, PARENT, line, &duplicate));
    }
    EXPECT_STATUS(upsert(world, PARENT, HALF, forgotten_ms), STATUS_REQUEST_ID_EXPIRED);
    return forgotten_ms;
}

TEST(split, a_frozen_shard_serves_nothing_and_does_not_change_until_it_thaws)
{
    struct shard_world world;
    struct buffer key = {0}, value = {0};
    struct rng rng;
    bool duplicate = false;
    rng_init(&rng, 1);
    (void)fill(&world);
    uint64_t digest = world_digest(&world, PARENT);
    struct freeze_state state = freeze(&world, 2, false);
    EXPECT(state.frozen && !state.durable);
    write_state(&world);
    EXPECT(freeze(&world, 2, false).durable);
    replica_freeze_key(PARENT, &key);
    EXPECT_OK(store_get(world.store, NULL, buffer_slice(&key), &value));
    expect_golden("golden/replica/freeze_row.bin", buffer_slice(&value));
    entry_make_freeze(&value, 2, true);
    expect_golden("golden/replica/freeze_entry.bin", buffer_slice(&value));
    for (unsigned life = 0; life < 2; life++) {
        world_pass_ms(&world, DAY_MS);
        EXPECT_STATUS(import_line(&world, PARENT, 99, &duplicate), STATUS_SHARD_MOVING);
        EXPECT_STATUS(read_profile(&world), STATUS_SHARD_MOVING);
        EXPECT(freeze(&world, 1, true).frozen); /* the thaw of an earlier attempt */
        EXPECT_EQ(world_digest(&world, PARENT), digest);
        world_crash(&world, &rng);
        EXPECT_OK(world_boot(&world));
    }
    EXPECT(!freeze(&world, 2, true).frozen);
    EXPECT(!freeze(&world, 2, false).frozen); /* a late repeat */
    EXPECT(!freeze(&world, 3, true).frozen);
    EXPECT(!freeze(&world, 3, false).frozen); /* overtaken by its thaw */
    EXPECT_OK(read_profile(&world));
    EXPECT_OK(import_line(&world, PARENT, 99, &duplicate));
    buffer_close(&key);
    buffer_close(&value);
    world_close(&world);
}

/* Of a standalone node whose attempt 1 has split the parent. */
static void commit(struct directory *directory)
{
    struct buffer seed = {0};
    struct layout layout = {0};
    directory_init(directory);
    layout_add(&layout,
               &(struct layout_shard){.shard_id = PARENT, .table = LAYOUT_CUSTOMER});
    layout_encode(&layout, &seed);
    struct split_command command = {.phase = SPLIT_BEGIN,
                                    .operation = 1,
                                    .shard_id = PARENT,
                                    .seed = buffer_slice(&seed),
                                    .cut = HALF};
    EXPECT_OK(split_apply(directory, &command));
    command.phase = SPLIT_COMMIT;
    EXPECT_OK(split_apply(directory, &command));
    layout_close(&layout);
    buffer_close(&seed);
}

/* The world opens the parent at each boot. A node would not. */
static void close_parent(struct shard_world *world)
{
    host_free(world->host);
    world->host = host_new(&world->settings);
}

static struct replica_status open_child(struct shard_world *world, uint64_t shard_id)
{
    const struct replica_options options = {
        .store = world->store,
        .log = world->log,
        .settings = &world->settings,
        .kind = REPLICA_CUSTOMER,
        .shard_id = shard_id,
        .replica_id = shard_id,
        .range = {.start = shard_id == LOWER ? 0 : HALF,
                  .end = shard_id == LOWER ? HALF : 0},
        .range_epoch = 1,
        .hash_seed = WORLD_HASH_SEED};
    struct replica_status status;
    struct replica *replica;
    EXPECT_OK(replica_open(&options, world->now, NULL, &replica));
    replica_status(replica, &status);
    EXPECT_OK(host_add(world->host, &replica));
    return status;
}

TEST(split, children_keep_rows_imports_and_floors_wherever_the_node_crashes)
{
    for (unsigned trial = 0; trial < 12; trial++) {
        struct shard_world world;
        struct directory directory;
        struct replica_split split;
        struct layout stored = {0};
        struct rng rng;
        bool duplicate = false;
        rng_init(&rng, trial);
        int64_t forgotten_ms = fill(&world);
        (void)freeze(&world, 1, false);
        write_state(&world);
        commit(&directory);
        close_parent(&world);
        EXPECT_OK(replica_split_prepare(world.store, &directory, NODE, PARENT, &split));
        if (trial % 3 > 0) {
            EXPECT_OK(log_store_append(world.log, &split.log));
        }
        if (trial % 3 > 1) {
            split.state.flush = false; /* the crash comes before or after it is durable */
            EXPECT_OK(store_write(world.store, &split.state));
        }
        replica_split_close(&split);
        crash_files_crash(world.files, &rng);
        memory_store_crash(world.store, &rng);
        log_store_close(world.log);
        EXPECT_OK(segment_log_open(
            &(struct segment_log_options){.fs = crash_files_system(world.files),
                                          .folder = "/log",
                                          .segment_bytes = world.segment_bytes},
            NULL, &world.log));
        EXPECT_OK(replica_split_catch_up(world.store, world.log, &directory, NODE));
        EXPECT_OK(replica_split_catch_up(world.store, world.log, &directory, NODE));
        EXPECT_OK(replica_layout_read(world.store, &stored));
        EXPECT_EQ(layout_count(&stored, LAYOUT_CUSTOMER), 2);
        for (uint64_t child = LOWER; child <= UPPER; child++) {
            EXPECT_EQ(open_child(&world, child).customer.events, LINES / 2);
            EXPECT_OK(import_line(&world, child, LINES - (child == UPPER), &duplicate));
            EXPECT(duplicate);
            EXPECT_OK(
                import_line(&world, child, LINES + 2 + (child == UPPER), &duplicate));
            EXPECT(!duplicate);
            EXPECT_STATUS(upsert(&world, child, child == UPPER ? HALF : 0, forgotten_ms),
                          STATUS_REQUEST_ID_EXPIRED);
        }
        layout_close(&stored);
        directory_close(&directory);
        world_close(&world);
    }
}

TEST(split, a_replica_that_missed_the_freeze_is_deleted)
{
    struct shard_world world;
    struct directory directory;
    uint64_t stored = 1;
    (void)fill(&world);
    EXPECT(world_collect_state(&world, true));
    EXPECT(world_write_state(&world));
    commit(&directory);
    close_parent(&world);
    EXPECT_OK(replica_split_catch_up(world.store, world.log, &directory, NODE));
    for (uint64_t shard_id = PARENT; shard_id <= UPPER; shard_id++) {
        EXPECT_OK(replica_stored_id(world.store, shard_id, &stored));
        EXPECT_EQ(stored, 0);
    }
    EXPECT_EQ(open_child(&world, LOWER).customer.events, 0);
    EXPECT_EQ(open_child(&world, UPPER).customer.events, 0);
    directory_close(&directory);
    world_close(&world);
}
