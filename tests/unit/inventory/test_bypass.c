/* SPDX-License-Identifier: Apache-2.0 */
/* A best-effort hold of one SKU on each of three shards, of which the second is down. */
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/inventory/shards.h"

struct cart {
    struct shards shards;
    struct inventory_hold_line lines[SHARDS_MAX];
    struct inventory_command command;
    struct inventory_hold_id id;
};

static void cart_propose(struct cart *cart, uint32_t level)
{
    shards_open(&cart->shards, 3);
    shards_set_level(&cart->shards, level);
    shards_stock(&cart->shards, 10);
    cart->command = shards_hold_command(&cart->shards, 0, 4, cart->lines);
    cart->command.hold_create.mode = HOLD_MODE_BEST_EFFORT;
    cart->command.hold_create.best_effort_spans = true;
    cart->command.hold_create.unavailable = slice_of("\0\1\0", 3);
    cart->id = shards_apply(&cart->shards, &cart->command)->hold.hold_id;
}

/* After a restart of the coordinator. */
static void settle_without_the_shard(struct shards *shards)
{
    shards_die(shards, 0);
    for (shards_pull(shards); shards->parcel_count > 0; shards_pull(shards)) {
        EXPECT(shards_owner(shards, shards->parcels[0].to_hash) != 1);
        shards_deliver(shards, 0);
        shards_drop(shards, 0);
    }
    EXPECT_EQ(shards_unsettled(shards), 0);
}

TEST(bypass, an_order_ships_without_a_message_to_the_shard)
{
    struct cart cart;
    cart_propose(&cart, FEATURE_LEVEL_4);
    settle_without_the_shard(&cart.shards);
    EXPECT_OK(shards_change(&cart.shards, INVENTORY_HOLD_COMMIT, cart.id)->status);
    settle_without_the_shard(&cart.shards);
    EXPECT_OK(shards_change(&cart.shards, INVENTORY_HOLD_FULFIL, cart.id)->status);
    settle_without_the_shard(&cart.shards);
    for (unsigned i = 0; i < 3; i++) {
        EXPECT_EQ(shards_bucket(&cart.shards, i, STOCK_BUCKET_ON_HAND), i == 1 ? 10 : 6);
    }
    shards_close(&cart.shards);
}

TEST(bypass, level_3_asks_every_shard)
{
    struct cart cart;
    cart_propose(&cart, FEATURE_LEVEL_3);
    shards_carry(&cart.shards);
    shards_expect(&cart.shards, 4, 0, 10);
    shards_close(&cart.shards);
}

TEST(bypass, the_command_and_rows_keep_their_bytes)
{
    struct cart cart;
    struct buffer bytes = {0};
    struct slice command;
    cart_propose(&cart, FEATURE_LEVEL_4);
    EXPECT_OK(command_encode_sku(&cart.command, &cart.shards.arena, &command));
    encode_bytes(&bytes, command);
    shards_carry(&cart.shards);
    shards_encode_rows(&cart.shards, &bytes);
    golden_expect("golden/inventory/bypassed_hold.bin", buffer_slice(&bytes));
    buffer_close(&bytes);
    shards_close(&cart.shards);
}
