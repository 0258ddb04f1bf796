/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "shard/base/working_memory.h"
#include "shard/query/read_job.h"
#include "shard/replica/replica_job.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/test.h"

static void list_levels(struct shard_world *world, struct world_call *call)
{
    world_call_init(call);
    call->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                         .inventory.kind = INVENTORY_QUERY_LEVEL_LIST};
    world_read(world, call, WORLD_SKU_SHARD);
}

TEST(bulk_reads, wait_for_their_turn_while_writes_and_point_reads_go_on)
{
    struct shard_world world;
    struct world_call first, second;
    struct inventory_outcome outcome;
    world_open(&world);
    world_stock(&world, "A", 5);
    host_pace_reads(world.host);
    list_levels(&world, &first);
    list_levels(&world, &second);
    struct inventory_command adjust = world_adjust(&world, "A", 1, 100);
    EXPECT_OK(world_apply(&world, &adjust, &outcome));
    EXPECT_EQ(world_level(&world, "A").available, 6);
    EXPECT(!first.done);

    EXPECT(host_serve_paced(world.host, world.now));
    EXPECT(world_finish(&world));
    EXPECT(first.done && !second.done);
    EXPECT_EQ(first.answer.inventory.levels[0].available, 6);

    host_retire(world.host, WORLD_SKU_SHARD);
    EXPECT(!host_serve_paced(world.host, world.now));
    EXPECT(world_finish(&world));
    EXPECT_EQ(second.call.status, STATUS_NOT_LEADER);
    world_call_close(&first);
    world_call_close(&second);
    world_close(&world);
}

TEST(bulk_reads, a_large_answer_is_shed_while_memory_is_short)
{
    static struct slice ids[INVENTORY_QUERY_IDS_MAX];
    static const uint32_t counts[] = {1, INVENTORY_QUERY_IDS_MAX};
    struct shard_world world;
    world_open(&world);
    world_stock(&world, "A", 5);
    for (size_t i = 0; i < INVENTORY_QUERY_IDS_MAX; i++) {
        ids[i] = slice_from_string("A");
    }
    working_memory_set_limit(1);
    for (size_t i = 0; i < 2; i++) {
        struct world_call call;
        world_call_init(&call);
        arena_charge(&call.arena, NULL);
        call.query =
            (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                   .inventory = {.kind = INVENTORY_QUERY_SKU_BATCH,
                                                 .sku_ids = ids,
                                                 .sku_count = counts[i]}};
        world_read(&world, &call, WORLD_SKU_SHARD);
        world_run(&world);
        EXPECT_EQ(call.call.status, i == 0 ? STATUS_OK : STATUS_OVERLOADED);
        EXPECT_EQ(working_memory_used() == 0, i == 1);
        world_call_close(&call);
    }
    working_memory_set_limit(0);
    world_close(&world);
}

TEST(bulk_reads, a_digest_is_left_to_a_job_and_writes_wait_only_for_that)
{
    struct shard_world world;
    struct world_call digest, write;
    world_open(&world);
    world_stock(&world, "A", 5);
    host_pace_reads(world.host);
    const struct replica *replica = world_replica(&world, WORLD_SKU_SHARD);
    const uint64_t index = replica_applied_index(replica);
    const uint64_t wanted = world_digest(&world, WORLD_SKU_SHARD);
    world_call_init(&digest);
    digest.query =
        (struct replica_query){.kind = REPLICA_QUERY_DIGEST, .digest_index = index};
    world_read(&world, &digest, WORLD_SKU_SHARD);
    struct shard_call *job = host_take_job(world.host);
    EXPECT(job == &digest.call);

    const struct inventory_command adjust = world_adjust(&world, "A", 1, 100);
    world_call_init(&write);
    world_call_add_sku(&write, &adjust);
    world_propose(&world, &write, WORLD_SKU_SHARD);
    world_run(&world);
    EXPECT(!world_collect_state(&world, true) || world_write_state(&world));
    EXPECT(!write.done && replica_dirty_bytes(replica) > 0);
    EXPECT_EQ(world_level(&world, "A").available, 5);

    host_run_job(world.now, job);
    host_end_job(world.host, world.now, job);
    world_run(&world);
    EXPECT(digest.done && write.done);
    EXPECT_OK(digest.call.status);
    EXPECT_EQ(digest.answer.digest, wanted);
    EXPECT_EQ(digest.call.stamp.log_index, index);
    EXPECT_EQ(world_level(&world, "A").available, 6);
    EXPECT(world_collect_state(&world, true) && world_write_state(&world));
    EXPECT_EQ(replica_dirty_bytes(replica), 0);
    world_call_close(&digest);
    world_call_close(&write);
    world_close(&world);
}

TEST(bulk_reads, a_replica_that_retires_during_its_digest_is_kept_until_the_end)
{
    struct shard_world world;
    struct world_call digest;
    world_open(&world);
    world_stock(&world, "A", 5);
    host_pace_reads(world.host);
    const uint64_t wanted = world_digest(&world, WORLD_SKU_SHARD);
    world_call_init(&digest);
    digest.query = (struct replica_query){
        .kind = REPLICA_QUERY_DIGEST,
        .digest_index = replica_applied_index(world_replica(&world, WORLD_SKU_SHARD))};
    world_read(&world, &digest, WORLD_SKU_SHARD);
    struct shard_call *job = host_take_job(world.host);
    host_retire(world.host, WORLD_SKU_SHARD);
    world_run(&world);
    EXPECT(host_retiring(world.host, WORLD_SKU_SHARD));
    host_run_job(world.now, job);
    host_end_job(world.host, world.now, job);
    world_run(&world);
    EXPECT_EQ(digest.answer.digest, wanted);
    EXPECT(!host_retiring(world.host, WORLD_SKU_SHARD));
    world_call_close(&digest);
    world_close(&world);
}

enum {
    JOB_BYTES = 1 << 20,
    JOBS = 20,
};

static enum status large_job_run(struct read_job *job, struct arena *arena,
                                 struct slice *out_response)
{
    (void)job;
    *out_response = slice_of(arena_alloc(arena, JOB_BYTES), JOB_BYTES);
    return STATUS_OK;
}

TEST(bulk_reads, jobs_that_their_loop_has_not_collected_stop_those_behind_them)
{
    const struct replica_query query = {.kind = REPLICA_QUERY_MESSAGE};
    struct read_job jobs[JOBS] = {0};
    working_memory_set_limit(JOB_BYTES);
    for (unsigned i = 0; i < JOBS; i++) {
        jobs[i].run = large_job_run;
        arena_init(&jobs[i].arena, NULL, 0, 0);
        arena_charge(&jobs[i].arena, &jobs[i]);
        replica_job_run(&(struct replica_read){.query = &query, .job = &jobs[i]});
    }
    EXPECT_OK(jobs[0].status);
    EXPECT_EQ(jobs[JOBS - 1].status, STATUS_OVERLOADED);
    EXPECT(working_memory_used() <= (size_t)4 * JOB_BYTES);
    for (unsigned i = 0; i < JOBS; i++) {
        arena_close(&jobs[i].arena);
        working_memory_release(&jobs[i]);
    }
    working_memory_set_limit(0);
}

enum {
    MANY = 120, /* SKUs, each with a level at as many locations */
};

static void stock_everywhere(struct shard_world *world, char names[MANY][8])
{
    struct inventory_outcome outcome;
    for (unsigned i = 0; i < MANY; i++) {
        snprintf(names[i], sizeof names[i], "N%u", i);
        struct inventory_command sku = world_sku_upsert(world, names[i], 1000 + i);
        struct inventory_command place = world_location_upsert(world, names[i], 2000 + i);
        EXPECT_OK(world_apply(world, &sku, &outcome));
        EXPECT_OK(world_apply(world, &place, &outcome));
    }
    for (unsigned i = 0; i < MANY * MANY; i++) {
        struct inventory_command adjust =
            world_adjust(world, names[i / MANY], 1, 3000 + i);
        adjust.stock_adjust.location_id = slice_from_string(names[i % MANY]);
        EXPECT_OK(world_apply(world, &adjust, &outcome));
    }
}

TEST(bulk_reads, many_levels_are_read_in_slices)
{
    static const enum inventory_query_kind kinds[] = {INVENTORY_QUERY_AVAILABILITY,
                                                      INVENTORY_QUERY_CHECK};
    struct inventory_check_line lines[MANY + 1];
    struct slice ids[MANY + 1];
    char names[MANY][8];
    struct shard_world world;
    world_open(&world);
    stock_everywhere(&world, names);
    host_pace_reads(world.host);
    for (unsigned i = 0; i <= MANY; i++) {
        ids[i] = slice_from_string(names[i % MANY]);
        lines[i] = (struct inventory_check_line){.quantity = 1};
    }
    for (size_t k = 0; k < 2; k++) {
        struct world_call call;
        unsigned slices = 0;
        world_call_init(&call);
        call.query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                            .inventory = {.kind = kinds[k],
                                                          .sku_ids = ids,
                                                          .sku_count = MANY + 1,
                                                          .check_lines = lines}};
        world_read(&world, &call, WORLD_SKU_SHARD);
        while (host_serve_paced(world.host, world.now)) {
            slices++;
        }
        EXPECT(world_finish(&world) && slices == 4);
        const struct inventory_answer *answer = &call.answer.inventory;
        for (unsigned i = 0; i <= MANY; i++) {
            EXPECT_EQ(k == 0 ? answer->availabilities[i].available
                             : answer->checks[i].available,
                      MANY);
            EXPECT(k == 0 || answer->checks[i].requested == (i % MANY == 0 ? 2 : 1));
        }
        world_call_close(&call);
    }
    world_close(&world);
}
