/* SPDX-License-Identifier: Apache-2.0 */
/* Consent and orders that are only in the store behave like those in memory. */
#include "shard/base/feature_level.h"
#include "shard/base/rng.h"
#include "shard/customer/orders.h"
#include "shard/customer/persona_records.h"
#include "shard/customer/row.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    ACTORS = 40,
    HOLDS = 150,
};

static struct hash128 id_of(uint64_t number)
{
    return (struct hash128){hash_mix(number), number};
}

static void restart(struct world *world)
{
    world_reload(world);
    customer_set_feature_level(world->shard, FEATURE_LEVEL_3);
}

static void open_keeping(struct world *world, uint32_t idle_rows)
{
    world_open(world);
    world->options.idle_rows_max = idle_rows;
    restart(world);
}

static void request(struct world *world, struct customer_command command)
{
    command.identity = (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                                  .request_id = id_of(world->index + 1),
                                                  .request_ms = world->log_ms};
    EXPECT_OK(world_apply(world, &command).status);
}

static void consent(struct world *world, uint64_t visitor, uint8_t purposes,
                    uint8_t withdrawn)
{
    request(world, (struct customer_command){
                       .kind = CUSTOMER_PERSONA,
                       .persona = {.op = PERSONA_CONSENT,
                                   .actor = id_of(visitor),
                                   .purposes = purposes,
                                   .withdrawn = withdrawn,
                                   .actor_id = slice_from_string("visitor")}});
}

/* The first version buys, and later ones return. */
static void report(struct world *world, uint64_t hold, uint64_t version)
{
    const struct hash128 actor = id_of(1 + hold % (ACTORS / 4));
    struct buffer buyer = {0}, lines = {0};
    if (version == 1) {
        sale_buyer_encode(&buyer,
                          &(struct sale_buyer){.actor = actor,
                                               .sealed_id = slice_from_string("sealed")});
    }
    sale_line_encode(
        &lines, &(struct sale_line){.version = version,
                                    .action = version == 1 ? SALE_BOUGHT : SALE_RETURNED,
                                    .sku_id = slice_from_string("s1"),
                                    .sku_hash = 1,
                                    .quantity = 1,
                                    .at_ms = world->log_ms});
    const struct customer_command command = {
        .kind = CUSTOMER_SALE,
        .sale = {.hold_id = id_of(hold),
                 .route = actor.high >> SALE_BUCKET_SHIFT << SALE_BUCKET_SHIFT,
                 .buyer = buffer_slice(&buyer),
                 .named_ms = world->log_ms,
                 .lines = buffer_slice(&lines)}};
    EXPECT_OK(world_apply(world, &command).status);
    buffer_close(&buyer);
    buffer_close(&lines);
}

static void change_default(struct world *world, bool opt_in)
{
    const struct customer_limits limits = {1800 * 1000, 200, 1000, opt_in};
    struct customer_command command = {.kind = CUSTOMER_TRIM};
    while (customer_limits_plan(world->shard, &limits, &command.trim)) {
        EXPECT_OK(world_apply(world, &command).status);
    }
}

static void random_write(struct world *world, struct rng rng)
{
    const uint64_t actor = 1 + rng_below(&rng, ACTORS), choice = rng_below(&rng, 100),
                   bits = rng_next(&rng);
    world->log_ms += (int64_t)rng_below(&rng, choice % 25 == 0 ? ORDER_KEEP_MS / 2 : 700);
    if (choice < 30) {
        consent(world, actor, (uint8_t)(1 + bits % 3), (uint8_t)(bits >> 62));
    } else if (choice < 70) {
        report(world, 1 + bits % HOLDS, choice < 60 ? 1 : choice);
    } else if (choice < 74) {
        struct customer_event event =
            event_make(&world->arena, actor, CUSTOMER_EVENT_PURCHASE, 1, world->log_ms);
        event.event_id = slice_from_string("event");
        event.hold_id = id_of(1 + bits % HOLDS);
        EXPECT_OK(world_event(world, &event).status);
    } else if (choice < 79) {
        request(world, (struct customer_command){.kind = CUSTOMER_ERASE,
                                                 .erase.customer = id_of(actor)});
    } else if (choice < 81) {
        change_default(world, bits % 2);
    } else if (choice < 83) {
        restart(world);
    } else {
        world_flush(world);
    }
}

/* A hash of what some reads return. */
static uint64_t random_reads(struct world *world, struct rng rng)
{
    const struct hash128 actor = id_of(1 + rng_below(&rng, ACTORS));
    struct order_place page[5];
    struct hash128 buyer = {0}, listed = {0};
    struct slice sealed_id = {0};
    uint32_t count = orders_list(world->shard, actor, &(struct order_place){0}, 5, page);
    uint64_t hash = hash64(slice_of(page, count * sizeof *page),
                           persona_withdrawn(world->shard, actor));
    hash +=
        orders_buyer(world->shard, id_of(1 + rng_below(&rng, HOLDS)), &buyer, &sealed_id);
    hash = hash64(sealed_id, hash + buyer.low);
    for (bool lists = rng_below(&rng, 10) == 0;
         lists && customer_next_persona(world->shard, &listed);) {
        hash = hash64(persona_row(world->shard, listed), hash + listed.low);
        customer_evict_idle(world->shard);
    }
    EXPECT_OK(customer_take_failure(world->shard));
    return hash;
}

TEST(cold_rows, a_replica_that_keeps_one_row_equals_one_that_keeps_all)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world small, large;
        struct rng rng;
        open_keeping(&small, 1);
        open_keeping(&large, UINT32_MAX);
        for (uint64_t step = 0; step < 600; step++) {
            rng_init(&rng, seed << 32 | step);
            random_write(&small, rng);
            random_write(&large, rng);
            EXPECT_EQ(customer_digest(small.shard), customer_digest(large.shard));
            (void)rng_next(&rng);
            EXPECT_EQ(random_reads(&small, rng), random_reads(&large, rng));
        }
        world_close(&small);
        world_close(&large);
    }
}

TEST(cold_rows, idle_consent_and_old_orders_take_a_few_bytes_also_after_a_restart)
{
    enum {
        ROWS = 10000
    };
    struct world world;
    open_keeping(&world, 1);
    for (uint64_t i = 1; i <= ROWS; i++) {
        consent(&world, ACTORS + i, PERSONA_NO_CONSENT, PERSONA_NO_EVIDENCE);
    }
    world_flush(&world);
    EXPECT(customer_usage(world.shard).fixed_bytes / ROWS < 20);
    for (uint64_t i = 1; i <= ROWS / 4; i++) {
        report(&world, i, 1);
    }
    world.log_ms += ORDER_KEEP_MS / 2; /* their event ids expire */
    report(&world, 1, 2);
    restart(&world);
    EXPECT(customer_usage(world.shard).fixed_bytes / (ROWS + ROWS / 4) < 24);
    EXPECT_EQ(persona_withdrawn(world.shard, id_of(ACTORS + 7)), PERSONA_NO_EVIDENCE);
    for (unsigned item = 0; item < 3; item++) {
        const uint64_t before = customer_counters(world.shard).sessions;
        const struct customer_event view =
            event_make(&world.arena, ACTORS + 8, CUSTOMER_EVENT_VIEW, item, world.log_ms);
        EXPECT_OK(world_event(&world, &view).status);
        EXPECT_EQ(customer_counters(world.shard).sessions, before);
    }
    world_close(&world);
}

TEST(cold_rows, a_damaged_row_is_reported_and_not_taken_for_consent)
{
    struct world world;
    struct store_batch batch;
    struct buffer key = {0};
    open_keeping(&world, 1);
    consent(&world, 1, PERSONA_NO_CONSENT, PERSONA_NO_CONSENT);
    consent(&world, 2, PERSONA_NO_CONSENT, PERSONA_NO_CONSENT);
    world_flush(&world);
    store_batch_init(&batch);
    row_key_customer(&key, ROW_PERSONA, id_of(1));
    store_batch_put(&batch, buffer_slice(&key), slice_of("\1", 1));
    EXPECT_OK(store_write(world.store, &batch));
    (void)persona_withdrawn(world.shard, id_of(1));
    EXPECT_STATUS(customer_take_failure(world.shard), STATUS_CHECKSUM);
    store_batch_close(&batch);
    buffer_close(&key);
    world_close(&world);
}
