/* SPDX-License-Identifier: Apache-2.0 */
/* Links between two shards over a network that loses, repeats and reorders messages. */
#include "shard/base/feature_level.h"
#include "shard/base/rng.h"
#include "shard/customer/persona_context.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/customer/net.h"

enum {
    CUSTOMERS = 3,
    VISITORS = 4,
};

struct net net;

TEST(persona, consent_and_erasure_reach_visitors_and_sub_profiles)
{
    struct hash128 ann = actor_of(0), phone = visitor_of(1), laptop = visitor_of(2);
    net_open(FEATURE_LEVEL_2);
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_VIEW, 1, 0));
    EXPECT_OK(record(ann, "mia", CUSTOMER_EVENT_VIEW, 2, 0));
    EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
    EXPECT_OK(link_op(PERSONA_LINK, ann, laptop));
    net_settle();
    EXPECT_EQ(totals().sessions, 2);
    consent(ann, PERSONA_NO_EVIDENCE);
    net_settle();
    EXPECT(persona_withdrawn(world_of(laptop)->shard, laptop) != 0); /* it has no row */
    EXPECT_OK(record(laptop, "", CUSTOMER_EVENT_VIEW, 3, 0));
    EXPECT_OK(record(ann, "ben", CUSTOMER_EVENT_VIEW, 4, 0));
    EXPECT_EQ(totals().sessions, 0);
    for (unsigned i = 0; i < 2; i++) {
        world_reload(&net.worlds[i]);
        net_lead(&net.worlds[i]);
    }
    consent(ann, 0);
    net_settle();
    EXPECT_EQ(totals().sessions, 4);

    EXPECT(erase(ann, 9999).unsettled);
    net_collect();
    while (net.flying_count > 0) {
        net_deliver(&net.flying[--net.flying_count]);
    }
    net_collect();
    net.flying_count = 0; /* the reports are lost */
    net_settle();
    struct customer_outcome proof = erase(ann, 9999);
    EXPECT(proof.replayed && !proof.unsettled);
    EXPECT_EQ(proof.erased.events, 4);
    EXPECT_EQ(proof.erased.sessions, 4);
    EXPECT_EQ(totals().events + totals().sessions, 0);
    EXPECT_EQ(persona_row(world_of(ann)->shard, ann).size, 0);
    EXPECT(!persona_of(phone)->owned);
    net_close();
}

TEST(persona, a_visitor_belongs_to_one_customer_until_unlinked_or_erased)
{
    struct hash128 ann = actor_of(0), ben = actor_of(1), tablet = visitor_of(1);
    net_open(FEATURE_LEVEL_2);
    EXPECT_OK(record(tablet, "", CUSTOMER_EVENT_VIEW, 1, 0));
    EXPECT_OK(link_op(PERSONA_LINK, ann, tablet));
    net_settle();
    EXPECT_OK(link_op(PERSONA_LINK, ben, tablet));
    net_settle();
    EXPECT(linked(ann, tablet) && persona_of(ben)->link_count == 0);
    EXPECT_STATUS(link_op(PERSONA_UNLINK, ben, tablet), STATUS_NOT_FOUND);
    EXPECT_OK(link_op(PERSONA_UNLINK, ann, tablet));
    EXPECT_EQ(erase(ann, 0).erased.events, 0);
    net_settle();
    EXPECT_EQ(totals().events, 1);
    EXPECT_OK(link_op(PERSONA_LINK, ben, tablet));
    net_settle();
    EXPECT(linked(ben, tablet));
    EXPECT(erase(tablet, 0).unsettled);
    net_settle();
    EXPECT(persona_of(ben)->link_count == 0 && !persona_of(tablet)->owned);
    net_close();
}

static void random_request(struct rng *rng)
{
    struct hash128 customer = actor_of((unsigned)rng_below(rng, CUSTOMERS));
    struct hash128 visitor = visitor_of((unsigned)rng_below(rng, VISITORS));
    uint64_t choice = rng_below(rng, 12);
    if (choice < 7) {
        (void)link_op(choice < 5 ? PERSONA_LINK : PERSONA_UNLINK, customer, visitor);
    } else if (choice < 9) {
        consent(customer, (uint8_t)rng_below(rng, 4));
    } else if (choice < 10) {
        EXPECT_OK(record(visitor, "", CUSTOMER_EVENT_VIEW, 1, 0));
    } else {
        EXPECT_OK(erase(choice == 10 ? customer : visitor, 0).status);
    }
}

static void random_step(struct rng *rng)
{
    uint64_t choice = rng_below(rng, 40);
    net.now_us += PERSONA_RESEND_US / 20;
    if (choice < 8) {
        random_request(rng);
    } else if (choice == 8) {
        struct world *world = &net.worlds[rng_below(rng, 2)];
        world_reload(world);
        net_lead(world);
    } else if (net.flying_count > 0) {
        struct persona_command *message = &net.flying[rng_below(rng, net.flying_count)];
        if (choice >= 12) {
            net_deliver(message);
        }
        if (choice < 34) {
            *message = net.flying[--net.flying_count];
        }
    }
    net_collect();
}

/* Returns the number of links. */
static unsigned expect_links_agree(bool settled)
{
    unsigned count = 0;
    for (unsigned i = 0; i < CUSTOMERS * VISITORS; i++) {
        struct hash128 customer = actor_of(i / VISITORS),
                       visitor = visitor_of(i % VISITORS);
        bool link = linked(customer, visitor);
        EXPECT(!link || owned_by(visitor, customer));
        if (settled && link) {
            EXPECT_EQ(persona_withdrawn(world_of(visitor)->shard, visitor),
                      persona_withdrawn(world_of(customer)->shard, customer));
        }
        count += link;
    }
    return count;
}

TEST(persona, both_ends_of_a_link_agree_whatever_the_network_does)
{
    unsigned links = 0;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        net_open(FEATURE_LEVEL_2);
        for (unsigned step = 0; step < 400; step++) {
            random_step(&rng);
            (void)expect_links_agree(false);
        }
        net_settle();
        links += expect_links_agree(true);
        net_close();
    }
    EXPECT(links > 30);
}

TEST(persona, limits_refuse_and_level_1_knows_none_of_it)
{
    struct hash128 ann = actor_of(0);
    char name[16];
    net_open(FEATURE_LEVEL_2);
    for (unsigned i = 0; i <= PERSONA_LINKS_MAX; i++) {
        snprintf(name, sizeof name, "n%u", i);
        const struct persona_command prefer = {.op = PERSONA_PREFERENCE_SET,
                                               .actor = ann,
                                               .name = slice_from_string(name),
                                               .effect = PERSONA_NEVER,
                                               .filter = slice_from_string("brand = a")};
        EXPECT_STATUS(link_op(PERSONA_LINK, ann, visitor_of(i)),
                      i < PERSONA_LINKS_MAX ? STATUS_OK : STATUS_QUANTITY_LIMIT);
        EXPECT_STATUS(record(ann, name, CUSTOMER_EVENT_VIEW, 1, 0),
                      i < PERSONA_PROFILES_MAX ? STATUS_OK : STATUS_QUANTITY_LIMIT);
        EXPECT_STATUS(change(prefer),
                      i < PERSONA_PREFERENCES_MAX ? STATUS_OK : STATUS_QUANTITY_LIMIT);
    }
    EXPECT_OK(link_op(PERSONA_LINK, ann, visitor_of(0)));
    EXPECT_OK(change((struct persona_command){.op = PERSONA_PROFILE_DELETE,
                                              .actor = ann,
                                              .profile_id = slice_from_string("n0")}));
    EXPECT_EQ(totals().events, PERSONA_PROFILES_MAX - 1);
    EXPECT_OK(record(ann, "another", CUSTOMER_EVENT_VIEW, 1, 0));
    customer_set_feature_level(world_of(ann)->shard, FEATURE_LEVEL_1);
    EXPECT_STATUS(link_op(PERSONA_LINK, ann, visitor_of(0)), STATUS_INVALID);
    EXPECT_STATUS(record(ann, "another", CUSTOMER_EVENT_VIEW, 1, 0), STATUS_INVALID);
    net_close();
}

static struct customer_context context_of(struct hash128 actor, bool merged)
{
    struct world *world = world_of(actor);
    const struct customer_context_query query = {
        .customer = actor, .now_ms = WORLD_START_MS, .clicks_max = 50};
    struct customer_context context;
    customer_read_context(world->shard, &query, &world->arena, &context);
    EXPECT_OK(
        persona_context_attach(world->shard, &query, merged, &world->arena, &context));
    return context;
}

TEST(persona, merged_histories_equal_that_of_one_actor)
{
    struct hash128 actors[] = {actor_of(0), visitor_of(1), visitor_of(2)},
                   twin = actor_of(2);
    struct customer_context merged, own[3];
    struct customer_actions actions, wanted_actions;
    struct rng rng;
    rng_init(&rng, 7);
    net_open(FEATURE_LEVEL_2);
    EXPECT_OK(link_op(PERSONA_LINK, actors[0], actors[1]));
    EXPECT_OK(link_op(PERSONA_LINK, actors[0], actors[2]));
    net_settle();
    for (int64_t ago = 200; ago > 0; ago--) {
        enum customer_event_kind kind =
            (enum customer_event_kind)(1 + rng_below(&rng, 11));
        unsigned item = (unsigned)rng_below(&rng, 25);
        int64_t ago_ms = ago * 60 * 1000 + ago / 40 * 3600 * 1000;
        EXPECT_OK(record(actors[rng_below(&rng, 3)], "", kind, item, ago_ms));
        EXPECT_OK(record(twin, "", kind, item, ago_ms));
    }
    for (unsigned i = 0; i < 3; i++) {
        own[i] = context_of(actors[i], i > 0);
    }
    const struct customer_context *const all[] = {&own[0], &own[1], &own[2]};
    struct arena *arena = &net.worlds[0].arena;
    EXPECT_OK(persona_context_merge(&(const struct persona_merge){all, 3, 50, false},
                                    arena, &merged, &actions));
    struct customer_context wanted = context_of(twin, false);
    EXPECT_OK(customer_actions(world_of(twin)->shard, twin, arena, &wanted_actions));
    EXPECT(wanted.click_count > 5 && wanted.dismissed_count > 0 &&
           wanted.persona.size == 0);
    EXPECT_SLICE(slice_of(merged.clicks, merged.click_count * sizeof(uint64_t)),
                 slice_of(wanted.clicks, wanted.click_count * sizeof(uint64_t)));
    EXPECT_SLICE(slice_of(merged.dismissed, merged.dismissed_count * sizeof(uint64_t)),
                 slice_of(wanted.dismissed, wanted.dismissed_count * sizeof(uint64_t)));
    EXPECT_EQ(actions.action_count, wanted_actions.action_count);
    for (uint32_t i = 0; i < actions.action_count; i++) {
        EXPECT_EQ(actions.actions[i].at_ms, wanted_actions.actions[i].at_ms);
    }
    net_close();
}

TEST(persona, the_row_is_the_golden_one_and_any_prefix_is_refused)
{
    static struct persona persona = {.owned = true,
                                     .leaving = true,
                                     .owner = {1, 2},
                                     .withdrawn = PERSONA_NO_EVIDENCE,
                                     .version = 900,
                                     .link_count = 2,
                                     .profile_count = 1,
                                     .preference_count = 1,
                                     .links = {{{3, 4},
                                                {0},
                                                PERSONA_LINK_ACTIVE,
                                                WORLD_START_MS,
                                                700,
                                                800,
                                                {0, 0},
                                                false,
                                                0,
                                                {0, 0}},
                                               {{5, 6},
                                                {0},
                                                PERSONA_LINK_ERASING,
                                                WORLD_START_MS,
                                                850,
                                                900,
                                                {7, 8},
                                                false,
                                                0,
                                                {0, 0}}}};
    static struct persona back;
    struct buffer value = {0}, again = {0};
    persona.links[0].visitor_id = slice_from_string("cookie");
    persona.profiles[0] = slice_from_string("mia");
    persona.preferences[0] =
        (struct persona_preference){slice_from_string("vegan"), PERSONA_ONLY,
                                    slice_from_string("attributes.vegan:*")};
    persona_encode(&value, &persona);
    golden_expect("golden/customer/persona.bin", buffer_slice(&value));
    EXPECT_OK(persona_decode(buffer_slice(&value), &back));
    persona_encode(&again, &back);
    EXPECT_SLICE(buffer_slice(&again), buffer_slice(&value));
    for (size_t size = 1; size < value.size; size++) {
        EXPECT_STATUS(persona_decode(slice_of(value.data, size), &back), STATUS_CHECKSUM);
    }
    buffer_close(&value);
    buffer_close(&again);
}
