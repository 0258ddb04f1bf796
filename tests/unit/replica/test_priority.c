/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard admits when its memory, its queue or its store is short. */
#include "tests/lib/shard_world.h"
#include "tests/lib/test.h"

enum {
    LIMIT_BYTES = 1 << 20,
    RECORDS_MAX = 20000,
};

static uint64_t requests = 1000;

static void open_small(struct shard_world *world)
{
    world_open(world);
    world->settings.request_id_memory_max_bytes = LIMIT_BYTES;
    world_kill(world);
    EXPECT_OK(world_boot(world));
    world_stock(world, "A", 1000000);
}

static struct inventory_command adjust(struct shard_world *world)
{
    return world_adjust(world, "A", 1, requests++);
}

static struct inventory_command hold(struct shard_world *world)
{
    static struct inventory_hold_line line = {.quantity = 1};
    line.sku_id = slice_from_string("A");
    line.location_id = slice_from_string("L");
    return world_hold(world, &line, 3600000, requests++);
}

struct result {
    enum status status;
    unsigned waited_ms;
    struct inventory_hold_id hold_id;
};

static unsigned await(struct shard_world *world, const struct world_call *call)
{
    unsigned waited_ms = 0;
    for (world_run(world); !call->done && waited_ms < 10000; world_run(world)) {
        world_pass_ms(world, 20);
        waited_ms += 20;
    }
    EXPECT(call->done);
    return waited_ms;
}

static struct result send(struct shard_world *world, struct inventory_command command)
{
    struct world_call call;
    world_call_init(&call);
    world_call_add_sku(&call, &command);
    world_propose(world, &call, WORLD_SKU_SHARD);
    struct result result = {.waited_ms = await(world, &call)};
    result.status =
        call.call.status != STATUS_OK ? call.call.status : call.outcomes[0].status;
    result.hold_id = call.outcomes[0].inventory.hold.hold_id;
    world_call_close(&call);
    return result;
}

static struct inventory_hold_id send_at_once(struct shard_world *world,
                                             struct inventory_command command)
{
    const struct result result = send(world, command);
    EXPECT_OK(result.status);
    EXPECT_EQ(result.waited_ms, 0);
    return result.hold_id;
}

/* Returns how many commands passed before the first had to wait. */
static unsigned flood(struct shard_world *world,
                      struct inventory_command (*make)(struct shard_world *world))
{
    struct result result = {0};
    unsigned count = 0;
    for (; count < RECORDS_MAX && result.waited_ms == 0; count++) {
        result = send(world, make(world));
        EXPECT_OK(result.status);
    }
    EXPECT(result.waited_ms > 0 && result.waited_ms <= 2000);
    return count;
}

static void finish(struct shard_world *world, struct inventory_hold_id id)
{
    send_at_once(world, world_hold_change(world, INVENTORY_HOLD_COMMIT, id, requests++));
    send_at_once(world, world_hold_change(world, INVENTORY_HOLD_FULFIL, id, requests++));
}

TEST(priority, a_feed_is_slowed_and_leaves_checkout_its_room_also_after_a_restart)
{
    struct shard_world world;
    open_small(&world);
    EXPECT(flood(&world, adjust) > 4000);
    for (unsigned i = 0; i < 600; i++) {
        finish(&world, send_at_once(&world, hold(&world)));
        if (i == 300) {
            EXPECT(world_collect_state(&world, true) && world_write_state(&world));
            world_kill(&world);
            EXPECT_OK(world_boot(&world));
        }
    }
    EXPECT(flood(&world, adjust) < 20);
    world_pass_ms(&world, UINT64_C(11) * 60 * 1000);
    world_run(&world);
    EXPECT(flood(&world, adjust) > 4000);
    world_close(&world);
}

TEST(priority, a_flood_of_holds_leaves_the_feed_its_room_and_every_hold_can_end)
{
    static struct inventory_hold_id ids[5000];
    struct shard_world world;
    open_small(&world);
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        ids[i] = send_at_once(&world, hold(&world));
    }
    flood(&world, hold);
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        finish(&world, ids[i]);
    }
    EXPECT(flood(&world, adjust) > 1000);
    flood(&world, hold);
    /* A commit that ends nothing has no claim to more memory. */
    EXPECT(
        send(&world, world_hold_change(&world, INVENTORY_HOLD_COMMIT, ids[0], requests++))
            .waited_ms > 0);
    world_close(&world);
}

TEST(priority, a_slowed_batch_applies_its_first_items_once_and_a_retry_the_rest)
{
    struct shard_world world;
    struct world_call call;
    open_small(&world);
    flood(&world, adjust);
    const int64_t before = world_level(&world, "A").available;
    world_call_init(&call);
    for (unsigned i = 0; i < WORLD_COMMANDS_MAX; i++) {
        const struct inventory_command command = adjust(&world);
        world_call_add_sku(&call, &command);
    }
    world_propose(&world, &call, WORLD_SKU_SHARD);
    world_run(&world);
    finish(&world, send_at_once(&world, hold(&world)));
    await(&world, &call);
    EXPECT_STATUS(call.call.status, STATUS_REQUEST_MEMORY_FULL);
    EXPECT(call.call.decided_count > 0 && call.call.decided_count < WORLD_COMMANDS_MAX);
    EXPECT_EQ(world_level(&world, "A").available,
              before - 1 + (int64_t)call.call.decided_count);
    call.done = false;
    world_propose(&world, &call, WORLD_SKU_SHARD);
    await(&world, &call);
    EXPECT_OK(call.call.status);
    EXPECT_EQ(world_level(&world, "A").available, before - 1 + WORLD_COMMANDS_MAX);
    world_call_close(&call);
    world_close(&world);
}

TEST(priority, a_slow_store_stops_feeds_first_then_holds_and_never_commits)
{
    struct shard_world world;
    open_small(&world);
    host_set_pressure(world.host, (struct replica_pressure){.store_behind = true});
    EXPECT_STATUS(send(&world, adjust(&world)).status, STATUS_OVERLOADED);
    const struct inventory_hold_id id = send_at_once(&world, hold(&world));
    host_set_pressure(world.host, (struct replica_pressure){.store_stall = true});
    EXPECT_STATUS(send(&world, hold(&world)).status, STATUS_OVERLOADED);
    finish(&world, id);
    world_close(&world);
}

TEST(priority, a_queue_that_a_feed_has_filled_admits_checkout)
{
    static struct world_call calls[200];
    struct shard_world world;
    size_t count = 0;
    open_small(&world);
    world.settings.proposal_queue_max_bytes = 16 << 10;
    do {
        const struct inventory_command command = adjust(&world);
        world_call_init(&calls[count]);
        world_call_add_sku(&calls[count], &command);
        world_propose(&world, &calls[count++], WORLD_SKU_SHARD);
    } while (!world_finish(&world) && count < sizeof calls / sizeof calls[0]);
    EXPECT_STATUS(calls[count - 1].call.status, STATUS_OVERLOADED);
    send_at_once(&world, hold(&world));
    while (count > 0) {
        world_call_close(&calls[--count]);
    }
    world_close(&world);
}
