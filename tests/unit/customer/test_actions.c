/* SPDX-License-Identifier: Apache-2.0 */
/* Whole histories: what the sink is told, and what a customer's own sources read. */
#include "shard/base/rng.h"
#include "shard/customer/impressions.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

enum {
    MINUTE = 60 * 1000,
    SEEDS = 200,
    EVENTS = 60,
};

static void expect_actions(struct world *world, uint64_t customer,
                           const struct customer_action *wanted, uint32_t count)
{
    struct customer_actions actions;
    const struct hash128 id = {hash_mix(customer), customer};
    EXPECT_OK(customer_actions(world->shard, id, &world->arena, &actions));
    EXPECT_EQ(actions.action_count, count);
    for (uint32_t i = 0; i < count; i++) {
        EXPECT(actions.actions[i].sku_hash == wanted[i].sku_hash);
        EXPECT_EQ(actions.actions[i].at_ms, wanted[i].at_ms);
        EXPECT_EQ(actions.actions[i].quantity, wanted[i].quantity);
        EXPECT_EQ(actions.actions[i].kind, wanted[i].kind);
    }
}

static struct customer_event record(struct world *world, enum customer_event_kind kind,
                                    unsigned item, int64_t quantity)
{
    struct customer_event event = event_make(&world->arena, 1, kind, item, world->log_ms);
    event.quantity = quantity;
    EXPECT_OK(world_event(world, &event).status);
    world->log_ms += MINUTE;
    return event;
}

TEST(actions, are_what_still_stands_oldest_first)
{
    struct world world;
    world_open(&world);
    struct customer_event view = record(&world, CUSTOMER_EVENT_VIEW, 1, 0);
    struct customer_event bought = record(&world, CUSTOMER_EVENT_PURCHASE, 2, 3);
    (void)record(&world, CUSTOMER_EVENT_CART_ADD, 3, 1);
    (void)record(&world, CUSTOMER_EVENT_RETURN, 2, 2);
    (void)record(&world, CUSTOMER_EVENT_CART_REMOVE, 3, 1);
    (void)record(&world, CUSTOMER_EVENT_IMPRESSION, 4, 1);
    const struct customer_action wanted[] = {
        {view.sku_hash, view.occurred_ms, 1, CUSTOMER_EVENT_VIEW},
        {bought.sku_hash, bought.occurred_ms, 1, CUSTOMER_EVENT_PURCHASE}};
    expect_actions(&world, 1, wanted, 2);
    expect_actions(&world, 2, NULL, 0);
    EXPECT_EQ(histories_counters(world.histories).postings, 2);
    uint64_t told = world.histories_told;
    (void)record(&world, CUSTOMER_EVENT_IMPRESSION, 5, 1);
    EXPECT_EQ(world.histories_told, told); /* nothing changed, nothing told */
    world_reload(&world);
    expect_actions(&world, 1, wanted, 2);
    world_close(&world);
}

/* One call brings several, clocks count whole seconds, and some send no time at all. */
TEST(actions, of_one_time_stand_as_they_came)
{
    enum {
        ITEMS = 12
    };
    struct customer_action wanted[ITEMS];
    struct customer_event events[ITEMS / 2];
    struct world world;
    world_open(&world);
    int64_t at_ms = world.log_ms - MINUTE;
    for (unsigned i = 0; i < ITEMS / 2; i++) {
        events[i] = event_make(&world.arena, 1, CUSTOMER_EVENT_VIEW, i, at_ms);
        wanted[i] =
            (struct customer_action){events[i].sku_hash, at_ms, 1, CUSTOMER_EVENT_VIEW};
    }
    const struct customer_command command = {
        .kind = CUSTOMER_RECORD, .record = {.events = events, .event_count = ITEMS / 2}};
    EXPECT_EQ(world_apply(&world, &command).stored, ITEMS / 2);
    for (unsigned i = ITEMS / 2; i < ITEMS; i++) {
        struct customer_event event =
            event_make(&world.arena, 1, CUSTOMER_EVENT_VIEW, i, at_ms);
        wanted[i] =
            (struct customer_action){event.sku_hash, at_ms, 1, CUSTOMER_EVENT_VIEW};
        EXPECT_OK(world_event(&world, &event).status);
        EXPECT(world_event(&world, &events[i % 3]).duplicate);
        world_flush(&world);
    }
    expect_actions(&world, 1, wanted, ITEMS);
    world_reload(&world);
    expect_actions(&world, 1, wanted, ITEMS);
    world_close(&world);
}

static struct customer_context context_of(struct world *world, uint64_t customer)
{
    const struct customer_context_query query = {
        .customer = {hash_mix(customer), customer},
        .now_ms = world->log_ms,
        .clicks_max = 10};
    struct customer_context context;
    customer_read_context(world->shard, &query, &world->arena, &context);
    return context;
}

TEST(actions, with_what_was_dismissed_are_left_out_until_it_is_clicked_again)
{
    struct world world;
    world_open(&world);
    struct customer_event kept = record(&world, CUSTOMER_EVENT_VIEW, 1, 0);
    struct customer_event first = record(&world, CUSTOMER_EVENT_VIEW, 2, 0);
    uint64_t evidence = evidence_digest(world.evidence);
    (void)record(&world, CUSTOMER_EVENT_DISMISS, 2, 0);
    (void)record(&world, CUSTOMER_EVENT_DISMISS, 2, 0);
    (void)record(&world, CUSTOMER_EVENT_CART_REMOVE, 2, 0);
    const struct customer_action wanted[] = {
        {kept.sku_hash, kept.occurred_ms, 1, CUSTOMER_EVENT_VIEW},
        {first.sku_hash, first.occurred_ms, 1, CUSTOMER_EVENT_VIEW}};
    for (int reloaded = 0; reloaded < 2; reloaded++) {
        struct customer_context context = context_of(&world, 1);
        expect_actions(&world, 1, wanted, 1);
        EXPECT_EQ(context.dismissed_count, 1);
        EXPECT(context.dismissed[0] == first.sku_hash);
        EXPECT_EQ(context.click_count, 1);
        EXPECT(context.clicks[0] == kept.sku_hash);
        /* To others it says nothing. */
        EXPECT_EQ(evidence_digest(world.evidence), evidence);
        world_reload(&world);
    }
    struct customer_event again = record(&world, CUSTOMER_EVENT_CLICK, 2, 0);
    EXPECT_EQ(context_of(&world, 1).dismissed_count, 0);
    EXPECT_EQ(context_of(&world, 1).click_count, 3);
    const struct customer_action all[] = {
        wanted[0],
        wanted[1],
        {again.sku_hash, again.occurred_ms, 1, CUSTOMER_EVENT_CLICK}};
    expect_actions(&world, 1, all, 3);
    world_close(&world);
}

static void withdraw(struct world *world, uint64_t request, bool personalization,
                     bool evidence)
{
    struct customer_command command = {
        .kind = CUSTOMER_UPSERT,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .request_id = {request, 1},
                     .request_ms = world->log_ms},
        .upsert = {.customer = {hash_mix(1), 1},
                   .profile = {.customer_id = slice_from_string("c1"),
                               .personalization_withdrawn = personalization,
                               .evidence_withdrawn = evidence},
                   .attributes_max = 64}};
    command.identity.fingerprint = customer_upsert_fingerprint(&command.upsert);
    EXPECT_OK(world_apply(world, &command).status);
}

TEST(actions, withdrawn_evidence_leaves_the_histories_and_withdrawn_personalization_reads)
{
    struct world world;
    world_open(&world);
    uint64_t nobody = histories_digest(world.histories);
    struct customer_event bought = record(&world, CUSTOMER_EVENT_PURCHASE, 2, 1);
    const struct customer_action wanted = {bought.sku_hash, bought.occurred_ms, 1,
                                           CUSTOMER_EVENT_PURCHASE};
    uint64_t somebody = histories_digest(world.histories);
    withdraw(&world, 1, false, true);
    EXPECT(histories_digest(world.histories) == nobody);
    expect_actions(&world, 1, &wanted, 1);
    withdraw(&world, 2, true, false);
    EXPECT(histories_digest(world.histories) == somebody);
    expect_actions(&world, 1, NULL, 0);
    world_reload(&world);
    expect_actions(&world, 1, NULL, 0);
    world_close(&world);
}

TEST(actions, histories_do_not_depend_on_the_order_in_which_events_of_other_times_came)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world one, other;
        struct rng rng;
        struct customer_event events[EVENTS];
        rng_init(&rng, seed);
        world_open(&one);
        world_open(&other);
        for (unsigned i = 0; i < EVENTS; i++) {
            static const enum customer_event_kind kinds[] = {
                CUSTOMER_EVENT_VIEW, CUSTOMER_EVENT_CART_ADD, CUSTOMER_EVENT_CART_REMOVE,
                CUSTOMER_EVENT_PURCHASE, CUSTOMER_EVENT_RETURN};
            events[i] =
                event_make(&one.arena, 1 + rng_below(&rng, 3), kinds[rng_below(&rng, 5)],
                           (unsigned)rng_below(&rng, 5),
                           one.log_ms - (int64_t)rng_below(&rng, 9) * MINUTE - i);
            EXPECT_OK(world_event(&one, &events[i]).status);
        }
        for (unsigned i = EVENTS; i-- > 0;) {
            EXPECT_OK(world_event(&other, &events[i]).status);
        }
        if (histories_digest(one.histories) != histories_digest(other.histories)) {
            test_fail(__FILE__, __LINE__, "seed %" PRIu64, seed);
        }
        world_reload(&one);
        world_close(&one);
        world_close(&other);
    }
}

static int64_t left_out(struct world *world, unsigned item)
{
    const struct customer_event event =
        event_make(&world->arena, 1, CUSTOMER_EVENT_PURCHASE, item, 0);
    struct degree_table *table = degree_table_new();
    struct degree_delta delta;
    histories_take_all_degrees(world->histories, 1, &delta);
    EXPECT_OK(degree_table_apply(table, 1, &delta));
    int64_t count =
        degree_table_items_at(table, HISTORIES_PLACE_LEFT_OUT, event.sku_hash);
    degree_delta_close(&delta);
    degree_table_free(table);
    return count;
}

TEST(actions, that_are_too_old_to_be_kept_are_known_by_their_items_until_erased)
{
    struct world world;
    world_open(&world);
    (void)record(&world, CUSTOMER_EVENT_PURCHASE, 1, 1);
    for (unsigned i = 1; i < CUSTOMER_EVIDENCE_EVENTS_MAX; i++) {
        (void)record(&world, CUSTOMER_EVENT_PURCHASE, 2, 1);
    }
    EXPECT_EQ(left_out(&world, 1), 0);
    (void)record(&world, CUSTOMER_EVENT_VIEW, 3, 1);
    EXPECT_EQ(left_out(&world, 1), 1);
    EXPECT_EQ(left_out(&world, 2), 0);
    world_reload(&world); /* compares */
    EXPECT_EQ(left_out(&world, 1), 1);
    withdraw(&world, 1, false, true);
    EXPECT_EQ(left_out(&world, 1), 0);
    withdraw(&world, 2, false, false);
    EXPECT_EQ(left_out(&world, 1), 1);
    const struct customer_command erase = {.kind = CUSTOMER_ERASE,
                                           .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                                                        .request_id = {3, 1},
                                                        .request_ms = world.log_ms},
                                           .erase = {.customer = {hash_mix(1), 1}}};
    EXPECT_OK(world_apply(&world, &erase).status);
    EXPECT_EQ(left_out(&world, 1), 0);
    const struct histories_options options = {0};
    struct histories *nobody = histories_new(&options);
    EXPECT(histories_digest(world.histories) == histories_digest(nobody));
    histories_free(nobody);
    world_close(&world);
}

TEST(actions, of_more_old_items_than_are_told_apart_may_be_any)
{
    struct world world;
    world_open(&world);
    unsigned item = 0;
    while (item < CUSTOMER_EVIDENCE_EVENTS_MAX + CUSTOMER_LEFT_OUT_MAX) {
        (void)record(&world, CUSTOMER_EVENT_PURCHASE, ++item, 1);
    }
    EXPECT_EQ(left_out(&world, CUSTOMER_LEFT_OUT_MAX), 1);
    EXPECT_EQ(left_out(&world, CUSTOMER_LEFT_OUT_MAX + 1), 0);
    (void)record(&world, CUSTOMER_EVENT_PURCHASE, ++item, 1);
    EXPECT_EQ(left_out(&world, CUSTOMER_LEFT_OUT_MAX), 0);
    struct degree_table *table = degree_table_new();
    struct degree_delta delta;
    histories_take_all_degrees(world.histories, 1, &delta);
    EXPECT_OK(degree_table_apply(table, 1, &delta));
    EXPECT_EQ(degree_table_items_at(table, HISTORIES_PLACE_LEFT_OUT, 0), 1);
    degree_delta_close(&delta);
    degree_table_free(table);
    world_reload(&world);
    world_close(&world);
}

static uint32_t impressions_after(struct world *world, int64_t after_ms)
{
    const struct customer_impression *found;
    uint32_t count;
    EXPECT_OK(customer_impressions(world->shard, (struct hash128){hash_mix(1), 1},
                                   after_ms, &world->arena, &found, &count));
    for (uint32_t i = 1; i < count; i++) {
        EXPECT(found[i - 1].sku_hash <= found[i].sku_hash);
    }
    return count;
}

TEST(impressions, the_newest_are_kept_in_any_order_of_arrival_and_need_consent)
{
    enum {
        RECORDED = CUSTOMER_IMPRESSIONS_MAX + 7
    };
    struct world world;
    world_open(&world);
    for (unsigned i = 0; i < RECORDED; i++) {
        struct customer_event event =
            event_make(&world.arena, 1, CUSTOMER_EVENT_IMPRESSION, i % 9,
                       WORLD_START_MS - i * 97 % RECORDED);
        EXPECT_OK(world_event(&world, &event).status);
    }
    for (unsigned reloaded = 0; reloaded < 2; reloaded++) {
        EXPECT_EQ(impressions_after(&world, 0), CUSTOMER_IMPRESSIONS_MAX);
        EXPECT_EQ(impressions_after(&world, WORLD_START_MS - 1000), 1000);
        world_reload(&world);
    }
    withdraw(&world, 1, true, false);
    EXPECT_EQ(impressions_after(&world, 0), 0);
    world_close(&world);
}
