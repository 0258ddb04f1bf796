/* SPDX-License-Identifier: Apache-2.0 */
/* The key spaces of bound warehouses, and requests that began before there were any. */
#include "shard/inventory/admission.h"
#include "shard/inventory/heritage.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/world.h"

enum {
    BERLIN = 11,
    HAMBURG = 13,
};

static void open_at(struct world *world, uint32_t level)
{
    world_open(world);
    world->feature_level = level;
    world_stock(world, "A", "berlin", 1);
    world_stock(world, "A", "hamburg", 1);
}

/* All have one key and one time, and go through the codec. */
static struct inventory_command delivery(struct world *world, uint64_t scope,
                                         const char *location)
{
    struct inventory_command command = world_adjust_command("A", location, 5);
    struct slice bytes;
    world_identify(world, &command);
    command.identity.request_id = (struct hash128){7, 7};
    command.identity.request_ms = WORLD_START_MS;
    command.identity.scope = scope;
    EXPECT_OK(command_encode_sku(&command, &world->arena, &bytes));
    EXPECT_OK(command_decode_sku(bytes, &world->arena, &command));
    return command;
}

static const struct inventory_outcome *deliver(struct world *world, uint64_t scope,
                                               const char *location)
{
    return world_apply(world, delivery(world, scope, location));
}

static enum status seal(struct world *world, uint64_t scope)
{
    const struct inventory_command command = {
        .kind = INVENTORY_REQUEST_SEAL,
        .identity = delivery(world, scope, "berlin").identity};
    return world_apply(world, command)->status;
}

static int64_t on_hand(struct world *world, const char *location)
{
    return world_level(world, "A", location).buckets[STOCK_BUCKET_ON_HAND];
}

TEST(scope, two_warehouses_use_one_key)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    for (int again = 0; again < 2; again++) {
        EXPECT_OK(deliver(&world, BERLIN, "berlin")->status);
        EXPECT_EQ(world.last.replayed, again);
        EXPECT_OK(deliver(&world, HAMBURG, "hamburg")->status);
        EXPECT_EQ(world.last.replayed, again);
        world_reload(&world);
    }
    EXPECT_STATUS(deliver(&world, BERLIN, "hamburg")->status, STATUS_REQUEST_ID_REUSED);
    EXPECT_EQ(on_hand(&world, "berlin"), 6);
    EXPECT_EQ(on_hand(&world, "hamburg"), 6);
    const struct inventory_command asked = delivery(&world, HAMBURG, "hamburg");
    const struct inventory_answer *answer =
        world_read(&world, (struct inventory_query){.kind = INVENTORY_QUERY_OUTCOME,
                                                    .asked = &asked});
    EXPECT_OK(answer->status);
    EXPECT_SLICE(answer->outcome->level.location_id, S("hamburg"));
    world_close(&world);
}

TEST(scope, a_seal_neither_reads_nor_fences_another_callers_key)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    EXPECT_OK(deliver(&world, 0, "berlin")->status);
    EXPECT_STATUS(seal(&world, BERLIN), STATUS_CANCELLED);
    EXPECT_OK(deliver(&world, HAMBURG, "hamburg")->status);
    EXPECT_OK(seal(&world, HAMBURG));
    EXPECT_OK(seal(&world, 0));
    world_close(&world);

    open_at(&world, FEATURE_LEVEL_3);
    EXPECT_STATUS(seal(&world, 0), STATUS_CANCELLED);
    EXPECT_OK(deliver(&world, BERLIN, "berlin")->status);
    world_close(&world);
}

TEST(scope, the_same_request_of_another_caller_is_not_a_retry)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    EXPECT_OK(deliver(&world, 0, "berlin")->status);
    EXPECT(!deliver(&world, BERLIN, "berlin")->replayed);
    EXPECT_OK(seal(&world, BERLIN));
    EXPECT_EQ(on_hand(&world, "berlin"), 11);
    world_close(&world);
}

TEST(scope, a_retry_with_a_later_time_and_its_outcome_agree)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_2);
    EXPECT_OK(deliver(&world, BERLIN, "berlin")->status);
    world.feature_level = FEATURE_LEVEL_3;
    struct inventory_command retry = delivery(&world, BERLIN, "berlin");
    retry.identity.request_ms += 60000;
    EXPECT(world_apply(&world, retry)->replayed);
    world_reload(&world);
    struct inventory_command asked = {.kind = INVENTORY_REQUEST_SEAL,
                                      .identity = retry.identity};
    EXPECT_OK(world_apply(&world, asked)->status);
    asked.identity.scope = HAMBURG;
    EXPECT_STATUS(world_apply(&world, asked)->status, STATUS_CANCELLED);
    EXPECT_EQ(on_hand(&world, "berlin"), 6);
    world_close(&world);
}

TEST(scope, a_request_from_before_level_3_is_replayed_after_it)
{
    /* A node of the earlier release sends no scope. */
    for (uint64_t first = 0; first <= BERLIN; first += BERLIN) {
        struct world world;
        open_at(&world, FEATURE_LEVEL_2);
        EXPECT_OK(deliver(&world, first, "berlin")->status);
        EXPECT_STATUS(deliver(&world, HAMBURG, "hamburg")->status,
                      STATUS_REQUEST_ID_REUSED);
        world.feature_level = FEATURE_LEVEL_3;
        EXPECT_OK(deliver(&world, HAMBURG, "hamburg")->status);
        world_reload(&world);
        EXPECT(deliver(&world, BERLIN, "berlin")->replayed);
        EXPECT_OK(seal(&world, BERLIN));
        EXPECT_EQ(on_hand(&world, "berlin"), 6);
        world_close(&world);
    }
}

TEST(scope, a_request_that_was_fenced_before_level_3_stays_so)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_2);
    EXPECT_STATUS(seal(&world, BERLIN), STATUS_CANCELLED);
    world.feature_level = FEATURE_LEVEL_3;
    EXPECT_STATUS(deliver(&world, BERLIN, "berlin")->status, STATUS_CANCELLED);
    EXPECT_EQ(on_hand(&world, "berlin"), 1);
    world_close(&world);
}

static enum status room(struct world *world, uint64_t scope)
{
    return inventory_room(world->inventory, PRIORITY_FEED, (struct hash128){0, 0}, scope);
}

TEST(scope, one_warehouse_leaves_room_for_the_keys_of_others)
{
    struct world world;
    world_open(&world);
    inventory_free(world.inventory);
    world.options.request_memory_max_bytes = 1 << 20;
    world.inventory = inventory_new(&world.options);
    world.feature_level = FEATURE_LEVEL_3;
    world_stock(&world, "A", "berlin", 1);
    EXPECT_OK(deliver(&world, BERLIN, "berlin")->status);
    while (room(&world, BERLIN) == STATUS_OK) {
        struct inventory_command command = world_adjust_command("A", "berlin", 1);
        world_identify(&world, &command);
        command.identity.scope = BERLIN;
        EXPECT_OK(world_apply(&world, command)->status);
    }
    EXPECT_OK(room(&world, HAMBURG));
    EXPECT_OK(room(&world, 0));
    EXPECT_OK(
        inventory_room(world.inventory, PRIORITY_FEED, (struct hash128){7, 7}, BERLIN));
    world.now_ms += INT64_C(2) * INVENTORY_REQUEST_KEEP_AIM_MS;
    world_tick(&world);
    EXPECT_OK(room(&world, BERLIN));
    world_close(&world);
}

TEST(scope, is_stored_as_ever)
{
    static const uint8_t golden[] = {1, 3, 0xd0, 0x0f};
    struct heritage heritage = {
        .restored = true, .scoped = true, .unscoped_until_ms = 1000};
    struct buffer row = {0};
    heritage_encode(&row, &heritage);
    EXPECT_SLICE(buffer_slice(&row), slice_of(golden, sizeof golden));
    for (size_t size = 0; size < sizeof golden; size++) {
        EXPECT_STATUS(heritage_decode(slice_of(golden, size), &heritage),
                      STATUS_CHECKSUM);
    }
    const struct hash128 scoped = inventory_request_scoped((struct hash128){1, 2}, 3);
    EXPECT_EQ(scoped.low, UINT64_C(16999777525361476680));
    buffer_close(&row);
}
