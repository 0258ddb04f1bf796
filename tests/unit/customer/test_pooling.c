/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/rng.h"
#include "shard/base/setting.h"
#include "shard/replica/pooled_indexes.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    SKUS = 24,
    PRODUCTS = 5,
    ACTORS = 12,
    STEPS = 400
};

/* A shard with pooled indexes, beside a model of who keeps what. */
struct shop {
    struct world world;
    struct settings settings;
    struct product_map *map;
    struct pooled_indexes pooled;
    struct rng rng;
    uint64_t hashes[SKUS];
    uint64_t product_of[SKUS]; /* 0: none */
    unsigned kept[ACTORS][SKUS];
};

static void shop_attach(struct shop *shop)
{
    shop->pooled = (struct pooled_indexes){.products = shop->map,
                                           .settings = &shop->settings,
                                           .shard = shop->world.shard,
                                           .shard_id = 1};
    pooled_indexes_load(&shop->pooled, shop->world.index);
}

static void shop_assign(struct shop *shop, unsigned sku, uint64_t product)
{
    const uint64_t none = rng_below(&shop->rng, 2) == 0 ? 0 : PRODUCT_RECORD_DELETED;
    struct product_record record = {
        {.sku_hash = shop->hashes[sku]}, product, product != 0 ? 100 + product : none};
    product_map_apply(shop->map, (struct product_records){&record, 1});
    shop->product_of[sku] = product;
}

static void shop_step(struct shop *shop, unsigned step)
{
    const unsigned actor = (unsigned)rng_below(&shop->rng, ACTORS),
                   sku = (unsigned)rng_below(&shop->rng, SKUS);
    const uint64_t what = rng_below(&shop->rng, 40);
    const enum customer_event_kind kind = what < 20   ? CUSTOMER_EVENT_PURCHASE
                                          : what < 26 ? CUSTOMER_EVENT_RETURN
                                                      : CUSTOMER_EVENT_VIEW;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    struct customer_event event = event_make(
        &arena, actor + 1, kind, sku, WORLD_START_MS - (int64_t)(STEPS - step) * 200000);
    event.quantity = 1;
    shop->hashes[sku] = event.sku_hash;
    if (what < 31) {
        EXPECT_OK(world_event(&shop->world, &event).status);
        shop->kept[actor][sku] += kind == CUSTOMER_EVENT_PURCHASE;
        shop->kept[actor][sku] -=
            kind == CUSTOMER_EVENT_RETURN && shop->kept[actor][sku] > 0;
    } else if (what < 39) {
        shop_assign(shop, sku, rng_below(&shop->rng, PRODUCTS + 1));
    } else {
        const struct customer_command erase = {
            .kind = CUSTOMER_ERASE,
            .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                         .anchor = event.customer.high,
                         .request_id = {1, step},
                         .request_ms = shop->world.log_ms},
            .erase.customer = event.customer};
        EXPECT_OK(world_apply(&shop->world, &erase).status);
        memset(shop->kept[actor], 0, sizeof shop->kept[actor]);
    }
    arena_close(&arena);
}

static void shop_check(struct shop *shop)
{
    const uint64_t digest = customer_digest(shop->world.shard);
    bool worked;
    while (pooled_indexes_advance(&shop->pooled, shop->world.index, 0, &worked) !=
           UINT64_MAX) {
        EXPECT(worked);
    }
    EXPECT_EQ(customer_digest(shop->world.shard), digest);
    for (uint64_t product = 1; product <= PRODUCTS; product++) {
        uint64_t buyers = 0, variants = 0;
        for (unsigned sku = 0; sku < SKUS; sku++) {
            variants += shop->product_of[sku] == product;
            for (unsigned actor = 0; actor < ACTORS; actor++) {
                buyers |= (uint64_t)(shop->product_of[sku] == product &&
                                     shop->kept[actor][sku] > 0)
                          << actor;
            }
        }
        EXPECT_EQ(product_map_variants(shop->map, product, &shop->world.arena).count,
                  variants);
        EXPECT_EQ(product_map_key(shop->map, 100 + product),
                  variants > 0 ? product : 100 + product);
        EXPECT_EQ(shop->pooled.complete
                      ? histories_degree(shop->pooled.indexes.histories, product)
                      : 0,
                  __builtin_popcountll(buyers));
    }
}

TEST(pooling, counts_distinct_buyers_and_equals_a_rebuild_while_the_catalogue_changes)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct shop shop = {.map = product_map_new(NULL, NULL)};
        rng_init(&shop.rng, seed);
        settings_init(&shop.settings);
        world_open(&shop.world);
        shop_attach(&shop);
        for (unsigned step = 1; step <= STEPS; step++) {
            shop_step(&shop, step);
            if (step % 20 == 0) {
                shop_check(&shop);
            }
        }
        const uint64_t sessions = evidence_digest(shop.pooled.indexes.evidence),
                       histories = histories_digest(shop.pooled.indexes.histories);
        world_reload(&shop.world);
        pooled_indexes_close(&shop.pooled);
        shop_attach(&shop);
        EXPECT_EQ(evidence_digest(shop.pooled.indexes.evidence), sessions);
        EXPECT_EQ(histories_digest(shop.pooled.indexes.histories), histories);
        world_close(&shop.world);
        pooled_indexes_close(&shop.pooled);
        product_map_free(shop.map);
    }
}
