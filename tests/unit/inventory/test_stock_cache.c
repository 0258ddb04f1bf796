/* SPDX-License-Identifier: Apache-2.0 */
/* In a chain of stores, cached totals, channel bitmaps and bisection agree with a scan of the levels. */
#include <stdio.h>

#include "shard/base/rng.h"
#include "shard/inventory/eligibility.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/world.h"

enum {
    SKUS = 6,
    STORES = 40,
    CHANNELS = 40, /* more than are cached */
    COMMON_CHANNELS = 3,
};

struct chain {
    struct world world;
    struct rng rng;
    char names[STORES][4]; /* of SKUs, stores and channels alike */
    unsigned channels[STORES];
};

static const char *any_name(struct chain *chain, unsigned count)
{
    return chain->names[rng_below(&chain->rng, count)];
}

static unsigned any_channel(struct chain *chain)
{
    return (unsigned)rng_below(
        &chain->rng, rng_below(&chain->rng, 2) == 0 ? COMMON_CHANNELS : CHANNELS);
}

static void put_store(struct chain *chain, unsigned store)
{
    struct inventory_command command = world_location_command(chain->names[store]);
    chain->channels[store] = any_channel(chain);
    const struct slice channel = S(chain->names[chain->channels[store]]);
    command.location_upsert.location.channels = &channel;
    command.location_upsert.location.channel_count = 1;
    EXPECT_OK(world_apply(&chain->world, command)->status);
}

/* A command that is refused is a change like any other. */
static void change(struct chain *chain)
{
    struct world *world = &chain->world;
    const char *sku = any_name(chain, SKUS), *store = any_name(chain, STORES);
    const uint64_t kind = rng_below(&chain->rng, 200);
    if (kind == 0) {
        put_store(chain, (unsigned)rng_below(&chain->rng, STORES));
    } else if (kind == 1) {
        for (unsigned i = 0; i < STORES; i++) {
            (void)world_apply(world, world_set_command(sku, chain->names[i], 0));
        }
        (void)world_apply(world,
                          (struct inventory_command){.kind = INVENTORY_SKU_DELETE,
                                                     .sku_delete = {.sku_id = S(sku)}});
        world_sku(world, sku);
    } else if (kind < 60) {
        (void)world_hold(world, sku, store, 1);
        world->now_ms += WORLD_TTL_MS / 8;
    } else {
        (void)world_apply(
            world, world_set_command(sku, store, kind < 160 ? 0 : (int64_t)kind % 4));
    }
}

static int64_t scan(struct chain *chain, const struct inventory_query *query)
{
    const struct inventory_answer *all = world_read(
        &chain->world, (struct inventory_query){.kind = INVENTORY_QUERY_LEVEL_BATCH,
                                                .sku_ids = query->sku_ids,
                                                .sku_count = 1});
    int64_t sum = 0;
    for (const struct inventory_level *level = all->levels;
         level < all->levels + all->level_count; level++) {
        bool named = query->location_count == 0;
        unsigned store = 0;
        while (!slice_equal(S(chain->names[store]), level->location_id)) {
            store++;
        }
        for (uint32_t i = 0; i < query->location_count; i++) {
            named |= slice_equal(query->location_ids[i], level->location_id);
        }
        if (named && level->available > 0 &&
            slice_equal(S(chain->names[chain->channels[store]]), query->demand.channel)) {
            sum += level->available;
        }
    }
    return sum;
}

/* Returns the number of SKUs in stock. */
static unsigned expect_as_scanned(struct chain *chain)
{
    static const uint32_t location_counts[] = {0, 0, 0, 1, 4, STORES};
    struct slice stores[STORES];
    for (unsigned i = 0; i < STORES; i++) {
        stores[i] = S(any_name(chain, STORES));
    }
    const struct eligibility_query eligible = {
        .in_stock = true,
        .location_ids = stores,
        .location_count = location_counts[rng_below(&chain->rng, 6)],
        .demand = {.channel = S(chain->names[any_channel(chain)])},
        .limit = SKUS};
    uint64_t hashes = 0;
    for (unsigned sku = 0; sku < SKUS; sku++) {
        const struct slice id = S(chain->names[sku]);
        const struct inventory_query query = {.kind = INVENTORY_QUERY_AVAILABILITY,
                                              .sku_ids = &id,
                                              .sku_count = 1,
                                              .location_ids = stores,
                                              .location_count = eligible.location_count,
                                              .demand = eligible.demand};
        const struct inventory_availability found =
            *world_read(&chain->world, query)->availabilities;
        EXPECT_EQ(found.available, scan(chain, &query));
        hashes ^= found.available > 0 ? found.sku_hash : 0;
    }
    struct eligibility_slice slice;
    EXPECT_OK(inventory_eligible(chain->world.inventory, &eligible, &chain->world.arena,
                                 &slice));
    for (uint32_t i = 0; i < slice.count; i++) {
        hashes ^= slice.hashes[i];
    }
    EXPECT_EQ(hashes, 0);
    return slice.count;
}

TEST(stock_cache, agrees_with_a_scan_after_any_change)
{
    static struct chain chain;
    unsigned in_stock = 0;
    rng_init(&chain.rng, 69);
    world_open(&chain.world);
    chain.world.feature_level = FEATURE_LEVEL_4;
    for (unsigned i = 0; i < STORES; i++) {
        (void)snprintf(chain.names[i], sizeof chain.names[i], "%u", i);
    }
    for (unsigned i = 0; i < STORES; i++) {
        put_store(&chain, i);
        world_sku(&chain.world, chain.names[i % SKUS]);
    }
    for (unsigned round = 0; round < 3000; round++) {
        change(&chain);
        in_stock += expect_as_scanned(&chain);
    }
    EXPECT(in_stock > 2000);
    world_close(&chain.world);
}
