/* SPDX-License-Identifier: Apache-2.0 */
/* Feeds wait before the log while checkouts arrive. */
#include "tests/lib/cluster_world.h"
#include "tests/lib/test.h"

enum {
    FEED_CALLS = 12,
    FEED_UNITS = FEED_CALLS * WORLD_COMMANDS_MAX,
    FIRST_UNITS = 100,
};

struct shop {
    struct cluster_world cluster;
    unsigned leader;
    struct shard_world *world; /* the leader's */
    uint64_t requests;
    struct world_call feed[FEED_CALLS];
};

static void apply(struct shop *shop, struct inventory_command command)
{
    EXPECT_OK(cluster_apply(&shop->cluster, &command, NULL));
}

static void check_out(struct shop *shop)
{
    const struct inventory_hold_line line = {.sku_id = slice_from_string("A"),
                                             .location_id = slice_from_string("L"),
                                             .quantity = 1};
    apply(shop, world_hold(shop->world, &line, 3600000, ++shop->requests));
}

static void shop_open(struct shop *shop)
{
    cluster_open(&shop->cluster, 3);
    shop->leader = cluster_await_leader(&shop->cluster, WORLD_SKU_SHARD);
    shop->world = &shop->cluster.nodes[shop->leader].world;
    apply(shop, world_location_upsert(shop->world, "L", ++shop->requests));
    apply(shop, world_sku_upsert(shop->world, "A", ++shop->requests));
    apply(shop, world_adjust(shop->world, "A", FIRST_UNITS, ++shop->requests));
    check_out(shop);
}

/* Each call is about as large as the narrow window. */
static void start_feed(struct shop *shop)
{
    char reference[128];
    memset(reference, 'r', sizeof reference);
    for (struct world_call *call = shop->feed; call < shop->feed + FEED_CALLS; call++) {
        world_call_init(call);
        for (unsigned i = 0; i < WORLD_COMMANDS_MAX; i++) {
            struct inventory_command command =
                world_adjust(shop->world, "A", 1, ++shop->requests);
            command.stock_adjust.reference = slice_of(reference, sizeof reference);
            world_call_add_sku(call, &command);
        }
        world_propose(shop->world, call, WORLD_SKU_SHARD);
    }
}

static unsigned calls_ended(const struct shop *shop, enum status status)
{
    unsigned count = 0;
    for (unsigned i = 0; i < FEED_CALLS; i++) {
        count += shop->feed[i].done && shop->feed[i].call.status == status;
    }
    return count;
}

static void shop_close(struct shop *shop, int64_t fed_units)
{
    EXPECT_EQ(cluster_on_hand(&shop->cluster, "A"), FIRST_UNITS + fed_units);
    cluster_expect_same(&shop->cluster, WORLD_SKU_SHARD);
    for (unsigned i = 0; i < FEED_CALLS; i++) {
        EXPECT(shop->feed[i].done);
        world_call_close(&shop->feed[i]);
    }
    cluster_close(&shop->cluster);
}

TEST(backlog, a_checkout_and_a_till_pass_a_feed_which_keeps_its_order)
{
    static struct shop shop;
    shop_open(&shop);
    start_feed(&shop);
    check_out(&shop);
    apply(&shop, world_adjust(shop.world, "A", -1, ++shop.requests));
    EXPECT(calls_ended(&shop, STATUS_OK) <= 2);
    cluster_run_ms(&shop.cluster, 2000);
    EXPECT_EQ(calls_ended(&shop, STATUS_OK), FEED_CALLS);
    int64_t before = 0;
    for (unsigned i = 0; i < FEED_UNITS; i++) {
        const struct replica_outcome *outcome =
            &shop.feed[i / WORLD_COMMANDS_MAX].outcomes[i % WORLD_COMMANDS_MAX];
        EXPECT_OK(outcome->status);
        EXPECT(outcome->inventory.level.buckets[STOCK_BUCKET_ON_HAND] >= before);
        before = outcome->inventory.level.buckets[STOCK_BUCKET_ON_HAND];
    }
    shop_close(&shop, FEED_UNITS - 1);
}

TEST(backlog, a_feed_is_not_held_back_once_checkouts_have_stopped)
{
    static struct shop shop;
    shop_open(&shop);
    cluster_run_ms(&shop.cluster, 4000);
    start_feed(&shop);
    apply(&shop, world_adjust(shop.world, "A", -1, ++shop.requests));
    EXPECT_EQ(calls_ended(&shop, STATUS_OK), FEED_CALLS);
    shop_close(&shop, FEED_UNITS - 1);
}

TEST(backlog, a_call_is_applied_whole_or_refused_before_it_would_be_resent)
{
    static struct shop shop;
    shop_open(&shop);
    shop.world->settings.forward_timeout_ms = 200;
    start_feed(&shop);
    cluster_run_ms(&shop.cluster, 200);
    const unsigned applied = calls_ended(&shop, STATUS_OK);
    EXPECT(applied > 0 && applied < FEED_CALLS);
    EXPECT_EQ(calls_ended(&shop, STATUS_OVERLOADED), FEED_CALLS - applied);
    shop_close(&shop, (int64_t)applied * WORLD_COMMANDS_MAX);
}

TEST(backlog, a_leader_that_steps_down_reports_what_it_applied_of_each_call)
{
    static struct shop shop;
    for (uint64_t steps = 0; steps < 8; steps++) {
        shop_open(&shop);
        start_feed(&shop);
        cluster_run_ms(&shop.cluster, steps * CLUSTER_STEP_MS);
        cluster_isolate(&shop.cluster, shop.leader, true);
        cluster_run_ms(&shop.cluster, 5000);
        cluster_isolate(&shop.cluster, shop.leader, false);
        cluster_run_ms(&shop.cluster, 2000);
        int64_t least = 0, most = 0;
        for (unsigned i = 0; i < FEED_CALLS; i++) {
            const struct shard_call *call = &shop.feed[i].call;
            const int64_t decided = call->status == STATUS_OK
                                        ? WORLD_COMMANDS_MAX
                                        : (int64_t)call->decided_count;
            least += decided;
            most += call->status == STATUS_OUTCOME_UNKNOWN ? WORLD_COMMANDS_MAX : decided;
        }
        const int64_t fed = cluster_on_hand(&shop.cluster, "A") - FIRST_UNITS;
        EXPECT(least <= fed && fed <= most && most < FEED_UNITS);
        shop_close(&shop, fed);
    }
}
